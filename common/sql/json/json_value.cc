#include "common/sql/json/json_value.h"

#include <algorithm>
#include <span>

#include "common/sql/extensions/extension_types.h"
#include "common/sql/json/json_session.h"
#include "common/sql/result_size.h"
#include "common/sql/user_types.h"

namespace borealis::sql {
namespace {

bool IsJsonNumberType(TypeOid type) {
  return type == oid::kInt2 || type == oid::kInt4 || type == oid::kInt8 || type == oid::kFloat4 ||
         type == oid::kFloat8 || type == oid::kNumeric;
}

// Dates and timestamps are written as XML Schema has them, whatever DateStyle says.
std::string JsonScalarText(const Type& base, const Datum& value, const IoContext& io) {
  if (base.oid == oid::kBool) return value.bool_value() ? "true" : "false";
  if (base.oid == oid::kUnknown) return std::string(value.string_value());
  if (base.oid == oid::kDate) return ToText(base, value);
  if (base.oid != oid::kTimestamp && base.oid != oid::kTimestamptz) return ToText(base, value, io);
  const Type timestamp{oid::kTimestamp};
  if (IsInfinite(value.int_value())) return ToText(timestamp, value);
  const bool zoned = base.oid == oid::kTimestamptz;
  const int32_t offset = zoned ? SessionOffsetAtInstant(io.session, value.int_value()) : 0;
  std::string text = ToText(timestamp, Datum::Int(value.int_value() + offset * kMicrosPerSecond));
  text[text.find(' ')] = 'T';
  if (!zoned) return text;
  const auto two_digits = [](int n) { return std::to_string(100 + n).substr(1); };
  const int seconds = std::abs(offset);
  std::string zone = (offset < 0 ? "-" : "+") + two_digits(seconds / 3600);
  zone += ":" + two_digits(seconds / 60 % 60);
  if (seconds % 60 != 0) zone += ":" + two_digits(seconds % 60);
  return text.insert(std::min(text.find(' '), text.size()), zone);  // before " BC"
}

// Appends the part of an array that has the dimensions from `level` on.
SqlStatus AppendJsonArray(const Type& element, const ArrayValue& array, size_t level,
                          std::span<const Datum> values, const IoContext& io, std::string* out,
                          bool pretty) {
  const size_t length = values.empty() ? 0 : static_cast<size_t>(array.dimension(level).length);
  out->push_back('[');
  for (size_t i = 0; i < length; ++i) {
    if (i > 0) out->append(pretty ? ",\n " : ",");
    const size_t stride = values.size() / length;
    SQL_RETURN_IF_ERROR(level + 1 == array.rank()
                            ? AppendAsJson(element, values[i], io, out)
                            : AppendJsonArray(element, array, level + 1,
                                              values.subspan(i * stride, stride), io, out, false));
  }
  out->push_back(']');
  return {};
}

SqlStatus AppendJsonRecord(const Type& type, const Datum& record, const IoContext& io,
                           std::string* out, bool pretty) {
  const TypeDefinitionPtr definition = RecordFields(type, record);
  const std::vector<Datum>& values = record.record_value().fields;
  out->push_back('{');
  for (size_t i = 0; i < values.size(); ++i) {
    if (i > 0) out->append(pretty ? ",\n " : ",");
    AppendJsonString(definition->fields[i].name, out);
    out->push_back(':');
    SQL_RETURN_IF_ERROR(AppendAsJson(definition->fields[i].type, values[i], io, out));
  }
  out->push_back('}');
  return {};
}

// Returns the length of the text of the value's numbers, or some length beyond `bytes_max`.
size_t NumberTextBytes(Jsonb value, size_t bytes_max) {
  if (value.kind() == JsonKind::kNumber) return value.number().ToString().size();
  size_t bytes = 0;
  for (size_t i = 0; i < value.size() && bytes <= bytes_max; ++i) {
    bytes += NumberTextBytes(value[i], bytes_max - bytes);
  }
  return bytes;
}

}  // namespace

JsonValue JsonValue::Of(TypeOid type, const Datum& value) {
  return type == oid::kJsonb ? JsonValue(Jsonb(value.string_value()))
                             : JsonValue(JsonText(value.string_value()));
}

SqlResult<Datum> JsonValue::ToText() const {
  if (kind() == JsonKind::kNull) return Datum();
  // A number such as 1e131071 is stored in a few bytes. Nothing else grows more than sixfold.
  constexpr size_t kNumberGrowthMax = 32768;
  if (binary_ && jsonb_.bytes().size() * kNumberGrowthMax > ResultBytesMax() &&
      NumberTextBytes(jsonb_, ResultBytesMax()) > ResultBytesMax()) {
    return SqlStatus("54000", "the text of a jsonb value is too long");
  }
  if (kind() != JsonKind::kString) return Datum::String(ToJson());
  if (binary_) return Datum::String(jsonb_.string());
  SQL_ASSIGN_OR_RETURN(const std::string text, json_.Unquoted());
  return Datum::String(text);
}

std::vector<JsonValue> JsonValue::Elements() const {
  std::vector<JsonValue> elements;
  for (size_t i = 0; i < jsonb_.size(); ++i) elements.emplace_back(jsonb_[i]);
  for (const JsonText& part : json_.Parts()) elements.emplace_back(part);
  return elements;
}

SqlResult<JsonValue::Members> JsonValue::GetMembers() const {
  Members members;
  for (size_t i = 0; i < jsonb_.size(); ++i) {
    members.emplace_back(jsonb_.key(i), JsonValue(jsonb_[i]));
  }
  const std::vector<JsonText> parts = json_.Parts();
  for (size_t i = 0; i + 1 < parts.size(); i += 2) {
    SQL_ASSIGN_OR_RETURN(std::string key, parts[i].Unquoted());
    members.emplace_back(std::move(key), JsonValue(parts[i + 1]));
  }
  return members;
}

SqlResult<std::optional<JsonValue>> JsonValue::Find(std::string_view key) const {
  std::optional<JsonValue> found;
  if (binary_) {
    if (const std::optional<Jsonb> member = jsonb_.Find(key)) found.emplace(*member);
  } else if (kind() == JsonKind::kObject) {
    SQL_ASSIGN_OR_RETURN(const Members members, GetMembers());
    for (const auto& [name, value] : members) {
      if (name == key) found = value;
    }
  }
  return found;
}

std::optional<JsonValue> JsonValue::At(int64_t index) const {
  if (kind() != JsonKind::kArray) return std::nullopt;
  if (binary_) {
    const std::optional<Jsonb> element = jsonb_.At(index);
    return element ? std::optional(JsonValue(*element)) : std::nullopt;
  }
  const std::vector<JsonText> parts = json_.Parts();
  if (index < 0) index += std::ssize(parts);
  if (index < 0 || index >= std::ssize(parts)) return std::nullopt;
  return JsonValue(parts[static_cast<size_t>(index)]);
}

SqlResult<std::optional<JsonValue>> JsonValue::Follow(const JsonSteps& path) const {
  std::optional<JsonValue> value = *this;
  for (const std::optional<std::string>& step : path) {
    if (!step || !value) return std::optional<JsonValue>();
    if (value->kind() == JsonKind::kArray) {
      const std::optional<int32_t> index = ParseJsonIndex(*step);
      value = index ? value->At(*index) : std::nullopt;
    } else {
      SQL_ASSIGN_OR_RETURN(value, value->Find(*step));
    }
  }
  return value;
}

JsonSteps StepsOfArray(const Datum& text_array) {
  JsonSteps steps;
  for (const Datum& element : text_array.array_value().elements) {
    steps.emplace_back();
    if (!element.is_null()) steps.back().emplace(element.string_value());
  }
  return steps;
}

SqlStatus AppendAsJson(const Type& type, const Datum& value, const IoContext& io, std::string* out,
                       bool pretty) {
  if (out->size() > kJsonBytesMax) return JsonTooLarge();
  const Type& base = BaseType(type);
  if (value.is_null()) {
    out->append("null");
  } else if (value.kind() == DatumKind::kArray) {
    const ArrayValue& array = value.array_value();
    return AppendJsonArray(ElementType(base), array, 0, array.elements, io, out, pretty);
  } else if (value.kind() == DatumKind::kRecord) {
    return AppendJsonRecord(base, value, io, out, pretty);
  } else if (base.oid == oid::kHstore) {
    Jsonb(value.string_value()).AppendText(out);
  } else {
    const std::string text = JsonScalarText(base, value, io);
    if (base.oid == oid::kBool || base.oid == oid::kJson || base.oid == oid::kJsonb ||
        (IsJsonNumberType(base.oid) && IsJsonNumber(text))) {
      out->append(text);
    } else {
      AppendJsonString(text, out);
    }
  }
  return {};
}

SqlResult<Bytes> ToJsonb(const Type& type, const Datum& value, const IoContext& io) {
  if (value.is_null()) return JsonbNull();
  const TypeOid base = BaseType(type).oid;
  if (base == oid::kJsonb) return Bytes(value.string_value());
  if (base == oid::kText) return JsonbString(value.string_value());
  std::string text;
  SQL_RETURN_IF_ERROR(AppendAsJson(type, value, io, &text));
  return ParseJsonb(text);
}

SqlResult<std::string> ToJsonKey(const Type& type, const Datum& value, const IoContext& io) {
  const Type& base = BaseType(type);
  if (value.kind() == DatumKind::kArray || value.kind() == DatumKind::kRecord ||
      base.oid == oid::kJson || base.oid == oid::kJsonb) {
    return SqlStatus("22023", "key value must be scalar, not array, composite, or json");
  }
  return JsonScalarText(base, value, io);
}

SqlResult<Datum> MakeJsonDatum(std::string_view text) {
  if (text.size() > kJsonBytesMax) return JsonTooLarge();
  // Every json value must be readable again. Only text with that many brackets can be too deep.
  const auto opens = [](char c) { return c == '[' || c == '{'; };
  if (std::count_if(text.begin(), text.end(), opens) > kJsonDepthMax) {
    SQL_RETURN_IF_ERROR(CheckJson(text));
  }
  return Datum::String(text);
}

}  // namespace borealis::sql
