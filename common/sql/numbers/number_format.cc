#include "common/sql/numbers/number_format.h"

#include "common/sql/io.h"

namespace borealis::sql::number_format {
namespace {

struct Pattern {
  std::string_view name;
  Mark mark;
};
constexpr Pattern kPatterns[] = {
    {"EEEE", Mark::kExponent}, {"FM", Mark::kFill},  {"MI", Mark::kMinus},
    {"PL", Mark::kPlus},       {"PR", Mark::kAngle}, {"RN", Mark::kRoman},
    {"SG", Mark::kPlusMinus},  {"SP", Mark::kNone},  {"TH", Mark::kOrdinal},
    {"9", Mark::kDigit},       {"0", Mark::kDigit},  {".", Mark::kPoint},
    {",", Mark::kGroup},       {"B", Mark::kNone},   {"C", Mark::kNone},
    {"D", Mark::kPoint},       {"G", Mark::kGroup},  {"L", Mark::kCurrency},
    {"S", Mark::kSign},        {"V", Mark::kShift}};

SqlStatus Misplaced(std::string_view what) {
  return SqlStatus("42601", std::string(what));
}
SqlStatus Refused(std::string_view text) {
  return FeatureNotSupported("\"" + std::string(text) + "\" at this place of a number format");
}

// Takes what stands for itself: "quoted text", \" or one character.
std::string TakeLiteralText(std::string_view* rest) {
  const auto take = [&] {
    const std::string_view character = rest->substr(0, Utf8Offset(*rest, 1));
    rest->remove_prefix(character.size());
    return std::string(character);
  };
  if (!rest->starts_with('"')) {
    if (rest->starts_with("\\\"")) take();
    return take();
  }
  std::string text;
  for (take(); !rest->empty() && !rest->starts_with('"'); text += take()) {
    if (rest->starts_with('\\') && rest->size() > 1) take();
  }
  take();
  return text;
}

Token NextToken(std::string_view* rest) {
  for (const Pattern& pattern : kPatterns) {
    const std::string_view word = rest->substr(0, pattern.name.size());
    std::string small(pattern.name);
    for (char& c : small) c = static_cast<char>(c >= 'A' && c <= 'Z' ? c + 32 : c);
    if (word != pattern.name && word != small) continue;
    rest->remove_prefix(word.size());
    return {pattern.mark, std::string(word)};
  }
  return {Mark::kText, TakeLiteralText(rest)};
}

SqlStatus AddDigit(bool zero, NumberFormat* f) {
  if (f->Has({Mark::kAngle})) return Misplaced("\"9\" must be ahead of \"PR\"");
  f->last_digit = f->tokens.size();
  if (f->Has({Mark::kPoint})) {
    ++f->fraction;
    if (zero) f->zero_until = f->fraction;
    return {};
  }
  if (f->Has({Mark::kShift})) {
    if (zero) return Refused("0");
    ++f->shift;
  }
  if (zero && f->zero_from < 0) f->zero_from = f->whole;
  ++f->whole;
  return {};
}

// Whether a mark may stand after those before it.
SqlStatus CheckMark(Mark mark, const NumberFormat& f) {
  const bool placed = f.Has({Mark::kMinus, Mark::kPlus, Mark::kPlusMinus, Mark::kAngle});
  if (mark != Mark::kText && f.Has({Mark::kExponent})) {
    return Misplaced(mark == Mark::kExponent ? "cannot use \"EEEE\" twice"
                                             : "\"EEEE\" must be the last pattern used");
  }
  switch (mark) {
    case Mark::kPoint:
      if (f.Has({Mark::kPoint})) return Misplaced("multiple decimal points");
      if (!f.Has({Mark::kShift})) return {};
      return Misplaced("cannot use \"V\" and decimal point together");
    case Mark::kShift:
      if (!f.Has({Mark::kPoint})) return {};
      return Misplaced("cannot use \"V\" and decimal point together");
    case Mark::kSign:
      if (f.Has({Mark::kSign})) return Misplaced("cannot use \"S\" twice");
      if (!placed) return {};
      return Misplaced("cannot use \"S\" and \"PL\"/\"MI\"/\"SG\"/\"PR\" together");
    case Mark::kMinus:
    case Mark::kPlus:
    case Mark::kPlusMinus:
      if (!f.Has({Mark::kSign, Mark::kAngle})) return {};
      return Misplaced("cannot use \"S\" or \"PR\" and \"PL\"/\"MI\"/\"SG\" together");
    case Mark::kAngle:
      if (!placed && !f.Has({Mark::kSign})) return {};
      return Misplaced("cannot use \"PR\" and \"S\"/\"PL\"/\"MI\"/\"SG\" together");
    default:
      return {};
  }
}

}  // namespace

SqlResult<NumberFormat> ParseFormat(std::string_view text) {
  NumberFormat f;
  while (!text.empty()) {
    Token token = NextToken(&text);
    SQL_RETURN_IF_ERROR(CheckMark(token.mark, f));
    if (token.mark == Mark::kNone) continue;
    if (token.mark == Mark::kDigit) {
      SQL_RETURN_IF_ERROR(AddDigit(token.text == "0", &f));
      if (f.Has({Mark::kSign}) && !f.Has({Mark::kPoint})) f.sign_leads = true;
    }
    f.seen |= 1U << static_cast<int>(token.mark);
    if (token.mark == Mark::kFill) {
      f.fill = false;
    } else {
      f.tokens.push_back(std::move(token));
    }
  }
  if (f.Has({Mark::kExponent}) &&
      f.Has({Mark::kFill, Mark::kSign, Mark::kMinus, Mark::kPlus, Mark::kPlusMinus, Mark::kAngle,
             Mark::kShift, Mark::kRoman})) {
    return Misplaced("\"EEEE\" is incompatible with other formats");
  }
  if (f.Has({Mark::kRoman}) && (f.seen & ~(1U << static_cast<int>(Mark::kRoman) |
                                           1U << static_cast<int>(Mark::kFill) | 1U)) != 0) {
    return Refused("RN");
  }
  return f;
}

}  // namespace borealis::sql::number_format
