// Values of tsvector: the distinct lexemes of a document, with their positions and weights.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/sql/datum.h"

namespace borealis::sql {

namespace oid {
inline constexpr TypeOid kTsvector = 3614, kTsquery = 3615;
}  // namespace oid

// PostgreSQL's limits. Greater positions are clamped, and further ones of a lexeme dropped.
inline constexpr int kTsPositionMax = 16383;
inline constexpr size_t kTsPositionsPerLexemeMax = 256;
inline constexpr size_t kTsLexemeBytesMax = 2046;
inline constexpr size_t kTsValueBytesMax = (1 << 20) - 1;

struct TsPosition {
  uint16_t position = 1;
  uint8_t weight = 0;  // 0 to 3 stand for D to A
};
// Returns the weight that a letter stands for, in either case; -1 if none.
int TsWeightOfLetter(char letter);
inline char TsWeightLetter(int weight) {
  return static_cast<char>('D' - weight);
}

struct TsLexeme {
  std::string text;
  std::vector<TsPosition> positions = {};  // ascending; empty in a stripped vector
};
// Sorted by the bytes of the lexemes.
using TsVector = std::vector<TsLexeme>;

// Sorts lexemes and positions, merges duplicates, and encodes. 54000 beyond the limits.
SqlResult<Datum> MakeTsVector(std::vector<TsLexeme> lexemes);
// Damaged bytes read as fewer lexemes.
TsVector TsVectorOf(const Datum& value);
// Returns the lexeme `text`, or with `prefix` all that start with it.
std::span<const TsLexeme> FindTsLexemes(const TsVector& vector, std::string_view text, bool prefix);

// Reads a lexeme, quoted or not, from the front of *rest. An unquoted one ends at white space, a
// colon or one of `delimiters`. Returns false on a syntax error.
bool ReadTsLexeme(std::string_view* rest, std::string_view delimiters, std::string* out);
void AppendQuotedTsLexeme(std::string_view text, std::string* out);

}  // namespace borealis::sql
