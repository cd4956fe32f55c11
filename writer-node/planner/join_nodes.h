// Builds single join nodes (joins.cc). Private to this module.
#pragma once

#include <utility>
#include <vector>

#include "writer-node/planner/join_graph.h"

namespace borealis::planner {

// One input of a join, and the internal parameters that it reads.
struct JoinInput {
  Rel rel;
  std::vector<int> params;
};

// Returns a mark for ParamsSince(), which returns the internal parameters that whatever was planned
// in between reads.
size_t ParamMark(const Planner& planner);
std::vector<int> ParamsSince(const Planner& planner, size_t mark);

// Which side of a hash join is kept in memory.
enum class HashedSide : uint8_t { kRight, kLeft, kRightKeepingOrder };

// Joins by a hash table, or by a loop if `on` has no equality between the sides.
Rel HashOrLoop(Planner& planner, JoinKind kind, JoinInput left, JoinInput right,
               const std::vector<Conjunct*>& on, HashedSide side);
// `scan_cost` is that of reading the leaf once instead.
Rel JoinByLookup(Planner& planner, Rel left, const JoinLeaf& leaf, const AccessPath& path,
                 const std::vector<Conjunct*>& on, double scan_cost);
// `wanted` is as in a Product.
Rel JoinByParameter(Planner& planner, Rel left, const JoinLeaf& leaf,
                    const std::vector<Conjunct*>& on, const std::set<int>* wanted);
// Requires that both sides ascend by their columns in `keys`. `rest` has the other conditions.
Rel JoinByMerge(Planner& planner, JoinKind kind, Rel left, Rel right,
                const std::vector<std::pair<int, int>>& keys, const std::vector<Conjunct*>& rest);
// Makes the join at the top of the relation yield only the wanted columns.
void NarrowJoin(const std::set<int>& wanted, Rel* rel);

}  // namespace borealis::planner
