#include "writer-node/executor/sort.h"

#include <algorithm>
#include <functional>
#include <iterator>

#include "writer-node/executor/operators.h"
#include "writer-node/executor/sort_prefix.h"
#include "writer-node/executor/sorter.h"

namespace borealis::executor {

namespace {

class SortOp final : public Operator {
 public:
  SortOp(ExecState* state, const planner::Sort& node)
      : state_(state),
        node_(node),
        child_(Build(state, *node.child)),
        sorter_(state, RowLess(node.keys, TypesOf(node.child->columns))) {}

  SqlStatus Open() override {
    SQL_ASSIGN_OR_RETURN(const size_t keep, EvalRowsToKeep(state_, node_));
    sorter_.Reset(keep);
    SQL_RETURN_IF_ERROR(child_->Open());
    SQL_RETURN_IF_ERROR(child_->YieldsBatches() ? AddBatches() : AddRows());
    return sorter_.Sort();
  }

  SqlResult<bool> Next(Row* row) override { return sorter_.Next(row); }
  bool OfferFilter(const PushedFilter& filter) override {
    return node_.limit == nullptr && child_->OfferFilter(filter);
  }

 private:
  SqlStatus AddRows() {
    for (Row row;;) {
      SQL_ASSIGN_OR_RETURN(const bool more, child_->Next(&row));
      if (!more) return {};
      SQL_RETURN_IF_ERROR(sorter_.Add(row));
    }
  }

  SqlStatus AddBatches() {
    for (;;) {
      SQL_ASSIGN_OR_RETURN(const sql::RowBatch rows, child_->NextBatch());
      if (rows.empty()) return {};
      for (const Datum* row : rows) {
        SQL_RETURN_IF_ERROR(state_->CheckCancel());
        SQL_RETURN_IF_ERROR(sorter_.Add({row, node_.child->columns.size()}));
      }
    }
  }

  ExecState* const state_;
  const planner::Sort& node_;
  OperatorPtr child_;
  Sorter sorter_;
};

}  // namespace

OperatorPtr MakeOperator(ExecState* state, const planner::Sort& node) {
  if (node.presorted > 0) return MakeIncrementalSort(state, node);
  return std::make_unique<SortOp>(state, node);
}

SqlResult<size_t> EvalRowsToKeep(ExecState* state, const planner::Sort& node) {
  SQL_ASSIGN_OR_RETURN(const auto limit, EvalCount(state, node.limit, true));
  SQL_ASSIGN_OR_RETURN(const auto offset, EvalCount(state, node.offset, false));
  return limit ? static_cast<size_t>(*limit) + static_cast<size_t>(offset.value_or(0)) : SIZE_MAX;
}

SqlResult<std::optional<int64_t>> EvalCount(ExecState* state, const sql::ExprPtr& expr,
                                            bool limit) {
  if (expr == nullptr) return std::optional<int64_t>();
  SQL_ASSIGN_OR_RETURN(Datum value, state->Eval(*expr));
  if (value.is_null()) return std::optional<int64_t>();
  if (value.int_value() < 0) {
    return limit ? SqlStatus("2201W", "LIMIT must not be negative")
                 : SqlStatus("2201X", "OFFSET must not be negative");
  }
  return std::optional<int64_t>(value.int_value());
}

RowLess::RowLess(const std::vector<planner::SortKey>& keys, const std::vector<sql::Type>& types) {
  for (const planner::SortKey& key : keys) {
    const size_t slot = static_cast<size_t>(key.slot);
    keys_.push_back({slot, sql::ValueOrder(types[slot]), key.descending, key.nulls_first});
  }
}

std::vector<planner::SortKey> KeysOfSlots(const std::vector<int>& slots) {
  std::vector<planner::SortKey> keys;
  keys.reserve(slots.size());
  for (int slot : slots) keys.push_back({slot});
  return keys;
}

std::optional<uint64_t> RowLess::PrefixOf(const Row& row) const {
  if (keys_.empty()) return std::nullopt;
  const Key& key = keys_[0];
  if (row[key.slot].is_null()) return key.nulls_first ? 0 : UINT64_MAX;
  const std::optional<uint64_t> prefix = SortPrefixOf(key.order, row[key.slot]);
  return prefix && key.descending ? ~*prefix : prefix;
}

}  // namespace borealis::executor
