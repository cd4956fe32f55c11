// Runs the trigger functions that are built in.
#pragma once

#include "common/sql/functions.h"
#include "writer-node/executor/code_host.h"

namespace borealis::plpgsql {

// Returns the row to store, or null to skip the change.
sql::SqlResult<sql::Datum> FireBuiltinTrigger(const sql::Function& function,
                                              const executor::TriggerCall& call);

}  // namespace borealis::plpgsql
