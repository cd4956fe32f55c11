// Plans how statements with effects deal with rows that change while they run. Private to this
// module.
#pragma once

#include <memory>
#include <span>

#include "writer-node/planner/plan_recheck.h"
#include "writer-node/planner/planner_impl.h"

namespace borealis::planner {

// Returns whether anybody could tell that the statement has run twice.
bool HasEffects(const binder::Statement& statement);

// `locked` are tables among `items`, and `ids` the columns of a row that has all of the items'.
std::unique_ptr<Recheck> PlanRecheck(Planner& planner, std::span<const binder::From* const> locked,
                                     const std::vector<binder::FromPtr>& items,
                                     const sql::Expr* where, const std::vector<int>& ids);
// Adds the select list of a query that locks rows.
void AddRecheckedOutputs(Planner& planner, const binder::Query& query, const std::vector<int>& ids,
                         Recheck* recheck);

}  // namespace borealis::planner
