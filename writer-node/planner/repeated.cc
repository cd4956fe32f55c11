#include "writer-node/planner/repeated.h"

#include <algorithm>
#include <utility>

#include "writer-node/planner/estimates.h"

namespace borealis::planner {
namespace {

// The whole join may cost so many times one run for an outer row.
constexpr double kWholeJoinFactor = 4;
constexpr double kKeptRowsMax = 500'000;  // a Hash Index that does not fit runs its child each time

// Drops the columns that nothing reads, so that they take no memory.
void KeepUsedColumns(const Planner& planner, Rel* rel) {
  if (!planner.whole_rows_.empty()) return;
  auto project = std::make_unique<Project>();
  std::vector<int> ids;
  for (size_t i = 0; i < rel->ids.size(); ++i) {
    const OutputColumn& column = rel->node->columns[i];
    if (!planner.used_.contains(rel->ids[i])) continue;
    project->exprs.push_back(sql::MakeColumn(static_cast<uint32_t>(i), column.type));
    project->columns.push_back(column);
    ids.push_back(rel->ids[i]);
  }
  if (ids.size() == rel->ids.size()) return;
  Stack(std::move(project), rel);
  rel->ids = std::move(ids);
}

}  // namespace

bool IsRepeated(const Planner& planner) {
  return !planner.contexts_.empty() && planner.contexts_.back()->repeated;
}

RepeatedConditions SplitByOuterColumns(const Planner& planner, const std::set<int>& ids,
                                       const std::vector<Conjunct*>& conjuncts) {
  RepeatedConditions out;
  for (Conjunct* conjunct : conjuncts) {
    const auto columns = binder::OuterColumns(*planner.statement_, *conjunct->expr);
    if (std::ranges::all_of(columns, [&](const auto& c) { return ids.count(c.first) > 0; })) {
      out.fixed.push_back(conjunct);
    } else if (std::optional<HashKey> key = HashKeyOf(planner, *conjunct, ids, false)) {
      out.keys.push_back(std::move(*key));
    } else {
      out.rest.push_back(conjunct);
    }
  }
  return out;
}

void AddHashIndex(Planner& planner, const std::vector<HashKey>& keys, Rel* rel) {
  if (dynamic_cast<const TableAccess*>(rel->node.get()) != nullptr &&
      rel->node->kind != NodeKind::kLookupJoin) {
    KeepUsedColumns(planner, rel);
  }
  auto index = std::make_unique<HashIndex>();
  for (const HashKey& key : keys) {
    index->keys.push_back(planner.Lower(*key.inner, rel->ids));
    index->probes.push_back(planner.Lower(*key.other, {}));
    index->key_types.push_back(key.type);
  }
  Stack(std::move(index), rel);
  rel->node->startup_cost = 0;
  rel->node->rows = rel->node->cost = std::max(1.0, rel->node->rows * 0.01);
}

std::optional<Rel> PlanProductOnce(Planner& planner, const Product& product) {
  if (!IsRepeated(planner) || product.items.size() < 2 || product.wanted == nullptr ||
      planner.statement_->calls_volatile || planner.has_effects_) {
    return std::nullopt;
  }
  std::set<int> ids;
  for (const binder::From* item : product.items) {
    if (item->kind != binder::FromKind::kTable ||
        !binder::OuterColumns(*planner.statement_, *item).empty()) {
      return std::nullopt;
    }
    binder::DefinedColumns(*item, &ids);
  }
  std::vector<Conjunct> storage;
  for (const sql::Expr* condition : product.conditions) {
    if (sql::HasSubplans(*condition)) return std::nullopt;
    planner.AddConjuncts(*condition, &storage);
  }
  std::vector<Conjunct*> all;
  std::set<int> wanted = *product.wanted;
  for (Conjunct& conjunct : storage) all.push_back(&conjunct);
  const RepeatedConditions conditions = SplitByOuterColumns(planner, ids, all);
  if (conditions.keys.empty()) return std::nullopt;
  Product whole{product.items, {}, &wanted};
  for (const Conjunct* conjunct : all) {
    if (std::ranges::count(conditions.fixed, conjunct) > 0) {
      whole.conditions.push_back(conjunct->expr);
    } else {
      wanted.insert(conjunct->ids.begin(), conjunct->ids.end());
    }
  }
  const Estimate once = EstimateProduct(planner, whole, nullptr);
  if (once.rows > kKeptRowsMax ||
      once.cost > kWholeJoinFactor * EstimateProduct(planner, product, nullptr).cost) {
    return std::nullopt;
  }
  Rel rel = PlanProduct(planner, whole, nullptr);
  AddHashIndex(planner, conditions.keys, &rel);
  return planner.AddFilter(std::move(rel), conditions.rest);
}

}  // namespace borealis::planner
