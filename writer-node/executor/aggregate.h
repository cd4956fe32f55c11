// What grouping and windows share of aggregate calls. Internal to the executor.
#pragma once

#include <memory>
#include <vector>

#include "common/sql/aggregates.h"
#include "writer-node/executor/state.h"

namespace borealis::executor {

// Makes the states of one call.
class AggregateFactory {
 public:
  AggregateFactory(ExecState* state, const planner::AggregateCall& call);
  std::unique_ptr<sql::AggregateState> Make() const;

 private:
  ExecState* state_;
  const planner::AggregateCall* call_;
  std::vector<sql::Type> arg_types_;
  std::vector<sql::AggregateOrder> order_;
};

}  // namespace borealis::executor
