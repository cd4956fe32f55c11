// The lexical level of date/time and interval input (appendix B of PostgreSQL's manual).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/sql/error.h"

namespace borealis::sql::datetime {

// Why input was refused. Parsers pass it up, and InputError() adds the text once.
enum class Fault : uint8_t {
  kNone,
  kSyntax,
  kFieldRange,
  kMonthDayRange,  // as kFieldRange, but the order of the fields may be to blame
  kIntervalRange,
  kOffsetRange,
};
SqlStatus InputError(Fault fault, std::string_view type, std::string_view text);

#define DATETIME_RETURN_IF_FAULT(expr)         \
  do {                                         \
    const Fault fault_ = (expr);               \
    if (fault_ != Fault::kNone) return fault_; \
  } while (0)

struct Token {
  enum class Kind : uint8_t {
    kNumber,  // "1999", "1999.008", ".5"
    kTime,    // "04:05:06.7"
    kDate,    // "1999-01-08", "jan-08-99", and what looks alike: "america/new_york", "040506-08"
    kSigned,  // "-08:00", "+1.5"
    kWord,    // "january", "-infinity"
  };
  Kind kind = Kind::kWord;
  std::string text;  // lower case
};
Fault Tokenize(std::string_view text, std::vector<Token>* tokens);

// What a number counts, in an interval or as the argument of extract() and date_trunc().
enum class Unit : uint8_t {
  kMicrosecond,
  kMillisecond,
  kSecond,
  kMinute,
  kHour,
  kDay,
  kWeek,
  kMonth,
  kQuarter,
  kYear,
  kDecade,
  kCentury,
  kMillennium,
  kZone,
  kZoneHour,
  kZoneMinute,
  kDayOfWeek,
  kIsoDayOfWeek,
  kDayOfYear,
  kIsoYear,
  kJulian,
  kEpoch,
};
// Looks up the lower-case spelling of a unit from kMicrosecond to kZoneMinute.
std::optional<Unit> FindUnit(std::string_view word);

// A word with a meaning in dates and times, other than a time zone.
struct Keyword {
  enum class Kind : uint8_t {
    kMonth,      // value: 1 to 12
    kWeekday,    // accepted but not checked
    kMeridiem,   // value: 0 or 12
    kEra,        // value: 1 for BC
    kLabel,      // value: the Unit of the next number, as in "J2451187"
    kTimeLabel,  // the "T" of ISO 8601
    kDst,
    kNow,
    kRelativeDay,  // value: days from today
    kMidnightUtc,
    kEpoch,
    kInfinity,  // value: the sign
    kNoise,
  };
  Kind kind = Kind::kNoise;
  int value = 0;
};
std::optional<Keyword> FindKeyword(std::string_view word);

// Consumes an optionally signed integer, or nothing if there are no digits, which yields 0. Returns
// false if it does not fit.
bool TakeInteger(std::string_view* text, int64_t* out);
bool TakeInteger(std::string_view* text, int* out);
// Parses all of ".25" or ".".
Fault ParseFraction(std::string_view text, double* out);
Fault ParseFractionalSecond(std::string_view text, int* micros);

struct ClockReading {
  int64_t hour = 0;
  int minute = 0;
  int second = 0;
  int micros = 0;
};
// Parses "h:m", "h:m:s[.f]" or "m:s.f". With `minutes_first`, two fields are minutes and seconds.
Fault ParseClock(std::string_view text, bool minutes_first, ClockReading* out);
// Parses "+8", "-0800" or "-08:00:00" as seconds east of Greenwich.
Fault ParseOffset(std::string_view text, int32_t* out);

}  // namespace borealis::sql::datetime
