#include "common/sql/datetime/output.h"

#include <cstdlib>

#include "common/sql/datetime/calendar.h"

namespace borealis::sql::datetime {
namespace {

// Appends the seconds in `micros`, which must not be negative, without trailing zeros.
void AppendSeconds(int64_t micros, size_t width, std::string* out) {
  AppendPadded(micros / kMicrosPerSecond, width, out);
  if (micros % kMicrosPerSecond == 0) return;
  *out += '.';
  AppendPadded(micros % kMicrosPerSecond, 6, out);
  while (out->back() == '0') out->pop_back();
}

// Appends the magnitude of `micros` as hours, minutes and seconds.
void AppendClock(int64_t micros, size_t hour_width, std::string* out) {
  AppendPadded(std::abs(micros / kMicrosPerHour), hour_width, out);
  *out += ':';
  AppendPadded(std::abs(micros / kMicrosPerMinute % 60), 2, out);
  *out += ':';
  AppendSeconds(std::abs(micros % kMicrosPerMinute), 2, out);
}

void AppendYear(const CivilTime& civil, std::string* out) {
  AppendPadded(civil.year > 0 ? civil.year : 1 - civil.year, 4, out);
}

void AppendNumericDate(const CivilTime& civil, DateStyle style, std::string* out) {
  const bool iso = style.format == DateFormat::kIso;
  const bool german = style.format == DateFormat::kGerman;
  const bool day_first = german || (!iso && style.order == DateOrder::kDmy);
  const char separator = german ? '.' : style.format == DateFormat::kSql ? '/' : '-';
  if (iso) {
    AppendYear(civil, out);
    *out += separator;
  }
  AppendPadded(day_first ? civil.day : civil.month, 2, out);
  *out += separator;
  AppendPadded(day_first ? civil.month : civil.day, 2, out);
  if (!iso) {
    *out += separator;
    AppendYear(civil, out);
  }
}

// Appends "Wed Dec 17 07:37:16 1997".
void AppendWordedTimestamp(const CivilTime& civil, DateOrder order, std::string* out) {
  const std::string month(kMonthNames[civil.month - 1].substr(0, 3));
  std::string day;
  AppendPadded(civil.day, 2, &day);
  *out += kDayNames[Weekday(DateOf(civil))].substr(0, 3);
  *out += order == DateOrder::kDmy ? " " + day + " " + month + " " : " " + month + " " + day + " ";
  AppendTime(TimeOf(civil), out);
  *out += ' ';
  AppendYear(civil, out);
}

// "1 year 2 mons -3 days +04:05:06"
void AppendPostgresInterval(const Interval& v, std::string* out) {
  const size_t start = out->size();
  bool after_negative = false;
  const auto part = [&](int64_t n, const char* unit) {
    if (n == 0) return;
    if (out->size() > start) *out += ' ';
    if (after_negative && n > 0) *out += '+';
    *out += std::to_string(n) + unit + (n == 1 ? "" : "s");
    after_negative = n < 0;
  };
  part(v.months / 12, " year");
  part(v.months % 12, " mon");
  part(v.days, " day");
  if (v.micros == 0 && out->size() > start) return;
  if (out->size() > start) *out += ' ';
  *out += v.micros < 0 ? "-" : after_negative ? "+" : "";
  AppendClock(v.micros, 2, out);
}

// "@ 1 year 2 mons -3 days 4 hours ago": the first field decides on "ago".
void AppendVerboseInterval(const Interval& v, std::string* out) {
  const int64_t first = v.months != 0 ? v.months : v.days != 0 ? v.days : v.micros;
  const int64_t sign = first < 0 ? -1 : 1;
  const auto part = [&](int64_t n, const char* unit) {
    if (n != 0) *out += " " + std::to_string(n * sign) + unit + (n == sign ? "" : "s");
  };
  *out += first == 0 ? "@ 0" : "@";
  part(v.months / 12, " year");
  part(v.months % 12, " mon");
  part(v.days, " day");
  part(v.micros / kMicrosPerHour, " hour");
  part(v.micros / kMicrosPerMinute % 60, " min");
  if (const int64_t rest = v.micros % kMicrosPerMinute * sign; rest != 0) {
    *out += rest < 0 ? " -" : " ";
    AppendSeconds(std::abs(rest), 1, out);
    *out += std::abs(rest) == kMicrosPerSecond ? " sec" : " secs";
  }
  if (sign < 0) *out += " ago";
}

// "1-2" or "-3 4:05:06". A value that the standard cannot express has a sign on each of three
// parts.
void AppendStandardInterval(const Interval& v, std::string* out) {
  const bool negative = v.months < 0 || v.days < 0 || v.micros < 0;
  const bool positive = v.months > 0 || v.days > 0 || v.micros > 0;
  const std::string months =
      std::to_string(std::abs(v.months / 12)) + "-" + std::to_string(std::abs(v.months % 12));
  const std::string days = std::to_string(std::abs(int64_t{v.days}));
  if (!negative && !positive) {
    *out += '0';
  } else if ((negative && positive) || (v.months != 0 && (v.days != 0 || v.micros != 0))) {
    *out += (v.months < 0 ? "-" : "+") + months + (v.days < 0 ? " -" : " +") + days +
            (v.micros < 0 ? " -" : " +");
    AppendClock(v.micros, 1, out);
  } else {
    if (negative) *out += '-';
    if (v.months != 0) {
      *out += months;
      return;
    }
    if (v.days != 0) *out += days + " ";
    AppendClock(v.micros, 1, out);
  }
}

// "P1Y2M-3DT4H5M6S"
void AppendIsoInterval(const Interval& v, std::string* out) {
  const auto part = [&](int64_t n, char unit) {
    if (n != 0) *out += std::to_string(n) + unit;
  };
  *out += v.months == 0 && v.days == 0 && v.micros == 0 ? "PT0S" : "P";
  part(v.months / 12, 'Y');
  part(v.months % 12, 'M');
  part(v.days, 'D');
  if (v.micros != 0) *out += 'T';
  part(v.micros / kMicrosPerHour, 'H');
  part(v.micros / kMicrosPerMinute % 60, 'M');
  const int64_t rest = v.micros % kMicrosPerMinute;
  if (rest == 0) return;
  if (rest < 0) *out += '-';
  AppendSeconds(std::abs(rest), 1, out);
  *out += 'S';
}

}  // namespace

void AppendDate(int64_t date, DateStyle style, std::string* out) {
  if (IsInfiniteDate(date)) {
    *out += date > 0 ? "infinity" : "-infinity";
    return;
  }
  const CivilTime civil = CivilOfDate(date);
  AppendNumericDate(civil, style, out);
  if (civil.year <= 0) *out += " BC";
}

void AppendTime(int64_t time, std::string* out) {
  AppendClock(time, 2, out);
}

void AppendTimestamp(int64_t timestamp, const TimeZone* zone, DateStyle style, std::string* out) {
  constexpr size_t kAbbreviationBytesMax = 10;
  if (IsInfinite(timestamp)) {
    *out += timestamp > 0 ? "infinity" : "-infinity";
    return;
  }
  const ZoneOffset offset =
      zone != nullptr ? zone->At(FloorDiv(timestamp, kMicrosPerSecond)) : ZoneOffset();
  const CivilTime civil = ToCivil(timestamp + offset.seconds * kMicrosPerSecond);
  if (style.format == DateFormat::kPostgres) {
    AppendWordedTimestamp(civil, style.order, out);
  } else {
    AppendNumericDate(civil, style, out);
    *out += ' ';
    AppendTime(TimeOf(civil), out);
  }
  if (zone != nullptr && style.format == DateFormat::kIso) {
    AppendOffset(offset.seconds, out);
  } else if (zone != nullptr) {
    *out += ' ';
    *out += offset.abbreviation.substr(0, kAbbreviationBytesMax);
  }
  if (civil.year <= 0) *out += " BC";
}

void AppendInterval(const Interval& interval, IntervalStyle style, std::string* out) {
  switch (style) {
    case IntervalStyle::kPostgres:
      return AppendPostgresInterval(interval, out);
    case IntervalStyle::kPostgresVerbose:
      return AppendVerboseInterval(interval, out);
    case IntervalStyle::kSqlStandard:
      return AppendStandardInterval(interval, out);
    case IntervalStyle::kIso8601:
      return AppendIsoInterval(interval, out);
  }
}

}  // namespace borealis::sql::datetime
