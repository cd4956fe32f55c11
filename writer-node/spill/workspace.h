// A writer's memory budget, and the directory for what exceeds it (docs/design/memory.md).
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "common/base/status.h"

namespace borealis::env {
class File;
class WorkerPool;
}  // namespace borealis::env

namespace borealis::spill {

// One for each writer; it outlives all that spills. Loop thread only, also without the loop lock.
class Workspace {
 public:
  struct Options {
    std::string directory = {};  // empty: nothing spills
    size_t memory_limit = SIZE_MAX;
    // Returns the bytes that the process uses. It must be cheap and thread-safe. Unset: always 0.
    std::function<size_t()> memory_used = {};
    // Returns freed memory to the operating system, so that memory_used falls. May be unset.
    std::function<void()> release_memory = {};
    // Returns the part of memory_used that is a cache; cheap and thread-safe. Unset: always 0.
    std::function<size_t()> cache_bytes = {};
    // Frees so many bytes of the cache, or all of it. Set together with cache_bytes.
    std::function<void(size_t)> shrink_cache = {};
    // Threads that write and close files. With none the caller does it.
    size_t io_threads = 0;
  };

  explicit Workspace(Options options);
  ~Workspace();
  Workspace(const Workspace&) = delete;
  Workspace& operator=(const Workspace&) = delete;

  // Returns a workspace without a directory or a limit.
  static Workspace* InMemory();

  bool can_spill() const { return !options_.directory.empty(); }
  size_t memory_limit() const { return options_.memory_limit; }
  size_t memory_used() const { return options_.memory_used ? options_.memory_used() : 0; }

  // Returns whether a structure of `held` bytes must move to disk: it exceeds its own allowance, or
  // it is not tiny and the process has used half of its limit.
  bool ShouldSpill(size_t held, size_t allowance) const {
    return can_spill() && (held > allowance || (held > kNeverSpilledBytes && IsTight()));
  }
  // A cache does not count, since it gives way.
  bool IsTight() const { return memory_used() > options_.memory_limit / 2 + cache_bytes(); }

  // Returns kResourceExhausted if a statement that holds `held` bytes must end so that the process
  // stays within its limit. Those that hold much end first. `unallocated` is the part of `held`
  // that it is about to allocate.
  Status CheckMemory(size_t held, size_t unallocated = 0);
  // Returns whether CheckMemory() would succeed without having to free anything. Any thread.
  bool HasRoom(size_t held, size_t unallocated) const {
    return memory_used() <= ThresholdFor(held, unallocated);
  }
  // Returns kResourceExhausted if there is no room for so many more bytes.
  Status CheckAllocation(size_t bytes);

  // Runs `work` on one of the I/O threads while the calling fiber waits, or else at once.
  void RunBlocking(const std::function<void()>& work);

  // Returns the size of the files that exist. Any thread.
  uint64_t file_bytes() const { return file_bytes_.load(std::memory_order_relaxed); }
  uint64_t written_bytes() const { return written_bytes_; }  // since the start

 private:
  friend class TempFile;
  static constexpr size_t kNeverSpilledBytes = 512u << 10;

  size_t cache_bytes() const { return options_.cache_bytes ? options_.cache_bytes() : 0; }
  size_t ThresholdFor(size_t held, size_t unallocated) const;
  Status CheckBelow(size_t threshold);
  Result<std::unique_ptr<env::File>> CreateFile();  // any thread

  const Options options_;
  std::unique_ptr<env::WorkerPool> io_;
  std::atomic<uint64_t> files_created_ = 0;
  size_t used_after_release_ = 0;  // guarded by the loop lock
  std::atomic<uint64_t> file_bytes_ = 0;
  std::atomic<uint64_t> written_bytes_ = 0;
};

}  // namespace borealis::spill
