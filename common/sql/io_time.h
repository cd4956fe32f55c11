// Internal to sql: text forms of dates, times and intervals, used by io.cc.
#pragma once

#include <string>
#include <string_view>

#include "common/sql/io.h"

namespace borealis::sql {

// date, timestamp, timestamptz; the typmod's precision is applied.
SqlResult<Datum> DateTimeInput(Type type, std::string_view text, int64_t now_micros);
SqlResult<Datum> TimeInput(std::string_view text);
// 22007, 22015, 22008. The typmod's last field is the unit of a number without one; the typmod is
// applied.
SqlResult<Datum> IntervalInput(std::string_view text, int32_t typmod);
// Cuts the fields below the last one that the typmod names, and rounds to its precision. 22008.
SqlResult<Datum> FitInterval(int32_t typmod, Interval value);
// date, time, timestamp, timestamptz. Appends.
void DateTimeOutput(TypeOid type, int64_t value, std::string* out);
// To `precision` digits of a second, ties away from 2000-01-01. 22008.
SqlResult<int64_t> RoundTimestamp(int64_t timestamp, int32_t precision);
// iso: as IntervalStyle iso_8601 has it. Appends.
void IntervalOutput(const Interval& value, bool iso, std::string* out);

}  // namespace borealis::sql
