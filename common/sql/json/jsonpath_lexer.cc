#include "common/sql/json/jsonpath_lexer.h"

#include <algorithm>
#include <charconv>

#include "common/sql/json/json_text.h"

namespace borealis::sql {
namespace {

class PathLexer {
 public:
  explicit PathLexer(std::string_view text) : rest_(text) {}

  SqlStatus Next(PathToken* token) {
    using Kind = PathToken::Kind;
    SQL_RETURN_IF_ERROR(SkipSpace());
    if (rest_.empty()) return {};
    if (IsDigit(0) || (rest_[0] == '.' && IsDigit(1))) {
      token->kind = Kind::kNumber;
      return ScanNumber(&token->text);
    }
    const bool variable = rest_[0] == '$' && (IsWordByte(1) || rest_.starts_with("$\""));
    if (variable) rest_.remove_prefix(1);
    if (variable || rest_[0] == '"' || rest_[0] == '\\' || IsWordByte(0)) {
      token->kind = variable ? Kind::kVariable : rest_[0] == '"' ? Kind::kString : Kind::kWord;
      return ScanText(&token->text);
    }
    size_t length = 1;
    for (std::string_view pair : {"&&", "||", "**", "<=", ">=", "==", "!=", "<>"}) {
      if (rest_.starts_with(pair)) length = 2;
    }
    token->kind = Kind::kSymbol;
    token->text = rest_.starts_with("<>") ? "!=" : rest_.substr(0, length);
    rest_.remove_prefix(length);
    return {};
  }

 private:
  bool IsDigit(size_t at) const {
    return at < rest_.size() && rest_[at] >= '0' && rest_[at] <= '9';
  }
  bool IsWordByte(size_t at) const {
    constexpr std::string_view kSpecial = "?%$.[]{}()|&!=<>@#,*:-+/\\\" \t\n\r\f";
    return at < rest_.size() && kSpecial.find(rest_[at]) == std::string_view::npos;
  }
  bool Take(std::string_view prefix) {
    const bool found = rest_.starts_with(prefix);
    if (found) rest_.remove_prefix(prefix.size());
    return found;
  }

  SqlStatus SkipSpace() {
    for (;;) {
      rest_.remove_prefix(std::min(rest_.find_first_not_of(" \t\n\r\f"), rest_.size()));
      if (!Take("/*")) return {};
      const size_t end = rest_.find("*/");
      if (end == std::string_view::npos) return PathSyntaxError("unexpected end of comment", "");
      rest_.remove_prefix(end + 2);
    }
  }

  SqlStatus ScanNumber(std::string* out) {
    size_t at = 0;
    const auto is = [&](size_t i, std::string_view any_of) {
      return i < rest_.size() && any_of.find(rest_[i]) != std::string_view::npos;
    };
    const auto digits = [&] {
      while (IsDigit(at)) ++at;
    };
    if (is(0, "0")) {
      ++at;
    } else {
      digits();
    }
    if (is(at, ".")) {
      ++at;
      digits();
    }
    if (is(at, "eE")) {
      const size_t exponent = at + (is(at + 1, "+-") ? 2 : 1);
      if (IsDigit(exponent)) {
        at = exponent;
        digits();
      } else if (exponent == at + 2) {
        return PathSyntaxError("invalid numeric literal", rest_.substr(0, exponent));
      }
    }
    if (IsWordByte(at)) {
      for (++at; at < rest_.size() && (rest_[at] & 0xc0) == 0x80;) ++at;
      return PathSyntaxError("trailing junk after numeric literal", rest_.substr(0, at));
    }
    *out = rest_.substr(0, at);
    rest_.remove_prefix(at);
    return {};
  }

  // Reads a word, or a string in double quotes.
  SqlStatus ScanText(std::string* out) {
    const bool quoted = Take("\"");
    while (!rest_.empty()) {
      if (rest_[0] == '\\') {
        SQL_RETURN_IF_ERROR(ScanEscape(out));
        continue;
      }
      if (quoted ? Take("\"") : !IsWordByte(0)) return {};
      out->push_back(rest_[0]);
      rest_.remove_prefix(1);
    }
    return quoted ? PathSyntaxError("unexpected end of quoted string", "") : SqlStatus();
  }

  // Reads \xXX, \uXXXX or \u{X...}.
  SqlResult<uint32_t> ScanCode() {
    const std::string_view start = rest_;
    const bool unicode = rest_[1] == 'u';
    rest_.remove_prefix(2);
    const bool braced = unicode && Take("{");
    const size_t most = braced ? 6 : unicode ? 4 : 2;
    const std::string_view digits = rest_.substr(0, most);
    uint32_t code = 0;
    const char* end = std::from_chars(digits.data(), digits.data() + digits.size(), code, 16).ptr;
    const auto count = static_cast<size_t>(end - digits.data());
    rest_.remove_prefix(count);
    if (braced ? count > 0 && Take("}") : count == most) return code;
    return PathSyntaxError(unicode ? "invalid unicode sequence" : "invalid hex character sequence",
                           start.substr(0, start.size() - rest_.size()));
  }

  SqlStatus ScanEscape(std::string* out) {
    constexpr std::string_view kLetters = "bfnrtv", kMeanings = "\b\f\n\r\t\v";
    if (rest_.size() < 2) return PathSyntaxError("unexpected end after backslash", rest_);
    if (rest_[1] != 'u' && rest_[1] != 'x') {
      const size_t at = kLetters.find(rest_[1]);
      out->push_back(at == std::string_view::npos ? rest_[1] : kMeanings[at]);
      rest_.remove_prefix(2);
      return {};
    }
    const auto surrogate = [](const char* detail) {
      return SqlStatus("22P02", "invalid input syntax for type jsonpath").WithDetail(detail);
    };
    constexpr char kUnpaired[] = "Unicode low surrogate must follow a high surrogate.";
    SQL_ASSIGN_OR_RETURN(uint32_t code, ScanCode());
    if (code >> 10 == 0xdc00 >> 10) return surrogate(kUnpaired);
    if (code >> 10 == 0xd800 >> 10) {
      if (!rest_.starts_with("\\u")) return surrogate(kUnpaired);
      SQL_ASSIGN_OR_RETURN(const uint32_t low, ScanCode());
      if (low >> 10 == 0xd800 >> 10) {
        return surrogate("Unicode high surrogate must not follow a high surrogate.");
      }
      if (low >> 10 != 0xdc00 >> 10) return surrogate(kUnpaired);
      code = 0x10000 + ((code & 0x3ff) << 10) + (low & 0x3ff);
    }
    if (code == 0) {
      return SqlStatus("22P05", "unsupported Unicode escape sequence")
          .WithDetail("\\u0000 cannot be converted to text.");
    }
    if (code > 0x10ffff) return {"42601", "invalid Unicode code point"};
    AppendCodePoint(code, out);
    return {};
  }

  std::string_view rest_;
};

}  // namespace

SqlStatus PathSyntaxError(std::string_view what, std::string_view near) {
  const std::string place = near.empty() ? "end" : "or near \"" + std::string(near) + "\"";
  return {"42601", std::string(what) + " at " + place + " of jsonpath input"};
}

SqlResult<std::vector<PathToken>> ScanJsonPath(std::string_view text) {
  PathLexer lexer(text);
  std::vector<PathToken> tokens;
  do {
    SQL_RETURN_IF_ERROR(lexer.Next(&tokens.emplace_back()));
  } while (tokens.back().kind != PathToken::Kind::kEnd);
  return tokens;
}

}  // namespace borealis::sql
