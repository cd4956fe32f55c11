#include "storage-node/columns/arithmetic.h"

#include <algorithm>

#include "common/sql/functions.h"
#include "common/sql/numbers/small_numeric.h"

namespace borealis::columns {
namespace {

constexpr size_t kStepsMax = 64;
constexpr int kFactorDigitsMax = 18;

bool FitsType(const Arithmetic::Step& step, sql::TypeOid type) {
  const int64_t high = type == sql::oid::kInt2   ? INT16_MAX
                       : type == sql::oid::kInt4 ? INT32_MAX
                                                 : INT64_MAX;
  return step.max <= high && step.min >= -high - 1;
}

}  // namespace

std::optional<size_t> Arithmetic::Add(const sql::Expr& expr) {
  if (expr.kind == sql::ExprKind::kRelabel) return Add(*expr.args[0]);
  if (expr.kind == sql::ExprKind::kColumn) return AddColumn(expr);
  if (expr.kind == sql::ExprKind::kConst) return AddConstant(expr.value);
  if (expr.kind != sql::ExprKind::kCall) return std::nullopt;
  const std::optional<size_t> result = AddCall(expr);
  return result && FitsType(steps_[*result], expr.function->result) ? result : std::nullopt;
}

std::optional<size_t> Arithmetic::AddColumn(const sql::Expr& expr) {
  const Column& column = view_->column(expr.slot);
  const sql::TypeInfo* const type = sql::FindType(expr.type.oid);
  const sql::DatumKind kind = type == nullptr ? sql::DatumKind::kNull : type->kind;
  const bool exact =
      (column.encoding() == Column::Encoding::kInteger && kind == sql::DatumKind::kInt) ||
      (column.encoding() == Column::Encoding::kDecimal && kind == sql::DatumKind::kNumeric);
  // NULL is loaded as the number after the maximum, and must not overflow either.
  if (!exact || (column.has_nulls() && column.max() == INT64_MAX)) return std::nullopt;
  const int64_t max = column.max() + (column.has_nulls() ? 1 : 0);
  return Push({'c', expr.slot, 0, column.scale(), column.min(), max});
}

std::optional<size_t> Arithmetic::AddConstant(const sql::Datum& value) {
  int64_t units = 0;
  int scale = 0;
  if (value.kind() == sql::DatumKind::kInt) {
    units = value.int_value();
  } else if (value.kind() != sql::DatumKind::kNumeric ||
             !sql::ReadShortNumeric(value.encoded_numeric(), &units, &scale)) {
    return std::nullopt;
  }
  return Push({'k', 0, 0, scale, units, units});
}

std::optional<size_t> Arithmetic::AddCall(const sql::Expr& expr) {
  const sql::Function& f = *expr.function;
  const bool integers = std::ranges::all_of(f.args, IsIntegerType);
  if (f.args.size() == 1) {
    const bool cast = f.name == "numeric" || f.name == "int4" || f.name == "int8";
    return cast && integers ? Add(*expr.args[0]) : std::nullopt;
  }
  if (f.args.size() != 2 || (f.op != "+" && f.op != "-" && f.op != "*") ||
      !(integers || std::ranges::count(f.args, sql::oid::kNumeric) == 2)) {
    return std::nullopt;
  }
  std::optional<size_t> left = Add(*expr.args[0]);
  std::optional<size_t> right = Add(*expr.args[1]);
  if (!left || !right) return std::nullopt;
  if (f.op == "*") {
    return AddOperation('*', *left, *right, steps_[*left].scale + steps_[*right].scale);
  }
  if (!Align(&*left, &*right)) return std::nullopt;
  return AddOperation(f.op[0], *left, *right, steps_[*left].scale);
}

bool Arithmetic::Align(size_t* left, size_t* right) {
  const int scale = std::max(steps_[*left].scale, steps_[*right].scale);
  size_t* const coarser = steps_[*left].scale < scale ? left : right;
  const int digits = scale - steps_[*coarser].scale;
  if (digits == 0) return true;
  if (digits > kFactorDigitsMax) return false;
  int64_t factor = 1;
  for (int i = 0; i < digits; ++i) factor *= 10;
  std::optional<size_t> scaled = Push({'k', 0, 0, 0, factor, factor});
  if (scaled) scaled = AddOperation('*', *coarser, *scaled, scale);
  if (scaled) *coarser = *scaled;
  return scaled.has_value();
}

// Each of the three operations has its extremes where both operands have one of theirs.
std::optional<size_t> Arithmetic::AddOperation(char op, size_t left, size_t right, int scale) {
  Step result{op, left, right, scale, INT64_MAX, INT64_MIN};
  for (const __int128 a : {steps_[left].min, steps_[left].max}) {
    for (const __int128 b : {steps_[right].min, steps_[right].max}) {
      const __int128 corner = op == '+' ? a + b : op == '-' ? a - b : a * b;
      if (corner < INT64_MIN || corner > INT64_MAX) return std::nullopt;
      result.min = std::min(result.min, static_cast<int64_t>(corner));
      result.max = std::max(result.max, static_cast<int64_t>(corner));
    }
  }
  if (scale > sql::kSmallScaleMax) return std::nullopt;
  return Push(result.min == result.max ? Step{'k', 0, 0, scale, result.min, result.min} : result);
}

std::optional<size_t> Arithmetic::Push(const Step& step) {
  const auto known = std::ranges::find(steps_, step);
  if (known != steps_.end()) return known - steps_.begin();
  if (steps_.size() == kStepsMax) return std::nullopt;
  steps_.push_back(step);
  return steps_.size() - 1;
}

void Arithmetic::Run(size_t first_row, Selection rows) {
  const bool first_run = registers_ == nullptr;
  if (first_run) registers_ = std::make_unique_for_overwrite<int64_t[]>(steps_.size() * kBlockRows);
  for (size_t i = 0; i < steps_.size(); ++i) {
    const Step& step = steps_[i];
    int64_t* const out = registers_.get() + i * kBlockRows;
    if (step.op == 'c') {
      LoadNumbers(view_->column(step.left).CodesFrom(first_row), rows, step.min, out);
    } else if (step.op != 'k') {
      Compute(step.op, values(step.left), values(step.right), {out, rows.size()});
    } else if (first_run) {
      std::fill_n(out, kBlockRows, step.min);
    }
  }
}

}  // namespace borealis::columns
