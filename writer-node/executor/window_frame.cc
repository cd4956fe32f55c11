#include "writer-node/executor/window_frame.h"

#include <algorithm>
#include <string>

namespace borealis::executor {
namespace {

// Frames up to this size are summed anew, which also rounds floats as PostgreSQL does.
constexpr size_t kRecomputedRowsMax = 32;

// Returns base - distance or base + distance, within [0, limit].
size_t Shift(size_t base, int64_t distance, bool back, size_t limit) {
  const auto steps = static_cast<size_t>(distance);
  return back ? base - std::min(base, steps) : base + std::min(limit - base, steps);
}

}  // namespace

FrameFinder::FrameFinder(ExecState* state, const planner::WindowAgg& node,
                         const Partition* partition)
    : state_(state),
      node_(node),
      partition_(*partition),
      start_{node.frame.start, false, partition->rows.NewReader()},
      end_{node.frame.end, true, partition->rows.NewReader()} {}

SqlStatus FrameFinder::Open() {
  for (Edge* edge : {&start_, &end_}) {
    if (edge->plan.offset == nullptr) continue;
    const std::string name = edge->is_end ? "frame ending offset" : "frame starting offset";
    SQL_ASSIGN_OR_RETURN(edge->offset, state_->Eval(*edge->plan.offset));
    if (edge->offset.is_null()) return {"22004", name + " must not be null"};
    if (edge->plan.invalid == nullptr && edge->offset.int_value() < 0) {
      return {"22013", name + " must not be negative"};
    }
  }
  return {};
}

SqlResult<size_t> FrameFinder::LocateByValue(Edge* edge, const Row& current) {
  const sql::Expr& key = *node_.frame.range_key;
  Row operands(2, edge->offset);
  SQL_ASSIGN_OR_RETURN(operands[0], state_->Eval(key, current));
  if (operands[0].is_null()) {
    return edge->position = edge->is_end ? partition_.peers().end : partition_.peers().begin;
  }
  SQL_ASSIGN_OR_RETURN(const bool invalid, state_->Passes(edge->plan.invalid, operands));
  if (invalid) return SqlStatus("22013", "invalid preceding or following size in window function");
  SQL_ASSIGN_OR_RETURN(const Datum bound, state_->Eval(*edge->plan.bound, operands));
  const planner::SortKey& order = node_.order[0];
  for (; edge->position < partition_.rows.size(); ++edge->position) {
    SQL_RETURN_IF_ERROR(state_->CheckCancel());
    SQL_ASSIGN_OR_RETURN(const Row* row, edge->reader.At(edge->position));
    SQL_ASSIGN_OR_RETURN(const Datum value, state_->Eval(key, *row));
    const int side =
        sql::CompareForSort(key.type, value, bound, order.descending, order.nulls_first);
    if (side > 0 || (side == 0 && !edge->is_end)) break;
  }
  return edge->position;
}

SqlResult<size_t> FrameFinder::Locate(Edge* edge, const Row& current) {
  using Kind = parser::FrameBoundKind;
  const Kind kind = edge->plan.kind;
  if (kind == Kind::kUnboundedPreceding) return size_t{0};
  if (kind == Kind::kUnboundedFollowing) return partition_.rows.size();
  if (edge->plan.bound != nullptr) return LocateByValue(edge, current);
  const int64_t distance = kind == Kind::kCurrentRow ? 0 : edge->offset.int_value();
  const bool back = kind == Kind::kPreceding;
  const size_t past = edge->is_end ? 1 : 0;
  if (node_.frame.mode == parser::FrameMode::kRows) {
    return Shift(partition_.current + past, distance, back, partition_.rows.size());
  }
  const std::vector<size_t>& starts = partition_.peer_starts;
  return starts[Shift(partition_.group + past, distance, back, starts.size() - 1)];
}

SqlResult<FrameRows> FrameFinder::Find(const Row& current) {
  SQL_ASSIGN_OR_RETURN(const size_t begin, Locate(&start_, current));
  SQL_ASSIGN_OR_RETURN(size_t end, Locate(&end_, current));
  end = std::max(begin, end);
  const parser::FrameExclusion exclusion = node_.frame.exclusion;
  FrameRows frame = {RowRange{begin, end}};
  if (exclusion == parser::FrameExclusion::kNoOthers) return frame;
  const auto within = [&](RowRange range) {
    return RowRange{std::clamp(range.begin, begin, end), std::clamp(range.end, begin, end)};
  };
  const RowRange self = within({partition_.current, partition_.current + 1});
  const RowRange gap =
      exclusion == parser::FrameExclusion::kCurrentRow ? self : within(partition_.peers());
  frame[0].end = gap.begin;
  if (exclusion == parser::FrameExclusion::kTies) frame[1] = self;
  frame[2] = {gap.end, end};
  return frame;
}

FrameAggregator::FrameAggregator(ExecState* state, const planner::AggregateCall& call,
                                 const Partition* partition)
    : state_(state),
      call_(call),
      factory_(state, call),
      reader_(partition->rows.NewReader()),
      memory_(state) {}

void FrameAggregator::BeginPartition() {
  tail_ = nullptr;
  last_result_.reset();
}

SqlStatus FrameAggregator::AddRows(RowRange range, sql::AggregateState* state) {
  for (size_t i = range.begin; i < range.end; ++i) {
    SQL_RETURN_IF_ERROR(state_->CheckCancel());
    SQL_ASSIGN_OR_RETURN(const Row* row, reader_.At(i));
    SQL_ASSIGN_OR_RETURN(const bool passes, state_->Passes(call_.filter, *row));
    if (!passes) continue;
    SQL_RETURN_IF_ERROR(state_->EvalAll(call_.args, row->data(), &args_));
    SQL_RETURN_IF_ERROR(state->Add(args_.data()));
  }
  return {};
}

// Building the suffixes of n rows takes n steps, and serves until the start has passed all n.
SqlStatus FrameAggregator::Restart(RowRange frame) {
  const sql::Aggregate& aggregate = *call_.aggregate;
  const bool slides = tail_ != nullptr && frame.size() > kRecomputedRowsMax &&
                      aggregate.mergeable && !aggregate.shows_order;
  memory_.ReleaseAll();
  suffixes_.clear();
  tail_ = factory_.Make();
  tail_bytes_ = 0;
  tail_rows_.begin = tail_rows_.end = slides ? frame.end : frame.begin;
  for (size_t i = tail_rows_.begin; i > frame.begin; --i) {
    std::unique_ptr<sql::AggregateState> suffix = factory_.Make();
    SQL_RETURN_IF_ERROR(AddRows({i - 1, i}, suffix.get()));
    if (!suffixes_.empty()) SQL_RETURN_IF_ERROR(suffix->Merge(*suffixes_.back()));
    SQL_RETURN_IF_ERROR(memory_.Charge(suffix->memory_bytes()));
    suffixes_.push_back(std::move(suffix));
  }
  return {};
}

SqlResult<Datum> FrameAggregator::Over(const FrameRows& parts, bool excludes) {
  if (excludes) {
    const std::unique_ptr<sql::AggregateState> state = factory_.Make();
    for (const RowRange& part : parts) SQL_RETURN_IF_ERROR(AddRows(part, state.get()));
    return state->Finish();
  }
  const RowRange frame = parts[0];
  if (last_result_ && frame.begin == last_frame_.begin && frame.end == last_frame_.end) {
    return *last_result_;
  }
  if (tail_ == nullptr || frame.begin > tail_rows_.begin) SQL_RETURN_IF_ERROR(Restart(frame));
  SQL_RETURN_IF_ERROR(AddRows({tail_rows_.end, frame.end}, tail_.get()));
  tail_rows_.end = frame.end;
  if (call_.aggregate->keeps_values && tail_->memory_bytes() > tail_bytes_) {
    SQL_RETURN_IF_ERROR(memory_.Charge(tail_->memory_bytes() - tail_bytes_));
    tail_bytes_ = tail_->memory_bytes();
  }
  std::unique_ptr<sql::AggregateState> both;
  if (frame.begin < tail_rows_.begin) {
    both = factory_.Make();
    SQL_RETURN_IF_ERROR(both->Merge(*suffixes_[tail_rows_.begin - frame.begin - 1]));
    SQL_RETURN_IF_ERROR(both->Merge(*tail_));
  }
  SQL_ASSIGN_OR_RETURN(last_result_, (both != nullptr ? both : tail_)->Finish());
  last_frame_ = frame;
  return *last_result_;
}

}  // namespace borealis::executor
