// PURE: how a cluster could cost less, given its measured use.
#pragma once

#include <optional>

#include "operator/cost/use.h"

namespace borealis::cost {

// Returns status.cost.advice: a list of {reason, message, monthlySaving}. Each saving is computed
// as if no other advice were followed. Without `use` it has only what the spec shows.
api::Json AdviseOnCost(const api::Cluster& cluster, const std::optional<Use>& use);

}  // namespace borealis::cost
