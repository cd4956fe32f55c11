// Helpers for the bodies of date/time functions.
#pragma once

#include "common/sql/datetime/calendar.h"
#include "common/sql/datetime/values.h"
#include "common/sql/functions_internal.h"

namespace borealis::sql::datetime {

inline const TimeZone& SessionZone(const EvalContext& context) {
  return SettingsOf(context.session).zone;
}

// Returns the zone in which values of `type` are read: the session's for timestamptz, else UTC.
inline const TimeZone& ZoneFor(TypeOid type, const EvalContext& context) {
  return type == oid::kTimestamptz ? SessionZone(context) : DefaultDateTimeSettings().zone;
}

inline int64_t TransactionStart(const EvalContext& context) {
  return context.session != nullptr ? context.session->TransactionTimestamp() : 0;
}

// Gives a time of day the offset that the session's zone has at that time today.
inline ZonedTime InSessionZone(int64_t time, const EvalContext& context) {
  const TimeZone& zone = SessionZone(context);
  const int64_t now = TransactionStart(context);
  const int64_t today = FloorDiv(now + OffsetMicros(zone, now), kMicrosPerDay);
  return {time, zone.OffsetOfLocal(today * kSecondsPerDay + time / kMicrosPerSecond)};
}

// A result that depends on the session's zone must not be computed ahead of execution.
inline Volatility VolatilityFor(TypeOid type) {
  return type == oid::kTimestamptz ? Volatility::kStable : Volatility::kImmutable;
}

// Each stores a result, or returns its error.
inline SqlStatus Yield(const SqlResult<int64_t>& result, Datum* out) {
  if (result.ok()) *out = Datum::Int(*result);
  return result.status();
}
inline SqlStatus Yield(const SqlResult<Interval>& result, Datum* out) {
  if (result.ok()) *out = IntervalDatum(*result);
  return result.status();
}
inline SqlStatus Yield(ZonedTime result, Datum* out) {
  *out = ZonedTimeDatum(result);
  return {};
}

// Fails with 22008 if a field does not fit.
inline SqlResult<Interval> MakeInterval(__int128 micros, int64_t days, int64_t months) {
  if (micros < INT64_MIN || micros > INT64_MAX || std::min(days, months) < INT32_MIN ||
      std::max(days, months) > INT32_MAX) {
    return IntervalOutOfRange();
  }
  return Interval{static_cast<int64_t>(micros), static_cast<int32_t>(days),
                  static_cast<int32_t>(months)};
}

}  // namespace borealis::sql::datetime
