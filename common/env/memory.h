// What the process may use of the machine's memory, and what it uses.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "common/env/clock.h"
#include "common/env/file.h"
#include "common/env/thread.h"

namespace borealis::env {

uint64_t PhysicalMemoryBytes();

// Returns the lowest memory limit of the process's cgroup and its ancestors, for cgroup v1 and v2;
// none if there is none below the machine's memory. Tests put /proc and /sys under another `root`.
std::optional<uint64_t> CgroupMemoryLimit(const std::string& root = "");

// Measures the process's resident memory without the pages of files, which the kernel can take
// back: what gets a container killed. Thread-safe.
class ResidentMemory {
 public:
  explicit ResidentMemory(const Clock& clock);

  // Returns a measurement that is at most a millisecond old; 0 without /proc.
  uint64_t Bytes();
  // Returns the heap's free pages to the operating system, and measures again.
  void Trim();

 private:
  const Clock& clock_;
  std::unique_ptr<File> statm_;
  std::atomic<MonotonicTime> measured_at_;
  std::atomic<uint64_t> bytes_;
};

// Makes free() merge small chunks at once. By default glibc collects them, and a later allocation
// merges them all in one go, which holds up its thread after a large statement.
void MergeFreedMemoryAtOnce();

// While it exists, a thread returns freed memory to the operating system within seconds. glibc
// does so by itself only at the top of a heap.
//
// To find free memory, glibc walks all free chunks under the heap's lock. In the middle of large
// work there are very many, and every thread that allocates would wait. So the heap is left alone
// while the process is busy and `has_large_work`, which runs on the trimmer's thread, returns true.
class HeapTrimmer {
 public:
  explicit HeapTrimmer(std::function<bool()> has_large_work = {});
  ~HeapTrimmer();
  HeapTrimmer(const HeapTrimmer&) = delete;
  HeapTrimmer& operator=(const HeapTrimmer&) = delete;

 private:
  void Run();

  const std::function<bool()> has_large_work_;
  std::mutex mu_;
  std::condition_variable wake_;
  bool stopping_ = false;  // guarded by mu_
  Thread thread_;
};

}  // namespace borealis::env
