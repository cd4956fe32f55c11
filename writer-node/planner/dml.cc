// Plans INSERT, UPDATE, DELETE and MERGE.
#include <algorithm>

#include "writer-node/planner/plan_modify.h"
#include "writer-node/planner/recheck.h"

namespace borealis::planner {
namespace {

std::vector<int> JoinedIds(std::vector<int> first, const std::vector<int>& second) {
  first.insert(first.end(), second.begin(), second.end());
  return first;
}

std::vector<size_t> SlotsOfColumns(const std::vector<binder::BoundColumn>& columns,
                                   const std::vector<int>& ids) {
  std::vector<size_t> slots;
  for (const binder::BoundColumn& column : columns) {
    slots.push_back(
        static_cast<size_t>(std::find(ids.begin(), ids.end(), column.id) - ids.begin()));
  }
  return slots;
}

Assignments LowerAssignments(Planner& planner, const binder::BoundAssignments& set,
                             std::vector<int> ids) {
  Assignments out;
  for (const auto& [id, record] : set.records) out.records.push_back(planner.Lower(*record, ids));
  for (const auto& [id, record] : set.records) ids.push_back(id);
  for (const auto& [position, value] : set.columns) {
    out.columns.emplace_back(position, planner.Lower(*value, ids));
  }
  return out;
}

ExprPtr LowerIfAny(Planner& planner, const ExprPtr& expr, const std::vector<int>& ids) {
  return expr == nullptr ? nullptr : planner.Lower(*expr, ids);
}

Rel PlanInsertSource(Planner& planner, const binder::BoundModify& insert) {
  Rel rel;
  if (insert.source == nullptr) {
    rel.node = std::make_unique<Result>();
  } else {
    rel = planner.PlanQuery(*insert.source, false);
  }
  rel.ids = IdsOf(insert.source_columns);
  rel.ids.resize(std::max(rel.ids.size(), rel.node->columns.size()), -1);
  return rel;
}

const binder::From& TargetItem(const binder::BoundModify& modify) {
  const binder::From& first = *modify.from[0];
  return modify.kind == binder::ModifyKind::kMerge ? *first.right : first;
}

// Plans the rows to change, with all columns of the target.
Rel PlanTargetRows(Planner& planner, const binder::BoundModify& modify) {
  for (const binder::BoundColumn& column : modify.old_columns) planner.used_.insert(column.id);
  for (const auto& column : TargetItem(modify).system_columns) planner.used_.insert(column.id);
  std::vector<Conjunct> conjuncts;
  if (modify.where != nullptr) planner.AddConjuncts(*modify.where, &conjuncts);
  std::vector<const binder::From*> items;
  items.reserve(modify.from.size());
  for (const auto& item : modify.from) items.push_back(item.get());
  return planner.PlanFrom(items, &conjuncts);
}

std::unique_ptr<DmlNode> MakeInsert(Planner& planner, const binder::BoundModify& insert,
                                    const std::vector<int>& ids) {
  auto node = std::make_unique<Insert>();
  node->set = LowerAssignments(planner, insert.set, ids);
  node->filter = LowerIfAny(planner, insert.where, IdsOf(insert.new_columns));
  node->on_conflict = static_cast<ConflictAction>(insert.on_conflict);
  node->arbiters = insert.arbiters;
  node->infer_arbiters = insert.infer_arbiters;
  node->any_arbiter = insert.any_arbiter;
  std::vector<int> both = JoinedIds(IdsOf(insert.old_columns), IdsOf(insert.excluded_columns));
  both.push_back(insert.table_oid);
  node->conflict_set = LowerAssignments(planner, insert.conflict_set, both);
  node->conflict_where = LowerIfAny(planner, insert.conflict_where, both);
  for (const auto& [view, condition] : insert.conflict_view_checks) {
    node->conflict_view_checks.emplace_back(view,
                                            planner.Lower(*condition, IdsOf(insert.new_columns)));
  }
  return node;
}

std::unique_ptr<DmlNode> MakeDmlNode(Planner& planner, const binder::BoundModify& modify,
                                     const std::vector<int>& ids) {
  switch (modify.kind) {
    case binder::ModifyKind::kInsert:
      return MakeInsert(planner, modify, ids);
    case binder::ModifyKind::kUpdate: {
      auto node = std::make_unique<Update>();
      node->set = LowerAssignments(planner, modify.set, ids);
      return node;
    }
    case binder::ModifyKind::kDelete:
      return std::make_unique<Delete>();
    case binder::ModifyKind::kMerge:
      break;
  }
  auto node = std::make_unique<Merge>();
  for (const binder::BoundMergeWhen& when : modify.whens) {
    node->whens.push_back({when.matched, when.action, LowerIfAny(planner, when.condition, ids),
                           LowerAssignments(planner, when.set, ids)});
  }
  return node;
}

}  // namespace

PlanPtr PlanModify(Planner& planner, const binder::BoundModify& modify) {
  const bool inserts = modify.kind == binder::ModifyKind::kInsert;
  Rel source = inserts ? PlanInsertSource(planner, modify) : PlanTargetRows(planner, modify);
  const size_t subplans_before = planner.plan_->subplans.size();
  std::unique_ptr<DmlNode> node = MakeDmlNode(planner, modify, source.ids);
  node->table = modify.table;
  node->alias = modify.alias;
  node->rules = modify.rules;
  if (!inserts) {
    node->old_slots = SlotsOfColumns(modify.old_columns, source.ids);
    node->family_slots = SlotsOfColumns(TargetItem(modify).system_columns, source.ids);
  }
  if (!inserts && planner.has_effects_ && !modify.table->is_view()) {
    const binder::From* const target = &TargetItem(modify);
    node->recheck = PlanRecheck(planner, {&target, 1}, modify.from, modify.where.get(), source.ids);
  }
  for (const auto& [view, condition] : modify.view_checks) {
    node->view_checks.emplace_back(view, planner.Lower(*condition, IdsOf(modify.new_columns)));
  }
  for (const binder::PolicyCheck& check : modify.policy_checks) {
    node->policy_checks.push_back({check.moment, check.message,
                                   planner.Lower(*check.condition, IdsOf(modify.policy_columns))});
  }
  const bool deletes = modify.kind == binder::ModifyKind::kDelete;
  std::vector<int> ids =
      JoinedIds(IdsOf(deletes ? modify.old_columns : modify.new_columns), source.ids);
  ids.insert(ids.end(), {modify.xmax, modify.table_oid});
  node->returns_xmax = planner.used_.contains(modify.xmax);
  for (const binder::OutputColumn& output : modify.returning) {
    node->returning.push_back(planner.Lower(*output.expr, ids));
    node->columns.push_back({output.name, output.type});
  }
  node->reads_between_writes = planner.plan_->subplans.size() > subplans_before;
  node->rows = source.node->rows;
  node->cost = source.node->cost + source.node->rows;
  node->child = std::move(source.node);
  planner.NoteAccess(modify.table);
  planner.plan_->read_only = false;
  return node;
}

CommandKind CommandOf(const binder::BoundModify& modify) {
  switch (modify.kind) {
    case binder::ModifyKind::kInsert:
      return CommandKind::kInsert;
    case binder::ModifyKind::kUpdate:
      return CommandKind::kUpdate;
    case binder::ModifyKind::kDelete:
      return CommandKind::kDelete;
    case binder::ModifyKind::kMerge:
      break;
  }
  return CommandKind::kMerge;
}

}  // namespace borealis::planner
