// SELECT, INSERT, UPDATE, DELETE: planning against the right catalog, execution, rows.
//
// Which catalog. A plan must stand for the catalog at the transaction's snapshot, but taking a
// snapshot costs a round to the members, and a statement that waits for row locks should take its
// snapshot after them (design: "an auto-commit write takes its local row locks first and its
// snapshot second"). So a plan is made for the newest catalog at hand, the statement is started,
// and the plan is checked against the catalog at the snapshot that it took, before anything is
// answered, also before an error is. When it does not stand, what the statement did is undone and
// it starts again with that catalog. Statements that read system tables, and in repeatable read
// those that are not a single point write, take the snapshot first: they need it anyway.
#include "common/env/loop_lock.h"
#include "writer-node/planner/explain.h"
#include "writer-node/session/access/plan_privileges.h"
#include "writer-node/session/code/code_session.h"
#include "writer-node/session/errors.h"
#include "writer-node/session/history/history_session.h"
#include "writer-node/session/session.h"
#include "writer-node/session/table_locks.h"

namespace borealis::session {
namespace {

constexpr int kCatalogTurnsMax = 10;
// A larger hash table would hold up the loop each time that it grows.
constexpr size_t kWorkMemBytesMax = 32u << 20;
constexpr size_t kStatementBytesMax = 1u << 30;  // of what cannot spill

// Returns whether an outdated catalog could change the plan's answer. A sequence is only named, and
// its privileges are checked as the plan runs.
bool RestsOnCatalog(const planner::Plan& plan, const catalog::CatalogSnapshot& catalog) {
  return !plan.dependencies.empty() || !plan.types.empty() || plan.code.routines_digest != 0 ||
         (!plan.names.empty() && catalog.database().enforce_privileges);
}

// Names a statement that writes or locks.
std::string_view CommandOf(const planner::Plan& plan) {
  const bool locks = plan.command == planner::CommandKind::kSelect && !plan.modifying_ctes;
  return locks ? "SELECT FOR UPDATE" : planner::CommandName(plan.command);
}

}  // namespace

sql::IoContext Session::Io() {
  sql::IoContext io;
  io.session = &functions_;
  io.now_micros = functions_.TransactionTimestamp();
  io.extra_float_digits = static_cast<int>(settings_.Int(SettingId::kExtraFloatDigits));
  return io;
}

catalog::SnapshotPtr Session::LatestCatalog() {
  env::HoldLoopLock();
  return services_.catalog->LatestFor(client_.database_oid);
}

sql::SqlResult<catalog::SnapshotPtr> Session::ExactCatalog() {
  env::HoldLoopLock();
  Result<catalog::SnapshotPtr> snapshot = services_.catalog->ForTxn(block_.txn());
  if (!snapshot.ok()) {
    return executor::FromTxn(snapshot.status(), *block_.txn(), statement_catalog_.get());
  }
  statement_catalog_ = (*snapshot)->ForDatabase(client_.database_oid);
  if (statement_catalog_->database_exists()) return statement_catalog_;
  // Another writer has dropped it, and could not end this session.
  statement_.MakeFatal();
  return statement_.CancelStatus().WithDetail("Database \"" + client_.database + "\" was dropped.");
}

sql::SqlStatus Session::RecordCatalogRead() {
  if (!block_.txn()->RecordsReads()) return {};
  Status status = catalog::Catalog::UseCatalog(block_.txn());
  if (status.ok()) return {};
  return executor::FromTxn(status, *block_.txn(), statement_catalog_.get());
}

sql::SqlResult<catalog::SnapshotPtr> Session::FreshCatalog() {
  // In read committed the transaction's snapshot is that of the statement before.
  const bool own = block_.has_ddl() || block_.isolation() != txn::Isolation::kReadCommitted;
  return block_.txn() != nullptr && own ? ExactCatalog() : StrongCatalog();
}

sql::SqlResult<catalog::SnapshotPtr> Session::StrongCatalog() {
  const std::chrono::milliseconds wait(settings_.Int(SettingId::kQuorumWait));
  SQL_ASSIGN_OR_RETURN_BASE(Version version, services_.txns->storage()->ReadIndex(wait));
  SQL_ASSIGN_OR_RETURN_BASE(catalog::SnapshotPtr snapshot, services_.catalog->At(version));
  return snapshot->ForDatabase(client_.database_oid);
}

binder::BindOptions Session::BindOptionsFor(const catalog::SnapshotPtr& catalog,
                                            std::string_view text) {
  env::HoldLoopLock();
  return MakeBindOptions(catalog, ScopeFor(*catalog), text);
}

sql::SqlResult<planner::PlanRef> Session::PlanForDescribe(
    QueryPtr* query, const std::vector<uint32_t>* param_types) {
  auto plan_for = [&](const catalog::SnapshotPtr& catalog) {
    const PlanScope& scope = ScopeFor(*catalog);
    return param_types == nullptr ? PlanFor(query->get(), catalog, scope)
                                  : PlanWithTypes(query, *param_types, catalog, scope);
  };
  HistorySession::FollowSetting(*this);
  if (block_.txn() == nullptr && !settings_.Text(SettingId::kAsOf).empty()) {
    SQL_ASSIGN_OR_RETURN(const catalog::SnapshotPtr past,
                         Hooks<HistorySession>().CatalogAtSetting(client_.database_oid));
    return plan_for(past);
  }
  // Nor is the newest one right for a transaction that goes on with its first snapshot.
  const bool keeps_snapshot = block_.txn() != nullptr && block_.txn()->snapshot() &&
                              block_.isolation() != txn::Isolation::kReadCommitted;
  const bool may_be_old =
      block_.has_ddl() || keeps_snapshot || !services_.catalog->follows_stream();
  const catalog::SnapshotPtr latest = may_be_old ? nullptr : LatestCatalog();
  if (latest != nullptr) {
    auto plan = plan_for(latest);
    if (plan.ok()) return plan;
  }
  SQL_ASSIGN_OR_RETURN(catalog::SnapshotPtr fresh, FreshCatalog());
  return plan_for(fresh);
}

sql::SqlStatus Session::CheckReadOnly(const planner::Plan& plan) const {
  if (!plan.code.restricted_table.empty() && *settings_.Show("row_security") == "off") {
    return {"42501", "query would be affected by row-level security policy for table \"" +
                         plan.code.restricted_table + "\""};
  }
  if (plan.read_only || !block_.read_only()) return {};
  return {"25006",
          "cannot execute " + std::string(CommandOf(plan)) + " in a read-only transaction"};
}

SpillPolicy Session::Spilling() const {
  SpillPolicy policy;
  policy.memory_bytes = static_cast<size_t>(settings_.Int(SettingId::kWorkMem)) << 10;
  policy.space.workspace = services_.txns->workspace();
  if (const int64_t limit = settings_.Int(SettingId::kTempFileLimit); limit >= 0) {
    policy.space.quota = std::make_shared<spill::DiskQuota>();
    policy.space.quota->limit = static_cast<uint64_t>(limit) << 10;
  }
  return policy;
}

executor::ExecContext Session::MakeExecContext(const catalog::SnapshotPtr& snapshot,
                                               const std::vector<sql::Datum>* params,
                                               bool auto_commit) {
  executor::ExecContext context;
  context.txn = block_.txn();
  context.catalog = services_.catalog;
  context.snapshot = snapshot;
  context.session = &functions_;
  context.code = code_;
  context.params = params;
  context.virtual_tables = &virtual_tables_;
  context.auto_commit = auto_commit;
  SpillPolicy policy = Spilling();
  context.work_mem = std::min(policy.memory_bytes, kWorkMemBytesMax);
  context.memory_max = std::min(policy.space.workspace->memory_limit() / 4, kStatementBytesMax);
  context.space = std::move(policy.space);
  context.extra_float_digits = static_cast<int>(settings_.Int(SettingId::kExtraFloatDigits));
  return context;
}

// The catalog that a statement is planned for, and how it is to start.
struct Session::PlanChoice {
  catalog::SnapshotPtr snapshot;
  bool exact = false;  // `snapshot` is the catalog at the version `exact_at`
  Version exact_at;
};

sql::SqlStatus Session::UseExactCatalog(PlanChoice* choice) {
  SQL_ASSIGN_OR_RETURN(choice->snapshot, ExactCatalog());
  choice->exact = true;
  choice->exact_at = block_.txn()->snapshot();
  return {};
}

sql::SqlResult<planner::PlanRef> Session::PlanPortal(Portal* portal, bool auto_commit,
                                                     PlanChoice* choice) {
  const Query* const asked = portal->query.get();
  auto planned = PlanWithTypes(&portal->query, portal->param_types, choice->snapshot,
                               ScopeFor(*choice->snapshot));
  if (!portal->literal_text.empty() && (!planned.ok() || portal->query.get() != asked)) {
    portal->literals_failed = true;
    return sql::InternalError("the literals no longer fit the parameters");
  }
  if (planned.ok() && portal->check_privileges) {
    if (SqlStatus allowed = CheckQueryPrivileges(portal->query.get(), *choice->snapshot);
        !allowed.ok())
      planned = std::move(allowed);
  }
  if (!planned.ok() && choice->exact) {
    SQL_RETURN_IF_ERROR(RecordCatalogRead());
    return planned;
  }
  if (!planned.ok()) {
    SQL_RETURN_IF_ERROR(UseExactCatalog(choice));
    return planner::PlanRef();
  }
  const planner::Plan& plan = **planned;
  if (const size_t known = portal->param_types.size();
      plan.param_types.size() > known && portal->query->variables == nullptr) {
    return SqlStatus("42P02", "there is no parameter $" + std::to_string(known + 1));
  }
  const bool points = auto_commit && plan.point_access_only && !plan.code.runs;
  const bool reads = !plan.dependencies.empty();
  const bool fast = points && !plan.read_only;
  const bool repeatable = block_.isolation() != txn::Isolation::kReadCommitted;
  if (!choice->exact && (plan.reads_virtual_tables || (repeatable && reads && !fast))) {
    SQL_RETURN_IF_ERROR(UseExactCatalog(choice));
    return planner::PlanRef();
  }
  SQL_RETURN_IF_ERROR(CheckReadOnly(plan));
  if (plan.reads_virtual_tables) SQL_RETURN_IF_ERROR(RecordCatalogRead());
  if (portal->result_types && !HasResultTypes(plan, *portal->result_types))
    return ResultTypesChanged();
  return planned;
}

sql::SqlResult<bool> Session::StartPlan(Portal* portal, const planner::PlanRef& plan,
                                        bool auto_commit, PlanChoice* choice) {
  // A cancel that came while the catalog was awaited: the statement's begin would forget it.
  SQL_RETURN_IF_ERROR(statement_.CancelStatus());
  txn::Txn* txn = block_.txn();
  statement_catalog_ = choice->snapshot;
  if (!plan->read_only) activity_.NoteChange();
  const txn::Savepoint savepoint = txn->SetSavepoint();
  executor::ExecContext context = MakeExecContext(choice->snapshot, &portal->params, auto_commit);
  context.profile = portal->profile;
  if (portal->profile != nullptr) portal->profile->nodes.clear();  // of a start that was undone
  // Tables of pg_catalog are read from the snapshot given, and do not move with the transaction's.
  context.begun = !plan->reads_virtual_tables;
  const catalog::Oid role = current_role();
  auto run = executor::Execution::Start(plan, context);
  if (run.ok() && !plan->read_only) txn->ReuseSnapshot();  // it has run to its end
  // No quorum: asking for the catalog would only wait once more.
  const bool no_quorum = !run.ok() && run.sqlstate() == "57P03";
  const bool repeatable = block_.isolation() != txn::Isolation::kReadCommitted;
  const bool moved = !choice->exact || !repeatable || txn->snapshot() != choice->exact_at;
  // A plan that runs code was checked before it did.
  const bool unchecked = plan->code.runs
                             ? !run.ok() && code_->TakeOutdated()
                             : RestsOnCatalog(*plan, *choice->snapshot) && !no_quorum && moved;
  if (unchecked) {
    auto now = ExactCatalog();
    if (!now.ok() && run.ok()) return now.status();
    const auto stands = [&](const catalog::CatalogSnapshot& catalog) {
      const PlanScope planned = ScopeFor(*choice->snapshot);
      return planned == ScopeFor(catalog) && PlanStands(*plan, catalog) &&
             !HasShadowedTable(*plan, catalog, planned) &&
             (!portal->check_privileges || CheckPlanPrivileges(*plan, catalog, role).ok());
    };
    if (now.ok() && *now != choice->snapshot && !stands(**now)) {
      if (run.ok()) run->reset();
      txn->RollbackTo(savepoint);
      choice->snapshot = *now;
      choice->exact = repeatable;
      choice->exact_at = txn->snapshot();
      return false;
    }
  }
  if (!run.ok()) return run.status();
  portal->plan = plan;
  portal->run = *std::move(run);
  portal->started = true;
  portal->savepoints = block_.savepoints();
  return true;
}

sql::SqlStatus Session::StartPlanned(Portal* portal, bool auto_commit) {
  if (portal->started) return {};
  SQL_RETURN_IF_ERROR(block_.CheckUsable());
  SQL_RETURN_IF_ERROR(statement_.CancelStatus());
  if (settings_.Text(SettingId::kAsOf) != block_.as_of()) {
    return {"0A000", "a routine cannot change borealis.as_of, or commit while it is set"};
  }
  SQL_RETURN_IF_ERROR(portals_.KeepStreaming());
  txn::Txn* txn = block_.txn();
  SetLockTimeouts(settings_, txn);
  // In read committed the statement before has left its snapshot behind.
  txn->BeginStatement();
  block_.set_has_queried();
  PlanChoice choice;
  choice.snapshot = LatestCatalog();
  // The first statement of a block fixes its snapshot, also one that reads no table.
  const bool fixes_snapshot = block_.state() == TransactionBlock::State::kBlock &&
                              block_.isolation() != txn::Isolation::kReadCommitted;
  if (block_.has_ddl() || fixes_snapshot || !choice.snapshot->database_exists()) {
    SQL_RETURN_IF_ERROR(UseExactCatalog(&choice));
  }
  for (int turn = 0; turn < kCatalogTurnsMax; ++turn) {
    SQL_ASSIGN_OR_RETURN(const planner::PlanRef plan, PlanPortal(portal, auto_commit, &choice));
    if (plan == nullptr) continue;
    SQL_ASSIGN_OR_RETURN(const bool waited, LockPlanTables(txn, *plan, *choice.snapshot));
    if (waited) {
      --turn;  // it holds one more lock, so this ends
      SQL_RETURN_IF_ERROR(UseExactCatalog(&choice));
      continue;
    }
    SQL_ASSIGN_OR_RETURN(const bool started, StartPlan(portal, plan, auto_commit, &choice));
    if (started) return {};
  }
  return {"40001", "could not serialize access: the tables of the statement keep changing"};
}

}  // namespace borealis::session
