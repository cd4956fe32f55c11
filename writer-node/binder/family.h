// Declares the bound form of a table together with its partitions or inheritance children.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "common/sql/expr.h"
#include "writer-node/catalog/partition_map.h"

namespace borealis::binder {

// Chooses among the partitions of one table.
struct PartitionRouter {
  std::shared_ptr<const catalog::PartitionMap> map;
  std::vector<sql::ExprPtr> keys;  // column slots are positions in the row of the named table

  // Returns the position of the row's partition in the map, if it has one, and its key in *key.
  sql::SqlResult<std::optional<size_t>> Route(sql::EvalContext& eval, const sql::Row& row,
                                              sql::Row* key) const;
};

struct FamilyMember {
  catalog::TablePtr table;
  // For each column of the named table, its position in this one; -1 for a hidden row id.
  std::vector<int> positions;
  // Of a partitioned table: its router, and the member for each partition of the router's map.
  PartitionRouter router;
  std::vector<size_t> partitions;
};

// The table that a statement names, which comes first, and all tables below it in scan order.
struct Family {
  std::vector<FamilyMember> members;
  std::map<catalog::Oid, size_t> by_oid;
};
using FamilyPtr = std::shared_ptr<const Family>;

// One level of a partition constraint: the rows must be routed to this partition.
struct PartitionCheck {
  PartitionRouter router;
  size_t partition = 0;
};

// Returns whether the row is within the bounds of all levels.
sql::SqlResult<bool> IsWithinBounds(const std::vector<PartitionCheck>& checks,
                                    sql::EvalContext& eval, const sql::Row& row);

}  // namespace borealis::binder
