// Normalizes a statement's text for pg_stat_statements. It runs for every text that the plan cache
// lacks, so it makes one pass over the characters instead of parsing again.
#include <algorithm>
#include <cctype>
#include <charconv>

#include "common/base/checksum.h"
#include "common/sql/io.h"
#include "writer-node/session/redact_statement.h"
#include "writer-node/session/statement_statistics.h"

namespace borealis::session {
namespace {

constexpr size_t kQueryTextBytesMax = 4096;

struct Lexeme {
  enum class Kind : uint8_t { kBlank, kWord, kConstant, kParameter, kOther };
  Kind kind = Kind::kOther;
  size_t length = 1;
};

bool IsDigitAt(std::string_view text, size_t at) {
  return at < text.size() && text[at] >= '0' && text[at] <= '9';
}

size_t EndOfDigits(std::string_view text, size_t at) {
  while (IsDigitAt(text, at)) ++at;
  return at;
}

size_t EndOfWord(std::string_view text, size_t at, bool with_dollar) {
  for (; at < text.size(); ++at) {
    const auto c = static_cast<unsigned char>(text[at]);
    if (std::isalnum(c) == 0 && c != '_' && c < 0x80 && !(with_dollar && c == '$')) break;
  }
  return at;
}

size_t EndOfQuoted(std::string_view text, size_t open, bool backslashes) {
  for (size_t at = open + 1; at < text.size(); ++at) {
    const bool doubled = text[at] == text[open] && at + 1 < text.size() && text[at + 1] == text[at];
    if (doubled || (backslashes && text[at] == '\\')) {
      ++at;
    } else if (text[at] == text[open]) {
      return at + 1;
    }
  }
  return text.size();
}

size_t EndOfComment(std::string_view text) {
  if (text[0] == '-') return std::min(text.find_first_of("\r\n"), text.size());
  size_t at = 2;
  for (int depth = 1; depth > 0 && at < text.size();) {
    const std::string_view pair = text.substr(at, 2);
    const int change = static_cast<int>(pair == "/*") - static_cast<int>(pair == "*/");
    depth += change;
    at += change != 0 ? 2 : 1;
  }
  return at;
}

size_t EndOfNumber(std::string_view text, size_t at) {
  at = EndOfDigits(text, at);
  if (text.substr(at).starts_with('.')) at = EndOfDigits(text, at + 1);
  if (at + 1 >= text.size() || (text[at] != 'e' && text[at] != 'E')) return at;
  return EndOfDigits(text, at + (text[at + 1] == '-' || text[at + 1] == '+' ? 2 : 1));
}

Lexeme LexDollar(std::string_view text) {
  if (IsDigitAt(text, 1)) return {Lexeme::Kind::kParameter, EndOfDigits(text, 1)};
  const std::string_view tag = text.substr(0, EndOfWord(text, 1, false) + 1);
  const size_t close = text.find(tag, tag.size());
  return {Lexeme::Kind::kConstant, close == text.npos ? text.size() : close + tag.size()};
}

// `previous` is the last character that was no blank; it tells a sign from a subtraction.
Lexeme Lex(std::string_view text, char previous) {
  using enum Lexeme::Kind;
  const char c = text[0];
  if (std::isspace(static_cast<unsigned char>(c)) != 0 || c == ';') return {kBlank, 1};
  if (text.starts_with("--") || text.starts_with("/*")) return {kBlank, EndOfComment(text)};
  if (c == '\'') return {kConstant, EndOfQuoted(text, 0, false)};
  if (c == '"') return {kOther, EndOfQuoted(text, 0, false)};
  if (c == '$') return LexDollar(text);
  const bool sign = c == '-' && std::string_view("=<>(,+*/[").find(previous) != text.npos;
  const size_t digits = sign ? 1 : 0;
  if (IsDigitAt(text, digits) || (c == '.' && IsDigitAt(text, 1))) {
    return {kConstant, EndOfNumber(text, digits)};
  }
  const size_t word = EndOfWord(text, 0, true);
  if (word == 1 && text.substr(1).starts_with('\'')) {
    return {kConstant, EndOfQuoted(text, 1, c == 'e' || c == 'E')};
  }
  return word > 0 ? Lexeme{kWord, word} : Lexeme{kOther, 1};
}

}  // namespace

size_t RedactStatement(std::string_view text, std::span<char> out) {
  size_t size = 0;
  for (char previous = ' '; !text.empty();) {
    const Lexeme lexeme = Lex(text, previous);
    std::string_view part = text.substr(0, lexeme.length);
    text.remove_prefix(part.size());
    if (lexeme.kind != Lexeme::Kind::kBlank) {
      previous = part.back();
      if (lexeme.kind == Lexeme::Kind::kConstant) part = "?";
    } else if (part != ";") {
      part = size > 0 && out[size - 1] != ' ' ? " " : "";
    }
    size += part.copy(out.data() + size, out.size() - size);
  }
  return size;
}

NormalizedQuery NormalizeQuery(std::string_view text, bool keep_constants) {
  using enum Lexeme::Kind;
  std::string shape;
  std::vector<std::string_view> constants;  // those that the shown text may reach
  size_t begin = text.size();
  size_t end = 0;
  int parameters = 0;
  for (size_t at = 0; at < text.size();) {
    const Lexeme lexeme = Lex(text.substr(at), end == 0 ? ' ' : text[end - 1]);
    const std::string_view part = text.substr(at, lexeme.length);
    at += part.size();
    if (lexeme.kind == kBlank) continue;
    begin = std::min(begin, at - part.size());
    end = at;
    if (lexeme.kind == kParameter) {
      int number = 0;
      std::from_chars(part.data() + 1, part.data() + part.size(), number);
      parameters = std::max(parameters, std::min(number, int{UINT16_MAX}));
      shape += '?';
    } else if (lexeme.kind == kConstant && !keep_constants) {
      if (constants.size() < kQueryTextBytesMax) constants.push_back(part);
      shape += '?';
    } else if (lexeme.kind == kWord) {
      for (const char c : part) shape += c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c;
    } else {
      shape += part;
    }
    shape += ' ';
  }
  std::string shown;
  for (const std::string_view constant : constants) {
    const auto at = static_cast<size_t>(constant.data() - text.data());
    shown.append(text.substr(begin, at - begin)).append("$" + std::to_string(++parameters));
    begin = at + constant.size();
  }
  if (begin < end) shown += text.substr(begin, std::min(end - begin, kQueryTextBytesMax + 4));
  return {static_cast<int64_t>(Hash64(shape)),
          std::string(sql::ClipUtf8(shown, kQueryTextBytesMax))};
}

}  // namespace borealis::session
