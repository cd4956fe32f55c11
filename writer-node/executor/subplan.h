// A sub-select inside an expression: EXISTS, scalar, ANY, ALL, ARRAY. Internal to the executor.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "writer-node/executor/spilling_sets.h"
#include "writer-node/executor/spool.h"
#include "writer-node/executor/subplan_cache.h"

namespace borealis::executor {

struct ExecState::SubplanState {
  SubplanState(ExecState* state, const planner::Subplan& plan) : state_(state), subplan_(plan) {}

  // Computes the value of the node over the row of the expression.
  SqlStatus Run(const sql::Expr& expr, sql::EvalContext& context, const Datum* row, Datum* out);

 private:
  // These two require that the parameters are bound.
  SqlStatus Open(bool one_row = false);
  SqlResult<Datum> Compute(const sql::Expr& expr);
  SqlStatus RunCorrelated(const sql::Expr& expr, const Datum* row, Datum* out);
  SqlResult<Datum> CollectArray(const sql::Expr& expr);
  // Each returns, for ANY, whether the comparison holds for some row, and for ALL whether it fails
  // for some row; null if that is unknown.
  SqlResult<Datum> FindInRows(const sql::Expr& expr, sql::EvalContext& context, const Row& left);
  SqlResult<Datum> FindInHashTable(const sql::Expr& expr, sql::EvalContext& context,
                                   const Row& left);
  SqlStatus LoadHashTable(const sql::Expr& expr);

  ExecState* const state_;
  const planner::Subplan& subplan_;
  OperatorPtr root_;
  std::optional<SubplanCache> cache_;  // from the second run on
  // Without bindings the rows are the same for every row of the expression, so one of these is
  // kept.
  std::optional<Datum> value_;
  std::unique_ptr<LazyRows> rows_;
  std::optional<SpillingRowSet> complete_rows_;  // without a NULL
  std::optional<SpillingRowSet> rows_with_null_;
};

}  // namespace borealis::executor
