// Casts and comparisons between the date/time types, and AT TIME ZONE.
#include <functional>

#include "common/sql/datetime/bodies.h"

namespace borealis::sql::datetime {
namespace {

SqlStatus CastDateToTimestamp(CallInfo& call, const Datum* a, size_t, Datum* out) {
  return Yield(DateToInstant(a[0].int_value(), ZoneFor(call.function.result, call.context)), out);
}

// Casts a timestamp or timestamptz to date, time or timetz.
SqlStatus CastTimestampToPart(CallInfo& call, const Datum* a, size_t, Datum* out) {
  const int64_t value = a[0].int_value();
  const TypeOid target = call.function.result;
  if (IsInfinite(value)) {
    if (target == oid::kDate) *out = Datum::Int(value > 0 ? INT32_MAX : INT32_MIN);
    return {};
  }
  const int64_t offset = OffsetMicros(ZoneFor(call.function.args[0], call.context), value);
  if (target == oid::kDate) return Yield(FloorDiv(value + offset, kMicrosPerDay), out);
  const int64_t time = FloorMod(value + offset, kMicrosPerDay);
  if (target == oid::kTime) return Yield(time, out);
  return Yield(ZonedTime{time, static_cast<int32_t>(offset / kMicrosPerSecond)}, out);
}

void AddTemporalCasts(RegistryBuilder* b) {
  constexpr CastContext kImplicit = CastContext::kImplicit, kAssignment = CastContext::kAssignment;
  for (TypeOid type : {oid::kTimestamp, oid::kTimestamptz}) {
    const Volatility volatility = VolatilityFor(type);
    b->AddCast(oid::kDate, type, kImplicit, CastDateToTimestamp).volatility = volatility;
    b->AddCast(type, oid::kDate, kAssignment, CastTimestampToPart).volatility = volatility;
    b->AddCast(type, oid::kTime, kAssignment, CastTimestampToPart).volatility = volatility;
  }
  const auto stable = [&](TypeOid from, TypeOid to, CastContext context, FunctionBody body) {
    b->AddCast(from, to, context, body).volatility = Volatility::kStable;
  };
  stable(oid::kTimestamptz, oid::kTimetz, kAssignment, CastTimestampToPart);
  stable(
      oid::kTimestamp, oid::kTimestamptz, kImplicit,
      SQL_BODY { return Yield(ToInstant(a[0].int_value(), SessionZone(call.context)), out); });
  stable(
      oid::kTimestamptz, oid::kTimestamp, kAssignment,
      SQL_BODY { return Yield(ToLocal(a[0].int_value(), SessionZone(call.context)), out); });
  stable(
      oid::kTime, oid::kTimetz, kImplicit,
      SQL_BODY { return Yield(InSessionZone(a[0].int_value(), call.context), out); });
  b->AddCast(
      oid::kTimetz, oid::kTime, kAssignment,
      SQL_BODY { return Yield(ToZonedTime(a[0]).time, out); });
  b->AddCast(
      oid::kTime, oid::kInterval, kImplicit,
      SQL_BODY { return Yield(MakeInterval(a[0].int_value(), 0, 0), out); });
  b->AddCast(
      oid::kInterval, oid::kTime, kAssignment,
      SQL_BODY { return Yield(FloorMod(ToInterval(a[0]).micros, kMicrosPerDay), out); });
}

// Places an operand on an axis that is wide enough for every date, so that none is out of range.
__int128 ComparableOperand(const CallInfo& call, const Datum* a, size_t index) {
  const TypeOid type = call.function.args[index];
  const int64_t value = a[index].int_value();
  const bool date = type == oid::kDate;
  if (date ? IsInfiniteDate(value) : IsInfinite(value)) {
    return (static_cast<__int128>(1) << 100) * (value > 0 ? 1 : -1);
  }
  const __int128 micros = static_cast<__int128>(value) * (date ? kMicrosPerDay : 1);
  const int64_t seconds = date ? value * kSecondsPerDay : FloorDiv(value, kMicrosPerSecond);
  const TimeZone& zone = ZoneFor(call.function.args[1 - index], call.context);
  const int64_t offset = zone.OffsetOfLocal(seconds) * kMicrosPerSecond;
  return micros - offset;
}

template <typename Holds>
SqlStatus CompareAcrossTypes(CallInfo& call, const Datum* a, size_t, Datum* out) {
  *out = Datum::Bool(Holds()(ComparableOperand(call, a, 0), ComparableOperand(call, a, 1)));
  return {};
}

void AddCrossTypeComparisons(RegistryBuilder* b, TypeOid left, TypeOid right) {
  const bool zoned = left == oid::kTimestamptz || right == oid::kTimestamptz;
  const auto add = [&](const char* op, const char* infix, FunctionBody body) {
    const std::string name =
        std::string(FindType(left)->name) + infix + std::string(FindType(right)->name);
    b->Op(op, b->Intern(name), {left, right}, oid::kBool, body).volatility =
        zoned ? Volatility::kStable : Volatility::kImmutable;
  };
  add("=", "_eq_", CompareAcrossTypes<std::equal_to<>>);
  add("<>", "_ne_", CompareAcrossTypes<std::not_equal_to<>>);
  add("<", "_lt_", CompareAcrossTypes<std::less<>>);
  add("<=", "_le_", CompareAcrossTypes<std::less_equal<>>);
  add(">", "_gt_", CompareAcrossTypes<std::greater<>>);
  add(">=", "_ge_", CompareAcrossTypes<std::greater_equal<>>);
}

// Returns the offset that the first argument of timezone(), a name or an interval, has at a time.
SqlResult<int64_t> OffsetOfArgument(const CallInfo& call, const Datum& zone, int64_t micros,
                                    bool local) {
  if (call.function.args[0] == oid::kText) {
    SQL_ASSIGN_OR_RETURN(const NamedZone named, NamedZone::Find(zone.string_value()));
    const int64_t seconds = FloorDiv(micros, kMicrosPerSecond);
    return local ? named.OffsetOfLocal(seconds) : named.OffsetAt(seconds);
  }
  const Interval interval = ToInterval(zone);
  if (interval.months == 0 && interval.days == 0) return interval.micros / kMicrosPerSecond;
  return SqlStatus("22023", "interval time zone \"" +
                                ToText({oid::kInterval, -1}, zone, IoOf(call.context)) +
                                "\" must not include months or days");
}

SqlStatus TimestampAtZone(CallInfo& call, const Datum* a, size_t, Datum* out) {
  const int64_t value = a[1].int_value();
  if (IsInfinite(value)) return Yield(value, out);
  const bool local = call.function.args[1] == oid::kTimestamp;
  SQL_ASSIGN_OR_RETURN(const int64_t offset, OffsetOfArgument(call, a[0], value, local));
  const __int128 shift = static_cast<__int128>(local ? -offset : offset) * kMicrosPerSecond;
  return Yield(FiniteTimestamp(value + shift), out);
}

SqlStatus TimeAtZone(CallInfo& call, const Datum* a, size_t, Datum* out) {
  SQL_ASSIGN_OR_RETURN(const int64_t offset,
                       OffsetOfArgument(call, a[0], TransactionStart(call.context), false));
  if (std::abs(offset) > 366 * kSecondsPerDay) {
    return SqlStatus("22009", "time zone displacement out of range");
  }
  const int64_t time = FloorMod(ToZonedTime(a[1]).utc() + offset * kMicrosPerSecond, kMicrosPerDay);
  return Yield(ZonedTime{time, static_cast<int32_t>(offset)}, out);
}

}  // namespace
}  // namespace borealis::sql::datetime

namespace borealis::sql {

void RegisterDateTimeCasts(RegistryBuilder* b) {
  datetime::AddTemporalCasts(b);
  for (TypeOid left : {oid::kDate, oid::kTimestamp, oid::kTimestamptz}) {
    for (TypeOid right : {oid::kDate, oid::kTimestamp, oid::kTimestamptz}) {
      if (left != right) datetime::AddCrossTypeComparisons(b, left, right);
    }
  }
  for (TypeOid zone : {oid::kText, oid::kInterval}) {
    b->Add("timezone", {zone, oid::kTimestamp}, oid::kTimestamptz, datetime::TimestampAtZone);
    b->Add("timezone", {zone, oid::kTimestamptz}, oid::kTimestamp, datetime::TimestampAtZone);
  }
  b->Stable("timezone", {oid::kText, oid::kTimetz}, oid::kTimetz, datetime::TimeAtZone);
  b->Add("timezone", {oid::kInterval, oid::kTimetz}, oid::kTimetz, datetime::TimeAtZone);
}

}  // namespace borealis::sql
