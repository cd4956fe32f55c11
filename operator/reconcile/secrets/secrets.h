// The Secrets that hold the passwords of the superuser and of the role app.
#pragma once

#include "operator/reconcile/cluster/feature.h"

namespace borealis::reconcile {

Outcome EnsureSecret(Run& run);

}  // namespace borealis::reconcile
