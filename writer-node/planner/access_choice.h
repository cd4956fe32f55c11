// Chooses how one stored table is read, without building a plan. Private to this module.
#pragma once

#include <optional>
#include <set>
#include <vector>

#include "writer-node/planner/costs.h"
#include "writer-node/planner/index_paths.h"

namespace borealis::planner {

// Borrows from the conditions.
struct AccessChoice {
  IndexPath path;
  std::optional<IndexSearch> search;  // not lowered yet; `path` is then the whole table
  bool backward = false;
  size_t distinct_columns = 0;  // see IndexScan
  std::vector<OrderedColumn> order;
  std::set<int> constant;
  double scanned_rows = 0;
  Estimate estimate;  // of the rows that pass all conditions
};

// Returns the cheapest access for the request, which may be null.
AccessChoice ChooseAccess(Planner& planner, const binder::From& from,
                          const std::vector<Conjunct*>& conjuncts, const SortRequest* sort);

// Returns the conditions that an index may serve.
std::vector<const sql::Expr*> MovableConditions(const std::vector<Conjunct*>& conjuncts);
// Returns whether all rows of the path fulfill the condition.
bool Fulfills(const IndexPath& path, const sql::Expr* condition);
bool UsesOneIndex(const IndexPath& path);
inline bool IsPointPath(const IndexPath& path) {
  return path.size() == 1 && path[0].point;
}

}  // namespace borealis::planner
