// The state around running code: snapshots, roles, settings, subtransactions and notices.
#include "writer-node/session/code/code_session.h"

#include <algorithm>
#include <utility>

#include "common/env/loop_lock.h"
#include "writer-node/executor/deferred.h"
#include "writer-node/executor/deferred_triggers.h"
#include "writer-node/session/access/plan_privileges.h"
#include "writer-node/session/table_locks.h"
#include "writer-node/session/utility.h"
#include "writer-node/txn/nested_statement.h"

namespace borealis::session {
namespace {

// A DO or CALL that has run for this long sends its notices at once, as they report its progress.
// Until then they are held back, which lets the statement run again after a conflict.
constexpr env::Duration kNoticeDelayMax = std::chrono::seconds(1);
constexpr size_t kKnownScopesMax = 16;

}  // namespace

void CodeSession::BeginClientStatement() {
  has_committed_ = outdated_ = false;
  notices_ = notices_to_skip_ = 0;
  unsent_notices_.clear();
}

void CodeSession::SendNotice(const std::function<void()>& send) {
  ++notices_;
  if (notices_to_skip_ > 0) {
    --notices_to_skip_;
    return;
  }
  pgwire::Connection& connection = session_.connection_;
  if (std::exchange(bytes_sent_, connection.bytes_sent()) != connection.bytes_sent())
    unsent_notices_.clear();
  unsent_notices_.push_back(connection.out().size());
  send();
  if (!runtime_.running()) return;
  const bool slow = session_.statement_.Elapsed() > kNoticeDelayMax;
  if (!(slow && readers.empty() ? connection.Flush() : connection.FlushIfLarge()).ok())
    session_.Terminate();
}

// Nothing but notices is added to the output while a statement can still run again.
void CodeSession::RetractNotices(uint64_t mark) {
  session_.audit_.Rewind(mark >> kNoticeBits);
  mark &= (uint64_t{1} << kNoticeBits) - 1;
  pgwire::Connection& connection = session_.connection_;
  if (bytes_sent_ != connection.bytes_sent()) unsent_notices_.clear();
  const uint64_t given = std::exchange(notices_, mark) - mark;
  const size_t unsent = std::min<size_t>(given, unsent_notices_.size());
  notices_to_skip_ += given - unsent;
  if (unsent == 0) return;
  connection.out().TruncateTo(unsent_notices_[unsent_notices_.size() - unsent]);
  unsent_notices_.resize(unsent_notices_.size() - unsent);
}

// Other plans are checked after they have started (planned.cc). Code may change the catalog itself,
// and must not run twice for that, so its plan is checked before.
sql::SqlStatus CodeSession::BeforeCode(const planner::Plan& plan) {
  const catalog::SnapshotPtr planned = session_.statement_catalog_;
  SQL_ASSIGN_OR_RETURN(const catalog::SnapshotPtr now, session_.ExactCatalog());
  const PlanScope& scope = session_.ScopeFor(*now);
  outdated_ = !PlanStands(plan, *now) ||
              (now != planned &&
               (plan.search_path != scope.search_path || HasShadowedTable(plan, *now, scope) ||
                !CheckPlanPrivileges(plan, *now, rights(), session_.services_.txns).ok()));
  if (!outdated_) return {};
  return {"40001", "could not serialize access: a table or function of the statement was changed"};
}

sql::SqlStatus CodeSession::BeforeCommit() {
  if (deferred_triggers == nullptr) return {};
  env::HoldLoopLock();
  SQL_RETURN_IF_ERROR(session_.statement_.CancelStatus());
  const executor::ExecContext context = session_.MakeExecContext(Catalog(), nullptr, false);
  SQL_RETURN_IF_ERROR(executor::FireDeferredTriggers(context, /*all=*/true));
  return executor::CheckDeferredConstraints(context);
}

sql::EvalContext CodeSession::MakeEvalContext() {
  sql::EvalContext eval;
  eval.session = &session_.functions();
  eval.extra_float_digits = static_cast<int>(session_.settings_.Int(SettingId::kExtraFloatDigits));
  return eval;
}

// Only in read committed can the routine's statements see a newer catalog than its caller.
sql::SqlStatus CodeSession::LockRelations(const binder::RelationLocks& locks) {
  env::HoldLoopLock();
  txn::Txn* const txn = session_.txn();
  const catalog::SnapshotPtr catalog = Catalog();
  const bool may_renew =
      txn->options().isolation == txn::Isolation::kReadCommitted && !txn->reads_past();
  RelationLocker locker(txn, session_.services_.catalog, catalog.get(), txn->snapshot(), may_renew);
  SetLockTimeouts(session_.settings_, txn);
  sql::SqlStatus locked = locker.Lock(locks);
  if (!locker.outdated()) return locked;
  return AsStatement([this] { return session_.ExactCatalog().status(); });
}

uint64_t CodeSession::NamesEpoch() {
  const uint64_t catalog = Catalog()->number();
  if (std::exchange(scopes_catalog_, catalog) != catalog || scopes_.size() > kKnownScopesMax)
    scopes_.clear();
  const catalog::Oid role = session_.current_role();
  const std::string& path = session_.settings_.Text(SettingId::kSearchPath);
  for (const KnownScope& known : scopes_) {
    if (known.role == role && known.search_path == path) return known.epoch;
  }
  scopes_.push_back({role, path, ++last_epoch_});
  return last_epoch_;
}

std::unique_ptr<executor::RowStore> CodeSession::NewRowStore() {
  SpillPolicy policy = session_.Spilling();
  return std::make_unique<executor::RowStore>(policy.memory_bytes, std::move(policy.space));
}

sql::SqlStatus CodeSession::Nest(bool keeps_snapshot, const plpgsql::Work& work) {
  env::HoldLoopLock();
  // Bind runs the checks of its parameters' domains, also while there is no transaction yet. One is
  // started only if they need it, as the statement can then no longer run again after a conflict.
  SQL_RETURN_IF_ERROR(session_.block_.StartImplicit());
  const size_t written_tables = session_.sequences_.MarkWrittenTables();
  sql::SqlStatus status;
  {
    const txn::NestedStatement nested(session_.txn(), keeps_snapshot);
    ++depth_;
    status = work();
    --depth_;
  }
  session_.sequences_.ForgetWrittenTables(written_tables);
  return status;
}

sql::SqlStatus CodeSession::AsStatement(const plpgsql::Work& work) {
  return Nest(/*keeps_snapshot=*/false, [&] {
    session_.txn()->BeginStatement();
    return work();
  });
}

sql::SqlStatus CodeSession::RunWith(const catalog::Rights& rights, const plpgsql::Work& work) {
  const catalog::Rights outer = session_.rights();
  const bool changes_role = rights.role != outer.role;
  const bool restricts = rights.restricted && (changes_role || !outer.restricted);
  if (changes_role || restricts) env::HoldLoopLock();
  // The work's first statement would compute the rest of the caller's cursors, with these rights.
  if (changes_role) SQL_RETURN_IF_ERROR(session_.portals_.KeepStreaming());
  const CurrentRole::Scope scope(&session_.role_, rights);
  if (!restricts) return work();
  const Settings::Mark before = session_.settings_.SetMark();
  sql::SqlStatus status = work();
  session_.settings_.RollbackTo(before);
  return status;
}

// As in PostgreSQL, the SET clauses of SECURITY DEFINER take the rights of the owner.
sql::SqlStatus CodeSession::AsRoutine(const catalog::RoutineDescriptor& routine,
                                      const plpgsql::Work& work) {
  env::HoldLoopLock();
  if (!routine.security_definer) return WithSettings(routine.settings, work);
  return RunWith(catalog::RightsOfDefiner(rights(), routine.owner),
                 [&] { return WithSettings(routine.settings, work); });
}

sql::SqlStatus CodeSession::WithSettings(const std::vector<catalog::NamedValue>& wanted,
                                         const plpgsql::Work& work) {
  Settings& settings = session_.settings_;
  const Settings::Mark before = settings.SetMark();
  std::vector<std::string> outer_values;
  sql::SqlStatus status;
  for (const catalog::NamedValue& setting : wanted) {
    const sql::SqlResult<std::string> outer = settings.Show(setting.name);
    outer_values.push_back(outer.ok() ? *outer : "");
    if (status.ok())
      status = ChangeSetting(session_.parts_, setting.name, setting.value, /*local=*/true);
  }
  const Settings::Mark after = settings.SetMark();
  if (status.ok()) status = work();

  // Going back leaves no entries for undo behind, however often the function is called. It is not
  // possible if the function has changed other settings, which stay changed.
  if (settings.SetMark() == after || !status.ok()) {
    settings.RollbackTo(before);
    return status;
  }
  for (size_t i = outer_values.size(); i-- > 0;) {
    SQL_RETURN_IF_ERROR(
        ChangeSetting(session_.parts_, wanted[i].name, outer_values[i], /*local=*/true));
  }
  return {};
}

sql::SqlStatus CodeSession::InSubtransaction(const plpgsql::Work& work) {
  env::HoldLoopLock();
  TransactionBlock& block = session_.block_;
  SQL_RETURN_IF_ERROR(block.StartImplicit());  // as in Nest()
  SQL_RETURN_IF_ERROR(block.BeginSubtransaction());
  sql::SqlStatus status = work();
  block.EndSubtransaction(status.ok());
  if (!status.ok() && block.has_ddl()) SQL_RETURN_IF_ERROR(session_.ExactCatalog().status());
  return status;
}

sql::SqlStatus CodeSession::EndTransaction(bool commit, bool chain) {
  env::HoldLoopLock();
  SQL_RETURN_IF_ERROR(session_.statement_.CancelStatus());
  SQL_RETURN_IF_ERROR(session_.block_.StartNext(commit, chain, Catalog().get()));
  if (commit) {
    has_committed_ = true;
    session_.manager_->metrics().commits.Add();
  } else {
    session_.statement_catalog_ = session_.LatestCatalog();  // without the DDL that is undone
  }
  return {};
}

}  // namespace borealis::session
