#include "common/sql/batch/batch_eval.h"

#include <utility>

namespace borealis::sql {
namespace {

// Smaller batches are evaluated row by row.
constexpr size_t kCompiledRowsMin = 8;

// Returns whether a computed value of the type can be so large that a batch of them must be cut.
bool MayBeLarge(const Type& type) {
  const TypeInfo* info = FindType(BaseType(type));
  return info == nullptr || info->kind == DatumKind::kString || info->kind >= DatumKind::kArray;
}

}  // namespace

void BatchFilter::AddParts(const Expr& expr) {
  if (expr.kind != ExprKind::kAnd) return parts_.push_back({&expr, Program::Compile(expr)});
  for (const ExprPtr& arg : expr.args) AddParts(*arg);
}

SqlResult<RowBatch> BatchFilter::Apply(RowBatch rows) {
  if (condition_ == nullptr) return rows;
  if (passed_.size() < rows.size()) passed_.resize(rows.size());
  if (rows.size() >= kCompiledRowsMin && !std::exchange(compiled_, true)) {
    if (IsRepeatable(*condition_)) AddParts(*condition_);
  }
  if (parts_.empty()) return Keep(*condition_, nullptr, rows);
  for (size_t i = 0; i < parts_.size() && !rows.empty(); ++i) {
    SQL_ASSIGN_OR_RETURN(rows, Keep(*parts_[i].expr, parts_[i].program.get(), rows));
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
