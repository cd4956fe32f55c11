// Declares the plan node that reads a table together with the tables below it.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "writer-node/binder/family.h"
#include "writer-node/planner/plan.h"

namespace borealis::planner {

// What a query's conditions say about the partition key of one table. The default says nothing.
struct PruneCondition {
  enum class Kind : uint8_t { kAll, kAny, kEqual, kBelow, kAbove, kInArray, kIsNull, kNotNull };
  Kind kind = Kind::kAll;
  size_t key = 0;  // the position in the partition key
  bool inclusive = false;
  ExprPtr value = {};                      // over parameters
  std::vector<PruneCondition> parts = {};  // of kAll and kAny
};

// Yields the columns of the named table, then `tableoid`, then a record that is the whole row of
// the member that it is from; that is NULL unless `keeps_rows` is set.
//
// The members are not among Plan::accessed: the operator locks those that it comes to read.
struct FamilyScan final : PlanNode {
  FamilyScan() : PlanNode(NodeKind::kFamilyScan) {}
  binder::FamilyPtr family;
  std::vector<PlanPtr> scans;  // parallel to the members; null where none can have a row
  // Parallel to the members too; empty unless values that only an execution knows can prune more.
  std::vector<PruneCondition> pruning;
  std::vector<ParamBinding> bindings;  // sub-selects that are run once for all members
  std::vector<SortKey> order;          // if not empty: each scan has this order, and it is kept
  bool keeps_rows = false;
};

// Returns the value of an expression, or none if it is not known.
using PruneValues = std::function<sql::SqlResult<std::optional<sql::Datum>>(const sql::Expr&)>;

// Returns the members that can have rows which meet the conditions, in ascending order.
// `conditions` is parallel to the members, or empty.
sql::SqlResult<std::vector<size_t>> PruneFamily(const binder::Family& family,
                                                const std::vector<PruneCondition>& conditions,
                                                const PruneValues& values);

}  // namespace borealis::planner
