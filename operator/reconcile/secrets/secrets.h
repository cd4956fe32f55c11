// Keeps the connection Secrets of the superuser and of the first database's owner.
#pragma once

#include "operator/reconcile/cluster/feature.h"

namespace borealis::reconcile {

// Says on the owner's Secret how far bootstrap.initdb.postInitSQL is: kInitDone, or an error.
constexpr const char* kInitAnnotation = "borealisdb.io/post-init-sql";
constexpr const char* kInitDone = "done";

Feature SecretsFeature();

}  // namespace borealis::reconcile
