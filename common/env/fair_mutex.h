// Declares the mutex that the loops of a LoopGroup use among each other.
#pragma once

#include <atomic>
#include <cstdint>
#include <mutex>

namespace borealis::env {

// Belongs in each round of a busy wait.
void RelaxProcessor();

// A waiter spins first, since the mutex is held for microseconds and waking a thread takes longer.
// One that had to sleep is served before all others, so a holder that unlocks and locks again at
// once cannot starve it. Unlike std::mutex, it may be unlocked on another stack than it was locked
// on without a report from ThreadSanitizer.
class alignas(64) FairMutex {
 public:
  void Lock();
  void Unlock();

  bool has_waiters() const { return waiters_.load(std::memory_order_relaxed) > 0; }
  bool has_sleeper() const { return has_sleeper_.load(std::memory_order_relaxed); }

 private:
  enum State : uint32_t { kFree, kHeld, kHeldWithSleeper };

  bool TryLock();
  bool Spin();
  void Sleep();

  std::atomic<uint32_t> state_{kFree};
  std::atomic<uint32_t> waiters_{0};
  std::atomic<bool> has_sleeper_{false};
  std::mutex sleepers_;  // its holder is the one thread that sleeps on state_
};

}  // namespace borealis::env
