// Parses a JSON path by precedence climbing, and prints its canonical text.
#include <algorithm>
#include <charconv>

#include "common/sql/json/jsonpath.h"
#include "common/sql/json/jsonpath_lexer.h"

namespace borealis::sql {
namespace {

constexpr int kPathHeightMax = 100;

enum PathPriority : int {
  kOrPriority,
  kAndPriority,
  kComparisonPriority,
  kSumPriority,
  kProductPriority,
  kSignPriority,
  kPrimaryPriority
};

struct PathSpelling {
  PathOp op;
  std::string_view name;
  int priority;
};

constexpr PathSpelling kPathSpellings[] = {
    {PathOp::kOr, "||", kOrPriority},
    {PathOp::kAnd, "&&", kAndPriority},
    {PathOp::kEqual, "==", kComparisonPriority},
    {PathOp::kNotEqual, "!=", kComparisonPriority},
    {PathOp::kLess, "<", kComparisonPriority},
    {PathOp::kLessOrEqual, "<=", kComparisonPriority},
    {PathOp::kGreater, ">", kComparisonPriority},
    {PathOp::kGreaterOrEqual, ">=", kComparisonPriority},
    {PathOp::kStartsWith, "starts with", kComparisonPriority},
    {PathOp::kAdd, "+", kSumPriority},
    {PathOp::kSubtract, "-", kSumPriority},
    {PathOp::kMultiply, "*", kProductPriority},
    {PathOp::kDivide, "/", kProductPriority},
    {PathOp::kModulo, "%", kProductPriority},
    {PathOp::kPlus, "+", kSignPriority},
    {PathOp::kMinus, "-", kSignPriority},
    {PathOp::kType, "type", kPrimaryPriority},
    {PathOp::kSize, "size", kPrimaryPriority},
    {PathOp::kDouble, "double", kPrimaryPriority},
    {PathOp::kAbs, "abs", kPrimaryPriority},
    {PathOp::kFloor, "floor", kPrimaryPriority},
    {PathOp::kCeiling, "ceiling", kPrimaryPriority},
    {PathOp::kKeyValue, "keyvalue", kPrimaryPriority},
    {PathOp::kDatetime, "datetime", kPrimaryPriority},
};

PathSpelling SpellingOf(PathOp op) {
  for (const PathSpelling& spelling : kPathSpellings) {
    if (spelling.op == op) return spelling;
  }
  return {op, "", kPrimaryPriority};
}

bool IsNumberLiteral(const PathNode& node) {
  return node.op == PathOp::kLiteral && Jsonb(node.text).kind() == JsonKind::kNumber;
}

// Each function fills in a node that is new on entry.
class PathParser {
 public:
  explicit PathParser(std::vector<PathToken> tokens) : tokens_(std::move(tokens)) {}

  SqlStatus Parse(JsonPath* path) {
    path->strict = TakeKeyword("strict");
    if (!path->strict) TakeKeyword("lax");
    SQL_RETURN_IF_ERROR(ParseOperators(kOrPriority, &path->root));
    return token().kind == Kind::kEnd ? misplaced_ : Unexpected();
  }

 private:
  using Kind = PathToken::Kind;
  enum class Wanted : uint8_t { kValue, kPredicate };

  const PathToken& token() const { return tokens_[at_]; }
  SqlStatus Unexpected() const { return PathSyntaxError("syntax error", token().text); }
  static SqlStatus TooDeep() { return {"54001", "stack depth limit exceeded"}; }
  bool IsSymbol(std::string_view symbol, size_t ahead = 0) const {
    return tokens_[at_ + ahead].kind == Kind::kSymbol && tokens_[at_ + ahead].text == symbol;
  }
  bool IsKeyword(std::string_view word) const {
    const auto same = [](char a, char b) { return (a >= 'A' && a <= 'Z' ? a + 32 : a) == b; };
    return token().kind == Kind::kWord &&
           std::equal(token().text.begin(), token().text.end(), word.begin(), word.end(), same);
  }
  bool TakeIf(bool found) {
    if (found) ++at_;
    return found;
  }
  bool Take(std::string_view symbol) { return TakeIf(IsSymbol(symbol)); }
  bool TakeKeyword(std::string_view word) { return TakeIf(IsKeyword(word)); }
  SqlStatus Expect(std::string_view symbol) { return Take(symbol) ? SqlStatus() : Unexpected(); }
  SqlStatus ExpectString(std::string* out) {
    *out = token().text;
    return TakeIf(token().kind == Kind::kString) ? SqlStatus() : Unexpected();
  }

  SqlStatus Check(const PathNode& node, Wanted wanted) const {
    const bool predicate = node.is_condition() && node.steps.empty();
    return predicate == (wanted == Wanted::kPredicate) ? SqlStatus() : Unexpected();
  }
  static SqlStatus Grow(PathNode* parent, const PathNode& child) {
    parent->height = std::max(parent->height, child.height + 1);
    return parent->height > kPathHeightMax ? TooDeep() : SqlStatus();
  }
  // Makes *node the first argument of a new node.
  SqlStatus Wrap(PathOp op, Wanted wanted, PathNode* node) const {
    SQL_RETURN_IF_ERROR(Check(*node, wanted));
    PathNode parent;
    parent.op = op;
    parent.args.push_back(std::move(*node));
    *node = std::move(parent);
    return Grow(node, node->args[0]);
  }
  SqlStatus ParseArgument(int priority, Wanted wanted, PathNode* parent) {
    PathNode& argument = parent->args.emplace_back();
    SQL_RETURN_IF_ERROR(ParseOperators(priority, &argument));
    SQL_RETURN_IF_ERROR(Check(argument, wanted));
    return Grow(parent, argument);
  }
  SqlStatus ParseParenthesized(Wanted wanted, PathNode* parent) {
    SQL_RETURN_IF_ERROR(Expect("("));
    SQL_RETURN_IF_ERROR(ParseArgument(kOrPriority, wanted, parent));
    return Expect(")");
  }

  const PathSpelling* TakeBinaryOperator(int priority) {
    for (const PathSpelling& s : kPathSpellings) {
      if (s.priority >= priority && s.priority < kSignPriority && Take(s.name)) return &s;
    }
    return nullptr;
  }

  // Reads an operand and the operators after it that bind at least as tightly as `priority`.
  SqlStatus ParseOperators(int priority, PathNode* node) {
    if (++nesting_ > kPathHeightMax) return TooDeep();
    SQL_RETURN_IF_ERROR(ParseOperand(node));
    for (;;) {
      if (const PathSpelling* s = TakeBinaryOperator(priority)) {
        const Wanted wanted = s->priority <= kAndPriority ? Wanted::kPredicate : Wanted::kValue;
        SQL_RETURN_IF_ERROR(Wrap(s->op, wanted, node));
        SQL_RETURN_IF_ERROR(ParseArgument(s->priority + 1, wanted, node));
      } else if (priority <= kComparisonPriority && TakeKeyword("starts")) {
        SQL_RETURN_IF_ERROR(ParseStartsWith(node));
      } else if (priority <= kComparisonPriority && TakeKeyword("like_regex")) {
        SQL_RETURN_IF_ERROR(ParseLikeRegex(node));
      } else {
        --nesting_;
        return {};
      }
    }
  }

  SqlStatus ParseStartsWith(PathNode* node) {
    SQL_RETURN_IF_ERROR(Wrap(PathOp::kStartsWith, Wanted::kValue, node));
    if (!TakeKeyword("with")) return Unexpected();
    if (token().kind != Kind::kString && token().kind != Kind::kVariable) return Unexpected();
    return ParsePrimary(&node->args.emplace_back());
  }

  SqlStatus ParseLikeRegex(PathNode* node) {
    constexpr std::string_view kFlags = "ismxq";
    SQL_RETURN_IF_ERROR(Wrap(PathOp::kLikeRegex, Wanted::kValue, node));
    SQL_RETURN_IF_ERROR(ExpectString(&node->text));
    std::string flags;
    if (TakeKeyword("flag")) SQL_RETURN_IF_ERROR(ExpectString(&flags));
    if (const size_t bad = flags.find_first_not_of(kFlags); bad != std::string::npos) {
      const std::string flag = flags[bad] > 0 ? flags.substr(bad, 1) : flags.substr(bad);
      return SqlStatus("42601", "invalid input syntax for type jsonpath")
          .WithDetail("Unrecognized flag character \"" + flag + "\" in LIKE_REGEX predicate.");
    }
    for (const char flag : kFlags) {
      if (flags.find(flag) != std::string::npos) node->flags.push_back(flag);
    }
    if (node->flags.ends_with('x')) {
      return {"0A000", "XQuery \"x\" flag (expanded regular expressions) is not implemented"};
    }
    return MatchPathRegex(*node, "").status();
  }

  SqlStatus ParseSigned(PathNode* node) {
    node->op = IsSymbol("-") ? PathOp::kMinus : PathOp::kPlus;
    ++at_;
    SQL_RETURN_IF_ERROR(ParseArgument(kSignPriority, Wanted::kValue, node));
    if (!IsNumberLiteral(node->args[0]) || !node->args[0].steps.empty()) return {};
    const Numeric number = Jsonb(node->args[0].text).number();
    node->text = JsonbNumber(node->op == PathOp::kMinus ? number.Negate() : number);
    node->op = PathOp::kLiteral;
    node->args.clear();
    return {};
  }

  SqlStatus ParseOperand(PathNode* node) {
    if (IsSymbol("+") || IsSymbol("-")) return ParseSigned(node);
    const bool negated = Take("!");
    if (TakeKeyword("exists")) {
      node->op = PathOp::kExists;
      SQL_RETURN_IF_ERROR(ParseParenthesized(Wanted::kValue, node));
      return negated ? Wrap(PathOp::kNot, Wanted::kPredicate, node) : SqlStatus();
    }
    if (negated) {
      node->op = PathOp::kNot;
      return ParseParenthesized(Wanted::kPredicate, node);
    }
    if (Take("(")) {
      SQL_RETURN_IF_ERROR(ParseOperators(kOrPriority, node));
      SQL_RETURN_IF_ERROR(Expect(")"));
      if (TakeKeyword("is")) {
        if (!TakeKeyword("unknown")) return Unexpected();
        return Wrap(PathOp::kIsUnknown, Wanted::kPredicate, node);
      }
    } else {
      SQL_RETURN_IF_ERROR(ParsePrimary(node));
    }
    while (IsSymbol(".") || IsSymbol("[") || IsSymbol("?")) {
      SQL_RETURN_IF_ERROR(ParseStep(&node->steps.emplace_back()));
      SQL_RETURN_IF_ERROR(Grow(node, node->steps.back()));
    }
    return {};
  }

  SqlStatus ParsePrimary(PathNode* node) {
    const PathToken& t = token();
    node->op = PathOp::kLiteral;
    if (t.kind == Kind::kString) {
      node->text = JsonbString(t.text);
    } else if (t.kind == Kind::kNumber) {
      SQL_ASSIGN_OR_RETURN(const Numeric number, Numeric::Parse(t.text));
      node->text = JsonbNumber(number);
    } else if (t.kind == Kind::kVariable) {
      node->op = PathOp::kVariable;
      node->text = t.text;
    } else if (t.kind == Kind::kWord &&
               (t.text == "true" || t.text == "false" || t.text == "null")) {
      node->text = t.text == "null" ? JsonbNull() : JsonbBool(t.text == "true");
    } else if (IsSymbol("$")) {
      node->op = PathOp::kRoot;
    } else if (IsSymbol("@")) {
      node->op = PathOp::kCurrent;
      if (filters_ == 0) misplaced_ = {"42601", "@ is not allowed in root expressions"};
    } else if (IsKeyword("last")) {
      node->op = PathOp::kLast;
      if (subscripts_ == 0) misplaced_ = {"42601", "LAST is allowed only in array subscripts"};
    } else {
      return Unexpected();
    }
    ++at_;
    return {};
  }

  SqlStatus ParseStep(PathNode* step) {
    if (Take("[")) return ParseSubscripts(step);
    if (Take("?")) {
      step->op = PathOp::kFilter;
      ++filters_;
      SQL_RETURN_IF_ERROR(ParseParenthesized(Wanted::kPredicate, step));
      --filters_;
      return {};
    }
    ++at_;  // the dot
    step->op = PathOp::kAnyMember;
    if (Take("*")) return {};
    if (Take("**")) return ParseLevels(step);
    if (token().kind != Kind::kWord && token().kind != Kind::kString) return Unexpected();
    for (const PathSpelling& s : kPathSpellings) {
      if (s.priority != kPrimaryPriority || !IsKeyword(s.name) || !IsSymbol("(", 1)) continue;
      step->op = s.op;
      at_ += 2;
      if (s.op == PathOp::kDatetime && token().kind == Kind::kString) {
        SQL_RETURN_IF_ERROR(ParsePrimary(&step->args.emplace_back()));
      }
      return Expect(")");
    }
    step->op = PathOp::kMember;
    step->text = tokens_[at_++].text;
    return {};
  }

  SqlStatus ParseSubscripts(PathNode* step) {
    step->op = PathOp::kAnyElement;
    if (Take("*")) return Expect("]");
    step->op = PathOp::kElements;
    ++subscripts_;
    do {
      PathNode& range = step->args.emplace_back();
      range.op = PathOp::kRange;
      SQL_RETURN_IF_ERROR(ParseArgument(kSumPriority, Wanted::kValue, &range));
      if (TakeKeyword("to")) {
        SQL_RETURN_IF_ERROR(ParseArgument(kSumPriority, Wanted::kValue, &range));
      }
      SQL_RETURN_IF_ERROR(Grow(step, range));
    } while (Take(","));
    --subscripts_;
    return Expect("]");
  }

  SqlStatus ParseLevel(uint32_t* level) {
    *level = PathNode::kLastLevel;
    if (TakeKeyword("last")) return {};
    const std::string& text = token().text;
    const char* end = text.data() + text.size();
    const std::from_chars_result read = std::from_chars(text.data(), end, *level);
    const bool whole = read.ec == std::errc() && read.ptr == end;
    return TakeIf(token().kind == Kind::kNumber && whole) ? SqlStatus() : Unexpected();
  }

  SqlStatus ParseLevels(PathNode* step) {
    step->op = PathOp::kDescendants;
    if (!Take("{")) return {};
    SQL_RETURN_IF_ERROR(ParseLevel(&step->first_level));
    step->last_level = step->first_level;
    if (TakeKeyword("to")) SQL_RETURN_IF_ERROR(ParseLevel(&step->last_level));
    return Expect("}");
  }

  std::vector<PathToken> tokens_;
  size_t at_ = 0;
  int nesting_ = 0, filters_ = 0, subscripts_ = 0;  // that enclose the current token
  SqlStatus misplaced_;                             // reported unless there is a syntax error too
};

std::string PathNodeText(const PathNode& node, bool parentheses);

std::string QuotedJson(std::string_view text) {
  std::string out;
  AppendJsonString(text, &out);
  return out;
}

std::string PathOperatorText(const PathNode& node) {
  const PathSpelling spelling = SpellingOf(node.op);
  const auto operand = [&](const PathNode& arg) {
    return PathNodeText(arg, SpellingOf(arg.op).priority <= spelling.priority);
  };
  const std::string name(spelling.name);
  if (node.op == PathOp::kLikeRegex) {
    return operand(node.args[0]) + " like_regex " + QuotedJson(node.text) +
           (node.flags.empty() ? "" : " flag " + QuotedJson(node.flags));
  }
  if (node.args.size() == 1) return name + operand(node.args[0]);
  return operand(node.args[0]) + " " + name + " " + operand(node.args[1]);
}

std::string PathLevelsText(const PathNode& node) {
  const auto level = [](uint32_t n) {
    return n == PathNode::kLastLevel ? "last" : std::to_string(n);
  };
  if (node.first_level == 0 && node.last_level == PathNode::kLastLevel) return "";
  if (node.first_level == node.last_level) return "{" + level(node.first_level) + "}";
  return "{" + level(node.first_level) + " to " + level(node.last_level) + "}";
}

std::string PathHeadText(const PathNode& node, bool parentheses) {
  if (SpellingOf(node.op).priority < kPrimaryPriority || node.op == PathOp::kLikeRegex) {
    const std::string text = PathOperatorText(node);
    return parentheses || !node.steps.empty() ? "(" + text + ")" : text;
  }
  std::string args;
  for (const PathNode& arg : node.args) {
    if (!args.empty()) args += node.op == PathOp::kRange ? " to " : ",";
    args += PathNodeText(arg, false);
  }
  const auto enclosed = [&](const std::string& text) {
    return node.steps.empty() ? text : "(" + text + ")";
  };
  switch (node.op) {
    case PathOp::kNot:
      return enclosed("!(" + args + ")");
    case PathOp::kIsUnknown:
      return enclosed("(" + args + ") is unknown");
    case PathOp::kExists:
      return enclosed("exists (" + args + ")");
    case PathOp::kLiteral:
      return IsNumberLiteral(node) ? enclosed(Jsonb(node.text).ToText())
                                   : Jsonb(node.text).ToText();
    case PathOp::kVariable:
      return "$" + QuotedJson(node.text);
    case PathOp::kRoot:
      return "$";
    case PathOp::kCurrent:
      return "@";
    case PathOp::kLast:
      return "last";
    case PathOp::kMember:
      return "." + QuotedJson(node.text);
    case PathOp::kAnyMember:
      return ".*";
    case PathOp::kAnyElement:
      return "[*]";
    case PathOp::kElements:
      return "[" + args + "]";
    case PathOp::kRange:
      return args;
    case PathOp::kDescendants:
      return ".**" + PathLevelsText(node);
    case PathOp::kFilter:
      return "?(" + args + ")";
    default:
      return "." + std::string(PathOpName(node.op)) + "(" + args + ")";
  }
}

std::string PathNodeText(const PathNode& node, bool parentheses) {
  std::string text = PathHeadText(node, parentheses);
  for (const PathNode& step : node.steps) text += PathHeadText(step, false);
  return text;
}

}  // namespace

std::string_view PathOpName(PathOp op) {
  return SpellingOf(op).name;
}

SqlResult<JsonPath> ParseJsonPath(std::string_view text) {
  SQL_ASSIGN_OR_RETURN(std::vector<PathToken> tokens, ScanJsonPath(text));
  if (tokens.size() == 1) {
    return SqlStatus("22P02",
                     "invalid input syntax for type jsonpath: \"" + std::string(text) + "\"");
  }
  JsonPath path;
  SQL_RETURN_IF_ERROR(PathParser(std::move(tokens)).Parse(&path));
  return path;
}

std::string JsonPathToText(const JsonPath& path) {
  return (path.strict ? "strict " : "") + PathNodeText(path.root, true);
}

}  // namespace borealis::sql
