// Reading the past and undoing changes in SQL (docs/applications/history.md).
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "common/sql/history.h"
#include "writer-node/session/statement_context.h"

namespace borealis::session {

// One for each session, made by StatementContext::Hooks().
class HistorySession final : public sql::HistoryAccess, public TransactionHooks {
 public:
  explicit HistorySession(StatementContext& context) : context_(context) {}

  // Makes the open transaction follow borealis.as_of. Called before each statement. It never fails,
  // so that a setting which is too old can be reset; the first read reports what is wrong.
  static void FollowSetting(StatementContext& context);

  // Returns a database's catalog at borealis.as_of, which must be set. It needs no transaction.
  sql::SqlResult<catalog::SnapshotPtr> CatalogAtSetting(catalog::Oid database);

  sql::SqlResult<int64_t> CurrentVersion() override;
  sql::SqlResult<int64_t> VersionOf(sql::TypeOid type, const sql::Datum& when) override;
  sql::SqlResult<sql::TableFunctionRowsPtr> RowsAsOf(const sql::Type& row_type,
                                                     int64_t version) override;
  // backtrack.cc
  sql::SqlResult<sql::TableFunctionRowsPtr> Backtrack(std::span<const sql::Datum> tables,
                                                      int64_t version) override;
  sql::TableCheckAccess& Checks() override;

 private:
  // A read-only transaction in the past, beside the session's own.
  struct Past {
    std::unique_ptr<txn::Txn> txn;
    catalog::SnapshotPtr catalog;
  };
  // A table as it was, and for each of today's visible columns its column then, or null.
  struct PastTable {
    catalog::TablePtr table;
    std::vector<const catalog::ColumnDescriptor*> columns;
  };

  sql::SqlResult<Past> OpenPast(int64_t version, catalog::Oid database);
  static sql::SqlResult<PastTable> FindPastTable(const Past& past,
                                                 const catalog::TableDescriptor& today);
  static std::string QualifiedName(const catalog::TableDescriptor& table);
  std::chrono::milliseconds QuorumWait() const;

  StatementContext& context_;
};

}  // namespace borealis::session
