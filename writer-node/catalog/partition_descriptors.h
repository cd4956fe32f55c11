// Describes how a table is partitioned, and which rows a partition holds.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "common/base/bytes.h"
#include "common/base/ids.h"

namespace borealis::catalog {

// The letters of pg_partitioned_table.partstrat.
enum class PartitionStrategy : char { kNone = 0, kRange = 'r', kList = 'l', kHash = 'h' };

struct PartitionColumn {
  ColumnId column = {};             // none for an expression
  std::string expression_sql = {};  // a stored expression
  uint32_t type_oid = 0;            // of an expression
  int32_t typmod = -1;
  uint32_t collation = 0;    // of a COLLATE clause or an expression; 0: that of the column
  std::string opclass = {};  // empty: the default class of the type
  friend bool operator==(const PartitionColumn&, const PartitionColumn&) = default;
};

struct BoundValue {
  enum class Kind : char { kValue = 'v', kMinValue = '-', kMaxValue = '+' };
  Kind kind = Kind::kValue;
  Bytes datum = {};  // sql::EncodeDatum(); empty for NULL
  friend bool operator==(const BoundValue&, const BoundValue&) = default;
};

// Only the members for the parent's strategy are set, and none of them in a default partition.
struct PartitionBound {
  bool is_default = false;
  std::vector<BoundValue> lower = {};  // inclusive
  std::vector<BoundValue> upper = {};  // exclusive
  std::vector<BoundValue> values = {};
  uint32_t modulus = 0;
  uint32_t remainder = 0;
  friend bool operator==(const PartitionBound&, const PartitionBound&) = default;
};

}  // namespace borealis::catalog
