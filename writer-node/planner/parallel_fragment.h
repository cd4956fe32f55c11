// Builds the fragment that members run for a scan (docs/design/parallel-query.md).
#pragma once

#include <span>
#include <utility>
#include <vector>

#include "common/fragment/portable.h"
#include "writer-node/planner/plan.h"

namespace borealis::planner {

// The nodes above some node of a plan, from its parent upwards.
struct Ancestry {
  const PlanNode* node = nullptr;
  const Ancestry* above = nullptr;
};

// The node that takes the rows of a scan, if members can do a part of its work. Borrows from the
// plan.
struct Consumer {
  const PlanNode* node = nullptr;        // an Aggregate, a Sort with a limit, a Distinct, or null
  std::vector<const Project*> projects;  // between it and the scan, the upper ones first
  // Between an Aggregate and the scan, which is on their left; the lower ones first.
  std::vector<const HashJoin*> joins;
  // If the scan is one of a FamilyScan: the position in its row of each column of the family.
  const std::vector<int>* positions = nullptr;

  const Aggregate* aggregate() const {
    const bool is = node != nullptr && node->kind == NodeKind::kAggregate;
    return is ? static_cast<const Aggregate*>(node) : nullptr;
  }
};
Consumer ConsumerOf(const PlanNode& scan, const Ancestry* above);
// Searches the plan for the scan.
Consumer ConsumerOf(const Plan& plan, const PlanNode& scan);

// Returns the needed columns by rising id, each with its position in the table's row.
std::vector<std::pair<sql::RowColumn, uint32_t>> NeededColumnsOf(const TableAccess& access);

// Returns the slots of a join's right side that are the values of its fragment::JoinRows.
std::vector<size_t> JoinedSlots(const HashJoin& join);

// Returns the fragment of a scan, with as much of its filter and of the consumer's work as is
// portable. It has a partial aggregation only if that is asked for, and then the joins too, still
// without their rows. *whole_filter, if given, says whether it has all of the filter.
fragment::Fragment MakeFragment(const TableAccess& scan, const Consumer& consumer, bool aggregate,
                                const fragment::Translator::Evaluate& evaluate,
                                bool* whole_filter = nullptr);

// Adds the filters of joins, whose slots are those of the table's row, as far as there is room.
void AddKeyFilters(const TableAccess& scan, std::span<const sql::ColumnFilter> filters,
                   fragment::Fragment* out);

}  // namespace borealis::planner
