// The operators and functions of regular expressions (section 9.7.3 of PostgreSQL's manual).
#include "common/sql/functions/text_bodies.h"
#include "common/sql/regex/regex.h"
#include "common/sql/text/ascii.h"
#include "common/sql/text/utf8.h"
#include "common/sql/work_meter.h"

namespace borealis::sql {
namespace {

// Steps through the matches of a pattern in a text.
class MatchCursor {
 public:
  // `flags` may have "g" only if `function` is empty; otherwise that is the name for the error.
  template <typename Call>
  SqlStatus Open(const Call& call, std::string_view text, std::string_view pattern,
                 std::string_view flags, std::string_view function) {
    regex::Options options;
    options.rules = RulesOf(call.collation, call.context).kind;
    SQL_RETURN_IF_ERROR(ReadFlags(flags, function, &options));
    SQL_RETURN_IF_ERROR(RequireDeterministic(call.collation, "regular expressions"));
    SQL_ASSIGN_OR_RETURN(searcher_,
                         regex::Searcher::Open(pattern, options, text, call.context.session));
    text_ = text;
    return {};
  }

  bool global() const { return global_; }
  size_t group_count() const { return searcher_.group_count(); }
  SqlResult<bool> Test() { return searcher_.Test(); }

  // `character` counts from 1.
  void StartAt(int64_t character) {
    const size_t skipped = character - 1;
    from_ = Utf8Offset(text_, skipped);
    if (from_ == text_.size() && skipped > Utf8Length(text_)) ++from_;
  }

  SqlResult<bool> Next(bool with_groups) {
    SQL_ASSIGN_OR_RETURN(const bool found, searcher_.Find(from_, with_groups, &captures_));
    // After an empty match, the next one must start later.
    if (found) from_ = captures_[0].end + (captures_[0].begin == captures_[0].end ? 1 : 0);
    return found;
  }

  // Group 0 is the whole match.
  regex::Capture capture(size_t group) const {
    return group < captures_.size() ? captures_[group] : regex::Capture();
  }
  std::string_view TextOf(size_t group) const {
    const regex::Capture found = capture(group);
    return found.matched() ? text_.substr(found.begin, found.end - found.begin) : "";
  }
  Datum ValueOf(size_t group) const {
    return capture(group).matched() ? Datum::String(TextOf(group)) : Datum();
  }
  // Returns the groups, or the whole match if the pattern has none.
  SqlResult<Datum> GroupArray() const {
    ValueList groups;
    for (size_t i = group_count() == 0 ? 0 : 1; i <= group_count(); ++i) {
      SQL_RETURN_IF_ERROR(groups.Add(ValueOf(i)));
    }
    return groups.TakeTextArray();
  }

 private:
  SqlStatus ReadFlags(std::string_view flags, std::string_view function, regex::Options* options) {
    for (size_t i = 0; i < flags.size(); ++i) {
      global_ |= flags[i] == 'g';
      // As a function's flag, "e" selects the basic syntax in PostgreSQL.
      if (flags[i] == 'g' || options->Set(flags[i] == 'e' ? 'b' : flags[i])) continue;
      return SqlStatus("22023", "invalid regular expression option: \"" +
                                    std::string(flags.substr(i, utf8::SequenceLength(flags[i]))) +
                                    "\"");
    }
    if (!global_ || function.empty()) return {};
    SqlStatus error("22023", std::string(function) + "() does not support the \"global\" option");
    if (function == "regexp_match") error.set_hint("Use the regexp_matches function instead.");
    return error;
  }

  regex::Searcher searcher_;
  std::string_view text_;
  bool global_ = false;
  size_t from_ = 0;
  std::vector<regex::Capture> captures_;
};

std::string_view FlagsAt(const Datum* a, size_t n, size_t index) {
  return index < n ? a[index].string_value() : "";
}

// Returns an optional integer argument, whose default is its minimum.
SqlResult<int64_t> RegexpParameter(const Datum* a, size_t n, size_t index, const char* name,
                                   int64_t min, int64_t max = INT32_MAX) {
  const int64_t value = index < n ? a[index].int_value() : min;
  if (value >= min && value <= max) return value;
  return SqlStatus("22023", std::string("invalid value for parameter \"") + name +
                                "\": " + std::to_string(value));
}

// Opens a cursor over the text and the pattern that are a call's first arguments.
SqlStatus OpenMatches(const CallInfo& call, const Datum* a, size_t n, size_t flags_index,
                      MatchCursor* cursor) {
  return cursor->Open(call, a[0].string_value(), a[1].string_value(), FlagsAt(a, n, flags_index),
                      call.function.name);
}

template <bool ignore_case, bool negate>
SqlStatus RegexpTest(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  MatchCursor cursor;
  SQL_RETURN_IF_ERROR(cursor.Open(call, a[0].string_value(), a[1].string_value(),
                                  ignore_case ? "i" : FlagsAt(a, n, 2), call.function.name));
  SQL_ASSIGN_OR_RETURN(const bool found, cursor.Test());
  *out = Datum::Bool(found != negate);
  return {};
}

SqlStatus RegexpMatch(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  MatchCursor cursor;
  SQL_RETURN_IF_ERROR(OpenMatches(call, a, n, 2, &cursor));
  SQL_ASSIGN_OR_RETURN(const bool found, cursor.Next(true));
  if (!found) return {};
  SQL_ASSIGN_OR_RETURN(*out, cursor.GroupArray());
  return {};
}

SqlResult<TableFunctionRowsPtr> RegexpMatches(TableCall& call) {
  const Datum* a = call.args.data();
  MatchCursor cursor;
  SQL_RETURN_IF_ERROR(cursor.Open(call, a[0].string_value(), a[1].string_value(),
                                  FlagsAt(a, call.args.size(), 2), ""));
  ValueList matches;
  do {
    SQL_ASSIGN_OR_RETURN(const bool found, cursor.Next(true));
    if (!found) break;
    SQL_ASSIGN_OR_RETURN(Datum groups, cursor.GroupArray());
    SQL_RETURN_IF_ERROR(matches.Add(std::move(groups)));
  } while (cursor.global());
  return matches.TakeRows();
}

SqlStatus RegexpSubstring(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  MatchCursor cursor;
  SQL_RETURN_IF_ERROR(OpenMatches(call, a, n, n, &cursor));
  SQL_ASSIGN_OR_RETURN(const bool found, cursor.Next(true));
  if (found) *out = cursor.ValueOf(cursor.group_count() == 0 ? 0 : 1);
  return {};
}

SqlStatus RegexpCount(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_ASSIGN_OR_RETURN(const int64_t start, RegexpParameter(a, n, 2, "start", 1));
  MatchCursor cursor;
  SQL_RETURN_IF_ERROR(OpenMatches(call, a, n, 3, &cursor));
  cursor.StartAt(start);
  for (size_t count = 0;; ++count) {
    SQL_ASSIGN_OR_RETURN(const bool found, cursor.Next(false));
    if (!found) return YieldCount(count, out);
  }
}

// Finds what regexp_substr() and regexp_instr() report: a group of the n-th match.
SqlResult<regex::Capture> FindOccurrence(const CallInfo& call, const Datum* a, size_t n,
                                         size_t flags_index) {
  SQL_ASSIGN_OR_RETURN(const int64_t start, RegexpParameter(a, n, 2, "start", 1));
  SQL_ASSIGN_OR_RETURN(int64_t remaining, RegexpParameter(a, n, 3, "n", 1));
  SQL_ASSIGN_OR_RETURN(const int64_t group, RegexpParameter(a, n, flags_index + 1, "subexpr", 0));
  MatchCursor cursor;
  SQL_RETURN_IF_ERROR(OpenMatches(call, a, n, flags_index, &cursor));
  cursor.StartAt(start);
  for (; remaining > 0; --remaining) {
    SQL_ASSIGN_OR_RETURN(const bool found, cursor.Next(remaining == 1 && group > 0));
    if (!found) return regex::Capture();
  }
  return cursor.capture(group == 1 && cursor.group_count() == 0 ? 0 : group);
}

SqlStatus RegexpSubstr(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_ASSIGN_OR_RETURN(const regex::Capture found, FindOccurrence(call, a, n, 4));
  if (!found.matched()) return {};
  return YieldText(a[0].string_value().substr(found.begin, found.end - found.begin), out);
}

SqlStatus RegexpInstr(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_ASSIGN_OR_RETURN(const int64_t at_end, RegexpParameter(a, n, 4, "endoption", 0, 1));
  SQL_ASSIGN_OR_RETURN(const regex::Capture found, FindOccurrence(call, a, n, 5));
  if (!found.matched()) return YieldCount(0, out);
  const size_t position = at_end != 0 ? found.end : found.begin;
  return YieldCount(Utf8Length(a[0].string_value().substr(0, position)) + 1, out);
}

// Expands "\1" to "\9", "\&" and "\\". Any other backslash stands for itself.
SqlStatus AppendReplacement(std::string_view replacement, const MatchCursor& cursor,
                            std::string* out) {
  while (!replacement.empty()) {
    const std::string_view plain = replacement.substr(0, replacement.find('\\'));
    SQL_RETURN_IF_ERROR(AppendText(plain, out));
    replacement.remove_prefix(plain.size());
    if (replacement.empty()) break;
    const char next = replacement.size() > 1 ? replacement[1] : '\0';
    const bool group = next == '&' || (next >= '1' && next <= '9');
    SQL_RETURN_IF_ERROR(
        AppendText(group ? cursor.TextOf(next == '&' ? 0 : next - '0') : "\\", out));
    replacement.remove_prefix(group || next == '\\' ? 2 : 1);
  }
  return {};
}

// Takes (text, pattern, replacement [, flags]) or (..., start [, n [, flags]]).
SqlStatus RegexpReplace(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const std::string_view text = a[0].string_value(), replacement = a[2].string_value();
  const bool positioned = n > 3 && call.function.args[3] == oid::kInt4;
  const std::string_view flags = FlagsAt(a, n, positioned ? 5 : 3);
  SQL_ASSIGN_OR_RETURN(const int64_t start, RegexpParameter(a, positioned ? n : 0, 3, "start", 1));
  SQL_ASSIGN_OR_RETURN(int64_t only, RegexpParameter(a, n, 4, "n", 0));  // 0 is every match
  MatchCursor cursor;
  SqlStatus opened = cursor.Open(call, text, a[1].string_value(), flags, "");
  if (!opened.ok() && !positioned && !flags.empty() && ascii::IsDigit(flags[0])) {
    opened.set_hint(
        "If you meant to use regexp_replace() with a start parameter, cast the fourth argument to "
        "integer explicitly.");
  }
  SQL_RETURN_IF_ERROR(opened);
  if (n <= 4 && !cursor.global()) only = 1;
  cursor.StartAt(start);
  const bool with_groups = replacement.find('\\') != std::string_view::npos;
  std::string result;
  size_t copied = 0;
  WorkMeter meter(call.context.session);
  for (int64_t number = 1; only == 0 || number <= only; ++number) {
    SQL_ASSIGN_OR_RETURN(const bool found, cursor.Next(with_groups));
    if (!found) break;
    if (number < only) continue;
    result += text.substr(copied, cursor.capture(0).begin - copied);
    SQL_RETURN_IF_ERROR(meter.Spend(replacement.size() / (with_groups ? 1 : 64)));
    SQL_RETURN_IF_ERROR(AppendReplacement(replacement, cursor, &result));
    copied = cursor.capture(0).end;
  }
  result += text.substr(copied);
  return YieldText(result, out);
}

// An empty match does not split at either end of the text or right after another match.
template <typename Call>
SqlResult<ValueList> RegexpSplit(const Call& call, const Datum* a, size_t n) {
  const std::string_view text = a[0].string_value();
  MatchCursor cursor;
  SQL_RETURN_IF_ERROR(
      cursor.Open(call, text, a[1].string_value(), FlagsAt(a, n, 2), call.function.name));
  ValueList parts;
  size_t start = 0;
  while (true) {
    SQL_ASSIGN_OR_RETURN(const bool found, cursor.Next(false));
    const regex::Capture match = cursor.capture(0);
    if (!found || match.begin == text.size()) break;
    if (match.end == start) continue;
    SQL_RETURN_IF_ERROR(parts.Add(Datum::String(text.substr(start, match.begin - start))));
    start = match.end;
  }
  SQL_RETURN_IF_ERROR(parts.Add(Datum::String(text.substr(start))));
  return parts;
}

SqlStatus RegexpSplitToArray(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_ASSIGN_OR_RETURN(ValueList parts, RegexpSplit(call, a, n));
  *out = parts.TakeTextArray();
  return {};
}

SqlResult<TableFunctionRowsPtr> RegexpSplitToTable(TableCall& call) {
  SQL_ASSIGN_OR_RETURN(ValueList parts, RegexpSplit(call, call.args.data(), call.args.size()));
  return parts.TakeRows();
}

void AddRegexpOperators(RegistryBuilder* b, TypeOid type) {
  const auto add = [&](const char* op, const char* suffix, FunctionBody body) {
    b->Op(op, b->Intern(std::string(FindType(type)->name) + suffix), {type, oid::kText}, oid::kBool,
          body);
  };
  add("~", "regexeq", RegexpTest<false, false>);
  add("!~", "regexne", RegexpTest<false, true>);
  add("~*", "icregexeq", RegexpTest<true, false>);
  add("!~*", "icregexne", RegexpTest<true, true>);
}

}  // namespace

void RegisterRegexpFunctions(RegistryBuilder* b) {
  constexpr TypeOid kText = oid::kText, kInt = oid::kInt4;
  for (TypeOid type : {kText, oid::kName, oid::kBpchar}) AddRegexpOperators(b, type);
  AddOverloads(b, "regexp_like", {kText, kText, kText}, 2, oid::kBool, RegexpTest<false, false>);
  AddOverloads(b, "regexp_match", {kText, kText, kText}, 2, oid::kTextArray, RegexpMatch);
  AddOverloads(b, "regexp_count", {kText, kText, kInt, kText}, 2, kInt, RegexpCount);
  AddOverloads(b, "regexp_instr", {kText, kText, kInt, kInt, kInt, kText, kInt}, 2, kInt,
               RegexpInstr);
  AddOverloads(b, "regexp_substr", {kText, kText, kInt, kInt, kText, kInt}, 2, kText, RegexpSubstr);
  AddOverloads(b, "regexp_replace", {kText, kText, kText, kText}, 3, kText, RegexpReplace);
  AddOverloads(b, "regexp_replace", {kText, kText, kText, kInt, kInt, kText}, 4, kText,
               RegexpReplace);
  AddOverloads(b, "regexp_split_to_array", {kText, kText, kText}, 2, oid::kTextArray,
               RegexpSplitToArray);
  for (size_t count : {2, 3}) {
    const std::vector<TypeOid> args(count, kText);
    b->Set("regexp_matches", args, oid::kTextArray, RegexpMatches);
    b->Set("regexp_split_to_table", args, kText, RegexpSplitToTable);
  }
  b->Add("substring", {kText, kText}, kText, RegexpSubstring);
}

}  // namespace borealis::sql
