// The Queue workload: each transaction takes the oldest job of one lane, by FOR UPDATE SKIP LOCKED
// over a secondary index, and adds a job with its own id to another.
//
// Every job that was added must be taken exactly once, or still be queued at the end.
#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include "chaos/workload/client.h"

namespace borealis::chaos {

struct QueueTxn {
  int64_t id = 0;     // Also the job that it added.
  int64_t taken = 0;  // 0 if its lane was empty.
  Told told = Told::kAcknowledged;
};

// Adds what is wrong to the run and the report. `txns` are those that were not refused.
void CheckQueue(WorkloadRun& run, const std::vector<QueueTxn>& txns,
                const std::set<int64_t>& queued, WorkloadReport* report);

}  // namespace borealis::chaos
