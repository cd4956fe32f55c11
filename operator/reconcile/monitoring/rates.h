// Turns the counters in a cluster's heartbeats into rates.
#pragma once

#include <map>
#include <string>

#include "operator/reconcile/cluster/run.h"

namespace borealis::reconcile {

// Holds a pod's averages per second.
struct PodRates {
  double cpu_cores = 0, commits = 0, conflicts = 0, client_statements = 0;
};

struct ClusterRates {
  int64_t until = 0, seconds = 0;        // the period that they cover; 0 before the first has ended
  std::map<std::string, PodRates> pods;  // those whose process ran, and answered, at both its ends
};

// Returns the rates of the last period. A call ends a period that has lasted at least 10 s.
const ClusterRates& RatesOf(const Run& run);

}  // namespace borealis::reconcile
