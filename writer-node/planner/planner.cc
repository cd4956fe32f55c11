// The planner's entry point.
#include <algorithm>

#include "writer-node/planner/plan_modify.h"

namespace borealis::planner {

Planner::Planner(binder::Statement* statement, const PlannerOptions& options)
    : statement_(statement), options_(options), plan_(std::make_shared<Plan>()) {
  binder::CollectColumns(statement, &used_);
  if (statement->modify == nullptr) return;
  binder::ForEachExpr(statement->modify.get(), [&](ExprPtr* e) {
    if (*e != nullptr) binder::CollectColumns(*statement_, **e, &used_);
  });
}

std::vector<const PlanNode*> Children(const PlanNode& node) {
  switch (node.kind) {
    case NodeKind::kFilter:
    case NodeKind::kProject:
    case NodeKind::kAggregate:
    case NodeKind::kDistinct:
    case NodeKind::kSort:
    case NodeKind::kLimit:
    case NodeKind::kMaterialize:
    case NodeKind::kLockRows:
    case NodeKind::kInsert:
    case NodeKind::kUpdate:
    case NodeKind::kDelete:
      return {static_cast<const UnaryNode&>(node).child.get()};
    case NodeKind::kNestedLoop: {
      auto& join = static_cast<const NestedLoop&>(node);
      return {join.left.get(), join.right.get()};
    }
    case NodeKind::kHashJoin: {
      auto& join = static_cast<const HashJoin&>(node);
      return {join.left.get(), join.right.get()};
    }
    case NodeKind::kLookupJoin:
      return {static_cast<const LookupJoin&>(node).left.get()};
    case NodeKind::kSetOp: {
      auto& op = static_cast<const SetOp&>(node);
      return {op.left.get(), op.right.get()};
    }
    default:
      return {};
  }
}

// No scan of a stored table but by whole unique keys, at most a few dozen of them.
bool Planner::PointOnly(const PlanNode& node, int* gets) const {
  constexpr int kMaxGets = 64;
  switch (node.kind) {
    case NodeKind::kTableScan:
    case NodeKind::kIndexScan:
    case NodeKind::kLookupJoin:
    case NodeKind::kVirtualScan:
      return false;
    case NodeKind::kPointGet: {
      auto& get = static_cast<const PointGet&>(node);
      if (get.array_column >= 0) return false;
      *gets += static_cast<int>(get.keys.size());
      return *gets <= kMaxGets;
    }
    case NodeKind::kNestedLoop:
      return false;
    default:
      break;
  }
  const auto children = Children(node);
  return std::all_of(children.begin(), children.end(),
                     [&](const PlanNode* child) { return PointOnly(*child, gets); });
}

std::shared_ptr<Plan> Planner::Run() {
  plan_->user_params = static_cast<int>(statement_->param_types.size());
  plan_->total_params = plan_->user_params;
  plan_->param_types = statement_->param_types;
  plan_->search_path = statement_->search_path;
  plan_->calls_volatile = statement_->calls_volatile;
  const binder::BoundModify* modify = statement_->modify.get();
  if (modify != nullptr) {
    plan_->root = PlanModify(*this, *modify);
    plan_->command = CommandOf(*modify);
  } else {
    plan_->root = PlanQuery(*statement_->select, true).node;
  }
  const auto* outputs = modify != nullptr ? &modify->returning : &statement_->select->outputs;
  plan_->columns = plan_->root->columns;
  plan_->visible = plan_->columns.size();
  for (size_t i = 0; i < plan_->visible && i < outputs->size(); ++i) {
    plan_->columns[i].origin = {(*outputs)[i].table_oid, (*outputs)[i].attnum};
  }
  plan_->privileges = statement_->privileges;
  plan_->dependencies = statement_->tables;
  plan_->changed = statement_->changed;
  plan_->inbound = statement_->inbound.size();
  for (const binder::NamedObject& named : statement_->names) {
    plan_->names.push_back({named.type, named.text, named.oid});
  }
  int gets = 0;
  plan_->point_access_only = PointOnly(*plan_->root, &gets);
  for (const Subplan& subplan : plan_->subplans) {
    plan_->point_access_only =
        plan_->point_access_only && subplan.bindings.empty() && PointOnly(*subplan.plan, &gets);
  }
  return plan_;
}

sql::SqlResult<PlanRef> MakePlan(std::unique_ptr<binder::Statement> statement,
                                 const PlannerOptions& options) {
  try {
    Planner planner(statement.get(), options);
    return PlanRef(planner.Run());
  } catch (PlanFailure& failure) {
    return std::move(failure.status);
  }
}

}  // namespace borealis::planner
