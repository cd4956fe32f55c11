// Chooses the order of joins by estimated cost, without building a plan. Private to this module.
#pragma once

#include <optional>

#include "writer-node/planner/join_methods.h"

namespace borealis::planner {

// Requires a graph of at least two leaves. `sort` may be null.
class JoinSearch {
 public:
  JoinSearch(Planner& planner, JoinModel* model, const SortRequest* sort)
      : planner_(planner), model_(*model), sort_(sort), methods_(planner, model, sort) {}

  // The result lives as long as this object.
  const JoinPlan& Best();
  const JoinMethods& methods() const { return methods_; }

 private:
  std::vector<size_t> FirstLeaves() const;
  JoinPlans Greedy(size_t first);
  std::optional<JoinPlans> Exhaustive(size_t pairs_max);
  // Returns the plan that serves the request best.
  const JoinPlan& Better(const JoinPlans& plans) const;

  Planner& planner_;
  JoinModel& model_;
  const SortRequest* const sort_;
  JoinMethods methods_;
};

}  // namespace borealis::planner
