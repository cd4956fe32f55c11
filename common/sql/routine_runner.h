// Declares how expressions call functions that users have defined.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <string_view>

#include "common/sql/functions.h"
#include "common/sql/session_context.h"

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
  // Runs a query that only reads, at the caller's snapshot. Returns false unless its columns have
  // these types. The binder must know that the calling function runs code.
  virtual SqlResult<bool> ForEachRow(std::string_view query, std::span<const TypeOid> columns,
                                     const std::function<SqlStatus(const Row&)>& visit) = 0;
  // Returns a column of the primary key of the table's row that a cursor is positioned on.
  virtual SqlResult<Datum> CursorKey(const std::string& cursor, uint32_t table, uint32_t index,
                                     size_t column) = 0;
};

inline SqlResult<RoutineRunner*> RunnerOf(const EvalContext& context) {
  RoutineRunner* runner = context.session != nullptr ? context.session->Routines() : nullptr;
  if (runner == nullptr) return FeatureNotSupported("a user-defined function here");
  return runner;
}

}  // namespace borealis::sql
