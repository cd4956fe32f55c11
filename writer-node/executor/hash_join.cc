// Joins by a hash table of the right side. If that outgrows its memory, both sides are split by
// their keys' hash, and each pair of parts is joined on its own.
#include <algorithm>
#include <utility>

#include "writer-node/executor/batched_input.h"
#include "writer-node/executor/give_way.h"
#include "writer-node/executor/operators.h"

namespace borealis::executor {
namespace {

class HashJoinOp final : public Operator {
  using Kind = planner::JoinKind;

 public:
  HashJoinOp(ExecState* state, const planner::HashJoin& node)
      : state_(state),
        node_(node),
        left_source_(Build(state, *node.left)),
        right_source_(Build(state, *node.right)),
        left_(state),
        right_(state),
        hash_(node.key_types),
        table_(MakeRowMap<std::vector<size_t>>(node.key_types)),
        memory_(state) {}

  SqlStatus Open() override {
    BeginBatch();
    SQL_RETURN_IF_ERROR(left_.Open(left_source_.get()));
    if (params_.Changed(*state_, node_.right_params) || std::exchange(was_split_, false)) {
      SQL_RETURN_IF_ERROR(right_.Open(right_source_.get()));
      return LoadRight();
    }
    if (KeepsUnmatchedRight()) {
      for (Entry& entry : rows_) entry.matched = false;
    }
    return {};
  }

  SqlResult<bool> Next(Row* row) override {
    for (;;) {
      SQL_ASSIGN_OR_RETURN(const bool more, NextOfBatch(row));
      if (more) return true;
      if (!right_.NextBatch() || !left_.NextBatch()) return false;
      BeginBatch();
      SQL_RETURN_IF_ERROR(LoadRight());
    }
  }

 private:
  struct Entry {
    Row row;
    bool matched = false;
  };

  bool KeepsUnmatchedRight() const {
    return node_.join == Kind::kRight || node_.join == Kind::kFull;
  }
  bool YieldsLeftOnly() const { return node_.join == Kind::kSemi || node_.join == Kind::kAnti; }

  void BeginBatch() {
    have_left_ = left_done_ = false;
    unmatched_ = 0;
  }

  void ClearTable() {
    memory_.ReleaseAll();
    ClearInSlices(&table_);
    ClearInSlices(&rows_);
  }

  SqlStatus LoadRight() {
    ClearTable();
    const bool one_decides = node_.condition == nullptr && YieldsLeftOnly();
    const bool may_split = !node_.keeps_order && !node_.key_types.empty();
    for (Row row;;) {
      SQL_ASSIGN_OR_RETURN(const bool more, right_.Next(&row));
      if (!more) return {};
      SQL_RETURN_IF_ERROR(state_->EvalAll(node_.right_keys, row.data(), &key_));
      if (!HasNull(key_)) {
        std::vector<size_t>& equal = table_[key_];
        if (one_decides && !equal.empty()) continue;
        equal.push_back(rows_.size());
      } else if (!KeepsUnmatchedRight()) {
        continue;
      }
      rows_.push_back({row, false});
      SQL_RETURN_IF_ERROR(memory_.Charge(MemoryOf(row) + MemoryOf(key_) + 2 * kHashEntryBytes));
      if (may_split && table_.size() > 1 && right_.IsFull(memory_.bytes())) return SplitBoth();
    }
  }

  SqlStatus Defer(const std::vector<sql::ExprPtr>& keys, Row row, BatchedInput* side) {
    SQL_RETURN_IF_ERROR(state_->CheckCancel());
    SQL_RETURN_IF_ERROR(state_->EvalAll(keys, row.data(), &key_));
    return side->Defer(hash_(key_), std::move(row));
  }

  SqlStatus DeferRest(const std::vector<sql::ExprPtr>& keys, BatchedInput* side) {
    side->Split();
    for (Row row;;) {
      SQL_ASSIGN_OR_RETURN(const bool more, side->Next(&row));
      if (!more) return {};
      SQL_RETURN_IF_ERROR(Defer(keys, row, side));
    }
  }

  // Leaves nothing to join in this batch.
  SqlStatus SplitBoth() {
    was_split_ = left_done_ = true;
    for (Entry& entry : rows_) {
      SQL_RETURN_IF_ERROR(Defer(node_.right_keys, std::move(entry.row), &right_));
    }
    ClearTable();
    SQL_RETURN_IF_ERROR(DeferRest(node_.right_keys, &right_));
    return DeferRest(node_.left_keys, &left_);
  }

  SqlResult<bool> NextOfBatch(Row* row) {
    while (!left_done_) {
      if (!have_left_) {
        SQL_ASSIGN_OR_RETURN(have_left_, left_.Next(&left_row_));
        left_done_ = !have_left_;
        if (left_done_) break;
        SQL_RETURN_IF_ERROR(StartLeft());
      }
      SQL_ASSIGN_OR_RETURN(const bool given, NextOfLeft(row));
      if (given) return true;
    }
    return NextUnmatchedRight(row);
  }

  SqlStatus StartLeft() {
    matched_ = false;
    position_ = 0;
    SQL_RETURN_IF_ERROR(state_->EvalAll(node_.left_keys, left_row_.data(), &key_));
    const auto found = HasNull(key_) ? table_.end() : table_.find(key_);
    candidates_ = found == table_.end() ? nullptr : &found->second;
    return {};
  }

  // Yields the next row for the current left row; false if there is none.
  SqlResult<bool> NextOfLeft(Row* row) {
    while (candidates_ != nullptr && position_ < candidates_->size()) {
      SQL_RETURN_IF_ERROR(state_->CheckCancel());
      Entry& entry = rows_[(*candidates_)[position_++]];
      *row = left_row_;
      row->insert(row->end(), entry.row.begin(), entry.row.end());
      SQL_ASSIGN_OR_RETURN(const bool passes, state_->Passes(node_.condition, *row));
      if (!passes) continue;
      matched_ = entry.matched = true;
      if (YieldsLeftOnly()) break;
      return true;
    }
    have_left_ = false;
    const bool keeps_unmatched =
        node_.join == Kind::kAnti || node_.join == Kind::kLeft || node_.join == Kind::kFull;
    if (matched_ ? node_.join != Kind::kSemi : !keeps_unmatched) return false;
    *row = left_row_;
    row->resize(node_.columns.size());
    return true;
  }

  SqlResult<bool> NextUnmatchedRight(Row* row) {
    while (KeepsUnmatchedRight() && unmatched_ < rows_.size()) {
      SQL_RETURN_IF_ERROR(state_->CheckCancel());
      const Entry& entry = rows_[unmatched_++];
      if (entry.matched) continue;
      row->assign(node_.left->columns.size(), Datum());
      row->insert(row->end(), entry.row.begin(), entry.row.end());
      return true;
    }
    return false;
  }

  ExecState* const state_;
  const planner::HashJoin& node_;
  OperatorPtr left_source_;
  OperatorPtr right_source_;
  BatchedInput left_;
  BatchedInput right_;
  const RowHash hash_;
  RowMap<std::vector<size_t>> table_;  // positions in rows_
  std::vector<Entry> rows_;
  MemoryAccount memory_;
  ChangeDetector params_;
  bool was_split_ = false;  // so the table is not the whole right side
  bool have_left_ = false, left_done_ = false, matched_ = false;
  Row left_row_, key_;
  const std::vector<size_t>* candidates_ = nullptr;
  size_t position_ = 0;
  size_t unmatched_ = 0;
};

}  // namespace

OperatorPtr MakeOperator(ExecState* state, const planner::HashJoin& node) {
  return std::make_unique<HashJoinOp>(state, node);
}

}  // namespace borealis::executor
