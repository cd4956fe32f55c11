#include "backup/jobs/transfer.h"

#include <algorithm>
#include <mutex>

#include "common/env/thread.h"

namespace borealis::backup {

ByteSink Progress::Counting(ByteSink sink) {
  return [this, sink = std::move(sink)](ByteView piece) {
    done_bytes += piece.size();
    return sink(piece);
  };
}

Status ForEachInParallel(size_t count, const std::function<Status(size_t)>& work) {
  constexpr size_t kThreads = 4;
  std::mutex mu;
  size_t next = 0;
  Status failure;
  const auto run = [&] {
    std::unique_lock lock(mu);
    while (failure.ok() && next < count) {
      const size_t item = next++;
      lock.unlock();
      const Status status = work(item);
      lock.lock();
      if (failure.ok()) failure = status;
    }
  };
  std::vector<env::Thread> threads(std::min(kThreads, count));
  for (env::Thread& thread : threads) thread = env::Thread("transfer", run);
  for (env::Thread& thread : threads) thread.Join();
  return failure;
}

}  // namespace borealis::backup
