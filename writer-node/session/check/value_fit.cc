#include "writer-node/session/check/value_fit.h"

#include <utility>

#include "common/sql/io.h"
#include "common/sql/user_types.h"

namespace borealis::session {
namespace {

// Requires a value of the type's kind.
bool IsWithinType(const sql::Type& type, const sql::TypeInfo& info, const sql::Datum& value) {
  using namespace sql::oid;
  switch (type.oid) {
    case kInt2:
      return std::in_range<int16_t>(value.int_value());
    case kInt4:
      return std::in_range<int32_t>(value.int_value());
    case kDate:
      return sql::CheckDate(value.int_value()).ok();
    case kTime:
      return value.int_value() >= 0 && value.int_value() <= sql::kMicrosPerDay;
    case kTimestamp:
    case kTimestamptz:
      return sql::CheckTimestamp(value.int_value()).ok();
    case kUuid:
      return value.string_value().size() == 16;
    case kJson:
      return sql::BinaryInput(type, value.string_value()).ok();
    default:
      break;
  }
  if (info.type_type == 'e') return sql::FindEnumLabel(*type.definition, value) != nullptr;
  return info.category != sql::TypeCategory::kString || sql::IsValidText(value.string_value());
}

std::string WhyFieldsDoNotFit(const sql::Type& type, const std::vector<sql::Datum>& values) {
  const std::vector<sql::RecordField>* fields = sql::FieldsOf(type);
  if (fields == nullptr) return "";
  if (fields->size() != values.size()) {
    return "the value has another number of fields than type " + sql::TypeName(type);
  }
  for (size_t i = 0; i < values.size(); ++i) {
    std::string why = WhyValueDoesNotFit((*fields)[i].type, values[i]);
    if (!why.empty()) return why;
  }
  return "";
}

}  // namespace

std::string WhyValueDoesNotFit(const sql::Type& type, const sql::Datum& value) {
  const sql::Type& base = sql::BaseType(type);
  const sql::TypeInfo* info = sql::FindType(base);
  if (value.is_null() || info == nullptr) return "";
  if (value.kind() != info->kind || !IsWithinType(base, *info, value)) {
    return "the value is not one of type " + sql::TypeName(base);
  }
  if (info->kind == sql::DatumKind::kRecord) {
    return WhyFieldsDoNotFit(base, value.record_value().fields);
  }
  if (info->kind == sql::DatumKind::kArray) {
    const sql::Type element = sql::ElementType(base);
    for (const sql::Datum& each : value.array_value().elements) {
      std::string why = WhyValueDoesNotFit(element, each);
      if (!why.empty()) return why;
    }
    return "";
  }
  if (base.typmod < 0) return "";
  const sql::SqlResult<sql::Datum> fitted = sql::ApplyTypmod(base, value, /*explicit_cast=*/false);
  if (fitted.ok() && sql::CompareDatums(*fitted, value) == 0) return "";
  return "the value does not fit type " + sql::FormatType(base);
}

}  // namespace borealis::session
