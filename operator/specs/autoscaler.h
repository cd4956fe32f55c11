// PURE: decides how many writers or readers a load needs. The rule is that of Kubernetes'
// HorizontalPodAutoscaler: pods in proportion to the load, with a tolerance and stabilization
// windows.
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <vector>

namespace borealis::specs {

struct ScalingPolicy {
  int min = 1, max = 1;
  // Targets; 0 does not count.
  double cpu_percent = 0, connections_percent = 0, commit_p99_ms = 0;
  int64_t up_seconds = 0, down_seconds = 0;
};

struct PodLoad {
  double cpu_percent = 0, connections_percent = 0, commit_p99_ms = 0;
};

struct ScalingAdvice {
  int replicas = 0;
  std::string reason = {};
};

// Returns what the present load asks for. `loads` has the pods that serve; while some of the
// `current` ones are missing, the number is not lowered.
ScalingAdvice AdviseReplicas(const ScalingPolicy& policy, int current,
                             const std::vector<PodLoad>& loads);

// Follows advice only when it has held for a whole window. It forgets its history after each
// change, and a new object waits as well, so a restart of the operator never hastens a change.
class Stabilizer {
 public:
  // Returns the number of pods to have at `now`, in seconds.
  int Decide(const ScalingPolicy& policy, int current, int advised, int64_t now);

 private:
  struct Sample {
    int64_t time;
    int advised;
  };
  std::deque<Sample> samples_;  // oldest first; each holds until the next
  int current_ = -1;
};

}  // namespace borealis::specs
