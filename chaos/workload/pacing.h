// Offers a load at a fixed rate.
#pragma once

#include <cstdint>
#include <mutex>

#include "common/env/clock.h"
#include "common/env/random.h"

namespace borealis::chaos {

// Draws the arrival times of a Poisson process, which all clients share. The times do not depend on
// when a client asks, so the wait behind a slow transaction counts as latency. Thread-safe.
class Arrivals {
 public:
  // With a rate of 0, each transaction arrives when a client asks for it.
  Arrivals(env::MonotonicTime start, int64_t per_second, uint64_t seed)
      : start_(start), per_second_(per_second), random_(seed) {}

  env::MonotonicTime Next(env::MonotonicTime now);

 private:
  const env::MonotonicTime start_;
  const int64_t per_second_;
  std::mutex mu_;
  env::SeededRandom random_;  // guarded by mu_
  double seconds_ = 0;        // guarded by mu_
};

}  // namespace borealis::chaos
