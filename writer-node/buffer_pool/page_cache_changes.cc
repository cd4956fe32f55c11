// Changing the pages: the stream, loads, folding and eviction.
#include <algorithm>
#include <array>
#include <utility>

#include "common/wire/keys.h"
#include "writer-node/buffer_pool/page_cache.h"

namespace borealis::buffer_pool {
namespace {

// Changes of so many times a page's size are folded whether snapshots need them or not.
constexpr size_t kOverfullPages = 4;
// The stream's tail takes at most this part of the capacity.
constexpr size_t kCapacityPerTail = 16;

size_t PackedBytesOf(std::span<const RowView> rows) {
  size_t bytes = 0;
  for (const RowView& row : rows) bytes += PackedRows::BytesOf(row);
  return bytes;
}

std::span<const RowView> RowsWithin(std::span<const RowView> rows, ByteView start, ByteView end) {
  return {std::ranges::lower_bound(rows, start, {}, &RowView::key),
          std::ranges::lower_bound(rows, end, {}, &RowView::key)};
}

}  // namespace

// ---- the set of pages

Page* PageCache::Add(std::unique_ptr<Page> page) {
  page->clock_position = clock_.size();
  clock_.push_back(page.get());
  page_bytes_ += page->bytes();
  Totals& totals = totals_[IndexNumberOf(page->start)];
  ++totals.pages;
  totals.bytes += page->rows.bytes();
  totals.rows += page->rows.size();
  return directory_.Insert(std::move(page));
}

std::unique_ptr<Page> PageCache::Remove(Page* page) {
  clock_[page->clock_position] = clock_.back();
  clock_.back()->clock_position = page->clock_position;
  clock_.pop_back();
  if (page->in_fold_queue) fold_queue_.erase(*page->in_fold_queue);
  page_bytes_ -= page->bytes();
  const auto totals = totals_.find(IndexNumberOf(page->start));
  totals->second.bytes -= page->rows.bytes();
  totals->second.rows -= page->rows.size();
  if (--totals->second.pages == 0) totals_.erase(totals);
  return directory_.Extract(page);
}

// The CLOCK algorithm with usage counts.
bool PageCache::EvictFor(size_t more) {
  if (tail_.bytes() + more > capacity_) return false;
  while (!HasRoomFor(more)) {
    if (++hand_ >= clock_.size()) hand_ = 0;
    Page* const page = clock_[hand_];
    if (page->usage > 0) {
      --page->usage;
      continue;
    }
    Remove(page);
    ++evictions_;
  }
  return true;
}

void PageCache::SetCapacity(size_t bytes) {
  capacity_ = bytes;
  tail_.TrimTo(std::min(limits_.tail_bytes_max, capacity_ / kCapacityPerTail));
  EvictFor(0);
}

void PageCache::Reset(Version base) {
  while (!clock_.empty()) Remove(clock_.back());
  tail_.Reset(base);
  applied_ = base;
}

// ---- the stream

void PageCache::Apply(const wire::StreamRequest& request) {
  if (request.version != applied_.Next()) Reset(request.version.Prev());
  const auto apply = [&](Change::Kind kind, ByteView key, ByteView value) {
    if (!IsPoolable(key)) return;
    const Change change{request.version, kind, key, value};
    tail_.Add(change);
    ApplyChange(change, std::nullopt);
  };
  for (const wire::KeyBounds& bounds : request.staged) {
    apply(Change::Kind::kUnknown, bounds.first, bounds.last);
  }
  for (const wire::StreamAccess& access : request.accesses) {
    if (access.op == wire::Op::kDelete) {
      apply(Change::Kind::kDelete, access.key, {});
    } else if (access.op == wire::Op::kPut && access.value.size() <= limits_.value_bytes_max) {
      apply(Change::Kind::kPut, access.key, access.value);
    } else {
      apply(Change::Kind::kUnknown, access.key, access.key);
    }
  }
  applied_ = request.version;
  // Only whole commits may be folded: a page ignores further changes at its `since`.
  FoldOverfull();
  SetCapacity(capacity_);
}

// A page that was loaded ahead of the stream contains the changes up to its `since` already.
void PageCache::ApplyChange(const Change& change, std::optional<uint64_t> load) {
  const auto lacks = [&](const Page* page) {
    return page->since < change.version && (!load || page->load == *load);
  };
  if (change.kind != Change::Kind::kUnknown) {
    Page* const page = directory_.Find(change.key);
    if (page != nullptr && lacks(page)) AddChange(change, page);
    return;
  }
  Page* page = directory_.FirstEndingAfter(change.key);
  while (page != nullptr && page->start <= change.value) {
    Page* const next = page->next;
    if (lacks(page)) Remove(page);
    page = next;
  }
}

void PageCache::AddChange(const Change& change, Page* page) {
  ChangeLog& changes = page->changes;
  page_bytes_ -= changes.allocated_bytes();
  changes.Add(change);
  page_bytes_ += changes.allocated_bytes();
  if (changes.bytes() > limits_.page_bytes / 4 || changes.keys() > page->rows.size() / 4) {
    QueueForFolding(page);
  }
  if (changes.bytes() > kOverfullPages * limits_.page_bytes && !page->overfull) {
    page->overfull = true;
    overfull_.push_back(page->start);
  }
}

// ---- loads

// Cuts pages of about equal size, and leaves a hole around each value that is too long.
PageCache::Pages PageCache::Cut(Version version, ByteView start, ByteView end,
                                std::span<const RowView> rows) const {
  const size_t all = PackedBytesOf(rows);
  const size_t count = std::max<size_t>(1, (all + limits_.page_bytes / 2) / limits_.page_bytes);
  Pages pages;
  Bytes from(start);
  size_t first = 0;
  size_t bytes = 0;
  const auto cut = [&](ByteView to, size_t last) {
    if (from < to) {
      pages.push_back(std::make_unique<Page>(from, to, version, rows.subspan(first, last - first)));
    }
    from = to;
    first = last;
    bytes = 0;
  };
  for (size_t i = 0; i < rows.size(); ++i) {
    const bool too_long = rows[i].value.size() > limits_.value_bytes_max;
    if (too_long || bytes > all / count) cut(rows[i].key, i);
    if (too_long) {
      from.push_back('\0');
      ++first;
    } else {
      bytes += PackedRows::BytesOf(rows[i]);
    }
  }
  cut(end, rows.size());
  return pages;
}

// Nothing else runs between adding the pages and replaying the tail, so no read meets them before
// they are up to date.
void PageCache::Install(Version version, ByteView start, ByteView end,
                        std::span<const RowView> rows, Room room) {
  if (version < tail_.base()) return;
  const uint64_t load = ++loads_;
  bool added = false;
  for (Bytes from(start); from < end;) {
    const Page* const next = directory_.FirstEndingAfter(from);
    if (next != nullptr && next->start <= from) {
      from = next->end;
      continue;
    }
    Bytes to(next != nullptr && next->start < end ? ByteView(next->start) : end);
    const std::span<const RowView> missing = RowsWithin(rows, from, to);
    if (room == Room::kFreeOnly && !HasRoomFor(PackedBytesOf(missing))) break;
    for (std::unique_ptr<Page>& page : Cut(version, from, to, missing)) {
      if (!HasRoomFor(page->bytes())) {
        if (room == Room::kFreeOnly || !EvictFor(page->bytes())) break;
        page->trial_hits = LoadCredit::kTrialHits;
        page->trial_end = reads_ + LoadCredit::kTrialReadsPerPage * pages();
      }
      page->load = load;
      page->usage = room == Room::kEvict ? 1 : 0;
      Page* const kept = Add(std::move(page));
      if (IsSmall(*kept)) QueueForFolding(kept);
      added = true;
    }
    from = std::move(to);
  }
  if (!added) return;
  tail_.ForEachAfter(version, [&](const Change& change) {
    const ByteView last = change.kind == Change::Kind::kUnknown ? change.value : change.key;
    if (change.key < end && last >= start) ApplyChange(change, load);
  });
  FoldOverfull();
  EvictFor(0);
}

// ---- folding

void PageCache::QueueForFolding(Page* page) {
  if (page->in_fold_queue) return;
  page->fold_at = applied_;
  page->in_fold_queue = fold_queue_.insert(fold_queue_.end(), page);
}

Page* PageCache::Repack(std::span<Page* const> pages, Version version) {
  Version since;
  uint8_t usage = 0;
  for (const Page* page : pages) {
    since = std::max(since, page->since);
    usage = std::max(usage, page->usage);
    page->changes.ForEach([&](const Change& change) {
      if (change.version <= version) since = std::max(since, change.version);
    });
  }
  Pages old;
  std::vector<RowView> rows;
  for (Page* page : pages) {
    rows.reserve(rows.size() + page->rows.size() + page->changes.keys());
    page->Read(since, page->start, page->end, /*reverse=*/false, SIZE_MAX, &rows);
    old.push_back(Remove(page));
  }
  Pages packed = Cut(since, old.front()->start, old.back()->end, rows);
  Page* const first = packed.front().get();
  for (std::unique_ptr<Page>& page : packed) {
    // The pages that a growing table leaves behind are not hot because its last one is.
    page->usage = packed.size() == 1 ? usage : std::min<uint8_t>(usage, 1);
    Add(std::move(page));
  }
  for (const std::unique_ptr<Page>& page : old) {
    page->changes.ForEach([this](const Change& change) { ApplyChange(change, std::nullopt); });
  }
  return first;
}

// The older half of the changes goes, so that the snapshots of short transactions still hit.
void PageCache::FoldOverfull() {
  while (!overfull_.empty()) {
    Page* const page = directory_.Find(overfull_.back());
    overfull_.pop_back();
    if (page == nullptr || !page->overfull) continue;
    Version version = floor_;
    size_t bytes = 0;
    page->changes.ForEach([&](const Change& change) {
      if (bytes < page->changes.bytes() / 2) version = std::max(version, change.version);
      bytes += change.flat_bytes();
    });
    Repack(std::array{page}, version);
  }
}

// Without merging, a queue's table would leave ever more empty pages in front of its first row.
Page* PageCache::MergeIfSmall(Page* left, Page* right) {
  if (left == nullptr || right == nullptr || left->end != right->start ||
      IndexNumberOf(left->start) != IndexNumberOf(right->start) ||
      std::max(left->since, right->since) > floor_ || !(IsSmall(*left) || IsSmall(*right)) ||
      left->rows.bytes() + right->rows.bytes() > limits_.page_bytes) {
    return nullptr;
  }
  return Repack(std::array{left, right}, floor_);
}

void PageCache::FoldSome(size_t pages_max) {
  if (fold_queue_.empty()) return;
  for (; pages_max > 0 && !fold_queue_.empty(); --pages_max) {
    Page* page = fold_queue_.front();
    if (page->fold_at > floor_) break;
    fold_queue_.pop_front();
    page->in_fold_queue.reset();
    if (page->changes.keys() > 0) page = Repack(std::array{page}, floor_);
    if (Page* const merged = MergeIfSmall(page->previous, page)) page = merged;
    MergeIfSmall(page, page->next);
  }
  FoldOverfull();
  EvictFor(0);
}

}  // namespace borealis::buffer_pool
