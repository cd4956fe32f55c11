// Describes single plan nodes for EXPLAIN. Private to this module.
#pragma once

#include <string>
#include <vector>

#include "writer-node/planner/plan.h"

namespace borealis::planner {

struct NodeProperty {
  std::string name;
  std::vector<std::string> values;
  bool is_list = false;
};

struct NodeDescription {
  std::string type;                    // "Index Scan"
  std::string heading;                 // "Index Scan using t_pkey on t"
  std::vector<NodeProperty> identity;  // what the heading says beside the type
  std::vector<NodeProperty> details;
};

// With `qualified`, columns carry the name of their table.
NodeDescription DescribeNode(const Plan& plan, const PlanNode& node, bool qualified);
// Returns a text for each column of the node's rows.
std::vector<std::string> ColumnTexts(const PlanNode& node, bool qualified);

}  // namespace borealis::planner
