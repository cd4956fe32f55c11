// The turn of a loop that is in a LoopGroup, for common/env's own sources only.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <deque>
#include <memory>
#include <utility>
#include <vector>

#include "common/env/fair_mutex.h"
#include "common/env/loop.h"

namespace borealis::env {

// A system call on a socket that is made without the group's lock.
class DeferredSend {
 public:
  virtual ~DeferredSend() = default;
  // The three are called in this order on one thread; only Transmit() is called without the lock.
  virtual void PrepareSend() = 0;
  virtual void Transmit() = 0;
  virtual void FinishSend() = 0;
};

// Methods require the group's lock, or that no loop runs, unless they say otherwise.
class GroupMember {
 public:
  struct Shared {
    FairMutex mutex;
    // Whoever adds a task is in a turn, and does not wait for the network while any is left.
    std::deque<Task> posted;
    std::deque<Task> turn_end;
    std::vector<GroupMember*> members;  // constant once a loop runs
  };

  GroupMember(AsioLoop::Impl& loop, std::shared_ptr<Shared> shared)
      : loop_(loop), shared_(std::move(shared)), number_(shared_->members.size()) {
    shared_->members.push_back(this);
  }

  // Returns the member whose thread this is, or null. Any thread.
  static GroupMember* Current();
  // Returns whether the calling thread is that of any member of this group. Any thread.
  bool OnGroupThread() const { return Current() != nullptr && Current()->shared_ == shared_; }

  // Makes the calling thread this member's.
  void Attach();
  // Takes the lock for one turn. Returns true if work is left, so that the loop must not wait.
  bool RunTurn();

  Shared& shared() { return *shared_; }
  // Runs the task on this member's thread.
  void PostPinned(Task task);
  // Keeps one of Asio's handlers for the next turn. Own thread, without the lock.
  void Defer(Task handler) { handlers_.push_back(std::move(handler)); }
  // Sends before the turn ends. Own thread.
  void SendLater(std::shared_ptr<DeferredSend> send) { sends_.push_back(std::move(send)); }
  void DropTasks();
  // Waits until no other member runs a fiber.
  void PauseOthers();
  // Returns an estimate of how long it has held the lock. Any thread.
  std::chrono::nanoseconds lock_time() const {
    return std::chrono::nanoseconds(lock_nanoseconds_.load(std::memory_order_relaxed));
  }

  // ---- for a fiber of this member
  void Release();
  void Retake();
  // Returns whether the loop has anything to do but run this fiber. Without the lock.
  bool HasOtherWork();

 private:
  bool HasTasks() const;
  void RunPinned();
  void Send();
  void Lock();
  void Unlock();

  AsioLoop::Impl& loop_;
  const std::shared_ptr<Shared> shared_;
  const size_t number_;

  // Guarded by the group's lock.
  std::deque<Task> pinned_;
  bool asleep_ = false;  // it waits for the network, or is about to

  // Set when another thread adds to pinned_, or waits in PauseOthers().
  std::atomic<bool> signalled_{false};
  std::atomic<bool> runs_unlocked_{false};  // one of its fibers
  std::atomic<int64_t> lock_nanoseconds_{0};

  // Own thread only.
  std::deque<Task> handlers_;
  std::vector<std::shared_ptr<DeferredSend>> sends_;
  std::vector<std::shared_ptr<DeferredSend>> sending_;
  std::vector<GroupMember*> to_wake_;  // once the lock is free; they could not run before
  uint32_t locks_until_sample_ = 1;
  std::chrono::steady_clock::time_point sample_began_;
  bool left_tasks_ = false;  // HasTasks() when the running fiber released the lock
};

}  // namespace borealis::env
