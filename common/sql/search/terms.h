// What an inverted index stores for a value, and what it looks for to answer a condition.
//
// A search may find more rows than the condition accepts, never fewer: the condition is evaluated
// on each row that is found. That is why terms may be cut short, and negations ignored.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "common/sql/datum.h"

namespace borealis::sql {

class SessionContext;

// An indexed column or expression.
struct TermSource {
  Type type;
  std::string_view opclass;  // empty: the default
};

// Returns the terms of a value, sorted and distinct. A null has none.
std::vector<std::string> TermsOf(const TermSource& source, const Datum& value);

struct TermSearch {
  enum class Kind : uint8_t {
    kAll,   // every row, also one without terms
    kTerm,  // the rows that have `first`
    kSpan,  // the rows that have a term from `first` up to one that begins with `last`
    kAnd,
    kOr  // without parts it finds nothing
  };
  Kind kind = Kind::kAll;
  std::string first = {}, last = {};
  std::vector<TermSearch> parts = {};
};
// Returns the conjunction or disjunction, simplified.
TermSearch CombineSearches(TermSearch::Kind kind, std::vector<TermSearch> parts);

// Returns whether `indexed op argument` can be searched for.
bool IsSearchable(const TermSource& source, std::string_view op, const Type& argument);
// Requires IsSearchable().
SqlResult<TermSearch> SearchFor(const TermSource& source, std::string_view op,
                                const Datum& argument, SessionContext* session);

}  // namespace borealis::sql
