#include "storage-node/pushdown/split_keys.h"

#include <algorithm>
#include <optional>

namespace borealis::pushdown {
namespace {

constexpr uint64_t kPiecesMax = 24;
constexpr uint32_t kSeekStepsMax = 256;

size_t SharedBytes(ByteView a, ByteView b) {
  return static_cast<size_t>(std::ranges::mismatch(a, b).in1 - a.begin());
}

// Returns the eight bytes of the key from `offset` on, as a number.
uint64_t PositionOf(ByteView key, size_t offset) {
  Bytes digits(key.substr(std::min(offset, key.size()), 8));
  digits.resize(8);
  return GetU64BE(digits.data());
}

// Returns the first or last key of [start, end), or a key on the way there if many rows are
// deleted.
Result<std::optional<Bytes>> KeyAtEdge(const mvcc::Store& store, Version version, ByteView start,
                                       ByteView end, bool last) {
  mvcc::ScanRequest request;
  request.start = start;
  request.end = end;
  request.reverse = last;
  request.version = version;
  request.rows_max = 1;
  request.steps_max = kSeekStepsMax;
  ASSIGN_OR_RETURN(mvcc::ScanPage page, store.Scan(request));
  if (!page.rows.empty()) return std::optional(std::move(page.rows[0].key));
  return page.more ? std::optional(std::move(page.resume)) : std::nullopt;
}

}  // namespace

Result<std::vector<Bytes>> ProposeSplitKeys(const mvcc::Store& store, Version version,
                                            ByteView first, ByteView resume, ByteView end) {
  std::vector<Bytes> keys;
  ASSIGN_OR_RETURN(const std::optional<Bytes> last, KeyAtEdge(store, version, resume, end, true));
  if (!last) return keys;
  const size_t shared = SharedBytes(first, *last);
  const uint64_t from = PositionOf(resume, shared);
  const uint64_t read = from - PositionOf(first, shared), left = PositionOf(*last, shared) - from;
  // Rounding up makes pieces that one request finishes.
  const uint64_t pieces = read == 0 ? kPiecesMax : std::min(left / read, kPiecesMax - 1) + 1;
  for (uint64_t i = 1; i < pieces; ++i) {
    Bytes cut = last->substr(0, shared);
    PutU64BE(&cut, from + left / pieces * i);
    const ByteView previous = keys.empty() ? resume : ByteView(keys.back());
    if (cut <= previous || cut >= end) continue;
    ASSIGN_OR_RETURN(std::optional<Bytes> key, KeyAtEdge(store, version, cut, end, false));
    if (!key || *key >= end) break;
    keys.push_back(std::move(*key));
  }
  return keys;
}

}  // namespace borealis::pushdown
