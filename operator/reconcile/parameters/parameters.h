// Brings a cluster's ParameterGroup and options to its pods. See docs/operations/parameters.md.
#pragma once

#include <string>
#include <vector>

#include "operator/reconcile/cluster/feature.h"

namespace borealis::reconcile {

const kube::Resource& ParameterGroups();
Feature ParametersFeature();

// Returns the parameters of the ParameterGroup (none if `group` is empty), overridden by each of
// `options` in turn. Fails with kInvalidArgument for a missing group or a value that is no scalar.
Result<nodes::ParameterSet> ResolveParameters(const Context& context, const std::string& ns,
                                              const std::string& group,
                                              const std::vector<Json>& options);

}  // namespace borealis::reconcile
