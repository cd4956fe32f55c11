#include "writer-node/executor/operators.h"

#include <algorithm>
#include <utility>

#include "common/env/loop_lock.h"
#include "writer-node/executor/family_scan.h"
#include "writer-node/executor/parallel_operators.h"
#include "writer-node/planner/explain.h"

namespace borealis::executor {
namespace {

// Counts the rows and the time of an operator for EXPLAIN ANALYZE.
class ProfiledOp final : public Operator {
 public:
  ProfiledOp(planner::Profile* profile, const planner::PlanNode& node, OperatorPtr inner)
      : profile_(*profile), counts_(profile->nodes[&node]), inner_(std::move(inner)) {}

  SqlStatus Open() override {
    ++counts_.loops;
    starting_ = true;
    const int64_t start = Now();
    SqlStatus status = inner_->Open();
    AddTime(start);
    return status;
  }

  SqlResult<bool> Next(Row* row) override {
    const int64_t start = Now();
    SqlResult<bool> more = inner_->Next(row);
    AddTime(start);
    starting_ = false;
    if (more.ok() && *more) ++counts_.rows;
    return more;
  }

  bool YieldsBatches() const override { return inner_->YieldsBatches(); }
  void OfferGroupSink(PartialGroupSink* sink) override { inner_->OfferGroupSink(sink); }
  void ExpectRows(size_t rows) override { inner_->ExpectRows(rows); }
  bool OfferFilter(const PushedFilter& filter) override { return inner_->OfferFilter(filter); }

  SqlResult<sql::RowBatch> NextBatch() override {
    const int64_t start = Now();
    SqlResult<sql::RowBatch> rows = inner_->NextBatch();
    AddTime(start);
    starting_ = false;
    if (rows.ok()) counts_.rows += rows->size();
    return rows;
  }

 private:
  int64_t Now() const { return profile_.now_us ? profile_.now_us() : 0; }
  void AddTime(int64_t start) {
    const int64_t elapsed = Now() - start;
    counts_.total_us += elapsed;
    if (starting_) counts_.startup_us += elapsed;
  }

  const planner::Profile& profile_;
  planner::NodeProfile& counts_;
  OperatorPtr inner_;
  bool starting_ = false;
};

OperatorPtr BuildChange(ExecState* state, const planner::DmlNode& node) {
  OperatorPtr change = BuildDml(state, node);
  const bool in_with = std::ranges::any_of(
      state->plan.ctes, [&](const planner::PlannedCte& cte) { return cte.plan.get() == &node; });
  return in_with ? WithoutRowCount(state, std::move(change)) : std::move(change);
}

OperatorPtr BuildByKind(ExecState* state, const planner::PlanNode& node) {
  using planner::NodeKind;
  switch (node.kind) {
    case NodeKind::kTableScan:
    case NodeKind::kIndexScan:
    case NodeKind::kPointGet:
      return BuildScan(state, node);
    case NodeKind::kFamilyScan:
      return MakeOperator(state, static_cast<const planner::FamilyScan&>(node));
    case NodeKind::kResult:
      return MakeOperator(state, static_cast<const planner::Result&>(node));
    case NodeKind::kValues:
      return MakeOperator(state, static_cast<const planner::Values&>(node));
    case NodeKind::kVirtualScan:
      return MakeOperator(state, static_cast<const planner::VirtualScan&>(node));
    case NodeKind::kSequenceScan:
      return MakeOperator(state, static_cast<const planner::SequenceScan&>(node));
    case NodeKind::kFunctionScan:
      return MakeOperator(state, static_cast<const planner::FunctionScan&>(node));
    case NodeKind::kProjectSet:
      return MakeOperator(state, static_cast<const planner::ProjectSet&>(node));
    case NodeKind::kFilter:
      return MakeOperator(state, static_cast<const planner::Filter&>(node));
    case NodeKind::kProject:
      return MakeOperator(state, static_cast<const planner::Project&>(node));
    case NodeKind::kLimit:
      return MakeOperator(state, static_cast<const planner::Limit&>(node));
    case NodeKind::kDistinct:
      return MakeOperator(state, static_cast<const planner::Distinct&>(node));
    case NodeKind::kLockRows:
      return MakeOperator(state, static_cast<const planner::LockRows&>(node));
    case NodeKind::kSort:
      return MakeOperator(state, static_cast<const planner::Sort&>(node));
    case NodeKind::kNestedLoop:
      return MakeOperator(state, static_cast<const planner::NestedLoop&>(node));
    case NodeKind::kLookupJoin:
      return MakeOperator(state, static_cast<const planner::LookupJoin&>(node));
    case NodeKind::kMergeJoin:
      return MakeOperator(state, static_cast<const planner::MergeJoin&>(node));
    case NodeKind::kHashJoin:
      return MakeOperator(state, static_cast<const planner::HashJoin&>(node));
    case NodeKind::kAggregate:
      return MakeOperator(state, static_cast<const planner::Aggregate&>(node));
    case NodeKind::kWindowAgg:
      return MakeOperator(state, static_cast<const planner::WindowAgg&>(node));
    case NodeKind::kSetOp:
      return MakeOperator(state, static_cast<const planner::SetOp&>(node));
    case NodeKind::kFallback:
      return MakeOperator(state, static_cast<const planner::Fallback&>(node));
    case NodeKind::kMaterialize:
      return MakeOperator(state, static_cast<const planner::Materialize&>(node));
    case NodeKind::kHashIndex:
      return MakeOperator(state, static_cast<const planner::HashIndex&>(node));
    case NodeKind::kCteScan:
      return MakeOperator(state, static_cast<const planner::CteScan&>(node));
    case NodeKind::kFinishWith:
      return MakeOperator(state, static_cast<const planner::FinishWith&>(node));
    case NodeKind::kRecursiveUnion:
      return MakeOperator(state, static_cast<const planner::RecursiveUnion&>(node));
    case NodeKind::kWorkTableScan:
      return MakeOperator(state, static_cast<const planner::WorkTableScan&>(node));
    case NodeKind::kInsert:
    case NodeKind::kUpdate:
    case NodeKind::kDelete:
    case NodeKind::kMerge:
      break;
  }
  return BuildChange(state, static_cast<const planner::DmlNode&>(node));
}

OperatorPtr BuildProfiled(ExecState* state, const planner::PlanNode& node) {
  OperatorPtr built = BuildByKind(state, node);
  if (state->context.profile == nullptr) return built;
  return std::make_unique<ProfiledOp>(state->context.profile, node, std::move(built));
}

}  // namespace

OperatorPtr Build(ExecState* state, const planner::PlanNode& node) {
  return env::InLoopGroup() ? BuildForLoopGroup(state, node, BuildProfiled)
                            : BuildProfiled(state, node);
}

}  // namespace borealis::executor
