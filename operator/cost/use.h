// PURE: the peak use of a cluster over a window of time, in steps so coarse that it rarely changes.
// It is stored in status.cost.use, so that advice outlives the operator's process.
#pragma once

#include <cstdint>
#include <optional>

#include "operator/api/cluster.h"

namespace borealis::cost {

// Holds the use of the busiest pod of a role.
struct PodUse {
  double cpu_millicores = 0, memory_mib = 0;
};

struct Use {
  PodUse writer, member;                // readers count as writers, whose resources they have
  double writers_cpu_millicores = 0;    // of all writers together
  double writers_sessions_percent = 0;  // the same, of one writer's max_connections
  bool idle = true;                     // no client ran a statement
};

api::Json UseToJson(const Use& use);
// Returns nothing unless `json` is an object.
std::optional<Use> UseFromJson(const api::Json& json);

// Knows the use once it has observed a whole window. From then on a figure rises at once, and falls
// at the end of a window in which it was clearly lower.
class UseWindow {
 public:
  // `known` is the result of an earlier process.
  explicit UseWindow(std::optional<Use> known = {}) : known_(known) {}

  // Adds a sample that covers `seconds`.
  void Observe(const Use& sample, int64_t seconds, int64_t window_seconds);
  const std::optional<Use>& use() const { return known_; }

 private:
  std::optional<Use> known_;
  Use peak_;  // of the current window
  int64_t observed_seconds_ = 0;
};

}  // namespace borealis::cost
