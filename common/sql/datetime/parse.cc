// Assigns tokens to fields from left to right. Each field may be given once; what a bare number
// means follows from the fields seen so far and from DateStyle's order.
#include "common/sql/datetime/parse.h"

#include <utility>

#include "common/sql/datetime/calendar.h"
#include "common/sql/datetime/tokens.h"
#include "common/sql/datetime/values.h"
#include "common/sql/text/ascii.h"

namespace borealis::sql::datetime {
namespace {

class DateTimeParser {
 public:
  DateTimeParser(const DateTimeSettings& settings, int64_t now, bool time_only)
      : settings_(settings), now_(now), time_only_(time_only) {}

  SqlResult<ParsedDateTime> Run(std::string_view text, std::string_view type) {
    ParsedDateTime out;
    Fault fault = Tokenize(text, &tokens_);
    for (; fault == Fault::kNone && index_ < tokens_.size(); ++index_) fault = TakeToken();
    if (fault == Fault::kNone) fault = FinishDate();
    if (fault == Fault::kNone) fault = FinishTime(&out);
    if (fault == Fault::kNone) fault = Finish(&out);
    if (!unknown_zone_.empty()) return UnknownZone(unknown_zone_);
    SQL_RETURN_IF_ERROR(InputError(fault, type, text));
    return out;
  }

 private:
  using Fields = uint32_t;
  static constexpr Fields kYear = 1 << 0, kMonth = 1 << 1, kDay = 1 << 2, kHour = 1 << 3,
                          kMinute = 1 << 4, kSecond = 1 << 5, kFraction = 1 << 6, kZone = 1 << 7,
                          kDst = 1 << 8, kDayOfYear = 1 << 9, kWeekday = 1 << 10, kEra = 1 << 11,
                          kMeridiem = 1 << 12, kSpecial = 1 << 13, kDaylightZone = 1 << 14;
  static constexpr Fields kDate = kYear | kMonth | kDay;
  static constexpr Fields kTime = kHour | kMinute | kSecond | kFraction;

  bool Has(Fields fields) const { return (seen_ & fields) == fields; }
  Fault Claim(Fields fields) {
    if ((seen_ & fields) != 0) return Fault::kSyntax;
    seen_ |= fields;
    return Fault::kNone;
  }
  Fault Set(Fields fields, int* field, int value) {
    *field = value;
    return Claim(fields);
  }
  void SetDate(int64_t date) {
    const CivilTime civil = CivilOfDate(date);
    year_ = static_cast<int>(civil.year);
    month_ = civil.month;
    day_ = civil.day;
  }
  void SetTime(int64_t time) {
    const CivilTime civil = ToCivil(time);
    clock_ = {time / kMicrosPerHour, civil.minute, civil.second, civil.micros};
  }
  int64_t LocalNow() const { return now_ + OffsetMicros(settings_.zone, now_); }

  Fault TakeToken() {
    const std::string_view text = tokens_[index_].text;
    switch (tokens_[index_].kind) {
      case Token::Kind::kDate:
        return TakeDateLike(text);
      case Token::Kind::kTime:
        DATETIME_RETURN_IF_FAULT(DropTimeLabel());
        DATETIME_RETURN_IF_FAULT(ParseClock(text, false, &clock_));
        return !time_only_ && ClockOverflows() ? Fault::kFieldRange : Claim(kTime);
      case Token::Kind::kSigned:
        return TakeOffset(text);
      case Token::Kind::kNumber:
        return label_ || time_label_ ? TakeLabelled(text) : TakeBareNumber(text);
      case Token::Kind::kWord:
        return TakeWord(text);
    }
    return Fault::kSyntax;
  }

  Fault DropTimeLabel() {
    time_label_ = false;
    return label_ ? Fault::kSyntax : Fault::kNone;
  }

  Fault TakeOffset(std::string_view text) {
    DATETIME_RETURN_IF_FAULT(ParseOffset(text, &offset_));
    return Claim(kZone);
  }

  bool LeadsTimeOfDay(bool before_clock) const {
    return index_ == 0 && tokens_.size() >= 2 &&
           (tokens_.back().kind == Token::Kind::kDate ||
            (before_clock && tokens_[1].kind == Token::Kind::kTime));
  }

  Fault TakeDateLike(std::string_view text) {
    if (label_ == Unit::kJulian && !time_only_) {  // "J2451187-08"
      int day = 0;
      if (!TakeInteger(&text, &day)) return Fault::kFieldRange;
      label_.reset();
      DATETIME_RETURN_IF_FAULT(TakeOffset(text));
      DATETIME_RETURN_IF_FAULT(TakeJulian(day, ""));
      return Claim(kTime);
    }
    const bool labelled = label_ || time_label_;
    if (time_only_ ? LeadsTimeOfDay(true) : !labelled && !Has(kMonth | kDay)) {
      return TakeSeparatedDate(text);
    }
    if (!labelled && !ascii::IsDigit(text[0])) {
      named_zone_ = TimeZone::Find(text);
      if (named_zone_) return Claim(kZone);
      unknown_zone_ = text;
      return Fault::kSyntax;
    }
    DATETIME_RETURN_IF_FAULT(DropTimeLabel());  // "040506-08"
    const size_t dash = text.find('-');
    if (Has(kTime) || dash == std::string_view::npos) return Fault::kSyntax;
    DATETIME_RETURN_IF_FAULT(TakeOffset(text.substr(dash)));
    return TakeRunTogether(text.substr(0, dash), !time_only_);
  }

  // A month's name is taken first, as it decides what the numbers around it mean.
  Fault TakeSeparatedDate(std::string_view text) {
    std::vector<std::string_view> numbers;
    bool named_month = false;
    while (!text.empty()) {
      while (!text.empty() && !ascii::IsAlnum(text[0])) text.remove_prefix(1);
      if (text.empty()) return Fault::kSyntax;
      const bool digits = ascii::IsDigit(text[0]);
      const std::string_view part(
          text.begin(),
          std::find_if_not(text.begin(), text.end(), digits ? ascii::IsDigit : ascii::IsAlpha));
      text.remove_prefix(std::min(part.size() + 1, text.size()));
      if (digits) {
        numbers.push_back(part);
        continue;
      }
      const std::optional<Keyword> word = FindKeyword(part);
      if (!word || word->kind != Keyword::Kind::kMonth) return Fault::kSyntax;
      DATETIME_RETURN_IF_FAULT(Set(kMonth, &month_, word->value));
      named_month = true;
    }
    for (std::string_view number : numbers) {
      DATETIME_RETURN_IF_FAULT(TakeDateField(number, named_month));
    }
    return (seen_ & ~(kDayOfYear | kZone)) == kDate ? Fault::kNone : Fault::kSyntax;
  }

  Fault TakeBareNumber(std::string_view text) {
    const size_t point = text.find('.');
    const bool dotted = point != std::string_view::npos;
    if (dotted && (time_only_ ? LeadsTimeOfDay(false) : (seen_ & kDate) == 0)) {
      return TakeSeparatedDate(text);  // "1999.008"
    }
    if (time_only_ || (dotted && point > 2)) return TakeRunTogether(text, false);
    if (text.size() >= 6 && ((seen_ & kDate) == 0 || (seen_ & kTime) == 0)) {
      return TakeRunTogether(text, true);
    }
    return TakeDateField(text, named_month_);
  }

  Fault TakeDateField(std::string_view text, bool named_month) {
    std::string_view rest = text;
    int value = 0;
    if (!TakeInteger(&rest, &value)) return Fault::kFieldRange;
    if (rest.size() == text.size()) return Fault::kSyntax;
    if (!rest.empty()) DATETIME_RETURN_IF_FAULT(ParseFractionalSecond(rest, &clock_.micros));
    const DateOrder order = settings_.date_style.order;
    const bool year_first = text.size() >= 3 || order == DateOrder::kYmd;
    const auto year = [&] {
      short_year_ = text.size() <= 2;
      return Set(kYear, &year_, value);
    };
    switch (seen_ & kDate) {
      case 0:
        if (year_first) return year();
        return order == DateOrder::kDmy ? Set(kDay, &day_, value) : Set(kMonth, &month_, value);
      case kYear:
        if (text.size() == 3 && value >= 1 && value <= 366) {
          return Set(kDayOfYear | kMonth | kDay, &day_, value);
        }
        return Set(kMonth, &month_, value);
      case kMonth:
        return named_month && year_first ? year() : Set(kDay, &day_, value);
      case kYear | kMonth:
        if (named_month && text.size() >= 3 && short_year_) {  // "08-Jan-1999" under YMD
          short_year_ = false;
          std::swap(year_, value);
        }
        return Set(kDay, &day_, value);
      case kDay:
        return Set(kMonth, &month_, value);
      case kMonth | kDay:
        return year();
      case kDate:
        return TakeRunTogether(text, false);
      default:
        return Fault::kSyntax;
    }
  }

  // Takes "19990108", "990108", "0405" or "040506.789".
  Fault TakeRunTogether(std::string_view text, bool may_be_date) {
    const auto number = [&](size_t at, size_t length) {
      std::string_view digits = text.substr(at, length);
      int value = 0;
      return TakeInteger(&digits, &value) ? value : INT32_MAX;
    };
    const size_t point = text.find('.');
    if (point != std::string_view::npos) {
      DATETIME_RETURN_IF_FAULT(ParseFractionalSecond(text.substr(point), &clock_.micros));
      text = text.substr(0, point);
    } else if (may_be_date && !Has(kDate) && text.size() >= 6) {
      year_ = number(0, text.size() - 4);
      month_ = number(text.size() - 4, 2);
      day_ = number(text.size() - 2, 2);
      short_year_ = text.size() == 6;
      return Claim(kDate);
    }
    if (text.size() != 4 && text.size() != 6) return Fault::kSyntax;
    clock_ = {number(0, 2), number(2, 2), number(4, 2), clock_.micros};
    return Claim(kTime);
  }

  Fault TakeJulian(int day, std::string_view fraction_text) {
    SetDate(day - kJulianDayOfEpoch);
    julian_ = true;
    if (fraction_text.empty()) return Claim(kDate);
    double fraction = 0;
    DATETIME_RETURN_IF_FAULT(ParseFraction(fraction_text, &fraction));
    SetTime(static_cast<int64_t>(fraction * kMicrosPerDay));
    return Claim(kDate | kTime);
  }

  Fault TakeLabelled(std::string_view text) {
    std::string_view rest = text;
    int value = 0;
    if (!TakeInteger(&rest, &value)) return Fault::kFieldRange;
    const std::optional<Unit> label = std::exchange(label_, std::nullopt);
    time_label_ = false;
    special_.reset();
    if (!label) return TakeRunTogether(text, false);
    if (label == Unit::kJulian) return TakeJulian(value, rest);
    if (label == Unit::kSecond) {
      if (!rest.empty()) DATETIME_RETURN_IF_FAULT(ParseFractionalSecond(rest, &clock_.micros));
      return Set(rest.empty() ? kSecond : kSecond | kFraction, &clock_.second, value);
    }
    if (!rest.empty()) return Fault::kSyntax;
    if (label == Unit::kMinute || (label == Unit::kMonth && Has(kMonth | kHour))) {
      return Set(kMinute, &clock_.minute, value);
    }
    if (label == Unit::kYear) return Set(kYear, &year_, value);
    if (label == Unit::kMonth) return Set(kMonth, &month_, value);
    if (label == Unit::kDay) return Set(kDay, &day_, value);
    clock_.hour = value;
    return label == Unit::kHour ? Claim(kHour) : Fault::kSyntax;
  }

  Fault TakeWord(std::string_view text) {
    if (const ZoneAbbreviation* abbreviation = FindZoneAbbreviation(text)) {
      offset_ = abbreviation->offset;
      if (!abbreviation->zone.empty()) changing_abbreviation_ = abbreviation;
      return Claim(abbreviation->is_dst ? kZone | kDaylightZone : kZone);
    }
    if (const std::optional<Keyword> keyword = FindKeyword(text)) return TakeKeyword(*keyword);
    named_zone_ = TimeZone::Find(text);
    return named_zone_ ? Claim(kZone) : Fault::kSyntax;
  }

  Fault TakeKeyword(Keyword word) {
    using Kind = Keyword::Kind;
    switch (word.kind) {
      case Kind::kMonth:
        return time_only_ ? Fault::kSyntax : TakeMonthName(word.value);
      case Kind::kWeekday:
        return time_only_ ? Fault::kSyntax : Claim(kWeekday);
      case Kind::kMeridiem:
        return Set(kMeridiem, &meridiem_, word.value);
      case Kind::kEra:
        before_christ_ = word.value != 0;
        return Claim(kEra);
      case Kind::kLabel:
        label_ = static_cast<Unit>(word.value);
        return Fault::kNone;
      case Kind::kTimeLabel:
        return TakeTimeLabel();
      case Kind::kDst:
        offset_ += 3600;
        return Claim(kDst | kDaylightZone);
      case Kind::kNow:
        SetTime(FloorMod(LocalNow(), kMicrosPerDay));
        if (time_only_) return Claim(kTime);
        SetDate(FloorDiv(LocalNow(), kMicrosPerDay));
        offset_ = static_cast<int32_t>((LocalNow() - now_) / kMicrosPerSecond);
        return Claim(kDate | kTime | kZone);
      case Kind::kRelativeDay:
        SetDate(FloorDiv(LocalNow(), kMicrosPerDay) + word.value);
        return time_only_ ? Fault::kSyntax : Claim(kDate);
      case Kind::kMidnightUtc:
        return Claim(kTime | kZone);
      case Kind::kEpoch:
      case Kind::kInfinity:
        special_ = word;
        return time_only_ ? Fault::kSyntax : Claim(kSpecial);
      case Kind::kNoise:
        break;
    }
    return Fault::kNone;
  }

  Fault TakeMonthName(int month) {
    // In "4 Mar 1990", the number that was taken for the month turns out to be the day.
    const bool was_day = Has(kMonth) && !named_month_ && !Has(kDay) && month_ >= 1 && month_ <= 31;
    if (was_day) day_ = month_;
    named_month_ = true;
    return Set(was_day ? kDay : kMonth, &month_, month);
  }

  Fault TakeTimeLabel() {
    if ((!time_only_ && !Has(kDate)) || index_ + 1 == tokens_.size()) return Fault::kSyntax;
    const Token::Kind next = tokens_[index_ + 1].kind;
    label_.reset();
    time_label_ = true;
    return next == Token::Kind::kWord || next == Token::Kind::kSigned ? Fault::kSyntax
                                                                      : Fault::kNone;
  }

  Fault FinishDate() {
    if (Has(kYear) && !julian_) {
      if (short_year_ && !before_christ_) year_ += year_ < 70 ? 2000 : 1900;
      if (year_ <= 0) return Fault::kFieldRange;
      if (before_christ_) year_ = 1 - year_;
    }
    if (Has(kDayOfYear)) SetDate(DaysFromCivil(year_, 1, 1) + day_ - 1);
    if (Has(kMonth) && (month_ < 1 || month_ > 12)) return Fault::kMonthDayRange;
    if (Has(kDay) && (day_ < 1 || day_ > 31)) return Fault::kMonthDayRange;
    return Has(kDate) && day_ > MonthLength(year_, month_) ? Fault::kFieldRange : Fault::kNone;
  }

  int64_t ClockMicros() const {
    return clock_.hour * kMicrosPerHour + clock_.minute * kMicrosPerMinute +
           clock_.second * kMicrosPerSecond + clock_.micros;
  }
  bool ClockOverflows() const {
    return clock_.hour > 24 || clock_.minute > 59 || clock_.second > 60 ||
           ClockMicros() > kMicrosPerDay;
  }

  Fault FinishTime(ParsedDateTime* out) {
    if (Has(kMeridiem)) {
      if (clock_.hour > 12) return Fault::kFieldRange;
      clock_.hour = clock_.hour % 12 + meridiem_;
    }
    // In a timestamp, PostgreSQL lets the fields of a time without colons carry over.
    if (time_only_ && ClockOverflows()) return Fault::kFieldRange;
    out->time = ClockMicros();
    return Fault::kNone;
  }

  Fault Finish(ParsedDateTime* out) {
    if (special_) {
      *out = {special_->value, -kUnixEpochSeconds / kSecondsPerDay, 0, 0};
      return Fault::kNone;
    }
    if (!Has(time_only_ ? kTime : kDate)) return Fault::kSyntax;
    out->date =
        Has(kDate) ? DaysFromCivil(year_, month_, day_) : FloorDiv(LocalNow(), kMicrosPerDay);
    out->offset = offset_;
    if (Has(kZone) && !named_zone_ && changing_abbreviation_ == nullptr) return Fault::kNone;
    if (Has(kDst)) return Fault::kSyntax;
    if (!Has(kDate) && (named_zone_ ? !named_zone_->ConstantOffset() : (seen_ & kDate) != 0)) {
      return Fault::kSyntax;
    }
    const int64_t local = out->date * kSecondsPerDay + out->time / kMicrosPerSecond;
    out->offset = changing_abbreviation_ != nullptr
                      ? NamedZone(*changing_abbreviation_).OffsetOfLocal(local)
                      : (named_zone_ ? *named_zone_ : settings_.zone).OffsetOfLocal(local);
    return Fault::kNone;
  }

  const DateTimeSettings& settings_;
  const int64_t now_;
  const bool time_only_;

  std::vector<Token> tokens_;
  size_t index_ = 0;
  std::optional<Unit> label_;  // of the next number
  bool time_label_ = false;    // a "T" came just before

  Fields seen_ = 0;
  int year_ = 0, month_ = 0, day_ = 0, meridiem_ = 0;
  bool short_year_ = false, named_month_ = false, before_christ_ = false, julian_ = false;
  ClockReading clock_;
  int32_t offset_ = 0;
  std::optional<TimeZone> named_zone_;
  const ZoneAbbreviation* changing_abbreviation_ = nullptr;
  std::optional<Keyword> special_;  // "epoch" or an infinity
  std::string_view unknown_zone_;
};

}  // namespace

SqlResult<ParsedDateTime> ParseDateTime(std::string_view text, std::string_view type,
                                        const DateTimeSettings& settings, int64_t now) {
  return DateTimeParser(settings, now, /*time_only=*/false).Run(text, type);
}

SqlResult<ParsedDateTime> ParseTimeOfDay(std::string_view text, std::string_view type,
                                         const DateTimeSettings& settings, int64_t now) {
  return DateTimeParser(settings, now, /*time_only=*/true).Run(text, type);
}

}  // namespace borealis::sql::datetime
