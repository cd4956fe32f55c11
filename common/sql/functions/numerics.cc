// Operators and mathematical functions of numeric.
#include <algorithm>

#include "common/sql/functions_internal.h"
#include "common/sql/numbers/math_errors.h"
#include "common/sql/numbers/small_numeric.h"

namespace borealis::sql {
namespace {

SqlStatus PutNumeric(const SqlResult<Numeric>& value, Datum* out) {
  if (value.ok()) *out = Datum::Of(*value);
  return value.status();
}

template <auto kMethod>
SqlStatus NumericMethod(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  return PutNumeric((a[0].numeric_value().*kMethod)(), out);
}

template <auto kFunction>
SqlStatus NumericBinary(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  return PutNumeric(kFunction(a[0].numeric_value(), a[1].numeric_value()), out);
}

template <auto kSmall, auto kGeneral>
SqlStatus NumericBinaryFast(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const std::optional<SmallNumeric> x = SmallNumeric::Of(a[0]), y = SmallNumeric::Of(a[1]);
  const std::optional<SmallNumeric> result = x && y ? kSmall(*x, *y) : std::nullopt;
  if (!result) return NumericBinary<kGeneral>(call, a, n, out);
  *out = result->ToDatum();
  return {};
}

template <auto kMethod>
SqlStatus NumericToScale(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const Numeric value =
      (a[0].numeric_value().*kMethod)(n > 1 ? static_cast<int>(a[1].int_value()) : 0);
  if (value.digits() - value.scale() > Numeric::kIntegerDigitsMax) {
    return {"22003", "value overflows numeric format"};
  }
  return PutNumeric(value, out);
}

SqlStatus NumericLog10(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  return PutNumeric(Numeric::Log(Numeric::FromInt(10), a[0].numeric_value()), out);
}

// Returns the quotient, truncated to an integer.
SqlResult<Numeric> WholeQuotient(const Numeric& x, const Numeric& y) {
  if (!x.is_finite() || !y.is_finite()) return Numeric::Divide(x, y);
  SQL_ASSIGN_OR_RETURN(const Numeric rest, Numeric::Modulo(x, y));
  SQL_ASSIGN_OR_RETURN(const Numeric multiple, Numeric::Subtract(x, rest));
  SQL_ASSIGN_OR_RETURN(const Numeric quotient, Numeric::Divide(multiple, y));
  return quotient.Round(0);
}

SqlStatus CheckCancelled(const CallInfo& call) {
  return call.context.session != nullptr ? call.context.session->CheckCancel() : SqlStatus();
}

template <bool kMultiple>
SqlStatus NumericGcdOrLcm(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const Numeric x = a[0].numeric_value().Abs(), y = a[1].numeric_value().Abs();
  if (!x.is_finite() || !y.is_finite()) return PutNumeric(Numeric::Of(Numeric::Special::kNan), out);
  Numeric result = x;
  for (Numeric divisor = y; !divisor.is_zero();) {
    SQL_RETURN_IF_ERROR(CheckCancelled(call));
    SQL_ASSIGN_OR_RETURN(Numeric rest, Numeric::Modulo(result, divisor));
    result = std::exchange(divisor, std::move(rest));
  }
  if (kMultiple && !result.is_zero()) {
    SQL_ASSIGN_OR_RETURN(const Numeric factor, WholeQuotient(x, result));
    SQL_ASSIGN_OR_RETURN(result, Numeric::Multiply(factor, y));
  }
  return PutNumeric(result.Round(std::max(x.scale(), y.scale())), out);
}

// Multiplies halves of similar length, which is what makes long products fast.
SqlResult<Numeric> RangeProduct(int64_t first, int64_t last) {
  if (first == last) return Numeric::FromInt(first);
  SQL_ASSIGN_OR_RETURN(const Numeric low, RangeProduct(first, (first + last) / 2));
  SQL_ASSIGN_OR_RETURN(const Numeric high, RangeProduct((first + last) / 2 + 1, last));
  return Numeric::Multiply(low, high);
}

SqlStatus Factorial(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  constexpr int64_t kLargest = 32177;  // whose factorial fits a numeric
  if (a[0].int_value() < 0) return {"22003", "factorial of a negative number is undefined"};
  if (a[0].int_value() > kLargest) return {"22003", "value overflows numeric format"};
  return PutNumeric(RangeProduct(1, std::max<int64_t>(a[0].int_value(), 1)), out);
}

SqlStatus NumericWidthBucket(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const Numeric x = a[0].numeric_value(), from = a[1].numeric_value(), to = a[2].numeric_value();
  const int64_t count = a[3].int_value();
  const int direction = Numeric::Compare(to, from);
  SQL_RETURN_IF_ERROR(CheckBuckets(count, x.is_nan() || from.is_nan() || to.is_nan(),
                                   from.is_finite() && to.is_finite(), direction == 0));
  int64_t bucket = count + 1;
  if (Numeric::Compare(x, from) * direction < 0) {
    bucket = 0;
  } else if (Numeric::Compare(x, to) * direction < 0) {
    SQL_ASSIGN_OR_RETURN(const Numeric distance, Numeric::Subtract(x, from));
    SQL_ASSIGN_OR_RETURN(const Numeric width, Numeric::Subtract(to, from));
    SQL_ASSIGN_OR_RETURN(const Numeric scaled,
                         Numeric::Multiply(distance, Numeric::FromInt(count)));
    SQL_ASSIGN_OR_RETURN(const Numeric before, WholeQuotient(scaled, width));
    bucket = before.ToInt64().value() + 1;  // at most `count`
  }
  *out = Datum::Int(bucket);
  return CheckBucketNumber(bucket);
}

template <bool kLeast>
SqlStatus NumericScale(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const Numeric value = a[0].numeric_value();
  if (value.is_finite()) *out = Datum::Int(kLeast ? value.Normalized().scale() : value.scale());
  return {};
}

SqlStatus NumericSign(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const Numeric value = a[0].numeric_value();
  return PutNumeric(value.is_nan() ? value : Numeric::FromInt(Numeric::Compare(value, Numeric())),
                    out);
}

class NumericSeries final : public TableFunctionRows {
 public:
  NumericSeries(Numeric start, Numeric stop, Numeric step)
      : next_(std::move(start)), stop_(std::move(stop)), step_(std::move(step)) {}

  SqlResult<bool> Next(Row* row) override {
    // A value that overflows is beyond `stop` too.
    if (!next_.ok() || Numeric::Compare(*next_, stop_) == (step_.negative() ? -1 : 1)) return false;
    *row = {Datum::Of(*next_)};
    next_ = Numeric::Add(*next_, step_);
    return true;
  }

 private:
  SqlResult<Numeric> next_;
  const Numeric stop_, step_;
};

SqlResult<TableFunctionRowsPtr> OpenNumericSeries(TableCall& call) {
  constexpr const char* kNames[] = {"start value", "stop value", "step size"};
  Numeric args[] = {Numeric(), Numeric(), Numeric::FromInt(1)};
  for (size_t i = 0; i < call.args.size(); ++i) {
    args[i] = call.args[i].numeric_value();
    if (args[i].is_finite()) continue;
    return SqlStatus(
        "22023", std::string(kNames[i]) + " cannot be " + (args[i].is_nan() ? "NaN" : "infinity"));
  }
  if (args[2].is_zero()) return SqlStatus("22023", "step size cannot equal zero");
  return TableFunctionRowsPtr(std::make_unique<NumericSeries>(args[0], args[1], args[2]));
}

constexpr std::pair<std::string_view, FunctionBody> kUnaryNumericFunctions[] = {
    {"abs", NumericMethod<&Numeric::Abs>},
    {"sign", NumericSign},
    {"floor", NumericMethod<&Numeric::Floor>},
    {"ceil", NumericMethod<&Numeric::Ceil>},
    {"ceiling", NumericMethod<&Numeric::Ceil>},
    {"round", NumericToScale<&Numeric::Round>},
    {"trunc", NumericToScale<&Numeric::Truncate>},
    {"trim_scale", NumericMethod<&Numeric::Normalized>},
    {"sqrt", NumericMethod<&Numeric::Sqrt>},
    {"exp", NumericMethod<&Numeric::Exp>},
    {"ln", NumericMethod<&Numeric::Ln>},
    {"log", NumericLog10},
    {"log10", NumericLog10},
};

constexpr std::pair<std::string_view, FunctionBody> kBinaryNumericFunctions[] = {
    {"div", NumericBinary<WholeQuotient>},  {"mod", NumericBinary<Numeric::Modulo>},
    {"log", NumericBinary<Numeric::Log>},   {"power", NumericBinary<Numeric::Power>},
    {"pow", NumericBinary<Numeric::Power>}, {"gcd", NumericGcdOrLcm<false>},
    {"lcm", NumericGcdOrLcm<true>},
};

}  // namespace

void RegisterNumericArithmetic(RegistryBuilder* b) {
  using namespace oid;
  const std::vector<TypeOid> one{kNumeric}, two{kNumeric, kNumeric};
  b->Op("+", "numeric_add", two, kNumeric, NumericBinaryFast<SmallNumeric::Add, Numeric::Add>);
  b->Op("-", "numeric_sub", two, kNumeric,
        NumericBinaryFast<SmallNumeric::Subtract, Numeric::Subtract>);
  b->Op("*", "numeric_mul", two, kNumeric,
        NumericBinaryFast<SmallNumeric::Multiply, Numeric::Multiply>);
  b->Op("/", "numeric_div", two, kNumeric, NumericBinary<Numeric::Divide>);
  b->Op("%", "numeric_mod", two, kNumeric, NumericBinary<Numeric::Modulo>);
  b->Op("^", "numeric_power", two, kNumeric, NumericBinary<Numeric::Power>);
  b->Op("-", "numeric_uminus", one, kNumeric, NumericMethod<&Numeric::Negate>);
  b->Op("@", "numeric_abs", one, kNumeric, NumericMethod<&Numeric::Abs>);
  b->Op(
      "+", "numeric_uplus", one, kNumeric, SQL_BODY {
        *out = a[0];
        return {};
      });
  for (const auto& [name, body] : kUnaryNumericFunctions) b->Add(name, one, kNumeric, body);
  for (const auto& [name, body] : kBinaryNumericFunctions) b->Add(name, two, kNumeric, body);
  b->Add("round", {kNumeric, kInt4}, kNumeric, NumericToScale<&Numeric::Round>);
  b->Add("trunc", {kNumeric, kInt4}, kNumeric, NumericToScale<&Numeric::Truncate>);
  b->Add("scale", one, kInt4, NumericScale<false>);
  b->Add("min_scale", one, kInt4, NumericScale<true>);
  b->Set("generate_series", two, kNumeric, OpenNumericSeries);
  b->Set("generate_series", {kNumeric, kNumeric, kNumeric}, kNumeric, OpenNumericSeries);
  b->Add("factorial", {kInt8}, kNumeric, Factorial);
  b->Add("width_bucket", {kNumeric, kNumeric, kNumeric, kInt4}, kInt4, NumericWidthBucket);
}

}  // namespace borealis::sql
