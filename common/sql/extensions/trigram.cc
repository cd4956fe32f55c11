// Defines the functions of the extension pg_trgm.
#include "common/sql/extensions/trigram.h"

#include <algorithm>
#include <unordered_set>

#include "common/sql/functions_internal.h"
#include "common/sql/text/unicode.h"
#include "common/sql/text/utf8.h"
#include "common/sql/work_meter.h"

namespace borealis::sql {
namespace {

constexpr auto kTrigramRules = CharacterRules::Kind::kUnicode;

// A side that is `open` touches a wildcard, so the word may go on there and gets no blanks.
void AppendWordTrigrams(std::u32string word, bool open_start, bool open_end,
                        std::vector<Trigram>* out) {
  if (word.empty()) return;
  word = (open_start ? U"" : U"  ") + word + (open_end ? U"" : U" ");
  for (size_t i = 0; i + 3 <= word.size(); ++i) {
    Trigram& trigram = out->emplace_back(Trigram{"", i == 0, i + 3 == word.size()});
    for (size_t j = i; j < i + 3; ++j) utf8::Append(word[j], &trigram.text);
  }
}

std::vector<Trigram> SplitIntoTrigrams(std::string_view text, bool pattern) {
  std::vector<Trigram> trigrams;
  std::u32string word;
  bool open_start = false;
  for (size_t at = 0; at < text.size();) {
    char32_t code = utf8::Next(text, &at);
    const bool wildcard = pattern && (code == '%' || code == '_');
    if (pattern && code == '\\' && at < text.size()) code = utf8::Next(text, &at);
    if (IsInClass(code, CharacterClass::kAlnum, kTrigramRules)) {
      word += LowerCase(code, kTrigramRules);
      continue;
    }
    AppendWordTrigrams(std::exchange(word, {}), open_start, wildcard, &trigrams);
    open_start = wildcard;
  }
  AppendWordTrigrams(word, open_start, false, &trigrams);
  return trigrams;
}

std::vector<std::string> DistinctTrigrams(std::vector<Trigram> trigrams) {
  std::vector<std::string> set;
  for (Trigram& trigram : trigrams) set.push_back(std::move(trigram.text));
  std::sort(set.begin(), set.end());
  set.erase(std::unique(set.begin(), set.end()), set.end());
  return set;
}

float Jaccard(size_t shared, size_t left, size_t right) {
  return shared == 0 ? 0 : static_cast<float>(shared) / static_cast<float>(left + right - shared);
}

enum class TrigramMeasure { kWhole, kWord, kStrictWord };

// For the word measures, returns the best similarity of `needle` to any run of trigrams of `text`;
// the strict one takes whole words only.
SqlResult<float> TrigramSimilarity(TrigramMeasure measure, std::string_view needle,
                                   std::string_view text, SessionContext* session) {
  const std::vector<std::string> wanted = TrigramSet(needle);
  const auto is_wanted = [&wanted](const std::string& t) {
    return std::binary_search(wanted.begin(), wanted.end(), t);
  };
  if (measure == TrigramMeasure::kWhole) {
    const std::vector<std::string> all = TrigramSet(text);
    const auto shared = static_cast<size_t>(std::count_if(all.begin(), all.end(), is_wanted));
    return Jaccard(shared, wanted.size(), all.size());
  }
  const bool strict = measure == TrigramMeasure::kStrictWord;
  const std::vector<Trigram> all = TrigramsOf(text);
  WorkMeter meter(session);
  float best = 0;
  for (size_t first = 0; first < all.size(); ++first) {
    if (strict ? !all[first].starts_word : !is_wanted(all[first].text)) continue;
    std::unordered_set<std::string_view> run;
    size_t shared = 0;
    // Each unwanted trigram lowers what the run can still reach.
    for (size_t last = first;
         last < all.size() &&
         Jaccard(wanted.size(), wanted.size(), wanted.size() + run.size() - shared) > best;
         ++last) {
      SQL_RETURN_IF_ERROR(meter.Spend(16));
      if (run.insert(all[last].text).second && is_wanted(all[last].text)) ++shared;
      if (strict && !all[last].ends_word) continue;
      best = std::max(best, Jaccard(shared, wanted.size(), run.size()));
    }
  }
  return best;
}

SqlResult<double> TrigramThreshold(TrigramMeasure measure, SessionContext* session) {
  constexpr std::string_view kSettings[] = {"pg_trgm.similarity_threshold",
                                            "pg_trgm.word_similarity_threshold",
                                            "pg_trgm.strict_word_similarity_threshold"};
  if (session == nullptr) return FeatureNotSupported("a trigram operator here");
  SQL_ASSIGN_OR_RETURN(const auto text,
                       session->GetSetting(kSettings[static_cast<size_t>(measure)], false));
  SQL_ASSIGN_OR_RETURN(const Datum value, TextInput({oid::kFloat8}, text.value_or("")));
  return value.double_value();
}

enum class TrigramResult { kSimilarity, kDistance, kAboveThreshold };

template <TrigramMeasure kMeasure, TrigramResult kResult, size_t kNeedle = 0>
SqlStatus CompareTrigrams(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_ASSIGN_OR_RETURN(const float similarity,
                       TrigramSimilarity(kMeasure, a[kNeedle].string_value(),
                                         a[1 - kNeedle].string_value(), call.context.session));
  if (kResult == TrigramResult::kAboveThreshold) {
    SQL_ASSIGN_OR_RETURN(const double threshold, TrigramThreshold(kMeasure, call.context.session));
    *out = Datum::Bool(similarity >= threshold);
  } else {
    *out = Datum::Double(kResult == TrigramResult::kDistance ? 1 - similarity : similarity);
  }
  return {};
}

}  // namespace

std::vector<Trigram> TrigramsOf(std::string_view text) {
  return SplitIntoTrigrams(text, false);
}

std::vector<std::string> TrigramSet(std::string_view text) {
  return DistinctTrigrams(TrigramsOf(text));
}

std::vector<std::string> PatternTrigrams(std::string_view pattern) {
  return DistinctTrigrams(SplitIntoTrigrams(pattern, true));
}

SqlResult<double> SimilarityThreshold(SessionContext* session) {
  return TrigramThreshold(TrigramMeasure::kWhole, session);
}

void RegisterTrigramFunctions(RegistryBuilder* b) {
  using namespace oid;
  using enum TrigramMeasure;
  using enum TrigramResult;
  const auto real = [b](std::string_view op, std::string_view name, FunctionBody body) {
    b->Add(name, {kText, kText}, kFloat4, body).op = op;
  };
  const auto test = [b](std::string_view op, std::string_view name, FunctionBody body) {
    b->Op(op, name, {kText, kText}, kBool, body).volatility = Volatility::kStable;
  };
  real("", "pg_trgm.similarity", CompareTrigrams<kWhole, kSimilarity>);
  real("", "pg_trgm.word_similarity", CompareTrigrams<kWord, kSimilarity>);
  real("", "pg_trgm.strict_word_similarity", CompareTrigrams<kStrictWord, kSimilarity>);
  real("<->", "pg_trgm.similarity_dist", CompareTrigrams<kWhole, kDistance>);
  real("<<->", "pg_trgm.word_similarity_dist_op", CompareTrigrams<kWord, kDistance>);
  real("<->>", "pg_trgm.word_similarity_dist_commutator_op", CompareTrigrams<kWord, kDistance, 1>);
  real("<<<->", "pg_trgm.strict_word_similarity_dist_op", CompareTrigrams<kStrictWord, kDistance>);
  real("<->>>", "pg_trgm.strict_word_similarity_dist_commutator_op",
       CompareTrigrams<kStrictWord, kDistance, 1>);
  test("%", "pg_trgm.similarity_op", CompareTrigrams<kWhole, kAboveThreshold>);
  test("<%", "pg_trgm.word_similarity_op", CompareTrigrams<kWord, kAboveThreshold>);
  test("%>", "pg_trgm.word_similarity_commutator_op", CompareTrigrams<kWord, kAboveThreshold, 1>);
  test("<<%", "pg_trgm.strict_word_similarity_op", CompareTrigrams<kStrictWord, kAboveThreshold>);
  test("%>>", "pg_trgm.strict_word_similarity_commutator_op",
       CompareTrigrams<kStrictWord, kAboveThreshold, 1>);
  b->Add(
      "pg_trgm.show_trgm", {kText}, kTextArray, SQL_BODY {
        Row texts;
        for (const std::string& t : TrigramSet(a[0].string_value()))
          texts.push_back(Datum::String(t));
        *out = Datum::Array(kText, std::move(texts));
        return {};
      });
  b->Stable(
      "pg_trgm.show_limit", {}, kFloat4, SQL_BODY {
        SQL_ASSIGN_OR_RETURN(const double limit, SimilarityThreshold(call.context.session));
        *out = Datum::Double(static_cast<float>(limit));
        return {};
      });
  b->Volatile(
      "pg_trgm.set_limit", {kFloat4}, kFloat4, SQL_BODY {
        SQL_SESSION_OR_RETURN(session);
        *out = a[0];
        return session->SetSetting("pg_trgm.similarity_threshold", ToText({kFloat4}, a[0]), false)
            .status();
      });
}

}  // namespace borealis::sql
