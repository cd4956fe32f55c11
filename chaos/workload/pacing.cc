#include "chaos/workload/pacing.h"

#include <chrono>
#include <cmath>

namespace borealis::chaos {

env::MonotonicTime Arrivals::Next(env::MonotonicTime now) {
  if (per_second_ == 0) return now;
  const std::lock_guard lock(mu_);
  if (!start_) start_ = now;
  const double uniform = std::ldexp(static_cast<double>((random_.U64() >> 11) + 1), -53);  // (0, 1]
  seconds_ -= std::log(uniform) / static_cast<double>(per_second_);
  return *start_ +
         std::chrono::duration_cast<env::Duration>(std::chrono::duration<double>(seconds_));
}

}  // namespace borealis::chaos
