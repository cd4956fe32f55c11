// Copies the metrics that the operator's alarms and cost advice need into a heartbeat, so that
// they work without Prometheus and on the same figures.
#pragma once

#include "common/obs/metrics.h"

namespace borealis::v1 {
class Vitals;
}

namespace borealis::tuning {

// Fills in 0 for a metric that the program lacks. A writer calls it on its loop's thread; a member
// may call it on any.
void DescribeVitals(const obs::Registry& metrics, v1::Vitals* out);

}  // namespace borealis::tuning
