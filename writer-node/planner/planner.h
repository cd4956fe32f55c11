// The planner: from a bound statement to a plan. Pure: no I/O, no clock, no randomness; the same
// input gives the same plan.
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "common/sql/error.h"
#include "writer-node/binder/bound.h"
#include "writer-node/planner/plan.h"
#include "writer-node/planner/plan_switches.h"

namespace borealis::planner {

struct TableStats {
  double row_count = 1000;
};

struct PlannerOptions {
  // Null: the default for every table.
  std::function<TableStats(const catalog::TableDescriptor&)> stats;
  // Called for each step of the work. It may yield, and its error ends the planning. May be empty.
  std::function<sql::SqlStatus()> check_cancel = {};
  PlanSwitches enable = {};
  // The configured size of the buffer pool. Reads of a table that cannot fit cost round trips.
  double pool_bytes = 1 << 30;
  // Returns the present value of a stable expression of built-in date and time functions, or none.
  // It serves estimates only. May be empty.
  std::function<std::optional<sql::Datum>(const sql::Expr&)> evaluate_stable = {};
};

// Errors: 0A000, 54001.
sql::SqlResult<PlanRef> MakePlan(std::unique_ptr<binder::Statement> statement,
                                 const PlannerOptions& options = {});

// Returns the children of a node, left first.
std::vector<const PlanNode*> Children(const PlanNode& node);

}  // namespace borealis::planner
