#include "writer-node/session/portal_planner.h"

#include "common/env/loop_lock.h"
#include "common/sql/sqlstate.h"
#include "writer-node/planner/explain.h"
#include "writer-node/session/access/plan_privileges.h"
#include "writer-node/session/code/code_session.h"
#include "writer-node/session/custom_plans.h"
#include "writer-node/session/errors.h"
#include "writer-node/session/table_locks.h"

namespace borealis::session {
namespace {

// Returns whether an outdated catalog could change the plan's answer. A sequence is only named, and
// its privileges are checked as the plan runs.
bool RestsOnCatalog(const planner::Plan& plan, const catalog::CatalogSnapshot& catalog) {
  return !plan.dependencies.empty() || !plan.types.empty() || plan.code.routines_digest != 0 ||
         ((!plan.names.empty() || plan.code.names_function) &&
          catalog.database().enforce_privileges);
}

}  // namespace

Session::PortalPlanner::PortalPlanner(Session* session, Portal* portal, bool auto_commit)
    : session_(*session),
      portal_(*portal),
      txn_(*session->block_.txn()),
      auto_commit_(auto_commit) {}

bool Session::PortalPlanner::repeatable() const {
  return session_.block_.isolation() != txn::Isolation::kReadCommitted;
}

sql::SqlStatus Session::PortalPlanner::Begin() {
  catalog_at_ = session_.services_.txns->LocalVersion();
  catalog_ = session_.LatestCatalog();
  // The first statement of a block fixes its snapshot, also one that reads no table.
  const bool fixes_snapshot =
      session_.block_.state() == TransactionBlock::State::kBlock && repeatable();
  const bool exact = session_.block_.has_ddl() || fixes_snapshot || !catalog_->database_exists();
  return exact ? UseExactCatalog() : SqlStatus();
}

sql::SqlStatus Session::PortalPlanner::UseExactCatalog() {
  SQL_ASSIGN_OR_RETURN(catalog_, session_.CatalogAtSnapshot());
  exact_ = true;
  catalog_at_ = txn_.snapshot();
  return {};
}

sql::SqlStatus Session::PortalPlanner::UseCatalogAfterLocks() {
  if (txn_.has_snapshot()) {
    txn_.AdvanceSnapshot();
    return UseExactCatalog();
  }
  catalog_at_ = txn_.TableLockVersion();
  SQL_ASSIGN_OR_RETURN_BASE(const catalog::SnapshotPtr all,
                            session_.services_.catalog->At(catalog_at_));
  catalog_ = all->ForDatabase(session_.client_.database_oid);
  return catalog_->database_exists() ? SqlStatus() : UseExactCatalog();
}

bool Session::PortalPlanner::NeedsExactCatalog(const planner::Plan& plan) const {
  const bool point_write = auto_commit_ && plan.point_access_only && !plan.read_only;
  return plan.reads_virtual_tables || (repeatable() && !plan.dependencies.empty() && !point_write);
}

sql::SqlResult<planner::PlanRef> Session::PortalPlanner::TryPlan() {
  const env::MayLockSection section;
  const Query* const asked = portal_.query.get();
  RelationLocker locker(&txn_, session_.services_.catalog, catalog_.get(), catalog_at_,
                        /*may_renew=*/!txn_.has_snapshot() || txn_.owns_snapshot());
  auto planned = PlanWithTypes(&portal_.query, portal_.param_types, catalog_,
                               session_.ScopeFor(*catalog_), locker.Hook());
  if (locker.outdated()) {
    SQL_RETURN_IF_ERROR(UseCatalogAfterLocks());
    return planner::PlanRef();
  }
  if (locker.failed()) return planned;
  if (!portal_.literal_text.empty() && (!planned.ok() || portal_.query.get() != asked)) {
    portal_.literals_failed = true;
    return sql::InternalError("the literals no longer fit the parameters");
  }
  if (planned.ok() && portal_.check_privileges) {
    SqlStatus allowed = session_.CheckQueryPrivileges(portal_.query.get(), **planned, *catalog_);
    if (!allowed.ok()) planned = std::move(allowed);
  }
  if (!exact_ && (!planned.ok() || NeedsExactCatalog(**planned))) {
    SQL_RETURN_IF_ERROR(UseExactCatalog());
    return planner::PlanRef();
  }
  if (!planned.ok() || (*planned)->reads_virtual_tables)
    SQL_RETURN_IF_ERROR(session_.RecordCatalogRead());
  return planned;
}

sql::SqlStatus Session::PortalPlanner::PlanForValues() {
  const env::MayLockSection section;
  planner::Profile* const profile = portal_.profile;
  if (profile != nullptr) profile->planning_us -= session_.statement_.Elapsed().count();
  const PlanRequest request{*portal_.query,
                            portal_.params,
                            portal_.history.get(),
                            catalog_,
                            session_.ScopeFor(*catalog_),
                            session_.settings_};
  SQL_ASSIGN_OR_RETURN(plan_, ChoosePlan(request, plan_));
  if (profile != nullptr) profile->planning_us += session_.statement_.Elapsed().count();
  return {};
}

// Each further try has taken a lock, or the exact catalog, so this ends.
sql::SqlResult<executor::PlanSource::Choice> Session::PortalPlanner::Choose() {
  for (plan_ = nullptr; plan_ == nullptr;) {
    SQL_ASSIGN_OR_RETURN(plan_, TryPlan());
  }
  if (const size_t known = portal_.param_types.size();
      plan_->param_types.size() > known && portal_.query->variables == nullptr) {
    return SqlStatus(sql::sqlstate::kUndefinedParameter,
                     "there is no parameter $" + std::to_string(known + 1));
  }
  SQL_RETURN_IF_ERROR(session_.CheckReadOnly(*plan_));
  if (portal_.result_types && !HasResultTypes(*plan_, *portal_.result_types))
    return ResultTypesChanged();
  SQL_RETURN_IF_ERROR(PlanForValues());
  if (plan_->code.runs || plan_->reads_virtual_tables) env::HoldLoopLock();
  // A cancel that came while the catalog was awaited: the statement's begin would forget it.
  SQL_RETURN_IF_ERROR(session_.statement_.CancelStatus());
  session_.statement_catalog_ = catalog_;
  rights_ = session_.rights();
  session_.audit_.LogPlan(portal_, *plan_, *catalog_, &audit_start_);
  if (!plan_->read_only) session_.activity_.NoteChange();
  Choice choice{plan_, session_.MakeExecContext(catalog_, &portal_.params, auto_commit_)};
  planner::Profile* const profile =
      portal_.watch != nullptr ? portal_.watch->profile() : portal_.profile;
  choice.context.profile = profile;
  if (profile != nullptr) profile->nodes.clear();  // of a start that was undone
  // Tables of pg_catalog are read from the snapshot given, and do not move with the transaction's.
  choice.context.begun = !plan_->reads_virtual_tables;
  return choice;
}

bool Session::PortalPlanner::Stands(const catalog::CatalogSnapshot& catalog) {
  env::HoldLoopLock();
  const PlanScope planned = session_.ScopeFor(*catalog_);
  return planned == session_.ScopeFor(catalog) && PlanStands(*plan_, catalog) &&
         !HasShadowedTable(*plan_, catalog, planned) &&
         (!portal_.check_privileges ||
          CheckPlanPrivileges(*plan_, catalog, rights_, session_.services_.txns).ok());
}

sql::SqlResult<bool> Session::PortalPlanner::IsOutdated(const SqlStatus& outcome,
                                                        bool known_outdated) {
  if (outcome.ok() && !plan_->read_only) txn_.ReuseSnapshot();  // it has run to its end
  // Without a quorum, asking for the catalog would only wait once more.
  const bool no_quorum = !outcome.ok() && outcome.sqlstate() == sql::sqlstate::kCannotConnectNow;
  const bool moved = !exact_ || !repeatable() || txn_.snapshot() != catalog_at_;
  // A plan with effects was checked before it had any (CodeSession::BeforeCode).
  const bool unchecked = plan_->code.runs || plan_->acts
                             ? !outcome.ok() && session_.code_->TakeOutdated()
                             : RestsOnCatalog(*plan_, *catalog_) && !no_quorum && moved;
  if (!unchecked && !known_outdated) return false;
  if (known_outdated) txn_.AdvanceSnapshot();
  const SqlResult<catalog::SnapshotPtr> now = session_.CatalogAtSnapshot();
  if (!now.ok()) return outcome.ok() ? SqlResult<bool>(now.status()) : false;
  if (*now == catalog_ || (!known_outdated && Stands(**now))) return false;
  catalog_ = *now;
  exact_ = repeatable();
  catalog_at_ = txn_.snapshot();
  return true;
}

}  // namespace borealis::session
