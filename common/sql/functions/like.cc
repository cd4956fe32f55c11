// LIKE, ILIKE and SIMILAR TO (sections 9.7.1 and 9.7.2 of PostgreSQL's manual).
#include "common/sql/functions/text_bodies.h"
#include "common/sql/text/utf8.h"
#include "common/sql/work_meter.h"

namespace borealis::sql {
namespace {

// Only the last "%" is ever retried: what an earlier one could absorb, the last one can too. That
// bounds the time by the product of the two lengths.
SqlResult<bool> MatchLike(std::string_view text, std::string_view pattern, bool bytes,
                          SessionContext* session) {
  constexpr size_t kStepsPerReport = 4096;
  WorkMeter meter(session);
  const auto after = [&](size_t at) { return at + (bytes ? 1 : utf8::SequenceLength(text[at])); };
  size_t t = 0, p = 0, retry_t = 0, retry_p = 0;
  for (size_t steps = 1; t < text.size(); ++steps) {
    if (steps % kStepsPerReport == 0) SQL_RETURN_IF_ERROR(meter.Spend(kStepsPerReport));
    const char next = p < pattern.size() ? pattern[p] : '\0';
    if (next == '\\' && ++p == pattern.size()) {
      return SqlStatus("22025", "LIKE pattern must not end with escape character");
    }
    if (next == '%') {
      retry_p = ++p;
      retry_t = t;
      if (p == pattern.size()) return true;
    } else if (p < pattern.size() && (next == '_' || pattern[p] == text[t])) {
      t = next == '_' ? after(t) : t + 1;
      ++p;
    } else if (retry_p != 0) {
      t = retry_t = after(retry_t);
      p = retry_p;
    } else {
      return false;
    }
  }
  return pattern.find_first_not_of('%', p) == std::string_view::npos;
}

template <bool ignore_case, bool negate>
SqlStatus LikeTest(CallInfo& call, const Datum* a, size_t, Datum* out) {
  SQL_RETURN_IF_ERROR(RequireDeterministic(call.collation, ignore_case ? "ILIKE" : "LIKE"));
  std::string_view text = a[0].string_value(), pattern = a[1].string_value();
  std::string lower_text, lower_pattern;
  if (ignore_case) {
    const CharacterRules rules = RulesOf(call.collation, call.context);
    text = lower_text = LowerCase(text, rules);
    pattern = lower_pattern = LowerCase(pattern, rules);
  }
  SQL_ASSIGN_OR_RETURN(
      const bool matches,
      MatchLike(text, pattern, call.function.args[0] == oid::kBytea, call.context.session));
  *out = Datum::Bool(matches != negate);
  return {};
}

// Returns the escape character of LIKE or SIMILAR TO, or an empty string for none.
SqlResult<std::string_view> EscapeCharacter(const Datum& argument) {
  const std::string_view escape = argument.string_value();
  if (Utf8Length(escape) <= 1) return escape;
  return SqlStatus("22025", "invalid escape string")
      .WithHint("Escape string must be empty or one character.");
}

// Follows the bracket expressions of a SIMILAR TO pattern, in which "%" and "_" are ordinary.
class BracketTracker {
 public:
  bool inside() const { return depth_ > 0; }
  void Open() {
    depth_ = 1;
    position_ = Position::kStart;
  }
  // Requires inside(). A "]" that comes first, or first after "^", is a member.
  void Read(char c) {
    if (c == ']' && position_ == Position::kLater) --depth_;
    if (c == '[') ++depth_;
    position_ = c == '^' && position_ == Position::kStart ? Position::kNegated : Position::kLater;
  }

 private:
  enum class Position : uint8_t { kStart, kNegated, kLater };
  int depth_ = 0;
  Position position_ = Position::kStart;
};

// Translates a SIMILAR TO pattern. Two escaped double quotes mark the part that substring()
// returns; the part before it is as short as possible, and the part itself as long.
SqlResult<std::string> TranslateSimilar(std::string_view pattern, std::string_view escape) {
  std::string out = "^(?:";
  BracketTracker bracket;
  int quotes = 0;
  for (size_t i = 0; i < pattern.size(); ++i) {
    const bool escaped = !escape.empty() && pattern.substr(i).starts_with(escape);
    if (escaped) i += escape.size();
    if (i == pattern.size()) break;
    const char c = pattern[i];
    if (escaped && c == '"' && !bracket.inside()) {
      if (++quotes > 2) {
        return SqlStatus("2200C",
                         "SQL regular expression may not contain more than two "
                         "escape-double-quote separators");
      }
      out += quotes == 1 ? "){1,1}?(" : "){1,1}(?:";
    } else if (escaped || bracket.inside()) {
      if (escaped || c == '\\') out += '\\';
      out += c;
      if (bracket.inside()) bracket.Read(escaped ? '\\' : c);
    } else if (c == '%' || c == '_' || c == '(') {
      out += c == '%' ? ".*" : c == '_' ? "." : "(?:";
    } else {
      if (c == '\\' || c == '.' || c == '^' || c == '$') out += '\\';
      if (c == '[') bracket.Open();
      out += c;
    }
  }
  return out + ")$";
}

SqlStatus SimilarToEscape(CallInfo&, const Datum* a, size_t n, Datum* out) {
  if (a[0].is_null()) return {};
  std::string_view escape = "\\";
  if (n == 2 && !a[1].is_null()) {
    SQL_ASSIGN_OR_RETURN(escape, EscapeCharacter(a[1]));
  }
  SQL_ASSIGN_OR_RETURN(const std::string pattern, TranslateSimilar(a[0].string_value(), escape));
  return YieldText(pattern, out);
}

SqlStatus SimilarSubstring(CallInfo& call, const Datum* a, size_t, Datum* out) {
  Datum args[2] = {a[0], Datum()};
  SQL_RETURN_IF_ERROR(SimilarToEscape(call, a + 1, 2, &args[1]));
  static constexpr TypeOid kTexts[] = {oid::kText, oid::kText};
  return FindFunction("substring", kTexts)->body(call, args, 2, out);
}

// Rewrites a LIKE pattern for the default escape character, the backslash.
SqlStatus LikeEscape(CallInfo&, const Datum* a, size_t, Datum* out) {
  const std::string_view pattern = a[0].string_value();
  SQL_ASSIGN_OR_RETURN(const std::string_view escape, EscapeCharacter(a[1]));
  std::string result;
  for (size_t i = 0; i < pattern.size(); ++i) {
    const bool escaped = !escape.empty() && pattern.substr(i).starts_with(escape);
    if (escaped || pattern[i] == '\\') result += '\\';
    if (escaped) i += escape.size();
    if (i == pattern.size()) break;
    result += pattern[i];
  }
  return YieldText(result, out);
}

void AddLikeOperators(RegistryBuilder* b, TypeOid type) {
  const std::vector<TypeOid> args = {type, type == oid::kBytea ? type : oid::kText};
  const auto add = [&](const char* op, const char* suffix, FunctionBody body) {
    b->Op(op, b->Intern(std::string(FindType(type)->name) + suffix), args, oid::kBool, body);
  };
  add("~~", "like", LikeTest<false, false>);
  add("!~~", "nlike", LikeTest<false, true>);
  if (type != oid::kBytea) {
    add("~~*", "iclike", LikeTest<true, false>);
    add("!~~*", "icnlike", LikeTest<true, true>);
  }
  if (type != oid::kBpchar) {
    b->Add("like", args, oid::kBool, LikeTest<false, false>);
    b->Add("notlike", args, oid::kBool, LikeTest<false, true>);
  }
}

}  // namespace

void RegisterLikeFunctions(RegistryBuilder* b) {
  constexpr TypeOid kText = oid::kText;
  for (TypeOid type : {kText, oid::kName, oid::kBpchar, oid::kBytea}) AddLikeOperators(b, type);
  b->Add("substring", {kText, kText, kText}, kText, SimilarSubstring);
  AddOverloads(b, "similar_to_escape", {kText, kText}, 1, kText, SimilarToEscape);
  b->Add("similar_escape", {kText, kText}, kText, SimilarToEscape).strict = false;
  b->Add("like_escape", {kText, kText}, kText, LikeEscape);
  b->Add("like_escape", {oid::kBytea, oid::kBytea}, oid::kBytea, LikeEscape);
}

}  // namespace borealis::sql
