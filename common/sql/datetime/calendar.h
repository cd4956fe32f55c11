// Arithmetic of the proleptic Gregorian calendar. Dates count days from 2000-01-01, and years are
// astronomical (0 is 1 BC).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "common/sql/io.h"

namespace borealis::sql::datetime {

inline constexpr int64_t kSecondsPerDay = 86400;
inline constexpr int64_t kMicrosPerMinute = 60 * kMicrosPerSecond;
inline constexpr int64_t kMicrosPerHour = 60 * kMicrosPerMinute;
inline constexpr int64_t kUnixEpochSeconds = 946684800;  // from 1970-01-01 to 2000-01-01
inline constexpr int64_t kJulianDayOfEpoch = 2451545;
inline constexpr int kDaysPerMonth = 30;  // wherever an interval's months become days

inline constexpr std::string_view kMonthNames[] = {"January",   "February", "March",    "April",
                                                   "May",       "June",     "July",     "August",
                                                   "September", "October",  "November", "December"};
inline constexpr std::string_view kDayNames[] = {"Sunday",   "Monday", "Tuesday", "Wednesday",
                                                 "Thursday", "Friday", "Saturday"};

// Both require a positive divisor.
constexpr int64_t FloorDiv(int64_t a, int64_t b) {
  return a / b - (a % b < 0 ? 1 : 0);
}
constexpr int64_t FloorMod(int64_t a, int64_t b) {
  return a % b + (a % b < 0 ? b : 0);
}

constexpr bool IsLeapYear(int64_t year) {
  return (year % 4 == 0 && year % 100 != 0) || year % 400 == 0;
}
constexpr int MonthLength(int64_t year, int month) {
  if (month == 2) return IsLeapYear(year) ? 29 : 28;
  return month == 4 || month == 6 || month == 9 || month == 11 ? 30 : 31;
}
// Returns 0 for Sunday to 6 for Saturday.
constexpr int Weekday(int64_t date) {
  return static_cast<int>(FloorMod(date + 6, 7));
}
// Returns the Monday on which the first week of an ISO 8601 year begins.
inline int64_t IsoYearStart(int64_t year) {
  const int64_t january_4 = DaysFromCivil(year, 1, 4);
  return january_4 - (Weekday(january_4) + 6) % 7;
}
struct IsoWeekDate {
  int64_t year = 0;
  int64_t week = 0;
  int64_t day_of_year = 0;  // from the first day of the first week
};
inline IsoWeekDate IsoWeekDateOf(int64_t date) {
  // A week belongs to the year of its Thursday.
  const int64_t year = CivilOfDate(date - (Weekday(date) + 6) % 7 + 3).year;
  const int64_t days = date - IsoYearStart(year);
  return {year, days / 7 + 1, days + 1};
}
inline int64_t DateOf(const CivilTime& civil) {
  return DaysFromCivil(civil.year, civil.month, civil.day);
}
// Returns the microseconds since midnight.
inline int64_t TimeOf(const CivilTime& civil) {
  return civil.hour * kMicrosPerHour + civil.minute * kMicrosPerMinute +
         civil.second * kMicrosPerSecond + civil.micros;
}

// Appends the number with at least `width` digits, after its sign.
inline void AppendPadded(int64_t value, size_t width, std::string* out) {
  const uint64_t bits = static_cast<uint64_t>(value);
  const std::string digits = std::to_string(value < 0 ? 0 - bits : bits);
  if (value < 0) *out += '-';
  if (digits.size() < width) out->append(width - digits.size(), '0');
  *out += digits;
}

// Appends "+05", "-03:30" or "+00:53:28".
inline void AppendOffset(int32_t offset, std::string* out) {
  const int32_t size = offset < 0 ? -offset : offset;
  *out += offset < 0 ? '-' : '+';
  AppendPadded(size / 3600, 2, out);
  if (size % 3600 == 0) return;
  *out += ':';
  AppendPadded(size / 60 % 60, 2, out);
  if (size % 60 == 0) return;
  *out += ':';
  AppendPadded(size % 60, 2, out);
}

}  // namespace borealis::sql::datetime
