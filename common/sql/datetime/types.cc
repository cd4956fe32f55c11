// Defines date, time, timetz, timestamp, timestamptz and interval: formats and type modifiers.
#include <tuple>

#include "common/sql/datetime/calendar.h"
#include "common/sql/datetime/output.h"
#include "common/sql/datetime/parse.h"
#include "common/sql/datetime/values.h"
#include "common/sql/registry.h"
#include "common/sql/text/ascii.h"

namespace borealis::sql::datetime {
namespace {

constexpr int32_t kPrecisionMax = 6;

constexpr std::pair<int32_t, const char*> kIntervalRanges[] = {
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

const char* IntervalRangeName(int32_t fields) {
  for (const auto& [range, name] : kIntervalRanges) {
    if (range == fields) return name;
  }
  return nullptr;
}

// ---- text

SqlStatus ValueOutOfRange(const char* what, std::string_view text) {
  return SqlStatus("22008", std::string(what) + " out of range: \"" + std::string(text) + "\"");
}

SqlResult<Datum> ReadDate(const Type&, std::string_view text, const IoContext& io) {
  SQL_ASSIGN_OR_RETURN(const ParsedDateTime parsed,
                       ParseDateTime(text, "date", SettingsOf(io.session), io.now_micros));
  if (parsed.infinity != 0) return Datum::Int(parsed.infinity > 0 ? INT32_MAX : INT32_MIN);
  if (parsed.date < kDateMin || parsed.date > kDateMax) return ValueOutOfRange("date", text);
  return Datum::Int(parsed.date);
}

template <bool zoned>
SqlResult<Datum> ReadTimestamp(const Type&, std::string_view text, const IoContext& io) {
  const char* name = zoned ? "timestamp with time zone" : "timestamp";
  SQL_ASSIGN_OR_RETURN(const ParsedDateTime parsed,
                       ParseDateTime(text, name, SettingsOf(io.session), io.now_micros));
  if (parsed.infinity != 0) {
    return Datum::Int(parsed.infinity > 0 ? kTimestampInfinity : kTimestampMinusInfinity);
  }
  const int64_t time = parsed.time - (zoned ? parsed.offset * kMicrosPerSecond : 0);
  const SqlResult<int64_t> value =
      FiniteTimestamp(static_cast<__int128>(parsed.date) * kMicrosPerDay + time);
  if (!value.ok()) return ValueOutOfRange("timestamp", text);
  return Datum::Int(*value);
}

template <bool zoned>
SqlResult<Datum> ReadTime(const Type&, std::string_view text, const IoContext& io) {
  const char* name = zoned ? "time with time zone" : "time";
  SQL_ASSIGN_OR_RETURN(const ParsedDateTime parsed,
                       ParseTimeOfDay(text, name, SettingsOf(io.session), io.now_micros));
  return zoned ? ZonedTimeDatum({parsed.time, parsed.offset}) : Datum::Int(parsed.time);
}

SqlResult<Datum> ReadInterval(const Type& type, std::string_view text, const IoContext& io) {
  const IntervalStyle style = SettingsOf(io.session).interval_style;
  SQL_ASSIGN_OR_RETURN(const Interval value, ParseInterval(text, TypmodFields(type.typmod), style));
  return IntervalDatum(value);
}

void WriteDate(const Type&, const Datum& value, std::string* out, const IoContext& io) {
  AppendDate(value.int_value(), SettingsOf(io.session).date_style, out);
}

template <bool zoned>
void WriteTimestamp(const Type&, const Datum& value, std::string* out, const IoContext& io) {
  const DateTimeSettings& settings = SettingsOf(io.session);
  AppendTimestamp(value.int_value(), zoned ? &settings.zone : nullptr, settings.date_style, out);
}

void WriteTime(const Type&, const Datum& value, std::string* out, const IoContext&) {
  AppendTime(value.int_value(), out);
}

void WriteZonedTime(const Type&, const Datum& value, std::string* out, const IoContext&) {
  const ZonedTime time = ToZonedTime(value);
  AppendTime(time.time, out);
  AppendOffset(time.offset, out);
}

void WriteInterval(const Type&, const Datum& value, std::string* out, const IoContext& io) {
  AppendInterval(ToInterval(value), SettingsOf(io.session).interval_style, out);
}

// Reads the text in three sessions that differ in date order, zone and clock. If they agree on its
// value or its error, so will all others: each of the three settings decides at most which field a
// number is, the offset, and what "now" and "today" are.
template <bool dated, bool zoned>
bool DependsOnSession(const Type&, std::string_view text) {
  constexpr int64_t kClockStep = 4567 * kMicrosPerDay + 5 * kMicrosPerHour;  // 12.5 years
  static const DateTimeSettings kSessions[] = {
      {TimeZone(), {DateFormat::kIso, DateOrder::kMdy}},
      {TimeZone::Fixed(3600), {DateFormat::kIso, DateOrder::kDmy}},
      {TimeZone::Fixed(7200), {DateFormat::kIso, DateOrder::kYmd}}};
  const auto outcome = [text](int session) {
    const SqlResult<ParsedDateTime> parsed = (dated ? ParseDateTime : ParseTimeOfDay)(
        text, "", kSessions[session], session * kClockStep);
    const ParsedDateTime value = parsed.ok() ? *parsed : ParsedDateTime();
    return std::tuple(std::string(parsed.sqlstate()), parsed.status().hint(),
                      dated ? value.date : 0, value.time, zoned ? value.offset : 0);
  };
  const auto first = outcome(0);
  return first != outcome(1) || first != outcome(2);
}

// IntervalStyle decides whether a leading minus covers the fields after it.
bool DependsOnIntervalStyle(const Type& type, std::string_view text) {
  if (text.find('-') == std::string_view::npos) return false;
  const int32_t fields = TypmodFields(type.typmod);
  const SqlResult<Interval> usual = ParseInterval(text, fields, IntervalStyle::kPostgres);
  const SqlResult<Interval> standard = ParseInterval(text, fields, IntervalStyle::kSqlStandard);
  return usual.ok() && standard.ok() && !Identical(IntervalDatum(*usual), IntervalDatum(*standard));
}

// ---- binary

SqlStatus CheckBinaryLength(std::string_view bytes, size_t length) {
  if (bytes.size() == length) return {};
  return SqlStatus("22P03", "incorrect binary data format");
}

SqlResult<Datum> ReceiveDate(const Type&, std::string_view bytes, const IoContext&) {
  SQL_RETURN_IF_ERROR(CheckBinaryLength(bytes, 4));
  SQL_ASSIGN_OR_RETURN(const int64_t date, CheckDate(ReadBigEndian(bytes)));
  return Datum::Int(date);
}

SqlResult<Datum> ReceiveTimestamp(const Type&, std::string_view bytes, const IoContext&) {
  SQL_RETURN_IF_ERROR(CheckBinaryLength(bytes, 8));
  SQL_ASSIGN_OR_RETURN(const int64_t timestamp, CheckTimestamp(ReadBigEndian(bytes)));
  return Datum::Int(timestamp);
}

template <bool zoned>
SqlResult<Datum> ReceiveTime(const Type&, std::string_view bytes, const IoContext&) {
  SQL_RETURN_IF_ERROR(CheckBinaryLength(bytes, zoned ? 12 : 8));
  const int64_t time = ReadBigEndian(bytes.substr(0, 8));
  if (time < 0 || time > kMicrosPerDay) return SqlStatus("22008", "time out of range");
  if (!zoned) return Datum::Int(time);
  const int64_t west = ReadBigEndian(bytes.substr(8));
  if (std::abs(west) / 3600 > 15) return SqlStatus("22009", "time zone displacement out of range");
  return ZonedTimeDatum({time, static_cast<int32_t>(-west)});
}

SqlResult<Datum> ReceiveInterval(const Type&, std::string_view bytes, const IoContext&) {
  SQL_RETURN_IF_ERROR(CheckBinaryLength(bytes, 16));
  return IntervalDatum({ReadBigEndian(bytes.substr(0, 8)),
                        static_cast<int32_t>(ReadBigEndian(bytes.substr(8, 4))),
                        static_cast<int32_t>(ReadBigEndian(bytes.substr(12)))});
}

template <int bytes>
SqlStatus SendCount(const Type&, const Datum& value, std::string* out, const IoContext&) {
  AppendBigEndian(value.int_value(), bytes, out);
  return {};
}

SqlStatus SendZonedTime(const Type&, const Datum& value, std::string* out, const IoContext&) {
  const ZonedTime time = ToZonedTime(value);
  AppendBigEndian(time.time, 8, out);
  AppendBigEndian(-time.offset, 4, out);
  return {};
}

SqlStatus SendInterval(const Type&, const Datum& value, std::string* out, const IoContext&) {
  const Interval interval = ToInterval(value);
  AppendBigEndian(interval.micros, 8, out);
  AppendBigEndian(interval.days, 4, out);
  AppendBigEndian(interval.months, 4, out);
  return {};
}

// ---- type modifiers

// Inserts the precision after the first word: "time(3) with time zone".
std::string NameWithPrecision(const TypeInfo& info, int32_t precision) {
  std::string name(info.sql_name);
  return name.insert(std::min(name.find(' '), name.size()), "(" + std::to_string(precision) + ")");
}

SqlResult<int32_t> MakePrecision(const TypeInfo& info, std::span<const int32_t> modifiers) {
  if (modifiers.size() != 1) return SqlStatus("22023", "invalid type modifier");
  if (modifiers[0] >= 0) return std::min(modifiers[0], kPrecisionMax);
  std::string name = NameWithPrecision(info, modifiers[0]);
  name.resize(std::min(name.find(" without"), name.size()));
  return SqlStatus("22023", ascii::Upper(name) + " precision must not be negative");
}

SqlResult<int32_t> MakeIntervalRange(const TypeInfo& info, std::span<const int32_t> modifiers) {
  if (modifiers.size() > 2 || IntervalRangeName(modifiers[0]) == nullptr) {
    return SqlStatus("22023", "invalid INTERVAL type modifier");
  }
  int32_t precision = kFullIntervalPrecision;
  if (modifiers.size() == 2) {
    SQL_ASSIGN_OR_RETURN(precision, MakePrecision(info, modifiers.subspan(1)));
  } else if (modifiers[0] == kAllIntervalFields) {
    return -1;
  }
  return modifiers[0] << 16 | precision;
}

std::string NameWithIntervalRange(const TypeInfo&, int32_t typmod) {
  const char* range = IntervalRangeName(TypmodFields(typmod));
  const int32_t precision = TypmodSecondsPrecision(typmod);
  std::string name = std::string("interval") + (range != nullptr ? range : "");
  if (precision != kFullIntervalPrecision) name += "(" + std::to_string(precision) + ")";
  return name;
}

SqlResult<Datum> FitPrecision(const Type& type, Datum value, bool) {
  if (value.kind() == DatumKind::kString) {
    const ZonedTime time = ToZonedTime(value);
    return ZonedTimeDatum({RoundToPrecision(time.time, type.typmod), time.offset});
  }
  if (IsInfinite(value.int_value())) return value;
  SQL_ASSIGN_OR_RETURN(const int64_t rounded,
                       FiniteTimestamp(RoundToPrecision(value.int_value(), type.typmod)));
  return Datum::Int(rounded);
}

// Drops the fields below the last one of the range; those above the first one stay.
SqlResult<Datum> FitIntervalRange(const Type& type, Datum value, bool) {
  Interval v = ToInterval(value);
  const int32_t fields = TypmodFields(type.typmod);
  if (fields == 0 || (fields & kSecondField) != 0) {
    const int64_t rest = v.micros % kMicrosPerSecond;
    const int64_t change = RoundToPrecision(rest, TypmodSecondsPrecision(type.typmod)) - rest;
    if (__builtin_add_overflow(v.micros, change, &v.micros)) return IntervalOutOfRange();
  } else if ((fields & (kMinuteField | kHourField)) != 0) {
    v.micros -= v.micros % ((fields & kMinuteField) != 0 ? kMicrosPerMinute : kMicrosPerHour);
  } else {
    v.micros = 0;
    if ((fields & kDayField) == 0) v.days = 0;
    if (fields == kYearField) v.months -= v.months % 12;
  }
  value = IntervalDatum(v);
  return value;
}

// Adds a type that is held as a count of microseconds, which callers adjust for the others.
TypeInfo& AddTemporal(TypeBuilder* builder, TypeOid type, TypeOid array, std::string_view name,
                      std::string_view sql_name) {
  TypeInfo& info = builder->Add(type, array, name, sql_name);
  info.category = TypeCategory::kDateTime;
  info.kind = DatumKind::kInt;
  info.length = 8;
  info.align = 'd';
  info.by_value = type != oid::kTimetz && type != oid::kInterval;
  info.compare = CompareByKind;
  info.send = SendCount<8>;
  if (type != oid::kDate) {
    info.make_typmod = MakePrecision;
    info.format_typmod = NameWithPrecision;
    info.apply_typmod = FitPrecision;
  }
  return info;
}

template <bool zoned>
void DefineTimestamp(TypeInfo& info) {
  info.preferred = zoned;
  info.input = ReadTimestamp<zoned>;
  info.output = WriteTimestamp<zoned>;
  info.receive = ReceiveTimestamp;
  info.input_is_stable = DependsOnSession<true, zoned>;
}

template <bool zoned>
void DefineTime(TypeInfo& info) {
  info.input = ReadTime<zoned>;
  info.output = zoned ? WriteZonedTime : WriteTime;
  info.receive = ReceiveTime<zoned>;
  info.input_is_stable = DependsOnSession<false, zoned>;
  if (zoned) {
    info.kind = DatumKind::kString;
    info.length = 12;
    info.send = SendZonedTime;
  }
}

void DefineDate(TypeInfo& info) {
  info.length = 4;
  info.align = 'i';
  info.input = ReadDate;
  info.output = WriteDate;
  info.receive = ReceiveDate;
  info.send = SendCount<4>;
  info.input_is_stable = DependsOnSession<true, false>;
}

void DefineInterval(TypeInfo& info) {
  info.category = TypeCategory::kTimespan;
  info.preferred = true;
  info.kind = DatumKind::kInterval;
  info.length = 16;
  info.input = ReadInterval;
  info.output = WriteInterval;
  info.receive = ReceiveInterval;
  info.send = SendInterval;
  info.input_is_stable = DependsOnIntervalStyle;
  info.make_typmod = MakeIntervalRange;
  info.format_typmod = NameWithIntervalRange;
  info.apply_typmod = FitIntervalRange;
}

void AddTemporalTypes(TypeBuilder* b) {
  DefineDate(AddTemporal(b, oid::kDate, oid::kDateArray, "date", "date"));
  DefineTime<false>(AddTemporal(b, oid::kTime, oid::kTimeArray, "time", "time without time zone"));
  DefineTime<true>(
      AddTemporal(b, oid::kTimetz, oid::kTimetzArray, "timetz", "time with time zone"));
  DefineTimestamp<false>(AddTemporal(b, oid::kTimestamp, oid::kTimestampArray, "timestamp",
                                     "timestamp without time zone"));
  DefineTimestamp<true>(AddTemporal(b, oid::kTimestamptz, oid::kTimestamptzArray, "timestamptz",
                                    "timestamp with time zone"));
  DefineInterval(AddTemporal(b, oid::kInterval, oid::kIntervalArray, "interval", "interval"));
}

}  // namespace
}  // namespace borealis::sql::datetime

namespace borealis::sql {

void RegisterDateTimeTypes(TypeBuilder* builder) {
  datetime::AddTemporalTypes(builder);
}

}  // namespace borealis::sql
