// The lexical parts of a pattern: escapes and bracket expressions.
#pragma once

#include <string_view>

#include "common/sql/regex/syntax.h"

namespace borealis::sql::regex {

struct Escape {
  enum class Kind : uint8_t { kCharacter, kClass, kNegatedClass, kAnchor, kBackReference };
  Kind kind = Kind::kCharacter;
  uint32_t value = 0;  // a code point, CharacterClass, Anchor or group number
};

// A cursor over a pattern. The first failure is kept and ends the input, so that callers need to
// check for it only once, at the end.
class Scanner {
 public:
  explicit Scanner(std::string_view pattern) : rest_(pattern) {}

  std::string_view rest() const { return rest_; }
  bool done() const { return rest_.empty(); }
  char Peek(size_t ahead = 0) const { return ahead < rest_.size() ? rest_[ahead] : '\0'; }
  bool Take(std::string_view text);
  // Requires !done().
  char32_t TakeCharacter();
  // Consumes through the next `end`, or everything.
  void SkipThrough(char end);
  // Consumes `min` to `max` digits. Large values saturate.
  uint32_t TakeDigits(int base, size_t min, size_t max);

  // Reads what follows a backslash in the advanced syntax; `groups` have been opened before it.
  Escape TakeEscape(size_t groups);
  // Reads what follows "[".
  CharacterSet TakeBracket(const Options& options, size_t groups);

  void Fail(std::string_view reason);
  std::string_view failure() const { return failure_; }

 private:
  Escape TakeNumberedEscape(size_t groups);
  Escape TakeBracketElement(const Options& options, size_t groups);
  std::string_view TakeBracketName(std::string_view end);

  std::string_view rest_;
  std::string_view failure_;
};

// Adds a character or class to a set. Requires one of those kinds.
void AddToSet(Escape element, const Options& options, CharacterSet* set);

}  // namespace borealis::sql::regex
