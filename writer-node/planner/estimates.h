// Estimates the rows and the cost of parts of a query without building a plan. Private to this
// module. Each `sort` may be null.
#pragma once

#include <optional>
#include <vector>

#include "writer-node/planner/costs.h"
#include "writer-node/planner/join_graph.h"

namespace borealis::planner {

// The ids of `sort` are positions of outputs.
Estimate EstimateQuery(Planner& planner, const binder::Query& query,
                       const SortRequest* sort = nullptr);
// Leaves out ORDER BY and LIMIT. Requires a simplified query that is not VALUES.
Estimate EstimateUnordered(Planner& planner, const binder::Query& query);
Estimate EstimateProduct(Planner& planner, const Product& product, const SortRequest* sort);
// Estimates a leaf under its own conditions.
Estimate EstimateLeaf(Planner& planner, const JoinLeaf& leaf, const SortRequest* sort);
Estimate EstimateItem(Planner& planner, const binder::From& from,
                      const std::vector<Conjunct*>& conjuncts, const SortRequest* sort = nullptr);
Estimate EstimateTable(Planner& planner, const binder::From& from,
                       const std::vector<Conjunct*>& conjuncts, const SortRequest* sort = nullptr);

// Returns the input after it has been sorted by all columns of the request, as far as it was not.
Estimate AfterSort(const Planner& planner, Estimate input, const SortRequest& sort);

// Returns the best index whose first columns `on` equates with other leaves.
std::optional<AccessPath> LookupPath(Planner& planner, const JoinLeaf& leaf,
                                     const std::vector<Conjunct*>& on);

// Returns how many rows a call of set-returning functions in FROM is expected to yield.
double FunctionRows(const binder::From& from);

}  // namespace borealis::planner
