// Polling, receiving and sending happen without the lock; handlers, tasks and fibers run with it.
#include "common/env/group_member.h"

#include <asio/post.hpp>

#include "common/base/check.h"
#include "common/env/asio_loop.h"
#include "common/env/fiber.h"
#include "common/env/loop_lock.h"

namespace borealis::env {
namespace {

thread_local GroupMember* current_member = nullptr;

}  // namespace

void internal::UnlockLoopGroup() {
  if (InFiber()) current_member->Release();
}

void internal::RelockLoopGroup() {
  current_member->Retake();
}

GroupMember* GroupMember::Current() {
  return current_member;
}

void GroupMember::Attach() {
  current_member = this;
  internal::in_loop_group = true;
}

bool GroupMember::RunTurn() {
  Shared& shared = *shared_;
  shared.mutex.Lock();
  asleep_ = false;
  signalled_.store(false, std::memory_order_relaxed);
  RunRound(handlers_);
  loop_.TakeRemote(shared.posted);
  for (int i = 0; i < kPostedRoundsPerTurn && !(shared.posted.empty() && pinned_.empty()); ++i) {
    RunRound(shared.posted);
    RunPinned();
    loop_.TakeRemote(shared.posted);
  }
  for (int i = 0; i < kTurnEndRoundsPerTurn && !shared.turn_end.empty(); ++i) {
    RunRound(shared.turn_end);
  }
  if (!sends_.empty()) Send();
  const bool more = HasTasks() || !handlers_.empty();
  asleep_ = !more;
  Unlock();
  return more;
}

bool GroupMember::HasTasks() const {
  return !shared_->posted.empty() || !shared_->turn_end.empty() || !pinned_.empty() ||
         !sends_.empty();
}

// If another loop waits for the lock, this one sends its answers now rather than after all its
// fibers have run. The two then alternate between SQL and system calls.
void GroupMember::RunPinned() {
  for (size_t n = pinned_.size(); n > 0; --n) {
    RunRound(shared_->posted);  // they may have been posted before this fiber was woken
    Task task = std::move(pinned_.front());
    pinned_.pop_front();
    task();
    if (sends_.empty() ? shared_->mutex.has_sleeper() : shared_->mutex.has_waiters()) Send();
  }
}

void GroupMember::Send() {
  sending_.swap(sends_);
  for (const auto& send : sending_) send->PrepareSend();
  Unlock();
  for (const auto& send : sending_) send->Transmit();
  shared_->mutex.Lock();
  for (const auto& send : sending_) send->FinishSend();
  sending_.clear();
}

void GroupMember::Unlock() {
  shared_->mutex.Unlock();
  for (GroupMember* member : to_wake_) asio::post(member->loop_.io, [] {});
  to_wake_.clear();
}

void GroupMember::PostPinned(Task task) {
  pinned_.push_back(std::move(task));
  if (current_member == this) return;
  signalled_.store(true, std::memory_order_relaxed);
  if (std::exchange(asleep_, false) && OnGroupThread()) current_member->to_wake_.push_back(this);
}

void GroupMember::DropTasks() {
  const std::deque<Task> dropped[] = {std::exchange(handlers_, {}), std::exchange(pinned_, {}),
                                      std::exchange(shared_->posted, {}),
                                      std::exchange(shared_->turn_end, {})};
  sends_.clear();
}

void GroupMember::Release() {
  left_tasks_ = HasTasks();
  internal::loop_lock_released = true;
  Unlock();
}

void GroupMember::Retake() {
  shared_->mutex.Lock();
  internal::loop_lock_released = false;
}

// Polling on a fiber's stack is safe, because the handlers only queue themselves.
bool GroupMember::HasOtherWork() {
  BOREALIS_CHECK(LoopLockReleased());
  if (left_tasks_ || signalled_.load(std::memory_order_relaxed) ||
      loop_.remote_pending.load(std::memory_order_relaxed)) {
    return true;
  }
  loop_.io.poll();
  return !handlers_.empty();
}

}  // namespace borealis::env
