// Remembers the results of a correlated sub-select by the values of its parameters. Internal to the
// executor.
#pragma once

#include <unordered_map>

#include "writer-node/executor/spool.h"

namespace borealis::executor {

// Values are compared by their representation, since a sub-select can tell 1.0 from 1.00. The cache
// takes at most work_mem. When it is full it starts again if it has been of use, and else it stops.
class SubplanCache {
 public:
  // Borrows both.
  SubplanCache(ExecState* state, const std::vector<planner::ParamBinding>& bindings);

  // Returns the result for the parameters as they are bound now, or null.
  const Datum* Find();
  // Keeps the result for the parameters of the last Find(), which found none.
  SqlStatus Add(const Datum& result);

 private:
  ExecState* const state_;
  const std::vector<planner::ParamBinding>& bindings_;
  std::unordered_map<Bytes, Datum> results_;
  MemoryAccount memory_;
  Bytes key_;  // empty if the result is not to be kept
  size_t hits_ = 0;
  bool stopped_ = false;
};

}  // namespace borealis::executor
