// Adds up the time that a writer's transactions wait, by cause, for borealis.throughput.
//
// Loop thread only.
#pragma once

#include <array>
#include <cstdint>

#include "common/env/fiber.h"

namespace borealis::storage_client {

enum class WaitCause : uint8_t { kLockHolder, kLockRequest, kCommit, kRound, kMemberRead };

class WaitTimes {
 public:
  // Counts its own lifetime as a wait. Requires a fiber.
  class Scope {
   public:
    Scope(WaitTimes* times, WaitCause cause) : times_(*times), cause_(cause) { Count(1, began_); }
    ~Scope() { Count(-1, clock_.Monotonic()); }
    Scope(const Scope&) = delete;
    Scope& operator=(const Scope&) = delete;

    env::Duration elapsed() const { return clock_.Monotonic() - began_; }
    // Books the whole wait to another cause.
    void set_cause(WaitCause cause) {
      Count(-1, began_);
      cause_ = cause;
      Count(1, began_);
    }

   private:
    void Count(int64_t waiters, env::MonotonicTime at) {
      Sum& sum = times_.sums_[static_cast<size_t>(cause_)];
      sum.waiters += waiters;
      sum.offset -= waiters * at.time_since_epoch();
    }

    WaitTimes& times_;
    WaitCause cause_;
    const env::Clock& clock_ = env::CurrentFiberLoop().clock();
    const env::MonotonicTime began_ = clock_.Monotonic();
  };

  // Includes the waits that have not ended.
  env::Duration Total(WaitCause cause, env::MonotonicTime now) const {
    const Sum& sum = sums_[static_cast<size_t>(cause)];
    return sum.offset + sum.waiters * now.time_since_epoch();
  }

 private:
  struct Sum {
    int64_t waiters = 0;
    env::Duration offset{};  // the ends of all waits, less their beginnings
  };
  std::array<Sum, 5> sums_;
};

}  // namespace borealis::storage_client
