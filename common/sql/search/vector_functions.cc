// Defines the operators and functions on values of tsvector and tsquery.
#include <algorithm>
#include <set>

#include "common/sql/functions_internal.h"
#include "common/sql/search/match.h"

namespace borealis::sql {
namespace {

using enum TsQuery::Kind;

SqlStatus ReturnTsVector(TsVector vector, Datum* out) {
  SQL_ASSIGN_OR_RETURN(*out, MakeTsVector(std::move(vector)));
  return {};
}

// Returns the texts of a text or a text array, without nulls.
std::set<std::string_view> LexemeSet(const Datum& value) {
  if (value.kind() != DatumKind::kArray) return {value.string_value()};
  std::set<std::string_view> texts;
  for (const Datum& element : value.array_value().elements) {
    if (!element.is_null()) texts.insert(element.string_value());
  }
  return texts;
}

SqlResult<int> WeightArgument(const Datum& value) {
  if (value.is_null()) return SqlStatus("22004", "weight array may not contain nulls");
  const std::string_view letter = value.string_value();
  const int weight = letter.empty() ? -1 : TsWeightOfLetter(letter[0]);
  if (weight >= 0) return weight;
  return SqlStatus("22023", "unrecognized weight: \"" + std::string(letter) + "\"");
}

SqlStatus SetTsWeight(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_ASSIGN_OR_RETURN(const int weight, WeightArgument(a[1]));
  const auto chosen = n > 2 ? LexemeSet(a[2]) : std::set<std::string_view>();
  TsVector vector = TsVectorOf(a[0]);
  for (TsLexeme& lexeme : vector) {
    if (n > 2 && !chosen.contains(lexeme.text)) continue;
    for (TsPosition& p : lexeme.positions) p.weight = static_cast<uint8_t>(weight);
  }
  return ReturnTsVector(std::move(vector), out);
}

SqlStatus FilterTsVector(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  int mask = 0;
  for (const Datum& letter : a[1].array_value().elements) {
    SQL_ASSIGN_OR_RETURN(const int weight, WeightArgument(letter));
    mask |= 1 << weight;
  }
  TsVector vector = TsVectorOf(a[0]);
  for (TsLexeme& lexeme : vector) {
    std::erase_if(lexeme.positions, [mask](TsPosition p) { return (mask >> p.weight & 1) == 0; });
  }
  std::erase_if(vector, [](const TsLexeme& lexeme) { return lexeme.positions.empty(); });
  return ReturnTsVector(std::move(vector), out);
}

SqlStatus DeleteTsLexemes(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const auto unwanted = LexemeSet(a[1]);
  TsVector vector = TsVectorOf(a[0]);
  std::erase_if(vector, [&](const TsLexeme& lexeme) { return unwanted.contains(lexeme.text); });
  return ReturnTsVector(std::move(vector), out);
}

SqlStatus ConcatenateTsVectors(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  TsVector vector = TsVectorOf(a[0]);
  int last = 0;
  for (const TsLexeme& lexeme : vector) {
    if (!lexeme.positions.empty()) last = std::max<int>(last, lexeme.positions.back().position);
  }
  for (TsLexeme& lexeme : TsVectorOf(a[1])) {
    for (TsPosition& p : lexeme.positions) {
      p.position = static_cast<uint16_t>(std::min(p.position + last, kTsPositionMax));
    }
    vector.push_back(std::move(lexeme));
  }
  return ReturnTsVector(std::move(vector), out);
}

SqlStatus ArrayToTsVector(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  TsVector vector;
  for (const Datum& element : a[0].array_value().elements) {
    if (element.is_null()) return {"22004", "lexeme array may not contain nulls"};
    if (element.string_value().empty()) {
      return {"2200F", "lexeme array may not contain empty strings"};
    }
    vector.push_back({std::string(element.string_value())});
  }
  return ReturnTsVector(std::move(vector), out);
}

SqlResult<TableFunctionRowsPtr> UnnestTsVector(TableCall& call) {
  std::vector<Row> rows;
  for (const TsLexeme& lexeme : TsVectorOf(call.args[0])) {
    Row positions, weights;
    for (const TsPosition p : lexeme.positions) {
      positions.push_back(Datum::Int(p.position));
      weights.push_back(Datum::String(std::string(1, TsWeightLetter(p.weight))));
    }
    Row& row = rows.emplace_back(3);
    row[0] = Datum::String(lexeme.text);
    if (lexeme.positions.empty()) continue;
    row[1] = Datum::Array(oid::kInt2, std::move(positions));
    row[2] = Datum::Array(oid::kText, std::move(weights));
  }
  return MakeFixedRows(std::move(rows));
}

template <size_t kVectorArgument>
SqlStatus MatchTsVector(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  *out =
      Datum::Bool(MatchTsQuery(TsQueryOf(a[1 - kVectorArgument]), TsVectorOf(a[kVectorArgument])));
  return {};
}

template <TsQuery::Kind kKind>
SqlStatus CombineTsQueries(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const int64_t distance = n > 2 ? a[2].int_value() : 1;
  if (distance < 0 || distance > kTsDistanceMax) {
    return {
        "22023",
        "distance in phrase operator must be an integer value between zero and 16384 inclusive"};
  }
  SQL_ASSIGN_OR_RETURN(TsQuery query,
                       MakeTsOperator(kKind, TsQueryOf(a[0]), n > 1 ? TsQueryOf(a[1]) : TsQuery(),
                                      static_cast<int>(distance)));
  *out = TsQueryDatum(RemoveTsStopWords(std::move(query)));
  return {};
}

template <size_t kLarger>
SqlStatus TsQueryContains(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const TsQuery larger = TsQueryOf(a[kLarger]), smaller = TsQueryOf(a[1 - kLarger]);
  std::set<std::string_view> present;
  for (const TsQuery* lexeme : TsQueryLexemes(larger)) present.insert(lexeme->text);
  *out = Datum::Bool(std::ranges::all_of(
      TsQueryLexemes(smaller), [&](const TsQuery* q) { return present.contains(q->text); }));
  return {};
}

// Returns the part of a query that an index can search for; the empty query if there is none.
TsQuery WithoutNegations(TsQuery query) {
  if (query.kind == kNot) return {};
  if (query.operands.empty()) return query;
  for (TsQuery& operand : query.operands) operand = WithoutNegations(std::move(operand));
  const bool left = query.operands[0].kind != kEmpty, right = query.operands[1].kind != kEmpty;
  if (left && right) return query;
  return query.kind == kOr ? TsQuery() : std::move(query.operands[left ? 0 : 1]);
}

void AddTsQueryFunctions(RegistryBuilder* b) {
  using namespace oid;
  b->Op("&&", "tsquery_and", {kTsquery, kTsquery}, kTsquery, CombineTsQueries<kAnd>);
  b->Op("||", "tsquery_or", {kTsquery, kTsquery}, kTsquery, CombineTsQueries<kOr>);
  b->Op("!!", "tsquery_not", {kTsquery}, kTsquery, CombineTsQueries<kNot>);
  b->Op("<->", "tsquery_phrase", {kTsquery, kTsquery}, kTsquery, CombineTsQueries<kPhrase>);
  b->Add("tsquery_phrase", {kTsquery, kTsquery, kInt4}, kTsquery, CombineTsQueries<kPhrase>);
  b->Op("@>", "tsq_mcontains", {kTsquery, kTsquery}, kBool, TsQueryContains<0>);
  b->Op("<@", "tsq_mcontained", {kTsquery, kTsquery}, kBool, TsQueryContains<1>);
  b->Add(
      "numnode", {kTsquery}, kInt4, SQL_BODY {
        *out = Datum::Int(ByteReader(a[0].string_value()).U32BE());
        return {};
      });
  b->Add(
      "querytree", {kTsquery}, kText, SQL_BODY {
        const TsQuery whole = TsQueryOf(a[0]), part = WithoutNegations(whole);
        *out = Datum::String(whole.kind != kEmpty && part.kind == kEmpty ? "T" : TsQueryText(part));
        return {};
      });
}

}  // namespace

void RegisterTsVectorFunctions(RegistryBuilder* b) {
  using namespace oid;
  AddTsQueryFunctions(b);
  b->Op("@@", "ts_match_vq", {kTsvector, kTsquery}, kBool, MatchTsVector<0>);
  b->Op("@@", "ts_match_qv", {kTsquery, kTsvector}, kBool, MatchTsVector<1>);
  b->Op("||", "tsvector_concat", {kTsvector, kTsvector}, kTsvector, ConcatenateTsVectors);
  b->Add("setweight", {kTsvector, kChar}, kTsvector, SetTsWeight);
  b->Add("setweight", {kTsvector, kChar, kTextArray}, kTsvector, SetTsWeight);
  b->Add("ts_filter", {kTsvector, kCharArray}, kTsvector, FilterTsVector);
  b->Add("ts_delete", {kTsvector, kText}, kTsvector, DeleteTsLexemes);
  b->Add("ts_delete", {kTsvector, kTextArray}, kTsvector, DeleteTsLexemes);
  b->Add("array_to_tsvector", {kTextArray}, kTsvector, ArrayToTsVector);
  b->Table("unnest", {kTsvector},
           {{"lexeme", kText}, {"positions", kInt2Array}, {"weights", kTextArray}}, UnnestTsVector);
  b->Add(
      "length", {kTsvector}, kInt4, SQL_BODY {
        *out = Datum::Int(std::ssize(TsVectorOf(a[0])));
        return {};
      });
  b->Add(
      "strip", {kTsvector}, kTsvector, SQL_BODY {
        TsVector vector = TsVectorOf(a[0]);
        for (TsLexeme& lexeme : vector) lexeme.positions.clear();
        return ReturnTsVector(std::move(vector), out);
      });
  b->Add(
      "tsvector_to_array", {kTsvector}, kTextArray, SQL_BODY {
        Row texts;
        for (const TsLexeme& lexeme : TsVectorOf(a[0])) texts.push_back(Datum::String(lexeme.text));
        *out = Datum::Array(kText, std::move(texts));
        return {};
      });
}

}  // namespace borealis::sql
