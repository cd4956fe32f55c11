// Functions that make date/time values from the clock or from numbers.
#include <cmath>
#include <cstdio>

#include "common/sql/datetime/bodies.h"
#include "common/sql/datetime/template.h"
#include "common/sql/datetime/tokens.h"
#include "common/sql/text/ascii.h"

namespace borealis::sql::datetime {
namespace {

template <int64_t (SessionContext::*clock)()>
SqlStatus ReadClock(CallInfo& call, const Datum*, size_t, Datum* out) {
  SQL_SESSION_OR_RETURN(session);
  return Yield((session->*clock)(), out);
}

SqlStatus TimeOfDayText(CallInfo& call, const Datum*, size_t, Datum* out) {
  SQL_SESSION_OR_RETURN(session);
  SQL_ASSIGN_OR_RETURN(const std::string text,
                       FormatByTemplate(session->ClockTimestamp(), &SessionZone(call.context),
                                        "Dy Mon DD HH24:MI:SS.US YYYY TZ"));
  *out = Datum::String(text);
  return {};
}

std::string ShowGeneral(const char* format, double value) {
  char text[32];
  std::snprintf(text, sizeof(text), format, value);
  return text;
}

// Takes year, month and day. Negative years are BC.
SqlResult<int64_t> DateOfArguments(const Datum* a) {
  const int64_t given_year = a[0].int_value(), month = a[1].int_value(), day = a[2].int_value();
  const int64_t year = given_year < 0 ? given_year + 1 : given_year;
  const auto error = [&](const char* what) {
    std::string message = what + std::to_string(year) + "-";
    AppendPadded(month, month < 0 ? 1 : 2, &message);
    message += '-';
    AppendPadded(day, day < 0 ? 1 : 2, &message);
    return SqlStatus("22008", message);
  };
  if (given_year == 0 || month < 1 || month > 12 || day < 1 ||
      day > MonthLength(year, static_cast<int>(month))) {
    return error("date field value out of range: ");
  }
  const int64_t date = DaysFromCivil(year, static_cast<int>(month), static_cast<int>(day));
  if (date < kDateMin || date > kDateMax) return error("date out of range: ");
  return date;
}

// Takes hour, minute and seconds.
SqlResult<int64_t> TimeOfArguments(const Datum* a) {
  const int64_t hour = a[0].int_value(), minute = a[1].int_value();
  const double micros = std::rint(a[2].double_value() * 1e6);
  if (hour >= 0 && hour <= 24 && minute >= 0 && minute < 60 && micros >= 0 && micros <= 60e6) {
    const int64_t time =
        hour * kMicrosPerHour + minute * kMicrosPerMinute + static_cast<int64_t>(micros);
    if (time <= kMicrosPerDay) return time;
  }
  std::string message = "time field value out of range: " + std::to_string(hour) + ":";
  AppendPadded(minute, minute < 0 ? 1 : 2, &message);
  return SqlStatus("22008", message + ShowGeneral(":%02g", a[2].double_value()));
}

// Unlike AT TIME ZONE, make_timestamptz() reads "+02" as ISO 8601 does: east of Greenwich.
SqlResult<int32_t> OffsetOfZoneText(std::string_view zone, int64_t local) {
  const std::string quoted = "\"" + std::string(zone) + "\"";
  if (!zone.empty() && ascii::IsDigit(zone[0])) {
    return SqlStatus("22023", "invalid input syntax for type numeric time zone: " + quoted)
        .WithHint("Numeric time zones must have \"-\" or \"+\" as first character.");
  }
  int32_t offset = 0;
  const Fault fault = ParseOffset(zone, &offset);
  if (fault == Fault::kNone) return offset;
  if (fault == Fault::kOffsetRange) {
    return SqlStatus("22023", "numeric time zone " + quoted + " out of range");
  }
  SQL_ASSIGN_OR_RETURN(const NamedZone named, NamedZone::Find(zone));
  return named.OffsetOfLocal(FloorDiv(local, kMicrosPerSecond));
}

SqlStatus TimestampOfArguments(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_ASSIGN_OR_RETURN(const int64_t date, DateOfArguments(a));
  SQL_ASSIGN_OR_RETURN(const int64_t time, TimeOfArguments(a + 3));
  SQL_ASSIGN_OR_RETURN(const int64_t local,
                       FiniteTimestamp(static_cast<__int128>(date) * kMicrosPerDay + time));
  if (n == 6) return Yield(ToInstant(local, ZoneFor(call.function.result, call.context)), out);
  SQL_ASSIGN_OR_RETURN(const int32_t offset, OffsetOfZoneText(a[6].string_value(), local));
  return Yield(FiniteTimestamp(local - offset * kMicrosPerSecond), out);
}

SqlStatus IntervalOfArguments(CallInfo&, const Datum* a, size_t, Datum* out) {
  const double micros = std::rint(a[6].double_value() * 1e6);
  if (!(std::fabs(micros) < 0x1p63)) return IntervalOutOfRange();
  const __int128 minutes = a[4].int_value() * 60 + a[5].int_value();
  return Yield(MakeInterval(minutes * kMicrosPerMinute + static_cast<int64_t>(micros),
                            a[2].int_value() * 7 + a[3].int_value(),
                            a[0].int_value() * 12 + a[1].int_value()),
               out);
}

SqlStatus TimestampOfUnixSeconds(CallInfo&, const Datum* a, size_t, Datum* out) {
  const double seconds = a[0].double_value();
  if (std::isnan(seconds)) return SqlStatus("22008", "timestamp cannot be NaN");
  if (std::isinf(seconds)) {
    return Yield(seconds > 0 ? kTimestampInfinity : kTimestampMinusInfinity, out);
  }
  const double micros = std::rint((seconds - kUnixEpochSeconds) * 1e6);
  if (micros < static_cast<double>(kTimestampMin) || micros >= static_cast<double>(kTimestampMax)) {
    return SqlStatus("22008", "timestamp out of range: " + ShowGeneral("\"%g\"", seconds));
  }
  return Yield(static_cast<int64_t>(micros), out);
}

void AddConstructors(RegistryBuilder* b) {
  constexpr TypeOid kInt = oid::kInt4, kInstant = oid::kTimestamptz;
  b->Stable("now", {}, kInstant, ReadClock<&SessionContext::TransactionTimestamp>);
  b->Stable("transaction_timestamp", {}, kInstant,
            ReadClock<&SessionContext::TransactionTimestamp>);
  b->Stable("statement_timestamp", {}, kInstant, ReadClock<&SessionContext::StatementTimestamp>);
  b->Volatile("clock_timestamp", {}, kInstant, ReadClock<&SessionContext::ClockTimestamp>);
  b->Volatile("timeofday", {}, oid::kText, TimeOfDayText);

  b->Add("to_timestamp", {oid::kFloat8}, kInstant, TimestampOfUnixSeconds);
  b->Add(
       "make_date", {kInt, kInt, kInt}, oid::kDate,
       SQL_BODY { return Yield(DateOfArguments(a), out); })
      .arg_names = {"year", "month", "day"};
  b->Add(
       "make_time", {kInt, kInt, oid::kFloat8}, oid::kTime,
       SQL_BODY { return Yield(TimeOfArguments(a), out); })
      .arg_names = {"hour", "min", "sec"};

  std::vector<TypeOid> args = {kInt, kInt, kInt, kInt, kInt, oid::kFloat8};
  std::vector<std::string_view> names = {"year", "month", "mday", "hour", "min", "sec"};
  b->Add("make_timestamp", args, oid::kTimestamp, TimestampOfArguments).arg_names = names;
  b->Stable("make_timestamptz", args, kInstant, TimestampOfArguments).arg_names = names;
  args.push_back(oid::kText);
  names.emplace_back("timezone");
  b->Stable("make_timestamptz", args, kInstant, TimestampOfArguments).arg_names = names;

  Function& interval = b->Add("make_interval", {kInt, kInt, kInt, kInt, kInt, kInt, oid::kFloat8},
                              oid::kInterval, IntervalOfArguments);
  interval.arg_names = {"years", "months", "weeks", "days", "hours", "mins", "secs"};
  interval.default_values.assign(7, "0");
}

}  // namespace
}  // namespace borealis::sql::datetime

namespace borealis::sql {

void RegisterDateTimeConstructors(RegistryBuilder* builder) {
  datetime::AddConstructors(builder);
}

}  // namespace borealis::sql
