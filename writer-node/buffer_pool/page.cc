#include "writer-node/buffer_pool/page.h"

#include <algorithm>

#include "common/wire/keys.h"

namespace borealis::buffer_pool {
namespace {

// The positions [low, high) that are still to be read, from either side.
struct Window {
  size_t low;
  size_t high;
  size_t size() const { return high - low; }
  size_t Take(bool reverse) { return reverse ? --high : low++; }
};

void TakeRows(const PackedRows& rows, size_t count, bool reverse, size_t rows_max, Window* window,
              std::vector<RowView>* out) {
  count = std::min(count, rows_max - out->size());
  out->resize(out->size() + count);
  RowView* const to = out->data() + (out->size() - count);
  Window left = *window;
  for (size_t i = 0; i < count; ++i) to[i] = rows[left.Take(reverse)];
  *window = left;
}

}  // namespace

// A key between two bounds starts with what they share, and all keys start with their index.
Page::Page(ByteView from, ByteView to, Version version, std::span<const RowView> sorted_rows)
    : end_head(to),
      since(version),
      rows(sorted_rows),
      changes(std::max(SharedPrefixBytes(from, to), wire::kIndexPrefixBytes)),
      start(from),
      end(to) {}

std::optional<ByteView> Page::Find(ByteView key, Version version) const {
  rows.Prefetch();
  if (changes.keys() > 0) {
    if (const std::optional<Change> change = changes.Find(key, version)) {
      return change->kind == Change::Kind::kPut ? std::optional(change->value) : std::nullopt;
    }
  }
  return rows.Find(key);
}

// Keys are compared once for each change, not for each row.
void Page::Read(Version version, ByteView from, ByteView to, bool reverse, size_t rows_max,
                std::vector<RowView>* out) const {
  Window packed{0, rows.size()};
  Window changed{0, changes.keys()};
  if (from > start) {
    packed.low = rows.LowerBound(from);
    changed.low = changes.LowerBound(from);
  }
  if (to < end) {
    packed.high = rows.LowerBound(to);
    changed.high = changes.LowerBound(to);
  }
  while (changed.size() > 0) {
    const std::optional<Change> change = changes.At(changed.Take(reverse), version);
    if (!change) continue;
    const size_t at = rows.LowerBound(change->key);
    const bool replaces = at < rows.size() && rows[at].key == change->key;
    const size_t before = reverse ? packed.high - at - (replaces ? 1 : 0) : at - packed.low;
    TakeRows(rows, before, reverse, rows_max, &packed, out);
    if (out->size() == rows_max) return;
    if (replaces) packed.Take(reverse);
    if (change->kind == Change::Kind::kPut) out->push_back({change->key, change->value});
  }
  TakeRows(rows, packed.size(), reverse, rows_max, &packed, out);
}

size_t Page::bytes() const {
  constexpr size_t kBookkeepingBytes = 192;  // the directory, the ring and the allocator's headers
  return sizeof(Page) + kBookkeepingBytes + start.size() + end.size() + rows.bytes() +
         changes.allocated_bytes();
}

}  // namespace borealis::buffer_pool
