// spec.upgrade.drillRef: an upgrade starts only after a ChaosTest has passed on the cluster.
#pragma once

#include "operator/reconcile/cluster/feature.h"

namespace borealis::reconcile {

Feature DrillFeature();

}  // namespace borealis::reconcile
