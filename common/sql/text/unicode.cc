#include "common/sql/text/unicode.h"

#include <unicode/locid.h>
#include <unicode/normalizer2.h>
#include <unicode/uchar.h>
#include <unicode/unistr.h>
#include <unicode/usprep.h>

#include "common/base/check.h"
#include "common/sql/io.h"
#include "common/sql/text/ascii.h"
#include "common/sql/text/mark_order.h"
#include "common/sql/text/utf8.h"

namespace borealis::sql {
namespace {

using RulesKind = CharacterRules::Kind;

icu::UnicodeString ToUtf16(std::string_view text) {
  return icu::UnicodeString::fromUTF8({text.data(), static_cast<int32_t>(text.size())});
}

std::string FromUtf16(const icu::UnicodeString& text) {
  std::string out;
  text.toUTF8String(out);
  return out;
}

icu::Locale IcuLocaleOf(const CharacterRules& rules) {
  return icu::Locale(std::string(rules.icu_locale).c_str());
}

template <typename Map>
std::string MapCharacters(std::string_view text, Map map) {
  std::string out;
  out.reserve(text.size());
  for (size_t at = 0; at < text.size();) utf8::Append(map(utf8::Next(text, &at)), &out);
  return out;
}

bool IsBreakingSpace(UChar32 c) {
  return u_isUWhiteSpace(c) && c != 0x85 && c != 0xa0 && c != 0x2007 && c != 0x202f;
}

// As in glibc, the digits of other scripts count as letters, since only 0-9 may be digits.
bool IsLetter(UChar32 c) {
  return u_isUAlphabetic(c) || (c >= 0x80 && u_isdigit(c));
}

bool IsPrintable(UChar32 c) {
  return (U_GET_GC_MASK(c) &
          (U_GC_CC_MASK | U_GC_CN_MASK | U_GC_CS_MASK | U_GC_ZL_MASK | U_GC_ZP_MASK)) == 0;
}

}  // namespace

char32_t UpperCase(char32_t code, RulesKind kind) {
  if (code < 0x80) return static_cast<char32_t>(ascii::Upper(static_cast<char>(code)));
  if (kind == RulesKind::kAscii) return code;
  return static_cast<char32_t>(u_toupper(static_cast<UChar32>(code)));
}

char32_t LowerCase(char32_t code, RulesKind kind) {
  if (code < 0x80) return static_cast<char32_t>(ascii::Lower(static_cast<char>(code)));
  if (kind == RulesKind::kAscii) return code;
  return static_cast<char32_t>(u_tolower(static_cast<UChar32>(code)));
}

std::string UpperCase(std::string_view text, const CharacterRules& rules) {
  if (rules.kind == RulesKind::kIcu) return FromUtf16(ToUtf16(text).toUpper(IcuLocaleOf(rules)));
  if (rules.kind == RulesKind::kAscii || ascii::IsAscii(text)) return ascii::Upper(text);
  return MapCharacters(text, [&](char32_t code) { return UpperCase(code, rules.kind); });
}

std::string LowerCase(std::string_view text, const CharacterRules& rules) {
  if (rules.kind == RulesKind::kIcu) return FromUtf16(ToUtf16(text).toLower(IcuLocaleOf(rules)));
  if (rules.kind == RulesKind::kAscii || ascii::IsAscii(text)) return ascii::Lower(text);
  return MapCharacters(text, [&](char32_t code) { return LowerCase(code, rules.kind); });
}

std::string TitleCase(std::string_view text, const CharacterRules& rules) {
  if (rules.kind == RulesKind::kIcu) {
    return FromUtf16(ToUtf16(text).toTitle(nullptr, IcuLocaleOf(rules)));
  }
  bool in_word = false;
  return MapCharacters(text, [&](char32_t code) {
    const char32_t mapped = in_word ? LowerCase(code, rules.kind) : UpperCase(code, rules.kind);
    in_word = IsInClass(code, CharacterClass::kAlnum, rules.kind);
    return mapped;
  });
}

bool IsInClass(char32_t code, CharacterClass which, RulesKind kind) {
  const UChar32 c = static_cast<UChar32>(code);
  if (which == CharacterClass::kCntrl) return c < 0x20 || (c >= 0x7f && c < 0xa0);
  if (c >= 0x80 && kind == RulesKind::kAscii) return false;
  const bool digit = kind == RulesKind::kIcu ? u_isdigit(c) != 0 : c >= '0' && c <= '9';
  switch (which) {
    case CharacterClass::kAlnum:
      return digit || IsLetter(c);
    case CharacterClass::kAlpha:
      return !digit && IsLetter(c);
    case CharacterClass::kAscii:
      return c < 0x80;
    case CharacterClass::kBlank:
      return c == ' ' || c == '\t';
    case CharacterClass::kDigit:
      return digit;
    case CharacterClass::kGraph:
      return IsPrintable(c) && !IsBreakingSpace(c);
    case CharacterClass::kLower:
      return u_isULowercase(c);
    case CharacterClass::kPrint:
      return IsPrintable(c);
    case CharacterClass::kPunct:
      if (kind == RulesKind::kIcu) return u_ispunct(c);
      return IsPrintable(c) && !IsBreakingSpace(c) && !digit && !IsLetter(c);
    case CharacterClass::kSpace:
      return IsBreakingSpace(c);
    case CharacterClass::kUpper:
      return u_isUUppercase(c);
    case CharacterClass::kXdigit:
      return c < 0x80 && ascii::HexValue(static_cast<char>(c)) >= 0;
    case CharacterClass::kWord:
      return c == '_' || digit || IsLetter(c);
    case CharacterClass::kCntrl:
      break;
  }
  return false;
}

bool IsCombiningMark(char32_t code) {
  return (U_GET_GC_MASK(static_cast<UChar32>(code)) & U_GC_M_MASK) != 0;
}

std::string NormalizeUnicode(std::string_view text, NormalForm form) {
  if (ascii::IsAscii(text)) return std::string(text);
  const bool compatibility = form == NormalForm::kNfkc || form == NormalForm::kNfkd;
  const bool composed = form == NormalForm::kNfc || form == NormalForm::kNfkc;
  UErrorCode error = U_ZERO_ERROR;
  const icu::Normalizer2* normalizer = icu::Normalizer2::getInstance(
      nullptr, compatibility ? "nfkc" : "nfc", composed ? UNORM2_COMPOSE : UNORM2_DECOMPOSE, error);
  BOREALIS_CHECK(U_SUCCESS(error));  // the data is part of the library
  const std::optional<std::string> ordered = DecomposeIfManyMarks(text, compatibility);
  return FromUtf16(normalizer->normalize(ToUtf16(ordered ? *ordered : text), error));
}

std::optional<std::string> SaslPrep(std::string_view password) {
  if (ascii::IsAscii(password)) return std::string(password);
  if (!IsValidText(password) || HasManyMarks(password)) return std::nullopt;
  UErrorCode error = U_ZERO_ERROR;
  const icu::LocalUStringPrepProfilePointer profile(
      usprep_openByType(USPREP_RFC4013_SASLPREP, &error));
  const icu::UnicodeString source = ToUtf16(password);
  const auto prepare = [&](std::u16string* out) {
    return usprep_prepare(profile.getAlias(), source.getBuffer(), source.length(), out->data(),
                          static_cast<int32_t>(out->size()), USPREP_DEFAULT, nullptr, &error);
  };
  std::u16string prepared(source.length(), u'\0');
  int32_t length = prepare(&prepared);
  if (error == U_BUFFER_OVERFLOW_ERROR) {
    error = U_ZERO_ERROR;
    prepared.resize(length);
    length = prepare(&prepared);
  }
  if (U_FAILURE(error) || length == 0) return std::nullopt;
  return FromUtf16(icu::UnicodeString(prepared.data(), length));
}

}  // namespace borealis::sql
