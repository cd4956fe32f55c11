// Readers, their endpoint, and autoscaling. See docs/operations/scaling.md.
#pragma once

#include "operator/reconcile/cluster/feature.h"

namespace borealis::reconcile {

// Comes before the features that look at run.cluster.readers.
Feature ReadersFeature();
Feature AutoscalingFeature();

}  // namespace borealis::reconcile
