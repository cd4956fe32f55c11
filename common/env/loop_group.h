// Runs several event loops, each on its own thread, as if they were one (docs/design/loops.md).
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "common/env/loop.h"

namespace borealis::env {

// The loops share one lock, which each holds while it runs a task, a callback or a fiber. So code
// that was written for one loop stays correct: on any of the threads it may use the timers, events,
// promises and streams of all the loops. What differs from one loop:
// - A fiber stays on its loop's thread, but a posted task runs on any. Tasks keep their order, and
//   one that was posted before a fiber was woken runs before it. One that is posted afterwards may
//   run before the fiber too.
// - Stream::Write sends at the end of the turn, without the lock.
// - A fiber may compute without the lock (loop_lock.h).
//
// A group of one is a plain AsioLoop, without a lock. The owner's rule is that of AsioLoop; the
// loops are started and stopped through the group only.
class LoopGroup {
 public:
  // The first thread has the name, and the others have it with their number. Requires size > 0.
  LoopGroup(const std::string& name, size_t size);
  ~LoopGroup();  // stops
  LoopGroup(const LoopGroup&) = delete;
  LoopGroup& operator=(const LoopGroup&) = delete;

  void Start();
  void Stop();

  AsioLoop& first() { return *loops_.front(); }
  std::vector<Loop*> loops() const;
  // Returns an estimate of how long the lock has been held, in seconds. Any thread.
  double LockSeconds() const;

 private:
  std::vector<std::unique_ptr<AsioLoop>> loops_;
};

}  // namespace borealis::env
