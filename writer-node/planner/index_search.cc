// Finds the conditions on a table that its inverted indexes can answer.
#include "common/sql/collation.h"
#include "common/sql/functions.h"
#include "writer-node/catalog/index_entries.h"
#include "writer-node/catalog/inverted_index.h"
#include "writer-node/planner/index_paths.h"

namespace borealis::planner {
namespace {

// Returns the operator that says the same with its sides swapped; empty if there is none.
std::string_view MirroredSearchOperator(std::string_view op) {
  if (op == "<@") return "@>";
  if (op == "@>") return "<@";
  return op == "&&" || op == "@@" || op == "=" || op == "%" ? op : "";
}

}  // namespace

std::optional<IndexSearch> IndexPathFinder::SearchCall(
    const std::vector<const BoundIndex*>& indexes, const sql::Expr& call) const {
  if (call.kind != sql::ExprKind::kCall || call.args.size() != 2 || sql::HasSubplans(call) ||
      !sql::IsBytewise(call.input_collation.get())) {
    return std::nullopt;
  }
  for (const size_t side : {0, 1}) {
    const std::string_view op =
        side == 0 ? call.function->op : MirroredSearchOperator(call.function->op);
    const sql::Expr& argument = *call.args[1 - side];
    if (op.empty() || ReadsTable(planner_, from_, argument)) continue;
    ExprPtr key = sql::Clone(WithoutRelabel(*call.args[side]));
    sql::FoldConstants(&key);
    for (const BoundIndex* bound : indexes) {
      const BoundIndex& index = *bound;
      for (size_t i = 0; i < index.keys.size(); ++i) {
        const sql::TermSource source =
            catalog::TermSourceOf(*from_.table, index.descriptor->columns[i]);
        if (!sql::Equal(WithoutRelabel(*index.keys[i]), *key) ||
            !sql::IsSearchable(source, op, argument.type)) {
          continue;
        }
        return IndexSearch{index.descriptor->id, i, op, sql::Clone(argument)};
      }
    }
  }
  return std::nullopt;
}

std::optional<IndexSearch> IndexPathFinder::Search(const std::vector<const BoundIndex*>& indexes,
                                                   const std::vector<const sql::Expr*>& conditions,
                                                   bool any_of) const {
  IndexSearch search{.any_of = any_of};
  for (const sql::Expr* condition : conditions) {
    std::optional<IndexSearch> part;
    if (condition->kind == sql::ExprKind::kAnd || condition->kind == sql::ExprKind::kOr) {
      std::vector<const sql::Expr*> operands;
      for (const ExprPtr& operand : condition->args) operands.push_back(operand.get());
      part = Search(indexes, operands, condition->kind == sql::ExprKind::kOr);
    } else {
      part = SearchCall(indexes, *condition);
    }
    if (!part && any_of) return std::nullopt;
    if (part) search.parts.push_back(std::move(*part));
  }
  if (search.parts.empty()) return std::nullopt;
  return search.parts.size() == 1 ? std::move(search.parts[0]) : std::move(search);
}

std::optional<IndexSearch> IndexPathFinder::FindSearch(
    const std::vector<const sql::Expr*>& conditions) const {
  std::vector<const BoundIndex*> indexes;
  for (const catalog::IndexDescriptor& index : from_.table->secondary) {
    if (conditions.empty() || !catalog::IsInverted(index)) continue;
    const BoundIndex* bound = FindIndex(index);
    if (bound != nullptr && Covers(*bound, conditions)) indexes.push_back(bound);
  }
  if (indexes.empty()) return std::nullopt;
  return Search(indexes, conditions, false);
}

}  // namespace borealis::planner
