#include "writer-node/executor/dml.h"

#include "writer-node/executor/constraint_errors.h"

namespace borealis::executor {

DmlOp::DmlOp(ExecState* state, const planner::DmlNode& node)
    : state_(state),
      node_(node),
      writer_(state, *node.rules, node.table->id),
      child_(Build(state, *node.child)),
      counts_(MainDmlNode(state->plan) == &node),
      returned_(state) {}

SqlStatus DmlOp::Open() {
  returned_.Clear();
  SQL_RETURN_IF_ERROR(child_->Open());
  Spool inputs(state_);
  for (Row row;;) {
    SQL_ASSIGN_OR_RETURN(const bool more, child_->Next(&row));
    if (!more) break;
    SQL_RETURN_IF_ERROR(inputs.Append(row));
  }
  SQL_RETURN_IF_ERROR(Run(inputs));
  inputs.Clear();
  return {};
}

SqlResult<bool> DmlOp::Next(Row* row) {
  return returned_.Next(row);
}

Row DmlOp::OldRow(const Row& input) const {
  Row row;
  row.reserve(node_.old_slots.size());
  for (const size_t slot : node_.old_slots) row.push_back(input[slot]);
  return row;
}

SqlResult<bool> DmlOp::ChangedByOtherPart(const Bytes& key) const {
  SQL_ASSIGN_OR_RETURN(const HeldWrite held, StatementChanges::Of(state_).HeldBack(key));
  return held.exists;
}

SqlStatus DmlOp::Assign(const planner::Assignments& set, const Row& input, Row* row) {
  Row extended;
  if (!set.records.empty()) extended = input;
  for (const sql::ExprPtr& record : set.records) {
    SQL_ASSIGN_OR_RETURN(Datum value, state_->Eval(*record, input));
    extended.push_back(std::move(value));
  }
  const Datum* from = set.records.empty() ? input.data() : extended.data();
  for (const auto& [position, expr] : set.columns) {
    SQL_RETURN_IF_ERROR(sql::EvalInto(*expr, state_->eval, from, &(*row)[position]));
  }
  return {};
}

SqlStatus DmlOp::Complete(Row* row) {
  SQL_RETURN_IF_ERROR(writer_.Complete(row));
  for (const auto& [view, condition] : node_.view_checks) {
    SQL_ASSIGN_OR_RETURN(const bool shown, state_->Passes(condition, *row));
    if (!shown) return CheckOptionViolation(*state_, table(), view, *row);
  }
  return {};
}

SqlStatus DmlOp::Return(const Row& row, const Row& input, uint32_t xmax) {
  if (counts_) state_->rows_affected++;
  if (node_.returning.empty()) return {};
  Row all = row;
  all.insert(all.end(), input.begin(), input.end());
  all.push_back(Datum::Int(xmax));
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
  while (dynamic_cast<const planner::DmlNode*>(node) == nullptr) {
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
