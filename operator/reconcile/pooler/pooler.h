// spec.pooler: the pods of borealis-proxy, and the endpoints that lead to them.
// docs/operations/pooler.md.
#pragma once

#include "operator/reconcile/cluster/feature.h"

namespace borealis::reconcile {

Feature PoolerFeature();

// Points the cluster or reader endpoint at the pooler's pods, if they are to serve it.
void RouteThroughPooler(const Run& run, Json* service);

}  // namespace borealis::reconcile
