// Builds the segments that the cache lacks, from the store.
#pragma once

#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>

#include "common/env/thread.h"
#include "storage-node/columns/cache.h"

namespace borealis::columns {

// A segment at the end of its range may have half as many rows again.
inline constexpr uint32_t kSegmentRowsMax = 32768;

// Is thread-safe. Borrows the cache and the store.
class Builder {
 public:
  Builder(Cache* cache, const mvcc::Store* store, uint32_t segment_rows)
      : cache_(cache), store_(store), segment_rows_(segment_rows) {}
  ~Builder() { Stop(); }

  // Starts a thread of low priority that serves Request().
  void Start();
  // Waits for that thread, which ends after its current segment.
  void Stop();

  // Has the segments of [start, end) built in the background, with at least these columns. The
  // range must be within one index.
  void Request(ByteView start, ByteView end, const ColumnIds& columns);
  // Builds them in the calling thread, for as long as `go_on` is true.
  void BuildNow(ByteView start, ByteView end, const ColumnIds& columns,
                const std::function<bool()>& go_on);

  Cache* cache() const { return cache_; }

 private:
  struct Range {
    Bytes start;
    Bytes end;
  };

  void Run();
  // Queues the range, together with any other of its table. Requires mu_.
  void Enqueue(Range range);
  // Builds the first segment of the range and cuts it off. Returns whether there is more to do.
  bool BuildNext(Range* range);
  Result<Segment> Read(const BuildOrder& order, Bytes* end) const;

  Cache* const cache_;
  const mvcc::Store* const store_;
  const uint32_t segment_rows_;
  std::mutex build_mu_;  // held during the build of a segment
  env::Thread thread_;

  std::mutex mu_;  // guards all that follows
  std::condition_variable wake_;
  bool stopping_ = false;
  std::deque<Range> queue_;  // one for each table; they take turns
};

}  // namespace borealis::columns
