// Features that look after a cluster's volumes and what is stored on them.
#pragma once

#include "operator/reconcile/cluster/feature.h"

namespace borealis::reconcile {

// Holds the storage level back during an upgrade, and raises it after the soak time.
Feature LevelFeature();
// Expands volumes before they are full, and warns when they fill up.
Feature CapacityFeature();
// Carries out a ForceBootstrap once the operation has written it into the identity.
Feature ForceBootstrapFeature();
Feature ResourcesFeature();
// Follows spec.storage.logOnly.
Feature LogOnlyFeature();

}  // namespace borealis::reconcile
