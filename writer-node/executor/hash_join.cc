// Joins by a hash table of the right side. If that outgrows its memory, both sides are split by
// their keys' hash, and each pair of parts is joined on its own.
#include <algorithm>
#include <numeric>
#include <utility>

#include "common/sql/batch/batch_eval.h"
#include "writer-node/executor/batched_input.h"
#include "writer-node/executor/operators.h"

namespace borealis::executor {
namespace {

// Returns the slots of a node's rows that may be other than NULL.
std::vector<size_t> FilledSlots(const planner::PlanNode& node) {
  std::vector<size_t> slots(node.columns.size());
  std::iota(slots.begin(), slots.end(), 0);
  if (node.kind == planner::NodeKind::kTableScan) {
    const std::vector<bool>& needed = static_cast<const planner::TableScan&>(node).needed;
    std::erase_if(slots, [&](size_t slot) { return slot < needed.size() && !needed[slot]; });
  }
  return slots;
}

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
        left_slots_(FilledSlots(*node.left)),
        right_slots_(FilledSlots(*node.right)),
        left_width_(node.left->columns.size()),
        left_keys_(sql::BatchProjection::ColumnsOf(node.left_keys), &state->eval, PaceOf(state)),
        table_(node.key_types),
        rows_(node.right->columns.size()),
        memory_(state),
        output_(left_width_ + node.right->columns.size()) {}

  SqlStatus Open() override {
    BeginBatch();
    SQL_RETURN_IF_ERROR(left_.Open(left_source_.get()));
    if (params_.Changed(*state_, node_.right_params) || std::exchange(was_split_, false)) {
      SQL_RETURN_IF_ERROR(right_.Open(right_source_.get()));
      return LoadRight();
    }
    if (KeepsUnmatchedRight()) matched_rows_.assign(rows_.size(), false);
    return {};
  }

  SqlResult<bool> Next(Row* row) override {
    SQL_ASSIGN_OR_RETURN(const sql::RowBatch rows, Produce(false));
    if (rows.empty()) return false;
    row->assign(rows[0], rows[0] + node_.columns.size());
    return true;
  }

  bool YieldsBatches() const override { return state_->allows_batches(); }
  SqlResult<sql::RowBatch> NextBatch() override { return Produce(true); }

 private:
  static constexpr uint32_t kNoRow = UINT32_MAX;
  // The first and last of the right rows with one key.
  struct Chain {
    uint32_t first = 0;
    uint32_t last = 0;
  };

  bool KeepsUnmatchedRight() const {
    return node_.join == Kind::kRight || node_.join == Kind::kFull;
  }
  bool KeepsUnmatchedLeft() const {
    return node_.join == Kind::kAnti || node_.join == Kind::kLeft || node_.join == Kind::kFull;
  }
  bool YieldsLeftOnly() const { return node_.join == Kind::kSemi || node_.join == Kind::kAnti; }

  void BeginBatch() {
    left_done_ = matched_ = false;
    unprobed_ = probed_ = {};
    position_ = unmatched_ = 0;
  }

  void ClearTable() {
    memory_.ReleaseAll();
    ClearKeys(&table_);
    ClearRows(&rows_);
    chains_.clear();
    next_rows_.clear();
    matched_rows_.clear();
  }

  SqlStatus LoadRight() {
    ClearTable();
    const bool may_split = !node_.keeps_order && !node_.key_types.empty();
    for (Row row;;) {
      SQL_ASSIGN_OR_RETURN(const bool more, right_.Next(&row));
      if (!more) return {};
      SQL_RETURN_IF_ERROR(state_->EvalAll(node_.right_keys, row.data(), &key_));
      if (HasNull(key_) ? !KeepsUnmatchedRight() : !ChainNewRow()) continue;
      SQL_RETURN_IF_ERROR(memory_.Charge(MemoryOf(row) + MemoryOf(key_) + 2 * kHashEntryBytes));
      std::copy_n(row.begin(), node_.right->columns.size(), rows_.Add());
      next_rows_.push_back(kNoRow);
      matched_rows_.push_back(false);
      if (may_split && table_.size() > 1 && right_.IsFull(memory_.bytes())) return SplitBoth();
    }
  }

  // Enters the next right row under key_. Returns false if the join has no use for it.
  bool ChainNewRow() {
    const auto row = static_cast<uint32_t>(rows_.size());
    const sql::KeyTable::Hash hash = table_.HashOf(key_.data());
    const uint32_t known = table_.Find(key_.data(), hash);
    if (known == sql::KeyTable::kAbsent) {
      table_.Add(key_.data(), hash);
      chains_.push_back({row, row});
      return true;
    }
    if (node_.condition == nullptr && YieldsLeftOnly()) return false;
    next_rows_[std::exchange(chains_[known].last, row)] = row;
    return true;
  }

  SqlStatus Defer(const std::vector<sql::ExprPtr>& keys, std::span<const Datum> row,
                  BatchedInput* side) {
    SQL_RETURN_IF_ERROR(state_->CheckCancel());
    SQL_RETURN_IF_ERROR(state_->EvalAll(keys, row.data(), &key_));
    return side->Defer(table_.HashOf(key_.data()).partition_bits(), row);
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
    for (size_t i = 0; i < rows_.size(); ++i) {
      SQL_RETURN_IF_ERROR(
          Defer(node_.right_keys, {rows_[i], node_.right->columns.size()}, &right_));
    }
    ClearTable();
    SQL_RETURN_IF_ERROR(DeferRest(node_.right_keys, &right_));
    return DeferRest(node_.left_keys, &left_);
  }

  // Returns the next rows, or only one. They borrow from one batch of left rows.
  SqlResult<sql::RowBatch> Produce(bool many) {
    for (;;) {
      SQL_RETURN_IF_ERROR(many && position_ < probed_.size() ? state_->CheckCancelNow()
                                                             : state_->CheckCancel());
      if (position_ == probed_.size() && !left_done_) SQL_RETURN_IF_ERROR(Probe(many));
      const size_t expected = left_done_ ? rows_.size() : probed_.size();
      const size_t rows_max =
          many ? std::min(std::max<size_t>(expected, 16), output_.rows_max()) : 1;
      output_.Reserve(rows_max);
      SQL_ASSIGN_OR_RETURN(const size_t count,
                           left_done_ ? YieldUnmatchedRight(rows_max) : YieldMatches(rows_max));
      if (count > 0) return output_.First(count);
      if (!left_done_) continue;
      if (!right_.NextBatch() || !left_.NextBatch()) return sql::RowBatch();
      BeginBatch();
      SQL_RETURN_IF_ERROR(LoadRight());
    }
  }

  // Reads further left rows, and finds the first candidate of each.
  SqlStatus Probe(bool many) {
    if (unprobed_.empty()) {
      SQL_ASSIGN_OR_RETURN(unprobed_, many ? left_.NextRows() : left_.NextRow());
      left_done_ = unprobed_.empty();
    }
    const sql::RowBatch rows = unprobed_;
    SQL_ASSIGN_OR_RETURN(const sql::RowBatch keys, left_keys_.Apply(&unprobed_));
    probed_ = rows.first(keys.size());
    position_ = 0;
    candidates_.resize(keys.size());
    hashes_.resize(keys.size());
    // No key of the table has a NULL, so one that has finds nothing.
    table_.FindAll(keys, hashes_.data(), candidates_.data());
    for (uint32_t& found : candidates_) {
      found = found == sql::KeyTable::kAbsent ? kNoRow : chains_[found].first;
    }
    return {};
  }

  // A null side is filled with NULLs.
  void Combine(const Datum* left, const Datum* right, Datum* out) const {
    const Datum null;
    for (const size_t slot : left_slots_) out[slot].Alias(left != nullptr ? left[slot] : null);
    out += left_width_;
    for (const size_t slot : right_slots_) out[slot].Alias(right != nullptr ? right[slot] : null);
  }

  // Writes the next results of the probed rows to output_, and returns their number.
  SqlResult<size_t> YieldMatches(size_t rows_max) {
    const bool left_only = YieldsLeftOnly(), marks = KeepsUnmatchedRight();
    const bool keeps_left = KeepsUnmatchedLeft();
    size_t count = 0;
    while (count < rows_max && position_ < probed_.size()) {
      const Datum* const left = probed_[position_];
      uint32_t& candidate = candidates_[position_];
      if (candidate != kNoRow) {
        const uint32_t right = std::exchange(candidate, next_rows_[candidate]);
        Combine(left, rows_[right], output_.row(count));
        if (node_.condition != nullptr) {
          bool passes = false;
          SQL_RETURN_IF_ERROR(state_->CheckCancel());
          SQL_RETURN_IF_ERROR(
              sql::EvalPredicate(*node_.condition, state_->eval, output_.row(count), &passes));
          if (!passes) continue;
        }
        matched_ = true;
        if (marks) matched_rows_[right] = true;
        if (node_.join != Kind::kAnti) ++count;
        if (!left_only && candidate != kNoRow) continue;
      } else if (!matched_ && keeps_left) {
        Combine(left, nullptr, output_.row(count++));
      }
      ++position_;
      matched_ = false;
    }
    return count;
  }

  SqlResult<size_t> YieldUnmatchedRight(size_t rows_max) {
    size_t count = 0;
    for (; KeepsUnmatchedRight() && count < rows_max && unmatched_ < rows_.size(); ++unmatched_) {
      SQL_RETURN_IF_ERROR(state_->CheckCancel());
      if (!matched_rows_[unmatched_]) Combine(nullptr, rows_[unmatched_], output_.row(count++));
    }
    return count;
  }

  ExecState* const state_;
  const planner::HashJoin& node_;
  OperatorPtr left_source_;
  OperatorPtr right_source_;
  BatchedInput left_;
  BatchedInput right_;
  const std::vector<size_t> left_slots_, right_slots_;
  const size_t left_width_;
  sql::BatchProjection left_keys_;

  // The right side.
  sql::KeyTable table_;
  std::vector<Chain> chains_;  // for each key
  sql::RowArena rows_;
  std::vector<uint32_t> next_rows_;  // for each row, the next with its key
  std::vector<bool> matched_rows_;
  MemoryAccount memory_;
  ChangeDetector params_;
  bool was_split_ = false;  // so the table is not the whole right side
  Row key_;

  // The left rows at hand.
  sql::RowBatch unprobed_, probed_;
  std::vector<sql::KeyTable::Hash> hashes_;  // of the probed rows
  std::vector<uint32_t> candidates_;         // for each probed row, the next right row to try
  size_t position_ = 0;                      // in probed_
  bool matched_ = false;                     // the row there
  bool left_done_ = false;
  size_t unmatched_ = 0;  // the next right row to look at after that
  sql::BatchBuffer output_;
};

}  // namespace

OperatorPtr MakeOperator(ExecState* state, const planner::HashJoin& node) {
  return std::make_unique<HashJoinOp>(state, node);
}

}  // namespace borealis::executor
