// Polling, receiving and sending happen without the lock; handlers, tasks and fibers run with it.
#include "common/env/group_member.h"

#include <algorithm>
#include <asio/post.hpp>

#include "common/base/check.h"
#include "common/env/asio_loop.h"
#include "common/env/fiber.h"
#include "common/env/loop_lock.h"

namespace borealis::env {
namespace {

// A prime, so that the samples do not fall into step with a load that repeats itself.
constexpr uint32_t kLocksPerSample = 61;
// Requests leave at the end of a turn, and answers are read after it. If a turn ran all sessions
// that a batch of verdicts has woken, the other loops would soon have nothing to do.
constexpr size_t kFibersPerTurnMax = 16;
constexpr int kSpinsBeforeYield = 1000;

thread_local GroupMember* current_member = nullptr;

}  // namespace

void internal::UnlockLoopGroup() {
  if (InFiber()) current_member->Release();
}

void internal::RelockLoopGroup() {
  current_member->Retake();
}

void internal::PauseLoopGroup() {
  current_member->PauseOthers();
}

GroupMember* GroupMember::Current() {
  return current_member;
}

void GroupMember::Attach() {
  current_member = this;
  internal::in_loop_group = true;
  internal::loop_number = number_;
}

bool GroupMember::RunTurn() {
  Shared& shared = *shared_;
  Lock();
  asleep_ = false;
  signalled_.store(false, std::memory_order_relaxed);
  RunRound(handlers_);
  loop_.TakeRemote(shared.posted);
  for (int i = 0; i < kPostedRoundsPerTurn && !(shared.posted.empty() && pinned_.empty()); ++i) {
    RunRound(shared.posted);
    const bool is_long = pinned_.size() > kFibersPerTurnMax;
    RunPinned();
    if (is_long) break;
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
  for (size_t n = std::min(pinned_.size(), kFibersPerTurnMax); n > 0; --n) {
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
  Lock();
  for (const auto& send : sending_) send->FinishSend();
  sending_.clear();
}

void GroupMember::Lock() {
  shared_->mutex.Lock();
  if (--locks_until_sample_ == 0) sample_began_ = std::chrono::steady_clock::now();
}

void GroupMember::Unlock() {
  if (locks_until_sample_ == 0) {
    locks_until_sample_ = kLocksPerSample;
    const std::chrono::nanoseconds held = std::chrono::steady_clock::now() - sample_began_;
    lock_nanoseconds_.fetch_add(held.count() * kLocksPerSample, std::memory_order_relaxed);
  }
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
  runs_unlocked_.store(true, std::memory_order_relaxed);
  Unlock();
}

void GroupMember::Retake() {
  runs_unlocked_.store(false, std::memory_order_release);
  Lock();
  internal::loop_lock_released = false;
}

// A member sets its flag only while it holds the lock, so one that is seen clear stays clear. The
// flag's release and acquire order the fiber's accesses before the caller's, and the lock orders
// the caller's before the fiber's next ones.
void GroupMember::PauseOthers() {
  for (GroupMember* const other : shared_->members) {
    if (!other->runs_unlocked_.load(std::memory_order_acquire)) continue;
    other->signalled_.store(true, std::memory_order_relaxed);
    for (int64_t spins = 0; other->runs_unlocked_.load(std::memory_order_acquire); ++spins) {
      spins < kSpinsBeforeYield ? RelaxProcessor() : std::this_thread::yield();
    }
  }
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
