// Window functions. One partition at a time is kept, and spills beyond work_mem.
#include <algorithm>
#include <utility>

#include "writer-node/executor/operators.h"
#include "writer-node/executor/sort.h"
#include "writer-node/executor/window_frame.h"

namespace borealis::executor {
namespace {

using planner::WindowFunction;

bool UsesFrame(const planner::WindowCall& call) {
  return call.function == WindowFunction::kAggregate ||
         call.function == WindowFunction::kFirstValue ||
         call.function == WindowFunction::kLastValue || call.function == WindowFunction::kNthValue;
}

class WindowOp final : public Operator {
 public:
  WindowOp(ExecState* state, const planner::WindowAgg& node)
      : state_(state),
        node_(node),
        child_(Build(state, *node.child)),
        by_partition_(KeysOfSlots(node.partition_slots), TypesOf(node.child->columns)),
        by_order_(node.order, TypesOf(node.child->columns)),
        uses_frame_(std::ranges::any_of(node.calls, UsesFrame)),
        partition_(state),
        reader_(partition_.rows.NewReader()),
        frames_(state, node, &partition_),
        memory_(state) {
    for (const planner::WindowCall& call : node.calls) {
      calls_.push_back({call, partition_.rows.NewReader()});
      if (call.function != WindowFunction::kAggregate) continue;
      calls_.back().aggregator = std::make_unique<FrameAggregator>(state, call.call, &partition_);
    }
  }

  SqlStatus Open() override {
    partition_.rows.Clear();
    partition_.current = 0;
    SQL_RETURN_IF_ERROR(frames_.Open());
    SQL_RETURN_IF_ERROR(child_->Open());
    SQL_ASSIGN_OR_RETURN(have_ahead_, child_->Next(&ahead_));
    return {};
  }

  SqlResult<bool> Next(Row* row) override {
    if (partition_.current == partition_.rows.size()) {
      if (!have_ahead_) return false;
      SQL_RETURN_IF_ERROR(LoadPartition());
    }
    SQL_RETURN_IF_ERROR(state_->CheckCancel());
    if (partition_.current == partition_.peers().end) ++partition_.group;
    SQL_ASSIGN_OR_RETURN(const Row* current, reader_.At(partition_.current));
    if (uses_frame_) {
      SQL_ASSIGN_OR_RETURN(frame_, frames_.Find(*current));
    }
    *row = *current;
    for (RunningCall& call : calls_) {
      SQL_ASSIGN_OR_RETURN(Datum value, Compute(&call, *current));
      row->push_back(std::move(value));
    }
    ++partition_.current;
    return true;
  }

 private:
  struct RunningCall {
    const planner::WindowCall& plan;
    RowStore::Reader reader;
    std::unique_ptr<FrameAggregator> aggregator = nullptr;
    size_t buckets = 0;  // of ntile, once known for the partition
  };

  SqlStatus LoadPartition() {
    partition_.rows.Clear();
    partition_.peer_starts.assign(1, 0);
    partition_.current = partition_.group = 0;
    memory_.ReleaseAll();
    for (bool same_partition = true; same_partition;) {
      Row last = std::exchange(ahead_, {});
      SQL_ASSIGN_OR_RETURN(have_ahead_, child_->Next(&ahead_));
      same_partition = have_ahead_ && by_partition_.Compare(last, ahead_) == 0;
      if (!same_partition || by_order_.Compare(last, ahead_) != 0) {
        partition_.peer_starts.push_back(partition_.rows.size() + 1);
        SQL_RETURN_IF_ERROR(memory_.Charge(sizeof(size_t)));
      }
      SQL_RETURN_IF_ERROR(partition_.rows.Append(std::move(last)));
    }
    frames_.BeginPartition();
    for (RunningCall& call : calls_) {
      call.buckets = 0;
      if (call.aggregator != nullptr) call.aggregator->BeginPartition();
    }
    return {};
  }

  static Datum Count(size_t n) { return Datum::Int(static_cast<int64_t>(n)); }
  static Datum Ratio(size_t part, size_t whole) {
    return Datum::Double(whole == 0 ? 0 : static_cast<double>(part) / static_cast<double>(whole));
  }

  SqlResult<Datum> Compute(RunningCall* call, const Row& current) {
    switch (call->plan.function) {
      case WindowFunction::kAggregate:
        return call->aggregator->Over(frame_,
                                      node_.frame.exclusion != parser::FrameExclusion::kNoOthers);
      case WindowFunction::kRowNumber:
        return Count(partition_.current + 1);
      case WindowFunction::kRank:
        return Count(partition_.peers().begin + 1);
      case WindowFunction::kDenseRank:
        return Count(partition_.group + 1);
      case WindowFunction::kPercentRank:
        return Ratio(partition_.peers().begin, partition_.rows.size() - 1);
      case WindowFunction::kCumeDist:
        return Ratio(partition_.peers().end, partition_.rows.size());
      case WindowFunction::kNtile:
        return Ntile(call, current);
      case WindowFunction::kLag:
      case WindowFunction::kLead:
        return Neighbor(call, current);
      case WindowFunction::kFirstValue:
        return ValueInFrame(call, 0);
      case WindowFunction::kLastValue:
        // For an empty frame this wraps around to a position that it lacks as well.
        return ValueInFrame(call, frame_[0].size() + frame_[1].size() + frame_[2].size() - 1);
      case WindowFunction::kNthValue:
        break;
    }
    SQL_ASSIGN_OR_RETURN(const Datum n, state_->Eval(*call->plan.call.args[1], current));
    if (n.is_null()) return Datum();
    if (n.int_value() <= 0) {
      return SqlStatus("22016", "argument of nth_value must be greater than zero");
    }
    return ValueInFrame(call, static_cast<size_t>(n.int_value() - 1));
  }

  SqlResult<Datum> ValueAt(RunningCall* call, size_t position) {
    SQL_ASSIGN_OR_RETURN(const Row* row, call->reader.At(position));
    return state_->Eval(*call->plan.call.args[0], *row);
  }

  SqlResult<Datum> ValueInFrame(RunningCall* call, size_t index) {
    for (const RowRange& part : frame_) {
      if (index < part.size()) return ValueAt(call, part.begin + index);
      index -= part.size();
    }
    return Datum();
  }

  SqlResult<Datum> Neighbor(RunningCall* call, const Row& current) {
    const std::vector<sql::ExprPtr>& args = call->plan.call.args;
    Datum offset = Datum::Int(1);
    if (args.size() > 1) {
      SQL_ASSIGN_OR_RETURN(offset, state_->Eval(*args[1], current));
      if (offset.is_null()) return Datum();
    }
    const int64_t sign = call->plan.function == WindowFunction::kLag ? -1 : 1;
    const int64_t position = static_cast<int64_t>(partition_.current) + sign * offset.int_value();
    if (position >= 0 && static_cast<size_t>(position) < partition_.rows.size()) {
      return ValueAt(call, static_cast<size_t>(position));
    }
    if (args.size() < 3) return Datum();
    return state_->Eval(*args[2], current);
  }

  // The first rows % buckets buckets have one row more than the others.
  SqlResult<Datum> Ntile(RunningCall* call, const Row& current) {
    if (call->buckets == 0) {
      SQL_ASSIGN_OR_RETURN(const Datum n, state_->Eval(*call->plan.call.args[0], current));
      if (n.is_null()) return Datum();
      if (n.int_value() <= 0) {
        return SqlStatus("22014", "argument of ntile must be greater than zero");
      }
      call->buckets = static_cast<size_t>(n.int_value());
    }
    const size_t small = partition_.rows.size() / call->buckets;
    const size_t large_buckets = partition_.rows.size() % call->buckets;
    const size_t in_large = large_buckets * (small + 1);
    const size_t at = partition_.current;
    return Count(1 + (at < in_large ? at / (small + 1) : large_buckets + (at - in_large) / small));
  }

  ExecState* const state_;
  const planner::WindowAgg& node_;
  OperatorPtr child_;
  const RowLess by_partition_;
  const RowLess by_order_;
  const bool uses_frame_;
  Partition partition_;
  RowStore::Reader reader_;
  FrameFinder frames_;
  MemoryAccount memory_;
  std::vector<RunningCall> calls_;
  FrameRows frame_;
  Row ahead_;  // the first row of the next partition
  bool have_ahead_ = false;
};

}  // namespace

OperatorPtr MakeOperator(ExecState* state, const planner::WindowAgg& node) {
  return std::make_unique<WindowOp>(state, node);
}

}  // namespace borealis::executor
