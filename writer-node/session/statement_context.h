// Declares what the implementation of a utility statement may ask of the session that runs it.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <typeinfo>
#include <vector>

#include "common/sql/session_context.h"
#include "writer-node/binder/binder.h"
#include "writer-node/catalog/rights.h"
#include "writer-node/executor/executor.h"
#include "writer-node/session/session_manager.h"
#include "writer-node/session/transaction.h"

namespace borealis::session {

// Receives the rows of a statement. It must not run statements itself.
using RowSink = std::function<sql::SqlStatus(const sql::Row&)>;

struct NestedOptions {
  std::vector<uint32_t> param_types = {};  // of $1..
  std::vector<sql::Datum> params = {};
  RowSink sink = nullptr;        // null discards the rows
  bool check_privileges = true;  // false for statements that the server itself composed
};

struct NestedResult {
  planner::PlanRef plan;
  uint64_t rows = 0;  // returned by a query, or changed by any other statement
};

// Implemented by the session and valid for its life. Used only in the session's fiber, while a
// statement or a BeforeCommit hook runs, so there always is a transaction.
class StatementContext {
 public:
  virtual ~StatementContext() = default;

  // Returns what expressions are evaluated with. It also has CheckCancel() and Notify().
  virtual sql::SessionContext& functions() = 0;
  virtual const Services& services() = 0;
  virtual SessionManager& manager() = 0;
  virtual const Settings& settings() = 0;
  virtual TransactionBlock& block() = 0;
  txn::Txn* txn() { return block().txn(); }
  // Returns the role whose privileges apply, and which owns new objects.
  virtual catalog::Oid current_role() = 0;
  // Returns what the running code may do as that role. Checks of more than tables must use it.
  virtual catalog::Rights rights() = 0;
  virtual catalog::Oid session_role() = 0;
  // Waits a few seconds for all writers' sessions to leave the database, and fails with 55006 if
  // some stay. With `terminate` it ends them first.
  virtual sql::SqlStatus RequireNoSessionsIn(const catalog::DatabaseDescriptor& database,
                                             bool terminate) = 0;
  // Fails with 42501 unless the current role may run the plan.
  virtual sql::SqlStatus CheckPrivileges(const planner::Plan& plan,
                                         const catalog::CatalogSnapshot& snapshot) = 0;
  // Writes the audit log's entries for a plan that a built-in function runs.
  virtual void AuditInnerPlan(const planner::Plan& plan,
                              const catalog::CatalogSnapshot& snapshot) = 0;

  void Notice(std::string sqlstate, std::string message, std::string detail = "");
  void Warn(std::string sqlstate, std::string message, std::string detail = "");

  // Returns the session's database at the transaction's snapshot, with its uncommitted DDL.
  virtual sql::SqlResult<catalog::SnapshotPtr> ExactCatalog() = 0;
  // Starts a statement that changes the catalog, and returns ExactCatalog().
  virtual sql::SqlResult<catalog::SnapshotPtr> BeginCatalogChange() = 0;
  // Fails with 25001 "<command> cannot run inside a transaction block" unless the statement is the
  // only one of its transaction.
  virtual sql::SqlStatus RequireOwnTransaction(std::string_view command) = 0;
  virtual binder::BindOptions BindOptionsFor(const catalog::SnapshotPtr& catalog,
                                             std::string_view text) = 0;
  virtual executor::ExecContext MakeExecContext(const catalog::SnapshotPtr& snapshot,
                                                const std::vector<sql::Datum>* params,
                                                bool auto_commit) = 0;

  // Runs a query or a data-modifying statement to its end, within the current statement. It sees
  // everything that the transaction has done so far. `text` is what its locations point into.
  virtual sql::SqlResult<NestedResult> RunNested(const parser::Statement& statement,
                                                 std::string_view text,
                                                 const NestedOptions& options) = 0;
  // Does the same for the text of one such statement. Errors have no position.
  sql::SqlResult<NestedResult> RunNestedSql(std::string_view text, const NestedOptions& options);
  // Plans such a statement without running it, for example to learn its columns.
  virtual sql::SqlResult<planner::PlanRef> PlanNested(const parser::Statement& statement,
                                                      std::string_view text) = 0;

  // Returns the session's one object of type T, which derives from TransactionHooks. The first call
  // makes it as T(StatementContext&).
  template <typename T>
  T& Hooks() {
    TransactionHooks* hooks = block().FindHooks(typeid(T));
    if (hooks == nullptr) hooks = block().AddHooks(typeid(T), std::make_unique<T>(*this));
    return static_cast<T&>(*hooks);
  }
};

}  // namespace borealis::session
