// Case mapping, character classes and normalization of UTF-8 text.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace borealis::sql {

// The part of a collation that decides case and character classes (LC_CTYPE).
struct CharacterRules {
  enum class Kind : uint8_t {
    kAscii,    // "C" and "POSIX": other characters have no case and no class
    kUnicode,  // as C.UTF-8: each character maps to one character
    kIcu,      // full mappings, which depend on context and language: "ß" becomes "SS"
  };
  Kind kind = Kind::kAscii;
  std::string_view icu_locale = {};  // borrowed
};

std::string UpperCase(std::string_view text, const CharacterRules& rules);
std::string LowerCase(std::string_view text, const CharacterRules& rules);
// Maps the first letter of each word to upper case and the others to lower case.
std::string TitleCase(std::string_view text, const CharacterRules& rules);

// The mappings of single characters.
char32_t UpperCase(char32_t code, CharacterRules::Kind kind);
char32_t LowerCase(char32_t code, CharacterRules::Kind kind);

// The POSIX classes, and the two that regular expressions add.
enum class CharacterClass : uint8_t {
  kAlnum,
  kAlpha,
  kAscii,
  kBlank,
  kCntrl,
  kDigit,
  kGraph,
  kLower,
  kPrint,
  kPunct,
  kSpace,
  kUpper,
  kXdigit,
  kWord
};
bool IsInClass(char32_t code, CharacterClass which, CharacterRules::Kind kind);

// Returns whether the character modifies the one before it, as an accent does.
bool IsCombiningMark(char32_t code);

enum class NormalForm : uint8_t { kNfc, kNfd, kNfkc, kNfkd };
std::string NormalizeUnicode(std::string_view text, NormalForm form);

// Prepares a password for SCRAM (RFC 4013). Returns nothing if it is not UTF-8 or has prohibited
// characters; PostgreSQL and its clients then use the bytes as they are.
std::optional<std::string> SaslPrep(std::string_view password);

}  // namespace borealis::sql
