// SELECT, INSERT, UPDATE, DELETE: the catalogs that a statement may see, and its start.
#include "common/env/loop_lock.h"
#include "writer-node/planner/explain.h"
#include "writer-node/session/code/code_session.h"
#include "writer-node/session/errors.h"
#include "writer-node/session/history/history_session.h"
#include "writer-node/session/portal_planner.h"
#include "writer-node/session/table_locks.h"
#include "writer-node/txn/commit_sharing.h"

namespace borealis::session {
namespace {

// A larger hash table would hold up the loop each time that it grows.
constexpr size_t kWorkMemBytesMax = 32u << 20;
constexpr size_t kStatementBytesMax = 1u << 30;  // of what cannot spill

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
  NoteSharedData();
  return services_.catalog->LatestFor(client_.database_oid);
}

sql::SqlResult<catalog::SnapshotPtr> Session::ExactCatalog() {
  env::HoldLoopLock();
  return CatalogAtSnapshot();
}

sql::SqlResult<catalog::SnapshotPtr> Session::CatalogAtSnapshot() {
  Result<catalog::SnapshotPtr> snapshot = services_.catalog->ForTxn(block_.txn());
  if (!snapshot.ok()) {
    return executor::FromTxn(snapshot.status(), *block_.txn(), statement_catalog_.get());
  }
  statement_catalog_ = services_.catalog->ViewOf(*snapshot, client_.database_oid);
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
  return block_.txn() != nullptr && own ? CatalogAtSnapshot() : StrongCatalog();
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
  binder::BindOptions options = MakeBindOptions(catalog, ScopeFor(*catalog), text);
  options.lock_relations = LockForUtility(this);
  return options;
}

sql::SqlResult<planner::PlanRef> Session::PlanForDescribe(
    QueryPtr* query, const std::vector<uint32_t>* param_types) {
  auto plan_for = [&](const catalog::SnapshotPtr& catalog, const binder::LockRelations& lock) {
    const PlanScope& scope = ScopeFor(*catalog);
    return param_types == nullptr ? PlanFor(query->get(), catalog, scope, lock)
                                  : PlanWithTypes(query, *param_types, catalog, scope, lock);
  };
  HistorySession::FollowSetting(*this);
  if (block_.txn() == nullptr && !settings_.Text(SettingId::kAsOf).empty()) {
    env::HoldLoopLock();
    SQL_ASSIGN_OR_RETURN(const catalog::SnapshotPtr past,
                         Hooks<HistorySession>().CatalogAtSetting(client_.database_oid));
    return plan_for(past, kWithoutLocks);
  }
  // What the client is told must still hold at Execute, so the locks are kept until then.
  SQL_ASSIGN_OR_RETURN(txn::Txn* const txn, block_.TxnToLockIn(/*may_begin=*/in_extended_));
  if (txn != nullptr) {
    SetLockTimeouts(settings_, txn);
    txn->ResetCancel();
    SQL_RETURN_IF_ERROR(statement_.CancelStatus());
  }
  // The newest catalog is not right for a transaction that goes on with its first snapshot.
  const bool repeatable =
      block_.txn() != nullptr && block_.isolation() != txn::Isolation::kReadCommitted;
  bool fresh = block_.has_ddl() || (repeatable && block_.txn()->snapshot()) ||
               !services_.catalog->follows_stream();
  // In read committed the transaction's snapshot is that of the statement before.
  bool is_behind = txn != nullptr && !repeatable && block_.has_ddl() && block_.as_of().empty();
  for (;; fresh = true) {
    const bool at_snapshot = fresh && block_.txn() != nullptr && (repeatable || block_.has_ddl());
    const Version local = services_.txns->LocalVersion();
    SQL_ASSIGN_OR_RETURN(const catalog::SnapshotPtr catalog,
                         fresh ? FreshCatalog() : LatestCatalog());
    RelationLocker locker(txn, services_.catalog, catalog.get(),
                          at_snapshot ? block_.txn()->snapshot() : local,
                          /*may_renew=*/!at_snapshot || (!repeatable && block_.as_of().empty()));
    auto plan = plan_for(catalog, txn != nullptr ? locker.Hook() : kWithoutLocks);
    const bool is_final = fresh && !std::exchange(is_behind, false);
    if (!locker.outdated() && (plan.ok() || is_final || locker.failed())) return plan;
    if (!at_snapshot) continue;
    SQL_RETURN_IF_ERROR(portals_.KeepStreaming());
    txn->BeginStatement();
    txn->AdvanceSnapshot();
  }
}

sql::SqlStatus Session::CheckReadOnly(const planner::Plan& plan) const {
  if (!plan.code.restricted_table.empty() && *settings_.Show("row_security") == "off") {
    return {"42501", "query would be affected by row-level security policy for table \"" +
                         plan.code.restricted_table + "\""};
  }
  // pg_dump sets this, so that a view that takes a table's place cannot run code with its rights.
  const auto view = std::ranges::find_if(plan.dependencies, [](const catalog::TablePtr& relation) {
    return relation->is_view() && !relation->is_virtual;
  });
  if (view != plan.dependencies.end() &&
      FoldSettingText(*settings_.Show("restrict_nonsystem_relation_kind")).find("view") !=
          std::string::npos) {
    return {"55000", "access to non-system view \"" + (*view)->name + "\" is restricted"};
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
  context.usage = usage_->transaction();
  context.io = &work_.io();
  context.params = params;
  context.virtual_tables = &virtual_tables_;
  context.auto_commit = auto_commit;
  context.may_share_commit = auto_commit && may_share_commit_;
  SpillPolicy policy = Spilling();
  context.work_mem = std::min(policy.memory_bytes, kWorkMemBytesMax);
  context.memory_max = std::min(policy.space.workspace->memory_limit() / 4, kStatementBytesMax);
  context.space = std::move(policy.space);
  context.helpers = &manager_->resources().helpers();
  context.helpers_max = std::min(context.helpers->threads(),
                                 static_cast<size_t>(settings_.Int(SettingId::kHelpersMax)));
  context.extra_float_digits = static_cast<int>(settings_.Int(SettingId::kExtraFloatDigits));
  return context;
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
  PortalPlanner planner(this, portal, auto_commit);
  SQL_RETURN_IF_ERROR(planner.Begin());
  // EXPLAIN ANALYZE shows its plan itself, and no plan may show a password.
  if (portal->profile == nullptr && !audit_.hides_constants())
    portal->watch = auto_explain_.Watch(code_->is_nested());
  const auto start = [&planner] { return executor::Execution::Start(&planner); };
  SQL_ASSIGN_OR_RETURN(portal->run,
                       portal->watch == nullptr ? start() : portal->watch->Timed(start));
  if (txn->sharing() != nullptr && txn->sharing()->is_guest()) output_.set_holds_rows(true);
  portal->plan = planner.plan();
  portal->started = true;
  portal->savepoints = block_.savepoints();
  return {};
}

}  // namespace borealis::session
