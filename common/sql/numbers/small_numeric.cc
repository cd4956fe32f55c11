#include "common/sql/numbers/small_numeric.h"

#include <algorithm>
#include <charconv>

#include "common/base/bytes.h"
#include "common/sql/numeric.h"

namespace borealis::sql {
namespace {

bool RaiseScale(int scale, SmallNumeric* value) {
  for (; value->scale < scale; ++value->scale) {
    if (__builtin_mul_overflow(value->units, 10, &value->units)) return false;
  }
  return true;
}

bool AlignScales(SmallNumeric* a, SmallNumeric* b) {
  return RaiseScale(b->scale, a) && RaiseScale(a->scale, b);
}

}  // namespace

std::optional<SmallNumeric> SmallNumeric::Of(const Datum& numeric) {
  const std::string_view bytes = numeric.encoded_numeric();
  if (bytes.size() < kSmallHeaderBytes || bytes.size() > kSmallHeaderBytes + 16 ||
      bytes.size() % 4 != kSmallHeaderBytes)
    return std::nullopt;
  SmallNumeric value;
  value.scale = static_cast<uint8_t>(bytes[1]);
  if (value.scale > kSmallScaleMax) return std::nullopt;
  for (size_t end = bytes.size(); end > kSmallHeaderBytes; end -= 4) {
    value.units = value.units * kSmallLimbBase + GetU32(bytes.data() + end - 4);
  }
  if (bytes[0] == kSmallNegative) value.units = -value.units;
  return value;
}

std::optional<SmallNumeric> SmallNumeric::Add(SmallNumeric a, SmallNumeric b) {
  if (!AlignScales(&a, &b) || __builtin_add_overflow(a.units, b.units, &a.units))
    return std::nullopt;
  return a;
}

std::optional<SmallNumeric> SmallNumeric::Subtract(SmallNumeric a, SmallNumeric b) {
  if (!AlignScales(&a, &b) || __builtin_sub_overflow(a.units, b.units, &a.units))
    return std::nullopt;
  return a;
}

std::optional<SmallNumeric> SmallNumeric::Multiply(SmallNumeric a, SmallNumeric b) {
  a.scale += b.scale;
  if (a.scale > kSmallScaleMax || __builtin_mul_overflow(a.units, b.units, &a.units))
    return std::nullopt;
  return a;
}

Datum SmallNumeric::ToDatum() const {
  char bytes[kSmallHeaderBytes + 20] = {units < 0 ? kSmallNegative : '\0',
                                        static_cast<char>(scale)};
  size_t size = kSmallHeaderBytes;
  auto wide = static_cast<unsigned __int128>(units);
  if (units < 0) wide = -wide;
  for (; wide > UINT64_MAX; wide /= kSmallLimbBase, size += 4) {
    SetU32(bytes + size, static_cast<uint32_t>(wide % kSmallLimbBase));
  }
  for (auto rest = static_cast<uint64_t>(wide); rest != 0; rest /= kSmallLimbBase, size += 4) {
    SetU32(bytes + size, static_cast<uint32_t>(rest % kSmallLimbBase));
  }
  return Datum::EncodedNumeric({bytes, size});
}

std::optional<SmallNumeric> SmallNumeric::Fitted(int precision, int to_scale) const {
  constexpr int kDigitsMax = 37;  // of a power of ten that can be doubled
  const auto power_of_ten = [](int exponent) {
    __int128 power = 1;
    while (exponent-- > 0) power *= 10;
    return power;
  };
  if (to_scale < 0 || to_scale > kSmallScaleMax || scale - to_scale > kDigitsMax) return {};
  SmallNumeric fitted = *this;
  if (!RaiseScale(to_scale, &fitted)) return {};
  if (scale > to_scale) {
    const __int128 divisor = power_of_ten(scale - to_scale), twice_rest = units % divisor * 2;
    fitted.units = units / divisor + (twice_rest >= divisor) - (twice_rest <= -divisor);
    fitted.scale = to_scale;
  }
  const __int128 limit = power_of_ten(std::min(precision, kDigitsMax));
  if (fitted.units >= limit || fitted.units <= -limit) return {};
  return fitted;
}

void SmallNumeric::AppendText(std::string* out) const {
  if (units > INT64_MAX || units < -INT64_MAX) {
    *out += ToDatum().numeric_value().ToString();
    return;
  }
  char buffer[20];
  const auto magnitude = static_cast<uint64_t>(units < 0 ? -units : units);
  const std::string_view digits(buffer, std::to_chars(buffer, std::end(buffer), magnitude).ptr);
  const auto fraction = static_cast<size_t>(scale);
  const size_t whole = digits.size() - std::min(digits.size(), fraction);
  if (units < 0) *out += '-';
  *out += whole == 0 ? std::string_view("0") : digits.substr(0, whole);
  if (fraction == 0) return;
  *out += '.';
  out->append(fraction - (digits.size() - whole), '0');
  *out += digits.substr(whole);
}

uint64_t HashNumericDatum(const Datum& numeric) {
  int64_t units = 0;
  int scale = 0;
  if (!ReadShortNumeric(numeric.encoded_numeric(), &units, &scale)) {
    // Without its trailing zeros it may be short, and so equal to a short one.
    const Numeric normalized = numeric.numeric_value().Normalized();
    if (!ReadShortNumeric(Datum::Of(normalized).encoded_numeric(), &units, &scale)) {
      return normalized.Hash();
    }
  }
  for (; scale > 0 && units % 10 == 0; --scale) units /= 10;
  return static_cast<uint64_t>(units) * (kSmallScaleMax + 1) + static_cast<uint64_t>(scale);
}

int CompareNumericDatums(const Datum& a, const Datum& b) {
  int64_t left = 0, right = 0;
  int left_scale = 0, right_scale = 0;
  if (ReadShortNumeric(a.encoded_numeric(), &left, &left_scale) &&
      ReadShortNumeric(b.encoded_numeric(), &right, &right_scale) && left_scale == right_scale) {
    return left < right ? -1 : left > right ? 1 : 0;
  }
  std::optional<SmallNumeric> x = SmallNumeric::Of(a), y = SmallNumeric::Of(b);
  if (x && y && AlignScales(&*x, &*y))
    return x->units < y->units ? -1 : x->units > y->units ? 1 : 0;
  return Numeric::Compare(a.numeric_value(), b.numeric_value());
}

}  // namespace borealis::sql
