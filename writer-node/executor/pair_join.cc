#include "writer-node/executor/pair_join.h"

#include <algorithm>

#include "writer-node/executor/batched_input.h"
#include "writer-node/executor/operator_input.h"

namespace borealis::executor {
PairJoin::PairJoin(ExecState* state, const planner::JoinNode& node, const planner::PlanNode* right,
                   size_t right_width)
    : state_(state),
      join_(node),
      left_width_(node.left->columns.size()),
      tested_(left_width_ + right_width),
      output_(node.columns.size()) {
  std::vector<bool> tested(tested_.width());
  if (node.condition != nullptr) MarkSlotsRead(state->plan, *node.condition, &tested);
  size_t output_slot = 0;
  output_moves_.reserve(output_.width());
  for (size_t slot = 0; slot < tested.size(); ++slot) {
    const bool shown = output_slot < output_.width() && SourceOf(output_slot) == slot;
    output_slot += shown ? 1 : 0;
    const bool is_right = slot >= left_width_;
    const size_t from = is_right ? slot - left_width_ : slot;
    if ((!shown && !tested[slot]) || LeavesSlotNull(is_right ? right : node.left.get(), from)) {
      continue;
    }
    Move move{static_cast<uint32_t>(slot), static_cast<uint32_t>(from),
              static_cast<uint32_t>(kept_right_slots_.size()), is_right};
    if (is_right) kept_right_slots_.push_back(from);
    if (tested[slot]) condition_moves_.push_back(move);
    move.to = static_cast<uint32_t>(output_slot - 1);
    if (shown) output_moves_.push_back(move);
  }
  if (node.join != planner::JoinKind::kInner && !yields_left_only()) {
    nulls_.resize(std::max(left_width_, right_width));
  }
}

size_t PairJoin::SourceOf(size_t output_slot) const {
  return join_.output ? static_cast<size_t>((*join_.output)[output_slot]) : output_slot;
}

std::optional<PushedFilter> PairJoin::FilterForLeft(const PushedFilter& filter) const {
  const size_t slot = SourceOf(filter.slot);
  const bool keeps_right =
      join_.join == planner::JoinKind::kRight || join_.join == planner::JoinKind::kFull;
  return slot < left_width_ && !keeps_right ? std::optional(filter.At(slot)) : std::nullopt;
}

std::optional<PushedFilter> PairJoin::FilterForRight(const PushedFilter& filter) const {
  const size_t slot = SourceOf(filter.slot);
  const bool keeps_left =
      join_.join != planner::JoinKind::kInner && join_.join != planner::JoinKind::kRight;
  if (slot < left_width_ || keeps_left) return std::nullopt;
  return filter.At(slot - left_width_);
}

void PairJoin::Restart() {
  left_rows_ = {};
  left_position_ = results_taken_ = 0;
  matched_ = false;
  results_.clear();
}

SqlResult<bool> PairJoin::Next(Row* row) {
  if (results_taken_ == results_.size()) {
    SQL_ASSIGN_OR_RETURN(const bool more, Advance(false));
    if (!more) return false;
  }
  const Joined& joined = results_[results_taken_++];
  if (output_moves_.size() < output_.width()) row->clear();
  row->resize(output_.width());
  for (const Move& move : output_moves_) {
    (*row)[move.to] = move.right ? joined.right[narrow_right_ ? move.narrow_from : move.from]
                                 : joined.left[move.from];
  }
  return true;
}

SqlResult<sql::RowBatch> PairJoin::NextBatch() {
  if (results_taken_ == results_.size()) {
    SQL_ASSIGN_OR_RETURN(const bool more, Advance(true));
    if (!more) return sql::RowBatch();
  }
  const size_t count = std::min(results_.size() - results_taken_, output_.rows_max());
  Assemble(output_moves_, std::span(results_).subspan(results_taken_, count), &output_);
  results_taken_ += count;
  return output_.First(count);
}

void PairJoin::Assemble(const std::vector<Move>& moves, std::span<const Joined> rows,
                        sql::BatchBuffer* out) const {
  out->Reserve(rows.size());
  const size_t width = out->width();
  for (const Move& move : moves) {
    const auto side = move.right ? &Joined::right : &Joined::left;
    const size_t from = move.right && narrow_right_ ? move.narrow_from : move.from;
    Datum* to = out->row(0) + move.to;
    for (const Joined& row : rows) {
      to->Alias((row.*side)[from]);
      to += width;
    }
  }
}

SqlResult<bool> PairJoin::Advance(bool many) {
  results_.clear();
  results_taken_ = 0;
  while (results_.empty()) {
    // The pairs of one row may be many, and are then the only work that is done.
    const bool long_step = pairs_.size() >= sql::kBatchRowsMax / 2;
    SQL_RETURN_IF_ERROR(long_step ? state_->CheckCancelNow() : state_->CheckCancel());
    if (left_position_ == left_rows_.size()) {
      left_position_ = 0;
      SQL_ASSIGN_OR_RETURN(left_rows_, NextLeft(many));
      if (left_rows_.empty()) {
        SQL_ASSIGN_OR_RETURN(const bool more, AfterLeft());
        if (!more) return false;
        continue;
      }
    }
    pairs_.clear();
    SQL_ASSIGN_OR_RETURN(const size_t complete,
                         FindPairs(left_position_, many ? sql::kBatchRowsMax : 1, &pairs_));
    state_->read_cost += static_cast<double>(pairs_.size());
    if (!yields_left_only()) {
      if (join_.condition != nullptr) SQL_RETURN_IF_ERROR(KeepPassingPairs(many));
      OnMatches(pairs_);
    }
    SQL_RETURN_IF_ERROR(CollectResults(complete));
  }
  return true;
}

SqlResult<bool> PairJoin::Passes(const JoinPair& pair) {
  const sql::Expr* const condition = state_->ConditionToTest(join_.condition.get());
  if (condition == nullptr) return true;
  SQL_RETURN_IF_ERROR(state_->CheckCancel());
  const Joined joined{left_rows_[pair.left], pair.right};
  Assemble(condition_moves_, {&joined, 1}, &tested_);
  bool passes = false;
  SQL_RETURN_IF_ERROR(sql::EvalPredicate(*condition, state_->eval, tested_.row(0), &passes));
  return passes;
}

SqlStatus PairJoin::KeepPassingPairs(bool many) {
  size_t kept = 0;
  for (size_t i = 0; !many && i < pairs_.size(); ++i) {
    SQL_ASSIGN_OR_RETURN(const bool passes, Passes(pairs_[i]));
    if (passes) pairs_[kept++] = pairs_[i];
  }
  if (many && !condition_) condition_.emplace(FilterOf(state_, join_.condition.get()));
  for (size_t first = 0; many && first < pairs_.size(); first += tested_.rows_max()) {
    const size_t count = std::min(pairs_.size() - first, tested_.rows_max());
    Joined joined[sql::kBatchRowsMax];
    for (size_t i = 0; i < count; ++i) {
      joined[i] = {left_rows_[pairs_[first + i].left], pairs_[first + i].right};
    }
    Assemble(condition_moves_, {joined, count}, &tested_);
    const sql::RowBatch rows = tested_.First(count);
    SQL_ASSIGN_OR_RETURN(const sql::RowBatch passed, condition_->Apply(rows));
    size_t at = 0;
    for (const Datum* row : passed) {
      while (rows[at] != row) ++at;
      pairs_[kept++] = pairs_[first + at++];
    }
  }
  if (pairs_.size() >= sql::kBatchRowsMax / 2) SQL_RETURN_IF_ERROR(state_->CheckCancelNow());
  pairs_.resize(kept);
  return {};
}

void PairJoin::EndLeftRow() {
  const planner::JoinKind kind = join_.join;
  const bool yields =
      kind == planner::JoinKind::kSemi
          ? matched_
          : !matched_ && kind != planner::JoinKind::kInner && kind != planner::JoinKind::kRight;
  if (yields) results_.push_back({left_rows_[left_position_], nulls_.data()});
  matched_ = false;
  ++left_position_;
}

SqlStatus PairJoin::CollectResults(size_t complete) {
  if (join_.join == planner::JoinKind::kInner) {
    results_.resize(pairs_.size());
    Joined* result = results_.data();
    for (const JoinPair& pair : pairs_) *result++ = {left_rows_[pair.left], pair.right};
    left_position_ = complete;
    return {};
  }
  const bool left_only = yields_left_only();
  for (const JoinPair& pair : pairs_) {
    while (left_position_ < pair.left) EndLeftRow();
    if (!left_only) results_.push_back({left_rows_[pair.left], pair.right});
    if (matched_) continue;
    matched_ = !left_only || join_.condition == nullptr;
    if (!matched_) {
      SQL_ASSIGN_OR_RETURN(matched_, Passes(pair));
    }
  }
  while (left_position_ < complete) EndLeftRow();
  if (left_only && matched_) EndLeftRow();
  return {};
}

}  // namespace borealis::executor
