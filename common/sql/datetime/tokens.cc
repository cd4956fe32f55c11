#include "common/sql/datetime/tokens.h"

#include <charconv>
#include <cmath>

#include "common/sql/datetime/calendar.h"
#include "common/sql/text/ascii.h"

namespace borealis::sql::datetime {
namespace {

// PostgreSQL's limits.
constexpr size_t kTokensMax = 25;
constexpr size_t kTokenBytesMax = 256;        // of all tokens together
constexpr size_t kSignificantWordBytes = 10;  // "microseconds" is "microsecon"

class Tokenizer {
 public:
  explicit Tokenizer(std::string_view text) : rest_(text) {}

  Fault Run(std::vector<Token>* tokens) {
    size_t bytes = 0;
    while (!rest_.empty()) {
      const char c = Peek();
      if (ascii::IsDigit(c)) {
        token_.kind = Numeric();
      } else if (c == '.') {
        Take();
        TakeRun(ascii::IsDigit, "");
        token_.kind = Token::Kind::kNumber;
      } else if (ascii::IsAlpha(c)) {
        token_.kind = Alphabetic();
      } else if (c == '+' || c == '-') {
        DATETIME_RETURN_IF_FAULT(Signed());
      } else if (ascii::IsSpace(c) || ascii::IsPunct(c)) {
        rest_.remove_prefix(1);
        continue;
      } else {
        return Fault::kSyntax;
      }
      bytes += token_.text.size() + 1;
      if (tokens->size() == kTokensMax || bytes > kTokenBytesMax) return Fault::kSyntax;
      tokens->push_back(std::move(token_));
      token_ = {};
    }
    return Fault::kNone;
  }

 private:
  char Peek() const { return rest_.empty() ? '\0' : rest_[0]; }
  bool PeekAny(std::string_view set) const { return set.find(Peek()) != std::string_view::npos; }
  void Take() {
    token_.text += ascii::Lower(rest_[0]);
    rest_.remove_prefix(1);
  }
  void TakeRun(bool (*in_class)(char), std::string_view others) {
    while (in_class(Peek()) || PeekAny(others)) Take();
  }

  Token::Kind Numeric() {
    TakeRun(ascii::IsDigit, "");
    if (Peek() == ':') {
      TakeRun(ascii::IsDigit, ":.");
      return Token::Kind::kTime;
    }
    if (!PeekAny("-/.")) return Token::Kind::kNumber;
    const std::string_view separator = rest_.substr(0, 1);
    Take();
    if (!ascii::IsDigit(Peek())) {
      TakeRun(ascii::IsAlnum, separator);
      return Token::Kind::kDate;
    }
    TakeRun(ascii::IsDigit, "");
    if (!PeekAny(separator)) return separator == "." ? Token::Kind::kNumber : Token::Kind::kDate;
    TakeRun(ascii::IsDigit, separator);
    return Token::Kind::kDate;
  }

  Token::Kind Alphabetic() {
    TakeRun(ascii::IsAlpha, "");
    // A digit continues a zone name ("est5edt"), but not a keyword ("j2451187", "t0405").
    const bool numbered = Peek() == '+' || ascii::IsDigit(Peek());
    if (!PeekAny("-/.") && (!numbered || FindKeyword(token_.text))) return Token::Kind::kWord;
    TakeRun(ascii::IsAlnum, "+-/_.:");
    return Token::Kind::kDate;
  }

  Fault Signed() {
    Take();
    while (ascii::IsSpace(Peek())) rest_.remove_prefix(1);
    if (ascii::IsDigit(Peek())) {
      token_.kind = Token::Kind::kSigned;
      TakeRun(ascii::IsDigit, ":.-");
    } else if (ascii::IsAlpha(Peek())) {
      TakeRun(ascii::IsAlpha, "");
    } else {
      return Fault::kSyntax;
    }
    return Fault::kNone;
  }

  std::string_view rest_;
  Token token_;
};

template <typename Integer>
bool TakeSignedDigits(std::string_view* text, Integer* out) {
  const char* begin = text->data() + (text->starts_with('+') ? 1 : 0);
  *out = 0;
  const std::from_chars_result result = std::from_chars(begin, text->data() + text->size(), *out);
  if (result.ptr != begin) text->remove_prefix(result.ptr - text->data());
  return result.ec != std::errc::result_out_of_range;
}

bool TakeColon(std::string_view* text) {
  if (!text->starts_with(':')) return false;
  text->remove_prefix(1);
  return true;
}

// Tests for a name or its first three letters.
bool IsNameOrShort(std::string_view word, std::string_view name) {
  return ascii::EqualsIgnoringCase(word, word.size() == 3 ? name.substr(0, 3) : name);
}

}  // namespace

SqlStatus InputError(Fault fault, std::string_view type, std::string_view text) {
  const std::string quoted = ": \"" + std::string(text) + "\"";
  switch (fault) {
    case Fault::kNone:
      return {};
    case Fault::kFieldRange:
      return SqlStatus("22008", "date/time field value out of range" + quoted);
    case Fault::kMonthDayRange:
      return SqlStatus("22008", "date/time field value out of range" + quoted)
          .WithHint("Perhaps you need a different \"datestyle\" setting.");
    case Fault::kIntervalRange:
      return SqlStatus("22015", "interval field value out of range" + quoted);
    case Fault::kOffsetRange:
      return SqlStatus("22009", "time zone displacement out of range" + quoted);
    case Fault::kSyntax:
      break;
  }
  return SqlStatus("22007", "invalid input syntax for type " + std::string(type) + quoted);
}

Fault Tokenize(std::string_view text, std::vector<Token>* tokens) {
  tokens->reserve(4);
  return Tokenizer(text).Run(tokens);
}

std::optional<Unit> FindUnit(std::string_view word) {
  // Indexed by Unit.
  static constexpr std::string_view kSpellings[] = {" microsecon us usec usecs usecond useconds ",
                                                    " millisecon ms msec msecs msecond mseconds ",
                                                    " second seconds s sec secs ",
                                                    " minute minutes m min mins ",
                                                    " hour hours h hr hrs ",
                                                    " day days d ",
                                                    " week weeks w ",
                                                    " month months mon mons ",
                                                    " quarter qtr ",
                                                    " year years y yr yrs ",
                                                    " decade decades dec decs ",
                                                    " century centuries c cent ",
                                                    " millennium millennia mil mils ",
                                                    " timezone ",
                                                    " timezone_h ",
                                                    " timezone_m "};
  word = word.substr(0, kSignificantWordBytes);
  if (word.find(' ') != std::string_view::npos) return std::nullopt;
  const std::string key = " " + std::string(word) + " ";
  for (size_t i = 0; i < std::size(kSpellings); ++i) {
    if (kSpellings[i].find(key) != std::string_view::npos) return static_cast<Unit>(i);
  }
  return std::nullopt;
}

std::optional<Keyword> FindKeyword(std::string_view word) {
  using Kind = Keyword::Kind;
  constexpr auto label = [](Unit unit) { return Keyword{Kind::kLabel, static_cast<int>(unit)}; };
  static constexpr std::pair<std::string_view, Keyword> kWords[] = {
      {"t", {Kind::kTimeLabel}},
      {"am", {Kind::kMeridiem, 0}},
      {"pm", {Kind::kMeridiem, 12}},
      {"ad", {Kind::kEra, 0}},
      {"bc", {Kind::kEra, 1}},
      {"at", {Kind::kNoise}},
      {"on", {Kind::kNoise}},
      {"dst", {Kind::kDst}},
      {"now", {Kind::kNow}},
      {"yesterday", {Kind::kRelativeDay, -1}},
      {"today", {Kind::kRelativeDay, 0}},
      {"tomorrow", {Kind::kRelativeDay, 1}},
      {"allballs", {Kind::kMidnightUtc}},
      {"epoch", {Kind::kEpoch}},
      {"infinity", {Kind::kInfinity, 1}},
      {"-infinity", {Kind::kInfinity, -1}},
      {"sept", {Kind::kMonth, 9}},
      {"tues", {Kind::kWeekday}},
      {"weds", {Kind::kWeekday}},
      {"thur", {Kind::kWeekday}},
      {"thurs", {Kind::kWeekday}},
      {"y", label(Unit::kYear)},
      {"m", label(Unit::kMonth)},
      {"d", label(Unit::kDay)},
      {"h", label(Unit::kHour)},
      {"mm", label(Unit::kMinute)},
      {"s", label(Unit::kSecond)},
      {"j", label(Unit::kJulian)},
      {"jd", label(Unit::kJulian)},
      {"julian", label(Unit::kJulian)},
      {"dow", label(Unit::kDayOfWeek)},
      {"isodow", label(Unit::kIsoDayOfWeek)},
      {"doy", label(Unit::kDayOfYear)},
      {"isoyear", label(Unit::kIsoYear)}};
  for (const auto& [spelling, keyword] : kWords) {
    if (word == spelling) return keyword;
  }
  for (int month = 1; month <= 12; ++month) {
    if (IsNameOrShort(word, kMonthNames[month - 1])) return Keyword{Kind::kMonth, month};
  }
  for (std::string_view day : kDayNames) {
    if (IsNameOrShort(word, day)) return Keyword{Kind::kWeekday};
  }
  return std::nullopt;
}

bool TakeInteger(std::string_view* text, int64_t* out) {
  return TakeSignedDigits(text, out);
}

bool TakeInteger(std::string_view* text, int* out) {
  return TakeSignedDigits(text, out);
}

Fault ParseFraction(std::string_view text, double* out) {
  *out = 0;
  if (text == ".") return Fault::kNone;
  if (!text.starts_with('.')) return Fault::kSyntax;
  const char* end = text.data() + text.size();
  return std::from_chars(text.data(), end, *out).ptr == end ? Fault::kNone : Fault::kSyntax;
}

Fault ParseFractionalSecond(std::string_view text, int* micros) {
  double fraction = 0;
  DATETIME_RETURN_IF_FAULT(ParseFraction(text, &fraction));
  *micros = static_cast<int>(std::rint(fraction * 1e6));
  return Fault::kNone;
}

Fault ParseClock(std::string_view text, bool minutes_first, ClockReading* out) {
  *out = {};
  if (!TakeInteger(&text, &out->hour)) return Fault::kFieldRange;
  if (!TakeColon(&text)) return Fault::kSyntax;
  if (!TakeInteger(&text, &out->minute)) return Fault::kFieldRange;
  const bool three_fields = TakeColon(&text);
  if (three_fields && !TakeInteger(&text, &out->second)) return Fault::kFieldRange;
  if (!text.empty()) DATETIME_RETURN_IF_FAULT(ParseFractionalSecond(text, &out->micros));
  if (!three_fields && (minutes_first || !text.empty())) {
    if (out->hour > 59) return Fault::kFieldRange;
    *out = {0, static_cast<int>(out->hour), out->minute, out->micros};
  }
  const bool valid = out->minute >= 0 && out->minute < 60 && out->second >= 0 && out->second <= 60;
  return valid ? Fault::kNone : Fault::kFieldRange;
}

Fault ParseOffset(std::string_view text, int32_t* out) {
  const bool negative = text.starts_with('-');
  if (!negative && !text.starts_with('+')) return Fault::kSyntax;
  const bool run_together = text.size() > 3;
  text.remove_prefix(1);
  int hours = 0, minutes = 0, seconds = 0;
  bool fits = TakeInteger(&text, &hours);
  if (TakeColon(&text)) {
    fits &= TakeInteger(&text, &minutes);
    if (TakeColon(&text)) fits &= TakeInteger(&text, &seconds);
  } else if (text.empty() && run_together) {
    minutes = hours % 100;
    hours /= 100;
  }
  if (!fits || std::min({hours, minutes, seconds}) < 0 || hours > 15 || minutes > 59 ||
      seconds > 59) {
    return Fault::kOffsetRange;
  }
  *out = (hours * 3600 + minutes * 60 + seconds) * (negative ? -1 : 1);
  return text.empty() ? Fault::kNone : Fault::kSyntax;
}

}  // namespace borealis::sql::datetime
