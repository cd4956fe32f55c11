// Declares what running code needs of its session.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "common/sql/session_context.h"
#include "writer-node/binder/binder.h"
#include "writer-node/binder/variables.h"
#include "writer-node/catalog/rights.h"
#include "writer-node/executor/row_store.h"
#include "writer-node/parser/ast.h"
#include "writer-node/planner/plan.h"

namespace borealis::plpgsql {

// A statement of SQL with the plan that the session keeps for it.
class Query {
 public:
  virtual ~Query() = default;
  virtual void ForgetPlan() = 0;
};

struct QueryRun {
  Query& query;
  binder::Variables& variables;
  const std::vector<sql::Datum>& values;  // of the variables, by number
  // The function is not volatile: the statement must not write, and reads at its caller's snapshot.
  bool read_only = false;
};

// The columns are known before the first row is.
struct QueryResult {
  std::span<const planner::OutputColumn> columns;
  bool returns_rows = false;
  uint64_t count = 0;     // of the rows that were returned, or else changed
  planner::PlanRef plan;  // owns the columns; null for a utility statement
  std::vector<planner::OutputColumn> own_columns;
};

// Receives a row, which it may move from. Returns false if it wants no more.
using RowSink = std::function<sql::SqlResult<bool>(sql::Row*)>;
using Work = std::function<sql::SqlStatus()>;

struct CursorOptions {
  std::optional<bool> scroll;
  bool pinned = false;  // a loop reads it, so it outlives COMMIT and ROLLBACK
};

// Code may call it without the loop lock, so a method that uses shared data takes the lock first.
// A Work that is called with the lock returns with it.
class Host {
 public:
  virtual ~Host() = default;

  virtual sql::EvalContext MakeEvalContext() = 0;
  // Returns the catalog that the session's last statement saw.
  virtual catalog::SnapshotPtr Catalog() = 0;
  virtual binder::BindOptions BindOptions() = 0;
  // Locks the relations whose row types a routine uses. If one of them has changed meanwhile,
  // Catalog() is a newer one afterwards.
  virtual sql::SqlStatus LockRelations(const binder::RelationLocks& locks) = 0;
  // Returns a number, never 0, that changes with the catalog, the role and the search path.
  virtual uint64_t NamesEpoch() = 0;
  virtual std::unique_ptr<executor::RowStore> NewRowStore() = 0;
  // Tells the audit log that the routine is about to run.
  virtual void NoteCall(const catalog::RoutineDescriptor& routine) = 0;

  // `text` is what the statement's locations point into.
  virtual std::unique_ptr<Query> Prepare(const std::string& text,
                                         std::shared_ptr<const parser::Statement> statement) = 0;
  // Returns the plan of a query, or of the call in CALL, for Catalog().
  virtual sql::SqlResult<planner::PlanRef> Plan(Query& query, binder::Variables& variables) = 0;
  virtual sql::SqlStatus Run(const QueryRun& run, QueryResult* result, const RowSink& sink) = 0;
  // Runs `work` as a statement of its own: in read committed, its reads take a new snapshot.
  virtual sql::SqlStatus AsStatement(const Work& work) = 0;
  // See executor::CodeHost.
  virtual catalog::Rights rights() = 0;
  virtual sql::SqlStatus RunWith(const catalog::Rights& rights, const Work& work) = 0;
  // Runs `work` with the role and the settings that the routine asks for.
  virtual sql::SqlStatus AsRoutine(const catalog::RoutineDescriptor& routine, const Work& work) = 0;

  // Chooses a name if *name is empty.
  virtual sql::SqlStatus OpenCursor(const QueryRun& run, const CursorOptions& options,
                                    std::string* name) = 0;
  virtual sql::SqlStatus FetchCursor(const std::string& name, parser::FetchDirection direction,
                                     int64_t count, QueryResult* result, const RowSink& sink) = 0;
  // Lets the cursor of a loop be closed, which fails with 24000 until then.
  virtual void UnpinCursor(const std::string& name) = 0;
  virtual sql::SqlStatus CloseCursor(const std::string& name) = 0;
  // See sql::RoutineRunner.
  virtual sql::SqlResult<sql::Datum> CursorKey(const std::string& name, uint32_t table,
                                               uint32_t index, size_t column) = 0;

  // Runs `work`, and undoes all that it did if it fails.
  virtual sql::SqlStatus InSubtransaction(const Work& work) = 0;
  // Ends the transaction and starts another. Requires that no statement but CALL or DO is running.
  virtual sql::SqlStatus EndTransaction(bool commit, bool chain) = 0;
};

}  // namespace borealis::plpgsql
