// What all join methods share. A method finds the pairs of rows whose keys match. This class tests
// the join's condition, applies its kind, and assembles the output. Internal to the executor.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "common/sql/batch/batch_eval.h"
#include "writer-node/executor/state.h"

namespace borealis::executor {

struct JoinPair {
  uint32_t left = 0;  // position among the left rows at hand
  uint32_t id = 0;    // of the right row, for the method's own use
  const Datum* right = nullptr;
};

class PairJoin : public Operator {
 public:
  SqlResult<bool> Next(Row* row) final;
  bool YieldsBatches() const final { return state_->allows_batches(); }
  SqlResult<sql::RowBatch> NextBatch() final;

 protected:
  // `right` is null if the right side is a table, of which `right_width` columns exist.
  PairJoin(ExecState* state, const planner::JoinNode& node, const planner::PlanNode* right,
           size_t right_width);

  // Forgets the rows at hand. Open() must call it.
  void Restart();

  // Returns the next left rows, and none at the end. `many` says that the parent reads batches.
  virtual SqlResult<sql::RowBatch> NextLeft(bool many) = 0;
  // Appends the next pairs of the left rows from position `from` on, ordered by left row: about
  // `pairs_max`, and at most kBatchRowsMax. Returns how many left rows have no further pairs.
  // `from` is the last result, or one more if that row needs no further pairs. The right rows must
  // stay valid until the next call of either method.
  virtual SqlResult<size_t> FindPairs(size_t from, size_t pairs_max,
                                      std::vector<JoinPair>* pairs) = 0;
  // Is told of the pairs that passed the condition, except in semi and anti joins.
  virtual void OnMatches(std::span<const JoinPair> /*pairs*/) {}
  // Is called when NextLeft() has returned no rows. Returns false at the end of the join. Otherwise
  // it may have called YieldUnmatchedRight(), and NextLeft() is called again.
  virtual SqlResult<bool> AfterLeft() { return false; }
  void YieldUnmatchedRight(const Datum* right) { results_.push_back({nulls_.data(), right}); }

  bool yields_left_only() const {
    return join_.join == planner::JoinKind::kSemi || join_.join == planner::JoinKind::kAnti;
  }
  // Returns whether the first pair decides about a left row.
  bool needs_one_pair() const { return yields_left_only() && join_.condition == nullptr; }

  // Returns the slots of the right side that the output or the condition reads, ascending.
  const std::vector<size_t>& kept_right_slots() const { return kept_right_slots_; }
  // Says whether the right rows of the next pairs consist of only these slots.
  void set_narrow_right(bool narrow) { narrow_right_ = narrow; }

  // These return the filter for the side that its column comes from, if dropping rows there drops
  // only output rows that the filter rejects, and makes no new ones.
  std::optional<PushedFilter> FilterForLeft(const PushedFilter& filter) const;
  std::optional<PushedFilter> FilterForRight(const PushedFilter& filter) const;

  ExecState* const state_;

 private:
  struct Joined {
    const Datum* left;
    const Datum* right;
  };
  // Copies one value to slot `to`.
  struct Move {
    uint32_t to = 0;
    uint32_t from = 0;
    uint32_t narrow_from = 0;  // of a right value: its position in kept_right_slots_
    bool right = false;
  };

  size_t SourceOf(size_t output_slot) const;
  // Refills results_. Returns false at the end.
  SqlResult<bool> Advance(bool many);
  SqlStatus KeepPassingPairs(bool many);
  SqlResult<bool> Passes(const JoinPair& pair);
  SqlStatus CollectResults(size_t complete);
  void EndLeftRow();
  void Assemble(const std::vector<Move>& moves, std::span<const Joined> rows,
                sql::BatchBuffer* out) const;

  const planner::JoinNode& join_;
  const size_t left_width_;
  std::vector<size_t> kept_right_slots_;
  std::vector<Move> output_moves_, condition_moves_;
  Row nulls_;  // stands for the absent side of an outer join
  bool narrow_right_ = false;

  sql::RowBatch left_rows_;
  size_t left_position_ = 0;  // the rows before it are done
  bool matched_ = false;      // the row at it
  std::vector<JoinPair> pairs_;
  std::vector<Joined> results_;
  size_t results_taken_ = 0;

  sql::BatchBuffer tested_;  // left and right side by side, as the condition reads them
  std::optional<sql::BatchFilter> condition_;
  sql::BatchBuffer output_;
};

}  // namespace borealis::executor
