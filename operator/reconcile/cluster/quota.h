// PURE: reads a ResourceQuota's refusal.
#pragma once

#include <string>

#include "operator/kube/api.h"

namespace borealis::reconcile {

// A dry run counts the new pod on top of the one that it replaces. Returns whether `refusal` is
// "exceeded quota: NAME, requested: A=1,B=2, used: ..., limited: ..." and the request would fit
// once `old_pod` is gone. False if `old_pod` is null.
bool FitsQuotaWithout(const std::string& refusal, const kube::Json& old_pod);

}  // namespace borealis::reconcile
