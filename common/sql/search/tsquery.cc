// Defines tsquery. Its stored form is PostgreSQL's binary format: the number of nodes, then the
// nodes in prefix order with each right operand before the left one.
#include "common/sql/search/tsquery.h"

#include <algorithm>

#include "common/sql/functions_internal.h"
#include "common/sql/types/compare_by_key.h"

namespace borealis::sql {
namespace {

using enum TsQuery::Kind;

constexpr uint8_t kTsValueItem = 1, kTsOperatorItem = 2;

// Appends the nodes, and returns their number.
uint32_t WriteTsNodes(const TsQuery& query, Bytes* out) {
  if (query.kind == kEmpty) return 0;
  if (query.kind == kLexeme) {
    PutU8(out, kTsValueItem);
    PutU8(out, query.weights);
    PutU8(out, query.prefix ? 1 : 0);
    *out += query.text + '\0';
    return 1;
  }
  PutU8(out, kTsOperatorItem);
  PutU8(out, static_cast<uint8_t>(query.kind));
  if (query.kind == kPhrase) PutU16(out, __builtin_bswap16(static_cast<uint16_t>(query.distance)));
  uint32_t count = 1;
  for (size_t i = query.operands.size(); i-- > 0;) count += WriteTsNodes(query.operands[i], out);
  return count;
}

void ReadTsNode(ByteReader* in, int depth, TsQuery* node) {
  const uint8_t item = in->U8(), detail = in->U8();
  if (item == kTsValueItem && detail < 16) {
    node->kind = kLexeme;
    node->weights = detail;
    node->prefix = in->U8() != 0;
    while (const uint8_t byte = in->U8()) node->text += static_cast<char>(byte);
    if (node->text.empty() || !IsValidText(node->text)) in->Fail();
    return;
  }
  if (item != kTsOperatorItem || detail < 1 || detail > 4 || depth >= kTsQueryHeightMax) {
    return in->Fail();
  }
  node->kind = static_cast<TsQuery::Kind>(detail);
  if (node->kind == kPhrase) node->distance = __builtin_bswap16(in->U16());
  if (node->distance > kTsDistanceMax) return in->Fail();
  node->operands.resize(node->kind == kNot ? 1 : 2);
  for (size_t i = node->operands.size(); i-- > 0;) {
    ReadTsNode(in, depth + 1, &node->operands[i]);
    node->height = std::max(node->height, node->operands[i].height + 1);
  }
}

bool ReadTsQuery(ByteView bytes, TsQuery* query) {
  ByteReader in(bytes);
  if (in.U32BE() > 0) ReadTsNode(&in, 0, query);
  return in.done();
}

void AppendTsQueryText(const TsQuery& query, int outer_priority, bool right_of_phrase,
                       std::string* out) {
  if (query.kind == kEmpty) return;
  if (query.kind == kLexeme) {
    AppendQuotedTsLexeme(query.text, out);
    if (query.prefix || query.weights != 0) *out += query.prefix ? ":*" : ":";
    for (int weight = 3; weight >= 0; --weight) {
      if ((query.weights >> weight & 1) != 0) *out += TsWeightLetter(weight);
    }
    return;
  }
  const int priority = query.kind == kOr ? 1 : query.kind == kAnd ? 2 : query.kind == kNot ? 4 : 3;
  const bool parentheses = priority < outer_priority || (query.kind == kPhrase && right_of_phrase);
  if (parentheses) *out += "( ";
  if (query.kind == kNot) {
    *out += '!';
  } else {
    AppendTsQueryText(query.operands[0], priority, false, out);
    if (query.kind == kPhrase) {
      *out += query.distance == 1 ? " <-> " : " <" + std::to_string(query.distance) + "> ";
    } else {
      *out += query.kind == kAnd ? " & " : " | ";
    }
  }
  AppendTsQueryText(query.operands.back(), priority, query.kind == kPhrase, out);
  if (parentheses) *out += " )";
}

// The positions that stop words took up at the two ends of a subquery.
struct StopWordGaps {
  int left = 0, right = 0;
};

StopWordGaps PruneStopWords(TsQuery* query) {
  if (query->operands.empty()) return {};
  TsQuery &left = query->operands.front(), &right = query->operands.back();
  const StopWordGaps l = PruneStopWords(&left);
  if (query->kind == kNot) {
    if (left.kind == kEmpty) *query = TsQuery();
    return l;
  }
  const StopWordGaps r = PruneStopWords(&right);
  const bool phrase = query->kind == kPhrase;
  const int span = l.right + query->distance + r.left;
  if (left.kind != kEmpty && right.kind != kEmpty) {
    if (phrase) query->distance = std::min(span, kTsDistanceMax);
    return phrase ? StopWordGaps{l.left, r.right} : StopWordGaps();
  }
  StopWordGaps gaps = left.kind == kEmpty ? r : l;
  if (phrase && left.kind == kEmpty) gaps.left = span;
  if (phrase && right.kind == kEmpty) gaps.right = span;
  if (!phrase && left.kind == right.kind) gaps.left = gaps.right = std::max(l.left, r.left);
  TsQuery survivor = std::move(left.kind == kEmpty ? right : left);
  *query = std::move(survivor);
  return gaps;
}

void CollectTsLexemes(const TsQuery& query, std::vector<const TsQuery*>* out) {
  if (query.kind == kLexeme) out->push_back(&query);
  for (const TsQuery& operand : query.operands) CollectTsLexemes(operand, out);
}

// As in PostgreSQL, weights and prefix marks do not take part in comparisons.
void AppendTsNodeKey(const TsQuery& query, std::string* out) {
  PutU8(out, static_cast<uint8_t>(query.kind == kLexeme ? 9 : 5 - static_cast<int>(query.kind)));
  *out += query.text + '\0';
  for (size_t i = query.operands.size(); i-- > 0;) AppendTsNodeKey(query.operands[i], out);
  PutU32BE(out, ~static_cast<uint32_t>(query.distance));
}

void AppendTsQueryKey(const Type&, const Datum& value, std::string* out) {
  const TsQuery query = TsQueryOf(value);
  size_t bytes = 0;
  for (const TsQuery* lexeme : TsQueryLexemes(query)) bytes += lexeme->text.size() + 1;
  *out += value.string_value().substr(0, 4);
  PutU32BE(out, static_cast<uint32_t>(bytes));
  AppendTsNodeKey(query, out);
}

}  // namespace

SqlResult<TsQuery> MakeTsOperator(TsQuery::Kind kind, TsQuery left, TsQuery right, int distance) {
  TsQuery node{.kind = kind, .distance = kind == kPhrase ? distance : 0};
  node.height = std::max(left.height, right.height) + 1;
  if (node.height > kTsQueryHeightMax) return SqlStatus("54001", "tsquery is nested too deeply");
  node.operands.push_back(std::move(left));
  if (kind != kNot) node.operands.push_back(std::move(right));
  return node;
}

TsQuery RemoveTsStopWords(TsQuery query) {
  PruneStopWords(&query);
  return query;
}

std::vector<const TsQuery*> TsQueryLexemes(const TsQuery& query) {
  std::vector<const TsQuery*> lexemes;
  CollectTsLexemes(query, &lexemes);
  return lexemes;
}

Datum TsQueryDatum(const TsQuery& query) {
  Bytes bytes(4, '\0');
  const uint32_t count = WriteTsNodes(query, &bytes);
  SetU32(bytes.data(), __builtin_bswap32(count));
  return Datum::String(bytes);
}

TsQuery TsQueryOf(const Datum& value) {
  TsQuery query;
  if (!ReadTsQuery(value.string_value(), &query)) query = TsQuery();
  return query;
}

std::string TsQueryText(const TsQuery& query) {
  std::string text;
  AppendTsQueryText(query, 0, false, &text);
  return text;
}

void RegisterTsQueryType(TypeBuilder* b) {
  TypeInfo& info = b->Add(oid::kTsquery, 3645, "tsquery");
  info.input = [](const Type&, std::string_view text, const IoContext&) -> SqlResult<Datum> {
    SQL_ASSIGN_OR_RETURN(const TsQuery query, ParseTsQuery(text, [](TsQuery q) { return q; }));
    return TsQueryDatum(query);
  };
  info.output = [](const Type&, const Datum& value, std::string* out, const IoContext&) {
    *out += TsQueryText(TsQueryOf(value));
  };
  info.receive = [](const Type&, std::string_view bytes, const IoContext&) -> SqlResult<Datum> {
    TsQuery query;
    if (ReadTsQuery(bytes, &query)) return TsQueryDatum(query);
    return SqlStatus("22P03", "incorrect binary data format in a tsquery");
  };
  info.send = [](const Type&, const Datum& value, std::string* out, const IoContext&) {
    *out += value.string_value();
    return SqlStatus();
  };
  CompareByKey<AppendTsQueryKey>(&info);
}

}  // namespace borealis::sql
