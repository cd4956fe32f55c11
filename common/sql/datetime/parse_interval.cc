// Reads intervals in PostgreSQL's form ("1 year 2 mons 3 days 04:05:06 ago"), the SQL standard's
// ("1-2 3 4:05:06") and those of ISO 8601 ("P1Y2M3DT4H5M6S", "P0001-02-03T04:05:06").
#include <charconv>
#include <cmath>
#include <span>

#include "common/sql/datetime/calendar.h"
#include "common/sql/datetime/parse.h"
#include "common/sql/datetime/tokens.h"
#include "common/sql/text/ascii.h"

namespace borealis::sql::datetime {
namespace {

// A number whose two parts have the same sign.
struct Quantity {
  int64_t whole = 0;
  double fraction = 0;
};

// Adds value * scale to *sum. Returns false on overflow.
template <typename Integer>
bool Accumulate(int64_t value, int64_t scale, Integer* sum) {
  Integer product = 0;
  return !__builtin_mul_overflow(value, scale, &product) &&
         !__builtin_add_overflow(*sum, product, sum);
}

// Fractions spill downward: those of years to months, all others to days and microseconds.
struct IntervalSum {
  int64_t micros = 0;
  int32_t days = 0, months = 0, years = 0;

  bool AddMicros(Quantity n, int64_t scale) {
    const double part = n.fraction * static_cast<double>(scale);
    const double rounded = std::copysign(std::ceil(std::fabs(part) - 0.5), part);  // ties to zero
    return Accumulate(n.whole, scale, &micros) &&
           Accumulate(static_cast<int64_t>(rounded), 1, &micros);
  }
  bool AddFractionalDays(double part) {
    return Accumulate(static_cast<int64_t>(part), 1, &days) &&
           AddMicros({0, part - std::trunc(part)}, kMicrosPerDay);
  }
  bool AddYears(Quantity n, int scale) {
    return Accumulate(n.whole, scale, &years) &&
           Accumulate(static_cast<int64_t>(std::rint(n.fraction * scale * 12)), 1, &months);
  }

  Fault Add(Quantity n, Unit unit) {
    static constexpr int64_t kMicros[] = {1, 1000, kMicrosPerSecond, kMicrosPerMinute,
                                          kMicrosPerHour};
    static constexpr int kYears[] = {1, 10, 100, 1000};
    const int index = static_cast<int>(unit);
    bool fits = false;
    if (unit <= Unit::kHour) {
      fits = AddMicros(n, kMicros[index]);
    } else if (unit == Unit::kDay || unit == Unit::kWeek) {
      const int scale = unit == Unit::kDay ? 1 : 7;
      fits = Accumulate(n.whole, scale, &days) && AddFractionalDays(n.fraction * scale);
    } else if (unit == Unit::kMonth) {
      fits = Accumulate(n.whole, 1, &months) && AddFractionalDays(n.fraction * kDaysPerMonth);
    } else if (unit >= Unit::kYear && unit <= Unit::kMillennium) {
      fits = AddYears(n, kYears[index - static_cast<int>(Unit::kYear)]);
    } else {
      return Fault::kSyntax;
    }
    return fits ? Fault::kNone : Fault::kFieldRange;
  }

  Fault Negate() {
    if (micros == INT64_MIN || std::min({days, months, years}) == INT32_MIN) {
      return Fault::kFieldRange;
    }
    *this = {-micros, -days, -months, -years};
    return Fault::kNone;
  }
};

// Reads the tokens from right to left, so that a unit is known before its number.
class WordedIntervalParser {
 public:
  WordedIntervalParser(int32_t fields, IntervalSum* sum)
      : fields_(fields), sum_(sum), unit_(LastUnit(fields)) {}

  Fault Run(std::string_view text, IntervalStyle style) {
    std::vector<Token> tokens;
    DATETIME_RETURN_IF_FAULT(Tokenize(text, &tokens));
    // In the standard's style, a leading minus that is the only sign applies to all fields.
    const auto has_sign = [](const Token& t) { return t.text[0] == '-' || t.text[0] == '+'; };
    all_negative_ = style == IntervalStyle::kSqlStandard && !tokens.empty() &&
                    tokens[0].text[0] == '-' &&
                    std::none_of(tokens.begin() + 1, tokens.end(), has_sign);
    for (size_t i = tokens.size(); i-- > 0;) DATETIME_RETURN_IF_FAULT(Take(tokens[i]));
    if (seen_ == 0) return Fault::kSyntax;
    return ago_ ? sum_->Negate() : Fault::kNone;
  }

 private:
  static Unit LastUnit(int32_t fields) {
    if (fields == 0 || (fields & kSecondField) != 0) return Unit::kSecond;
    if ((fields & kMinuteField) != 0) return Unit::kMinute;
    if ((fields & kHourField) != 0) return Unit::kHour;
    if ((fields & kDayField) != 0) return Unit::kDay;
    return (fields & kMonthField) != 0 ? Unit::kMonth : Unit::kYear;
  }

  // Notes that the units from `first` to `last` were given, which each may be once.
  Fault Claim(Unit first, Unit last) {
    const uint32_t units = (2u << static_cast<int>(last)) - (1u << static_cast<int>(first));
    if ((seen_ & units) != 0) return Fault::kSyntax;
    seen_ |= units;
    return Fault::kNone;
  }

  Fault Take(const Token& token) {
    const std::string_view text = token.text;
    if (token.kind == Token::Kind::kWord) {
      unit_ = FindUnit(text);
      ago_ |= text == "ago";
      return unit_ || text == "ago" ? Fault::kNone : Fault::kSyntax;
    }
    int64_t micros = 0;
    if (token.kind == Token::Kind::kTime) {
      DATETIME_RETURN_IF_FAULT(ClockMicros(text, &micros));
    } else if (token.kind != Token::Kind::kSigned ||
               ClockMicros(text.substr(1), &micros) != Fault::kNone) {
      return TakeNumber(text);
    }
    // PostgreSQL drops what the fraction of a later field has spilled, as in "1:00 0.5 days".
    sum_->micros = text[0] == '-' || all_negative_ ? -micros : micros;
    unit_ = Unit::kDay;
    return Claim(Unit::kMicrosecond, Unit::kHour);
  }

  Fault ClockMicros(std::string_view text, int64_t* micros) const {
    ClockReading clock;
    DATETIME_RETURN_IF_FAULT(ParseClock(text, fields_ == (kMinuteField | kSecondField), &clock));
    *micros = clock.minute * kMicrosPerMinute + clock.second * kMicrosPerSecond + clock.micros;
    return Accumulate(clock.hour, kMicrosPerHour, micros) ? Fault::kNone : Fault::kFieldRange;
  }

  Fault TakeNumber(std::string_view text) {
    const int sign = text[0] == '-' ? -1 : 1;
    Quantity n;
    if (!TakeInteger(&text, &n.whole)) return Fault::kFieldRange;
    if (text.starts_with('-')) {  // years-months
      text.remove_prefix(1);
      int64_t months = 0;
      if (!TakeInteger(&text, &months) || months < 0 || months > 11) return Fault::kFieldRange;
      if (!text.empty()) return Fault::kSyntax;
      months *= sign;
      if (!Accumulate(n.whole, 12, &months)) return Fault::kFieldRange;
      n.whole = months;
      unit_ = Unit::kMonth;
    } else if (!text.empty()) {
      DATETIME_RETURN_IF_FAULT(ParseFraction(text, &n.fraction));
      n.fraction *= sign;
    }
    if (all_negative_ && sign > 0) n = {-n.whole, -n.fraction};
    if (!unit_) return Fault::kSyntax;
    const Unit unit = *unit_;
    DATETIME_RETURN_IF_FAULT(sum_->Add(n, unit));
    if (unit == Unit::kHour) unit_ = Unit::kDay;
    return Claim(unit == Unit::kSecond && n.fraction != 0 ? Unit::kMicrosecond : unit, unit);
  }

  const int32_t fields_;
  IntervalSum* sum_;
  std::optional<Unit> unit_;  // of the next number
  uint32_t seen_ = 0;
  bool all_negative_ = false;
  bool ago_ = false;
};

// The date half or the time half of an ISO 8601 duration.
struct IsoHalf {
  std::string_view designators;
  Unit units[4];
  char separator;
  size_t compact_digits;
};
constexpr IsoHalf kIsoDateHalf{
    "YMDW", {Unit::kYear, Unit::kMonth, Unit::kDay, Unit::kWeek}, '-', 8};
constexpr IsoHalf kIsoTimeHalf{"HMS", {Unit::kHour, Unit::kMinute, Unit::kSecond}, ':', 6};

Fault TakeIsoNumber(std::string_view* text, Quantity* out) {
  double value = 0;
  const auto [end, error] = std::from_chars(text->data(), text->data() + text->size(), value);
  if (error != std::errc() || ascii::IsAlpha(text->front())) return Fault::kSyntax;
  if (!(std::fabs(value) <= 1e15)) return Fault::kFieldRange;
  text->remove_prefix(end - text->data());
  *out = {static_cast<int64_t>(value), value - std::trunc(value)};
  return Fault::kNone;
}

// Adds "00010203" or "0001-02-03", whose first number `n` has been read already.
Fault AddIsoPositional(Quantity n, size_t digits, std::string_view rest, const IsoHalf& half,
                       IntervalSum* sum) {
  if (rest.empty() && digits == half.compact_digits) {
    DATETIME_RETURN_IF_FAULT(sum->Add({n.whole / 10000, 0}, half.units[0]));
    DATETIME_RETURN_IF_FAULT(sum->Add({n.whole / 100 % 100, 0}, half.units[1]));
    DATETIME_RETURN_IF_FAULT(sum->Add({n.whole % 100, 0}, half.units[2]));
    return sum->Add({0, n.fraction}, half.separator == '-' ? Unit::kDay : Unit::kMicrosecond);
  }
  for (size_t i = 0;; ++i) {
    DATETIME_RETURN_IF_FAULT(sum->Add(n, half.units[i]));
    if (rest.empty()) return Fault::kNone;
    if (i == 2 || rest[0] != half.separator) return Fault::kSyntax;
    rest.remove_prefix(1);
    DATETIME_RETURN_IF_FAULT(TakeIsoNumber(&rest, &n));
  }
}

Fault AddIsoHalf(std::string_view text, const IsoHalf& half, IntervalSum* sum) {
  for (bool first = true; !text.empty(); first = false) {
    const std::string_view number = text.substr(text[0] == '-' ? 1 : 0);
    const size_t digits = std::min(number.find_first_not_of("0123456789"), number.size());
    Quantity n;
    DATETIME_RETURN_IF_FAULT(TakeIsoNumber(&text, &n));
    if (text.empty() || text[0] == half.separator) {
      return first ? AddIsoPositional(n, digits, text, half, sum) : Fault::kSyntax;
    }
    const size_t unit = half.designators.find(text[0]);
    if (unit == std::string_view::npos) return Fault::kSyntax;
    DATETIME_RETURN_IF_FAULT(sum->Add(n, half.units[unit]));
    text.remove_prefix(1);
  }
  return Fault::kNone;
}

Fault ParseIsoInterval(std::string_view text, IntervalSum* sum) {
  const size_t time = std::min(text.find('T'), text.size());
  DATETIME_RETURN_IF_FAULT(AddIsoHalf(text.substr(1, time - 1), kIsoDateHalf, sum));
  return AddIsoHalf(text.substr(std::min(time + 1, text.size())), kIsoTimeHalf, sum);
}

}  // namespace

SqlResult<Interval> ParseInterval(std::string_view text, int32_t fields, IntervalStyle style) {
  IntervalSum sum;
  const Fault fault = text.size() >= 2 && text[0] == 'P'
                          ? ParseIsoInterval(text, &sum)
                          : WordedIntervalParser(fields, &sum).Run(text, style);
  SQL_RETURN_IF_ERROR(
      InputError(fault == Fault::kFieldRange ? Fault::kIntervalRange : fault, "interval", text));
  const int64_t months = int64_t{sum.years} * 12 + sum.months;
  if (months < INT32_MIN || months > INT32_MAX) return SqlStatus("22008", "interval out of range");
  return Interval{sum.micros, sum.days, static_cast<int32_t>(months)};
}

}  // namespace borealis::sql::datetime
