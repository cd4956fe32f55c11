// Finds the partitions of one partitioned table that hold given keys: docs/design/partitions.md.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "common/sql/datum.h"
#include "writer-node/catalog/snapshot.h"

namespace borealis::catalog {

// Returns the type of a column of the table's partition key, with the collation that orders it.
sql::Type PartitionKeyType(const CatalogSnapshot& catalog, const TableDescriptor& table,
                           const PartitionColumn& column);
// Returns null for NULL, MINVALUE and MAXVALUE.
sql::Datum DatumOf(const BoundValue& value);

// What a query's conditions say about one column of a partition key.
struct KeyLimits {
  struct Limit {
    sql::Datum value;  // not null
    bool inclusive = false;
  };
  std::optional<sql::Datum> equal;  // null stands for IS NULL
  std::optional<Limit> lower;
  std::optional<Limit> upper;
  bool not_null = false;

  bool admits_null() const { return equal ? equal->is_null() : !not_null && !lower && !upper; }
};

// Immutable. CatalogSnapshot::PartitionsOf() shares one for each table. A partition is given by its
// position in partitions().
class PartitionMap {
 public:
  PartitionMap(const CatalogSnapshot& catalog, const TableDescriptor& table);

  // Returns the partitions in the order of their bounds, the default partition last.
  const std::vector<TablePtr>& partitions() const { return partitions_; }
  const std::vector<sql::Type>& key_types() const { return key_types_; }
  // Returns null if there is none.
  TablePtr default_partition() const { return default_ ? partitions_[*default_] : nullptr; }

  // Returns the partition for rows with this key, if there is one.
  std::optional<size_t> Find(std::span<const sql::Datum> key) const;
  // Returns, in ascending order, at least all partitions that can hold keys within the limits.
  std::vector<size_t> Select(std::span<const KeyLimits> limits) const;

  // Returns a partition that holds keys of the bound, or null. Requires that it is not DEFAULT.
  TablePtr FindOverlap(const PartitionBound& bound) const;
  bool IsEmptyRange(const PartitionBound& bound) const;

 private:
  // A place between keys: just before, or just after, all keys that start with `values`.
  struct Cut {
    sql::Row values;
    bool after = false;
  };

  static Cut CutOf(const std::vector<BoundValue>& bound);
  int Compare(const Cut& a, const Cut& b) const;
  void AddRanges(const std::vector<TablePtr>& tables);
  void AddLists(const std::vector<TablePtr>& tables);
  void AddHashes(std::vector<TablePtr> tables);
  // Returns the position of the first listed value that is not below, or is above, `value`.
  size_t ListPosition(const sql::Datum& value, bool above) const;
  std::optional<size_t> FindListed(const sql::Datum& value) const;
  // Returns the first range that ends after the cut.
  size_t FirstRangeAfter(const Cut& cut) const;
  std::vector<size_t> SelectRanges(std::span<const KeyLimits> limits) const;
  std::vector<size_t> SelectLists(const KeyLimits& limits) const;

  const PartitionStrategy strategy_;
  std::vector<sql::Type> key_types_;
  std::vector<TablePtr> partitions_;
  std::optional<size_t> default_;
  std::vector<std::pair<Cut, Cut>> ranges_;            // parallel to partitions_
  std::vector<std::pair<sql::Datum, size_t>> listed_;  // by value
  std::optional<size_t> lists_null_;
  std::map<uint32_t, std::map<uint64_t, size_t>> hashes_;  // by modulus and remainder
};

}  // namespace borealis::catalog
