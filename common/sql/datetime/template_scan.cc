// Reads a date and time by a template: to_date() and to_timestamp().
#include <span>

#include "common/sql/datetime/calendar.h"
#include "common/sql/datetime/template.h"
#include "common/sql/datetime/tokens.h"
#include "common/sql/text/ascii.h"
#include "common/sql/text/utf8.h"

namespace borealis::sql::datetime {
namespace {

// What the patterns have read. As in PostgreSQL, 0 stands for a field that was not given.
struct ScannedFields {
  int64_t century = 0, year = 0, month = 0, day = 0, day_of_year = 0, weekday = 0, julian_day = 0;
  int64_t week_of_year = 0, week_of_month = 0, before_christ = 0;
  int64_t hour = 0, minute = 0, second = 0, second_of_day = 0, millis = 0, micros = 0, pm = 0;
  int64_t zone_sign = 0, zone_hour = 0, zone_minute = 0;
  int year_digits = 0;
  int precision = -1;
  bool twelve_hours = false, gregorian = false, iso = false;
};

class TemplateScanner {
 public:
  TemplateScanner(std::string_view text, ScannedFields* fields) : rest_(text), fields_(*fields) {}

  SqlStatus Run(std::span<const TemplateItem> items) {
    for (size_t i = 0; i < items.size() && !rest_.empty(); ++i) {
      item_ = &items[i];
      const bool literal = item_->pattern <= Pattern::kLiteral;
      fixed_ |= item_->pattern == Pattern::kFixedFormat;
      if (!literal || i == 0) SkipSpaces();
      if (literal) {
        SkipLiteral();
        continue;
      }
      // A number that digits follow in the template must have its full width.
      const TemplateItem* next = i + 1 < items.size() ? &items[i + 1] : nullptr;
      full_width_ = item_->fill && item_->ordinal == '\0' && next != nullptr &&
                    (next->pattern >= Pattern::kZoneMinute || ascii::IsDigit(next->text[0]));
      SQL_RETURN_IF_ERROR(NoteConvention());
      SQL_RETURN_IF_ERROR(item_->pattern >= Pattern::kZoneMinute ? ReadNumeric() : ReadWord());
      surplus_ = 0;
      SkipSpaces();
    }
    return {};
  }

 private:
  void SkipCharacter() {
    if (rest_.empty()) return;
    skipped_minus_ = rest_[0] == '-';
    rest_.remove_prefix(std::min(utf8::SequenceLength(rest_[0]), rest_.size()));
  }

  void SkipSpaces() {
    for (; !fixed_ && !rest_.empty() && ascii::IsSpace(rest_[0]); ++surplus_) SkipCharacter();
  }

  // Without FX, a separator of the template matches one of the input or none, and other text
  // skips as many characters unless spaces have been skipped in their place.
  void SkipLiteral() {
    if (fixed_) return SkipCharacter();
    const bool skip =
        item_->pattern == Pattern::kLiteral
            ? surplus_ <= 0
            : !rest_.empty() && (ascii::IsSpace(rest_[0]) || ascii::IsPunct(rest_[0]));
    if (skip) return SkipCharacter();
    --surplus_;
  }

  std::string Name() const { return "\"" + std::string(item_->text) + "\""; }
  SqlStatus Invalid(std::string_view value, std::string detail) const {
    return SqlStatus("22007", "invalid value \"" + std::string(value) + "\" for " + Name())
        .WithDetail(std::move(detail));
  }

  SqlStatus NoteConvention() {
    const Pattern p = item_->pattern;
    const bool calendar =
        p == Pattern::kRomanMonth || p == Pattern::kMonthName || p == Pattern::kDayOfWeek ||
        (p >= Pattern::kYear && p <= Pattern::kDayOfMonth && p != Pattern::kQuarter);
    if (calendar) (item_->iso ? fields_.iso : fields_.gregorian) = true;
    if (!fields_.iso || !fields_.gregorian) return {};
    return SqlStatus("22007", "invalid combination of date conventions")
        .WithHint("Do not mix Gregorian and ISO week date conventions in a formatting template.");
  }

  SqlStatus Store(int64_t value, int64_t* field) const {
    if (*field != 0 && *field != value) {
      return SqlStatus("22007", "conflicting values for " + Name() + " field in formatting string")
          .WithDetail("This value contradicts a previous setting for the same field type.");
    }
    *field = value;
    return {};
  }

  // Stores the position, counted from `first`, of the longest word that the input begins with.
  SqlStatus ReadChoice(std::span<const std::string_view> words, int first, int64_t* field) {
    size_t length = 0, best = 0;
    for (size_t i = 0; i < words.size(); ++i) {
      const std::string_view word = item_->width != 0 ? words[i].substr(0, item_->width) : words[i];
      if (word.size() > length && ascii::EqualsIgnoringCase(rest_.substr(0, word.size()), word)) {
        length = word.size();
        best = i;
      }
    }
    if (length == 0) {
      return Invalid(rest_.substr(0, rest_.find_first_of(" \t\n\r\f")),
                     "The given value did not match any of the allowed values for this field.");
    }
    rest_.remove_prefix(length);
    return Store(first + static_cast<int64_t>(best), field);
  }

  // Sets consumed_ to the number of characters read.
  SqlStatus ReadInteger(int64_t* field) {
    const size_t before = rest_.size(), width = item_->width;
    while (!rest_.empty() && ascii::IsSpace(rest_[0])) rest_.remove_prefix(1);
    const std::string_view shown = ClipUtf8(rest_, width);
    const auto narrow = [&](SqlStatus error, size_t count, const char* verb) {
      return std::move(error)
          .WithDetail("Field requires " + std::to_string(width) + " characters, but only " +
                      std::to_string(count) + verb)
          .WithHint("If your source string is not fixed-width, try using the \"FM\" modifier.");
    };
    if (full_width_ && rest_.size() < width) {
      return narrow({"22007", "source string too short for " + Name() + " formatting field"},
                    rest_.size(), " remain.");
    }
    const std::string_view window = full_width_ ? shown : rest_;
    std::string_view unread = window;
    int value = 0;
    const bool fits = TakeInteger(&unread, &value);
    const size_t used = window.size() - unread.size();
    if (used == 0) return Invalid(shown, "Value must be an integer.");
    if (full_width_ && used < width) return narrow(Invalid(shown, ""), used, " could be parsed.");
    if (!fits) {
      return SqlStatus("22008", "value for " + Name() + " in source string is out of range")
          .WithDetail("Value must be in the range -2147483648 to 2147483647.");
    }
    rest_.remove_prefix(used);
    consumed_ = before - rest_.size();
    return Store(value, field);
  }

  SqlStatus ReadWord() {
    static constexpr std::string_view kWords[] = {"am", "pm", "a.m.", "p.m.",
                                                  "ad", "bc", "a.d.", "b.c."};
    const auto words = std::span(kWords).subspan(item_->text.size() == 4 ? 2 : 0);
    switch (item_->pattern) {
      case Pattern::kFixedFormat:
        return {};
      case Pattern::kMeridiem:
        fields_.twelve_hours = true;
        return ReadChoice(words.first(2), 0, &fields_.pm);
      case Pattern::kEra:
        return ReadChoice(words.subspan(4, 2), 0, &fields_.before_christ);
      case Pattern::kRomanMonth:
        return ReadChoice(kRomanMonths, 1, &fields_.month);
      case Pattern::kMonthName:
        return ReadChoice(kMonthNames, 1, &fields_.month);
      case Pattern::kDayName:
        return ReadChoice(kDayNames, 1, &fields_.weekday);
      case Pattern::kZoneHour:
        // A separator of the template may have swallowed the sign.
        if (rest_.substr(0, 1).find_first_of("+- ") == 0) {
          SkipCharacter();
        } else if (surplus_ <= 0) {
          skipped_minus_ = false;
        }
        fields_.zone_sign = skipped_minus_ ? -1 : 1;
        return ReadInteger(&fields_.zone_hour);
      default:
        return SqlStatus("0A000", "formatting field " + Name() + " is only supported in to_char");
    }
  }

  SqlStatus ReadYear() {
    fields_.year_digits = item_->width;
    if (item_->pattern == Pattern::kYearWithComma) {
      int thousands = 0, units = 0;
      const size_t before = rest_.size();
      if (TakeInteger(&rest_, &thousands) && rest_.size() < before && rest_.starts_with(',')) {
        const std::string_view digits = rest_.substr(1, 3);
        std::string_view unread = digits;
        if (TakeInteger(&unread, &units) && unread.size() < digits.size()) {
          rest_.remove_prefix(1 + digits.size() - unread.size());
          return Store(int64_t{thousands} * 1000 + units, &fields_.year);
        }
      }
      return SqlStatus("22007", "invalid input string for \"Y,YYY\"");
    }
    SQL_RETURN_IF_ERROR(ReadInteger(&fields_.year));
    int64_t& year = fields_.year;
    if (item_->width < 4 && consumed_ < 4) {  // the nearest such year to 2020
      year += year < 70 ? 2000 : year < 100 ? 1900 : year < 520 ? 2000 : 1000;
    }
    return {};
  }

  SqlStatus ReadFraction(int64_t* field, size_t digits) {
    SQL_RETURN_IF_ERROR(ReadInteger(field));
    for (size_t i = consumed_; i < digits; ++i) *field *= 10;
    return {};
  }

  SqlStatus ReadNumeric() {
    SQL_RETURN_IF_ERROR(ReadNumericField());
    if (item_->ordinal != '\0' && item_->pattern != Pattern::kZoneMinute) {
      SkipCharacter();
      SkipCharacter();
    }
    return {};
  }

  SqlStatus ReadNumericField() {
    int64_t ignored = 0;
    switch (item_->pattern) {
      case Pattern::kZoneMinute:
        if (fields_.zone_sign == 0) fields_.zone_sign = 1;
        return ReadInteger(&fields_.zone_minute);
      case Pattern::kDayOfWeek:
        SQL_RETURN_IF_ERROR(ReadInteger(&fields_.weekday));
        if (item_->iso && ++fields_.weekday > 7) fields_.weekday = 1;
        return {};
      case Pattern::kHour12:
      case Pattern::kHour24:
        fields_.twelve_hours |= item_->pattern == Pattern::kHour12;
        return ReadInteger(&fields_.hour);
      case Pattern::kMinute:
        return ReadInteger(&fields_.minute);
      case Pattern::kSecond:
        return ReadInteger(&fields_.second);
      case Pattern::kMillisecond:
        return ReadFraction(&fields_.millis, 3);
      case Pattern::kFraction:
        fields_.precision = item_->width;
        [[fallthrough]];
      case Pattern::kMicrosecond:
        return ReadFraction(&fields_.micros, 6);
      case Pattern::kSecondOfDay:
        return ReadInteger(&fields_.second_of_day);
      case Pattern::kCentury:
        return ReadInteger(&fields_.century);
      case Pattern::kYear:
      case Pattern::kYearWithComma:
        return ReadYear();
      case Pattern::kMonth:
        return ReadInteger(&fields_.month);
      case Pattern::kWeekOfYear:
        return ReadInteger(&fields_.week_of_year);
      case Pattern::kWeekOfMonth:
        return ReadInteger(&fields_.week_of_month);
      case Pattern::kDayOfYear:
        return ReadInteger(&fields_.day_of_year);
      case Pattern::kDayOfMonth:
        return ReadInteger(&fields_.day);
      case Pattern::kJulianDay:
        return ReadInteger(&fields_.julian_day);
      default:  // a quarter does not say which day is meant
        return ReadInteger(&ignored);
    }
  }

  std::string_view rest_;
  ScannedFields& fields_;
  const TemplateItem* item_ = nullptr;
  bool fixed_ = false;  // FX
  bool full_width_ = false;
  bool skipped_minus_ = false;  // the last character skipped was one
  int surplus_ = 0;             // characters skipped since the last field beyond the template's
  size_t consumed_ = 0;
};

int64_t ScannedYear(const ScannedFields& f) {
  const int64_t sign = f.before_christ != 0 ? -1 : 1;
  if (f.century == 0 || (f.year != 0 && f.year_digits > 2)) {
    return f.year * sign + (f.year * sign < 0 ? 1 : 0);
  }
  const int64_t century = f.century * sign;
  if (f.year == 0) return (century - (century > 0 ? 1 : 0)) * 100 + 1;
  const int64_t within = f.year % 100 == 0 ? 100 : f.year % 100;
  return century > 0 ? (century - 1) * 100 + within : (century + 1) * 100 - within + 1;
}

SqlResult<int64_t> ScannedDate(ScannedFields f, std::string_view text) {
  CivilTime civil{ScannedYear(f), 1, 1};
  if (f.julian_day != 0) civil = CivilOfDate(f.julian_day - kJulianDayOfEpoch);
  if (f.week_of_year != 0 && f.iso) {
    const int64_t weekday = f.weekday == 0 ? 0 : f.weekday > 1 ? f.weekday - 2 : 6;
    civil = CivilOfDate(IsoYearStart(civil.year) + (f.week_of_year - 1) * 7 + weekday);
  } else if (f.week_of_year != 0) {
    f.day_of_year = (f.week_of_year - 1) * 7 + 1;
  }
  if (f.week_of_month != 0) f.day = (f.week_of_month - 1) * 7 + 1;
  int64_t month = f.month != 0 ? f.month : civil.month, day = f.day != 0 ? f.day : civil.day;
  if (f.day_of_year != 0 && (month <= 1 || day <= 1)) {
    if (civil.year == 0 && f.before_christ == 0) {
      return SqlStatus("22007", "cannot calculate day of year without year information");
    }
    if (f.iso) return IsoYearStart(civil.year) + f.day_of_year - 1;
    const CivilTime counted = CivilOfDate(DaysFromCivil(civil.year, 1, 1) + f.day_of_year - 1);
    if (counted.year != civil.year) return InputError(Fault::kFieldRange, "", text);
    if (month <= 1) month = counted.month;
    if (day <= 1) day = counted.day;
  }
  if (month < 1 || month > 12 || day < 1 ||
      day > MonthLength(civil.year, static_cast<int>(month))) {
    return InputError(Fault::kFieldRange, "", text);
  }
  return DaysFromCivil(civil.year, static_cast<int>(month), static_cast<int>(day));
}

SqlResult<int64_t> ScannedTime(const ScannedFields& f, std::string_view text) {
  int64_t hour = f.hour != 0 ? f.hour : f.second_of_day / 3600;
  const int64_t minute = f.minute != 0 ? f.minute : f.second_of_day / 60 % 60;
  const int64_t second = f.second != 0 ? f.second : f.second_of_day % 60;
  const int64_t micros = f.millis * 1000 + f.micros;
  if (f.twelve_hours) {
    if (hour < 1 || hour > 12) {
      return SqlStatus("22007",
                       "hour \"" + std::to_string(hour) + "\" is invalid for the 12-hour clock")
          .WithHint("Use the 24-hour clock, or give an hour between 1 and 12.");
    }
    hour = hour % 12 + f.pm * 12;
  }
  if (std::min({hour, minute, second, micros}) < 0 || hour > 23 || minute > 59 || second > 59 ||
      micros >= kMicrosPerSecond) {
    return InputError(Fault::kFieldRange, "", text);
  }
  return hour * kMicrosPerHour + minute * kMicrosPerMinute + second * kMicrosPerSecond + micros;
}

}  // namespace

SqlResult<ScannedDateTime> ScanByTemplate(std::string_view text, std::string_view format) {
  SQL_ASSIGN_OR_RETURN(const std::vector<TemplateItem> items, ParseTemplate(format));
  ScannedFields f;
  SQL_RETURN_IF_ERROR(TemplateScanner(text, &f).Run(items));
  ScannedDateTime out;
  out.precision = f.precision;
  SQL_ASSIGN_OR_RETURN(out.time, ScannedTime(f, text));
  SQL_ASSIGN_OR_RETURN(out.date, ScannedDate(f, text));
  if (f.zone_sign == 0) return out;
  if (f.zone_hour < 0 || f.zone_hour > 15 || f.zone_minute < 0 || f.zone_minute > 59) {
    return InputError(Fault::kOffsetRange, "", text);
  }
  out.offset = static_cast<int32_t>(f.zone_sign * (f.zone_hour * 3600 + f.zone_minute * 60));
  return out;
}

}  // namespace borealis::sql::datetime
