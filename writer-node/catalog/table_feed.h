// Records the changes of published tables in their transaction (docs/design/change-feed.md).
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "common/sql/error.h"
#include "common/sql/row.h"
#include "writer-node/catalog/feed_records.h"
#include "writer-node/catalog/snapshot.h"

namespace borealis::txn {
class Txn;
}  // namespace borealis::txn

namespace borealis::catalog {

// What one table publishes. Immutable, and valid for as long as the table's descriptor is: a
// statement that changes a publication gives each table that it concerns a new descriptor.
class TableFeed {
 public:
  // Returns the positions of the columns that a row filter reads.
  using FilterColumns = std::function<std::vector<size_t>(const std::string& filter_sql)>;

  // Returns null if no publication covers the table. Without `filter_columns`, CheckAllowed()
  // ignores row filters.
  static std::shared_ptr<const TableFeed> Of(const CatalogSnapshot& catalog,
                                             const TableDescriptor& table,
                                             const FilterColumns& filter_columns = nullptr);

  // Fails with 55000 or 42P10 if subscribers could not tell which row an UPDATE or DELETE means.
  // `action` is kPublishUpdate or kPublishDelete.
  sql::SqlStatus CheckAllowed(uint32_t action) const;
  const FeedRelation& relation() const { return relation_; }

 private:
  friend class ChangeRecorder;
  void AddColumns(const TableDescriptor& table);

  Oid database_ = 0;
  Oid table_ = 0;
  FeedRelation relation_;
  Bytes description_;                   // relation_, encoded
  std::vector<sql::Type> types_;        // of the table's visible columns
  std::vector<sql::RowColumn> stored_;  // the same columns as they are recorded
  bool has_identity_ = false;
  // The actions of all publications, and of those whose row filter or column list does not fit the
  // replica identity.
  uint32_t actions_ = 0;
  uint32_t bad_filter_actions_ = 0;
  uint32_t bad_list_actions_ = 0;
};

// Collects records for the transaction. Used within one statement, which must call Flush() before
// another recorder is used.
class ChangeRecorder {
 public:
  explicit ChangeRecorder(txn::Txn* txn) : txn_(txn) {}

  // `before` is empty for an INSERT, and `after` for a DELETE.
  Status Add(const TableFeed& feed, const sql::Row& before, const sql::Row& after);
  void AddTruncate(std::span<const std::shared_ptr<const TableFeed>> feeds, uint32_t options);
  Status Flush();

 private:
  void Describe(const TableFeed& feed);
  static Bytes EncodeValues(const TableFeed& feed, const sql::Row& row, bool identity_only);

  txn::Txn* const txn_;
  Oid database_ = 0;
  const TableFeed* described_ = nullptr;
  Bytes page_;
};

}  // namespace borealis::catalog
