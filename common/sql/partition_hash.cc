// The function is Bob Jenkins's lookup3 (public domain), with the initial state, seed and 64-bit
// result that PostgreSQL uses on little-endian machines.
#include "common/sql/partition_hash.h"

#include <array>
#include <bit>
#include <cmath>
#include <string_view>

#include "common/sql/collation.h"
#include "common/sql/io.h"
#include "common/sql/key.h"
#include "common/sql/numeric.h"
#include "common/sql/user_types.h"

namespace borealis::sql {
namespace {

constexpr uint64_t kPartitionSeed = 0x7A5B22367996DCFD;

class Lookup3 {
 public:
  static uint64_t Hash(std::string_view bytes) {
    Lookup3 state;
    state.words_.fill(0x9e3779b9 + static_cast<uint32_t>(bytes.size()) + 3923095);
    state.words_[0] += static_cast<uint32_t>(kPartitionSeed >> 32);
    state.words_[1] += static_cast<uint32_t>(kPartitionSeed);
    state.Mix();
    for (; bytes.size() >= kBlockBytes; bytes.remove_prefix(kBlockBytes)) {
      for (size_t i = 0; i < kBlockBytes; ++i) state.AddByte(i, bytes[i]);
      state.Mix();
    }
    // The rest leaves out the lowest byte of the third word.
    for (size_t i = 0; i < bytes.size(); ++i) state.AddByte(i < 8 ? i : i + 1, bytes[i]);
    state.Finish();
    return uint64_t{state.words_[1]} << 32 | state.words_[2];
  }

 private:
  static constexpr size_t kBlockBytes = 12;

  void AddByte(size_t at, char byte) {
    words_[at / 4] += uint32_t{static_cast<uint8_t>(byte)} << (at % 4 * 8);
  }
  void Mix() {
    size_t at = 0;
    for (const int bits : {4, 6, 8, 16, 19, 4}) {
      uint32_t& previous = words_[(at + 2) % 3];
      words_[at] = (words_[at] - previous) ^ std::rotl(previous, bits);
      at = (at + 1) % 3;
      previous += words_[at];
    }
  }
  void Finish() {
    size_t at = 2;
    for (const int bits : {14, 11, 25, 16, 4, 14, 24}) {
      const uint32_t previous = words_[(at + 2) % 3];
      words_[at] = (words_[at] ^ previous) - std::rotl(previous, bits);
      at = (at + 1) % 3;
    }
  }

  std::array<uint32_t, 3> words_{};
};

uint64_t HashLittleEndian(uint64_t value, size_t size) {
  std::array<char, 8> bytes{};
  for (size_t i = 0; i < size; ++i) bytes[i] = static_cast<char>(value >> (i * 8));
  return Lookup3::Hash({bytes.data(), size});
}

// Folds the halves so that an integer has one hash whatever its width.
uint64_t HashWideInteger(int64_t value) {
  const auto high = static_cast<uint32_t>(static_cast<uint64_t>(value) >> 32);
  return HashLittleEndian(static_cast<uint32_t>(value) ^ (value >= 0 ? high : ~high), 4);
}

uint64_t HashFloatKey(double value) {
  constexpr uint64_t kNanBits = 0x7ff8000000000000;
  if (value == 0) return kPartitionSeed;
  return HashLittleEndian(std::isnan(value) ? kNanBits : std::bit_cast<uint64_t>(value), 8);
}

// Hashes the digits in base 10000 and their weight, as the binary format has them.
uint64_t HashNumericKey(const Datum& value) {
  constexpr size_t kHeaderBytes = 8;
  Numeric number;
  if (!Numeric::Decode(value.encoded_numeric(), &number) || !number.is_finite()) {
    return kPartitionSeed;
  }
  if (number.is_zero()) return kPartitionSeed - 1;
  Bytes sent;
  number.Normalized().SendTo(&sent);
  const auto weight =
      static_cast<int16_t>(static_cast<uint8_t>(sent[2]) << 8 | static_cast<uint8_t>(sent[3]));
  Bytes digits = sent.substr(kHeaderBytes);
  for (size_t i = 0; i < digits.size(); i += 2) std::swap(digits[i], digits[i + 1]);
  return Lookup3::Hash(digits) ^ static_cast<uint64_t>(int64_t{weight});
}

uint64_t HashIntervalKey(const Interval& interval) {
  constexpr uint64_t kMicrosPerDay = 86'400'000'000;
  const auto days = static_cast<uint64_t>(int64_t{interval.months} * 30 + interval.days);
  return HashWideInteger(
      static_cast<int64_t>(days * kMicrosPerDay + static_cast<uint64_t>(interval.micros)));
}

uint64_t HashStringKey(const Type& type, const Datum& value) {
  const TypeOid base = BaseType(type).oid;
  std::string_view bytes = value.string_value();
  if (base == oid::kChar) {
    return HashWideInteger(bytes.empty() ? 0 : int64_t{static_cast<signed char>(bytes[0])});
  }
  if (base == oid::kBpchar) bytes = bytes.substr(0, bytes.find_last_not_of(' ') + 1);
  const bool by_bytes = base == oid::kText || base == oid::kVarchar || base == oid::kBpchar ||
                        base == oid::kName || base == oid::kBytea || base == oid::kUuid;
  if (by_bytes && (type.collation == nullptr || type.collation->deterministic)) {
    return Lookup3::Hash(bytes);
  }
  // The key encoding is a stored format too, and is equal for equal values.
  Bytes key;
  EncodeKeyColumn({type}, value, &key);
  return Lookup3::Hash(key);
}

uint64_t HashKeyValue(const Type& type, const Datum& value) {
  uint64_t combined = 0;
  switch (value.kind()) {
    case DatumKind::kNull:
      break;
    case DatumKind::kBool:
      return HashWideInteger(value.bool_value() ? 1 : 0);
    case DatumKind::kInt:
      return HashWideInteger(value.int_value());
    case DatumKind::kDouble:
      return HashFloatKey(value.double_value());
    case DatumKind::kString:
      return HashStringKey(type, value);
    case DatumKind::kNumeric:
      return HashNumericKey(value);
    case DatumKind::kInterval:
      return HashIntervalKey(ToInterval(value));
    case DatumKind::kArray: {
      const Type element = ElementType(type);
      combined = 1;
      for (const Datum& each : value.array_value().elements) {
        combined = combined * 31 + HashKeyValue(element, each);
      }
      break;
    }
    case DatumKind::kRecord: {
      const TypeDefinitionPtr definition = RecordFields(type, value);
      const Row& fields = value.record_value().fields;
      for (size_t i = 0; i < fields.size() && i < definition->fields.size(); ++i) {
        combined = combined * 31 + HashKeyValue(definition->fields[i].type, fields[i]);
      }
      break;
    }
  }
  return combined;
}

}  // namespace

uint64_t PartitionHash(std::span<const Type> types, std::span<const Datum> key) {
  uint64_t hash = 0;
  for (size_t i = 0; i < key.size(); ++i) {
    if (key[i].is_null()) continue;
    hash ^= HashKeyValue(types[i], key[i]) + 0x49a0f4dd15e5a8e3 + (hash << 54) + (hash >> 7);
  }
  return hash;
}

}  // namespace borealis::sql
