// Takes the keys of one index apart, many in a row. Internal to the executor.
#pragma once

#include <vector>

#include "common/sql/batch/key_codec.h"
#include "writer-node/catalog/row_keys.h"
#include "writer-node/executor/state.h"

namespace borealis::executor {

// Follows the layout in catalog/row_keys.h. Borrows both codecs. Errors are XX001.
class IndexKeys {
 public:
  // `needed` says which columns of the table Decode() stores; empty means all.
  IndexKeys(const catalog::TableCodec& table, const catalog::IndexCodec& index,
            const std::vector<bool>& needed);

  // Sets *key to the index's prefix followed by these values of its first columns.
  void Encode(std::span<const Datum> values, Bytes* key) const;
  // Returns the part of a key that ends with its first `columns` columns.
  SqlResult<ByteView> Prefix(ByteView key, size_t columns) const;
  // Stores the needed columns that an entry of a secondary index has in the table's row.
  SqlStatus Decode(const txn::RowView& entry, Datum* row) const;
  // Sets *key to that of the row which such an entry names.
  SqlStatus RowKey(const txn::RowView& entry, Bytes* key) const;

 private:
  struct Column {
    sql::KeyColumnCodec codec;
    int slot = -1;  // negative if the value is not stored
  };

  SqlStatus Damaged(ByteView key) const;

  const catalog::TableCodec& table_;
  const catalog::IndexCodec& index_;
  std::vector<Column> columns_;
  std::vector<Column> primary_columns_;  // up to the last one that is stored
  sql::RowDecoder included_;             // of the needed columns in an entry's value
};

}  // namespace borealis::executor
