// Runs the statements that define schema objects: docs/design/catalog.md.
//
// A statement reads the catalog of its transaction, checks, and buffers new descriptors and rows.
// Nothing is visible to others before the transaction commits. After an error the caller must undo
// what the statement has written.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/sql/session_context.h"
#include "writer-node/binder/binder.h"
#include "writer-node/catalog/catalog.h"
#include "writer-node/catalog/virtual_tables.h"

namespace borealis::ddl {

struct QueryColumn {
  std::string name;
  sql::Type type;
};
using RowSink = std::function<sql::SqlStatus(const sql::Row&)>;

class CodeServices;

// What DDL needs of the session that runs it. The defaults are for a host without a client.
class Host {
 public:
  virtual ~Host() = default;

  virtual txn::Txn* txn() = 0;
  virtual catalog::Catalog* catalog() = 0;
  // Returns what expressions are evaluated with; may be null.
  virtual sql::SessionContext* functions() = 0;
  // Returns null if the host cannot run code.
  virtual CodeServices* code() { return nullptr; }
  // Returns the session's database with the transaction's uncommitted DDL.
  virtual sql::SqlResult<catalog::SnapshotPtr> ExactCatalog() = 0;
  // The options also name the current role and the search path.
  virtual binder::BindOptions BindOptionsFor(const catalog::SnapshotPtr& catalog,
                                             std::string_view text) = 0;
  virtual void Notice(std::string sqlstate, std::string message, std::string detail) = 0;
  virtual void Warn(std::string sqlstate, std::string message) = 0;
  // Fails with 25001 unless the statement is the only one of its transaction.
  virtual sql::SqlStatus RequireOwnTransaction(std::string_view command) { return {}; }

  // `text` is what the query's locations point into.
  virtual sql::SqlResult<std::vector<QueryColumn>> DescribeQuery(const parser::Statement& query,
                                                                 std::string_view text) {
    return NoSession();
  }
  virtual sql::SqlStatus RunQuery(const parser::Statement& query, std::string_view text,
                                  const RowSink& sink) {
    return NoSession();
  }

  // Returns the name for the session's temporary schema, the same for its whole life. From the
  // first call on, the host drops that schema when the session ends.
  virtual sql::SqlResult<std::string> ClaimTemporarySchema() { return NoSession(); }
  // Asks the host to call RunOnCommitActions() before each commit from now on.
  virtual void RequestOnCommitActions() {}

  // Returns a row that pg_stat_progress_create_index lists for as long as it lives.
  virtual std::shared_ptr<catalog::IndexBuildRow> ShowIndexBuild() {
    return std::make_shared<catalog::IndexBuildRow>();
  }
  virtual catalog::TransactionUsage* usage() { return nullptr; }
  virtual bool WriterIsStopping() { return false; }

 private:
  static sql::SqlStatus NoSession() {
    return sql::FeatureNotSupported("this statement without a session");
  }
};

// Runs a statement for which binder::IsDdl() holds, and sets its command tag.
sql::SqlStatus Execute(Host& host, const parser::Statement& statement, std::string_view text,
                       std::string* tag);

// Returns the name of such a statement: "CREATE TABLE".
std::string CommandTag(const parser::Statement& statement);

// Drops relations, sequences, types, collations and schemas by OID, whoever owns them.
sql::SqlStatus DropByOid(Host& host, const std::vector<catalog::Oid>& objects, bool cascade);

// Empties or drops the tables of the session's temporary schema, as their ON COMMIT clauses say.
sql::SqlStatus RunOnCommitActions(Host& host);

// Returns the database and index of each concurrent build that has not ended; none after an error.
std::vector<std::pair<catalog::Oid, catalog::Oid>> UnfinishedIndexBuilds(txn::Txn* txn);
// Takes such a build over, and runs it to its end.
sql::SqlStatus ResumeIndexBuild(Host& host, catalog::Oid index);

// Drops all that is in the session's temporary schema.
sql::SqlStatus DiscardTemporary(Host& host);

}  // namespace borealis::ddl
