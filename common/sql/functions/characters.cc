// Functions of code points and encodings: chr(), unistr(), normalize(), convert().
#include "common/sql/functions/text_bodies.h"
#include "common/sql/text/ascii.h"
#include "common/sql/text/encoding.h"
#include "common/sql/text/utf8.h"

namespace borealis::sql {
namespace {

constexpr int64_t kCodePointMax = 0x10ffff;

bool IsSurrogate(int64_t code) {
  return code >= 0xd800 && code <= 0xdfff;
}

SqlStatus FirstCodePoint(CallInfo&, const Datum* a, size_t, Datum* out) {
  const std::string_view text = a[0].string_value();
  size_t at = 0;
  return YieldCount(text.empty() ? 0 : utf8::Next(text, &at), out);
}

SqlStatus CharacterOfCode(CallInfo&, const Datum* a, size_t, Datum* out) {
  const int64_t code = a[0].int_value();
  if (code < 0) return SqlStatus("22023", "character number must be positive");
  if (code == 0) return SqlStatus("54000", "null character not permitted");
  if (code > kCodePointMax || IsSurrogate(code)) {
    return SqlStatus("54000", std::string("requested character ") +
                                  (IsSurrogate(code) ? "not valid" : "too large") +
                                  " for encoding: " + std::to_string(code));
  }
  std::string text;
  utf8::Append(static_cast<char32_t>(code), &text);
  return YieldText(text, out);
}

// Consumes what follows the backslash of an escape of unistr().
SqlResult<char32_t> TakeUnicodeEscape(std::string_view* rest) {
  const char marker = rest->empty() ? '\0' : rest->front();
  if (marker == 'u' || marker == '+' || marker == 'U') rest->remove_prefix(1);
  const size_t count = marker == '+' ? 6 : marker == 'U' ? 8 : 4;
  int64_t code = 0;
  for (size_t i = 0; i < count; ++i) {
    const int digit = i < rest->size() ? ascii::HexValue((*rest)[i]) : -1;
    if (digit < 0) {
      return SqlStatus("42601", "invalid Unicode escape")
          .WithHint("Unicode escapes must be \\XXXX, \\+XXXXXX, \\uXXXX, or \\UXXXXXXXX.");
    }
    code = code * 16 + digit;
  }
  std::string digits = ascii::Upper(rest->substr(0, count));
  rest->remove_prefix(count);
  if (code > 0 && code <= kCodePointMax) return static_cast<char32_t>(code);
  digits.erase(0, std::min(digits.find_first_not_of('0'), count - 4));
  return SqlStatus("22023", "invalid Unicode code point: " + digits);
}

SqlStatus UnescapeUnicode(CallInfo&, const Datum* a, size_t, Datum* out) {
  const auto bad_pair = [] { return SqlStatus("42601", "invalid Unicode surrogate pair"); };
  std::string text;
  char32_t high = 0;  // the first half of a pair
  for (std::string_view rest = a[0].string_value(); !rest.empty();) {
    if (rest[0] != '\\' || rest.starts_with("\\\\")) {
      if (high != 0) return bad_pair();
      text += rest[0];
      rest.remove_prefix(rest[0] == '\\' ? 2 : 1);
      continue;
    }
    rest.remove_prefix(1);
    SQL_ASSIGN_OR_RETURN(char32_t code, TakeUnicodeEscape(&rest));
    if ((high != 0) != (IsSurrogate(code) && code >= 0xdc00)) return bad_pair();
    if (high != 0) code = 0x10000 + ((high & 0x3ff) << 10 | (code & 0x3ff));
    high = IsSurrogate(code) ? code : 0;
    if (high == 0) utf8::Append(code, &text);
  }
  return high != 0 ? bad_pair() : YieldText(text, out);
}

SqlStatus NormalizeText(CallInfo& call, const Datum* a, size_t, Datum* out) {
  static constexpr std::string_view kForms[] = {"NFC", "NFD", "NFKC", "NFKD"};  // as in NormalForm
  for (size_t i = 0; i < std::size(kForms); ++i) {
    if (!ascii::EqualsIgnoringCase(a[1].string_value(), kForms[i])) continue;
    const std::string normal = NormalizeUnicode(a[0].string_value(), static_cast<NormalForm>(i));
    if (call.function.result == oid::kText) return YieldText(normal, out);
    *out = Datum::Bool(normal == a[0].string_value());
    return {};
  }
  return SqlStatus("22023", "invalid normalization form: " + std::string(a[1].string_value()));
}

SqlResult<const Encoding*> EncodingArgument(const Datum& name, const char* role) {
  if (const Encoding* encoding = FindEncoding(name.string_value())) return encoding;
  return SqlStatus("22023", std::string("invalid ") + role + "encoding name \"" +
                                std::string(name.string_value()) + "\"");
}

SqlStatus Reencode(std::string_view bytes, const Encoding& from, const Encoding& to, Datum* out) {
  if (from.id == to.id || from.id == kSqlAsciiEncodingId || to.id == kSqlAsciiEncodingId) {
    SQL_RETURN_IF_ERROR(
        CountCharacters(from.id == kSqlAsciiEncodingId ? to : from, bytes).status());
    return YieldText(bytes, out);
  }
  std::string text, result;
  SQL_RETURN_IF_ERROR(ConvertToUtf8(from, bytes, &text));
  SQL_RETURN_IF_ERROR(ConvertFromUtf8(to, text, &result));
  return YieldText(result, out);
}

// An argument that is text, and a result that is, are in UTF-8.
SqlStatus ConvertEncoding(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const Encoding* from = &Utf8Encoding();
  const Encoding* to = &Utf8Encoding();
  if (call.function.args[0] == oid::kBytea) {
    SQL_ASSIGN_OR_RETURN(from, EncodingArgument(a[1], "source "));
  }
  if (call.function.result == oid::kBytea) {
    SQL_ASSIGN_OR_RETURN(to, EncodingArgument(a[n - 1], "destination "));
  }
  return Reencode(a[0].string_value(), *from, *to, out);
}

SqlStatus LengthInEncoding(CallInfo&, const Datum* a, size_t, Datum* out) {
  SQL_ASSIGN_OR_RETURN(const Encoding* encoding, EncodingArgument(a[1], ""));
  SQL_ASSIGN_OR_RETURN(const size_t count, CountCharacters(*encoding, a[0].string_value()));
  return YieldCount(count, out);
}

}  // namespace

void RegisterCharacterFunctions(RegistryBuilder* b) {
  constexpr TypeOid kText = oid::kText, kBytea = oid::kBytea, kName = oid::kName;
  b->Add("ascii", {kText}, oid::kInt4, FirstCodePoint);
  b->Add("chr", {oid::kInt4}, kText, CharacterOfCode);
  b->Add("unistr", {kText}, kText, UnescapeUnicode);
  b->Add("normalize", {kText, kText}, kText, NormalizeText).default_values = {"NFC"};
  b->Add("is_normalized", {kText, kText}, oid::kBool, NormalizeText).default_values = {"NFC"};
  b->Stable("convert", {kBytea, kName, kName}, kBytea, ConvertEncoding);
  b->Stable("convert_from", {kBytea, kName}, kText, ConvertEncoding);
  b->Stable("convert_to", {kText, kName}, kBytea, ConvertEncoding);
  b->Stable("length", {kBytea, kName}, oid::kInt4, LengthInEncoding);
}

}  // namespace borealis::sql
