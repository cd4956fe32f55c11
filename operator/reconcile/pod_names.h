// Lists the pods for which a feature has to prepare extras of their own.
#pragma once

#include <string>
#include <vector>

#include "operator/reconcile/cluster/run.h"

namespace borealis::reconcile {

// Returns the names of the members, writers and readers that exist or that this run may create.
std::vector<std::string> DatabasePodNames(const Run& run);

}  // namespace borealis::reconcile
