// Plans a portal's query against the right catalog, for the loop that starts it.
//
// A plan must stand for the catalog at the transaction's snapshot. But a snapshot costs a round to
// the members, and a statement should take it after its locks. So a plan is made for the newest
// catalog at hand, its tables are locked, and it is checked against the catalog at the snapshot
// that the statement has taken before anything is answered, errors included. Statements that read
// system tables, and in repeatable read all but single point writes, take the snapshot first.
#pragma once

#include "writer-node/executor/plan_source.h"
#include "writer-node/session/session.h"

namespace borealis::session {

// Lives while one portal is being started. Borrows the session and the portal.
class Session::PortalPlanner final : public executor::PlanSource {
 public:
  PortalPlanner(Session* session, Portal* portal, bool auto_commit);

  // Chooses the first catalog.
  SqlStatus Begin();
  SqlResult<Choice> Choose() override;
  SqlResult<bool> IsOutdated(const SqlStatus& outcome, bool known_outdated) override;
  const planner::PlanRef& plan() const { return plan_; }

 private:
  SqlStatus UseExactCatalog();
  SqlStatus UseCatalogAfterLocks();
  // Returns null if it has chosen another catalog to plan for.
  SqlResult<planner::PlanRef> TryPlan();
  // Replaces the generic plan, which is locked and checked, if a custom one is due.
  SqlStatus PlanForValues();
  bool NeedsExactCatalog(const planner::Plan& plan) const;
  bool Stands(const catalog::CatalogSnapshot& catalog);
  bool repeatable() const;

  Session& session_;
  Portal& portal_;
  txn::Txn& txn_;
  const bool auto_commit_;
  catalog::SnapshotPtr catalog_;
  Version catalog_at_;  // the catalog is that of this version, or a newer one
  bool exact_ = false;  // it is that of the transaction's snapshot
  planner::PlanRef plan_;
  catalog::Rights rights_;  // that the plan was started with
  std::optional<size_t> audit_start_;
};

}  // namespace borealis::session
