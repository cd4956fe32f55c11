// The planner's statistics of a table, and their encoding.
//
//   u8 format = 1, varint id of the primary index, varint row count, then for each column:
//   varint column id, and with a varint length in front:
//     varint type OID, varint collation OID, fraction of nulls, varint number of distinct values,
//     varint count and that many of (value, fraction), varint count and that many values
// From level 3 on, records with the column id 0 may follow. Each describes a group of columns, and
// has with a varint length in front: varint number of distinct combinations, and varint column ids.
// An expression of an index is described like a column, with the id 2^32 * index id + its position.
//
// A value is a varint length and the bytes of StatisticsKeyOf(), so values of any type compare by
// their bytes. A fraction is a varint in units of 10^-9. Statistics are advice: what does not
// decode, or describes an earlier form of the table, counts as absent.
#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "common/sql/datum.h"
#include "writer-node/catalog/snapshot.h"

namespace borealis::catalog {

// Borrows the bytes of its values.
struct ColumnStatistics {
  double null_fraction = 0;
  double distinct = 0;                              // without null
  std::vector<std::pair<ByteView, double>> common;  // frequent values, with their share of all rows
  std::vector<ByteView> histogram;  // bounds that divide the other values into equal parts
};

struct GroupStatistics {
  std::vector<ColumnId> columns;
  double distinct = 0;
};

// Returns bytes that sort as the value does; of a long value, a prefix and a hash. Requires
// sql::IsKeyType(type).
Bytes StatisticsKeyOf(const sql::Type& type, const sql::Datum& value);

// Returns the value of such bytes; none if it was cut short, or its type's keys cannot be read.
std::optional<sql::Datum> ValueOfStatisticsKey(const sql::Type& type, ByteView key);
// Returns the column's option n_distinct, in which a negative number is a share of the rows.
std::optional<double> DeclaredDistinct(const ColumnDescriptor& column);

// Starts the encoding of a table's statistics; AppendColumnStatistics() continues it.
Bytes EncodeTableStatistics(const TableDescriptor& table, uint64_t rows);
void AppendColumnStatistics(const ColumnDescriptor& column, const ColumnStatistics& statistics,
                            Bytes* out);
// `position` is that of an expression among the index's columns.
void AppendExpressionStatistics(const IndexDescriptor& index, size_t position,
                                const ColumnStatistics& statistics, Bytes* out);
void AppendGroupStatistics(const GroupStatistics& group, Bytes* out);

// Reads the statistics of a table from a snapshot. Columns are decoded on demand.
class TableStatistics {
 public:
  TableStatistics(const CatalogSnapshot& catalog, const TableDescriptor& table);

  // Returns none if the table has not been analyzed since it was created or rewritten.
  std::optional<double> rows() const { return rows_; }
  // The results borrow from this object.
  std::optional<ColumnStatistics> Column(const ColumnDescriptor& column) const;
  std::optional<ColumnStatistics> Expression(const IndexDescriptor& index, size_t position) const;
  std::vector<GroupStatistics> Groups() const;

 private:
  StatisticsPtr bytes_;
  std::optional<double> rows_;
  ByteView columns_;
};

}  // namespace borealis::catalog
