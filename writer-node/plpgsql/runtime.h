// Runs the routines of one session: docs/design/routines.md.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "common/env/loop_lock.h"
#include "common/sql/routine_runner.h"
#include "writer-node/executor/code_host.h"
#include "writer-node/plpgsql/host.h"

namespace borealis::plpgsql {

class Frame;
struct Instance;
struct Program;

// Keeps the parsed bodies and their plans. Used by its session's fiber; its calls nest.
class Runtime final : public sql::RoutineRunner {
 public:
  explicit Runtime(Host* host) : host_(host) {}

  sql::SqlStatus Call(sql::CallInfo& call, std::span<const sql::Datum> args,
                      sql::Datum* out) override;
  sql::SqlResult<sql::TableFunctionRowsPtr> CallForRows(sql::TableCall& call) override;
  sql::SqlResult<sql::TableFunctionRowsPtr> TransitionRows(bool new_rows) override;
  sql::SqlResult<bool> ForEachRow(
      std::string_view query, std::span<const sql::TypeOid> columns,
      const std::function<sql::SqlStatus(const sql::Row&)>& visit) override;
  sql::SqlResult<sql::Datum> CursorKey(const std::string& cursor, uint32_t table, uint32_t index,
                                       size_t column) override {
    return host_->CursorKey(cursor, table, index, column);
  }

  sql::SqlResult<sql::Datum> FireTrigger(const executor::TriggerCall& call);
  // Runs the call in the plan of CALL, and returns the record of its outputs, if it has any.
  // Unless `atomic` is set, the code may end the transaction.
  sql::SqlResult<sql::Datum> CallProcedure(const planner::Plan& plan, sql::EvalContext& eval,
                                           bool atomic);
  // Runs DO.
  sql::SqlStatus RunBlock(const std::string& language, const std::string& source, bool atomic);

  int TriggerDepth() const override { return trigger_depth_; }
  bool running() const { return !frames_.empty(); }
  // See executor::CodeHost.
  bool RunsStatements(catalog::Oid routine);

 private:
  friend class Frame;
  struct Invocation;

  sql::SqlResult<std::shared_ptr<const Program>> ProgramFor(const catalog::RoutinePtr& routine);
  sql::SqlResult<std::shared_ptr<Instance>> InstanceFor(const catalog::RoutinePtr& routine,
                                                        const Invocation& invocation);
  sql::SqlStatus Invoke(catalog::Oid routine, const Invocation& invocation, sql::Datum* out);
  // Lets other sessions run now and then, and fails once the statement is cancelled. The code goes
  // on without the loop lock until it calls its host.
  sql::SqlStatus CheckCancel(sql::SessionContext& session) {
    if (++steps_ % 32 != 0) return {};
    env::ReleaseLoopLock();
    return session.CheckCancel();
  }

  Host* const host_;
  std::map<catalog::Oid, std::pair<catalog::RoutinePtr, std::shared_ptr<const Program>>> programs_;
  // By the OID of the routine, followed by that of the trigger or the types of polymorphic
  // arguments.
  std::map<std::vector<catalog::Oid>, std::shared_ptr<Instance>> instances_;
  std::vector<catalog::Oid> key_;  // a buffer for looking them up
  std::vector<Frame*> frames_;     // of the calls that are under way, the outermost first
  uintptr_t stack_top_ = 0;        // where the outermost one began
  int trigger_depth_ = 0;
  int query_depth_ = 0;  // of ForEachRow()
  uint32_t steps_ = 0;
};

// Returns the one expression that the plan computes without reading rows; null for any other plan.
const sql::Expr* SimpleExpression(const planner::Plan& plan);

}  // namespace borealis::plpgsql
