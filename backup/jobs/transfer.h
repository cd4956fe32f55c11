// What backups, restores and checks share: moving several files at once, and their progress.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>

#include "backup/archive/envelope.h"

namespace borealis::backup {

// Counts bytes of files before compression. Any thread may read it.
struct Progress {
  std::atomic<uint64_t> done_bytes = 0;
  std::atomic<uint64_t> total_bytes = 0;

  void Begin(uint64_t total) {
    done_bytes = 0;
    total_bytes = total;
  }
  // Returns a sink that counts what it passes on.
  ByteSink Counting(ByteSink sink);
};

// Runs `work` for 0 to count-1 on a few threads, and returns the first error, after which nothing
// new begins. Each thread holds about 10 MiB of buffers.
Status ForEachInParallel(size_t count, const std::function<Status(size_t)>& work);

}  // namespace borealis::backup
