// Declares the steps of planning a query. Private to this module.
#pragma once

#include <memory>
#include <set>
#include <vector>

#include "writer-node/planner/plan_query.h"
#include "writer-node/planner/planner_impl.h"

namespace borealis::planner {

// Puts `node` on top of the relation. It inherits the columns unless it has its own.
void Stack(std::unique_ptr<UnaryNode> node, Rel* rel);
// Returns the slots that hold the values of `exprs`, and appends columns for those that need one.
std::vector<int> SlotsFor(Planner& planner, const std::vector<const sql::Expr*>& exprs, Rel* rel);
void AddSort(std::vector<SortKey> keys, Rel* rel);
ExprPtr LowerOptional(Planner& planner, const ExprPtr& expr, const std::vector<int>& ids);
SetCall LowerSetCall(Planner& planner, const SetCall& call, const std::vector<int>& ids);

// Returns how many of `rows` a LIMIT is expected to keep.
double LimitedRows(const sql::Expr& limit, double rows);

// Counts one level of recursion while it lives; 54001 if there are too many.
class NestingGuard {
 public:
  explicit NestingGuard(int* depth);
  NestingGuard(const NestingGuard&) = delete;
  NestingGuard& operator=(const NestingGuard&) = delete;
  ~NestingGuard() { --*depth_; }

 private:
  int* const depth_;
};

// Makes the planner resolve outer columns in a new context while it lives.
class InnerContext {
 public:
  InnerContext(Planner& planner, Context* context) : planner_(planner) {
    planner.contexts_.push_back(context);
  }
  InnerContext(const InnerContext&) = delete;
  InnerContext& operator=(const InnerContext&) = delete;
  ~InnerContext() { planner_.contexts_.pop_back(); }

 private:
  Planner& planner_;
};

// ---- simplify.cc
// Merges simple sub-selects in FROM into the query, and moves conditions into the others. Returns
// whether anything changed. Requires that no part of the query has been planned.
bool Simplify(binder::Statement* statement, binder::Query* query);
// Returns whether the query only selects from FROM under WHERE, apart from DISTINCT, ORDER BY,
// row locks and LIMIT.
bool IsSelectFromWhere(const binder::Query& query);

// ---- grouping.cc
Rel PlanAggregate(Planner& planner, const binder::Query& query, Rel input);
Rel PlanWindows(Planner& planner, const binder::Query& query, Rel input);
Rel PlanSetCalls(Planner& planner, const binder::Query& query, binder::SetStage stage, Rel input);

// ---- sources.cc
// Plans an item that is no join, or a FULL JOIN, with the conditions on it alone.
Rel PlanItem(Planner& planner, const binder::From& from, const std::vector<Conjunct*>& own,
             const SortRequest* sort);
// Returns the position of the WITH query in Plan::ctes, and plans it the first time.
size_t PlanCte(Planner& planner, const binder::CommonTable& table);
Rel PlanRecursiveUnion(Planner& planner, const binder::Query& query);

// ---- joins.cc
Rel PlanFullJoin(Planner& planner, const binder::From& from);

}  // namespace borealis::planner
