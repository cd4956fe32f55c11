#include "common/sql/numbers/small_numeric.h"

#include "common/base/bytes.h"
#include "common/sql/numeric.h"

namespace borealis::sql {
namespace {

// The encoded form (docs/formats/rows.md): flags, the scale as a varint, and limbs in base 10^9.
constexpr uint32_t kSmallLimbBase = 1000000000;
constexpr char kSmallNegative = 4;
constexpr size_t kSmallHeaderBytes = 2;
constexpr int kSmallScaleMax = 63;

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

int CompareNumericDatums(const Datum& a, const Datum& b) {
  std::optional<SmallNumeric> x = SmallNumeric::Of(a), y = SmallNumeric::Of(b);
  if (x && y && AlignScales(&*x, &*y))
    return x->units < y->units ? -1 : x->units > y->units ? 1 : 0;
  return Numeric::Compare(a.numeric_value(), b.numeric_value());
}

}  // namespace borealis::sql
