// Creates, reads and drops a workload's tables. Each function tries until the check timeout is
// over, because the cluster may still be settling or recovering.
#pragma once

#include <vector>

#include "chaos/workload/checked_workload.h"

namespace borealis::chaos {

Status MakeTables(const WorkloadOptions& options, const CheckedWorkload& workload);
Status DropTables(const WorkloadOptions& options, const CheckedWorkload& workload);
// Reads the tables through every writer.
Result<std::vector<FinalTables>> ReadFinalTables(const WorkloadOptions& options,
                                                 const CheckedWorkload& workload);

}  // namespace borealis::chaos
