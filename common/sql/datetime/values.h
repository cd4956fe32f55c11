// Conversions between date/time values, which the types' functions and casts share.
#pragma once

#include <string_view>

#include "common/sql/datetime/settings.h"
#include "common/sql/io.h"

namespace borealis::sql::datetime {

// Returns the session's settings, or the defaults if it is null.
const DateTimeSettings& SettingsOf(SessionContext* session);

SqlStatus TimestampOutOfRange();               // 22008
SqlStatus IntervalOutOfRange();                // 22008
SqlStatus UnknownZone(std::string_view name);  // 22023

// Fails with 22008 unless `micros` is a finite timestamp.
SqlResult<int64_t> FiniteTimestamp(__int128 micros);
// Rounds to `precision` digits of a second, ties away from zero. Requires a finite value.
int64_t RoundToPrecision(int64_t micros, int32_t precision);

// Returns the zone's offset at a finite instant, in microseconds.
int64_t OffsetMicros(const TimeZone& zone, int64_t instant);
// Convert between an instant and a zone's local time. Infinities stay. They fail with 22008.
SqlResult<int64_t> ToLocal(int64_t instant, const TimeZone& zone);
SqlResult<int64_t> ToInstant(__int128 local, const TimeZone& zone);
// Returns the instant at which a date begins.
SqlResult<int64_t> DateToInstant(int64_t date, const TimeZone& zone);
// Adds months and days to the local time, and the rest to the instant: across a transition,
// "1 day" keeps the time of day and "24 hours" does not.
SqlResult<int64_t> AddIntervalInZone(int64_t instant, const Interval& interval,
                                     const TimeZone& zone);

// A zone as a function's argument names it, where an abbreviation precedes a zone of that name.
class NamedZone {
 public:
  NamedZone() = default;
  explicit NamedZone(const ZoneAbbreviation& abbreviation);
  static SqlResult<NamedZone> Find(std::string_view name);

  // Both take seconds, as their namesakes in TimeZone do.
  int32_t OffsetAt(int64_t utc) const;
  int32_t OffsetOfLocal(int64_t local) const;
  const TimeZone& zone() const { return zone_; }

 private:
  TimeZone zone_;
  std::string_view abbreviation_;  // only if its meaning has changed over time
};

// A value of timetz. Its Datum is 12 bytes that sort as the values do: the time in UTC, then the
// offset, eastern ones first.
struct ZonedTime {
  int64_t time = 0;
  int32_t offset = 0;

  int64_t utc() const { return time - offset * kMicrosPerSecond; }
};
Datum ZonedTimeDatum(ZonedTime value);
ZonedTime ToZonedTime(const Datum& value);

void AppendBigEndian(int64_t value, int bytes, std::string* out);
// Reads a signed number of up to 8 bytes.
int64_t ReadBigEndian(std::string_view bytes);

}  // namespace borealis::sql::datetime
