// Fields of dates, times and intervals: extract(), date_part(), date_trunc() and date_bin().
#include "common/sql/datetime/bodies.h"
#include "common/sql/datetime/tokens.h"
#include "common/sql/text/ascii.h"

namespace borealis::sql::datetime {
namespace {

// The number whole + part / 10^scale, which extract() returns exactly.
struct FieldValue {
  int64_t whole = 0;
  int64_t part = 0;
  int scale = 0;
};
// Empty if the type has no such field.
using MaybeField = std::optional<FieldValue>;

SqlStatus UnitError(bool known, std::string_view name, TypeOid type) {
  return SqlStatus(known ? "0A000" : "22023", "unit \"" + ascii::Lower(name) + "\" not " +
                                                  (known ? "supported" : "recognized") +
                                                  " for type " + FormatType(type));
}

SqlResult<Unit> FieldNamed(std::string_view name, TypeOid type) {
  const std::string word = ascii::Lower(name);
  if (const std::optional<Unit> unit = FindUnit(word)) return *unit;
  const Keyword keyword = FindKeyword(word).value_or(Keyword());
  if (keyword.kind == Keyword::Kind::kLabel) return static_cast<Unit>(keyword.value);
  if (keyword.kind == Keyword::Kind::kEpoch) return Unit::kEpoch;
  const bool dated = type == oid::kDate || type == oid::kTimestamp || type == oid::kTimestamptz;
  const bool reserved =
      keyword.kind >= Keyword::Kind::kNow && keyword.kind <= Keyword::Kind::kInfinity;
  return UnitError(dated && reserved, name, type);
}

MaybeField ClockField(Unit unit, int64_t micros) {
  const int64_t seconds = micros / kMicrosPerSecond % 60, fraction = micros % kMicrosPerSecond;
  if (unit == Unit::kMicrosecond) return FieldValue{micros % kMicrosPerMinute};
  if (unit == Unit::kMillisecond) return FieldValue{seconds * 1000, fraction, 3};
  if (unit == Unit::kSecond) return FieldValue{seconds, fraction, 6};
  if (unit == Unit::kMinute) return FieldValue{micros / kMicrosPerMinute % 60};
  if (unit == Unit::kHour) return FieldValue{micros / kMicrosPerHour};
  return std::nullopt;
}

MaybeField ZoneField(Unit unit, int64_t offset) {
  if (unit == Unit::kZone) return FieldValue{offset};
  if (unit == Unit::kZoneHour) return FieldValue{offset / 3600};
  if (unit == Unit::kZoneMinute) return FieldValue{offset / 60 % 60};
  return std::nullopt;
}

MaybeField DateField(Unit unit, int64_t date) {
  const CivilTime civil = CivilOfDate(date);
  // Years, centuries and millennia count from 1 in both directions; there is no 0.
  const auto ordinal = [](int64_t year, int64_t size) {
    return FieldValue{FloorDiv(year - 1, size) + (year > 0 ? 1 : 0)};
  };
  switch (unit) {
    case Unit::kDay:
      return FieldValue{civil.day};
    case Unit::kWeek:
      return FieldValue{IsoWeekDateOf(date).week};
    case Unit::kMonth:
      return FieldValue{civil.month};
    case Unit::kQuarter:
      return FieldValue{(civil.month + 2) / 3};
    case Unit::kYear:
      return ordinal(civil.year, 1);
    case Unit::kIsoYear:
      return ordinal(IsoWeekDateOf(date).year, 1);
    case Unit::kDecade:
      return FieldValue{FloorDiv(civil.year, 10)};
    case Unit::kCentury:
      return ordinal(civil.year, 100);
    case Unit::kMillennium:
      return ordinal(civil.year, 1000);
    case Unit::kDayOfWeek:
      return FieldValue{Weekday(date)};
    case Unit::kIsoDayOfWeek:
      return FieldValue{(Weekday(date) + 6) % 7 + 1};
    case Unit::kDayOfYear:
      return FieldValue{date - DaysFromCivil(civil.year, 1, 1) + 1};
    case Unit::kJulian:
      return FieldValue{date + kJulianDayOfEpoch};
    case Unit::kEpoch:
      return FieldValue{date * kSecondsPerDay + kUnixEpochSeconds};
    default:
      return std::nullopt;
  }
}

MaybeField IntervalFieldOf(Unit unit, const Interval& v) {
  const int64_t years = v.months / 12, months = v.months % 12;
  if (unit == Unit::kDay) return FieldValue{v.days};
  if (unit == Unit::kMonth) return FieldValue{months};
  if (unit == Unit::kQuarter) return FieldValue{months / 3 + 1};
  if (unit == Unit::kYear) return FieldValue{years};
  if (unit == Unit::kDecade) return FieldValue{years / 10};
  if (unit == Unit::kCentury) return FieldValue{years / 100};
  if (unit == Unit::kMillennium) return FieldValue{years / 1000};
  if (unit != Unit::kEpoch) return ClockField(unit, v.micros);
  const int64_t quarter_days = years * 1461 + (months * kDaysPerMonth + v.days) * 4;
  return FieldValue{quarter_days * (kSecondsPerDay / 4), v.micros, 6};
}

MaybeField TimeField(Unit unit, TypeOid type, const Datum& value) {
  const bool zoned = type == oid::kTimetz;
  const ZonedTime time = zoned ? ToZonedTime(value) : ZonedTime{value.int_value(), 0};
  if (unit == Unit::kEpoch) return FieldValue{-time.offset, time.time, 6};
  return zoned && unit > Unit::kHour ? ZoneField(unit, time.offset) : ClockField(unit, time.time);
}

MaybeField TimestampField(Unit unit, bool zoned, int64_t value, int64_t offset) {
  if (unit == Unit::kEpoch) {
    if (value > INT64_MAX - kPostgresEpochMicros) return FieldValue{kUnixEpochSeconds, value, 6};
    return FieldValue{0, value + kPostgresEpochMicros, 6};
  }
  if (unit <= Unit::kHour) return ClockField(unit, FloorMod(value + offset, kMicrosPerDay));
  const MaybeField of_zone = ZoneField(unit, offset / kMicrosPerSecond);
  return zoned && of_zone ? of_zone : DateField(unit, FloorDiv(value + offset, kMicrosPerDay));
}

SqlStatus YieldField(const FieldValue& value, bool exact, Datum* out) {
  if (!exact) {
    *out = Datum::Double(static_cast<double>(value.whole) +
                         static_cast<double>(value.part) / (value.scale == 3 ? 1e3 : 1e6));
    return {};
  }
  SQL_ASSIGN_OR_RETURN(
      const Numeric sum,
      Numeric::Add(Numeric::FromInt(value.whole), Numeric::FromScaled(value.part, value.scale)));
  *out = Datum::Of(sum);
  return {};
}

SqlStatus YieldJulianDay(int64_t local, bool exact, Datum* out) {
  const int64_t day = FloorDiv(local, kMicrosPerDay) + kJulianDayOfEpoch;
  const int64_t time = FloorMod(local, kMicrosPerDay);
  if (!exact) {
    *out = Datum::Double(static_cast<double>(day) + static_cast<double>(time) / 1e6 / 86400);
    return {};
  }
  SQL_ASSIGN_OR_RETURN(const Numeric part,
                       Numeric::Divide(Numeric::FromInt(time), Numeric::FromInt(kMicrosPerDay)));
  SQL_ASSIGN_OR_RETURN(const Numeric sum, Numeric::Add(Numeric::FromInt(day), part));
  *out = Datum::Of(sum);
  return {};
}

// Fields that grow with time are infinite too; those that cycle are null.
Datum FieldOfInfinity(Unit unit, bool positive, bool exact) {
  if (unit < Unit::kIsoYear && (unit < Unit::kYear || unit > Unit::kMillennium)) return {};
  const Numeric infinity =
      Numeric::Of(positive ? Numeric::Special::kInfinity : Numeric::Special::kMinusInfinity);
  return exact ? Datum::Of(infinity) : Datum::Double(infinity.ToDouble());
}

SqlStatus ExtractField(CallInfo& call, const Datum* a, size_t, Datum* out) {
  const bool exact = call.function.result == oid::kNumeric;
  TypeOid type = call.function.args[1];
  Datum value = a[1];
  if (type == oid::kDate && !exact) {  // date_part() takes a date for its midnight
    SQL_RETURN_IF_ERROR(Yield(DateToTimestamp(value.int_value()), &value));
    type = oid::kTimestamp;
  }
  SQL_ASSIGN_OR_RETURN(const Unit unit, FieldNamed(a[0].string_value(), type));
  MaybeField field;
  if (type == oid::kInterval) {
    field = IntervalFieldOf(unit, ToInterval(value));
  } else if (type == oid::kTime || type == oid::kTimetz) {
    field = TimeField(unit, type, value);
  } else {
    const int64_t count = value.int_value();
    if (type == oid::kDate) field = DateField(unit, count);
    if (type == oid::kDate ? field && IsInfiniteDate(count) : IsInfinite(count)) {
      *out = FieldOfInfinity(unit, count > 0, exact);
      return {};
    }
    if (type != oid::kDate) {
      const int64_t offset = OffsetMicros(ZoneFor(type, call.context), count);
      if (unit == Unit::kJulian) return YieldJulianDay(count + offset, exact, out);
      field = TimestampField(unit, type == oid::kTimestamptz, count, offset);
    }
  }
  if (!field) return UnitError(true, a[0].string_value(), type);
  return YieldField(*field, exact, out);
}

SqlResult<Unit> TruncationUnit(std::string_view name, TypeOid type) {
  const std::optional<Unit> unit = FindUnit(ascii::Lower(name));
  if (!unit || *unit > Unit::kMillennium) return UnitError(unit.has_value(), name, type);
  return *unit;
}

// Both require a unit of their kind.
int64_t MicrosInUnit(Unit unit) {
  static constexpr int64_t kMicros[] = {1, 1000, kMicrosPerSecond, kMicrosPerMinute,
                                        kMicrosPerHour};
  return kMicros[static_cast<int>(unit)];
}
int MonthsInUnit(Unit unit) {
  static constexpr int kMonths[] = {1, 3, 12, 120, 1200, 12000};
  return kMonths[static_cast<int>(unit) - static_cast<int>(Unit::kMonth)];
}

int64_t TruncateDate(int64_t date, Unit unit) {
  if (unit == Unit::kDay) return date;
  if (unit == Unit::kWeek) return date - (Weekday(date) + 6) % 7;
  const CivilTime civil = CivilOfDate(date);
  int64_t month = civil.year * 12 + civil.month - 1;
  // Decades begin in years that end in 0, centuries and millennia a year later.
  month -= FloorMod(month - (unit >= Unit::kCentury ? 12 : 0), MonthsInUnit(unit));
  return DaysFromCivil(FloorDiv(month, 12), static_cast<int>(FloorMod(month, 12)) + 1, 1);
}

SqlStatus TruncateTimestamp(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const TypeOid type = call.function.result;
  const int64_t value = a[1].int_value();
  if (IsInfinite(value)) return Yield(value, out);
  NamedZone named;
  if (n == 3) {
    SQL_ASSIGN_OR_RETURN(named, NamedZone::Find(a[2].string_value()));
  }
  const TimeZone& zone = n == 3 ? named.zone() : ZoneFor(type, call.context);
  SQL_ASSIGN_OR_RETURN(const Unit unit, TruncationUnit(a[0].string_value(), type));
  const int64_t local = value + OffsetMicros(zone, value);
  // Units below a day keep the offset, so that both passes of a repeated hour stay distinct.
  if (unit <= Unit::kHour) {
    return Yield(FiniteTimestamp(value - FloorMod(local, MicrosInUnit(unit))), out);
  }
  const int64_t midnight = TruncateDate(FloorDiv(local, kMicrosPerDay), unit) * kMicrosPerDay;
  return Yield(ToInstant(midnight, zone), out);
}

SqlStatus TruncateInterval(CallInfo&, const Datum* a, size_t, Datum* out) {
  SQL_ASSIGN_OR_RETURN(const Unit unit, TruncationUnit(a[0].string_value(), oid::kInterval));
  if (unit == Unit::kWeek) {
    return UnitError(true, a[0].string_value(), oid::kInterval)
        .WithDetail("Months usually have fractional weeks.");
  }
  Interval v = ToInterval(a[1]);
  v.micros = unit <= Unit::kHour ? v.micros - v.micros % MicrosInUnit(unit) : 0;
  if (unit >= Unit::kMonth) v = {0, 0, v.months - v.months % MonthsInUnit(unit)};
  return Yield(v, out);
}

SqlStatus BinTimestamp(CallInfo&, const Datum* a, size_t, Datum* out) {
  const Interval stride = ToInterval(a[0]);
  const int64_t value = a[1].int_value(), origin = a[2].int_value();
  if (IsInfinite(value)) return Yield(value, out);
  if (IsInfinite(origin)) return SqlStatus("22008", "origin out of range");
  if (stride.months != 0) {
    return SqlStatus("0A000",
                     "timestamps cannot be binned into intervals containing months or years");
  }
  int64_t size = 0, distance = 0;
  if (__builtin_mul_overflow(stride.days, kMicrosPerDay, &size) ||
      __builtin_add_overflow(size, stride.micros, &size)) {
    return IntervalOutOfRange();
  }
  if (size <= 0) return SqlStatus("22008", "stride must be greater than zero");
  if (__builtin_sub_overflow(value, origin, &distance)) return IntervalOutOfRange();
  return Yield(FiniteTimestamp(static_cast<__int128>(value) - FloorMod(distance, size)), out);
}

SqlStatus IsFiniteValue(CallInfo& call, const Datum* a, size_t, Datum* out) {
  const TypeOid type = call.function.args[0];
  const auto infinite = type == oid::kDate ? IsInfiniteDate : IsInfinite;
  *out = Datum::Bool(type == oid::kInterval || !infinite(a[0].int_value()));
  return {};
}

void AddFieldFunctions(RegistryBuilder* b) {
  for (TypeOid type :
       {oid::kDate, oid::kTime, oid::kTimetz, oid::kTimestamp, oid::kTimestamptz, oid::kInterval}) {
    const Volatility volatility = VolatilityFor(type);
    b->Add("extract", {oid::kText, type}, oid::kNumeric, ExtractField).volatility = volatility;
    b->Add("date_part", {oid::kText, type}, oid::kFloat8, ExtractField).volatility = volatility;
    if (type != oid::kTime && type != oid::kTimetz) {
      b->Add("isfinite", {type}, oid::kBool, IsFiniteValue);
    }
  }
  for (TypeOid type : {oid::kTimestamp, oid::kTimestamptz}) {
    b->Add("date_trunc", {oid::kText, type}, type, TruncateTimestamp).volatility =
        VolatilityFor(type);
    b->Add("date_bin", {oid::kInterval, type, type}, type, BinTimestamp);
  }
  b->Add("date_trunc", {oid::kText, oid::kTimestamptz, oid::kText}, oid::kTimestamptz,
         TruncateTimestamp);
  b->Add("date_trunc", {oid::kText, oid::kInterval}, oid::kInterval, TruncateInterval);
}

}  // namespace
}  // namespace borealis::sql::datetime

namespace borealis::sql {

void RegisterDateTimeFields(RegistryBuilder* builder) {
  datetime::AddFieldFunctions(builder);
}

}  // namespace borealis::sql
