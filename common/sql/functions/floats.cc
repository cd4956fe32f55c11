// Operators and mathematical functions of real and double precision.
#include <cmath>
#include <numbers>

#include "common/sql/functions_internal.h"
#include "common/sql/numbers/math_errors.h"

namespace borealis::sql {
namespace {

constexpr double kRadiansPerDegree = std::numbers::pi / 180;

// An infinite or zero result is an error unless the arguments account for it.
SqlStatus PutFloat(double value, bool may_be_infinite, bool may_be_zero, Datum* out) {
  if (std::isinf(value) && !may_be_infinite) return {"22003", "value out of range: overflow"};
  if (value == 0 && !may_be_zero) return {"22003", "value out of range: underflow"};
  *out = Datum::Double(value);
  return {};
}

template <char kOp>
SqlStatus FloatBinary(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const double x = a[0].double_value(), y = a[1].double_value();
  if (kOp == '/' && y == 0 && !std::isnan(x)) return {"22012", "division by zero"};
  double value = kOp == '+' ? x + y : kOp == '-' ? x - y : kOp == '*' ? x * y : x / y;
  if (call.function.result == oid::kFloat4) value = static_cast<float>(value);
  const bool may_be_zero = kOp == '+' || kOp == '-' || x == 0 || y == 0 || std::isinf(y);
  return PutFloat(value, std::isinf(x) || std::isinf(y), may_be_zero, out);
}

// Wraps a function that is defined for all arguments.
template <double (*kFunction)(double)>
SqlStatus FloatUnary(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  *out = Datum::Double(kFunction(a[0].double_value()));
  return {};
}

// Wraps a function that yields NaN outside its domain.
template <double (*kFunction)(double)>
SqlStatus FloatPartial(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const double x = a[0].double_value(), value = kFunction(x);
  if (std::isnan(value) && !std::isnan(x)) return {"22003", "input is out of range"};
  *out = Datum::Double(value);
  return {};
}

// Wraps a function that can overflow and underflow.
template <double (*kFunction)(double)>
SqlStatus FloatGrowing(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const double x = a[0].double_value();
  return PutFloat(kFunction(x), std::isinf(x), x == 0 || std::isinf(x), out);
}

template <double (*kFunction)(double)>
SqlStatus FloatLogarithm(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  if (a[0].double_value() == 0) return {"2201E", "cannot take logarithm of zero"};
  if (a[0].double_value() < 0) return {"2201E", "cannot take logarithm of a negative number"};
  return FloatUnary<kFunction>(call, a, n, out);
}

SqlStatus FloatSqrt(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  if (a[0].double_value() < 0) return {"2201F", "cannot take square root of a negative number"};
  return FloatUnary<std::sqrt>(call, a, n, out);
}

SqlStatus FloatPower(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const double x = a[0].double_value(), y = a[1].double_value();
  if (x == 0 && y < 0) return {"2201F", "zero raised to a negative power is undefined"};
  if (x < 0 && !std::isnan(y) && y != std::floor(y)) {
    return {"2201F", "a negative number raised to a non-integer power yields a complex result"};
  }
  const bool infinite = std::isinf(x) || std::isinf(y);
  return PutFloat(std::pow(x, y), infinite, infinite || x == 0, out);
}

SqlStatus FloatWidthBucket(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  double x = a[0].double_value(), low = a[1].double_value(), high = a[2].double_value();
  const int64_t count = a[3].int_value();
  SQL_RETURN_IF_ERROR(CheckBuckets(count, std::isnan(x) || std::isnan(low) || std::isnan(high),
                                   std::isfinite(low) && std::isfinite(high), low == high));
  // Mirrors descending bounds, and halves everything if their distance would overflow.
  const double factor = (low < high ? 1 : -1) * (std::isinf(high - low) ? 0.5 : 1);
  x *= factor;
  low *= factor;
  high *= factor;
  int64_t bucket = x < low ? 0 : count + 1;
  if (x >= low && x < high) {
    const auto buckets = static_cast<double>(count);
    double place = buckets * (x - low) / (high - low);
    if (std::isinf(place)) place = buckets * ((x - low) / (high - low));
    bucket = std::min(static_cast<int64_t>(place) + 1, count);
  }
  *out = Datum::Int(bucket);
  return CheckBucketNumber(bucket);
}

double FloatNegated(double x) {
  return -x;
}
double FloatItself(double x) {
  return x;
}
double FloatSign(double x) {
  return x > 0 ? 1 : x < 0 ? -1 : 0;
}
double ToDegrees(double x) {
  return x / kRadiansPerDegree;
}
double ToRadians(double x) {
  return x * kRadiansPerDegree;
}
double Cotangent(double x) {
  return 1 / std::tan(x);
}

// The functions in degrees are exact at multiples of 30 or 45: each scales the library's result by
// its result at such an angle.
double SineTo30(double x) {
  return std::sin(ToRadians(x)) / std::sin(ToRadians(30)) / 2;
}
double CosineTo60(double x) {
  return 1 - (1 - std::cos(ToRadians(x))) / (1 - std::cos(ToRadians(60))) / 2;
}

struct SineAndCosine {
  double sine, cosine;
};

SineAndCosine OfDegrees(double degrees) {
  double x = std::fmod(degrees, 360);
  double sine_sign = x < 0 ? -1 : 1, cosine_sign = 1;
  if (x < 0) x = -x;
  if (x > 180) {
    x = 360 - x;
    sine_sign = -sine_sign;
  }
  if (x > 90) {
    x = 180 - x;
    cosine_sign = -1;
  }
  return {sine_sign * (x <= 30 ? SineTo30(x) : CosineTo60(90 - x)),
          cosine_sign * (x <= 60 ? CosineTo60(x) : SineTo30(90 - x))};
}

double SineOfDegrees(double x) {
  return OfDegrees(x).sine;
}
double CosineOfDegrees(double x) {
  return OfDegrees(x).cosine;
}
// Adding zero turns -0 into 0.
double TangentOfDegrees(double x) {
  const SineAndCosine at = OfDegrees(x), unit = OfDegrees(45);
  return at.sine / at.cosine / (unit.sine / unit.cosine) + 0.0;
}
double CotangentOfDegrees(double x) {
  const SineAndCosine at = OfDegrees(x), unit = OfDegrees(45);
  return at.cosine / at.sine / (unit.cosine / unit.sine) + 0.0;
}
double ArcSineInDegrees(double x) {
  if (x < 0) return -ArcSineInDegrees(-x);
  return x <= 0.5 ? std::asin(x) / std::asin(0.5) * 30 : 90 - std::acos(x) / std::acos(0.5) * 60;
}
double ArcCosineInDegrees(double x) {
  return x <= 0.5 ? 90 - ArcSineInDegrees(x) : std::acos(x) / std::acos(0.5) * 60;
}
double ArcTangentInDegrees(double x) {
  return std::atan(x) / std::atan(1.0) * 45;
}

void AddFloatOperators(RegistryBuilder* b) {
  using namespace oid;
  for (const TypeOid left : {kFloat4, kFloat8}) {
    const std::string type = left == kFloat4 ? "float4" : "float8";
    for (const TypeOid right : {kFloat4, kFloat8}) {
      const TypeOid result = left == right ? left : kFloat8;
      const std::string stem = type + (left == right ? "" : right == kFloat4 ? "4" : "8");
      b->Op("+", b->Intern(stem + "pl"), {left, right}, result, FloatBinary<'+'>);
      b->Op("-", b->Intern(stem + "mi"), {left, right}, result, FloatBinary<'-'>);
      b->Op("*", b->Intern(stem + "mul"), {left, right}, result, FloatBinary<'*'>);
      b->Op("/", b->Intern(stem + "div"), {left, right}, result, FloatBinary<'/'>);
    }
    b->Op("-", b->Intern(type + "um"), {left}, left, FloatUnary<FloatNegated>);
    b->Op("+", b->Intern(type + "up"), {left}, left, FloatUnary<FloatItself>);
    b->Op("@", b->Intern(type + "abs"), {left}, left, FloatUnary<std::fabs>);
    b->Add("abs", {left}, left, FloatUnary<std::fabs>);
  }
  b->Op("^", "dpow", {kFloat8, kFloat8}, kFloat8, FloatPower);
  b->Op("|/", "dsqrt", {kFloat8}, kFloat8, FloatSqrt);
  b->Op("||/", "dcbrt", {kFloat8}, kFloat8, FloatUnary<std::cbrt>);
}

constexpr std::pair<std::string_view, FunctionBody> kUnaryFloatFunctions[] = {
    {"floor", FloatUnary<std::floor>},
    {"ceil", FloatUnary<std::ceil>},
    {"ceiling", FloatUnary<std::ceil>},
    {"trunc", FloatUnary<std::trunc>},
    {"round", FloatUnary<std::nearbyint>},  // half to even
    {"sign", FloatUnary<FloatSign>},
    {"sqrt", FloatSqrt},
    {"cbrt", FloatUnary<std::cbrt>},
    {"exp", FloatGrowing<std::exp>},
    {"ln", FloatLogarithm<std::log>},
    {"log", FloatLogarithm<std::log10>},
    {"log10", FloatLogarithm<std::log10>},
    {"degrees", FloatGrowing<ToDegrees>},
    {"radians", FloatGrowing<ToRadians>},
    {"sin", FloatPartial<std::sin>},
    {"cos", FloatPartial<std::cos>},
    {"tan", FloatPartial<std::tan>},
    {"cot", FloatPartial<Cotangent>},
    {"asin", FloatPartial<std::asin>},
    {"acos", FloatPartial<std::acos>},
    {"atan", FloatUnary<std::atan>},
    {"sind", FloatPartial<SineOfDegrees>},
    {"cosd", FloatPartial<CosineOfDegrees>},
    {"tand", FloatPartial<TangentOfDegrees>},
    {"cotd", FloatPartial<CotangentOfDegrees>},
    {"asind", FloatPartial<ArcSineInDegrees>},
    {"acosd", FloatPartial<ArcCosineInDegrees>},
    {"atand", FloatUnary<ArcTangentInDegrees>},
    {"sinh", FloatUnary<std::sinh>},
    {"cosh", FloatUnary<std::cosh>},
    {"tanh", FloatUnary<std::tanh>},
    {"asinh", FloatUnary<std::asinh>},
    {"acosh", FloatPartial<std::acosh>},
    {"atanh", FloatPartial<std::atanh>},
};

}  // namespace

void RegisterFloatArithmetic(RegistryBuilder* b) {
  using namespace oid;
  AddFloatOperators(b);
  for (const auto& [name, body] : kUnaryFloatFunctions) b->Add(name, {kFloat8}, kFloat8, body);
  b->Add("power", {kFloat8, kFloat8}, kFloat8, FloatPower);
  b->Add("pow", {kFloat8, kFloat8}, kFloat8, FloatPower);
  b->Add("width_bucket", {kFloat8, kFloat8, kFloat8, kInt4}, kInt4, FloatWidthBucket);
  b->Add(
      "atan2", {kFloat8, kFloat8}, kFloat8, SQL_BODY {
        *out = Datum::Double(std::atan2(a[0].double_value(), a[1].double_value()));
        return {};
      });
  b->Add(
      "atan2d", {kFloat8, kFloat8}, kFloat8, SQL_BODY {
        *out = Datum::Double(std::atan2(a[0].double_value(), a[1].double_value()) / std::atan(1.0) *
                             45);
        return {};
      });
  b->Add(
      "pi", {}, kFloat8, SQL_BODY {
        *out = Datum::Double(std::numbers::pi);
        return {};
      });
  b->Volatile(
      "random", {}, kFloat8, SQL_BODY {
        SQL_SESSION_OR_RETURN(session);
        *out = Datum::Double(static_cast<double>(session->RandomBits() >> 11) * 0x1.0p-53);
        return {};
      });
  b->Volatile(
      "setseed", {kFloat8}, kVoid, SQL_BODY {
        SQL_SESSION_OR_RETURN(session);
        if (std::isnan(a[0].double_value()) || std::fabs(a[0].double_value()) > 1) {
          return {"22023", "setseed parameter " + ToText(Type{kFloat8}, a[0]) +
                               " is out of allowed range [-1,1]"};
        }
        session->SetSeed(a[0].double_value());
        *out = Datum::String("");
        return {};
      });
}

}  // namespace borealis::sql
