// Lets a fiber compute without the lock of its LoopGroup (docs/design/loops.md). On a loop that is
// in no group, and on other threads, these calls have no effect.
//
// Releasing is a blocking call: shared data may change from then on. Until it holds the lock again,
// the fiber may use only what it or its loop owns, and read what changes only in a pause.
#pragma once

#include <cstddef>

#include "common/base/check.h"
#include "common/base/test_build.h"
#include "common/base/work_context.h"

namespace borealis::env {
namespace internal {

// Fibers never change their thread, and one that waits holds the lock first.
inline constinit thread_local bool in_loop_group = false;
inline constinit thread_local bool loop_lock_released = false;
inline constinit thread_local size_t loop_number = 0;

void UnlockLoopGroup();
void RelockLoopGroup();
void PauseLoopGroup();

}  // namespace internal

// Returns whether the calling thread runs a loop of a group of several.
inline bool InLoopGroup() {
  return internal::in_loop_group;
}

// Returns the position of the calling thread's loop in its group, or 0.
inline size_t LoopNumber() {
  return internal::loop_number;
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

// Marks an entry to shared data whose callers have to hold the lock.
inline void AssertLoopLock() {
  if (kTestBuild) BOREALIS_CHECK(!LoopLockReleased());
}

// Holds the lock, and waits until no fiber runs without it. Until its next blocking call, the
// caller may use what other fibers own, and change what they read without the lock. Each of them is
// suspended or inside HoldLoopLock(). This can take a time slice, so it is for rare events.
inline void PauseOtherLoops() {
  HoldLoopLock();
  if (InLoopGroup()) internal::PauseLoopGroup();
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

// Marks code that may take the lock. If its caller ran without it, it does so again afterwards.
class MayLockSection {
 public:
  MayLockSection() = default;
  ~MayLockSection() {
    if (released_) ReleaseLoopLock();
  }
  MayLockSection(const MayLockSection&) = delete;
  MayLockSection& operator=(const MayLockSection&) = delete;

 private:
  const bool released_ = LoopLockReleased();
};

// Does the same, and takes the lock at once.
class LockedSection : private MayLockSection {
 public:
  LockedSection() { HoldLoopLock(); }
};

// Borrows shared data, and calls HoldLoopLock() before each use.
template <typename T>
class LoopLocked {
 public:
  explicit LoopLocked(T* shared) : shared_(shared) {}

  T* get() const {
    HoldLoopLock();
    return shared_;
  }
  T* operator->() const { return get(); }

 private:
  T* shared_;
};

}  // namespace borealis::env
