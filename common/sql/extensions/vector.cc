#include "common/sql/extensions/vector.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstring>

#include "common/sql/io.h"

namespace borealis::sql::vectors {
namespace {

static_assert(std::endian::native == std::endian::little, "stored floats are read in place");

constexpr uint16_t kHalfSign = 0x8000, kHalfInfinity = 0x7c00;

SqlStatus CheckElement(TypeOid type, float value) {
  if (std::isnan(value)) return {"22000", "NaN not allowed in " + FormatType(type)};
  if (std::isinf(value)) return {"22000", "infinite value not allowed in " + FormatType(type)};
  if (type != oid::kHalfvec || std::isfinite(FromHalf(ToHalf(value)))) return {};
  return {"22003", "\"" + ToText({oid::kFloat4}, Datum::Double(value)) +
                       "\" is out of range for type halfvec"};
}

SqlResult<Datum> PackSparse(const Vector& vector) {
  Bytes bytes;
  PutU32(&bytes, static_cast<uint32_t>(vector.dimensions));
  int32_t count = 0;
  for (size_t i = 0; i < vector.values.size(); ++i) {
    if (vector.values[i] == 0) continue;
    if (++count > kElementsMax)
      return SqlStatus("54000", "sparsevec cannot have more than " + std::to_string(kElementsMax) +
                                    " non-zero elements");
    PutU32(&bytes, static_cast<uint32_t>(vector.index(i)));
    PutU32(&bytes, std::bit_cast<uint32_t>(vector.values[i]));
  }
  return Datum::String(bytes);
}

// The compiler maps these lanes to SSE, AVX2 or NEON.
using Lanes [[gnu::vector_size(32)]] = float;

template <Sum kSum>
[[gnu::always_inline]] inline void AddLanes(const char* a, const char* b, size_t bytes,
                                            Lanes* sum) {
  Lanes x = {}, y = {};
  std::memcpy(&x, a, bytes);
  std::memcpy(&y, b, bytes);
  if constexpr (kSum == Sum::kProducts) *sum += x * y;
  if constexpr (kSum == Sum::kSquaredDifferences) *sum += (x - y) * (x - y);
  if constexpr (kSum == Sum::kAbsoluteDifferences) *sum += x > y ? x - y : y - x;
}

template <Sum kSum>
[[gnu::always_inline]] inline float SumLanes(std::string_view a, std::string_view b) {
  Lanes sum = {};
  size_t at = 0;
  for (; at + sizeof(Lanes) <= a.size(); at += sizeof(Lanes))
    AddLanes<kSum>(a.data() + at, b.data() + at, sizeof(Lanes), &sum);
  if (const size_t rest = a.size() % sizeof(Lanes))
    AddLanes<kSum>(a.data() + at, b.data() + at, rest, &sum);
  float total = 0;
  for (size_t i = 0; i < sizeof(Lanes) / sizeof(float); ++i) total += sum[i];
  return total;
}

[[gnu::always_inline]] inline float SumOfKind(Sum sum, std::string_view a, std::string_view b) {
  if (sum == Sum::kProducts) return SumLanes<Sum::kProducts>(a, b);
  if (sum == Sum::kSquaredDifferences) return SumLanes<Sum::kSquaredDifferences>(a, b);
  return SumLanes<Sum::kAbsoluteDifferences>(a, b);
}

#if defined(__x86_64__)
[[gnu::target("avx2")]] float SumWithAvx2(Sum sum, std::string_view a, std::string_view b) {
  return SumOfKind(sum, a, b);
}
#endif

}  // namespace

float SumOver(Sum sum, std::string_view a, std::string_view b) {
#if defined(__x86_64__)
  if (__builtin_cpu_supports("avx2")) return SumWithAvx2(sum, a, b);
#endif
  return SumOfKind(sum, a, b);
}

// A significand that rounds up to 2^11 carries into the exponent, as it should.
uint16_t ToHalf(float value) {
  constexpr int kExponentMin = -14, kFractionBits = 10;
  const uint16_t sign = std::signbit(value) ? kHalfSign : 0;
  if (!(std::abs(value) < 0x1p16F)) return sign | kHalfInfinity;
  const int exponent = value == 0 ? kExponentMin : std::max(std::ilogb(value), kExponentMin);
  const auto significand = std::lrint(std::ldexp(std::abs(value), kFractionBits - exponent));
  return static_cast<uint16_t>(sign | (((exponent - kExponentMin) << kFractionBits) + significand));
}

// The factor moves the exponent from one bias to the other, for subnormal values too.
float FromHalf(uint16_t bits) {
  const uint32_t magnitude = bits & (kHalfSign - 1U);
  float value = std::bit_cast<float>(magnitude << 13) * 0x1p112F;
  if (magnitude >= kHalfInfinity) value = magnitude == kHalfInfinity ? INFINITY : NAN;
  return (bits & kHalfSign) != 0 ? -value : value;
}

int64_t DimensionsOf(TypeOid type, const Datum& value) {
  if (type == oid::kSparsevec) return ByteReader(value.string_value()).U32();
  return std::ssize(value.string_value()) / (type == oid::kHalfvec ? 2 : 4);
}

SqlStatus CheckDimensions(TypeOid type, int64_t dimensions) {
  const int32_t most = type == oid::kSparsevec ? kSparseDimensionsMax : kElementsMax;
  if (dimensions < 1) return {"22000", FormatType(type) + " must have at least 1 dimension"};
  if (dimensions <= most) return {};
  return {"54000",
          FormatType(type) + " cannot have more than " + std::to_string(most) + " dimensions"};
}

Vector Unpack(TypeOid type, const Datum& value) {
  Vector vector{DimensionsOf(type, value)};
  ByteReader in(value.string_value());
  if (type == oid::kSparsevec) in.U32();
  while (in.ok() && in.left() > 0) {
    if (type == oid::kSparsevec) vector.indexes.push_back(static_cast<int32_t>(in.U32()));
    vector.values.push_back(type == oid::kHalfvec ? FromHalf(in.U16())
                                                  : std::bit_cast<float>(in.U32()));
  }
  return vector;
}

SqlResult<Datum> Pack(TypeOid type, const Vector& vector) {
  SQL_RETURN_IF_ERROR(CheckDimensions(type, vector.dimensions));
  for (size_t i = 0; i < vector.values.size(); ++i) {
    SQL_RETURN_IF_ERROR(CheckElement(type, vector.values[i]));
    if (vector.index(i) < 0 || vector.index(i) >= vector.dimensions)
      return SqlStatus("22000", "sparsevec index out of bounds");
    if (i > 0 && vector.index(i) <= vector.index(i - 1))
      return SqlStatus("22000", "sparsevec indices must be ascending and distinct");
  }
  if (type == oid::kSparsevec) return PackSparse(vector);
  const size_t width = type == oid::kHalfvec ? 2 : 4;
  Bytes bytes(static_cast<size_t>(vector.dimensions) * width, '\0');
  for (size_t i = 0; i < vector.values.size(); ++i) {
    const uint32_t bits =
        width == 2 ? ToHalf(vector.values[i]) : std::bit_cast<uint32_t>(vector.values[i]);
    std::memcpy(&bytes[static_cast<size_t>(vector.index(i)) * width], &bits, width);
  }
  return Datum::String(bytes);
}

}  // namespace borealis::sql::vectors
