// Values of tsquery: a Boolean expression over lexemes.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "common/sql/search/tsvector.h"

namespace borealis::sql {

// Bounds the height of a query, and with it all recursion over one.
inline constexpr int kTsQueryHeightMax = 1000;
inline constexpr int kTsDistanceMax = 16384;

struct TsQuery {
  // The numbers of the operators are those of the binary format.
  enum class Kind : uint8_t { kEmpty = 0, kNot = 1, kAnd = 2, kOr = 3, kPhrase = 4, kLexeme = 5 };

  Kind kind = Kind::kEmpty;  // below the root, kEmpty stands for a stop word
  std::string text = {};
  uint8_t weights = 0;  // a bit for each weight that matches; 0 accepts all
  bool prefix = false;
  int distance = 0;  // of kPhrase
  int height = 0;
  std::vector<TsQuery> operands = {};
};

// Returns an operator node. `right` is ignored for kNot. 54001 if the result is too high.
SqlResult<TsQuery> MakeTsOperator(TsQuery::Kind kind, TsQuery left, TsQuery right = {},
                                  int distance = 0);
// Removes the stop words, and widens the phrases that they were part of.
TsQuery RemoveTsStopWords(TsQuery query);
// Returns the lexemes, from left to right.
std::vector<const TsQuery*> TsQueryLexemes(const TsQuery& query);

// Turns a lexeme as it was written into the subquery that stands for it.
using TsOperandMapper = std::function<SqlResult<TsQuery>(TsQuery written)>;
// Parses the syntax of tsquery literals. 42601, 22023, 54000, 54001.
SqlResult<TsQuery> ParseTsQuery(std::string_view text, const TsOperandMapper& map);
// Parses the syntax of websearch_to_tsquery, which has no errors but those of size.
SqlResult<TsQuery> ParseWebSearch(std::string_view text, const TsOperandMapper& map);

Datum TsQueryDatum(const TsQuery& query);
// Damaged bytes read as the empty query.
TsQuery TsQueryOf(const Datum& value);
std::string TsQueryText(const TsQuery& query);

}  // namespace borealis::sql
