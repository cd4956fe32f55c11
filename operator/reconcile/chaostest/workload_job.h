// Starts and follows the Job of borealis-chaos, for ChaosTests and ParameterTests.
#pragma once

#include <string>

#include "operator/reconcile/context.h"
#include "operator/specs/chaos.h"

namespace borealis::reconcile {

// `object` is the resource that `cluster` was parsed from.
specs::ChaosPlan PlanWorkload(const Context& context, const Json& object,
                              const api::Cluster& cluster);
// Creates the Job unless it exists. Fails if its pod would not be admitted.
Status CreateWorkloadJob(const Context& context, const Json& job);

struct WorkloadState {
  bool running = false;  // the clients are at work
  bool ended = false;
  bool gave_up = false;  // the program itself could not run the workload
  std::string obstacle;  // why the pod does not start, if that is known
  std::string failure;   // why it ended without a report
  std::string report;
};
WorkloadState ReadWorkloadJob(const Context& context, const Json& job, const std::string& cluster);

bool IsOwnedBy(const Json& object, const std::string& uid);

}  // namespace borealis::reconcile
