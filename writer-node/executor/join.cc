// Joins by nested loop.
#include <algorithm>
#include <utility>

#include "writer-node/executor/operator_input.h"
#include "writer-node/executor/operators.h"
#include "writer-node/executor/pair_join.h"

namespace borealis::executor {

namespace {

class NestedLoopOp final : public PairJoin {
 public:
  NestedLoopOp(ExecState* state, const planner::NestedLoop& node)
      : PairJoin(state, node, node.right.get(), node.right->columns.size()),
        node_(node),
        left_(state, *node.left),
        right_(state, BuildRightSide(state, node, needs_one_pair())) {
    if (needs_one_pair()) right_.source().ExpectRows(1);
  }

  SqlStatus Open() override {
    Restart();
    keeping_ = Keeping::kUndecided;
    return left_.Open();
  }

  void ExpectRows(size_t rows) override { left_.source().ExpectRows(rows); }
  bool OfferFilter(const PushedFilter& filter) override {
    const auto left = FilterForLeft(filter);
    return left && left_.source().OfferFilter(*left);
  }

 private:
  // A right side that is small, and the same for all left rows, is read once. The pairs of many
  // left rows then share a batch.
  enum class Keeping : uint8_t { kUndecided, kKept, kNot };
  static constexpr size_t kKeptBytesMax = 32u << 10;
  static constexpr size_t kNoRow = SIZE_MAX;

  SqlResult<sql::RowBatch> NextLeft(bool many) override {
    current_ = kNoRow;
    SQL_ASSIGN_OR_RETURN(left_rows_, left_.Read(many));
    const bool reads_all = many && !yields_left_only() && node_.bindings.empty();
    if (keeping_ == Keeping::kUndecided && reads_all && left_rows_.size() > 1) {
      SQL_RETURN_IF_ERROR(KeepRight());
    }
    set_narrow_right(keeping_ == Keeping::kKept);
    return left_rows_;
  }

  SqlStatus KeepRight() {
    keeping_ = Keeping::kNot;
    kept_.clear();
    kept_rows_ = 0;
    SQL_RETURN_IF_ERROR(right_.Open());
    for (size_t bytes = 0;;) {
      SQL_ASSIGN_OR_RETURN(const sql::RowBatch rows, right_.Read(true));
      if (rows.empty()) break;
      for (const Datum* row : rows) {
        for (const size_t slot : kept_right_slots()) {
          bytes += kept_.emplace_back(row[slot]).memory_bytes();
        }
        if (++kept_rows_ + bytes <= kKeptBytesMax) continue;
        kept_.clear();
        return {};
      }
    }
    keeping_ = Keeping::kKept;
    return {};
  }

  size_t FindKeptPairs(size_t from, size_t pairs_max, std::vector<JoinPair>* pairs) {
    const size_t width = kept_right_slots().size();
    for (size_t left = from; left < left_rows_.size(); ++left) {
      if (std::exchange(current_, left) != left) kept_position_ = 0;
      for (; kept_position_ < kept_rows_; ++kept_position_) {
        if (pairs->size() == pairs_max) return left;
        pairs->push_back({static_cast<uint32_t>(left), 0, kept_.data() + kept_position_ * width});
      }
    }
    return left_rows_.size();
  }

  SqlResult<size_t> FindPairs(size_t from, size_t pairs_max,
                              std::vector<JoinPair>* pairs) override {
    if (keeping_ == Keeping::kKept) return FindKeptPairs(from, pairs_max, pairs);
    if (std::exchange(current_, from) != from) {
      SQL_RETURN_IF_ERROR(state_->Bind(node_.bindings, left_rows_[from]));
      SQL_RETURN_IF_ERROR(right_.Open());
    }
    SQL_ASSIGN_OR_RETURN(const sql::RowBatch rows,
                         right_.Read(pairs_max > 1 && !yields_left_only()));
    for (const Datum* row : rows) pairs->push_back({static_cast<uint32_t>(from), 0, row});
    return rows.empty() ? from + 1 : from;
  }

  const planner::NestedLoop& node_;
  OperatorInput left_;
  OperatorInput right_;
  sql::RowBatch left_rows_;
  size_t current_ = kNoRow;  // the left row that the right side was opened for
  Keeping keeping_ = Keeping::kUndecided;
  std::vector<Datum> kept_;
  size_t kept_rows_ = 0, kept_position_ = 0;
};

}  // namespace

OperatorPtr MakeOperator(ExecState* state, const planner::NestedLoop& node) {
  return std::make_unique<NestedLoopOp>(state, node);
}

}  // namespace borealis::executor
