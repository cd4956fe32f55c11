#include "common/sql/json/json_text.h"

#include <algorithm>
#include <charconv>

namespace borealis::sql {
namespace {

constexpr std::string_view kJsonSpace = " \t\n\r";

bool IsJsonWordByte(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' ||
         static_cast<uint8_t>(c) >= 0x80;
}

// Returns the length of what looks like a number at the start of `text`.
size_t ScanJsonNumber(std::string_view text, bool* valid) {
  size_t at = 0;
  const auto take = [&](std::string_view any_of) {
    const bool found = at < text.size() && any_of.find(text[at]) != std::string_view::npos;
    if (found) ++at;
    return found;
  };
  const auto digits = [&] {
    const size_t begin = at;
    while (at < text.size() && text[at] >= '0' && text[at] <= '9') ++at;
    return at > begin;
  };
  take("-");
  *valid = take("0") || digits();
  if (take(".") && !digits()) *valid = false;
  if (take("eE")) {
    take("+-");
    if (!digits()) *valid = false;
  }
  for (; at < text.size() && IsJsonWordByte(text[at]); ++at) *valid = false;
  return at;
}

// Reads tokens, one ahead of the parser.
class JsonLexer {
 public:
  // Without `decode`, escapes are checked for their syntax only and string() stays empty.
  JsonLexer(std::string_view text, bool decode) : text_(text), decode_(decode) {}

  SqlStatus Advance();
  // Returns the first byte of the token, which tells its kind, or 0 at the end.
  char first() const { return begin_ < text_.size() ? text_[begin_] : '\0'; }
  std::string_view token() const { return text_.substr(begin_, end_ - begin_); }
  const std::string& string() const { return string_; }
  SqlStatus Expected(std::string_view what) const;

 private:
  SqlStatus Error(std::string detail, std::string_view sqlstate = "22P02") const;
  SqlStatus InvalidToken() const {
    return Error("Token \"" + std::string(token()) + "\" is invalid.");
  }
  SqlStatus LoneSurrogate() const {
    return Error("Unicode low surrogate must follow a high surrogate.");
  }
  bool IsContinuation(size_t at) const { return at < text_.size() && (text_[at] & 0xc0) == 0x80; }
  void TakeCharacter() {
    for (++end_; IsContinuation(end_);) ++end_;
  }
  SqlStatus ScanString();
  SqlStatus ScanEscape(uint32_t* high_surrogate);
  SqlStatus ScanUnicodeEscape(uint32_t* high_surrogate);

  std::string_view text_;
  bool decode_;
  size_t begin_ = 0, end_ = 0;
  std::string string_;
};

SqlStatus JsonLexer::Advance() {
  begin_ = end_ = std::min(text_.find_first_not_of(kJsonSpace, end_), text_.size());
  if (begin_ == text_.size()) return {};
  const char c = first();
  if (c == '"') return ScanString();
  bool valid = false;
  if (c == '-' || (c >= '0' && c <= '9')) {
    end_ += ScanJsonNumber(text_.substr(begin_), &valid);
  } else if (IsJsonWordByte(c)) {
    while (end_ < text_.size() && IsJsonWordByte(text_[end_])) ++end_;
    valid = token() == "true" || token() == "false" || token() == "null";
  } else {
    ++end_;
    valid = std::string_view("{}[],:").find(c) != std::string_view::npos;
  }
  return valid ? SqlStatus() : InvalidToken();
}

SqlStatus JsonLexer::ScanString() {
  string_.clear();
  uint32_t high_surrogate = 0;
  for (++end_; end_ < text_.size();) {
    const char c = text_[end_];
    if (static_cast<uint8_t>(c) < ' ') {
      return Error("Character with value 0x" + ToHex(ByteView(&c, 1)) + " must be escaped.");
    }
    ++end_;
    if (c == '\\') {
      SQL_RETURN_IF_ERROR(ScanEscape(&high_surrogate));
      continue;
    }
    if (high_surrogate != 0) return LoneSurrogate();
    if (c == '"') return {};
    if (decode_) string_.push_back(c);
  }
  return InvalidToken();
}

SqlStatus JsonLexer::ScanEscape(uint32_t* high_surrogate) {
  constexpr std::string_view kLetters = "\"\\/bfnrt", kMeanings = "\"\\/\b\f\n\r\t";
  if (end_ == text_.size()) return InvalidToken();
  const size_t letter = end_;
  TakeCharacter();
  if (text_[letter] == 'u') return ScanUnicodeEscape(high_surrogate);
  if (*high_surrogate != 0) return LoneSurrogate();
  const size_t at = kLetters.find(text_[letter]);
  if (at == std::string_view::npos) {
    return Error("Escape sequence \"\\" + std::string(text_.substr(letter, end_ - letter)) +
                 "\" is invalid.");
  }
  if (decode_) string_.push_back(kMeanings[at]);
  return {};
}

SqlStatus JsonLexer::ScanUnicodeEscape(uint32_t* high_surrogate) {
  uint32_t code = 0;
  const std::string_view digits = text_.substr(end_, 4);
  const char* stop = std::from_chars(digits.data(), digits.data() + digits.size(), code, 16).ptr;
  const auto count = static_cast<size_t>(stop - digits.data());
  end_ += count;
  if (count < 4) {
    if (end_ == text_.size()) return InvalidToken();
    TakeCharacter();
    return Error(R"("\u" must be followed by four hexadecimal digits.)");
  }
  if (!decode_) return {};
  if (code >= 0xd800 && code <= 0xdbff) {
    if (*high_surrogate != 0) {
      return Error("Unicode high surrogate must not follow a high surrogate.");
    }
    *high_surrogate = code;
    return {};
  }
  const bool low = code >= 0xdc00 && code <= 0xdfff;
  if (low != (*high_surrogate != 0)) return LoneSurrogate();
  if (low) code = 0x10000 + ((*high_surrogate & 0x3ff) << 10) + (code & 0x3ff);
  *high_surrogate = 0;
  if (code == 0) return Error("\\u0000 cannot be converted to text.", "22P05");
  AppendCodePoint(code, &string_);
  return {};
}

SqlStatus JsonLexer::Expected(std::string_view what) const {
  if (begin_ == text_.size()) return Error("The input string ended unexpectedly.");
  return Error("Expected " + std::string(what) + ", but found \"" + std::string(token()) + "\".");
}

// The context shows the line up to the end of the token, cut to about 50 bytes.
SqlStatus JsonLexer::Error(std::string detail, std::string_view sqlstate) const {
  const std::string_view before = text_.substr(0, begin_);
  const size_t line_start = before.rfind('\n') + 1;
  size_t from = line_start;
  while (end_ - from >= 50 || (from < end_ && IsContinuation(from))) ++from;
  if (from - line_start <= 3) from = line_start;
  const bool more = end_ < text_.size() && text_[end_] != '\n' && text_[end_] != '\r';
  SqlStatus status(sqlstate, sqlstate == "22P02" ? "invalid input syntax for type json"
                                                 : "unsupported Unicode escape sequence");
  status.set_detail(std::move(detail));
  status.mutable_error().context =
      "JSON data, line " + std::to_string(std::count(before.begin(), before.end(), '\n') + 1) +
      ": " + (from > line_start ? "..." : "") + std::string(text_.substr(from, end_ - from)) +
      (more ? "..." : "");
  return status;
}

// In all functions, a null `out` asks for a syntax check only.
class JsonParser {
 public:
  static SqlStatus Parse(std::string_view text, Bytes* out) {
    JsonParser parser(text, out != nullptr);
    SQL_RETURN_IF_ERROR(parser.lexer_.Advance());
    SQL_RETURN_IF_ERROR(parser.ParseValue(0, out));
    return parser.lexer_.first() == '\0' ? SqlStatus() : parser.lexer_.Expected("end of input");
  }

 private:
  JsonParser(std::string_view text, bool decode) : lexer_(text, decode) {}

  SqlStatus ParseValue(int depth, Bytes* out) {
    const char c = lexer_.first();
    if (c != '[' && c != '{') return ParseScalar(out);
    if (depth == kJsonDepthMax) return JsonTooDeep();
    const bool object = c == '{';
    const char close = object ? '}' : ']';
    JsonbBuilder builder(object ? JsonKind::kObject : JsonKind::kArray);
    Bytes part;
    SQL_RETURN_IF_ERROR(lexer_.Advance());
    for (bool first = true; lexer_.first() != close; first = false) {
      SQL_RETURN_IF_ERROR(ParsePartStart(object, first, out != nullptr ? &builder : nullptr));
      SQL_RETURN_IF_ERROR(ParseValue(depth + 1, out != nullptr ? &part : nullptr));
      if (out != nullptr) builder.Append(part);
    }
    if (out != nullptr) {
      SQL_ASSIGN_OR_RETURN(*out, builder.Finish());
    }
    return lexer_.Advance();
  }

  // Reads what precedes a value in a container: a comma, and in an object the key and a colon.
  SqlStatus ParsePartStart(bool object, bool first, JsonbBuilder* builder) {
    if (!first) {
      if (lexer_.first() != ',') return lexer_.Expected(object ? R"("," or "}")" : R"("," or "]")");
      SQL_RETURN_IF_ERROR(lexer_.Advance());
    }
    if (!object) return {};
    if (lexer_.first() != '"') return lexer_.Expected(first ? R"(string or "}")" : "string");
    if (builder != nullptr) builder->Append(lexer_.string());
    SQL_RETURN_IF_ERROR(lexer_.Advance());
    return lexer_.first() == ':' ? lexer_.Advance() : lexer_.Expected(R"(":")");
  }

  SqlStatus ParseScalar(Bytes* out) {
    const char c = lexer_.first();
    if (c != '"' && c != '-' && !IsJsonWordByte(c)) return lexer_.Expected("JSON value");
    if (out == nullptr) return lexer_.Advance();
    if (c == '"') {
      *out = JsonbString(lexer_.string());
    } else if (c == 'n') {
      *out = JsonbNull();
    } else if (c == 't' || c == 'f') {
      *out = JsonbBool(c == 't');
    } else {
      SQL_ASSIGN_OR_RETURN(const Numeric number, Numeric::Parse(lexer_.token()));
      *out = JsonbNumber(number);
    }
    scalar_bytes_ += out->size();
    return scalar_bytes_ > kJsonBytesMax ? JsonTooLarge() : lexer_.Advance();
  }

  JsonLexer lexer_;
  size_t scalar_bytes_ = 0;  // checked as it grows: 1e100000 is far longer than its text
};

}  // namespace

SqlStatus CheckJson(std::string_view text) {
  return JsonParser::Parse(text, nullptr);
}

SqlResult<Bytes> ParseJsonb(std::string_view text) {
  Bytes out;
  SQL_RETURN_IF_ERROR(JsonParser::Parse(text, &out));
  return out;
}

bool IsJsonNumber(std::string_view text) {
  bool valid = false;
  return ScanJsonNumber(text, &valid) == text.size() && valid;
}

void AppendCodePoint(uint32_t code_point, std::string* out) {
  static constexpr uint8_t kLead[] = {0, 0xc0, 0xe0, 0xf0};
  int more = code_point < 0x80 ? 0 : code_point < 0x800 ? 1 : code_point < 0x10000 ? 2 : 3;
  out->push_back(static_cast<char>(kLead[more] | code_point >> (6 * more)));
  while (more-- > 0) out->push_back(static_cast<char>(0x80 | (code_point >> (6 * more) & 0x3f)));
}

JsonText::JsonText(std::string_view text) {
  const size_t begin = text.find_first_not_of(kJsonSpace);
  if (begin == std::string_view::npos) return;
  text_ = text.substr(begin, text.find_last_not_of(kJsonSpace) + 1 - begin);
}

JsonKind JsonText::kind() const {
  switch (text_[0]) {
    case '{':
      return JsonKind::kObject;
    case '[':
      return JsonKind::kArray;
    case '"':
      return JsonKind::kString;
    case 't':
    case 'f':
      return JsonKind::kBool;
    case 'n':
      return JsonKind::kNull;
    default:
      return JsonKind::kNumber;
  }
}

SqlResult<std::string> JsonText::Unquoted() const {
  JsonLexer lexer(text_, true);
  SQL_RETURN_IF_ERROR(lexer.Advance());
  return lexer.string();
}

std::vector<JsonText> JsonText::Parts() const {
  std::vector<JsonText> parts;
  if (kind() < JsonKind::kArray) return parts;
  const std::string_view inside = text_.substr(1, text_.size() - 2);
  if (inside.find_first_not_of(kJsonSpace) == std::string_view::npos) return parts;
  size_t begin = 0;
  int depth = 0;
  bool quoted = false;
  for (size_t i = 0; i < inside.size(); ++i) {
    const char c = inside[i];
    if (c == '"') {
      quoted = !quoted;
    } else if (quoted) {
      if (c == '\\') ++i;
    } else if (c == '[' || c == '{') {
      ++depth;
    } else if (c == ']' || c == '}') {
      --depth;
    } else if (depth == 0 && (c == ',' || c == ':')) {
      parts.emplace_back(inside.substr(begin, i - begin));
      begin = i + 1;
    }
  }
  parts.emplace_back(inside.substr(begin));
  return parts;
}

}  // namespace borealis::sql
