// Declares where the loop that starts a statement gets its plans from (Execution::Start).
#pragma once

#include "writer-node/executor/executor.h"

namespace borealis::executor {

class PlanSource {
 public:
  struct Choice {
    planner::PlanRef plan;
    ExecContext context;
  };

  virtual ~PlanSource() = default;
  // Returns a plan whose tables are locked.
  virtual sql::SqlResult<Choice> Choose() = 0;
  // Is asked before anything is answered, errors included. If the plan does not stand for the
  // catalog at the statement's snapshot, or is `known_outdated`, it returns true. What the plan did
  // is then undone, and Choose() is called again.
  virtual sql::SqlResult<bool> IsOutdated(const sql::SqlStatus& outcome, bool known_outdated) = 0;
};

}  // namespace borealis::executor
