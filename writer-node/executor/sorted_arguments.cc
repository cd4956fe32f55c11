#include "writer-node/executor/sorted_arguments.h"

#include <utility>

namespace borealis::executor {
namespace {

// Duplicates become neighbours, because a distinct call also sorts by all of its values.
RowLess ArgumentOrder(const planner::AggregateCall& call, std::vector<sql::Type> types) {
  const int values = static_cast<int>(types.size());
  std::vector<planner::SortKey> keys = KeysOfSlots({values});
  keys.insert(keys.end(), call.order_keys.begin(), call.order_keys.end());
  for (int slot = 0; call.distinct && slot < values; ++slot) keys.push_back({slot});
  types.push_back(sql::Type{sql::oid::kInt8});
  return {keys, types};
}

}  // namespace

SortedArguments::SortedArguments(ExecState* state, const planner::AggregateCall& call,
                                 const std::vector<sql::Type>& types)
    : distinct_(call.distinct), sorter_(state, ArgumentOrder(call, types)) {}

void SortedArguments::Reset() {
  sorter_.Reset();
  sorted_ = false;
}

SqlStatus SortedArguments::Add(int64_t group, const Row& values) {
  current_ = values;
  current_.push_back(Datum::Int(group));
  return sorter_.Add(current_);
}

SqlStatus SortedArguments::Advance() {
  SQL_ASSIGN_OR_RETURN(has_next_, sorter_.Next(&next_));
  return {};
}

SqlResult<const Row*> SortedArguments::Next(int64_t group) {
  if (!std::exchange(sorted_, true)) {
    SQL_RETURN_IF_ERROR(sorter_.Sort());
    SQL_RETURN_IF_ERROR(Advance());
  }
  if (!has_next_ || next_.back().int_value() != group) return static_cast<const Row*>(nullptr);
  current_.swap(next_);
  do {
    SQL_RETURN_IF_ERROR(Advance());
  } while (distinct_ && has_next_ && sorter_.less().Compare(current_, next_) == 0);
  return &std::as_const(current_);
}

}  // namespace borealis::executor
