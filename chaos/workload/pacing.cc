#include "chaos/workload/pacing.h"

#include <algorithm>
#include <chrono>
#include <cmath>

namespace borealis::chaos {

env::MonotonicTime Arrivals::Next(env::MonotonicTime now) {
  if (per_second_ == 0) return now;
  const std::lock_guard lock(mu_);
  const double uniform = std::ldexp(static_cast<double>((random_.U64() >> 11) + 1), -53);  // (0, 1]
  seconds_ -= std::log(uniform) / static_cast<double>(per_second_);
  return start_ + std::chrono::duration_cast<env::Duration>(std::chrono::duration<double>(seconds_));
}

void LatencyMeter::Record(env::Duration latency) {
  const std::lock_guard lock(mu_);
  samples_.push_back(latency);
}

LatencyReport LatencyMeter::Report() {
  const std::lock_guard lock(mu_);
  if (samples_.empty()) return {};
  std::sort(samples_.begin(), samples_.end());
  const auto percentile = [this](size_t p) { return samples_[(samples_.size() * p + 99) / 100 - 1]; };
  return {samples_.size(), percentile(50), percentile(99), samples_.back()};
}

}  // namespace borealis::chaos
