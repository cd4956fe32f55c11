#include "writer-node/planner/bound_index.h"

#include <algorithm>
#include <utility>

#include "writer-node/binder/bind_rules.h"
#include "writer-node/catalog/index_entries.h"
#include "writer-node/planner/key_condition.h"

namespace borealis::planner {
namespace {

using sql::ExprKind;

bool CallsRoutine(const catalog::IndexExpressions& expressions) {
  bool found = false;
  const auto look = [&found](const sql::Expr& e) { return !(found |= e.routine != nullptr); };
  for (const ExprPtr& key : expressions.keys) {
    if (key != nullptr) sql::Visit(*key, look);
  }
  if (expressions.predicate != nullptr) sql::Visit(*expressions.predicate, look);
  return found;
}

std::optional<BoundIndex> BindIndex(const Planner& planner, const binder::From& from,
                                    const catalog::IndexDescriptor& index) {
  if (index.state != catalog::IndexState::kPublic) return std::nullopt;
  const catalog::TableDescriptor& table = *from.table;
  catalog::IndexExpressions expressions;
  if (!index.predicate_sql.empty() ||
      std::any_of(index.columns.begin(), index.columns.end(),
                  [](const catalog::IndexColumn& part) { return !part.expression_sql.empty(); })) {
    binder::BindOptions options;
    options.catalog = planner.statement_->catalog;
    auto bound = binder::BindIndexExpressions(table, index, options);
    // The past is read with today's functions, which need not be those that made the entries.
    if (options.catalog->present() != nullptr && (!bound.ok() || CallsRoutine(*bound)))
      return std::nullopt;
    if (!bound.ok()) throw PlanFailure{bound.status()};
    expressions = std::move(*bound);
  }
  BoundIndex out{&index, std::move(expressions.keys), std::move(expressions.predicate)};
  out.keys.resize(index.columns.size());
  const auto renumber = [&from](ExprPtr* e) {
    if ((*e)->kind != ExprKind::kColumn) return;
    (*e)->slot = static_cast<uint32_t>(from.columns[(*e)->slot].id);
  };
  for (size_t i = 0; i < out.keys.size(); ++i) {
    if (out.keys[i] == nullptr) {
      const auto position = static_cast<uint32_t>(table.ColumnPosition(index.columns[i].column));
      out.keys[i] = sql::MakeColumn(position, from.columns[position].type);
    }
    sql::Rewrite(&out.keys[i], renumber);
  }
  if (out.predicate != nullptr) sql::Rewrite(&out.predicate, renumber);
  return out;
}

}  // namespace

const BoundIndex* FindBoundIndex(Planner& planner, const binder::From& from,
                                 const catalog::IndexDescriptor& index) {
  const auto [entry, added] = planner.indexes_.try_emplace({&index, from.columns[0].id});
  if (added) entry->second = BindIndex(planner, from, index);
  return entry->second ? &*entry->second : nullptr;
}

int PositionOfExpression(Planner& planner, const binder::From& from, const sql::Expr& expr) {
  ExprPtr folded;  // as the index's expressions are
  auto position = static_cast<int>(from.columns.size());
  for (const catalog::IndexDescriptor& index : from.table->secondary) {
    const bool whole = index.predicate_sql.empty() && catalog::HasEntries(index);
    for (size_t i = 0; i < index.columns.size(); ++i, ++position) {
      if (!whole || index.columns[i].expression_sql.empty()) continue;
      if (folded == nullptr) sql::FoldConstants(&(folded = sql::Clone(expr)));
      const BoundIndex* const bound = FindBoundIndex(planner, from, index);
      if (bound != nullptr && sql::Equal(*folded, WithoutRelabel(*bound->keys[i]))) return position;
    }
  }
  return -1;
}

std::optional<IndexedExpression> ExpressionAt(const catalog::TableDescriptor& table, int position) {
  if (position < std::ssize(table.columns)) return std::nullopt;
  size_t column = static_cast<size_t>(position) - table.columns.size();
  for (const catalog::IndexDescriptor& index : table.secondary) {
    if (column < index.columns.size()) return IndexedExpression{&index, column};
    column -= index.columns.size();
  }
  return std::nullopt;
}

}  // namespace borealis::planner
