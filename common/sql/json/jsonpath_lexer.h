// Splits a JSON path into tokens.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "common/sql/error.h"

namespace borealis::sql {

struct PathToken {
  enum class Kind : uint8_t { kEnd, kSymbol, kWord, kString, kVariable, kNumber };

  Kind kind = Kind::kEnd;
  std::string text;  // without quotes and escapes
};

// Returns the tokens, of which the last is kEnd. 42601, 22P02, 22P05.
SqlResult<std::vector<PathToken>> ScanJsonPath(std::string_view text);
// Returns 42601 "<what> at or near <near>", or "at end" if `near` is empty.
SqlStatus PathSyntaxError(std::string_view what, std::string_view near);

}  // namespace borealis::sql
