#include "common/sql/system/type_facts.h"

namespace borealis::sql {
namespace {

constexpr int64_t kUtf8CharacterBytesMax = 4;
constexpr int64_t kUnlimitedOctets = int64_t{1} << 30;
constexpr int64_t kDefaultSecondsPrecision = 6;

std::optional<std::string> IntervalFieldNames(int32_t typmod) {
  if (TypmodFields(typmod) == kAllIntervalFields) return std::nullopt;
  std::string fields = FormatType(oid::kInterval, typmod).substr(sizeof "interval");
  for (char& c : fields) c = c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  return fields;
}

}  // namespace

TypeFacts FactsOfType(TypeOid type, int32_t typmod) {
  TypeFacts facts;
  if (type == oid::kText || type == oid::kVarchar || type == oid::kBpchar) {
    facts.character_octet_length = kUnlimitedOctets;
    if (typmod >= 0) {
      facts.character_maximum_length = TypmodLength(typmod);
      facts.character_octet_length = TypmodLength(typmod) * kUtf8CharacterBytesMax;
    }
  } else if (type == oid::kBit || type == oid::kVarbit) {
    if (typmod >= 0) facts.character_maximum_length = typmod;
  } else if (type == oid::kInt2 || type == oid::kInt4 || type == oid::kInt8) {
    facts.numeric_precision = FindType(type)->length * 8;
    facts.numeric_precision_radix = 2;
    facts.numeric_scale = 0;
  } else if (type == oid::kFloat4 || type == oid::kFloat8) {
    facts.numeric_precision = type == oid::kFloat4 ? 24 : 53;
    facts.numeric_precision_radix = 2;
  } else if (type == oid::kNumeric) {
    facts.numeric_precision_radix = 10;
    if (typmod >= 4) {
      facts.numeric_precision = TypmodPrecision(typmod);
      facts.numeric_scale = (typmod - 4) & 0xffff;
    }
  } else if (type == oid::kDate) {
    facts.datetime_precision = 0;
  } else if (type == oid::kTime || type == oid::kTimetz || type == oid::kTimestamp ||
             type == oid::kTimestamptz) {
    facts.datetime_precision = typmod < 0 ? kDefaultSecondsPrecision : typmod;
  } else if (type == oid::kInterval) {
    const int32_t precision = TypmodSecondsPrecision(typmod);
    facts.datetime_precision =
        precision == kFullIntervalPrecision ? kDefaultSecondsPrecision : precision;
    facts.interval_type = IntervalFieldNames(typmod);
  }
  return facts;
}

}  // namespace borealis::sql
