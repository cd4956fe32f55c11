// Parses regular expressions in PostgreSQL's three syntaxes (section 9.7.3 of its manual).
#pragma once

#include <string_view>
#include <utility>
#include <vector>

#include "common/sql/error.h"
#include "common/sql/text/unicode.h"

namespace borealis::sql::regex {

struct Options {
  enum class Syntax : uint8_t { kAdvanced, kExtended, kBasic, kLiteral };

  Syntax syntax = Syntax::kAdvanced;
  bool ignore_case = false;
  bool expanded = false;         // white space and comments are ignored
  bool newline_stops = false;    // "." and "[^...]" do not match a newline
  bool newline_anchors = false;  // "^" and "$" match at each line
  CharacterRules::Kind rules = CharacterRules::Kind::kAscii;

  // Applies an option letter; returns false if there is no such option.
  bool Set(char letter);
  friend bool operator==(const Options&, const Options&) = default;
};

struct CharacterSet {
  std::vector<std::pair<char32_t, char32_t>> ranges;     // inclusive
  std::vector<std::pair<CharacterClass, bool>> classes;  // and whether members or others are meant
  bool negated = false;

  bool Contains(char32_t code, const Options& options) const;
};

enum class Anchor : uint8_t {
  kTextStart,
  kTextEnd,
  kLineStart,
  kLineEnd,
  kWordStart,
  kWordEnd,
  kWordBoundary,
  kNotWordBoundary,
};

// Which of several possible matches a part of a pattern takes.
enum class Preference : uint8_t { kNone, kLongest, kShortest };

using NodeId = int32_t;
inline constexpr NodeId kNoNode = -1;
inline constexpr int kUnbounded = -1;

struct Node {
  enum class Kind : uint8_t {
    kCharacter,  // value: index of its set
    kAnchor,     // value: the Anchor
    kLookahead,  // value: 1 if the child must match, 0 if it must not
    kLookbehind,
    kSequence,
    kAlternatives,
    kRepeat,
    kGroup,          // value: its number, from 1
    kBackReference,  // value: the group's number
  };
  Kind kind = Kind::kSequence;
  int value = 0;
  std::vector<NodeId> children = {};
  int min = 1, max = 1;  // of kRepeat
  Preference preference = Preference::kNone;
  bool mixed = false;  // its parts differ in preference
  bool has_back_reference = false;
  int first_group = 0, last_group = 0;  // the groups within it; 0 if there are none
  // Of x{m,n} with groups and m > 0: the sequence x{m-1,n-1} x, which decides what they capture.
  NodeId unrolled = kNoNode;

  // Returns whether matching must find out which text each child takes.
  bool needs_dissection() const { return has_back_reference || first_group != 0; }
};

struct Tree {
  Options options;  // with those embedded in the pattern
  std::vector<Node> nodes;
  std::vector<CharacterSet> sets;
  std::vector<NodeId> groups;  // by number - 1
  NodeId root = kNoNode;
};

// Fails with 2201B.
SqlResult<Tree> Parse(std::string_view pattern, const Options& options);
SqlStatus InvalidPattern(std::string_view reason);
inline constexpr std::string_view kTooComplex = "regular expression is too complex";

}  // namespace borealis::sql::regex
