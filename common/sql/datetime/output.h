// Writes dates, times and intervals in each DateStyle and IntervalStyle. All functions append.
#pragma once

#include <string>

#include "common/sql/datetime/settings.h"
#include "common/sql/io.h"

namespace borealis::sql::datetime {

void AppendDate(int64_t date, DateStyle style, std::string* out);
void AppendTime(int64_t time, std::string* out);
// With a zone, `timestamp` is an instant that is shown as that zone's local time.
void AppendTimestamp(int64_t timestamp, const TimeZone* zone, DateStyle style, std::string* out);
void AppendInterval(const Interval& interval, IntervalStyle style, std::string* out);

}  // namespace borealis::sql::datetime
