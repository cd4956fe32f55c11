#include "operator/specs/autoscaler.h"

#include <algorithm>
#include <cmath>

namespace borealis::specs {
namespace {

constexpr double kScalingTolerance = 0.1;

// `total` is the sum over all pods. Sessions stay on their pod when another is added, so the sum,
// unlike the busiest pod, does not ask for more pods again.
int ReplicasFor(double total, double target, int current) {
  const double needed = total / target;
  if (std::abs(needed - current) <= kScalingTolerance * current) return current;
  return static_cast<int>(std::ceil(needed));
}

}  // namespace

ScalingAdvice AdviseReplicas(const ScalingPolicy& policy, int current,
                             const std::vector<PodLoad>& loads) {
  const bool complete = static_cast<int>(loads.size()) >= current;
  ScalingAdvice advice = {complete ? 0 : current, "the load is below its targets"};
  const auto at_least = [&advice, current](int replicas, const std::string& metric) {
    if (replicas <= advice.replicas) return;
    advice.replicas = replicas;
    if (replicas > current) advice.reason = metric + " is above its target";
  };
  double cpu = 0, connections = 0;
  size_t slow = 0, nearly_slow = 0;
  for (const PodLoad& load : loads) {
    cpu += load.cpu_percent;
    connections += load.connections_percent;
    slow += load.commit_p99_ms > policy.commit_p99_ms ? 1 : 0;
    nearly_slow += load.commit_p99_ms > policy.commit_p99_ms / 2 ? 1 : 0;
  }
  if (policy.cpu_percent > 0) at_least(ReplicasFor(cpu, policy.cpu_percent, current), "CPU use");
  if (policy.connections_percent > 0) {
    at_least(ReplicasFor(connections, policy.connections_percent, current),
             "the number of sessions");
  }
  // Latency is not proportional to the load, so it moves the number by one pod at a time.
  if (policy.commit_p99_ms > 0 && complete) {
    const int step = 2 * slow > loads.size() ? 1 : nearly_slow > 0 ? 0 : -1;
    const bool alone = policy.cpu_percent == 0 && policy.connections_percent == 0;
    if (step >= 0 || alone) at_least(current + step, "commit latency");
  }
  if (current < policy.min || current > policy.max) advice.reason = "the number was out of range";
  advice.replicas = std::clamp(advice.replicas, policy.min, policy.max);
  return advice;
}

int Stabilizer::Decide(const ScalingPolicy& policy, int current, int advised, int64_t now) {
  if (current < policy.min || current > policy.max)
    return std::clamp(current, policy.min, policy.max);
  if (current != current_ || (!samples_.empty() && samples_.back().time > now)) samples_.clear();
  current_ = current;
  if (samples_.empty() || samples_.back().advised != advised) samples_.push_back({now, advised});
  const int64_t longest = std::max(policy.up_seconds, policy.down_seconds);
  while (samples_.size() > 1 && samples_[1].time <= now - longest) samples_.pop_front();

  const bool up = advised > current;
  const int64_t since = now - (up ? policy.up_seconds : policy.down_seconds);
  int decided = advised;  // the most cautious advice of the window
  for (auto sample = samples_.rbegin(); sample != samples_.rend(); ++sample) {
    decided = up ? std::max(current, std::min(decided, sample->advised))
                 : std::min(current, std::max(decided, sample->advised));
    if (sample->time <= since) return std::clamp(decided, policy.min, policy.max);
  }
  return current;  // the history does not cover the window yet
}

}  // namespace borealis::specs
