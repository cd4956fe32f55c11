// The pages of the buffer pool, and the rules that keep them exact (docs/design/buffer-pool.md).
//
// Invariant: a page holds a member's answer at its `since`, and every change of its range after
// that up to applied(). So it answers any version from `since` to applied().
//
// It does no I/O and never waits. Loop thread only.
#pragma once

#include <algorithm>
#include <list>
#include <memory>
#include <optional>
#include <span>
#include <unordered_map>
#include <vector>

#include "common/wire/messages.h"
#include "writer-node/buffer_pool/admission.h"
#include "writer-node/buffer_pool/buffer_pool.h"
#include "writer-node/buffer_pool/directory.h"
#include "writer-node/buffer_pool/stream_tail.h"

namespace borealis::buffer_pool {

// Returns whether the stream brings every change of this key, and the pool may hold it.
bool IsPoolable(ByteView key);
// Returns the same for a range, which must also be non-empty and lie within one index.
bool IsPoolable(ByteView start, ByteView end);

struct KeyRange {
  Bytes start;
  Bytes end;
};

class PageCache {
 public:
  // Tests make these small.
  struct Limits {
    size_t page_bytes = 16u << 10;
    size_t value_bytes_max = 64u << 10;  // longer values are left to the members
    size_t tail_bytes_max = 4u << 20;
    size_t leaf_size_max = 128;
  };
  enum class Room {
    kFreeOnly,  // rows are kept if they fit
    kEvict,     // other pages make way
  };

  PageCache(const Limits& limits, size_t capacity, Version applied);

  // ---- reads, of poolable keys and ranges (page_cache.cc)
  // Returns false on a miss. Otherwise sets `value`, which is valid until the cache changes.
  bool Get(Version version, ByteView key, std::optional<ByteView>* value);
  // Reads from the near end of the range for as long as pages follow without a hole. Returns false
  // if the first one is missing. `bytes_max` may be exceeded by a page.
  bool Scan(Version version, const ScanSpec& spec, BorrowedPage* out);
  // After Scan() has missed: returns where the pages begin that it could read, or the far end.
  Bytes EndOfMiss(Version version, const ScanSpec& spec) const;
  // Returns the range without pages, within the index `prefix`, that contains `key`; with `before`
  // the one that contains the keys just below it. None if a page is there.
  std::optional<KeyRange> HoleAt(ByteView prefix, ByteView key, bool before) const;
  // Returns whether a page overlaps [start, end), or contains the key.
  bool HoldsAny(ByteView start, ByteView end) const;
  bool Holds(ByteView key) const { return directory_.Find(key) != nullptr; }
  Residency ResidencyOf(ByteView start, ByteView end) const;

  // ---- changes (page_cache_changes.cc)
  // Takes the next commit of the stream. If versions were skipped, all pages are dropped first.
  void Apply(const wire::StreamRequest& request);
  // Drops all pages; the stream goes on after `base`.
  void Reset(Version base);
  // Keeps `rows`, which are all of [start, end) at `version` in ascending order, wherever there is
  // no page yet. Keeps nothing if the changes after `version` are not all known any more.
  void Install(Version version, ByteView start, ByteView end, std::span<const RowView> rows,
               Room room);
  // Says that no snapshot in use is below `floor`. A wrong floor costs only misses.
  void SetFloor(Version floor) { floor_ = std::min(floor, applied_); }
  // Folds the changes below the floor into the rows of at most so many pages that have many.
  void FoldSome(size_t pages_max);
  // Evicts pages until the rest fits.
  void SetCapacity(size_t bytes);

  Version applied() const { return applied_; }
  size_t capacity() const { return capacity_; }
  size_t bytes() const { return page_bytes_ + tail_.bytes(); }
  bool HasRoomFor(size_t more) const { return bytes() + more <= capacity_; }
  size_t pages() const { return clock_.size(); }
  uint64_t evictions() const { return evictions_; }
  const Limits& limits() const { return limits_; }
  LoadCredit& credit() { return credit_; }

 private:
  using Pages = std::vector<std::unique_ptr<Page>>;
  struct Totals {
    uint64_t pages = 0;
    uint64_t bytes = 0;
    uint64_t rows = 0;
  };

  bool Answers(const Page& page, Version version) const {
    return page.since <= version && version <= applied_;
  }
  bool IsSmall(const Page& page) const { return page.rows.bytes() < limits_.page_bytes / 4; }
  void CountHit(Page* page);

  Page* Add(std::unique_ptr<Page> page);
  std::unique_ptr<Page> Remove(Page* page);
  // Returns false if `more` bytes do not fit even into the empty cache.
  bool EvictFor(size_t more);
  // Applies a change to the pages that lack it: all, or those of one load.
  void ApplyChange(const Change& change, std::optional<uint64_t> load);
  void AddChange(const Change& change, Page* page);
  Pages Cut(Version version, ByteView start, ByteView end, std::span<const RowView> rows) const;
  // Replaces adjacent pages by new ones without the changes up to `version`; returns the first.
  Page* Repack(std::span<Page* const> pages, Version version);
  void FoldOverfull();
  void QueueForFolding(Page* page);
  Page* MergeIfSmall(Page* left, Page* right);

  const Limits limits_;
  size_t capacity_;
  Version applied_;
  Version floor_;
  Directory directory_;
  StreamTail tail_;
  size_t page_bytes_ = 0;
  std::unordered_map<uint64_t, Totals> totals_;  // of the packed rows, by table and index

  std::vector<Page*> clock_;  // all pages
  size_t hand_ = 0;
  LoadCredit credit_;
  uint64_t reads_ = 0;
  uint64_t loads_ = 0;
  uint64_t evictions_ = 0;

  std::list<Page*> fold_queue_;  // by fold_at
  std::vector<Bytes> overfull_;  // start keys; empty between calls
};

// Returns the table and index of a key as one number.
inline uint64_t IndexNumberOf(ByteView key) {
  return GetU64BE(key.data() + 1);
}

}  // namespace borealis::buffer_pool
