// Reads a table together with the tables below it. Internal to the executor.
#pragma once

#include "writer-node/executor/state.h"
#include "writer-node/planner/plan_family.h"

namespace borealis::executor {

OperatorPtr MakeOperator(ExecState* state, const planner::FamilyScan& node);

}  // namespace borealis::executor
