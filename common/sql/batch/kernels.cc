// The loops behind the steps of a Program. Most have no branch that depends on the data.
#include <algorithm>
#include <bit>
#include <cmath>

#include "common/sql/batch/program.h"
#include "common/sql/batch/value_order.h"
#include "common/sql/functions.h"
#include "common/sql/io.h"
#include "common/sql/numbers/small_numeric.h"

namespace borealis::sql {
namespace {

template <DatumKind kKind>
inline bool LoadOfKind(const Datum& value, size_t i, Register* out) {
  out->nulls[i] = value.is_null();
  if (value.kind() != kKind) {
    out->values[i] = 0;
    return value.is_null();
  }
  if constexpr (kKind == DatumKind::kNumeric) {
    int scale = 0;
    if (!ReadShortNumeric(value.encoded_numeric(), &out->values[i], &scale)) return false;
    if (out->scale < 0) out->scale = scale;
    return scale == out->scale;
  }
  if constexpr (kKind == DatumKind::kBool) out->values[i] = value.bool_value() ? 1 : 0;
  if constexpr (kKind == DatumKind::kInt) out->values[i] = value.int_value();
  if constexpr (kKind == DatumKind::kDouble) {
    out->values[i] = std::bit_cast<int64_t>(value.double_value());
  }
  return true;
}

template <DatumKind kKind>
[[gnu::flatten]] bool LoadColumnOfKind(RowBatch rows, size_t slot, Register* out) {
  out->scale = -1;
  for (size_t i = 0; i < rows.size(); ++i) {
    if (!LoadOfKind<kKind>(rows[i][slot], i, out)) return false;
  }
  out->scale = std::max(out->scale, 0);
  return true;
}

bool LoadColumn(const Step& step, RowBatch rows, Register* out) {
  const size_t slot = step.expr->slot;
  if (step.operands == DatumKind::kInt) return LoadColumnOfKind<DatumKind::kInt>(rows, slot, out);
  if (step.operands == DatumKind::kBool) return LoadColumnOfKind<DatumKind::kBool>(rows, slot, out);
  return step.operands == DatumKind::kDouble
             ? LoadColumnOfKind<DatumKind::kDouble>(rows, slot, out)
             : LoadColumnOfKind<DatumKind::kNumeric>(rows, slot, out);
}

// Returns the value of a constant or parameter; null for a column or a missing parameter.
const Datum* ScalarValue(const Expr& leaf, const EvalContext& context) {
  if (leaf.kind == ExprKind::kConst) return &leaf.value;
  const bool known = leaf.kind == ExprKind::kParam && context.params != nullptr &&
                     leaf.slot < context.params->size();
  return known ? &(*context.params)[leaf.slot] : nullptr;
}

bool LoadScalar(const Step& step, size_t count, const EvalContext& context, Register* out) {
  const Datum* value = ScalarValue(*step.expr, context);
  out->scale = -1;
  if (value == nullptr || !LoadValue(step.operands, *value, 0, out)) return false;
  out->scale = std::max(out->scale, 0);
  std::fill_n(out->values, count, int64_t{out->values[0]});
  std::fill_n(out->nulls, count, value->is_null());
  return true;
}

// Returns 1 if the comparison holds for values that are `less` or `greater`, else 0.
inline int64_t HoldsForOrder(char orders, bool less, bool greater) {
  return (orders >> (1 - static_cast<int>(less) + static_cast<int>(greater))) & 1;
}

bool CompareTexts(const Step& step, RowBatch rows, const EvalContext& context, Register* out) {
  const Expr& left = Unwrapped(*step.expr->args[0]);
  const Expr& right = Unwrapped(*step.expr->args[1]);
  const Datum* const left_scalar = ScalarValue(left, context);
  const Datum* const right_scalar = ScalarValue(right, context);
  if ((left_scalar == nullptr && left.kind != ExprKind::kColumn) ||
      (right_scalar == nullptr && right.kind != ExprKind::kColumn)) {
    return false;
  }
  const bool padded = step.expr->function->args[0] == oid::kBpchar;
  const bool equality = (step.op & 1) == (step.op >> 2);
  for (size_t i = 0; i < rows.size(); ++i) {
    const Datum& a = left_scalar != nullptr ? *left_scalar : rows[i][left.slot];
    const Datum& b = right_scalar != nullptr ? *right_scalar : rows[i][right.slot];
    out->values[i] = 0;
    out->nulls[i] = a.is_null() || b.is_null();
    if (out->nulls[i]) continue;
    const std::string_view x = padded ? WithoutBlanks(a.string_value()) : a.string_value();
    const std::string_view y = padded ? WithoutBlanks(b.string_value()) : b.string_value();
    const int order = !equality              ? x.compare(y)
                      : x.size() != y.size() ? 1
                      : x.size() < 8         ? PackShortText(x) != PackShortText(y)
                                             : x.compare(y);
    out->values[i] = HoldsForOrder(step.op, order<0, order> 0);
  }
  return true;
}

// Computes a strict operator. `apply` stores the result for two values, and returns true if it
// fails for them.
template <typename Apply>
inline bool ForEachPair(size_t count, const Register& a, const Register& b, Register* out,
                        Apply apply) {
  bool failed = false;
  for (size_t i = 0; i < count; ++i) {
    const bool null = a.nulls[i] | b.nulls[i];
    int64_t value = 0;
    const bool fails = apply(a.values[i], b.values[i], &value);
    failed |= fails && !null;
    out->values[i] = null ? 0 : value;
    out->nulls[i] = null;
  }
  return !failed;
}

// Calls `apply` with integers, or with the units of numerics at their common scale.
template <typename Apply>
inline bool ForEachAligned(size_t count, const Register& a, const Register& b, Register* out,
                           Apply apply) {
  constexpr int kDigitsMax = 18;
  out->scale = std::max(a.scale, b.scale);
  if (a.scale == b.scale) return ForEachPair(count, a, b, out, apply);
  if (std::abs(a.scale - b.scale) > kDigitsMax) return false;
  int64_t a_factor = 1, b_factor = 1;
  for (int scale = a.scale; scale < out->scale; ++scale) a_factor *= 10;
  for (int scale = b.scale; scale < out->scale; ++scale) b_factor *= 10;
  return ForEachPair(count, a, b, out, [=](int64_t x, int64_t y, int64_t* result) {
    return __builtin_mul_overflow(x, a_factor, &x) || __builtin_mul_overflow(y, b_factor, &y) ||
           apply(x, y, result);
  });
}

bool CompareRegisters(const Step& step, size_t count, const Register& a, const Register& b,
                      Register* out) {
  const char orders = step.op;
  if (step.operands == DatumKind::kDouble) {
    return ForEachPair(count, a, b, out, [orders](int64_t left, int64_t right, int64_t* result) {
      const auto x = std::bit_cast<double>(left), y = std::bit_cast<double>(right);
      *result = HoldsForOrder(orders, x<y, x> y);
      return std::isunordered(x, y);
    });
  }
  return ForEachAligned(count, a, b, out, [orders](int64_t x, int64_t y, int64_t* result) {
    *result = HoldsForOrder(orders, x<y, x> y);
    return false;
  });
}

bool ComputeDoubles(char op, size_t count, const Register& a, const Register& b, Register* out) {
  return ForEachPair(count, a, b, out, [op](int64_t left, int64_t right, int64_t* result) {
    const auto x = std::bit_cast<double>(left), y = std::bit_cast<double>(right);
    if (op == '/' && y == 0) return true;
    const double value = op == '+' ? x + y : op == '-' ? x - y : op == '*' ? x * y : x / y;
    *result = std::bit_cast<int64_t>(value);
    return !std::isfinite(value) || (value == 0 && (op == '*' || op == '/') && x != 0 && y != 0);
  });
}

bool ComputeExact(char op, size_t count, const Register& a, const Register& b, Register* out) {
  using Int = int64_t;
  if (op == '+') {
    return ForEachAligned(count, a, b, out,
                          [](Int x, Int y, Int* to) { return __builtin_add_overflow(x, y, to); });
  }
  if (op == '-') {
    return ForEachAligned(count, a, b, out,
                          [](Int x, Int y, Int* to) { return __builtin_sub_overflow(x, y, to); });
  }
  out->scale = a.scale + b.scale;
  if (op == '*') {
    return out->scale <= kSmallScaleMax && ForEachPair(count, a, b, out, [](Int x, Int y, Int* to) {
             return __builtin_mul_overflow(x, y, to);
           });
  }
  return ForEachPair(count, a, b, out, [op](Int x, Int y, Int* to) {
    if (y == 0 || y == -1) return true;
    if ((x | y) >> 32 == 0) {  // a narrow division is several times faster
      const auto narrow_x = static_cast<uint32_t>(x), narrow_y = static_cast<uint32_t>(y);
      *to = op == '/' ? narrow_x / narrow_y : narrow_x % narrow_y;
    } else {
      *to = op == '/' ? x / y : x % y;
    }
    return false;
  });
}

bool ComputeRegisters(const Step& step, size_t count, const Register& a, const Register& b,
                      Register* out) {
  if (step.operands == DatumKind::kDouble) return ComputeDoubles(step.op, count, a, b, out);
  if (!ComputeExact(step.op, count, a, b, out)) return false;
  const TypeOid type = step.expr->function->result;
  if (type != oid::kInt2 && type != oid::kInt4) return true;
  const int64_t high = type == oid::kInt2 ? INT16_MAX : INT32_MAX;
  return std::all_of(out->values, out->values + count,
                     [high](int64_t value) { return value <= high && value >= -high - 1; });
}

// Runs AND (`decides` is 0) or OR (1) in three-valued logic.
void CombineTruth(int64_t decides, size_t count, const Register& a, const Register& b,
                  Register* out) {
  for (size_t i = 0; i < count; ++i) {
    const bool decided =
        (!a.nulls[i] && a.values[i] == decides) || (!b.nulls[i] && b.values[i] == decides);
    out->nulls[i] = !decided && (a.nulls[i] || b.nulls[i]);
    out->values[i] = decides != 0 ? a.values[i] | b.values[i] : a.values[i] & b.values[i];
  }
}

void ChooseValues(size_t count, const Register& condition, const Register& a, const Register& b,
                  Register* out) {
  for (size_t i = 0; i < count; ++i) {
    const Register& chosen = condition.values[i] != 0 ? a : b;
    out->values[i] = chosen.values[i];
    out->nulls[i] = chosen.nulls[i];
  }
}

template <typename Apply>
inline bool ForEachValue(size_t count, const Register& a, Register* out, Apply apply) {
  return ForEachPair(count, a, a, out, [apply](int64_t x, int64_t, int64_t* result) {
    *result = apply(x);
    return false;
  });
}

}  // namespace

bool LoadValue(DatumKind kind, const Datum& value, size_t index, Register* out) {
  if (kind == DatumKind::kInt) return LoadOfKind<DatumKind::kInt>(value, index, out);
  if (kind == DatumKind::kBool) return LoadOfKind<DatumKind::kBool>(value, index, out);
  return kind == DatumKind::kDouble ? LoadOfKind<DatumKind::kDouble>(value, index, out)
                                    : LoadOfKind<DatumKind::kNumeric>(value, index, out);
}

bool RunStep(const Step& step, RowBatch rows, const EvalContext& context, const Register* registers,
             Register* out) {
  const size_t count = rows.size();
  const Register &a = registers[step.left], &b = registers[step.right];
  const bool negated = step.expr->negated;
  out->scale = 0;
  switch (step.kind) {
    case StepKind::kColumn:
      return LoadColumn(step, rows, out);
    case StepKind::kScalar:
      return LoadScalar(step, count, context, out);
    case StepKind::kIsNull: {
      const size_t slot = Unwrapped(*step.expr->args[0]).slot;
      for (size_t i = 0; i < count; ++i) out->values[i] = rows[i][slot].is_null() != negated;
      std::fill_n(out->nulls, count, false);
      return true;
    }
    case StepKind::kIsTrue:
      for (size_t i = 0; i < count; ++i) out->values[i] = (a.values[i] != 0) != negated;
      std::fill_n(out->nulls, count, false);
      return true;
    case StepKind::kPredicate:
      return step.predicate->Run(rows, out);
    case StepKind::kDateToTimestamp:
      return ForEachPair(count, a, a, out, [](int64_t days, int64_t, int64_t* micros) {
        return __builtin_mul_overflow(days, kMicrosPerDay, micros) || days < kDateMin ||
               *micros > kTimestampMax;
      });
    case StepKind::kCompareText:
      return CompareTexts(step, rows, context, out);
    case StepKind::kCompare:
      return CompareRegisters(step, count, a, b, out);
    case StepKind::kArithmetic:
      return ComputeRegisters(step, count, a, b, out);
    case StepKind::kIntToNumeric:
      return ForEachValue(count, a, out, [](int64_t x) { return x; });
    case StepKind::kIntToDouble:
      return ForEachValue(count, a, out,
                          [](int64_t x) { return std::bit_cast<int64_t>(static_cast<double>(x)); });
    case StepKind::kNot:
      return ForEachValue(count, a, out, [](int64_t x) { return x ^ 1; });
    case StepKind::kAnd:
    case StepKind::kOr:
      CombineTruth(step.kind == StepKind::kOr ? 1 : 0, count, a, b, out);
      return true;
    case StepKind::kChoose:
      ChooseValues(count, registers[step.condition], a, b, out);
      return true;
    case StepKind::kByRow:
      break;
  }
  return false;
}

}  // namespace borealis::sql
