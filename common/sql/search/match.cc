#include "common/sql/search/match.h"

#include <algorithm>
#include <iterator>

namespace borealis::sql {
namespace {

using enum TsQuery::Kind;

// The places where a subquery of a phrase matches, each named by its last position.
struct PhraseMatches {
  std::vector<int> ends = {};
  bool complement = false;  // it matches everywhere but at `ends`
  int width = 0;            // from the first position of a match to its last
  bool unknown = false;     // the document lacks the positions

  bool none() const { return ends.empty() && !complement && !unknown; }
};

PhraseMatches Complement(PhraseMatches matches) {
  matches.complement = !matches.complement;
  return matches;
}

PhraseMatches Shift(PhraseMatches matches, int by) {
  for (int& end : matches.ends) end += by;
  return matches;
}

PhraseMatches IntersectMatches(const PhraseMatches& a, const PhraseMatches& b) {
  if (a.complement && !b.complement) return IntersectMatches(b, a);
  PhraseMatches both{.complement = a.complement};
  const auto out = std::back_inserter(both.ends);
  if (a.complement) {
    std::ranges::set_union(a.ends, b.ends, out);
  } else if (b.complement) {
    std::ranges::set_difference(a.ends, b.ends, out);
  } else {
    std::ranges::set_intersection(a.ends, b.ends, out);
  }
  return both;
}

PhraseMatches MatchInPhrase(const TsQuery& query, const TsLookup& lookup) {
  if (query.kind == kLexeme) {
    TsOccurrences found = lookup(query);
    return {.ends = std::move(found.positions), .unknown = found.unplaced};
  }
  PhraseMatches left = MatchInPhrase(query.operands[0], lookup);
  if (query.kind == kNot) return Complement(std::move(left));
  PhraseMatches right = MatchInPhrase(query.operands[1], lookup);
  if (query.kind == kOr ? left.none() && right.none() : left.none() || right.none()) return {};
  if (left.unknown || right.unknown) return {.unknown = true};
  if (left.none()) left.width = 0;
  if (right.none()) right.width = 0;
  // The operands of & and | are aligned at their starts.
  const int width = query.kind == kPhrase ? left.width + query.distance + right.width
                                          : std::max(left.width, right.width);
  const int left_shift = width - left.width;
  const int right_shift = query.kind == kPhrase ? 0 : width - right.width;
  left = Shift(std::move(left), left_shift);
  right = Shift(std::move(right), right_shift);
  PhraseMatches result =
      query.kind == kOr
          ? Complement(IntersectMatches(Complement(std::move(left)), Complement(std::move(right))))
          : IntersectMatches(left, right);
  result.width = width;
  return result;
}

}  // namespace

bool MatchTsQuery(const TsQuery& query, const TsLookup& lookup) {
  switch (query.kind) {
    case kEmpty:
      return false;
    case kLexeme:
      return !MatchInPhrase(query, lookup).none();
    case kNot:
      return !MatchTsQuery(query.operands[0], lookup);
    case kAnd:
      return MatchTsQuery(query.operands[0], lookup) && MatchTsQuery(query.operands[1], lookup);
    case kOr:
      return MatchTsQuery(query.operands[0], lookup) || MatchTsQuery(query.operands[1], lookup);
    case kPhrase:
      break;
  }
  const PhraseMatches matches = MatchInPhrase(query, lookup);
  return !matches.unknown && !matches.none();
}

bool MatchTsQuery(const TsQuery& query, const TsVector& document) {
  return MatchTsQuery(query, [&document](const TsQuery& wanted) {
    TsOccurrences found;
    for (const TsLexeme& lexeme : FindTsLexemes(document, wanted.text, wanted.prefix)) {
      found.unplaced |= lexeme.positions.empty();
      for (const TsPosition p : lexeme.positions) {
        if (AcceptsTsWeight(wanted, p.weight)) found.positions.push_back(p.position);
      }
    }
    std::vector<int>& positions = found.positions;
    std::sort(positions.begin(), positions.end());
    positions.erase(std::unique(positions.begin(), positions.end()), positions.end());
    return found;
  });
}

}  // namespace borealis::sql
