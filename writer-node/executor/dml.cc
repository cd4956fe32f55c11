#include "writer-node/executor/dml.h"

#include <algorithm>

#include "writer-node/executor/before_images.h"
#include "writer-node/executor/code_host.h"
#include "writer-node/executor/constraint_errors.h"

namespace borealis::executor {

DmlOp::DmlOp(ExecState* state, const planner::DmlNode& node)
    : state_(state),
      node_(node),
      targets_(state, *node.rules, node.table->id),
      child_(Build(state, *node.child)),
      counts_(MainDmlNode(state->plan) == &node),
      returned_(state) {}

SqlStatus DmlOp::BeginChanges() {
  const planner::Plan& plan = state_->plan;
  if (!plan.code.runs) return {};
  uint32_t events = 0;
  const auto updates = [&](const planner::Assignments& set) {
    events |= catalog::kTriggerOnUpdate;
    for (const auto& [position, expr] : set.columns) targets_.named().triggers.Assigns(position);
  };
  if (node_.kind == planner::NodeKind::kInsert) {
    const auto& insert = static_cast<const planner::Insert&>(node_);
    events = catalog::kTriggerOnInsert;
    if (insert.on_conflict == planner::ConflictAction::kUpdate) updates(insert.conflict_set);
  } else if (node_.kind == planner::NodeKind::kUpdate) {
    updates(static_cast<const planner::Update&>(node_).set);
  } else if (node_.kind == planner::NodeKind::kDelete) {
    events = catalog::kTriggerOnDelete;
  } else {
    for (const planner::MergeWhen& when : static_cast<const planner::Merge&>(node_).whens) {
      if (when.action == parser::MergeAction::kInsert) events |= catalog::kTriggerOnInsert;
      if (when.action == parser::MergeAction::kUpdate) updates(when.set);
      if (when.action == parser::MergeAction::kDelete) events |= catalog::kTriggerOnDelete;
    }
  }
  SQL_RETURN_IF_ERROR(targets_.Begin(events));
  const auto runs_statements = [this](catalog::Oid routine) {
    return state_->context.code->RunsStatements(routine);
  };
  row_by_row_ = table().is_view() || targets_.RunsStatementsBeforeRows() ||
                std::ranges::any_of(plan.code.volatile_routines, runs_statements);
  return {};
}

SqlStatus DmlOp::Open() {
  returned_.Clear();
  SQL_RETURN_IF_ERROR(BeginChanges());
  SQL_RETURN_IF_ERROR(child_->Open());
  Spool inputs(state_);
  for (;;) {
    Row row;
    SQL_ASSIGN_OR_RETURN(const bool more, child_->Next(&row));
    if (!more) break;
    SQL_RETURN_IF_ERROR(inputs.Append(std::move(row)));
  }
  if (BeforeImages* images = state_->before_images.get()) {
    if (state_->plan.subplans.empty() && !state_->plan.modifying_ctes) {
      images->StopHiding();
    } else {
      images->HideOwnWrites();
    }
  }
  SQL_RETURN_IF_ERROR(Run(inputs));
  inputs.Clear();
  return targets_.named().triggers.End();
}

SqlResult<bool> DmlOp::Next(Row* row) {
  return returned_.Next(row);
}

SqlResult<PlacedChange> DmlOp::OldRow(const Row& input) {
  PlacedChange change{&targets_.named()};
  if (node_.family_slots.empty()) {
    change.rows.before.reserve(node_.old_slots.size());
    for (const size_t slot : node_.old_slots) change.rows.before.push_back(input[slot]);
    return change;
  }
  const auto table = static_cast<catalog::Oid>(input[node_.family_slots[0]].int_value());
  SQL_ASSIGN_OR_RETURN(change.from, targets_.Find(table));
  change.rows.before = input[node_.family_slots[1]].record_value().fields;
  change.rows.before.resize(change.from->table().columns.size());  // drops the stamp for xmin
  return change;
}

SqlResult<bool> DmlOp::ChangedByOtherPart(const Bytes& key) const {
  if (state_->before_images != nullptr)
    return state_->plan.modifying_ctes && state_->before_images->WrittenByStatement(key);
  SQL_ASSIGN_OR_RETURN(const HeldWrite held, StatementChanges::Of(state_).HeldBack(key));
  return held.exists;
}

SqlStatus DmlOp::Assign(const planner::Assignments& set, const Row& input,
                        const ChangeTarget& target, Row* row) {
  Row extended;
  if (!set.records.empty()) extended = input;
  for (const sql::ExprPtr& record : set.records) {
    SQL_ASSIGN_OR_RETURN(Datum value, state_->Eval(*record, input));
    extended.push_back(std::move(value));
  }
  const Datum* from = set.records.empty() ? input.data() : extended.data();
  for (const auto& [position, expr] : set.columns) {
    SQL_RETURN_IF_ERROR(
        sql::EvalInto(*expr, state_->eval, from, &(*row)[target.PositionOf(position)]));
  }
  return {};
}

SqlStatus DmlOp::CheckPolicies(binder::PolicyCheck::Moment moment, const Row& row) {
  for (const binder::PolicyCheck& check : node_.policy_checks) {
    if (check.moment != moment) continue;
    SQL_ASSIGN_OR_RETURN(const bool allowed, state_->Passes(check.condition, row));
    if (!allowed) return {"42501", check.message};
  }
  return {};
}

SqlResult<bool> DmlOp::Prepare(PlacedChange* change, bool may_move) {
  SQL_ASSIGN_OR_RETURN(const bool wanted, PrepareForTable(change, may_move));
  if (wanted) SQL_RETURN_IF_ERROR(CheckViews(*change));
  return wanted;
}

SqlResult<bool> DmlOp::PrepareForTable(PlacedChange* change, bool may_move) {
  SQL_ASSIGN_OR_RETURN(const bool wanted, targets_.BeforeRow(change, may_move));
  if (!wanted || change->to == nullptr) return wanted;
  // A policy's error comes before that of a constraint, but it may read generated columns.
  using enum binder::PolicyCheck::Moment;
  const SqlStatus completed = targets_.Complete(change);
  if (!completed.ok() && !completed.sqlstate().starts_with("23")) return completed;
  Row buffer;
  const Row& row = change->to->AsNamed(change->rows.after, &buffer);
  SQL_RETURN_IF_ERROR(CheckPolicies(change->from == nullptr ? kInsert : kUpdate, row));
  SQL_RETURN_IF_ERROR(completed);
  return true;
}

SqlStatus DmlOp::CheckViews(const PlacedChange& change) {
  if (node_.view_checks.empty() || change.to == nullptr) return {};
  Row buffer;
  const Row& row = change.to->AsNamed(change.rows.after, &buffer);
  for (const auto& [view, condition] : node_.view_checks) {
    SQL_ASSIGN_OR_RETURN(const bool shown, state_->Passes(condition, row));
    if (!shown) return CheckOptionViolation(*state_, table(), view, row);
  }
  return {};
}

SqlStatus DmlOp::Return(const PlacedChange& change, const Row& input, uint32_t xmax) {
  if (!change.counts) return {};
  if (counts_) state_->rows_affected++;
  if (node_.returning.empty()) return {};
  Row buffer;
  const Row& changed = change.target().AsNamed(change.row(), &buffer);
  Row all;
  all.reserve(changed.size() + input.size() + 2);
  all.insert(all.end(), changed.begin(), changed.end());
  all.insert(all.end(), input.begin(), input.end());
  all.push_back(Datum::Int(xmax));
  all.push_back(Datum::Int(change.target().table().oid));
  Row output(node_.returning.size());
  for (size_t i = 0; i < output.size(); i++) {
    SQL_RETURN_IF_ERROR(sql::EvalInto(*node_.returning[i], state_->eval, all.data(), &output[i]));
  }
  return returned_.Push(std::move(output));
}

// Whatever stands above it has one child.
const planner::DmlNode* MainDmlNode(const planner::Plan& plan) {
  if (plan.command == planner::CommandKind::kSelect) return nullptr;
  const planner::PlanNode* node = plan.root.get();
  using enum planner::NodeKind;
  while (node->kind != kInsert && node->kind != kUpdate && node->kind != kDelete &&
         node->kind != kMerge) {
    node = static_cast<const planner::UnaryNode*>(node)->child.get();
  }
  return static_cast<const planner::DmlNode*>(node);
}

OperatorPtr BuildDml(ExecState* state, const planner::DmlNode& node) {
  if (node.kind == planner::NodeKind::kInsert) {
    return BuildInsert(state, static_cast<const planner::Insert&>(node));
  }
  if (node.kind == planner::NodeKind::kUpdate) {
    return BuildUpdate(state, static_cast<const planner::Update&>(node));
  }
  if (node.kind == planner::NodeKind::kDelete) {
    return BuildDelete(state, static_cast<const planner::Delete&>(node));
  }
  return BuildMerge(state, static_cast<const planner::Merge&>(node));
}

}  // namespace borealis::executor
