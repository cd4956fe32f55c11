// The kernel shares the processors by thread, so a role with many long calls would crowd out the
// loops and the other roles. Its threads therefore book short slices on one time line, which
// advances at the rate of as many cores as the writer has loops. A thread holds nothing while it
// waits for its slice, and a slice that is never given back delays nobody: so a thread may wait
// anywhere, even inside a library's lock, without a deadlock.
#include "writer-node/session/resources/side_call.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "common/base/check.h"
#include "common/base/work_context.h"
#include "common/env/priority.h"

namespace borealis::session {
namespace {

constexpr env::Duration kSideSlice = std::chrono::milliseconds(2);
// A thread that was preempted for long has not used all that time.
constexpr env::Duration kSideSliceBilledMax = std::chrono::milliseconds(50);
constexpr env::Duration kCancelPoll = std::chrono::milliseconds(50);

}  // namespace

SideCall::SideCall(SharedResources* shared, Usage* role, const RunningStatement* statement)
    : shared_(*shared),
      role_(*role),
      statement_(*statement),
      loop_(env::CurrentFiberLoop()),
      wake_fiber_(loop_) {}

Status SideCall::Run(const std::function<void()>& work) {
  SharedResources::SideThread thread = shared_.TakeSideThread();
  if (thread == nullptr) return ResourceExhausted("The writer cannot start another thread.");
  // A library call such as a password hash never ends its slice. Only priority keeps many of them
  // away from the loops, and a thread cannot get its priority back.
  constexpr size_t kNormalThreadsPerLoop = 4;
  const bool surplus = ++role_.side_threads > kNormalThreadsPerLoop * shared_.loops();
  const Status submitted = thread->Submit([this, &work, surplus, context = work_context] {
    if (surplus) env::LowerThreadPriority();
    work_context = context;
    work_context.on_side_thread = true;
    RunOnThread(work);
  });
  BOREALIS_CHECK(submitted.ok());
  ServeThread();
  --role_.side_threads;
  shared_.ReturnSideThread(std::move(thread), /*reusable=*/!surplus);
  return Status::Ok();
}

void SideCall::RunOnThread(const std::function<void()>& work) {
  BeginSlice();
  work();
  EndSlice();
  work_context = {};
  loop_.Post([this] {
    done_ = true;
    wake_fiber_.Notify();
  });
}

void SideCall::ServeThread() {
  for (wake_fiber_.WaitUncancellable(); !done_; wake_fiber_.WaitUncancellable()) {
    std::unique_lock lock(mu_);
    const std::function<void()>& request = *request_;
    lock.unlock();
    request();
    lock.lock();
    request_ = nullptr;
    wake_thread_.notify_one();
  }
}

void SideCall::RunOnFiber(const std::function<void()>& work) {
  std::unique_lock lock(mu_);
  request_ = &work;
  loop_.Post([this] { wake_fiber_.Notify(); });
  wake_thread_.wait(lock, [this] { return request_ == nullptr; });
}

env::Duration::rep SideCall::Booked(env::Duration time) const {
  return time.count() / static_cast<env::Duration::rep>(shared_.loops());
}

void SideCall::BeginSlice() {
  const env::Clock& clock = loop_.clock();
  const env::Duration::rep now = clock.Monotonic().time_since_epoch().count();
  env::Duration::rep booked = role_.side_time_booked_until.load();
  while (!role_.side_time_booked_until.compare_exchange_weak(
      booked, std::max(booked, now) + Booked(kSideSlice))) {
  }
  const env::MonotonicTime start{env::Duration(booked)};
  for (slice_began_ = clock.Monotonic(); slice_began_ < start && !statement_.cancelled();
       slice_began_ = clock.Monotonic()) {
    env::BlockThreadFor(std::min(start - slice_began_, kCancelPoll));
  }
}

void SideCall::EndSlice() {
  const env::Duration used = loop_.clock().Monotonic() - slice_began_;
  role_.side_time_booked_until += Booked(std::min(used, kSideSliceBilledMax) - kSideSlice);
}

void SideCall::ShareTime() {
  if (loop_.clock().Monotonic() - slice_began_ < kSideSlice) return;
  EndSlice();
  BeginSlice();
}

}  // namespace borealis::session
