// Evaluates a tsquery against a document, or against a stretch of one.
#pragma once

#include <functional>
#include <vector>

#include "common/sql/search/tsquery.h"

namespace borealis::sql {

// Where a lexeme of the query occurs.
struct TsOccurrences {
  std::vector<int> positions = {};  // ascending and distinct
  bool unplaced = false;            // it also occurs without a position

  // Requires positions to come in ascending order.
  void Add(int position) {
    if (positions.empty() || positions.back() < position) positions.push_back(position);
  }
};
using TsLookup = std::function<TsOccurrences(const TsQuery& lexeme)>;

// A phrase never matches where it would need a position that is not known.
bool MatchTsQuery(const TsQuery& query, const TsLookup& lookup);
bool MatchTsQuery(const TsQuery& query, const TsVector& document);

// Returns whether a lexeme of a query stands for that lexeme of a document.
inline bool NamesTsLexeme(const TsQuery& lexeme, std::string_view text) {
  return lexeme.prefix ? text.starts_with(lexeme.text) : text == lexeme.text;
}

// Returns whether a lexeme of a query accepts an occurrence of that weight.
inline bool AcceptsTsWeight(const TsQuery& lexeme, int weight) {
  return lexeme.weights == 0 || (lexeme.weights >> weight & 1) != 0;
}

}  // namespace borealis::sql
