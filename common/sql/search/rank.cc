// Defines ts_rank and ts_rank_cd. Applications sort by these numbers and store them, so the
// formulas, and the places where they round to float, are PostgreSQL's.
#include <algorithm>
#include <array>
#include <cmath>

#include "common/sql/functions_internal.h"
#include "common/sql/search/match.h"
#include "common/sql/work_meter.h"

namespace borealis::sql {
namespace {

using RankWeights = std::array<float, 4>;  // of D, C, B and A

// The bits of the normalization argument. Each divides the rank by what it names.
enum RankDivisor {
  kByLogLength = 1,
  kByLength = 2,
  kByCoverDistance = 4,
  kByLexemes = 8,
  kByLogLexemes = 16,
  kByRankPlusOne = 32
};

SqlResult<RankWeights> ReadRankWeights(const Datum* array) {
  RankWeights weights = {0.1F, 0.2F, 0.4F, 1.0F};
  if (array == nullptr) return weights;
  const ArrayValue& given = array->array_value();
  if (given.rank() != 1) return SqlStatus("2202E", "array of weight must be one-dimensional");
  if (given.elements.size() < 4) return SqlStatus("2202E", "array of weight is too short");
  if (std::ranges::any_of(given.elements, &Datum::is_null)) {
    return SqlStatus("22004", "array of weight must not contain nulls");
  }
  for (size_t i = 0; i < weights.size(); ++i) {
    const double weight = given.elements[i].double_value();
    if (weight > 1) return SqlStatus("22023", "weight out of range");
    if (weight >= 0) weights[i] = static_cast<float>(weight);
  }
  return weights;
}

class Ranker {
 public:
  Ranker(const Datum* a, const RankWeights& weights, int64_t divisors, SessionContext* session)
      : document_(TsVectorOf(a[0])),
        query_(TsQueryOf(a[1])),
        terms_(TsQueryLexemes(query_)),
        weights_(weights),
        divisors_(divisors),
        meter_(session) {}

  SqlResult<float> Rank() {
    if (document_.empty() || terms_.empty()) return 0.0F;
    std::ranges::stable_sort(terms_, {}, &TsQuery::text);
    const auto same = [](const TsQuery* a, const TsQuery* b) { return a->text == b->text; };
    terms_.erase(std::unique(terms_.begin(), terms_.end(), same), terms_.end());
    const bool together = terms_.size() > 1 && (query_.kind == TsQuery::Kind::kAnd ||
                                                query_.kind == TsQuery::Kind::kPhrase);
    SQL_ASSIGN_OR_RETURN(const float rank, together ? Proximity() : Frequency());
    return Normalize(rank, std::log2(Length() + 1));
  }

  // Sums over the covers, the shortest stretches that match, their weight by their density.
  SqlResult<float> RankByCovers() {
    const std::vector<Hit> hits = Hits();
    double rank = 0, closeness = 0, previous_middle = 0;
    int covers = 0;
    for (size_t first = 0; first < hits.size(); ++first) {
      size_t last = first;
      for (; last < hits.size() && !Matches(hits, first, last); ++last) {
        SQL_RETURN_IF_ERROR(meter_.Spend((last - first + 8) * terms_.size()));
      }
      if (last == hits.size()) break;
      size_t start = last;
      while (start > first && !Matches(hits, start, last)) --start;
      first = start;
      const int count = static_cast<int>(last - first), from = hits[first].at.position;
      const int noise = hits[last].at.position - from - count;
      double inverse = 0;
      for (size_t i = first; i <= last; ++i) inverse += 1.0 / weights_[hits[i].at.weight];
      rank += (count + 1) / inverse / (1 + (noise < 0 ? count / 2 : noise));
      const double middle = (from + hits[last].at.position) / 2.0;
      if (covers++ > 0 && middle > previous_middle) closeness += 1 / (middle - previous_middle);
      previous_middle = middle;
    }
    if (covers == 0) return 0.0F;
    if ((divisors_ & kByCoverDistance) != 0 && closeness > 0) rank /= covers / closeness;
    return Normalize(rank, std::log(Length() + 1));
  }

 private:
  // An occurrence of a lexeme that the query asks for.
  struct Hit {
    TsPosition at;
    const TsLexeme* lexeme;
  };

  std::span<const TsLexeme> Find(const TsQuery* term) const {
    return FindTsLexemes(document_, term->text, term->prefix);
  }

  // Counts a lexeme without positions as one occurrence at the far end.
  static std::span<const TsPosition> Places(const TsLexeme& lexeme) {
    static constexpr TsPosition kFarEnd[] = {{kTsPositionMax, 0}};
    if (lexeme.positions.empty()) return kFarEnd;
    return lexeme.positions;
  }

  double Length() const {
    size_t length = 0;
    for (const TsLexeme& lexeme : document_) length += Places(lexeme).size();
    return static_cast<double>(length);
  }

  template <typename Real>
  float Normalize(Real rank, double log_length) const {
    const auto lexemes = static_cast<double>(document_.size());
    const std::pair<RankDivisor, double> divisors[] = {{kByLogLength, log_length},
                                                       {kByLength, Length()},
                                                       {kByLexemes, lexemes},
                                                       {kByLogLexemes, std::log2(lexemes + 1)}};
    for (const auto& [bit, divisor] : divisors) {
      if ((divisors_ & bit) != 0) rank = static_cast<Real>(rank / divisor);
    }
    return static_cast<float>((divisors_ & kByRankPlusOne) != 0 ? rank / (rank + 1) : rank);
  }

  // Lets the n-th occurrence of a lexeme count 1/n^2, but its heaviest one in full.
  float Frequency() const {
    constexpr double kSumOfInverseSquares = 1.64493406685;
    float rank = 0;
    for (const TsQuery* term : terms_) {
      for (const TsLexeme& lexeme : Find(term)) {
        float sum = 0, heaviest = -1, heaviest_share = 0, n = 0;
        for (const TsPosition p : Places(lexeme)) {
          ++n;
          const float weight = weights_[p.weight], share = weight / (n * n);
          sum += share;
          if (weight > heaviest) heaviest = weight, heaviest_share = share;
        }
        rank = static_cast<float>(rank + (heaviest + sum - heaviest_share) / kSumOfInverseSquares);
      }
    }
    return rank / static_cast<float>(terms_.size());
  }

  // Combines, like independent probabilities, the scores of all pairs of places of two lexemes.
  void AddPairs(const TsLexeme& a, const TsLexeme& b, float* rank) const {
    for (const TsPosition p : Places(a)) {
      for (const TsPosition q : Places(b)) {
        const int distance = std::abs(p.position - q.position);
        if (distance == 0 && !a.positions.empty() && !b.positions.empty()) continue;
        const float nearness =
            distance == 0 || distance > 100
                ? 1e-30F
                : static_cast<float>(1 / (1.005 + 0.05 * std::exp(distance / 1.5 - 2)));
        const float score = std::sqrt(weights_[p.weight] * weights_[q.weight] * nearness);
        *rank = *rank < 0 ? score : static_cast<float>(1 - (1.0 - *rank) * (1.0 - score));
      }
    }
  }

  SqlResult<float> Proximity() {
    float rank = -1;
    std::vector<const TsLexeme*> earlier;
    for (const TsQuery* term : terms_) {
      const std::span<const TsLexeme> found = Find(term);
      for (const TsLexeme& lexeme : found) {
        for (const TsLexeme* other : earlier) {
          SQL_RETURN_IF_ERROR(meter_.Spend(Places(lexeme).size() * Places(*other).size()));
          AddPairs(lexeme, *other, &rank);
        }
      }
      if (!found.empty()) earlier.push_back(&found.back());
    }
    return rank < 0 ? 1e-20F : rank;
  }

  std::vector<Hit> Hits() const {
    std::vector<Hit> hits;
    for (const TsQuery* term : terms_) {
      for (const TsLexeme& lexeme : Find(term)) {
        for (const TsPosition p : lexeme.positions) {
          if (AcceptsTsWeight(*term, p.weight)) hits.push_back({p, &lexeme});
        }
      }
    }
    const auto key = [](const Hit& h) { return std::tuple(h.at.position, h.at.weight, h.lexeme); };
    std::ranges::sort(hits, {}, key);
    const auto same = [&key](const Hit& a, const Hit& b) { return key(a) == key(b); };
    hits.erase(std::unique(hits.begin(), hits.end(), same), hits.end());
    return hits;
  }

  bool Matches(const std::vector<Hit>& hits, size_t first, size_t last) const {
    return MatchTsQuery(query_, [&](const TsQuery& term) {
      TsOccurrences found;
      for (size_t i = first; i <= last; ++i) {
        const auto& [at, lexeme] = hits[i];
        if (NamesTsLexeme(term, lexeme->text) && AcceptsTsWeight(term, at.weight)) {
          found.Add(at.position);
        }
      }
      return found;
    });
  }

  const TsVector document_;
  const TsQuery query_;
  std::vector<const TsQuery*> terms_;
  const RankWeights weights_;
  const int64_t divisors_;
  WorkMeter meter_;
};

template <SqlResult<float> (Ranker::*kRank)()>
SqlStatus RankDocument(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const size_t first = a[0].kind() == DatumKind::kArray ? 1 : 0;
  SQL_ASSIGN_OR_RETURN(const RankWeights weights, ReadRankWeights(first == 1 ? a : nullptr));
  Ranker ranker(a + first, weights, n - first > 2 ? a[n - 1].int_value() : 0, call.context.session);
  SQL_ASSIGN_OR_RETURN(const float rank, (ranker.*kRank)());
  *out = Datum::Double(rank);
  return {};
}

}  // namespace

void RegisterTsRankFunctions(RegistryBuilder* b) {
  using namespace oid;
  const std::vector<TypeOid> signatures[] = {{kTsvector, kTsquery},
                                             {kTsvector, kTsquery, kInt4},
                                             {kFloat4Array, kTsvector, kTsquery},
                                             {kFloat4Array, kTsvector, kTsquery, kInt4}};
  for (const std::vector<TypeOid>& args : signatures) {
    b->Add("ts_rank", args, kFloat4, RankDocument<&Ranker::Rank>);
    b->Add("ts_rank_cd", args, kFloat4, RankDocument<&Ranker::RankByCovers>);
  }
}

}  // namespace borealis::sql
