// Plans INSERT, UPDATE and DELETE.
#include <algorithm>

#include "writer-node/planner/planner_impl.h"

namespace borealis::planner {
void Planner::FillDml(const catalog::TablePtr& table, const std::set<ColumnId>* changed,
                      DmlNode* node) {
  node->table = table;
  const auto touched = [&](const std::vector<ColumnId>& columns) {
    return changed == nullptr || std::any_of(columns.begin(), columns.end(),
                                             [&](ColumnId c) { return changed->count(c) > 0; });
  };
  if (node->kind != NodeKind::kDelete) {
    for (size_t i = 0; i < table->constraints.size(); ++i) {
      const auto& constraint = table->constraints[i];
      if (constraint.type != catalog::ConstraintType::kForeignKey) continue;
      if (touched(constraint.columns)) {
        node->outbound.push_back({i, statement_->outbound_parents[i]});
      }
    }
  }
  if (node->kind != NodeKind::kInsert) {  // new rows are referenced by nobody
    for (const auto& key : statement_->inbound) {
      if (touched(key.child->constraints[key.constraint].ref_columns)) {
        node->inbound.push_back(key);
      }
    }
  }
}

void Planner::SetReturning(const std::vector<binder::OutputColumn>& list,
                           const std::vector<int>& ids, DmlNode* node) {
  for (const auto& output : list) {
    node->returning.push_back(Lower(*output.expr, ids));
    node->columns.push_back({output.name, output.type});
  }
}

std::vector<CheckConstraint> Planner::LowerChecks(const std::vector<binder::BoundCheck>& checks,
                                                  const std::vector<binder::BoundColumn>& row) {
  std::vector<CheckConstraint> out;
  for (const auto& check : checks) {
    out.push_back({check.name, Lower(*check.condition, IdsOf(row))});
  }
  return out;
}

void Planner::PlanInsert(const binder::BoundInsert& insert) {
  auto node = std::make_unique<Insert>();
  Rel source;
  if (insert.source == nullptr) {
    source.node = std::make_unique<Result>();
  } else {
    source = PlanQuery(*insert.source, false);
    source.ids.assign(source.node->columns.size(), -1);
    for (size_t i = 0; i < insert.source_columns.size(); ++i) {
      source.ids[i] = insert.source_columns[i].id;
    }
  }
  for (const ExprPtr& value : insert.values) {
    node->values.push_back(value == nullptr ? nullptr : Lower(*value, source.ids));
  }
  node->alias = insert.alias;
  node->checks = LowerChecks(insert.checks, insert.new_columns);
  node->on_conflict = static_cast<ConflictAction>(insert.on_conflict);
  node->conflict_index = insert.conflict_index;
  std::set<ColumnId> changed;
  if (insert.on_conflict == binder::ConflictAction::kUpdate) {
    std::vector<int> both = IdsOf(insert.old_columns);
    const std::vector<int> excluded = IdsOf(insert.excluded_columns);
    both.insert(both.end(), excluded.begin(), excluded.end());
    for (const auto& [position, expr] : insert.conflict_set) {
      node->conflict_set.emplace_back(position, Lower(*expr, both));
      changed.insert(insert.table->columns[static_cast<size_t>(position)].id);
    }
    if (insert.conflict_where != nullptr) {
      node->conflict_where = Lower(*insert.conflict_where, both);
    }
  }
  NoteAccess(insert.table);
  FillDml(insert.table, nullptr, node.get());
  for (const auto& key : statement_->inbound) {  // but ON CONFLICT DO UPDATE changes old ones
    const auto& columns = key.child->constraints[key.constraint].ref_columns;
    if (std::any_of(columns.begin(), columns.end(),
                    [&](ColumnId c) { return changed.count(c) > 0; })) {
      node->inbound.push_back(key);
    }
  }
  std::vector<int> ids = IdsOf(insert.new_columns);
  ids.insert(ids.end(), source.ids.begin(), source.ids.end());
  SetReturning(insert.returning, ids, node.get());
  node->rows = source.node->rows;
  node->cost = source.node->cost + source.node->rows;
  node->child = std::move(source.node);
  plan_->command = CommandKind::kInsert;
  plan_->root = std::move(node);
}

// The rows to change: the target's columns first, each target row once.
Rel Planner::PlanTarget(const std::vector<binder::FromPtr>& from, const ExprPtr& where) {
  std::vector<Conjunct> conjuncts;
  if (where != nullptr) AddConjuncts(*where, &conjuncts);
  std::vector<const binder::From*> items;
  for (const auto& item : from) items.push_back(item.get());
  Rel rel = PlanFrom(items, &conjuncts, nullptr);
  const std::vector<int> own = IdsOf(from[0]->columns);
  if (!std::equal(own.begin(), own.end(), rel.ids.begin(),
                  rel.ids.begin() + static_cast<long>(std::min(own.size(), rel.ids.size())))) {
    std::vector<int> ids = own;
    for (int id : rel.ids) {
      if (std::find(own.begin(), own.end(), id) == own.end()) ids.push_back(id);
    }
    auto project = std::make_unique<Project>();
    for (int id : ids) {
      const auto at = std::find(rel.ids.begin(), rel.ids.end(), id) - rel.ids.begin();
      const OutputColumn& column = rel.node->columns[static_cast<size_t>(at)];
      project->exprs.push_back(sql::MakeColumn(static_cast<uint32_t>(at), column.type));
      project->columns.push_back(column);
    }
    project->rows = rel.node->rows;
    project->cost = rel.node->cost;
    project->child = std::move(rel.node);
    rel.node = std::move(project);
    rel.ids = std::move(ids);
  }
  if (from.size() > 1) {
    auto once = std::make_unique<Distinct>();
    for (const auto& part : from[0]->table->primary.columns) {
      once->slots.push_back(from[0]->table->ColumnPosition(part.column));
    }
    once->columns = rel.node->columns;
    once->rows = rel.node->rows;
    once->cost = rel.node->cost;
    once->child = std::move(rel.node);
    rel.node = std::move(once);
  }
  return rel;
}

void Planner::PlanUpdate(const binder::BoundUpdate& update) {
  auto node = std::make_unique<Update>();
  const catalog::TablePtr& table = update.from[0]->table;
  Rel source = PlanTarget(update.from, update.where);
  std::set<ColumnId> changed;
  for (const auto& [position, expr] : update.set) {
    node->set.emplace_back(position, Lower(*expr, source.ids));
    changed.insert(table->columns[static_cast<size_t>(position)].id);
  }
  const auto touches = [&](const catalog::IndexDescriptor& index) {
    return std::any_of(index.columns.begin(), index.columns.end(),
                       [&](const auto& part) { return changed.count(part.column) > 0; });
  };
  node->changes_primary_key = touches(table->primary);
  if (node->changes_primary_key) node->changed_indexes.push_back(table->primary.id);
  for (const auto& index : table->secondary) {
    // A non-unique entry holds the primary key as well.
    if (touches(index) || node->changes_primary_key) node->changed_indexes.push_back(index.id);
  }
  node->alias = update.alias;
  node->checks = LowerChecks(update.checks, update.new_columns);
  FillDml(table, &changed, node.get());
  std::vector<int> ids = IdsOf(update.new_columns);
  ids.insert(ids.end(), source.ids.begin(), source.ids.end());
  SetReturning(update.returning, ids, node.get());
  node->rows = source.node->rows;
  node->cost = source.node->cost + source.node->rows;
  node->child = std::move(source.node);
  plan_->command = CommandKind::kUpdate;
  plan_->root = std::move(node);
}

void Planner::PlanDelete(const binder::BoundDelete& remove) {
  auto node = std::make_unique<Delete>();
  Rel source = PlanTarget(remove.from, remove.where);
  node->alias = remove.alias;
  FillDml(remove.from[0]->table, nullptr, node.get());
  std::vector<int> ids = IdsOf(remove.from[0]->columns);
  ids.insert(ids.end(), source.ids.begin(), source.ids.end());
  SetReturning(remove.returning, ids, node.get());
  node->rows = source.node->rows;
  node->cost = source.node->cost + source.node->rows;
  node->child = std::move(source.node);
  plan_->command = CommandKind::kDelete;
  plan_->root = std::move(node);
}

}  // namespace borealis::planner
