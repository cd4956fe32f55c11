#include "common/env/fair_mutex.h"

#include <linux/futex.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <chrono>

#include "common/env/clock.h"

namespace borealis::env {
namespace {

// A little more than a fiber's time slice, which is the longest that the mutex is usually held.
constexpr Duration kSpinTime = std::chrono::microseconds(120);
constexpr int kSpinsPerClockReading = 32;

}  // namespace

void RelaxProcessor() {
#if defined(__x86_64__)
  __builtin_ia32_pause();
#elif defined(__aarch64__)
  asm volatile("yield");
#endif
}

void FairMutex::Lock() {
  if (TryLock()) return;
  waiters_.fetch_add(1, std::memory_order_relaxed);
  if (!Spin()) Sleep();
  waiters_.fetch_sub(1, std::memory_order_relaxed);
}

void FairMutex::Unlock() {
  if (state_.exchange(kFree, std::memory_order_release) == kHeldWithSleeper) {
    syscall(SYS_futex, &state_, FUTEX_WAKE_PRIVATE, 1, nullptr, nullptr, 0);
  }
}

bool FairMutex::TryLock() {
  uint32_t seen = state_.load(std::memory_order_relaxed);
  return seen == kFree && !has_sleeper() &&
         state_.compare_exchange_strong(seen, kHeld, std::memory_order_acquire);
}

bool FairMutex::Spin() {
  const MonotonicTime end = SystemClock().Monotonic() + kSpinTime;
  do {
    for (int i = 0; i < kSpinsPerClockReading; ++i) {
      RelaxProcessor();
      if (TryLock()) return true;
    }
  } while (SystemClock().Monotonic() < end);
  return false;
}

void FairMutex::Sleep() {
  const std::lock_guard first(sleepers_);
  has_sleeper_.store(true, std::memory_order_relaxed);
  while (state_.exchange(kHeldWithSleeper, std::memory_order_acquire) != kFree) {
    syscall(SYS_futex, &state_, FUTEX_WAIT_PRIVATE, kHeldWithSleeper, nullptr, nullptr, 0);
  }
  // Nobody else can sleep on state_ before sleepers_ is unlocked.
  state_.store(kHeld, std::memory_order_relaxed);
  has_sleeper_.store(false, std::memory_order_relaxed);
}

}  // namespace borealis::env
