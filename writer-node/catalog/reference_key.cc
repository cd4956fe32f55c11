#include "writer-node/catalog/reference_key.h"

#include "common/sql/collation.h"
#include "common/sql/io.h"

namespace borealis::catalog {
namespace {

enum class KeyFamily : uint8_t { kOther, kInteger, kNumeric, kFloat, kText, kPadded, kDateTime };

KeyFamily FamilyOf(const sql::Type& type) {
  switch (sql::BaseType(type).oid) {
    case sql::oid::kInt2:
    case sql::oid::kInt4:
    case sql::oid::kInt8:
      return KeyFamily::kInteger;
    case sql::oid::kNumeric:
      return KeyFamily::kNumeric;
    case sql::oid::kFloat4:
    case sql::oid::kFloat8:
      return KeyFamily::kFloat;
    case sql::oid::kText:
    case sql::oid::kVarchar:
    case sql::oid::kName:
      return KeyFamily::kText;
    case sql::oid::kBpchar:
      return KeyFamily::kPadded;
    case sql::oid::kDate:
    case sql::oid::kTimestamp:
      return KeyFamily::kDateTime;
    default:
      return KeyFamily::kOther;
  }
}

bool FitsInteger(int64_t value, sql::TypeOid type) {
  if (type == sql::oid::kInt2) return value >= INT16_MIN && value <= INT16_MAX;
  return type != sql::oid::kInt4 || (value >= INT32_MIN && value <= INT32_MAX);
}

std::optional<sql::Datum> DateAsTimestamp(int64_t date) {
  const sql::SqlResult<int64_t> timestamp = sql::DateToTimestamp(date);
  return timestamp.ok() ? std::optional(sql::Datum::Int(*timestamp)) : std::nullopt;
}

std::optional<sql::Datum> TimestampAsDate(int64_t timestamp) {
  if (sql::IsInfinite(timestamp)) return sql::Datum::Int(timestamp > 0 ? INT32_MAX : INT32_MIN);
  if (timestamp % sql::kMicrosPerDay != 0) return std::nullopt;
  return sql::Datum::Int(timestamp / sql::kMicrosPerDay);
}

}  // namespace

bool CanReference(const sql::Type& child, const sql::Type& parent) {
  if (sql::BaseType(child).oid == sql::BaseType(parent).oid) return true;
  const KeyFamily from = FamilyOf(child);
  switch (FamilyOf(parent)) {
    case KeyFamily::kInteger:
      return from == KeyFamily::kInteger;
    case KeyFamily::kNumeric:
      return from == KeyFamily::kInteger;
    case KeyFamily::kFloat:
      return from == KeyFamily::kInteger || from == KeyFamily::kNumeric ||
             from == KeyFamily::kFloat;
    case KeyFamily::kText:
    case KeyFamily::kPadded:
      return from == KeyFamily::kText || from == KeyFamily::kPadded;
    case KeyFamily::kDateTime:
      return from == KeyFamily::kDateTime;
    case KeyFamily::kOther:
      break;
  }
  return false;
}

sql::Type ReferenceMatchType(const sql::Type& child, const sql::Type& parent) {
  const KeyFamily family = FamilyOf(parent);
  if (sql::BaseType(child).oid == sql::BaseType(parent).oid || family != FamilyOf(child)) {
    return parent;
  }
  if (family == KeyFamily::kInteger) return {sql::oid::kInt8, -1};
  if (family == KeyFamily::kFloat) return {sql::oid::kFloat8, -1};
  if (family == KeyFamily::kDateTime) return {sql::oid::kTimestamp, -1};
  return parent;
}

std::optional<sql::Datum> AsKeyOf(const sql::Type& from, const sql::Datum& value,
                                  const sql::Type& to) {
  const sql::TypeOid target = sql::BaseType(to).oid;
  if (value.is_null() || sql::BaseType(from).oid == target) return value;
  switch (FamilyOf(to)) {
    case KeyFamily::kInteger:
      return FitsInteger(value.int_value(), target) ? std::optional(value) : std::nullopt;
    case KeyFamily::kFloat:
      if (FamilyOf(from) == KeyFamily::kFloat) {
        const double wide = value.double_value();
        const bool fits = target == sql::oid::kFloat8 || wide != wide ||
                          static_cast<double>(static_cast<float>(wide)) == wide;
        return fits ? std::optional(value) : std::nullopt;
      }
      [[fallthrough]];
    case KeyFamily::kNumeric: {
      // The text of an integer or a numeric is exact, and rounds as the cast does.
      auto read = sql::TextInput({target, -1}, sql::ToText(sql::BaseType(from), value));
      return read.ok() ? std::optional(std::move(*read)) : std::nullopt;
    }
    case KeyFamily::kText:
      if (FamilyOf(from) == KeyFamily::kPadded) {
        const std::string_view text = value.string_value();
        return sql::Datum::String(text.substr(0, text.find_last_not_of(' ') + 1));
      }
      break;
    case KeyFamily::kDateTime:
      return target == sql::oid::kDate ? TimestampAsDate(value.int_value())
                                       : DateAsTimestamp(value.int_value());
    case KeyFamily::kPadded:
    case KeyFamily::kOther:
      break;
  }
  return value;
}

bool IsExactReference(const sql::Type& child, const sql::Type& parent) {
  const auto deterministic = [](const sql::Type& type) {
    return type.collation == nullptr || type.collation->deterministic;
  };
  const bool same_equality = (deterministic(child) && deterministic(parent)) ||
                             sql::SameOrder(child.collation.get(), parent.collation.get());
  return same_equality && FamilyOf(child) == FamilyOf(parent);
}

}  // namespace borealis::catalog
