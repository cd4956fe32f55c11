// Brings a cluster's ParameterGroup and options to its pods. See docs/operations/parameters.md.
#pragma once

#include "operator/reconcile/cluster/feature.h"

namespace borealis::reconcile {

const kube::Resource& ParameterGroups();
Feature ParametersFeature();

}  // namespace borealis::reconcile
