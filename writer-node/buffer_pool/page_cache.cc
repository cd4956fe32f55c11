// Reading the pages.
#include "writer-node/buffer_pool/page_cache.h"

#include <algorithm>

#include "common/wire/feed.h"
#include "common/wire/keys.h"

namespace borealis::buffer_pool {
namespace {

constexpr uint8_t kUsageMax = 3;
// The bounds of one answer where the scan names none, as on a member.
constexpr size_t kScanRowsMax = 8192;
constexpr size_t kScanBytesMax = 4u << 20;
// No call looks at more pages than this.
constexpr size_t kPagesWalkedMax = 1024;

}  // namespace

// The catalog has a cache of its own. The keys of the feed's heads are made by the members, so the
// stream does not have them.
bool IsPoolable(ByteView key) {
  return key.size() >= wire::kIndexPrefixBytes &&
         key[0] == static_cast<char>(wire::Keyspace::kUser) &&
         TableId(GetU32BE(key.data() + 1)) != wire::kFeedTable;
}

bool IsPoolable(ByteView start, ByteView end) {
  if (!IsPoolable(start) || start >= end) return false;
  const ByteView prefix = wire::IndexPrefixOf(start);
  return end.starts_with(prefix) || end == wire::PrefixEnd(prefix);
}

PageCache::PageCache(const Limits& limits, size_t capacity, Version applied)
    : limits_(limits), capacity_(capacity), directory_(limits.leaf_size_max) {
  Reset(applied);
}

void PageCache::CountHit(Page* page) {
  if (page->usage < kUsageMax) ++page->usage;
  if (page->trial_hits == 0) return;
  --page->trial_hits;
  if (reads_ < page->trial_end) credit_.OnTrialHit();
}

bool PageCache::Get(Version version, ByteView key, std::optional<ByteView>* value) {
  ++reads_;
  Page* const page = directory_.Find(key);
  if (page == nullptr || !Answers(*page, version)) return false;
  *value = page->Find(key, version);
  CountHit(page);
  return true;
}

bool PageCache::Scan(Version version, const ScanSpec& spec, BorrowedPage* out) {
  ++reads_;
  out->Clear();
  const bool reverse = spec.reverse;
  Page* page = reverse ? directory_.LastStartingBefore(spec.end) : directory_.Find(spec.start);
  if (page == nullptr || (reverse && page->end < spec.end) || !Answers(*page, version)) {
    return false;
  }
  const size_t rows_max = spec.rows_max != 0 ? spec.rows_max : kScanRowsMax;
  const size_t bytes_max = spec.bytes_max != 0 ? spec.bytes_max : kScanBytesMax;
  for (size_t bytes = 0, walked = 1;; ++walked) {
    Page* const following = reverse ? page->previous : page->next;
    __builtin_prefetch(following);
    CountHit(page);
    page->Read(version, spec.start, spec.end, reverse, rows_max, &out->rows);
    if (page->rows.size() > 0) out->pins.push_back(page->rows.Pin());
    if (page->changes.keys() > 0) out->pins.push_back(page->changes.Pin());
    if (out->rows.size() == rows_max) {
      out->resume = out->rows.back().key;
      if (!reverse) out->resume.push_back('\0');
      out->more = out->resume != (reverse ? spec.start : spec.end);
      return true;
    }
    const Bytes& edge = reverse ? page->start : page->end;
    if (reverse ? edge <= spec.start : edge >= spec.end) return true;
    bytes += page->rows.bytes() + page->changes.bytes();
    if (following == nullptr || (reverse ? following->end : following->start) != edge ||
        !Answers(*following, version) || bytes >= bytes_max || walked == kPagesWalkedMax) {
      out->more = true;
      out->resume = edge;
      return true;
    }
    page = following;
  }
}

Bytes PageCache::EndOfMiss(Version version, const ScanSpec& spec) const {
  const Page* page = spec.reverse ? directory_.LastStartingBefore(spec.end)
                                  : directory_.FirstEndingAfter(spec.start);
  for (size_t walked = 0; page != nullptr && walked < kPagesWalkedMax; ++walked) {
    if (page->end <= spec.start || page->start >= spec.end) break;
    if (Answers(*page, version)) return spec.reverse ? page->end : page->start;
    page = spec.reverse ? page->previous : page->next;
  }
  return spec.reverse ? spec.start : spec.end;
}

std::optional<KeyRange> PageCache::HoleAt(ByteView prefix, ByteView key, bool before) const {
  const Page* const left = directory_.LastStartingBefore(key);
  const Page* const right = directory_.FirstEndingAfter(key);
  const bool held =
      before ? left != nullptr && left->end >= key : right != nullptr && right->start <= key;
  if (held) return std::nullopt;
  KeyRange hole{Bytes(prefix), wire::PrefixEnd(prefix)};
  if (left != nullptr && left->end > hole.start) hole.start = left->end;
  if (right != nullptr && right->start < hole.end) hole.end = right->start;
  return hole;
}

bool PageCache::HoldsAny(ByteView start, ByteView end) const {
  const Page* const page = directory_.FirstEndingAfter(start);
  return page != nullptr && page->start < end;
}

// Pages that the range only touches count in full. Where it has too many, those of its index do.
Residency PageCache::ResidencyOf(ByteView start, ByteView end) const {
  Residency held{.capacity_bytes = capacity_, .complete = true};
  ByteView reached = start;
  const Page* page = directory_.FirstEndingAfter(start);
  for (size_t walked = 0; page != nullptr && page->start < end; page = page->next) {
    if (++walked > kPagesWalkedMax) {
      const Totals& totals = totals_.at(IndexNumberOf(start));
      return {.held_bytes = totals.bytes, .held_rows = totals.rows, .capacity_bytes = capacity_};
    }
    held.held_bytes += page->rows.bytes();
    held.held_rows += page->rows.size();
    held.complete &= page->start <= reached;
    reached = page->end;
  }
  held.complete &= reached >= end;
  return held;
}

}  // namespace borealis::buffer_pool
