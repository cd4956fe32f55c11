#include "common/sql/batch/batch_eval.h"

#include <algorithm>
#include <utility>

#include "common/sql/batch/batch_case.h"

namespace borealis::sql {
namespace {

// Smaller batches are evaluated row by row.
constexpr size_t kCompiledRowsMin = 8;
// These bound the memory and the stack that an OR or a CASE takes when its rows are dealt out.
constexpr size_t kSplitArmsMax = 16, kSplitDepthMax = 3;

// Returns whether a computed value of the type can be so large that a batch of them must be cut.
bool MayBeLarge(const Type& type) {
  const TypeInfo* info = FindType(BaseType(type));
  return info == nullptr || info->kind == DatumKind::kString || info->kind >= DatumKind::kArray;
}

// Writes the rows that are not among `left_out`, which are in the same order, to `out`. That may be
// the storage of `rows`.
RowBatch RowsExcept(RowBatch rows, RowBatch left_out, const Datum** out) {
  size_t count = 0, next = 0;
  for (const Datum* row : rows) {
    const bool leaves = next < left_out.size() && left_out[next] == row;
    next += leaves ? 1 : 0;
    if (!leaves) out[count++] = row;
  }
  return {out, count};
}

// Returns whether a BatchCase may evaluate the expression. Its nesting is bounded, for the stack.
bool IsFlatCase(const Expr& expr) {
  if (expr.kind != ExprKind::kCase || expr.args.size() > 2 * kSplitArmsMax) return false;
  size_t cases = 0;
  Visit(expr, [&cases](const Expr& node) {
    cases += node.kind == ExprKind::kCase ? 1 : 0;
    return true;
  });
  return cases <= kSplitDepthMax;
}

}  // namespace

void BatchFilter::AddParts(const Expr& expr) {
  if (expr.kind == ExprKind::kAnd) {
    for (const ExprPtr& arg : expr.args) AddParts(*arg);
    return;
  }
  Part& part = parts_.emplace_back();
  part.expr = &expr;
  const bool may_split =
      expr.kind == ExprKind::kOr && depth_ < kSplitDepthMax && expr.args.size() <= kSplitArmsMax;
  // A program would compute all parts of an AND for all rows.
  const auto is_and = [](const ExprPtr& arm) { return arm->kind == ExprKind::kAnd; };
  if (IsRepeatable(expr) && !(may_split && std::ranges::any_of(expr.args, is_and))) {
    part.program = Program::Compile(expr);
  }
  if (part.program != nullptr || !may_split) return;
  part.arms.reserve(expr.args.size());
  for (const ExprPtr& arg : expr.args) {
    BatchFilter& arm = part.arms.emplace_back(arg.get(), &context_, pace_);
    arm.any_order_ = any_order_;
    arm.depth_ = depth_ + 1;
  }
}

// Each arm sees only the rows that those before it have not accepted. `rows` may be passed_ itself.
SqlResult<RowBatch> BatchFilter::KeepAny(std::vector<BatchFilter>* arms, RowBatch rows) {
  const Datum* rejected[kBatchRowsMax];
  RowBatch rest = rows;
  for (size_t i = 0; i < arms->size() && !rest.empty(); ++i) {
    SQL_ASSIGN_OR_RETURN(const RowBatch accepted, (*arms)[i].Apply(rest));
    rest = RowsExcept(rest, accepted, rejected);
  }
  return RowsExcept(rows, rest, passed_.data());
}

SqlResult<RowBatch> BatchFilter::Apply(RowBatch rows) {
  if (condition_ == nullptr) return rows;
  if (passed_.size() < rows.size()) passed_.resize(rows.size());
  if (rows.size() >= kCompiledRowsMin && !std::exchange(compiled_, true)) {
    if (any_order_ || IsRepeatable(*condition_)) AddParts(*condition_);
  }
  if (parts_.empty()) return Keep(*condition_, nullptr, rows);
  for (size_t i = 0; i < parts_.size() && !rows.empty(); ++i) {
    Part& part = parts_[i];
    SQL_ASSIGN_OR_RETURN(rows, part.arms.empty() ? Keep(*part.expr, part.program.get(), rows)
                                                 : KeepAny(&part.arms, rows));
  }
  return rows;
}

// `rows` may be passed_ itself.
SqlResult<RowBatch> BatchFilter::Keep(const Expr& expr, Program* program, RowBatch rows) {
  const Register* result = nullptr;
  if (program != nullptr) {
    SQL_ASSIGN_OR_RETURN(result, program->Run(rows, context_, pace_));
  }
  const Datum** const passed = passed_.data();
  size_t count = 0;
  for (size_t i = 0; result != nullptr && i < rows.size(); ++i) {
    passed[count] = rows[i];
    count += static_cast<size_t>(result->values[i]);
  }
  for (size_t i = 0; result == nullptr && i < rows.size(); ++i) {
    bool passes = false;
    SQL_RETURN_IF_ERROR(pace_());
    SQL_RETURN_IF_ERROR(EvalPredicate(expr, context_, rows[i], &passes));
    if (passes) passed[count++] = rows[i];
  }
  return RowBatch(passed, count);
}

BatchProjection::BatchProjection(std::vector<Column> columns, EvalContext* context, PaceCheck pace)
    : columns_(std::move(columns)),
      context_(*context),
      pace_(std::move(pace)),
      buffer_(columns_.size()) {}

BatchProjection::BatchProjection(BatchProjection&& other) noexcept = default;
BatchProjection::~BatchProjection() = default;

std::vector<BatchProjection::Column> BatchProjection::ColumnsOf(const std::vector<ExprPtr>& exprs) {
  std::vector<Column> columns;
  columns.reserve(exprs.size());
  for (const ExprPtr& expr : exprs) columns.push_back({expr.get()});
  return columns;
}

void BatchProjection::Compile() {
  for (const Column& column : columns_) {
    const Expr& expr = Unwrapped(*column.expr);
    if (!expr.args.empty() && MayBeLarge(expr.type)) return;
    if (expr.kind != ExprKind::kColumn && !IsRepeatable(expr)) return;
  }
  by_column_ = true;
  for (const Column& column : columns_) {
    const bool computes = column.guard < 0 && !Unwrapped(*column.expr).args.empty();
    programs_.push_back(computes ? Program::Compile(*column.expr) : nullptr);
    const Expr& expr = Unwrapped(*column.expr);
    const bool splits = computes && programs_.back() == nullptr && IsFlatCase(expr);
    cases_.push_back(splits ? std::make_unique<BatchCase>(expr, &context_, pace_) : nullptr);
  }
}

SqlResult<RowBatch> BatchProjection::Apply(RowBatch* rows) {
  RowBatch input = rows->first(std::min(rows->size(), buffer_.rows_max()));
  buffer_.Reserve(input.size());
  if (input.size() >= kCompiledRowsMin && !std::exchange(compiled_, true)) Compile();
  size_t done = input.size();
  if (by_column_ && !input.empty()) {
    for (size_t i = 0; i < columns_.size(); ++i) SQL_RETURN_IF_ERROR(ApplyToColumn(i, input));
  } else {
    SQL_ASSIGN_OR_RETURN(done, ApplyByRow(input));
  }
  *rows = rows->subspan(done);
  return buffer_.First(done);
}

SqlResult<size_t> BatchProjection::ApplyByRow(RowBatch rows) {
  size_t done = 0;
  for (size_t bytes = 0; done < rows.size() && bytes < kBatchBytesMax; ++done) {
    SQL_RETURN_IF_ERROR(pace_());
    Datum* const projected = buffer_.row(done);
    for (size_t i = 0; i < columns_.size(); ++i) {
      SQL_RETURN_IF_ERROR(Evaluate(i, rows[done], projected));
      if (!columns_[i].expr->args.empty()) bytes += projected[i].memory_bytes();
    }
  }
  // Large values of earlier, longer batches would otherwise add up behind the end of this one.
  if (done < rows.size()) buffer_.ClearFrom(done);
  return done;
}

SqlStatus BatchProjection::ApplyToColumn(size_t column, RowBatch rows) {
  const Expr& expr = Unwrapped(*columns_[column].expr);
  const size_t width = columns_.size();
  Datum* const out = buffer_.row(0) + column;
  if (expr.kind == ExprKind::kColumn) {
    const size_t slot = expr.slot;
    for (size_t i = 0; i < rows.size(); ++i) out[i * width].Alias(rows[i][slot]);
    return {};
  }
  if (expr.kind == ExprKind::kConst) {
    for (size_t i = 0; i < rows.size(); ++i) out[i * width].Alias(expr.value);
    return {};
  }
  if (cases_[column] != nullptr) return cases_[column]->Apply(rows, out, width);
  if (Program* program = programs_[column].get()) {
    SQL_ASSIGN_OR_RETURN(const Register* result, program->Run(rows, context_, pace_));
    if (result != nullptr) {
      program->Store(rows.size(), out, width);
      return {};
    }
  }
  for (size_t i = 0; i < rows.size(); ++i) {
    if (!expr.args.empty()) SQL_RETURN_IF_ERROR(pace_());
    SQL_RETURN_IF_ERROR(Evaluate(column, rows[i], buffer_.row(i)));
  }
  return {};
}

SqlStatus BatchProjection::Evaluate(size_t column, const Datum* row, Datum* projected) {
  const auto& [expr, guard] = columns_[column];
  if (guard >= 0 && !projected[guard].is_true()) {
    projected[column].SetNull();
  } else if (expr->kind == ExprKind::kColumn) {
    projected[column].Alias(row[expr->slot]);
  } else {
    return EvalInto(*expr, context_, row, &projected[column]);
  }
  return {};
}

}  // namespace borealis::sql
