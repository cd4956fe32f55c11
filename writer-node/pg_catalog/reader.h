// Reads the tables of pg_catalog and information_schema. docs/design/system-catalogs.md.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "writer-node/catalog/virtual_tables.h"

namespace borealis::catalog {

// Returns all rows, or none if they cannot be read. Requires table.is_virtual.
std::vector<sql::Row> VirtualRows(const TableDescriptor& table, const VirtualContext& context);

// Rates a column as the key of a look-up: 0 if it cannot be one, and higher is more selective.
int VirtualKeyRank(const TableDescriptor& table, size_t column);

// Computes the rows of one virtual table on demand and keeps them, so that a scan that is opened
// once for each outer row computes no row twice. Results live as long as the reader.
class VirtualTableReader {
 public:
  using Rows = std::vector<sql::Row>;

  // Requires table.is_virtual.
  VirtualTableReader(const TableDescriptor& table, VirtualContext context)
      : oid_(table.oid), context_(std::move(context)) {}

  sql::SqlResult<const Rows*> All();
  // Returns the rows whose `column` equals `key`. Requires a column of integers or strings.
  sql::SqlResult<const Rows*> Lookup(size_t column, const sql::Datum& key);

 private:
  struct Index {
    std::map<std::string, Rows> rows;  // by key, as text
    bool complete = false;             // a key that is absent has no rows
  };

  Oid oid_;
  VirtualContext context_;
  std::optional<Rows> all_;
  std::map<size_t, Index> indexes_;  // by column
};

}  // namespace borealis::catalog
