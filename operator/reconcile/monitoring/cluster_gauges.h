// Exposes what only the operator knows about a cluster as metrics.
#pragma once

#include <string>

#include "operator/reconcile/cluster/run.h"

namespace borealis::reconcile {

// Sets the gauge of that name for the run's cluster. It goes away with the cluster, and reads NaN
// while another operator leads.
void SetClusterGauge(const Run& run, const std::string& name, const char* help, double value);

}  // namespace borealis::reconcile
