#include "common/sql/regex/scanner.h"

#include <optional>

#include "common/sql/text/ascii.h"
#include "common/sql/text/utf8.h"

namespace borealis::sql::regex {
namespace {

constexpr std::string_view kBadEscape = "invalid escape \\ sequence";
constexpr std::string_view kBadRange = "invalid character range";
constexpr std::string_view kOpenBracket = "brackets [] not balanced";
constexpr uint32_t kCodeMax = 0x7ffffffe;

// Returns the position of `name` in a list that is separated by blanks. An entry may have several
// names, separated by commas.
std::optional<uint32_t> PositionInList(std::string_view list, std::string_view name) {
  for (uint32_t position = 0; !list.empty();) {
    const size_t end = list.find_first_of(" ,");
    if (list.substr(0, end) == name) return position;
    if (list[end] == ' ') ++position;
    list.remove_prefix(end + 1);
  }
  return std::nullopt;
}

// Resolves "[.x.]": one character, or its name in POSIX's portable character set.
std::optional<uint32_t> CollatingElement(std::string_view name) {
  if (name.empty()) return std::nullopt;
  size_t end = 0;
  const char32_t code = utf8::Next(name, &end);
  if (end == name.size()) return code;
  static constexpr std::pair<uint32_t, std::string_view> kNames[] = {
      {0,
       "NUL SOH STX ETX EOT ENQ ACK BEL,alert BS,backspace HT,tab LF,newline VT,vertical-tab "
       "FF,form-feed CR,carriage-return SO SI DLE DC1 DC2 DC3 DC4 NAK SYN ETB CAN EM SUB ESC "
       "IS4,FS IS3,GS IS2,RS IS1,US space exclamation-mark quotation-mark number-sign dollar-sign "
       "percent-sign ampersand apostrophe left-parenthesis right-parenthesis asterisk plus-sign "
       "comma hyphen,hyphen-minus period,full-stop slash,solidus zero one two three four five six "
       "seven eight nine colon semicolon less-than-sign equals-sign greater-than-sign "
       "question-mark commercial-at "},
      {'[',
       "left-square-bracket backslash,reverse-solidus right-square-bracket "
       "circumflex,circumflex-accent underscore,low-line grave-accent "},
      {'{',
       "left-brace,left-curly-bracket vertical-line right-brace,right-curly-bracket tilde DEL "}};
  for (const auto& [first, list] : kNames) {
    if (const std::optional<uint32_t> position = PositionInList(list, name)) {
      return first + *position;
    }
  }
  return std::nullopt;
}

}  // namespace

bool CharacterSet::Contains(char32_t code, const Options& options) const {
  const auto listed = [&](char32_t c) {
    return std::any_of(ranges.begin(), ranges.end(),
                       [c](const auto& range) { return c >= range.first && c <= range.second; });
  };
  bool found = listed(code) || std::any_of(classes.begin(), classes.end(), [&](const auto& entry) {
                 return IsInClass(code, entry.first, options.rules) == entry.second;
               });
  if (!found && options.ignore_case) {
    // The character must be a case of a listed one: the Kelvin sign folds to "k", but is no case of
    // it.
    const char32_t lower = LowerCase(code, options.rules), upper = UpperCase(code, options.rules);
    found = (listed(lower) && UpperCase(lower, options.rules) == code) ||
            (listed(upper) && LowerCase(upper, options.rules) == code);
  }
  return negated ? !found && !(options.newline_stops && code == '\n') : found;
}

void AddToSet(Escape element, const Options& options, CharacterSet* set) {
  if (element.kind == Escape::Kind::kCharacter) {
    const char32_t code = element.value;
    set->ranges.emplace_back(code, code);
    if (!options.ignore_case) return;
    for (char32_t other : {LowerCase(code, options.rules), UpperCase(code, options.rules)}) {
      if (other != code) set->ranges.emplace_back(other, other);
    }
    return;
  }
  CharacterClass which = static_cast<CharacterClass>(element.value);
  if (options.ignore_case && (which == CharacterClass::kLower || which == CharacterClass::kUpper)) {
    which = CharacterClass::kAlpha;
  }
  set->classes.emplace_back(which, element.kind == Escape::Kind::kClass);
}

bool Scanner::Take(std::string_view text) {
  if (!rest_.starts_with(text)) return false;
  rest_.remove_prefix(text.size());
  return true;
}

char32_t Scanner::TakeCharacter() {
  size_t length = 0;
  const char32_t code = utf8::Next(rest_, &length);
  rest_.remove_prefix(length);
  return code;
}

void Scanner::SkipThrough(char end) {
  const size_t at = rest_.find(end);
  rest_.remove_prefix(at == std::string_view::npos ? rest_.size() : at + 1);
}

void Scanner::Fail(std::string_view reason) {
  if (failure_.empty()) failure_ = reason;
  rest_ = {};
}

uint32_t Scanner::TakeDigits(int base, size_t min, size_t max) {
  uint64_t value = 0;
  size_t count = 0;
  for (; count < max; ++count) {
    const int digit = ascii::HexValue(Peek());
    if (digit < 0 || digit >= base) break;
    value = std::min<uint64_t>(value * base + digit, UINT32_MAX);
    rest_.remove_prefix(1);
  }
  if (count < min) Fail(kBadEscape);
  return static_cast<uint32_t>(value);
}

// One digit is always a back reference; several are one if such a group exists, else octal.
Escape Scanner::TakeNumberedEscape(size_t groups) {
  const std::string_view start = rest_;
  if (Peek() != '0') {
    const uint32_t number = TakeDigits(10, 1, 255);
    if (number < 10 || number <= groups) return {Escape::Kind::kBackReference, number};
    rest_ = start;
  }
  return {Escape::Kind::kCharacter, TakeDigits(8, 1, Peek() <= '3' ? 3 : 2)};
}

Escape Scanner::TakeEscape(size_t groups) {
  using Kind = Escape::Kind;
  if (done()) {
    Fail(kBadEscape);
    return {};
  }
  const char letter = Peek();
  if (ascii::IsDigit(letter)) return TakeNumberedEscape(groups);
  const char32_t code = TakeCharacter();
  if (!ascii::IsAlpha(letter)) return {Kind::kCharacter, code};
  if (const size_t i = std::string_view("abBefnrtv").find(letter); i != std::string_view::npos) {
    return {Kind::kCharacter, static_cast<uint32_t>("\a\b\\\033\f\n\r\t\v"[i])};
  }
  if (const size_t i = std::string_view("AZ^$mMyY").find(letter); i != std::string_view::npos) {
    return {Kind::kAnchor, static_cast<uint32_t>(i)};  // in the order of Anchor
  }
  if (const size_t i = std::string_view("dswDSW").find(letter); i != std::string_view::npos) {
    static constexpr CharacterClass kClasses[] = {CharacterClass::kDigit, CharacterClass::kSpace,
                                                  CharacterClass::kWord};
    return {i < 3 ? Kind::kClass : Kind::kNegatedClass, static_cast<uint32_t>(kClasses[i % 3])};
  }
  uint32_t value = UINT32_MAX;
  if (letter == 'c' && !done()) value = TakeCharacter() & 037;
  if (letter == 'u') value = TakeDigits(16, 4, 4);
  if (letter == 'U') value = TakeDigits(16, 8, 8);
  if (letter == 'x') value = TakeDigits(16, 1, 255);
  if (value > kCodeMax) Fail(kBadEscape);
  return {Kind::kCharacter, std::min(value, kCodeMax)};
}

std::string_view Scanner::TakeBracketName(std::string_view end) {
  const std::string_view name = rest_.substr(0, rest_.find(end));
  rest_.remove_prefix(name.size());
  if (!Take(end)) Fail(kOpenBracket);
  return name;
}

Escape Scanner::TakeBracketElement(const Options& options, size_t groups) {
  if (Take("[:")) {
    const std::optional<uint32_t> which = PositionInList(  // in the order of CharacterClass
        "alnum alpha ascii blank cntrl digit graph lower print punct space upper xdigit word ",
        TakeBracketName(":]"));
    if (!which) Fail("invalid character class");
    return {Escape::Kind::kClass, which.value_or(0)};
  }
  const bool equivalence = Take("[=");
  if (equivalence || Take("[.")) {
    const std::optional<uint32_t> code =
        CollatingElement(TakeBracketName(equivalence ? "=]" : ".]"));
    if (!code) Fail("invalid collating element");
    if (equivalence && Peek() == '-' && Peek(1) != ']') Fail(kBadRange);
    return {Escape::Kind::kCharacter, code.value_or(0)};
  }
  if (options.syntax == Options::Syntax::kAdvanced && Take("\\")) {
    const Escape escape = TakeEscape(groups);
    if (escape.kind < Escape::Kind::kAnchor) return escape;
    Fail(kBadEscape);
  }
  if (!done()) return {Escape::Kind::kCharacter, TakeCharacter()};
  Fail(kOpenBracket);
  return {};
}

CharacterSet Scanner::TakeBracket(const Options& options, size_t groups) {
  CharacterSet set;
  set.negated = Take("^");
  const auto at_range_dash = [&] { return Peek() == '-' && Peek(1) != ']'; };
  for (bool first = true; failure_.empty() && (first || !Take("]")); first = false) {
    if (!first && at_range_dash()) Fail(kBadRange);
    const Escape low = TakeBracketElement(options, groups);
    if (low.kind != Escape::Kind::kCharacter || !at_range_dash()) {
      AddToSet(low, options, &set);
      continue;
    }
    Take("-");
    const Escape high = TakeBracketElement(options, groups);
    if (high.kind != Escape::Kind::kCharacter || high.value < low.value) Fail(kBadRange);
    set.ranges.emplace_back(low.value, high.value);
  }
  return set;
}

}  // namespace borealis::sql::regex
