// PURE: judges a change of parameters by what happens on the one writer that tries it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace borealis::specs {

// What sessions have done in some period.
struct Traffic {
  uint64_t statements = 0, statement_us = 0;
  uint64_t errors = 0;  // includes refused logins, so it may exceed `statements`

  Traffic& operator+=(const Traffic& more);
};
// Returns the difference of two readings of a process's counters; all of `now` if it has restarted.
Traffic TrafficSince(const Traffic& before, const Traffic& now);

struct TrialLimits {
  double error_increase_percent = 0;  // percentage points
  double latency_increase_percent = 0;
};

// Returns why the change is harmful, if it is. `baselines` are the same writer before the trial and
// the other writers during it. The change has to be worse than each that has enough traffic: so
// neither a trouble of the whole cluster nor a writer with a heavier workload counts against it.
// Latency is noisy, and is only judged when the trial is `over`.
std::optional<std::string> FindHarm(const TrialLimits& limits, const Traffic& trial,
                                    const std::vector<Traffic>& baselines, bool over);

// Returns whether there was enough traffic to judge.
bool IsEnoughTraffic(const Traffic& traffic);

}  // namespace borealis::specs
