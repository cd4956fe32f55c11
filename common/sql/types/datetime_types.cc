// The types date, time, timestamp, timestamptz and interval.
#include <algorithm>

#include "common/sql/io_time.h"
#include "common/sql/session_context.h"
#include "common/sql/types/core_types.h"

namespace borealis::sql {
namespace {

// The ways to name an interval's fields.
struct FieldsName {
  int32_t fields;
  const char* name;
};
constexpr FieldsName kIntervalFields[] = {
    {kAllIntervalFields, ""},
    {kYearField, " year"},
    {kMonthField, " month"},
    {kDayField, " day"},
    {kHourField, " hour"},
    {kMinuteField, " minute"},
    {kSecondField, " second"},
    {kYearField | kMonthField, " year to month"},
    {kDayField | kHourField, " day to hour"},
    {kDayField | kHourField | kMinuteField, " day to minute"},
    {kDayField | kHourField | kMinuteField | kSecondField, " day to second"},
    {kHourField | kMinuteField, " hour to minute"},
    {kHourField | kMinuteField | kSecondField, " hour to second"},
    {kMinuteField | kSecondField, " minute to second"}};

const FieldsName* FindIntervalFields(int32_t fields) {
  for (const FieldsName& each : kIntervalFields) {
    if (each.fields == fields) return &each;
  }
  return nullptr;
}

std::string FormatIntervalType(const TypeInfo&, int32_t typmod) {
  const FieldsName* fields = FindIntervalFields(TypmodFields(typmod));
  const int32_t precision = TypmodSecondsPrecision(typmod);
  return std::string("interval") + (fields == nullptr ? "" : fields->name) +
         (precision == kFullIntervalPrecision ? "" : "(" + std::to_string(precision) + ")");
}

// {fields} or {fields, precision}: the grammar makes them of "interval day to second(3)".
SqlResult<int32_t> MakeIntervalTypmod(const TypeInfo&, std::span<const int32_t> modifiers) {
  if (modifiers.size() > 2 || FindIntervalFields(modifiers[0]) == nullptr) {
    return SqlStatus("22023", "invalid INTERVAL type modifier");
  }
  if (modifiers.size() == 1) {
    return modifiers[0] == kAllIntervalFields ? -1 : modifiers[0] << 16 | kFullIntervalPrecision;
  }
  if (modifiers[1] < 0) {
    return SqlStatus(
        "22023", "INTERVAL(" + std::to_string(modifiers[1]) + ") precision must not be negative");
  }
  return modifiers[0] << 16 | std::min(modifiers[1], 6);
}

void DefineAsMoment(TypeInfo* info) {
  DefineAsInteger(info, info->oid == oid::kDate ? 4 : 8, TypeCategory::kDateTime);
  info->operator_prefix = {};
  info->preferred = info->oid == oid::kTimestamptz;
  info->input = [](const Type& type, std::string_view text, const IoContext& io) {
    return type.oid == oid::kTime ? TimeInput(text) : DateTimeInput(type, text, io.now_micros);
  };
  info->output = [](const Type& type, const Datum& value, std::string* out, const IoContext&) {
    DateTimeOutput(type.oid, value.int_value(), out);
  };
  info->input_is_stable = [](const Type&, std::string_view text) {
    text = TrimInputSpace(text);
    return !text.empty() && std::string_view("ntyNTY").find(text[0]) != std::string_view::npos;
  };
  if (info->oid == oid::kDate) return;
  info->make_typmod = [](const TypeInfo&, std::span<const int32_t> given) -> SqlResult<int32_t> {
    if (given[0] < 0) return SqlStatus("22023", "precision must not be negative");
    return std::min(given[0], 6);
  };
  info->format_typmod = [](const TypeInfo& type, int32_t typmod) {
    std::string name(type.sql_name);
    return name.insert(name.find(' '), "(" + std::to_string(typmod) + ")");
  };
  info->apply_typmod = [](const Type& type, Datum value, bool) -> SqlResult<Datum> {
    SQL_ASSIGN_OR_RETURN(const int64_t rounded, RoundTimestamp(value.int_value(), type.typmod));
    return Datum::Int(rounded);
  };
}

}  // namespace

void RegisterCoreDateTimeTypes(TypeBuilder* b) {
  using namespace oid;
  DefineAsMoment(&b->Add(kDate, kDateArray, "date"));
  DefineAsMoment(&b->Add(kTime, kTimeArray, "time", "time without time zone"));
  DefineAsMoment(&b->Add(kTimestamp, kTimestampArray, "timestamp", "timestamp without time zone"));
  DefineAsMoment(
      &b->Add(kTimestamptz, kTimestamptzArray, "timestamptz", "timestamp with time zone"));
  TypeInfo& info = b->Add(kInterval, kIntervalArray, "interval");
  info.length = 16;
  info.category = TypeCategory::kTimespan;
  info.preferred = true;
  info.kind = DatumKind::kInterval;
  info.align = 'd';
  info.compare = CompareByKind;
  info.input = [](const Type& type, std::string_view text, const IoContext&) {
    return IntervalInput(text, type.typmod);
  };
  info.output = [](const Type&, const Datum& value, std::string* out, const IoContext& io) {
    IntervalOutput(ToInterval(value), io.session != nullptr && io.session->IsoIntervals(), out);
  };
  info.receive = [](const Type&, std::string_view bytes, const IoContext&) -> SqlResult<Datum> {
    if (bytes.size() != 16) return WrongBinaryLength(bytes.size(), 16);
    return IntervalDatum({static_cast<int64_t>(GetU64BE(bytes.data())),
                          static_cast<int32_t>(GetU32BE(bytes.data() + 8)),
                          static_cast<int32_t>(GetU32BE(bytes.data() + 12))});
  };
  info.send = [](const Type&, const Datum& value, std::string* out, const IoContext&) {
    const Interval interval = ToInterval(value);
    PutU64BE(out, static_cast<uint64_t>(interval.micros));
    PutU32BE(out, static_cast<uint32_t>(interval.days));
    PutU32BE(out, static_cast<uint32_t>(interval.months));
    return SqlStatus();
  };
  info.make_typmod = MakeIntervalTypmod;
  info.format_typmod = FormatIntervalType;
  info.apply_typmod = [](const Type& type, Datum value, bool) {
    return FitInterval(type.typmod, ToInterval(value));
  };
}

}  // namespace borealis::sql
