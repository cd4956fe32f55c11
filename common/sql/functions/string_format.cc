// Functions that render values of any type as text, and that quote and unquote: format(), concat(),
// quote_*(), parse_ident().
#include <charconv>
#include <optional>
#include <utility>

#include "common/sql/functions/text_bodies.h"
#include "common/sql/text/ascii.h"
#include "common/sql/text/utf8.h"

namespace borealis::sql {
namespace {

std::string ArgumentOutput(const CallInfo& call, const Datum* a, size_t index) {
  return ToText(call.args[index]->type, a[index], IoOf(call.context));
}

// Returns an argument cast to text, which for two types is not their output.
std::string ArgumentAsText(const CallInfo& call, const Datum* a, size_t index) {
  const TypeOid type = BaseType(call.args[index]->type).oid;
  if (type == oid::kBool) return a[index].bool_value() ? "true" : "false";
  std::string text = ArgumentOutput(call, a, index);
  if (type == oid::kBpchar) text.resize(text.find_last_not_of(' ') + 1);
  return text;
}

template <bool separated>
SqlStatus ConcatArguments(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  if (separated && a[0].is_null()) return {};
  std::string text;
  bool first = true;
  for (size_t i = separated ? 1 : 0; i < n; ++i) {
    if (a[i].is_null()) continue;
    if (separated && !std::exchange(first, false)) text += a[0].string_value();
    SQL_RETURN_IF_ERROR(AppendText(ArgumentOutput(call, a, i), &text));
  }
  return YieldText(text, out);
}

// Expands specifiers of the form %[position$][-][width | *[position$]]type.
class StringFormatter {
 public:
  StringFormatter(const CallInfo& call, const Datum* a, size_t n)
      : call_(call), args_(a), count_(n), rest_(a[0].string_value()) {}

  SqlStatus Run(Datum* out) {
    while (!rest_.empty()) {
      const std::string_view plain = rest_.substr(0, rest_.find('%'));
      text_ += plain;
      rest_.remove_prefix(plain.size());
      if (!Take('%')) break;
      SQL_RETURN_IF_ERROR(Take('%') ? AppendText("%", &text_) : ExpandSpecifier());
    }
    return YieldText(text_, out);
  }

 private:
  using MaybeNumber = std::optional<int32_t>;

  static SqlStatus BadSpecifier(std::string message) {
    return SqlStatus("22023", std::move(message)).WithHint("For a single \"%\" use \"%%\".");
  }
  static SqlStatus OutOfRange() { return SqlStatus("22003", "number is out of range"); }

  bool Take(char c) {
    if (!rest_.starts_with(c)) return false;
    rest_.remove_prefix(1);
    return true;
  }

  SqlResult<MaybeNumber> TakeNumber() {
    if (rest_.empty() || !ascii::IsDigit(rest_[0])) return MaybeNumber();
    int32_t value = 0;
    const auto [end, error] = std::from_chars(rest_.data(), rest_.data() + rest_.size(), value);
    if (error != std::errc()) return OutOfRange();
    rest_.remove_prefix(end - rest_.data());
    return MaybeNumber(value);
  }

  // Takes "n$", or nothing.
  SqlResult<MaybeNumber> TakePosition() {
    const std::string_view start = rest_;
    SQL_ASSIGN_OR_RETURN(const MaybeNumber position, TakeNumber());
    if (!position || !Take('$')) {
      rest_ = start;
      return MaybeNumber();
    }
    if (*position != 0) return position;
    return SqlStatus("22023", "format specifies argument 0, but arguments are numbered from 1");
  }

  SqlResult<size_t> NextArgument(MaybeNumber position) {
    if (position) next_ = *position;
    if (next_ >= count_) return SqlStatus("22023", "too few arguments for format()");
    return next_++;
  }

  SqlResult<int64_t> WidthFromArgument(MaybeNumber position) {
    SQL_ASSIGN_OR_RETURN(const size_t index, NextArgument(position));
    if (args_[index].is_null()) return 0;
    SQL_ASSIGN_OR_RETURN(const Datum width,
                         TextInput({oid::kInt4, -1}, ArgumentOutput(call_, args_, index)));
    if (width.int_value() == INT32_MIN) return OutOfRange();
    return width.int_value();
  }

  SqlStatus ExpandSpecifier() {
    SQL_ASSIGN_OR_RETURN(const MaybeNumber position, TakePosition());
    bool left_aligned = false;
    while (Take('-')) left_aligned = true;
    const bool indirect = Take('*');
    SQL_ASSIGN_OR_RETURN(const MaybeNumber number, indirect ? TakePosition() : TakeNumber());
    if (rest_.find_first_not_of("0123456789") == std::string_view::npos) {
      return BadSpecifier("unterminated format() type specifier");
    }
    const char type = rest_[0];
    if (indirect && !number && ascii::IsDigit(type)) {
      return SqlStatus("22023", "width argument position must be ended by \"$\"");
    }
    if (!Take('s') && !Take('I') && !Take('L')) {
      return BadSpecifier("unrecognized format() type specifier \"" +
                          std::string(rest_.substr(0, utf8::SequenceLength(type))) + "\"");
    }
    int64_t width = number.value_or(0);
    if (indirect) {
      SQL_ASSIGN_OR_RETURN(width, WidthFromArgument(number));
    }
    SQL_ASSIGN_OR_RETURN(const size_t index, NextArgument(position));
    SQL_ASSIGN_OR_RETURN(const std::string item, Render(type, index));
    const size_t padding =
        std::max<int64_t>(std::abs(width) - static_cast<int64_t>(Utf8Length(item)), 0);
    if (text_.size() + item.size() + padding > ResultBytesMax()) return TooLong();
    const size_t before = left_aligned || width < 0 ? 0 : padding;
    text_.append(before, ' ').append(item).append(padding - before, ' ');
    return {};
  }

  SqlResult<std::string> Render(char type, size_t index) const {
    if (args_[index].is_null()) {
      if (type != 'I') return std::string(type == 'L' ? "NULL" : "");
      return SqlStatus("22004", "null values cannot be formatted as an SQL identifier");
    }
    const std::string text = ArgumentOutput(call_, args_, index);
    return type == 'I' ? QuoteIdentifier(text) : type == 'L' ? QuoteLiteral(text) : text;
  }

  const CallInfo& call_;
  const Datum* args_;
  size_t count_;
  std::string_view rest_;
  size_t next_ = 1;
  std::string text_;
};

SqlStatus FormatString(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  return a[0].is_null() ? SqlStatus() : StringFormatter(call, a, n).Run(out);
}

SqlStatus QuoteValue(CallInfo& call, const Datum* a, size_t, Datum* out) {
  if (a[0].is_null()) return YieldText("NULL", out);
  if (call.function.args[0] == oid::kText) return YieldText(QuoteLiteral(a[0].string_value()), out);
  return YieldText(QuoteLiteral(ArgumentAsText(call, a, 0)), out);
}

SqlStatus ConcatWithText(CallInfo& call, const Datum* a, size_t, Datum* out) {
  if (call.function.args[0] == oid::kText) {
    return YieldText(std::string(a[0].string_value()) + ArgumentAsText(call, a, 1), out);
  }
  return YieldText(ArgumentAsText(call, a, 0).append(a[1].string_value()), out);
}

// Consumes one part of a qualified name. On failure, sets *detail and returns nothing.
std::optional<std::string> TakeNamePart(std::string_view* rest, bool after_dot,
                                        const char** detail) {
  std::string name;
  if (rest->starts_with('"')) {
    while (true) {
      const size_t end = rest->find('"', 1);
      *detail = "String has unclosed double quotes.";
      if (end == std::string_view::npos) return std::nullopt;
      name += rest->substr(1, end - 1);
      rest->remove_prefix(end + 1);
      if (!rest->starts_with('"')) break;
      name += '"';
    }
    *detail = "Quoted identifier must not be empty.";
  } else {
    for (; !rest->empty(); rest->remove_prefix(1)) {
      const char c = rest->front();
      const bool letter = ascii::IsAlpha(c) || c == '_' || !ascii::IsAscii(c);
      if (!letter && (name.empty() || (!ascii::IsDigit(c) && c != '$'))) break;
      name += ascii::Lower(c);
    }
    *detail = rest->starts_with('.') ? "No valid identifier before \".\"."
              : after_dot            ? "No valid identifier after \".\"."
                                     : "";
  }
  if (name.empty()) return std::nullopt;
  return name;
}

SqlStatus ParseQualifiedName(CallInfo&, const Datum* a, size_t, Datum* out) {
  const auto invalid = [&](const char* detail) {
    return SqlStatus("22023", "string is not a valid identifier: \"" +
                                  std::string(a[0].string_value()) + "\"")
        .WithDetail(detail);
  };
  ValueList parts;
  std::string_view rest = ascii::Trim(a[0].string_value());
  for (bool after_dot = false;; after_dot = true) {
    const char* detail = "";
    const std::optional<std::string> part = TakeNamePart(&rest, after_dot, &detail);
    if (!part) return invalid(detail);
    SQL_RETURN_IF_ERROR(parts.Add(Datum::String(*part)));
    rest = ascii::Trim(rest);
    if (!rest.starts_with('.')) break;
    rest = ascii::Trim(rest.substr(1));
  }
  if (!rest.empty() && a[1].bool_value()) return invalid("");
  *out = parts.TakeTextArray();
  return {};
}

}  // namespace

void RegisterStringFormatting(RegistryBuilder* b) {
  constexpr TypeOid kText = oid::kText;
  const auto variadic = [&](std::string_view name, std::vector<TypeOid> args, FunctionBody body) {
    Function& function = b->Stable(name, std::move(args), kText, body);
    function.variadic = true;
    function.strict = false;
  };
  variadic("concat", {oid::kAny}, ConcatArguments<false>);
  variadic("concat_ws", {kText, oid::kAny}, ConcatArguments<true>);
  variadic("format", {kText, oid::kAny}, FormatString);
  b->Stable("format", {kText}, kText, FormatString).strict = false;
  b->Op("||", "textanycat", {kText, oid::kAnyNonArray}, kText, ConcatWithText).volatility =
      Volatility::kStable;
  b->Op("||", "anytextcat", {oid::kAnyNonArray, kText}, kText, ConcatWithText).volatility =
      Volatility::kStable;

  b->Add(
      "quote_ident", {kText}, kText,
      SQL_BODY { return YieldText(QuoteIdentifier(a[0].string_value()), out); });
  b->Add("quote_literal", {kText}, kText, QuoteValue);
  b->Stable("quote_literal", {oid::kAnyElement}, kText, QuoteValue);
  b->Add("quote_nullable", {kText}, kText, QuoteValue).strict = false;
  b->Stable("quote_nullable", {oid::kAnyElement}, kText, QuoteValue).strict = false;
  Function& parse = b->Add("parse_ident", {kText, oid::kBool}, oid::kTextArray, ParseQualifiedName);
  parse.arg_names = {"str", "strict"};
  parse.default_values = {"true"};
}

}  // namespace borealis::sql
