// Evaluates a CASE for a batch of rows by dealing them out to its branches. Unlike a Program, it
// computes each branch only for the rows that reach it, so branches may be of any type and scale.
#pragma once

#include <memory>
#include <vector>

#include "common/sql/batch/batch_eval.h"

namespace borealis::sql {

class BatchCase {
 public:
  // Requires a kCase that IsRepeatable(). Borrows the expression and the context.
  BatchCase(const Expr& expr, EvalContext* context, const PaceCheck& pace);

  // Stores the results in out[0], out[stride] and so on. They may borrow from the rows.
  SqlStatus Apply(RowBatch rows, Datum* out, size_t stride);

 private:
  struct Branch {
    BatchFilter condition;
    BatchProjection result;
  };

  std::vector<Branch> branches_;  // that of ELSE has no condition
};

}  // namespace borealis::sql
