// Passes what the consumer of a query's rows asks for (ordering.h) down through the query's steps.
// Private to this module.
#pragma once

#include <optional>
#include <set>

#include "writer-node/planner/join_graph.h"

namespace borealis::planner {

// FROM and WHERE of a query. Borrows from it.
struct SelectInput {
  SelectInput(const Planner& planner, const binder::Query& query);
  SelectInput(const SelectInput&) = delete;
  SelectInput& operator=(const SelectInput&) = delete;

  std::set<int> wanted;  // the columns that later steps read
  Product product;
};

// Returns what is asked of the query's outputs, by their positions: its own ORDER BY and LIMIT, or
// else `outer`, which may be null.
SortRequest OutputRequest(const binder::Query& query, const SortRequest* outer);
// Returns what follows from that for the rows of FROM, if anything.
std::optional<SortRequest> InputRequest(Planner& planner, const binder::Query& query,
                                        const SortRequest& outputs);
// Returns what follows from it for both sides of a set operation, if anything.
std::optional<SortRequest> BranchRequest(const binder::Query& query, const SortRequest& outputs);
// Translates a request for the columns of a sub-select in FROM. `sort` may be null.
std::optional<SortRequest> SubqueryRequest(const binder::From& from, const SortRequest* sort);

// Returns whether an output of the query sorts as values of that type do.
bool OutputSortsAs(const binder::Query& query, size_t output, const sql::Type& type);
// Returns the expected number of rows after DISTINCT or DISTINCT ON.
double DistinctRows(Planner& planner, const binder::Query& query, double rows);
// Returns the windows in the order of their evaluation.
std::vector<const binder::Window*> WindowsInOrder(const binder::Query& query);
// Returns the order that a window needs.
SortRequest WindowRequest(Planner& planner, const binder::Window& window);

}  // namespace borealis::planner
