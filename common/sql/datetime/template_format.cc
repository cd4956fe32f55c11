// Writes a timestamp or an interval by a template: to_char().
#include <cstdlib>

#include "common/sql/datetime/calendar.h"
#include "common/sql/datetime/template.h"
#include "common/sql/text/ascii.h"

namespace borealis::sql::datetime {
namespace {

// The fields of a timestamp or an interval. Those of an interval may be negative or large.
struct TemplateSubject {
  bool interval = false;
  int64_t year = 0, month = 0, day = 0, day_of_year = 0, time = 0;
  int64_t date = 0;
  ZoneOffset zone;
};

class TemplateWriter {
 public:
  explicit TemplateWriter(const TemplateSubject& subject) : subject_(subject) {}

  SqlResult<std::string> Run(std::string_view format) {
    SQL_ASSIGN_OR_RETURN(const std::vector<TemplateItem> items, ParseTemplate(format));
    for (const TemplateItem& item : items) {
      if (subject_.interval && item.pattern >= Pattern::kEra &&
          item.pattern <= Pattern::kDayOfWeek) {
        return SqlStatus("22007", "invalid format specification for an interval value")
            .WithHint("Intervals are not tied to specific calendar dates.");
      }
      if (item.pattern >= Pattern::kZoneMinute) {
        WriteNumber(item);
      } else {
        WriteText(item);
      }
    }
    return std::move(out_);
  }

 private:
  // Writes a word in the case of the pattern's spelling, padded to `width` if the pattern fills.
  void WriteWord(std::string_view word, const TemplateItem& item, size_t width = 0) {
    const bool lower = item.text[0] != ascii::Upper(item.text[0]);
    const bool upper = item.text == ascii::Upper(item.text);
    out_ += lower ? ascii::Lower(word) : upper ? ascii::Upper(word) : std::string(word);
    if (item.fill && word.size() < width) out_.append(width - word.size(), ' ');
  }

  void WriteName(std::string_view name, const TemplateItem& item) {
    if (item.width != 0) return WriteWord(name.substr(0, item.width), item);
    WriteWord(name, item, item.translate ? 0 : 9);
  }

  // The months of a negative interval count back from the end of the year.
  void WriteRomanMonth(const TemplateItem& item) {
    if (subject_.month == 0 && subject_.year == 0) return;
    const bool negative = subject_.interval && (subject_.month < 0 || subject_.year < 0);
    WriteWord(kRomanMonths[FloorMod(subject_.month - (negative ? 0 : 1), 12)], item, 4);
  }

  void WriteText(const TemplateItem& item) {
    const bool dotted = item.text.size() == 4;
    const int32_t offset = std::abs(subject_.zone.seconds);
    switch (item.pattern) {
      case Pattern::kFixedFormat:
        return;
      case Pattern::kMeridiem:
        if (subject_.time % kMicrosPerDay >= kMicrosPerDay / 2) {
          return WriteWord(dotted ? "P.M." : "PM", item);
        }
        return WriteWord(dotted ? "A.M." : "AM", item);
      case Pattern::kEra:
        if (subject_.year <= 0) return WriteWord(dotted ? "B.C." : "BC", item);
        return WriteWord(dotted ? "A.D." : "AD", item);
      case Pattern::kRomanMonth:
        return WriteRomanMonth(item);
      case Pattern::kMonthName:
        return WriteName(kMonthNames[subject_.month - 1], item);
      case Pattern::kDayName:
        return WriteName(kDayNames[Weekday(subject_.date)], item);
      case Pattern::kZoneName:
        return WriteWord(subject_.zone.abbreviation, item);
      case Pattern::kZoneHour:
      case Pattern::kZoneOffset:
        out_ += subject_.zone.seconds < 0 ? '-' : '+';
        AppendPadded(offset / 3600, item.fill || item.pattern == Pattern::kZoneHour ? 2 : 0, &out_);
        if (item.pattern == Pattern::kZoneHour || offset % 3600 == 0) return;
        out_ += ':';
        return AppendPadded(offset / 60 % 60, 2, &out_);
      default:
        out_ += item.text;
    }
  }

  int64_t YearOf(const TemplateItem& item) const {
    const int64_t year = item.iso ? IsoWeekDateOf(subject_.date).year : subject_.year;
    return subject_.interval || year > 0 ? year : 1 - year;
  }

  int64_t NumberOf(const TemplateItem& item) const {
    static constexpr int64_t kPowers[] = {1, 10, 100, 1000, 10000, 100000, 1000000};
    const int64_t hour = subject_.time / kMicrosPerHour;
    switch (item.pattern) {
      case Pattern::kZoneMinute:
        return std::abs(subject_.zone.seconds) / 60 % 60;
      case Pattern::kDayOfWeek:
        return (Weekday(subject_.date) + (item.iso ? 6 : 0)) % 7 + 1;
      case Pattern::kHour12:
        return hour % 12 == 0 ? 12 : hour % 12;
      case Pattern::kHour24:
        return hour;
      case Pattern::kMinute:
        return subject_.time / kMicrosPerMinute % 60;
      case Pattern::kSecond:
        return subject_.time / kMicrosPerSecond % 60;
      case Pattern::kSecondOfDay:
        return subject_.time / kMicrosPerSecond;
      case Pattern::kCentury:
        if (subject_.interval) return subject_.year / 100;
        return subject_.year > 0 ? (subject_.year + 99) / 100 : subject_.year / 100 - 1;
      case Pattern::kYear:
      case Pattern::kYearWithComma:
        return item.width == 4 ? YearOf(item) : YearOf(item) % kPowers[item.width];
      case Pattern::kQuarter:
        return (subject_.month - 1) / 3 + 1;
      case Pattern::kMonth:
        return subject_.month;
      case Pattern::kWeekOfYear:
        return item.iso ? IsoWeekDateOf(subject_.date).week : (subject_.day_of_year - 1) / 7 + 1;
      case Pattern::kWeekOfMonth:
        return (subject_.day - 1) / 7 + 1;
      case Pattern::kDayOfYear:
        return item.iso ? IsoWeekDateOf(subject_.date).day_of_year : subject_.day_of_year;
      case Pattern::kDayOfMonth:
        return subject_.day;
      case Pattern::kJulianDay:
        return subject_.date + kJulianDayOfEpoch;
      default:  // a fraction of the second
        return subject_.time % kMicrosPerSecond / kPowers[6 - item.width];
    }
  }

  void WriteNumber(const TemplateItem& item) {
    const Pattern pattern = item.pattern;
    if (pattern == Pattern::kQuarter && subject_.month == 0) return;
    const int64_t number = NumberOf(item);
    const bool fraction = pattern >= Pattern::kMillisecond && pattern <= Pattern::kFraction;
    int width = item.fill || fraction || pattern == Pattern::kZoneMinute ? item.width : 1;
    // For these, a minus sign counts toward the width.
    if (number < 0 && (fraction || pattern >= Pattern::kWeekOfYear)) --width;
    if (pattern == Pattern::kYearWithComma) {
      out_ += std::to_string(number / 1000) + ",";
      AppendPadded(number % 1000, number < 0 ? 2 : 3, &out_);
    } else {
      AppendPadded(number, pattern == Pattern::kSecondOfDay ? 1 : width, &out_);
    }
    if (item.ordinal == '\0' || pattern == Pattern::kZoneMinute) return;
    static constexpr std::string_view kSuffixes[] = {"th", "st", "nd", "rd"};
    const int64_t last = std::abs(number % 10), tens = std::abs(number % 100) / 10;
    const std::string_view suffix = kSuffixes[tens == 1 || last > 3 ? 0 : last];
    out_ += item.ordinal == 'T' ? ascii::Upper(suffix) : std::string(suffix);
  }

  const TemplateSubject& subject_;
  std::string out_;
};

}  // namespace

SqlResult<std::string> FormatByTemplate(int64_t timestamp, const TimeZone* zone,
                                        std::string_view format) {
  TemplateSubject subject;
  if (zone != nullptr) subject.zone = zone->At(FloorDiv(timestamp, kMicrosPerSecond));
  const CivilTime civil = ToCivil(timestamp + subject.zone.seconds * kMicrosPerSecond);
  subject.year = civil.year;
  subject.month = civil.month;
  subject.day = civil.day;
  subject.time = TimeOf(civil);
  subject.date = DateOf(civil);
  subject.day_of_year = subject.date - DaysFromCivil(civil.year, 1, 1) + 1;
  return TemplateWriter(subject).Run(format);
}

SqlResult<std::string> FormatByTemplate(const Interval& interval, std::string_view format) {
  TemplateSubject subject;
  subject.interval = true;
  subject.year = interval.months / 12;
  subject.month = interval.months % 12;
  subject.day = interval.days;
  subject.time = interval.micros;
  subject.day_of_year = int64_t{interval.months} * kDaysPerMonth + interval.days;
  // J and the ISO patterns read the fields as a date, in which month 0 is the December before.
  const int64_t month = int64_t{interval.months} - 1;
  subject.date = DaysFromCivil(FloorDiv(month, 12), static_cast<int>(FloorMod(month, 12)) + 1, 1) +
                 interval.days - 1;
  return TemplateWriter(subject).Run(format);
}

}  // namespace borealis::sql::datetime
