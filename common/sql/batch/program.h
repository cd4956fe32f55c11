// An expression compiled to flat steps, each a typed loop over a batch of rows.
//
// The steps know only the common case: integers, booleans, double precision, numerics of up to 18
// digits with one scale in the batch, and comparisons of bytewise text. On anything else, overflow
// and division by zero included, Run() gives up and the caller evaluates the batch row by row. So
// EvalInto() alone decides what is an error, and no step has to get the rare cases right. A part of
// the expression that has no step is computed by EvalInto() for each row.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "common/sql/batch/column_predicate.h"
#include "common/sql/batch/row_batch.h"
#include "common/sql/expr.h"

namespace borealis::sql {

// The values of one step for each row of the batch.
struct Register {
  int64_t values[kBatchRowsMax];  // a boolean is 0 or 1; a double is its bits; 0 where NULL
  bool nulls[kBatchRowsMax];
  int scale;  // of numerics
};

enum class StepKind : uint8_t {
  kColumn,
  kScalar,     // a constant or parameter
  kByRow,      // through EvalInto()
  kIsNull,     // of a column
  kPredicate,  // a ColumnPredicate
  kCompareText,
  kCompare,
  kArithmetic,
  kIntToNumeric,
  kIntToDouble,
  kDateToTimestamp,
  kAnd,
  kOr,
  kNot,
  kIsTrue,
  kChoose,  // `left` where `condition` is true, else `right`
};

struct Step {
  StepKind kind = StepKind::kByRow;
  const Expr* expr = nullptr;
  DatumKind operands = DatumKind::kNull;  // of a step without operands, the kind that it loads
  // Of a comparison, the orders for which it holds: 1 less, 2 equal, 4 greater. Else the operator.
  char op = 0;
  size_t left = 0, right = 0, condition = 0;  // earlier steps
  const ColumnPredicate* predicate = nullptr;
};

// Belongs to one operator. Borrows the expression.
class Program {
 public:
  // Returns null if steps would gain nothing. Requires that evaluating the expression again, or for
  // further rows, has no effect: see IsRepeatable().
  static std::unique_ptr<Program> Compile(const Expr& expr);

  // Returns null if the batch has to be evaluated row by row. Fails only if the statement is
  // interrupted. The result is valid until the next call.
  SqlResult<const Register*> Run(RowBatch rows, EvalContext& context, const PaceCheck& pace);
  // Stores the result of the last Run() in out[0], out[stride] and so on.
  void Store(size_t count, Datum* out, size_t stride) const;

 private:
  // These return the step that computes the expression. With `by_row` false, no part of it may be
  // left to EvalInto(), as the steps would compute it for rows that do not reach it.
  std::optional<size_t> Add(const Expr& expr, bool by_row);
  std::optional<size_t> AddTyped(const Expr& expr, bool by_row);
  std::optional<size_t> AddCall(const Expr& expr, bool by_row);
  std::optional<size_t> AddCase(const Expr& expr, size_t from);
  size_t Push(const Step& step);
  SqlResult<bool> RunByRow(const Step& step, RowBatch rows, EvalContext& context,
                           const PaceCheck& pace, Register* out);

  std::vector<Step> steps_;
  std::vector<std::unique_ptr<ColumnPredicate>> predicates_;
  DatumKind result_ = DatumKind::kNull;
  std::unique_ptr<Register[]> registers_;  // one for each step
  int failures_ = 0;                       // batches in a row that it gave up
};

// Returns whether the expression has no sub-select, volatile call or user-defined function.
bool IsRepeatable(const Expr& expr);

// Runs a step of any kind but kByRow. Returns false to give up. kernels.cc
bool RunStep(const Step& step, RowBatch rows, const EvalContext& context, const Register* registers,
             Register* out);
// Loads a value into row `index`. Returns false if it does not fit the register. Requires a scale
// of -1 before the first row.
bool LoadValue(DatumKind kind, const Datum& value, size_t index, Register* out);

// Returns the expression below those nodes that change only its type or collation.
inline const Expr& Unwrapped(const Expr& expr) {
  const bool wraps = expr.kind == ExprKind::kRelabel || expr.kind == ExprKind::kCollate;
  return wraps ? Unwrapped(*expr.args[0]) : expr;
}

}  // namespace borealis::sql
