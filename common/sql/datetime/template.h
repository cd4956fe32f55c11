// The templates of to_char(), to_date() and to_timestamp() (section 9.8 of PostgreSQL's manual).
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/sql/datetime/time_zone.h"
#include "common/sql/io.h"

namespace borealis::sql::datetime {

enum class Pattern : uint8_t {
  // Text that stands for itself.
  kSpace,
  kSeparator,
  kLiteral,
  // Patterns that are written as words or with a sign.
  kFixedFormat,
  kMeridiem,
  kRomanMonth,
  kEra,
  kMonthName,
  kDayName,
  kZoneName,
  kZoneOffset,
  kZoneHour,
  // Patterns that are written as digits.
  kZoneMinute,
  kDayOfWeek,
  kHour12,
  kHour24,
  kMinute,
  kSecond,
  kMillisecond,
  kMicrosecond,
  kFraction,
  kSecondOfDay,
  kCentury,
  kYear,
  kYearWithComma,
  kQuarter,
  kMonth,
  kWeekOfYear,
  kWeekOfMonth,
  kDayOfYear,
  kDayOfMonth,
  kJulianDay,
};

struct TemplateItem {
  Pattern pattern = Pattern::kLiteral;
  std::string_view text;   // a pattern's spelling without modifiers, or one character
  int width = 0;           // digits of a number; for a name, 3 if it is abbreviated
  bool iso = false;        // it refers to the ISO 8601 week-numbering year
  bool fill = true;        // false after FM
  bool translate = false;  // TM
  char ordinal = '\0';     // 'T' after TH, 't' after th
};

inline constexpr std::string_view kRomanMonths[] = {"I",   "II",   "III", "IV", "V",  "VI",
                                                    "VII", "VIII", "IX",  "X",  "XI", "XII"};

// The items borrow from `text`. Fails with 54000 for a template over 256 kB.
SqlResult<std::vector<TemplateItem>> ParseTemplate(std::string_view text);

// Formats a finite timestamp; with a zone, it is an instant that is shown as local time there.
SqlResult<std::string> FormatByTemplate(int64_t timestamp, const TimeZone* zone,
                                        std::string_view format);
// Fails with 22007 for a pattern that needs a calendar date.
SqlResult<std::string> FormatByTemplate(const Interval& interval, std::string_view format);

struct ScannedDateTime {
  int64_t date = 0;  // may be out of range
  int64_t time = 0;
  std::optional<int32_t> offset;
  int32_t precision = -1;  // from FF1 to FF6
};
// Fails with 22007, 22008, 22009, or 0A000 for a pattern that serves output only.
SqlResult<ScannedDateTime> ScanByTemplate(std::string_view text, std::string_view format);

}  // namespace borealis::sql::datetime
