// Reads dates, times and intervals in every spelling that PostgreSQL accepts.
#pragma once

#include <string_view>

#include "common/sql/datetime/settings.h"
#include "common/sql/io.h"

namespace borealis::sql::datetime {

// A date and a time of day as they were written. The date may lie outside every type's range.
struct ParsedDateTime {
  int infinity = 0;  // its sign; if not 0, the other fields mean nothing
  int64_t date = 0;
  int64_t time = 0;    // up to and including 24:00:00
  int32_t offset = 0;  // of the zone that was written, else of the session's
};

// `type` is the name for error messages, and `now` the timestamp that "now" and "today" refer to.
// They fail with 22007, 22008, 22009, or 22023 for an unknown zone.
SqlResult<ParsedDateTime> ParseDateTime(std::string_view text, std::string_view type,
                                        const DateTimeSettings& settings, int64_t now);
// Takes a date only to determine the offset.
SqlResult<ParsedDateTime> ParseTimeOfDay(std::string_view text, std::string_view type,
                                         const DateTimeSettings& settings, int64_t now);

// The last of `fields` (a set of IntervalField) is the unit of a number that has none. Fails with
// 22007, 22008 or 22015.
SqlResult<Interval> ParseInterval(std::string_view text, int32_t fields, IntervalStyle style);

}  // namespace borealis::sql::datetime
