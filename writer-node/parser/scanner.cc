#include "writer-node/parser/scanner.h"

#include <pg_query.h>

#include <algorithm>
#include <utility>

#include "common/base/bytes.h"
#include "common/sql/io.h"
#include "writer-node/parser/parser.h"

namespace borealis::parser {
namespace {

constexpr size_t kTokenNameBytesMax = 63;

// Reads the tokens' offsets from libpg_query's answer, the protobuf message
//   ScanResult { version = 1; repeated ScanToken tokens = 2 }   ScanToken { start = 1; ... }
// All other fields are varints. Its `end` is not used, as it is wrong for some quoted tokens.
std::vector<size_t> TokenStarts(ByteView message) {
  constexpr uint64_t kTokensField = 2 << 3 | 2, kStartField = 1 << 3;
  std::vector<size_t> starts;
  for (ByteReader in(message); in.ok() && in.left() > 0;) {
    const uint64_t field = in.Varint();
    const uint64_t value = in.Varint();
    if (field != kTokensField) continue;
    ByteReader token(in.Take(value));
    starts.push_back(token.Varint() == kStartField ? token.Varint() : 0);
  }
  return starts;
}

bool IsDecimalDigit(char c) {
  return c >= '0' && c <= '9';
}

Token::Kind KindOfToken(std::string_view text) {
  const char first = text.front();
  if (first == '$')
    return text.size() > 1 && IsDecimalDigit(text[1]) ? Token::Kind::kParameter
                                                      : Token::Kind::kString;
  if (first == '"') return Token::Kind::kQuotedName;
  if (text.find('\'') != std::string_view::npos) return Token::Kind::kString;
  if (IsDecimalDigit(first) || (first == '.' && text.size() > 1 && IsDecimalDigit(text[1])))
    return Token::Kind::kNumber;
  const bool letter = (first | 0x20) >= 'a' && (first | 0x20) <= 'z';
  return letter || first == '_' || (first & 0x80) != 0 ? Token::Kind::kWord : Token::Kind::kSymbol;
}

std::string TextOfToken(Token::Kind kind, std::string_view written) {
  std::string text;
  if (kind == Token::Kind::kWord) {
    for (const char c : written) text += c >= 'A' && c <= 'Z' ? static_cast<char>(c | 0x20) : c;
  } else if (kind == Token::Kind::kQuotedName) {
    for (size_t i = 1; i + 1 < written.size(); i += written[i] == '"' ? 2 : 1) text += written[i];
  } else {
    return std::string(written);
  }
  return std::string(sql::ClipUtf8(text, kTokenNameBytesMax));
}

}  // namespace

sql::SqlResult<std::vector<Token>> Scan(std::string_view text) {
  if (!sql::IsValidText(text))
    return sql::SqlStatus("22021", "invalid byte sequence for encoding \"UTF8\"");
  const PgQueryScanResult result = pg_query_scan(std::string(text).c_str());
  sql::SqlStatus failure;
  std::vector<size_t> starts;
  if (result.error != nullptr) {
    failure = sql::SqlStatus("42601", result.error->message).WithPosition(result.error->cursorpos);
  } else {
    starts = TokenStarts({result.pbuf.data, result.pbuf.len});
  }
  pg_query_free_scan_result(result);
  if (!failure.ok()) return failure;

  std::vector<Token> tokens;
  starts.push_back(text.size());
  for (size_t i = 0; i + 1 < starts.size(); ++i) {
    std::string_view written = text.substr(starts[i], starts[i + 1] - starts[i]);
    written = written.substr(0, written.find_last_not_of(" \t\n\r\f") + 1);
    if (written.empty() || written.starts_with("--") || written.starts_with("/*")) continue;
    const Token::Kind kind = KindOfToken(written);
    tokens.push_back({kind, static_cast<int>(starts[i]),
                      static_cast<int>(starts[i] + written.size()), TextOfToken(kind, written)});
  }
  tokens.push_back(
      {Token::Kind::kEnd, static_cast<int>(text.size()), static_cast<int>(text.size())});
  return tokens;
}

sql::SqlResult<std::string> StringValue(const Token& token) {
  SQL_ASSIGN_OR_RETURN(const ExprPtr value, ParseExpression(token.text));
  if (value->kind == ExprKind::kConstant) return static_cast<const Constant&>(*value).text;
  return sql::SqlStatus("42601", "syntax error at or near \"" + token.text + "\"");
}

sql::SqlResult<std::string> StatementsOfStandardBody(std::string_view body) {
  SQL_ASSIGN_OR_RETURN(const std::vector<Token> tokens, Scan(body));
  std::string text(body);
  const auto replace = [&text](const Token& token, std::string word) {
    word.resize(static_cast<size_t>(token.end - token.begin), ' ');
    text.replace(static_cast<size_t>(token.begin), word.size(), word);
  };
  const size_t first = tokens.size() > 3 && tokens[0].Is("begin") ? 2 : 0;
  if (first > 0) {
    for (const size_t at : {size_t{0}, size_t{1}, tokens.size() - 2}) replace(tokens[at], "");
  }
  for (size_t i = first; i < tokens.size(); ++i) {
    if (tokens[i].Is("return") && (i == first || tokens[i - 1].Is(";")))
      replace(tokens[i], "SELECT");
  }
  return text;
}

}  // namespace borealis::parser
