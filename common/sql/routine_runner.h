// Declares how expressions call functions that users have defined.
#pragma once

#include <span>

#include "common/sql/functions.h"

namespace borealis::sql {

// Runs the code of user-defined functions. SessionContext::Routines() returns one.
class RoutineRunner {
 public:
  virtual ~RoutineRunner() = default;

  // Calls the function whose OID is that of call.function.
  virtual SqlStatus Call(CallInfo& call, std::span<const Datum> args, Datum* out) = 0;
  // Calls a set-returning function. It has run to its end when this returns.
  virtual SqlResult<TableFunctionRowsPtr> CallForRows(TableCall& call) = 0;
  // Returns the old or new rows of the statement whose trigger is running.
  virtual SqlResult<TableFunctionRowsPtr> TransitionRows(bool new_rows) = 0;
  // Returns how many triggers are running, one within the other.
  virtual int TriggerDepth() const = 0;
};

}  // namespace borealis::sql
