// The settings that date/time input, output and arithmetic depend on.
#pragma once

#include <string>
#include <string_view>

#include "common/sql/datetime/time_zone.h"
#include "common/sql/error.h"

namespace borealis::sql {

enum class DateFormat : uint8_t { kIso, kSql, kPostgres, kGerman };
enum class DateOrder : uint8_t { kMdy, kDmy, kYmd };
enum class IntervalStyle : uint8_t { kPostgres, kPostgresVerbose, kSqlStandard, kIso8601 };

struct DateStyle {
  DateFormat format = DateFormat::kIso;
  DateOrder order = DateOrder::kMdy;
};

struct DateTimeSettings {
  TimeZone zone;
  DateStyle date_style;
  IntervalStyle interval_style = IntervalStyle::kPostgres;
};

// Returns UTC, "ISO, MDY" and "postgres".
const DateTimeSettings& DefaultDateTimeSettings();

// Each parses a value of its setting, and fails with 22023.
//
// Accepts a zone name, a POSIX specification, hours east of Greenwich ("-7", "5.5") and
// "INTERVAL '-08:00'". SHOW displays the zone's name().
SqlResult<TimeZone> ParseTimeZoneSetting(std::string_view text);
// Takes the half that `text` leaves out from `current`, and the word DEFAULT from `reset`.
SqlResult<DateStyle> ParseDateStyle(std::string_view text, DateStyle current = {},
                                    DateStyle reset = {});
SqlResult<IntervalStyle> ParseIntervalStyle(std::string_view text);

// Both return what SHOW displays, which parses to the same value.
std::string DateStyleName(DateStyle style);
std::string_view IntervalStyleName(IntervalStyle style);

}  // namespace borealis::sql
