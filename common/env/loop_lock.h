// Lets a fiber compute without the lock of its LoopGroup (docs/design/loops.md). On a loop that is
// in no group, and on other threads, these calls have no effect.
//
// Releasing is a blocking call: shared data may change from then on. Until it holds the lock again,
// the fiber may use only what it owns and what is immutable.
#pragma once

#include "common/base/work_context.h"

namespace borealis::env {
namespace internal {

// Fibers never change their thread, and one that waits holds the lock first.
inline constinit thread_local bool in_loop_group = false;
inline constinit thread_local bool loop_lock_released = false;

void UnlockLoopGroup();
void RelockLoopGroup();

}  // namespace internal

// Returns whether the calling thread runs a loop of a group of several.
inline bool InLoopGroup() {
  return internal::in_loop_group;
}

inline bool LoopLockReleased() {
  return internal::loop_lock_released;
}

// Takes the lock back if the fiber has released it. The fiber then keeps it, also after the caller
// has returned, so whatever leads to shared data needs only to begin with this call. That is
// also how watched work learns that it has reached shared data.
inline void HoldLoopLock() {
  NoteSharedData();
  if (LoopLockReleased()) [[unlikely]] {
    internal::RelockLoopGroup();
  }
}

// Requires a ParallelScope, and that no function between the two relies on the lock.
inline void ReleaseLoopLock() {
  if (InLoopGroup() && !LoopLockReleased()) internal::UnlockLoopGroup();
}

// Marks code that may release the lock. If its caller held the lock, it holds it again afterwards.
class ParallelScope {
 public:
  ParallelScope() = default;
  ~ParallelScope() {
    if (held_) HoldLoopLock();
  }
  ParallelScope(const ParallelScope&) = delete;
  ParallelScope& operator=(const ParallelScope&) = delete;

 private:
  const bool held_ = !LoopLockReleased();
};

}  // namespace borealis::env
