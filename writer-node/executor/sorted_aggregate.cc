// Groups rows whose groups are adjacent. It has the states of only one group at a time, so groups
// are never deferred and keep their order.
#include <algorithm>
#include <optional>
#include <utility>

#include "writer-node/executor/aggregate_calls.h"
#include "writer-node/executor/batched_input.h"
#include "writer-node/executor/operator_input.h"
#include "writer-node/executor/operators.h"

namespace borealis::executor {
namespace {

class SortedAggregateOp final : public Operator {
 public:
  SortedAggregateOp(ExecState* state, const planner::Aggregate& node)
      : state_(state),
        node_(node),
        input_(state, *node.child),
        memory_(state),
        output_(node.columns.size()) {
    auto columns = sql::BatchProjection::ColumnsOf(node.keys);
    calls_.reserve(node.calls.size());
    for (const planner::AggregateCall& call : node.calls) {
      calls_.emplace_back(state, call, &columns);
    }
    values_.emplace(std::move(columns), &state->eval, PaceOf(state));
    for (const int key : node.sets[0]) {
      const auto slot = static_cast<size_t>(key);
      compared_.push_back({slot, sql::ValueOrder(node.keys[slot]->type)});
    }
  }

  SqlStatus Open() override {
    unprojected_ = unadded_ = {};
    is_first_group_ = true;
    return input_.Open();
  }

  SqlResult<bool> Next(Row* row) override { return NextGroup(false, row); }
  void ExpectRows(size_t rows) override { input_.ExpectRows(std::max(rows, kGroupedRowsExpected)); }

  bool YieldsBatches() const override { return state_->allows_batches(); }
  SqlResult<sql::RowBatch> NextBatch() override {
    output_.Reserve(output_.rows_max());
    size_t count = 0;
    for (size_t bytes = 0; count < output_.rows_max(); ++count) {
      if (bytes >= sql::kBatchBytesMax) {
        output_.ClearFrom(count);
        break;
      }
      SQL_ASSIGN_OR_RETURN(const bool more, NextGroup(true, &group_));
      if (!more) break;
      bytes += sql::BytesOfValues(group_.data(), group_.size());
      std::ranges::move(group_, output_.row(count));
    }
    return output_.First(count);
  }

 private:
  struct ComparedKey {
    size_t slot = 0;
    sql::ValueOrder order;
  };

  // Leaves unadded_ empty only at the end of the input.
  SqlStatus Refill(bool many) {
    if (!unadded_.empty()) return {};
    if (unprojected_.empty()) {
      SQL_ASSIGN_OR_RETURN(unprojected_, many ? input_.Read(true) : input_.Stream());
      if (unprojected_.empty()) return {};
    }
    SQL_ASSIGN_OR_RETURN(unadded_, values_->Apply(&unprojected_));
    return {};
  }

  bool IsInGroup(const Datum* keys, const Datum* values) const {
    for (const ComparedKey& key : compared_) {
      if (!key.order.Same(keys[key.slot], values[key.slot])) return false;
    }
    return true;
  }

  SqlResult<bool> NextGroup(bool many, Row* row) {
    SQL_RETURN_IF_ERROR(Refill(many));
    const bool exists_anyway = std::exchange(is_first_group_, false) && compared_.empty();
    if (unadded_.empty() && !exists_anyway) return false;
    row->resize(node_.keys.size());
    for (size_t i = 0; i < row->size(); ++i)
      (*row)[i] = unadded_.empty() ? Datum() : unadded_[0][i];
    states_.clear();
    memory_.ReleaseAll();
    for (PreparedCall& call : calls_) {
      if (call.sorted != nullptr) call.sorted->Reset();
      states_.emplace_back(call);
    }
    while (!unadded_.empty()) {
      size_t count = 0;
      while (count < unadded_.size() && IsInGroup(row->data(), unadded_[count])) ++count;
      SQL_RETURN_IF_ERROR(AddRows(unadded_.first(count)));
      unadded_ = unadded_.subspan(count);
      if (!unadded_.empty()) break;
      SQL_RETURN_IF_ERROR(Refill(many));
    }
    for (size_t i = 0; i < calls_.size(); ++i) {
      SQL_ASSIGN_OR_RETURN(Datum value, states_[i].Finish(state_, calls_[i], kGroup, *row));
      row->push_back(std::move(value));
    }
    AppendGroupingMasks(node_, node_.sets[0], row);
    return true;
  }

  SqlStatus AddRows(sql::RowBatch rows) {
    static constexpr uint32_t kFirstPosition[sql::kBatchRowsMax] = {};
    SQL_RETURN_IF_ERROR(state_->CheckCancel());
    for (size_t i = 0; i < calls_.size(); ++i) {
      const PreparedCall& call = calls_[i];
      if (call.is_plain()) {
        sql::AggregateState* const state = states_[i].state();
        SQL_RETURN_IF_ERROR(sql::AddToGroups(call.layout, rows, kFirstPosition, &state, 0));
        continue;
      }
      for (const Datum* row : rows) {
        if (call.layout.filter >= 0 && !row[call.layout.filter].is_true()) continue;
        SQL_RETURN_IF_ERROR(state_->CheckCancel());
        SQL_RETURN_IF_ERROR(states_[i].Add(state_, call, row + call.first_value, kGroup, &memory_));
      }
    }
    return {};
  }

  static constexpr size_t kGroupedRowsExpected = 32;
  static constexpr int64_t kGroup = 1;  // the only one that a call's sort ever has

  ExecState* const state_;
  const planner::Aggregate& node_;
  OperatorInput input_;
  std::vector<PreparedCall> calls_;
  std::optional<sql::BatchProjection> values_;  // the keys, then the values of each call
  std::vector<ComparedKey> compared_;
  sql::RowBatch unprojected_, unadded_;
  bool is_first_group_ = true;
  std::vector<CallState> states_;
  MemoryAccount memory_;
  Row group_;
  sql::BatchBuffer output_;
};

}  // namespace

OperatorPtr MakeSortedAggregate(ExecState* state, const planner::Aggregate& node) {
  return std::make_unique<SortedAggregateOp>(state, node);
}

}  // namespace borealis::executor
