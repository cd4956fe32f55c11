// PURE: maintenance windows, in UTC.
#pragma once

#include <cstdint>

#include "operator/api/cluster.h"

namespace borealis::reconcile {

// Returns the first moment, from `now` on, at which one of spec.maintenanceWindows is open. That is
// `now` if there are none. Times are in seconds since 1970.
int64_t NextWindow(const api::Cluster& cluster, int64_t now);

}  // namespace borealis::reconcile
