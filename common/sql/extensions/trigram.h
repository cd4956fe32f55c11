// Trigrams as pg_trgm makes them: of each word in lower case, with two blanks before it and one
// after.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "common/sql/error.h"

namespace borealis::sql {

class SessionContext;

struct Trigram {
  std::string text;
  bool starts_word = false, ends_word = false;
};
// Returns the trigrams in the order of the text, repetitions included.
std::vector<Trigram> TrigramsOf(std::string_view text);
// Returns the distinct trigrams, sorted.
std::vector<std::string> TrigramSet(std::string_view text);
// Returns trigrams that every text has which matches the LIKE pattern.
std::vector<std::string> PatternTrigrams(std::string_view pattern);

// Returns the setting pg_trgm.similarity_threshold.
SqlResult<double> SimilarityThreshold(SessionContext* session);

}  // namespace borealis::sql
