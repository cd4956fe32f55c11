// The arguments of an aggregate call with ORDER BY or DISTINCT. Internal to the executor.
#pragma once

#include <cstdint>
#include <vector>

#include "writer-node/executor/sorter.h"

namespace borealis::executor {

// One external sort serves all groups of the call, so its memory depends neither on their number
// nor on their sizes. It sorts by group first.
class SortedArguments {
 public:
  // `types` are those of the call's sort keys and arguments.
  SortedArguments(ExecState* state, const planner::AggregateCall& call,
                  const std::vector<sql::Type>& types);

  void Reset();
  SqlStatus Add(int64_t group, const Row& values);
  // Returns the group's next values, without duplicates if the call is distinct, or null after the
  // last. Groups are read in ascending order, after the last Add().
  SqlResult<const Row*> Next(int64_t group);

 private:
  SqlStatus Advance();

  const bool distinct_;
  Sorter sorter_;  // of the values, followed by the group
  bool sorted_ = false;
  bool has_next_ = false;
  Row current_;
  Row next_;
};

}  // namespace borealis::executor
