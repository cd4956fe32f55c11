#include "writer-node/session/literals.h"

#include <algorithm>
#include <charconv>

#include "common/sql/types.h"

namespace borealis::session {
namespace {

constexpr size_t kUsualTokens = 48, kUsualLiterals = 8;

struct Token {
  enum class Kind : uint8_t { kName, kNumber, kString, kSymbol };
  Kind kind = Kind::kSymbol;
  std::string_view text;

  // `word` is in lower case.
  bool Is(std::string_view word) const {
    if (text.size() != word.size()) return false;
    for (size_t i = 0; i < word.size(); ++i) {
      if (text[i] != word[i] && (text[i] < 'A' || text[i] > 'Z' || text[i] + 32 != word[i]))
        return false;
    }
    return true;
  }
};

bool IsDigit(char c) {
  return c >= '0' && c <= '9';
}

bool IsNameCharacter(char c) {
  const auto byte = static_cast<unsigned char>(c);
  return ((byte | 32) >= 'a' && (byte | 32) <= 'z') || IsDigit(c) || c == '_' || byte >= 0x80;
}

bool IsBlank(char c) {
  return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

// As in PostgreSQL, the signs at the end of a run of SQL's own operator characters are not part of
// the operator: `a=-1` compares with -1.
std::string_view WithoutTrailingSigns(std::string_view symbol) {
  const auto ends_with_sign = [&symbol] { return symbol.back() == '+' || symbol.back() == '-'; };
  if (symbol.size() < 2 || symbol.find_first_of("~!@#%^|?") != std::string_view::npos)
    return symbol;
  while (symbol.size() > 1 && ends_with_sign()) symbol.remove_suffix(1);
  return symbol;
}

// Returns the length of the quoted token at the front, in which a quote is doubled; 0 if it is
// open.
size_t QuotedLength(std::string_view text) {
  for (size_t end = text.find(text[0], 1); end != std::string_view::npos;
       end = text.find(text[0], end + 2)) {
    if (end + 1 == text.size() || text[end + 1] != text[0]) return end + 1;
  }
  return 0;
}

// Returns an empty token for what is left to the real scanner: comments, dollar signs, strings
// with a prefix. A minus sign belongs to the number after it if `sign_allowed`.
Token FirstToken(std::string_view text, bool sign_allowed) {
  const auto run = [text](size_t from, const auto& belongs) {
    while (from < text.size() && belongs(text[from])) ++from;
    return text.substr(0, from);
  };
  const char first = text[0];
  if (first == '\'' || first == '"') {
    return {first == '"' ? Token::Kind::kName : Token::Kind::kString,
            text.substr(0, QuotedLength(text))};
  }
  if (IsDigit(first) || (sign_allowed && first == '-' && text.size() > 1 && IsDigit(text[1]))) {
    const std::string_view number = run(1, [](char c) { return IsNameCharacter(c) || c == '.'; });
    const bool plain = number.find_first_not_of("0123456789.", 1) == std::string_view::npos &&
                       std::ranges::count(number, '.') <= 1;
    return {Token::Kind::kNumber, plain ? number : ""};
  }
  if (IsNameCharacter(first)) {
    const std::string_view name = run(1, IsNameCharacter);
    return {Token::Kind::kName, text.substr(name.size()).starts_with('\'') ? "" : name};
  }
  if (std::string_view("(),;.[]:").find(first) != std::string_view::npos) {
    return {Token::Kind::kSymbol, text.substr(0, 1)};
  }
  const std::string_view symbol = run(0, [](char c) {
    return std::string_view("+-*/<>=~!@#%^|?").find(c) != std::string_view::npos;
  });
  const bool comment =
      symbol.find("--") != std::string_view::npos || symbol.find("/*") != std::string_view::npos;
  return {Token::Kind::kSymbol, comment ? "" : WithoutTrailingSigns(symbol)};
}

// Leaves out a final semicolon. Returns no tokens for a text that it cannot be sure of.
std::vector<Token> Tokenize(std::string_view text) {
  std::vector<Token> tokens;
  tokens.reserve(kUsualTokens);
  for (size_t at = 0; at < text.size();) {
    if (IsBlank(text[at])) {
      ++at;
      continue;
    }
    const Token last = tokens.empty() ? Token() : tokens.back();
    const Token token =
        FirstToken(text.substr(at), last.Is("=") || last.Is("+") || last.Is("(") || last.Is(","));
    if (token.text.empty() || last.Is(";")) return {};
    tokens.push_back(token);
    at += token.text.size();
  }
  if (!tokens.empty() && tokens.back().Is(";")) tokens.pop_back();
  return tokens;
}

bool EndsOperand(const std::vector<Token>& tokens, size_t i) {
  constexpr std::string_view kEnds[] = {",", ")", "and", "where", "returning", "for", "limit"};
  return i == tokens.size() ||
         std::ranges::any_of(kEnds, [&](std::string_view end) { return tokens[i].Is(end); });
}

// Requires i >= 3.
bool FollowsColumn(const std::vector<Token>& tokens, size_t i) {
  if (tokens[i - 2].kind != Token::Kind::kName) return false;
  const bool sum = (tokens[i - 1].Is("+") || tokens[i - 1].Is("-")) && tokens[i - 3].Is("=");
  return tokens[i - 1].Is("=") || (sum && tokens[i].kind == Token::Kind::kNumber);
}

// A number gets the type that the parser gives it.
void AddParameter(const Token& token, ParameterizedText* out) {
  const std::string_view text = token.text;
  std::string& value = out->values.emplace_back();
  out->text.append(" $").append(std::to_string(out->values.size())).push_back(' ');
  if (token.kind == Token::Kind::kString) {
    for (size_t i = 1; i + 1 < text.size(); i += text[i] == '\'' ? 2 : 1) value += text[i];
    out->types.push_back(0);
    return;
  }
  value = text;
  int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size()) {
    out->types.push_back(sql::oid::kNumeric);
  } else {
    out->types.push_back(number >= INT32_MIN && number <= INT32_MAX ? sql::oid::kInt4
                                                                    : sql::oid::kInt8);
  }
}

}  // namespace

std::optional<ParameterizedText> ParameterizeLiterals(std::string_view text) {
  const std::vector<Token> tokens = Tokenize(text);
  if (tokens.empty()) return std::nullopt;
  const bool insert = tokens[0].Is("insert");
  if (!insert && !tokens[0].Is("select") && !tokens[0].Is("update") && !tokens[0].Is("delete")) {
    return std::nullopt;
  }
  ParameterizedText out;
  out.text.reserve(text.size() + 4 * kUsualLiterals);
  out.types.reserve(kUsualLiterals);
  out.values.reserve(kUsualLiterals);
  size_t copied = 0;
  int depth = 0;
  bool in_values = false;
  for (size_t i = 1; i < tokens.size(); ++i) {
    const Token& token = tokens[i];
    depth += static_cast<int>(token.Is("(") || token.Is("[")) -
             static_cast<int>(token.Is(")") || token.Is("]"));
    if (depth == 0 && token.kind == Token::Kind::kName) in_values = token.Is("values");
    const bool literal = token.kind == Token::Kind::kNumber || token.kind == Token::Kind::kString;
    if (!literal || i < 3 || !EndsOperand(tokens, i + 1)) continue;
    // The rest of an INSERT stays: ON CONFLICT compares its condition with those of indexes.
    const bool item = in_values && depth == 1 && (tokens[i - 1].Is("(") || tokens[i - 1].Is(","));
    if (insert ? !item : !FollowsColumn(tokens, i)) continue;
    const auto start = static_cast<size_t>(token.text.data() - text.data());
    out.text.append(text.substr(copied, start - copied));
    copied = start + token.text.size();
    AddParameter(token, &out);
  }
  if (out.values.empty()) return std::nullopt;
  out.text.append(text.substr(copied));
  return out;
}

}  // namespace borealis::session
