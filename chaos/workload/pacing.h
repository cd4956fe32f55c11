// Offers a load at a fixed rate.
#pragma once

#include <cstdint>
#include <mutex>
#include <optional>

#include "common/env/clock.h"
#include "common/env/random.h"

namespace borealis::chaos {

// Draws the arrival times of a Poisson process, which all clients share. The times do not depend on
// when a client asks, so the wait behind a slow transaction counts as latency. Thread-safe.
class Arrivals {
 public:
  // With a rate of 0, each transaction arrives when a client asks for it.
  Arrivals(int64_t per_second, uint64_t seed) : per_second_(per_second), random_(seed) {}

  // The first call starts the process.
  env::MonotonicTime Next(env::MonotonicTime now);

 private:
  const int64_t per_second_;
  std::mutex mu_;
  std::optional<env::MonotonicTime> start_;  // guarded by mu_
  env::SeededRandom random_;                 // guarded by mu_
  double seconds_ = 0;                       // guarded by mu_
};

}  // namespace borealis::chaos
