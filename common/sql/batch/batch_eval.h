// Filters and projects batches of rows. Both classes belong to one operator and borrow their
// expressions. They compile those at the first batch that is large enough to repay it.
//
// No expression is evaluated for a row that would not reach it one row at a time, except by steps
// that cannot fail or have an effect (program.h). Expressions that are not IsRepeatable() are
// evaluated exactly once a row, in the order of the rows.
#pragma once

#include <memory>
#include <vector>

#include "common/sql/batch/program.h"
#include "common/sql/batch/row_batch.h"

namespace borealis::sql {

class BatchCase;

class BatchFilter {
 public:
  // A null condition is true.
  BatchFilter(const Expr* condition, EvalContext* context, PaceCheck pace)
      : condition_(condition), context_(*context), pace_(std::move(pace)) {}

  // Returns the rows for which the condition is true, in order. Each part of an AND sees only the
  // rows that passed those before it, which row-level security relies on.
  SqlResult<RowBatch> Apply(RowBatch rows);
  // Says that the order of evaluation can have no effect, also where there are sub-selects.
  void AllowAnyOrder() { any_order_ = true; }

 private:
  struct Part {
    const Expr* expr = nullptr;
    std::unique_ptr<Program> program;
    std::vector<BatchFilter> arms;  // of an OR that has no program
  };

  void AddParts(const Expr& expr);
  SqlResult<RowBatch> KeepAny(std::vector<BatchFilter>* arms, RowBatch rows);
  SqlResult<RowBatch> Keep(const Expr& expr, Program* program, RowBatch rows);

  const Expr* const condition_;
  EvalContext& context_;
  PaceCheck pace_;
  bool any_order_ = false;
  size_t depth_ = 0;  // the number of ORs that it is an arm of
  bool compiled_ = false;
  std::vector<Part> parts_;  // empty: row by row
  std::vector<const Datum*> passed_;
};

class BatchProjection {
 public:
  struct Column {
    const Expr* expr = nullptr;
    // An earlier column, or -1. Where that is not true, this one is not evaluated, and must not
    // be used.
    int guard = -1;
  };

  BatchProjection(std::vector<Column> columns, EvalContext* context, PaceCheck pace);
  BatchProjection(BatchProjection&& other) noexcept;
  ~BatchProjection();
  static std::vector<Column> ColumnsOf(const std::vector<ExprPtr>& exprs);

  // Returns the projections of the first rows, and removes those from *rows: all of them, unless
  // the results are large. They may borrow from the rows.
  SqlResult<RowBatch> Apply(RowBatch* rows);

 private:
  void Compile();
  SqlResult<size_t> ApplyByRow(RowBatch rows);
  SqlStatus ApplyToColumn(size_t column, RowBatch rows);
  SqlStatus Evaluate(size_t column, const Datum* row, Datum* projected);

  std::vector<Column> columns_;
  EvalContext& context_;
  PaceCheck pace_;
  BatchBuffer buffer_;
  bool compiled_ = false;
  bool by_column_ = false;
  std::vector<std::unique_ptr<Program>> programs_;  // for each column; may be null
  std::vector<std::unique_ptr<BatchCase>> cases_;   // likewise
};

}  // namespace borealis::sql
