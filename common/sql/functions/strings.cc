// Functions that measure, cut, search and join text and bytea (sections 9.4 and 9.5 of PostgreSQL's
// manual).
#include <functional>
#include <unordered_map>
#include <unordered_set>

#include "common/sql/functions/text_bodies.h"
#include "common/sql/text/utf8.h"

namespace borealis::sql {
namespace {

// A string whose units are characters or, for bytea, bytes.
class UnitString {
 public:
  UnitString(const CallInfo& call, const Datum& value)
      : text_(value.string_value()), bytes_(call.function.args[0] == oid::kBytea) {}

  size_t CountIn(std::string_view part) const { return bytes_ ? part.size() : Utf8Length(part); }
  int64_t length() const { return static_cast<int64_t>(CountIn(text_)); }
  // Returns the units from `begin` up to `end`, counted from 0; both may be out of range.
  std::string_view Slice(int64_t begin, int64_t end = INT64_MAX) const {
    begin = std::max<int64_t>(begin, 0);
    if (end <= begin) return "";
    const std::string_view rest = text_.substr(Offset(text_, begin));
    return rest.substr(0, Offset(rest, end - begin));
  }

 private:
  size_t Offset(std::string_view text, size_t units) const {
    if (units >= text.size()) return text.size();
    return bytes_ ? units : Utf8Offset(text, units);
  }

  std::string_view text_;
  bool bytes_;
};

SqlStatus NegativeLength() {
  return SqlStatus("22011", "negative substring length not allowed");
}

SqlStatus StringLength(CallInfo& call, const Datum* a, size_t, Datum* out) {
  std::string_view text = a[0].string_value();
  if (call.function.args[0] == oid::kBpchar) text = text.substr(0, text.find_last_not_of(' ') + 1);
  return YieldCount(UnitString(call, a[0]).CountIn(text), out);
}

template <size_t per_byte>
SqlStatus StorageLength(CallInfo&, const Datum* a, size_t, Datum* out) {
  const size_t length = a[0].string_value().size() * per_byte;
  return length > INT32_MAX ? SqlStatus("22003", "integer out of range") : YieldCount(length, out);
}

SqlStatus StringSubstring(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const int64_t begin = a[1].int_value() - 1;
  if (n == 3 && a[2].int_value() < 0) return NegativeLength();
  return YieldText(
      UnitString(call, a[0]).Slice(begin, n == 3 ? begin + a[2].int_value() : INT64_MAX), out);
}

SqlStatus StringOverlay(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const UnitString text(call, a[0]);
  const int64_t begin = a[2].int_value() - 1;
  const int64_t end = begin + (n == 4 ? a[3].int_value() : UnitString(call, a[1]).length());
  if (begin < 0) return NegativeLength();
  if (end >= INT32_MAX) return SqlStatus("22003", "integer out of range");
  std::string result(text.Slice(0, begin));
  return YieldText(result.append(a[1].string_value()).append(text.Slice(end)), out);
}

SqlStatus StringPosition(CallInfo& call, const Datum* a, size_t, Datum* out) {
  SQL_RETURN_IF_ERROR(RequireDeterministic(call.collation, "substring searches"));
  const std::string_view text = a[0].string_value();
  const size_t at = FindBytes(text, a[1].string_value());
  if (at == std::string_view::npos) return YieldCount(0, out);
  return YieldCount(UnitString(call, a[0]).CountIn(text.substr(0, at)) + 1, out);
}

template <bool left>
SqlStatus StringEnd(CallInfo& call, const Datum* a, size_t, Datum* out) {
  const UnitString text(call, a[0]);
  const int64_t count = a[1].int_value();
  if (left) return YieldText(text.Slice(0, count < 0 ? text.length() + count : count), out);
  return YieldText(text.Slice(count < 0 ? -count : text.length() - count), out);
}

template <bool left, bool right>
SqlStatus StringTrim(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  constexpr size_t kScannedSetBytesMax = 256;
  const bool bytes = call.function.args[0] == oid::kBytea;
  const auto first_of = [bytes](std::string_view text) {
    return text.substr(0, bytes ? 1 : utf8::SequenceLength(text[0]));
  };
  const std::string_view set = n == 2 ? a[1].string_value() : " ";
  std::unordered_set<std::string_view> hashed;  // keeps the time linear for a long set
  if (set.size() > kScannedSetBytesMax) {
    for (std::string_view rest = set; !rest.empty(); rest.remove_prefix(first_of(rest).size())) {
      hashed.insert(first_of(rest));
    }
  }
  const auto in_set = [&](std::string_view unit) {
    return hashed.empty() ? set.find(unit) != std::string_view::npos : hashed.contains(unit);
  };
  std::string_view text = a[0].string_value();
  while (left && !text.empty() && in_set(first_of(text))) text.remove_prefix(first_of(text).size());
  while (right && !text.empty()) {
    const size_t last = bytes ? text.size() - 1 : utf8::Previous(text, text.size());
    if (!in_set(text.substr(last))) break;
    text = text.substr(0, last);
  }
  return YieldText(text, out);
}

SqlResult<std::string> Repeated(std::string_view text, int64_t count) {
  std::string result;
  if (text.empty() || count <= 0) return result;
  if (static_cast<size_t>(count) > ResultBytesMax() / text.size()) return TooLong();
  const size_t size = text.size() * count;
  result.reserve(size);
  result = text;
  while (result.size() < size) result.append(result, 0, size - result.size());
  return result;
}

template <bool left>
SqlStatus StringPad(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const UnitString text(call, a[0]);
  const std::string_view kept = text.Slice(0, a[1].int_value());
  const std::string_view fill = n == 3 ? a[2].string_value() : " ";
  const int64_t missing = a[1].int_value() - text.length();
  const int64_t fill_length = static_cast<int64_t>(Utf8Length(fill));
  if (missing <= 0 || fill_length == 0) return YieldText(kept, out);
  SQL_ASSIGN_OR_RETURN(std::string result, Repeated(fill, missing / fill_length));
  result += fill.substr(0, Utf8Offset(fill, missing % fill_length));
  return YieldText(result.insert(left ? result.size() : 0, kept), out);
}

SqlStatus StringRepeat(CallInfo&, const Datum* a, size_t, Datum* out) {
  SQL_ASSIGN_OR_RETURN(const std::string result, Repeated(a[0].string_value(), a[1].int_value()));
  return YieldText(result, out);
}

SqlStatus StringReverse(CallInfo&, const Datum* a, size_t, Datum* out) {
  const std::string_view text = a[0].string_value();
  std::string result;
  for (size_t end = text.size(), begin = 0; end > 0; end = begin) {
    begin = utf8::Previous(text, end);
    result += text.substr(begin, end - begin);
  }
  return YieldText(result, out);
}

SqlStatus StringTranslate(CallInfo&, const Datum* a, size_t, Datum* out) {
  const std::string_view text = a[0].string_value(), from = a[1].string_value();
  const std::string_view to = a[2].string_value();
  std::unordered_map<char32_t, char32_t> mapping;  // to 0 for deletion
  for (size_t f = 0, t = 0; f < from.size();) {
    const char32_t source = utf8::Next(from, &f);
    mapping.try_emplace(source, t < to.size() ? utf8::Next(to, &t) : U'\0');
  }
  std::string result;
  for (size_t at = 0; at < text.size();) {
    char32_t code = utf8::Next(text, &at);
    if (const auto found = mapping.find(code); found != mapping.end()) code = found->second;
    if (code != 0) utf8::Append(code, &result);
  }
  return YieldText(result, out);
}

// Yields the parts of a text between the occurrences of a delimiter; there is at least one.
class FieldSplitter {
 public:
  FieldSplitter(std::string_view text, std::string_view delimiter)
      : text_(text), delimiter_(delimiter) {}

  bool done() const { return at_ > text_.size(); }
  // Requires !done().
  std::string_view Next() {
    const size_t end =
        delimiter_.empty() ? std::string_view::npos : FindBytes(text_, delimiter_, at_);
    const std::string_view field = text_.substr(at_, end - at_);
    at_ = end == std::string_view::npos ? end : end + delimiter_.size();
    return field;
  }

 private:
  std::string_view text_, delimiter_;
  size_t at_ = 0;
};

SqlStatus StringReplace(CallInfo& call, const Datum* a, size_t, Datum* out) {
  SQL_RETURN_IF_ERROR(RequireDeterministic(call.collation, "substring searches"));
  FieldSplitter fields(a[0].string_value(), a[1].string_value());
  std::string result(fields.Next());
  while (!fields.done()) {
    SQL_RETURN_IF_ERROR(AppendText(a[2].string_value(), &result));
    result += fields.Next();
  }
  return YieldText(result, out);
}

SqlStatus StringSplitPart(CallInfo& call, const Datum* a, size_t, Datum* out) {
  int64_t number = a[2].int_value();
  if (number == 0) return SqlStatus("22023", "field position must not be zero");
  SQL_RETURN_IF_ERROR(RequireDeterministic(call.collation, "substring searches"));
  FieldSplitter fields(a[0].string_value(), a[1].string_value());
  if (number < 0) {
    ++number;
    for (FieldSplitter counted = fields; !counted.done(); counted.Next()) ++number;
  }
  for (; number > 1 && !fields.done(); --number) fields.Next();
  return YieldText(number == 1 && !fields.done() ? fields.Next() : "", out);
}

// Takes (text, delimiter [, text that stands for null]). A null delimiter splits into characters.
SqlResult<ValueList> SplitString(const Collation* collation, const Datum* a, size_t n) {
  SQL_RETURN_IF_ERROR(RequireDeterministic(collation, "substring searches"));
  ValueList parts;
  const auto add = [&](std::string_view part) {
    const bool null = n == 3 && !a[2].is_null() && part == a[2].string_value();
    return parts.Add(null ? Datum() : Datum::String(part));
  };
  const std::string_view text = a[0].is_null() ? "" : a[0].string_value();
  if (a[1].is_null()) {
    for (size_t at = 0; at < text.size(); at += utf8::SequenceLength(text[at])) {
      SQL_RETURN_IF_ERROR(add(text.substr(at, utf8::SequenceLength(text[at]))));
    }
  } else if (!text.empty()) {
    for (FieldSplitter fields(text, a[1].string_value()); !fields.done();) {
      SQL_RETURN_IF_ERROR(add(fields.Next()));
    }
  }
  return parts;
}

SqlStatus StringToArray(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_ASSIGN_OR_RETURN(ValueList parts, SplitString(call.collation, a, n));
  if (!a[0].is_null()) *out = parts.TakeTextArray();
  return {};
}

SqlResult<TableFunctionRowsPtr> StringToTable(TableCall& call) {
  SQL_ASSIGN_OR_RETURN(ValueList parts,
                       SplitString(call.collation, call.args.data(), call.args.size()));
  return parts.TakeRows();
}

SqlStatus StringConcatenate(CallInfo&, const Datum* a, size_t, Datum* out) {
  std::string text(a[0].string_value());
  SQL_RETURN_IF_ERROR(AppendText(a[1].string_value(), &text));
  return YieldText(text, out);
}

SqlStatus StringStartsWith(CallInfo& call, const Datum* a, size_t, Datum* out) {
  SQL_RETURN_IF_ERROR(RequireDeterministic(call.collation, "substring searches"));
  *out = Datum::Bool(a[0].string_value().starts_with(a[1].string_value()));
  return {};
}

template <std::string (*map)(std::string_view, const CharacterRules&)>
SqlStatus StringCase(CallInfo& call, const Datum* a, size_t, Datum* out) {
  return YieldText(map(a[0].string_value(), RulesOf(call.collation, call.context)), out);
}

// Compares bytes whatever the collation.
template <typename Holds>
SqlStatus PatternOrder(CallInfo& call, const Datum* a, size_t, Datum* out) {
  *out = Datum::Bool(Holds()(CompareTyped(Type{call.function.args[0], -1}, a[0], a[1]), 0));
  return {};
}

void AddPatternOrder(RegistryBuilder* b, TypeOid type) {
  const auto add = [&](const char* op, const char* suffix, FunctionBody body) {
    b->Op(op, b->Intern(std::string(FindType(type)->name) + suffix), {type, type}, oid::kBool,
          body);
  };
  add("~<~", "_pattern_lt", PatternOrder<std::less<>>);
  add("~<=~", "_pattern_le", PatternOrder<std::less_equal<>>);
  add("~>=~", "_pattern_ge", PatternOrder<std::greater_equal<>>);
  add("~>~", "_pattern_gt", PatternOrder<std::greater<>>);
}

// Adds the functions that text and bytea have in common.
void AddSequenceFunctions(RegistryBuilder* b, TypeOid type) {
  constexpr TypeOid kInt = oid::kInt4;
  const bool text = type == oid::kText;
  b->Add("length", {type}, kInt, StringLength);
  b->Add("octet_length", {type}, kInt, StorageLength<1>);
  b->Add("bit_length", {type}, kInt, StorageLength<8>);
  b->Add("position", {type, type}, kInt, StringPosition);
  b->Op("||", text ? "textcat" : "byteacat", {type, type}, type, StringConcatenate);
  AddOverloads(b, "substr", {type, kInt, kInt}, 2, type, StringSubstring);
  AddOverloads(b, "substring", {type, kInt, kInt}, 2, type, StringSubstring);
  AddOverloads(b, "overlay", {type, type, kInt, kInt}, 3, type, StringOverlay);
  AddOverloads(b, "btrim", {type, type}, text ? 1 : 2, type, StringTrim<true, true>);
  AddOverloads(b, "ltrim", {type, type}, text ? 1 : 2, type, StringTrim<true, false>);
  AddOverloads(b, "rtrim", {type, type}, text ? 1 : 2, type, StringTrim<false, true>);
}

}  // namespace

void RegisterStringFunctions(RegistryBuilder* b) {
  constexpr TypeOid kText = oid::kText, kInt = oid::kInt4;
  AddSequenceFunctions(b, kText);
  AddSequenceFunctions(b, oid::kBytea);
  for (TypeOid type : {kText, oid::kBpchar}) {
    b->Add("char_length", {type}, kInt, StringLength);
    b->Add("character_length", {type}, kInt, StringLength);
    AddPatternOrder(b, type);
  }
  b->Add("length", {oid::kBpchar}, kInt, StringLength);
  b->Add("textlen", {kText}, kInt, StringLength);
  b->Add("octet_length", {oid::kBpchar}, kInt, StorageLength<1>);
  b->Add("lower", {kText}, kText, StringCase<LowerCase>);
  b->Add("upper", {kText}, kText, StringCase<UpperCase>);
  b->Add("initcap", {kText}, kText, StringCase<TitleCase>);
  b->Add("strpos", {kText, kText}, kInt, StringPosition);
  b->Op("^@", "starts_with", {kText, kText}, oid::kBool, StringStartsWith);
  b->Add("left", {kText, kInt}, kText, StringEnd<true>);
  b->Add("right", {kText, kInt}, kText, StringEnd<false>);
  AddOverloads(b, "lpad", {kText, kInt, kText}, 2, kText, StringPad<true>);
  AddOverloads(b, "rpad", {kText, kInt, kText}, 2, kText, StringPad<false>);
  b->Add("repeat", {kText, kInt}, kText, StringRepeat);
  b->Add("reverse", {kText}, kText, StringReverse);
  b->Add("replace", {kText, kText, kText}, kText, StringReplace);
  b->Add("translate", {kText, kText, kText}, kText, StringTranslate);
  b->Add("split_part", {kText, kText, kInt}, kText, StringSplitPart);
  for (size_t count : {2, 3}) {
    const std::vector<TypeOid> args(count, kText);
    b->Add("string_to_array", args, oid::kTextArray, StringToArray).strict = false;
    b->Set("string_to_table", args, kText, StringToTable).strict = false;
  }
}

}  // namespace borealis::sql
