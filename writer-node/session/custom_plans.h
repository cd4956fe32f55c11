// Chooses between a statement's generic plan and a custom plan for the values of its parameters,
// as choose_custom_plan() in PostgreSQL's plancache.c does. docs/design/sessions.md.
//
// The generic plan is always made first: it gives the statement's types, locks and privileges, and
// it is the one that is cached. A custom plan belongs to one execution and is never kept.
#pragma once

#include <cstdint>
#include <vector>

#include "writer-node/session/plan_cache.h"
#include "writer-node/session/plan_history.h"
#include "writer-node/session/settings.h"

namespace borealis::session {

// Returns whether the values of the parameters could lead to a better plan than this generic one.
// They cannot if it reads stored tables by whole unique keys only, or not at all.
bool MayGainFromValues(const planner::Plan& generic);

// Replaces each parameter that has a value by a constant.
void SubstituteParameters(binder::Statement* statement, const std::vector<sql::Datum>& values);

// One execution of a query. All is borrowed.
struct PlanRequest {
  Query& query;
  const std::vector<sql::Datum>& values;
  PlanHistory* history;  // of a named prepared statement; null: that of the query
  const catalog::SnapshotPtr& catalog;
  const PlanScope& scope;
  const Settings& settings;
};

// Returns the plan to run, and records the choice. `generic` must be what PlanFor() has returned
// for the request's query, catalog and scope; a custom plan needs no further locks or privileges.
// Fails only if the planning is cancelled, lacks memory or meets an internal error.
sql::SqlResult<planner::PlanRef> ChoosePlan(const PlanRequest& request,
                                            const planner::PlanRef& generic);

}  // namespace borealis::session
