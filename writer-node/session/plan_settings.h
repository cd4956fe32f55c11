// Lists the enable_* settings that reach the planner.
#pragma once

#include <string_view>

#include "writer-node/planner/plan_switches.h"

namespace borealis::session {

struct SwitchSetting {
  std::string_view name;
  bool planner::PlanSwitches::*member;
  std::string_view description;
};

inline constexpr SwitchSetting kSwitchSettings[] = {
    {"enable_bitmapscan", &planner::PlanSwitches::bitmapscan,
     "Lets the planner combine several indexes, and use inverted ones."},
    {"enable_hashagg", &planner::PlanSwitches::hashagg, "Lets the planner group rows by hashing."},
    {"enable_hashjoin", &planner::PlanSwitches::hashjoin, "Lets the planner use hash joins."},
    {"enable_incremental_sort", &planner::PlanSwitches::incremental_sort,
     "Lets the planner finish the sorting of partly ordered rows."},
    {"enable_indexonlyscan", &planner::PlanSwitches::indexonlyscan,
     "Lets the planner read values from an index without their rows."},
    {"enable_indexscan", &planner::PlanSwitches::indexscan, "Lets the planner use index scans."},
    {"enable_material", &planner::PlanSwitches::material,
     "Lets the planner keep the inner rows of a nested loop."},
    {"enable_mergejoin", &planner::PlanSwitches::mergejoin, "Lets the planner use merge joins."},
    {"enable_nestloop", &planner::PlanSwitches::nestloop,
     "Lets the planner use nested loops and lookup joins."},
    {"enable_partition_pruning", &planner::PlanSwitches::partition_pruning,
     "Lets the planner leave out partitions that cannot match."},
    {"enable_seqscan", &planner::PlanSwitches::seqscan, "Lets the planner scan whole tables."},
    {"enable_sort", &planner::PlanSwitches::sort, "Lets the planner use explicit sorts."},
};

}  // namespace borealis::session
