#include "writer-node/executor/parallel_operators.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "common/env/loop_lock.h"

namespace borealis::executor {
namespace {

// These reach shared data only through the transaction, the catalog, Build() and the session, which
// take the lock where they need it.
bool MayRunWithoutLock(const ExecState& state, planner::NodeKind kind) {
  using enum planner::NodeKind;
  if (kind == kInsert || kind == kUpdate || kind == kDelete || kind == kLockRows)
    return state.txn().waits() && !state.plan.code.runs;
  constexpr planner::NodeKind kAudited[] = {
      kResult,       kValues,     kTableScan,   kIndexScan, kPointGet,      kFamilyScan,
      kFunctionScan, kProjectSet, kFilter,      kProject,   kLimit,         kDistinct,
      kSort,         kNestedLoop, kLookupJoin,  kHashJoin,  kHashIndex,     kAggregate,
      kWindowAgg,    kSetOp,      kMaterialize, kCteScan,   kWorkTableScan, kRecursiveUnion,
      kMergeJoin,    kFallback};
  return std::ranges::find(kAudited, kind) != std::end(kAudited);
}

// Runs an operator either with the lock, or with leave to release it until the call returns.
class LockBoundaryOp final : public Operator {
 public:
  LockBoundaryOp(ExecState* state, OperatorPtr inner, bool parallel)
      : state_(state), inner_(std::move(inner)), parallel_(parallel) {}
  ~LockBoundaryOp() override {
    if (!parallel_) env::HoldLoopLock();
  }

  SqlStatus Open() override {
    return Run([this] { return inner_->Open(); });
  }
  SqlResult<bool> Next(Row* row) override {
    return Run([this, row] { return inner_->Next(row); });
  }
  SqlResult<sql::RowBatch> NextBatch() override {
    return Run([this] { return inner_->NextBatch(); });
  }
  bool YieldsBatches() const override { return inner_->YieldsBatches(); }
  void OfferGroupSink(PartialGroupSink* sink) override { inner_->OfferGroupSink(sink); }
  void ExpectRows(size_t rows) override { inner_->ExpectRows(rows); }
  bool OfferFilter(const PushedFilter& filter) override { return inner_->OfferFilter(filter); }

 private:
  template <typename Call>
  auto Run(const Call& call) -> decltype(call()) {
    const env::ParallelScope scope;
    if (!parallel_) env::HoldLoopLock();
    const bool outer = std::exchange(state_->parallel, parallel_);
    auto result = call();
    state_->parallel = outer;
    return result;
  }

  ExecState* const state_;
  const OperatorPtr inner_;
  const bool parallel_;
};

}  // namespace

// A parallel operator under another needs no boundary. If it is ever called by a serial one, as the
// plan of a WITH item may be, ExecState::parallel is false and it keeps the lock.
OperatorPtr BuildForLoopGroup(ExecState* state, const planner::PlanNode& node,
                              OperatorBuilder build) {
  NoteSharedData();
  const bool parallel = MayRunWithoutLock(*state, node.kind);
  if (!parallel) env::HoldLoopLock();
  const bool outer = std::exchange(state->parallel, parallel);
  OperatorPtr built = build(state, node);
  state->parallel = outer;
  if (parallel && outer) return built;
  return std::make_unique<LockBoundaryOp>(state, std::move(built), parallel);
}

}  // namespace borealis::executor
