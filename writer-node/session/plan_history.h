// Declares what is remembered about the plans that a statement has run with. Pure.
#pragma once

#include <cstdint>

namespace borealis::session {

// Costs are in the planner's units.
class PlanHistory {
 public:
  // So many custom plans are made before the generic plan is considered, as in PostgreSQL.
  static constexpr int64_t kTrialPlans = 5;
  // An unnamed statement that costs this many times its planning is always planned for its values.
  // That adds little to its time, and PostgreSQL never gives it a generic plan.
  static constexpr double kUnnamedCostFactor = 10;

  // Returns whether the next execution should get a custom plan: during the trial, and afterwards
  // if custom plans have been cheaper on average than the generic one, their planning included.
  bool PrefersCustom(double generic_cost, double planning_cost, bool unnamed) {
    // The trial starts again when new statistics or a new index have changed the generic plan.
    if (generic_cost != generic_cost_) {
      generic_cost_ = generic_cost;
      samples_ = 0;
      sampled_cost_ = 0;
    }
    if (samples_ < kTrialPlans) return true;
    if (unnamed && generic_cost > kUnnamedCostFactor * planning_cost) return true;
    return sampled_cost_ / static_cast<double>(samples_) + planning_cost <= generic_cost;
  }

  void AddCustom(double cost) {
    ++custom_plans_;
    ++samples_;
    sampled_cost_ += cost;
  }
  void AddGeneric() { ++generic_plans_; }

  // Return the counters of pg_prepared_statements.
  int64_t custom_plans() const { return custom_plans_; }
  int64_t generic_plans() const { return generic_plans_; }

 private:
  int64_t custom_plans_ = 0;
  int64_t generic_plans_ = 0;
  double generic_cost_ = 0;  // of the generic plan that the samples are compared with
  int64_t samples_ = 0;
  double sampled_cost_ = 0;  // their sum
};

}  // namespace borealis::session
