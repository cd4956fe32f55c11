// Defines ts_rewrite, which replaces parts of a query.
//
// Chains of AND and of OR are flattened and their operands sorted, so that a target matches however
// it is ordered and parenthesized. The order is PostgreSQL's, because it shows in the result.
#include <algorithm>
#include <compare>
#include <iterator>
#include <tuple>

#include "common/sql/functions_internal.h"
#include "common/sql/routine_runner.h"
#include "common/sql/search/tsquery.h"

namespace borealis::sql {
namespace {

constexpr size_t kRewrittenNodesMax = 100000;

struct FlatQuery {
  TsQuery node = {};  // without operands
  int32_t checksum = 0;
  std::vector<FlatQuery> children = {};  // from right to left
  bool substituted = false;              // the current rule does not look into it
};

// PostgreSQL's checksum of a lexeme: the table of the reflected CRC-32, fed from the top byte.
int32_t LexemeChecksum(std::string_view text) {
  uint32_t crc = UINT32_MAX;
  for (const char byte : text) {
    uint32_t entry = (crc >> 24) ^ static_cast<uint8_t>(byte);
    for (int bit = 0; bit < 8; ++bit) entry = (entry >> 1) ^ ((entry & 1) != 0 ? 0xEDB88320 : 0);
    crc = entry ^ (crc << 8);
  }
  return static_cast<int32_t>(~crc);
}

// Weights and prefix marks do not take part.
std::strong_ordering CompareFlat(const FlatQuery& a, const FlatQuery& b) {
  const auto rank = [](const FlatQuery& q) {
    const int kind = q.node.kind == TsQuery::Kind::kLexeme ? 0 : static_cast<int>(q.node.kind);
    return std::tuple(kind, q.children.size(), q.checksum);
  };
  if (rank(a) != rank(b)) return rank(b) <=> rank(a);
  for (size_t i = 0; i < a.children.size(); ++i) {
    if (const auto order = CompareFlat(a.children[i], b.children[i]); std::is_neq(order))
      return order;
  }
  if (a.node.distance != b.node.distance) return b.node.distance <=> a.node.distance;
  return a.node.text <=> b.node.text;
}

bool FlatPrecedes(const FlatQuery& a, const FlatQuery& b) {
  return std::is_lt(CompareFlat(a, b));
}

bool IsChain(const FlatQuery& query) {
  return query.node.kind == TsQuery::Kind::kAnd || query.node.kind == TsQuery::Kind::kOr;
}

FlatQuery ToFlat(TsQuery query) {
  FlatQuery flat;
  for (size_t i = query.operands.size(); i-- > 0;)
    flat.children.push_back(ToFlat(std::move(query.operands[i])));
  query.operands.clear();
  query.height = 0;
  if (query.kind == TsQuery::Kind::kLexeme) flat.checksum = LexemeChecksum(query.text);
  flat.node = std::move(query);
  return flat;
}

void SortOperands(FlatQuery* query) {
  for (FlatQuery& child : query->children) SortOperands(&child);
  if (IsChain(*query))
    std::stable_sort(query->children.begin(), query->children.end(), FlatPrecedes);
}

// Returns the height of the result.
int JoinChains(FlatQuery* query) {
  int height = 0;
  std::vector<FlatQuery> joined;
  for (FlatQuery& child : query->children) {
    const int below = JoinChains(&child);
    const bool joins = IsChain(child) && child.node.kind == query->node.kind;
    height = std::max(height, joins ? below : below + 1);
    if (joins) {
      std::move(child.children.begin(), child.children.end(), std::back_inserter(joined));
    } else {
      joined.push_back(std::move(child));
    }
  }
  query->children = std::move(joined);
  query->substituted = false;
  return height;
}

SqlStatus NormalizeFlat(FlatQuery* query) {
  if (JoinChains(query) > kTsQueryHeightMax) return {"54001", "tsquery is nested too deeply"};
  SortOperands(query);
  return {};
}

size_t CountFlatNodes(const FlatQuery& query) {
  size_t count = 1;
  for (const FlatQuery& child : query.children) count += CountFlatNodes(child);
  return count;
}

SqlResult<TsQuery> FromFlat(const FlatQuery& flat) {
  if (flat.children.empty()) return flat.node;
  SQL_ASSIGN_OR_RETURN(TsQuery right, FromFlat(flat.children[0]));
  if (flat.children.size() == 1) return MakeTsOperator(flat.node.kind, std::move(right));
  // After the first two, the operands are taken from the end.
  for (size_t i = 1; i < flat.children.size(); ++i) {
    SQL_ASSIGN_OR_RETURN(TsQuery left,
                         FromFlat(flat.children[i == 1 ? 1 : flat.children.size() + 1 - i]));
    SQL_ASSIGN_OR_RETURN(right, MakeTsOperator(flat.node.kind, std::move(left), std::move(right),
                                               flat.node.distance));
  }
  return right;
}

// Replaces each occurrence of a target. An empty substitute removes it.
class RewriteRule {
 public:
  RewriteRule(const Datum& target, const Datum& substitute)
      : target_(ToFlat(TsQueryOf(target))), substitute_(ToFlat(TsQueryOf(substitute))) {
    substitute_.substituted = true;
    substitute_nodes_ = CountFlatNodes(substitute_);
  }

  SqlStatus Apply(FlatQuery* query) {
    if (IsEmpty(*query) || IsEmpty(target_)) return {};
    SQL_RETURN_IF_ERROR(NormalizeFlat(&target_));
    nodes_ = CountFlatNodes(*query);
    return Visit(query);
  }

 private:
  static bool IsEmpty(const FlatQuery& query) { return query.node.kind == TsQuery::Kind::kEmpty; }

  SqlResult<FlatQuery> Substitute() {
    nodes_ += substitute_nodes_;
    if (nodes_ > kRewrittenNodesMax) return SqlStatus("54000", "tsquery is too large");
    return substitute_;
  }

  // Handles a chain that has all operands of the target, and more.
  SqlStatus ReplaceSubset(FlatQuery* query) {
    std::vector<FlatQuery>& all = query->children;
    const std::vector<FlatQuery>& part = target_.children;
    if (!std::includes(all.begin(), all.end(), part.begin(), part.end(), FlatPrecedes)) return {};
    std::vector<FlatQuery> rest;
    std::set_difference(all.begin(), all.end(), part.begin(), part.end(), std::back_inserter(rest),
                        FlatPrecedes);
    if (!IsEmpty(substitute_)) {
      SQL_ASSIGN_OR_RETURN(rest.emplace_back(), Substitute());
    }
    all = std::move(rest);
    SortOperands(query);
    return {};
  }

  SqlStatus Visit(FlatQuery* query) {
    if (query->substituted) return {};
    if (std::is_eq(CompareFlat(*query, target_))) {
      SQL_ASSIGN_OR_RETURN(*query, Substitute());
      return {};
    }
    std::vector<FlatQuery>& children = query->children;
    if (children.empty()) return {};
    if (query->node.kind == target_.node.kind && children.size() > target_.children.size())
      SQL_RETURN_IF_ERROR(ReplaceSubset(query));
    for (FlatQuery& child : children) SQL_RETURN_IF_ERROR(Visit(&child));
    std::erase_if(children, IsEmpty);
    if (children.size() > (query->node.kind == TsQuery::Kind::kNot ? 0U : 1U)) return {};
    FlatQuery survivor = children.empty() ? FlatQuery() : std::move(children[0]);
    *query = std::move(survivor);
    return {};
  }

  FlatQuery target_, substitute_;
  size_t substitute_nodes_ = 0;
  size_t nodes_ = 0;  // an upper bound on the size of the result
};

// Applies the rules that a query returns, one after the other.
SqlStatus ApplyStoredRules(EvalContext& context, std::string_view text, FlatQuery* query) {
  SQL_ASSIGN_OR_RETURN(RoutineRunner* const runner, RunnerOf(context));
  static constexpr TypeOid kColumns[] = {oid::kTsquery, oid::kTsquery};
  const auto apply = [query](const Row& row) -> SqlStatus {
    if (row[0].is_null() || row[1].is_null()) return {};
    SQL_RETURN_IF_ERROR(RewriteRule(row[0], row[1]).Apply(query));
    return NormalizeFlat(query);
  };
  SQL_ASSIGN_OR_RETURN(const bool fits, runner->ForEachRow(text, kColumns, apply));
  if (!fits) return {"22023", "ts_rewrite query must return two tsquery columns"};
  return {};
}

SqlStatus RewriteTsQuery(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  FlatQuery query = ToFlat(TsQueryOf(a[0]));
  if (query.node.kind == TsQuery::Kind::kEmpty ||
      (n == 3 && TsQueryOf(a[1]).kind == TsQuery::Kind::kEmpty)) {
    *out = a[0];
    return {};
  }
  SQL_RETURN_IF_ERROR(NormalizeFlat(&query));
  SQL_RETURN_IF_ERROR(n == 3 ? RewriteRule(a[1], a[2]).Apply(&query)
                             : ApplyStoredRules(call.context, a[1].string_value(), &query));
  SQL_ASSIGN_OR_RETURN(const TsQuery result, FromFlat(query));
  *out = TsQueryDatum(result);
  return {};
}

}  // namespace

void RegisterTsRewrite(RegistryBuilder* b) {
  using namespace oid;
  b->Add("ts_rewrite", {kTsquery, kTsquery, kTsquery}, kTsquery, RewriteTsQuery);
  b->Volatile("ts_rewrite", {kTsquery, kText}, kTsquery, RewriteTsQuery);
}

}  // namespace borealis::sql
