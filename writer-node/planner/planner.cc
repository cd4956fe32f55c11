// The planner's entry point, and what a plan says about itself.
#include <algorithm>
#include <utility>

#include "writer-node/planner/parallel.h"
#include "writer-node/planner/plan_family.h"
#include "writer-node/planner/plan_modify.h"
#include "writer-node/planner/recheck.h"
#include "writer-node/planner/select.h"

namespace borealis::planner {
namespace {

// Returns whether stored tables are read by whole unique keys only, at most a few dozen of them.
bool ReadsPointsOnly(const PlanNode& node, int* gets) {
  constexpr int kMaxGets = 64;
  // Writers do not notice an ATTACH, so only a strong snapshot tells which partitions there are.
  if (node.kind == NodeKind::kFamilyScan) return false;
  if (node.kind == NodeKind::kPointGet) {
    const auto& get = static_cast<const PointGet&>(node);
    *gets += static_cast<int>(get.keys.size());
    return get.array_column < 0 && *gets <= kMaxGets;
  }
  const std::vector<const PlanNode*> children = Children(node);
  if (children.empty()) {
    return node.kind == NodeKind::kResult || node.kind == NodeKind::kValues ||
           node.kind == NodeKind::kFunctionScan;
  }
  return node.kind != NodeKind::kLookupJoin && node.kind != NodeKind::kNestedLoop &&
         std::ranges::all_of(children, [&](const auto* c) { return ReadsPointsOnly(*c, gets); });
}

bool ReadsPointsOnly(const Plan& plan) {
  int gets = 0;
  return plan.ctes.empty() && ReadsPointsOnly(*plan.root, &gets) &&
         std::ranges::all_of(plan.subplans, [&](const Subplan& subplan) {
           return subplan.bindings.empty() && ReadsPointsOnly(*subplan.plan, &gets);
         });
}

void SimplifyAll(Planner& planner) {
  binder::Statement* statement = planner.statement_;
  if (statement->select != nullptr) Simplify(statement, statement->select.get());
  for (const auto& table : statement->ctes) {
    if (table->query != nullptr) Simplify(statement, table->query.get());
  }
  for (binder::Subquery& subquery : statement->subqueries)
    Simplify(statement, subquery.query.get());
}

// WITH queries that change rows run to their end whether or not anything reads them.
void FinishModifyingCtes(Planner& planner) {
  auto finish = std::make_unique<FinishWith>();
  for (const auto& table : planner.statement_->ctes) {
    if (table->modify != nullptr) finish->ctes.push_back(PlanCte(planner, *table));
  }
  if (finish->ctes.empty()) return;
  Plan& plan = *planner.plan_;
  plan.modifying_ctes = true;
  plan.read_only = false;
  Rel rel;
  rel.node = std::move(plan.root);
  Stack(std::move(finish), &rel);
  plan.root = std::move(rel.node);
}

void CopyDependencies(binder::Statement* statement, Plan* plan) {
  plan->search_path = std::move(statement->search_path);
  plan->dependencies = std::move(statement->tables);
  plan->changed = statement->changed;
  plan->inbound = statement->inbound.size();
  plan->privileges = std::move(statement->privileges);
  plan->locks = std::move(statement->locks);
  plan->types = std::move(statement->types);
  if (!plan->types.empty()) plan->types_catalog = statement->catalog;
  for (const binder::NamedObject& named : statement->names) {
    plan->names.push_back({named.type, named.text, named.oid});
  }
}

void MakeCodecs(Plan* plan) {
  constexpr size_t kCodecsMax = 8;
  const auto& tables =
      plan->dependencies.size() <= kCodecsMax ? plan->dependencies : plan->accessed;
  plan->codecs.reserve(std::min(tables.size(), kCodecsMax));
  for (const catalog::TablePtr& table : tables) {
    if (plan->codecs.size() == kCodecsMax) break;
    if (!table->is_virtual && table->has_storage()) plan->codecs.emplace_back(*table);
  }
}

}  // namespace

Planner::Planner(binder::Statement* statement, const PlannerOptions& options)
    : statement_(statement), options_(options), plan_(std::make_shared<Plan>()) {}

std::shared_ptr<Plan> Planner::Run() {
  plan_->total_params = plan_->user_params = static_cast<int>(statement_->param_types.size());
  plan_->param_types = statement_->param_types;
  plan_->calls_volatile = statement_->calls_volatile;
  has_effects_ = HasEffects(*statement_);
  SimplifyAll(*this);
  binder::CollectColumns(statement_, &used_);
  const binder::BoundModify* modify = statement_->modify.get();
  if (modify != nullptr) {
    plan_->root = PlanModify(*this, *modify);
    plan_->command = CommandOf(*modify);
  } else {
    plan_->root = PlanQuery(*statement_->select, true).node;
  }
  FinishModifyingCtes(*this);
  const auto& outputs = modify != nullptr ? modify->returning : statement_->select->outputs;
  plan_->columns = plan_->root->columns;
  plan_->cursor_keys = statement_->cursor_keys;
  plan_->visible =
      plan_->cursor_keys.empty() ? plan_->columns.size() : plan_->cursor_keys[0].first_output;
  for (size_t i = 0; i < plan_->visible && i < outputs.size(); ++i) {
    plan_->columns[i].origin = {outputs[i].table_oid, outputs[i].attnum};
  }
  plan_->code = std::move(statement_->code);
  plan_->acts = has_effects_ && !plan_->read_only;
  // Finding the key of a ctid may take a scan.
  plan_->point_access_only =
      !statement_->reads_ctid && !plan_->code.runs && !plan_->acts && ReadsPointsOnly(*plan_);
  FinishAccesses(plan_.get());
  CopyDependencies(statement_, plan_.get());
  MakeCodecs(plan_.get());
  return plan_;
}

std::vector<const PlanNode*> Children(const PlanNode& node) {
  switch (node.kind) {
    case NodeKind::kFilter:
    case NodeKind::kProject:
    case NodeKind::kProjectSet:
    case NodeKind::kAggregate:
    case NodeKind::kWindowAgg:
    case NodeKind::kDistinct:
    case NodeKind::kSort:
    case NodeKind::kLimit:
    case NodeKind::kMaterialize:
    case NodeKind::kHashIndex:
    case NodeKind::kLockRows:
    case NodeKind::kFinishWith:
    case NodeKind::kInsert:
    case NodeKind::kUpdate:
    case NodeKind::kDelete:
    case NodeKind::kMerge:
      return {static_cast<const UnaryNode&>(node).child.get()};
    case NodeKind::kNestedLoop: {
      const auto& join = static_cast<const NestedLoop&>(node);
      return {join.left.get(), join.right.get()};
    }
    case NodeKind::kHashJoin: {
      const auto& join = static_cast<const HashJoin&>(node);
      return {join.left.get(), join.right.get()};
    }
    case NodeKind::kMergeJoin: {
      const auto& join = static_cast<const MergeJoin&>(node);
      return {join.left.get(), join.right.get()};
    }
    case NodeKind::kLookupJoin:
      return {static_cast<const LookupJoin&>(node).left.get()};
    case NodeKind::kSetOp: {
      const auto& op = static_cast<const SetOp&>(node);
      return {op.left.get(), op.right.get()};
    }
    case NodeKind::kRecursiveUnion: {
      const auto& op = static_cast<const RecursiveUnion&>(node);
      return {op.left.get(), op.right.get()};
    }
    case NodeKind::kFallback: {
      const auto& plans = static_cast<const Fallback&>(node);
      return {plans.first.get(), plans.second.get()};
    }
    case NodeKind::kFamilyScan: {
      std::vector<const PlanNode*> scans;
      for (const PlanPtr& scan : static_cast<const FamilyScan&>(node).scans) {
        if (scan != nullptr) scans.push_back(scan.get());
      }
      return scans;
    }
    case NodeKind::kResult:
    case NodeKind::kValues:
    case NodeKind::kTableScan:
    case NodeKind::kIndexScan:
    case NodeKind::kPointGet:
    case NodeKind::kVirtualScan:
    case NodeKind::kFunctionScan:
    case NodeKind::kSequenceScan:
    case NodeKind::kCteScan:
    case NodeKind::kWorkTableScan:
      break;
  }
  return {};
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
