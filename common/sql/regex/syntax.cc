#include "common/sql/regex/syntax.h"

#include <optional>

#include "common/sql/regex/scanner.h"
#include "common/sql/text/ascii.h"

namespace borealis::sql::regex {
namespace {

constexpr int kNestingMax = 100;  // parsing, compiling and matching all recurse this deep
constexpr size_t kNodesMax = 100000;
constexpr uint32_t kRepeatCountMax = 255;
constexpr std::string_view kBadOperand = "quantifier operand invalid";
constexpr std::string_view kBadCount = "invalid repetition count(s)";
constexpr std::string_view kOpenParenthesis = "parentheses () not balanced";

// Merges what is known of a part into its parent, whose preference is that of its first part that
// has one.
void Inherit(const Node& part, Node* parent) {
  if (parent->preference == Preference::kNone) parent->preference = part.preference;
  parent->mixed |=
      part.mixed || (part.preference != Preference::kNone && part.preference != parent->preference);
  parent->has_back_reference |= part.has_back_reference;
  if (parent->first_group == 0) parent->first_group = part.first_group;
  parent->last_group = std::max(parent->last_group, part.last_group);
}

class PatternParser {
 public:
  PatternParser(std::string_view pattern, const Options& options) : in_(pattern) {
    tree_.options = options;
  }

  SqlResult<Tree> Run() {
    ParsePrefixes();
    tree_.root = ParseAlternatives();
    if (!in_.done()) in_.Fail(kOpenParenthesis);
    if (!in_.failure().empty()) return InvalidPattern(in_.failure());
    return std::move(tree_);
  }

 private:
  using Syntax = Options::Syntax;
  using Kind = Node::Kind;

  bool Is(Syntax syntax) const { return tree_.options.syntax == syntax; }
  bool HasOperators() const { return Is(Syntax::kAdvanced) || Is(Syntax::kExtended); }
  std::string_view Closer() const { return Is(Syntax::kBasic) ? "\\)" : ")"; }

  NodeId Add(Node node) {
    for (NodeId child : node.children) Inherit(tree_.nodes[child], &node);
    return AddAsIs(std::move(node));
  }
  NodeId AddAsIs(Node node) {
    if (tree_.nodes.size() >= kNodesMax) in_.Fail(kTooComplex);
    tree_.nodes.push_back(std::move(node));
    return static_cast<NodeId>(tree_.nodes.size() - 1);
  }
  NodeId AddSet(CharacterSet set) {
    tree_.sets.push_back(std::move(set));
    return Add({Kind::kCharacter, static_cast<int>(tree_.sets.size() - 1)});
  }
  NodeId AddElement(Escape element) {
    CharacterSet set;
    AddToSet(element, tree_.options, &set);
    return AddSet(std::move(set));
  }
  NodeId AddAnchor(Anchor anchor) { return Add({Kind::kAnchor, static_cast<int>(anchor)}); }

  void ParsePrefixes() {
    if (Is(Syntax::kLiteral)) return;
    if (in_.Take("***?")) in_.Fail("invalid regexp (reg version 0.8)");
    if (in_.Take("***=")) tree_.options.syntax = Syntax::kLiteral;
    if (!Is(Syntax::kLiteral) && in_.Take("***:")) tree_.options.syntax = Syntax::kAdvanced;
    if (!Is(Syntax::kAdvanced) || !ascii::IsAlpha(in_.Peek(2)) || !in_.Take("(?")) return;
    while (ascii::IsAlpha(in_.Peek()) && tree_.options.Set(in_.Peek())) in_.TakeCharacter();
    if (!in_.Take(")")) in_.Fail("invalid embedded option");
  }

  void SkipIgnored() {
    while (!Is(Syntax::kLiteral)) {
      if (tree_.options.expanded && ascii::IsSpace(in_.Peek())) {
        in_.TakeCharacter();
      } else if (tree_.options.expanded && in_.Take("#")) {
        in_.SkipThrough('\n');
      } else if (Is(Syntax::kAdvanced) && in_.Take("(?#")) {
        in_.SkipThrough(')');
      } else {
        return;
      }
    }
  }

  NodeId ParseAlternatives() {
    Node node{Kind::kAlternatives};
    node.preference = Preference::kLongest;
    do {
      node.children.push_back(ParseBranch());
    } while (HasOperators() && in_.Take("|"));
    return node.children.size() == 1 ? node.children[0] : Add(std::move(node));
  }

  bool AtBranchEnd() {
    SkipIgnored();
    if (in_.done() || (HasOperators() && in_.Peek() == '|')) return true;
    // In the extended syntax, a closing parenthesis without a partner stands for itself.
    return !Is(Syntax::kLiteral) && in_.rest().starts_with(Closer()) &&
           (depth_ > 0 || !Is(Syntax::kExtended));
  }

  // Neighbors without groups and of one preference become a single child, which takes as much or as
  // little as it can as a whole. PostgreSQL's captures depend on exactly this grouping.
  NodeId ParseBranch() {
    Node branch, run;
    const auto end_run = [&] {
      if (!run.children.empty()) branch.children.push_back(AddAsIs(std::exchange(run, Node())));
    };
    for (bool first = true; !AtBranchEnd(); first = false) {
      const NodeId piece = ParsePiece(first);
      const Node& node = tree_.nodes[piece];
      const bool conflicts = node.preference != Preference::kNone &&
                             run.preference != Preference::kNone &&
                             node.preference != run.preference;
      if (node.needs_dissection() || node.mixed || conflicts) {
        end_run();
        branch.children.push_back(piece);
      } else {
        Inherit(node, &run);
        run.children.push_back(piece);
      }
    }
    end_run();
    return branch.children.size() == 1 ? branch.children[0] : Add(std::move(branch));
  }

  NodeId ParsePiece(bool first) {
    if (Is(Syntax::kLiteral)) return AddElement({Escape::Kind::kCharacter, in_.TakeCharacter()});
    if (const std::optional<Anchor> anchor = TakeAnchor(first)) return AddAnchor(*anchor);
    for (std::string_view opener : {"(?=", "(?!", "(?<=", "(?<!"}) {
      if (Is(Syntax::kAdvanced) && in_.Take(opener)) return ParseLookaround(opener);
    }
    if (!Is(Syntax::kAdvanced) || !in_.Take("\\")) return ParseQuantifier(ParseAtom());
    const Escape escape = in_.TakeEscape(tree_.groups.size());
    if (escape.kind == Escape::Kind::kAnchor) return AddAnchor(static_cast<Anchor>(escape.value));
    return ParseQuantifier(escape.kind == Escape::Kind::kBackReference
                               ? AddBackReference(escape.value)
                               : AddElement(escape));
  }

  std::optional<Anchor> TakeAnchor(bool first) {
    const bool basic = Is(Syntax::kBasic), lines = tree_.options.newline_anchors;
    if (in_.Take("[[:<:]]") || (basic && in_.Take("\\<"))) return Anchor::kWordStart;
    if (in_.Take("[[:>:]]") || (basic && in_.Take("\\>"))) return Anchor::kWordEnd;
    if ((!basic || first) && in_.Take("^")) return lines ? Anchor::kLineStart : Anchor::kTextStart;
    const bool last = in_.rest() == "$" || in_.rest().starts_with("$\\)");
    if ((!basic || last) && in_.Take("$")) return lines ? Anchor::kLineEnd : Anchor::kTextEnd;
    return std::nullopt;
  }

  bool AtBound() const {
    if (Is(Syntax::kBasic)) return in_.rest().starts_with("\\{");
    if (in_.Peek() != '{') return false;
    size_t ahead = 1;
    while (tree_.options.expanded && ascii::IsSpace(in_.Peek(ahead))) ++ahead;
    return ascii::IsDigit(in_.Peek(ahead));
  }

  NodeId ParseAtom() {
    const bool basic = Is(Syntax::kBasic);
    if (Is(Syntax::kAdvanced) && in_.Take("(?:")) return ParseEnclosed();
    if (in_.Take(basic ? "\\(" : "(")) return lookarounds_ > 0 ? ParseEnclosed() : ParseGroup();
    if (in_.Take("[")) return AddSet(in_.TakeBracket(tree_.options, tree_.groups.size()));
    if (in_.Take(".")) return AddSet({{}, {}, true});
    const bool at_quantifier = in_.Peek() == '*' || in_.Peek() == '+' || in_.Peek() == '?';
    if (AtBound() || (!basic && at_quantifier)) in_.Fail(kBadOperand);
    if (in_.Take("\\") && basic && in_.Peek() >= '1' && in_.Peek() <= '9') {
      return AddBackReference(in_.TakeDigits(10, 1, 1));
    }
    if (!in_.done()) return AddElement({Escape::Kind::kCharacter, in_.TakeCharacter()});
    in_.Fail("invalid escape \\ sequence");
    return Add({});
  }

  NodeId ParseEnclosed() {
    if (++depth_ > kNestingMax) in_.Fail(kTooComplex);
    const NodeId inner = ParseAlternatives();
    --depth_;
    if (!in_.Take(Closer())) in_.Fail(kOpenParenthesis);
    return inner;
  }

  NodeId ParseGroup() {
    tree_.groups.push_back(kNoNode);
    const int number = static_cast<int>(tree_.groups.size());
    Node node{Kind::kGroup, number, {ParseEnclosed()}};
    node.first_group = node.last_group = number;
    return tree_.groups[number - 1] = Add(std::move(node));
  }

  NodeId ParseLookaround(std::string_view opener) {
    ++lookarounds_;
    const NodeId inner = ParseEnclosed();
    --lookarounds_;
    return AddAsIs({opener.size() == 3 ? Kind::kLookahead : Kind::kLookbehind,
                    opener.back() == '=' ? 1 : 0,
                    {inner}});
  }

  NodeId AddBackReference(uint32_t number) {
    if (lookarounds_ > 0 || number > tree_.groups.size() || tree_.groups[number - 1] == kNoNode) {
      in_.Fail("invalid backreference number");
      return Add({});
    }
    Node node{Kind::kBackReference, static_cast<int>(number)};
    node.has_back_reference = true;
    return Add(std::move(node));
  }

  int TakeCount() {
    const uint32_t count = in_.TakeDigits(10, 0, SIZE_MAX);
    if (count > kRepeatCountMax) in_.Fail(kBadCount);
    SkipIgnored();
    return static_cast<int>(std::min(count, kRepeatCountMax));
  }

  void ParseBound(Node* repeat) {
    const bool basic = Is(Syntax::kBasic);
    in_.Take(basic ? "\\{" : "{");
    SkipIgnored();
    repeat->min = repeat->max = TakeCount();
    if (in_.Take(",")) {
      SkipIgnored();
      repeat->max = ascii::IsDigit(in_.Peek()) ? TakeCount() : kUnbounded;
    } else {
      repeat->preference = Preference::kNone;  // "{m}" passes on its operand's
    }
    if (in_.done()) in_.Fail("braces {} not balanced");
    if (!in_.Take(basic ? "\\}" : "}") ||
        (repeat->max != kUnbounded && repeat->max < repeat->min)) {
      in_.Fail(kBadCount);
    }
  }

  NodeId ParseQuantifier(NodeId atom) {
    SkipIgnored();
    Node repeat{Kind::kRepeat, 0, {atom}, 0, kUnbounded, Preference::kLongest};
    if (AtBound()) {
      ParseBound(&repeat);
    } else if (HasOperators() && in_.Take("+")) {
      repeat.min = 1;
    } else if (HasOperators() && in_.Take("?")) {
      repeat.max = 1;
    } else if (!in_.Take("*")) {
      return atom;
    }
    if (Is(Syntax::kAdvanced) && in_.Take("?") && repeat.preference != Preference::kNone) {
      repeat.preference = Preference::kShortest;
    }
    if (Is(Syntax::kBasic) && in_.Peek() == '*') in_.Fail(kBadOperand);
    if (repeat.max == 0) return Add({});
    Inherit(tree_.nodes[atom], &repeat);
    if (repeat.min > 0 && repeat.first_group != 0 && !repeat.has_back_reference) {
      const int max = repeat.max == kUnbounded ? kUnbounded : repeat.max - 1;
      const NodeId head =
          AddAsIs({Kind::kRepeat, 0, {atom}, repeat.min - 1, max, repeat.preference});
      repeat.unrolled = Add({Kind::kSequence, 0, {head, atom}});
    }
    return AddAsIs(std::move(repeat));
  }

  Scanner in_;
  Tree tree_;
  int depth_ = 0;
  int lookarounds_ = 0;  // that enclose the current position; parentheses there do not capture
};

}  // namespace

bool Options::Set(char letter) {
  switch (letter) {
    case 'b':
    case 'e':
    case 'q':
      syntax = letter == 'b'   ? Syntax::kBasic
               : letter == 'e' ? Syntax::kExtended
                               : Syntax::kLiteral;
      return true;
    case 'c':
    case 'i':
      ignore_case = letter == 'i';
      return true;
    case 'm':
    case 'n':
    case 'p':
    case 's':
    case 'w':
      newline_stops = letter != 's' && letter != 'w';
      newline_anchors = letter != 's' && letter != 'p';
      return true;
    case 't':
    case 'x':
      expanded = letter == 'x';
      return true;
    default:
      return false;
  }
}

SqlStatus InvalidPattern(std::string_view reason) {
  return SqlStatus("2201B", "invalid regular expression: " + std::string(reason));
}

SqlResult<Tree> Parse(std::string_view pattern, const Options& options) {
  return PatternParser(pattern, options).Run();
}

}  // namespace borealis::sql::regex
