// Plans the parts of a query that run again for each row of an outer one. Private to this module.
#pragma once

#include <optional>
#include <set>
#include <vector>

#include "writer-node/planner/join_graph.h"

namespace borealis::planner {

// Returns whether what is being planned runs for each outer row.
bool IsRepeated(const Planner& planner);

// The conditions on items that are read for each row of an outer query.
struct RepeatedConditions {
  std::vector<Conjunct*> fixed;  // read no outer column
  std::vector<HashKey> keys;
  std::vector<Conjunct*> rest;
};
// `ids` are the items' columns.
RepeatedConditions SplitByOuterColumns(const Planner& planner, const std::set<int>& ids,
                                       const std::vector<Conjunct*>& conjuncts);

// Finds the rows with the outer row's keys in a hash table. Requires that the relation reads no
// outer column.
void AddHashIndex(Planner& planner, const std::vector<HashKey>& keys, Rel* rel);

// Joins a repeated product only once and keeps the result in a hash table, if its outer columns
// occur only in conditions, and no index makes one run much cheaper than that.
std::optional<Rel> PlanProductOnce(Planner& planner, const Product& product);

}  // namespace borealis::planner
