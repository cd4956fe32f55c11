// Spreads the writes of flushes and compactions over time.
//
// The log shares their disk, and its sync waits for whatever the disk has accepted before. All
// members flush and compact at about the same time, so a majority does not hide those waits.
//
// The pace rises with the backlog, long before RocksDB would slow down the writing of rows. So it
// does not limit the store's throughput.
#pragma once

#include <rocksdb/rate_limiter.h>

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>

namespace borealis::mvcc::rocks {

// Files are written, and handed to the disk, in pieces of this size.
inline constexpr int64_t kWritePieceBytes = 256 << 10;

// The background work that waits.
struct Backlog {
  uint64_t full_memtables = 0;  // including those that are being flushed
  uint64_t level0_files = 0;
  uint64_t compaction_bytes = 0;
};

// Both return bytes per second.
uint64_t FlushPace(const Backlog& backlog);
uint64_t CompactionPace(const Backlog& backlog);

// Thread-safe.
class WritePacer final : public rocksdb::RateLimiter {
 public:
  // Suspends the pacing while it exists, for a caller that waits for background work.
  class Hurry {
   public:
    explicit Hurry(WritePacer* pacer) : pacer_(pacer) { ++pacer_->hurries_; }
    ~Hurry() { --pacer_->hurries_; }
    Hurry(const Hurry&) = delete;
    Hurry& operator=(const Hurry&) = delete;

   private:
    WritePacer* const pacer_;
  };

  // `backlog` is called on RocksDB's threads, which do not hold its mutex while they write tables.
  explicit WritePacer(std::function<Backlog()> backlog);

  using RateLimiter::Request;
  void Request(int64_t bytes, rocksdb::Env::IOPriority priority,
               rocksdb::Statistics* statistics) override;
  int64_t GetSingleBurstBytes() const override { return kWritePieceBytes; }
  void SetBytesPerSecond(int64_t bytes) override { limiter_->SetBytesPerSecond(bytes); }
  int64_t GetBytesPerSecond() const override { return limiter_->GetBytesPerSecond(); }
  int64_t GetTotalBytesThrough(rocksdb::Env::IOPriority priority) const override {
    return limiter_->GetTotalBytesThrough(priority);
  }
  int64_t GetTotalRequests(rocksdb::Env::IOPriority priority) const override {
    return limiter_->GetTotalRequests(priority);
  }

 private:
  const std::function<Backlog()> backlog_;
  const std::unique_ptr<rocksdb::RateLimiter> limiter_;  // counts bytes at the slowest pace
  std::atomic<int> hurries_{0};
};

}  // namespace borealis::mvcc::rocks
