// Splits text into the tokens of PostgreSQL's SQL, by libpg_query's scanner.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "common/sql/error.h"

namespace borealis::parser {

struct Token {
  enum class Kind : uint8_t { kWord, kQuotedName, kString, kNumber, kParameter, kSymbol, kEnd };
  Kind kind = Kind::kEnd;
  int begin = 0;  // byte offsets
  int end = 0;
  // A word in lower case, a quoted name without its quotes, and anything else as it is written.
  std::string text = {};

  // Returns whether it is that symbol, or that word without quotes.
  bool Is(std::string_view word) const {
    return (kind == Kind::kWord || kind == Kind::kSymbol) && text == word;
  }
  bool is_name() const { return kind == Kind::kWord || kind == Kind::kQuotedName; }
};

// Returns the tokens without comments, followed by one of kind kEnd. Fails with 42601.
sql::SqlResult<std::vector<Token>> Scan(std::string_view text);

// Returns the value of a token of kind kString.
sql::SqlResult<std::string> StringValue(const Token& token);

// Turns the function body "RETURN ..." or "BEGIN ATOMIC ... END" into plain statements. Every
// other token stays at its offset.
sql::SqlResult<std::string> StatementsOfStandardBody(std::string_view body);

}  // namespace borealis::parser
