// Keeps the rows of a loop's right side, for left rows that give it the same parameters.
#include <utility>

#include "writer-node/executor/operators.h"
#include "writer-node/executor/subplan_cache.h"

namespace borealis::executor {
namespace {

bool ReducesRows(const planner::PlanNode& node) {
  using enum planner::NodeKind;
  if (node.kind == kFilter || node.kind == kProject) {
    return ReducesRows(*static_cast<const planner::UnaryNode&>(node).child);
  }
  return node.kind == kAggregate || node.kind == kLimit || node.kind == kFallback;
}

// A result is cached as a record of records, once the parent has read all of it.
class MemoizeOp final : public Operator {
 public:
  MemoizeOp(ExecState* state, const planner::NestedLoop& loop, bool first_only)
      : source_(Build(state, *loop.right)), cache_(state, loop.bindings), first_only_(first_only) {}

  SqlStatus Open() override {
    cached_ = cache_.Find();
    position_ = bytes_ = 0;
    read_.clear();
    return cached_ != nullptr ? SqlStatus() : source_->Open();
  }

  SqlResult<bool> Next(Row* row) override {
    if (cached_ != nullptr) {
      const Row& rows = cached_->record_value().fields;
      if (position_ == rows.size()) return false;
      *row = rows[position_++].record_value().fields;
      return true;
    }
    SQL_ASSIGN_OR_RETURN(const bool more, source_->Next(row));
    if (more) bytes_ += MemoryOf(*row);
    if (bytes_ > kResultBytesMax) return more;
    if (more) read_.push_back(Datum::Record(nullptr, *row));
    if (!more || first_only_)
      SQL_RETURN_IF_ERROR(cache_.Add(Datum::Record(nullptr, std::exchange(read_, {}))));
    return more;
  }

  void ExpectRows(size_t rows) override { source_->ExpectRows(rows); }

 private:
  static constexpr size_t kResultBytesMax = 16u << 10;

  const OperatorPtr source_;
  SubplanCache cache_;
  const bool first_only_;
  const Datum* cached_ = nullptr;
  size_t position_ = 0;  // in that
  Row read_;             // the rows of this opening, if there is none
  size_t bytes_ = 0;
};

}  // namespace

OperatorPtr BuildRightSide(ExecState* state, const planner::NestedLoop& loop, bool first_only) {
  if (loop.bindings.empty() || !ReducesRows(*loop.right)) return Build(state, *loop.right);
  return std::make_unique<MemoizeOp>(state, loop, first_only);
}

}  // namespace borealis::executor
