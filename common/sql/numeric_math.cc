// Logarithms, exponentials and powers of numerics. The scales of the results are PostgreSQL's (at
// least 16 significant digits, and not less than an argument's scale). The series are summed with
// enough digits to spare that the last one shown is right.
#include <algorithm>
#include <cmath>

#include "common/sql/numeric.h"

namespace borealis::sql {
namespace {

constexpr int kSpareDigits = 12;
constexpr int kScaleShownMax = Numeric::kScaleShownMax;
constexpr double kLn10 = 2.302585092994046;

SqlStatus Overflow() {
  return {"22003", "value overflows numeric format"};
}

SqlResult<Numeric> MultiplyTo(const Numeric& a, const Numeric& b, int scale) {
  SQL_ASSIGN_OR_RETURN(const Numeric product, Numeric::Multiply(a, b));
  return product.Round(scale);
}

// Returns the number of digits before the point; for a value below 1, minus the zeros after it.
int DecimalMagnitude(const Numeric& n) {
  return n.digits() - n.scale();
}

// Returns how many zeros after the point the argument of a series is given by reduction. Each costs
// about three steps and shortens the series; the square root balances the two.
int ReductionDigits(int scale) {
  return 1 + static_cast<int>(std::sqrt(scale) / 4);
}

// Returns e^x to `scale` places, as (e^(x / 2^k))^(2^k). Requires |x| <= 6000.
SqlResult<Numeric> ExpTo(const Numeric& x, int scale) {
  const int digits = scale + std::max(0, static_cast<int>(x.ToDouble() / kLn10));
  const int magnitude = x.is_zero() ? 0 : DecimalMagnitude(x);
  const int halvings = std::max(0, magnitude + ReductionDigits(digits)) * 10 / 3;
  const int work = digits + halvings / 3 + kSpareDigits;  // each squaring doubles the error
  Numeric reduced = x.Round(work);
  for (int i = 0; i < halvings; ++i) {
    SQL_ASSIGN_OR_RETURN(reduced, MultiplyTo(reduced, Numeric::FromScaled(5, 1), work));
  }
  Numeric sum = Numeric::FromInt(1), term = sum;
  for (int64_t n = 1; !term.is_zero(); ++n) {
    SQL_ASSIGN_OR_RETURN(term, MultiplyTo(term, reduced, work));
    SQL_ASSIGN_OR_RETURN(term, Numeric::DivideTo(term, Numeric::FromInt(n), work));
    SQL_ASSIGN_OR_RETURN(sum, Numeric::Add(sum, term));
  }
  for (int i = 0; i < halvings; ++i) {
    SQL_ASSIGN_OR_RETURN(sum, MultiplyTo(sum, sum, work));
  }
  return sum.Round(scale);
}

// Returns ln(x) to `scale` places, as 2^(k + 1) * artanh((r - 1) / (r + 1)), where r is x after k
// square roots. Requires a finite x > 0.
SqlResult<Numeric> LnTo(Numeric x, int scale) {
  constexpr int kRootDigits = 7;  // of 2^k, for the roots that bring any numeric below 10
  const int closeness = ReductionDigits(scale);
  const int work = std::min(scale + closeness + kRootDigits + kSpareDigits, Numeric::kScaleMax);
  const Numeric one = Numeric::FromInt(1);
  Numeric factor = Numeric::FromInt(2), distance;
  for (;;) {
    SQL_ASSIGN_OR_RETURN(distance, Numeric::Subtract(x, one));
    if (distance.is_zero() || DecimalMagnitude(distance) <= -closeness) break;
    x = x.SqrtTo(std::min(work + std::max(0, -DecimalMagnitude(x) / 2), Numeric::kScaleMax));
    SQL_ASSIGN_OR_RETURN(factor, Numeric::Add(factor, factor));
  }
  SQL_ASSIGN_OR_RETURN(const Numeric total, Numeric::Add(x, one));
  SQL_ASSIGN_OR_RETURN(Numeric power, Numeric::DivideTo(distance, total, work));
  SQL_ASSIGN_OR_RETURN(const Numeric square, MultiplyTo(power, power, work));
  Numeric sum;
  for (int64_t n = 1; !power.is_zero(); n += 2) {
    SQL_ASSIGN_OR_RETURN(const Numeric term, Numeric::DivideTo(power, Numeric::FromInt(n), work));
    SQL_ASSIGN_OR_RETURN(sum, Numeric::Add(sum, term));
    SQL_ASSIGN_OR_RETURN(power, MultiplyTo(power, square, work));
  }
  return MultiplyTo(sum, factor, scale);
}

int ResultScale(int weight, int scale) {
  return std::clamp(std::max(16 - weight, scale), 0, kScaleShownMax);
}

SqlStatus CheckLogarithm(const Numeric& n) {
  if (n.is_zero()) return {"2201E", "cannot take logarithm of zero"};
  if (n.negative()) return {"2201E", "cannot take logarithm of a negative number"};
  return {};
}

bool IsInteger(const Numeric& n) {
  return n.is_finite() && Numeric::Compare(n.Truncate(0), n) == 0;
}

// An infinite base or exponent; neither is NaN, the base not 1, neither 0.
Numeric InfinitePower(const Numeric& a, const Numeric& exponent) {
  const Numeric one = Numeric::FromInt(1);
  bool grows = !exponent.negative();
  if (!exponent.is_finite()) {
    const int size = Numeric::Compare(a.Abs(), one);
    if (size == 0) return one;
    if (size < 0) grows = !grows;
    return grows ? Numeric::Of(Numeric::Special::kInfinity) : Numeric();
  }
  if (!grows) return Numeric();
  const bool odd =
      IsInteger(exponent) && !Numeric::Modulo(exponent, Numeric::FromInt(2))->is_zero();
  return a.negative() && odd ? a : Numeric::Of(Numeric::Special::kInfinity);
}

}  // namespace

int Numeric::LnWeight() const {
  int weight;
  const Numeric one = FromInt(1);
  const Numeric apart = Subtract(*this, one)->Abs();
  if (Compare(apart, FromScaled(1, 1)) <= 0) {
    const int64_t first = apart.LeadingGroups(1, &weight);
    return first == 0 ? 0 : weight * 4 + static_cast<int>(std::log10(static_cast<double>(first)));
  }
  const auto lead = static_cast<double>(LeadingGroups(2, &weight));
  return static_cast<int>(std::log10(std::fabs(std::log(lead) + (weight * 4 - 4) * kLn10)));
}

SqlResult<Numeric> Numeric::Ln() const {
  if (is_nan()) return *this;
  SQL_RETURN_IF_ERROR(CheckLogarithm(*this));
  if (!is_finite()) return *this;
  return LnTo(*this, ResultScale(LnWeight(), scale_));
}

SqlResult<Numeric> Numeric::Log(const Numeric& base, const Numeric& a) {
  if (base.is_nan() || a.is_nan()) return Of(Special::kNan);
  SQL_RETURN_IF_ERROR(CheckLogarithm(base));
  SQL_RETURN_IF_ERROR(CheckLogarithm(a));
  if (!base.is_finite()) return a.is_finite() ? Numeric() : Of(Special::kNan);
  if (!a.is_finite()) return a;
  if (Compare(base, FromInt(1)) == 0) return SqlStatus("22012", "division by zero");
  const int weight = a.LnWeight() - base.LnWeight();
  const int scale = ResultScale(weight, std::max(base.scale_, a.scale_));
  const int work = scale + std::max(0, weight) + std::max(0, -base.LnWeight()) + kSpareDigits;
  SQL_ASSIGN_OR_RETURN(const Numeric dividend, LnTo(a, work));
  SQL_ASSIGN_OR_RETURN(const Numeric divisor, LnTo(base, work));
  return DivideTo(dividend, divisor, scale);
}

SqlResult<Numeric> Numeric::Exp() const {
  if (is_nan()) return *this;
  if (!is_finite()) return negative() ? Numeric() : *this;
  const double weight = std::max(ToDouble() / kLn10, -2.0 * kScaleShownMax);
  if (weight > 6000 / kLn10) return Overflow();
  const int scale = ResultScale(static_cast<int>(weight), scale_);
  return weight < -scale - 1 ? Numeric().Round(scale) : ExpTo(*this, scale);
}

SqlResult<Numeric> Numeric::Power(const Numeric& a, const Numeric& exponent) {
  const Numeric one = FromInt(1);
  if (a.is_nan() || exponent.is_nan()) {
    const bool always_one = exponent.is_zero() || (a.is_finite() && Compare(a, one) == 0);
    return always_one ? one : Of(Special::kNan);
  }
  if (a.is_zero() && exponent.negative()) {
    return SqlStatus("2201F", "zero raised to a negative power is undefined");
  }
  if (a.negative() && exponent.is_finite() && !IsInteger(exponent)) {
    return SqlStatus("2201F",
                     "a negative number raised to a non-integer power yields a complex result");
  }
  if (!a.is_finite() || !exponent.is_finite()) {
    if (exponent.is_zero() || Compare(a, one) == 0) return one;
    return a.is_zero() ? Numeric() : InfinitePower(a, exponent);
  }
  if (IsInteger(exponent)) {
    const auto whole = exponent.ToInt64();
    if (whole.ok() && *whole == static_cast<int32_t>(*whole)) {
      return a.PowerInt(static_cast<int32_t>(*whole));
    }
  }
  if (a.is_zero()) return Make({}, false, 16);
  if (a.negative()) {  // the exponent is an integer
    SQL_ASSIGN_OR_RETURN(const Numeric size, Power(a.Abs(), exponent));
    return Modulo(exponent, FromInt(2))->is_zero() ? size : size.Negate();
  }
  SQL_ASSIGN_OR_RETURN(Numeric logarithm, LnTo(a, std::max(0, -a.LnWeight()) + kSpareDigits));
  SQL_ASSIGN_OR_RETURN(const Numeric rough, Multiply(logarithm, exponent));
  const double weight = rough.ToDouble() / kLn10;
  if (weight > 6000 / kLn10) return Overflow();
  if (weight < -6000 / kLn10) return Make({}, false, kScaleShownMax);
  const int scale = ResultScale(static_cast<int>(weight), std::max(a.scale_, exponent.scale_));
  if (logarithm.is_zero()) return one.Round(scale);
  const int work = scale + std::max(0, static_cast<int>(weight)) + kSpareDigits;
  SQL_ASSIGN_OR_RETURN(logarithm, LnTo(a, work + std::max(0, DecimalMagnitude(exponent))));
  SQL_ASSIGN_OR_RETURN(const Numeric product, MultiplyTo(logarithm, exponent, work));
  return ExpTo(product, scale);
}

}  // namespace borealis::sql
