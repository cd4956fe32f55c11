// Decides which operators may compute without the loop lock (docs/design/loops.md). Internal to the
// executor.
#pragma once

#include "writer-node/executor/state.h"

namespace borealis::executor {

using OperatorBuilder = OperatorPtr (*)(ExecState* state, const planner::PlanNode& node);

// Calls `build` with the lock, for a writer with several loops. The result sets ExecState::parallel
// while it runs. An operator that is not known to be safe runs and is destroyed with the lock.
OperatorPtr BuildForLoopGroup(ExecState* state, const planner::PlanNode& node,
                              OperatorBuilder build);

}  // namespace borealis::executor
