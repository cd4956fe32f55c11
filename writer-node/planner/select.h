// Declares the steps of planning a query. Private to this module.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "writer-node/planner/plan_query.h"
#include "writer-node/planner/planner_impl.h"

namespace borealis::planner {

// Puts `node` on top of the relation. It inherits the columns unless it has its own.
void Stack(std::unique_ptr<UnaryNode> node, Rel* rel);
// Returns the slots that hold the values of `exprs`, and appends columns for those that need one.
std::vector<int> SlotsFor(Planner& planner, const std::vector<const sql::Expr*>& exprs, Rel* rel);
// Returns the slot of a column that the relation has.
int SlotOf(const Rel& rel, int id);
// Sorts by the keys, which are the request's columns, as far as the rows are not in that order.
// Returns the new node, or null.
Sort* AddSort(const Planner& planner, std::vector<SortKey> keys, const SortRequest& request,
              Rel* rel);
// Does the same for a request of columns that the relation has.
void EnsureOrder(const Planner& planner, const SortRequest& request, Rel* rel);
// Returns the UNION ALL of two plans, with the columns of the first.
std::unique_ptr<SetOp> MakeAppend(PlanPtr left, PlanPtr right);
// Lowers the estimates of a node that stops after so many rows.
void LimitEstimate(double rows, PlanNode* node);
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
// `request` is what the input was asked for, or null.
Rel PlanAggregate(Planner& planner, const binder::Query& query, const SortRequest* request,
                  Rel input);
Rel PlanWindows(Planner& planner, const binder::Query& query, Rel input);
Rel PlanSetCalls(Planner& planner, const binder::Query& query, binder::SetStage stage, Rel input);

// ---- extremes.cc
struct Product;
// Returns the few rows of the input that decide a query of min() and max(), if that is cheaper.
std::optional<Rel> PlanExtremes(Planner& planner, const binder::Query& query, const Product& input);

// ---- set_operations.cc
// The ids of `outputs` and of the result's order are positions.
Rel PlanSetOp(Planner& planner, const binder::Query& query, const SortRequest& outputs);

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
