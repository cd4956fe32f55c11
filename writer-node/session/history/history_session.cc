#include "writer-node/session/history/history_session.h"

#include <algorithm>

#include "common/env/loop_lock.h"
#include "common/sql/io.h"
#include "writer-node/parser/parser.h"
#include "writer-node/session/check/check_session.h"
#include "writer-node/session/errors.h"
#include "writer-node/session/plan_cache.h"

namespace borealis::session {
namespace {

// Streams the rows of a query in the past, converted to the types of today.
class PastRows final : public sql::TableFunctionRows {
 public:
  PastRows(std::unique_ptr<txn::Txn> txn, std::unique_ptr<executor::Execution> run,
           std::vector<sql::Type> types, sql::IoContext io)
      : txn_(std::move(txn)), run_(std::move(run)), types_(std::move(types)), io_(io) {}
  ~PastRows() override { env::HoldLoopLock(); }  // for the end of the transaction

  sql::SqlResult<bool> Next(sql::Row* row) override {
    SQL_ASSIGN_OR_RETURN(const bool more, run_->Next(row));
    if (!more) return false;
    row->resize(types_.size());
    for (size_t i = 0; i < types_.size(); ++i) {
      const sql::Type& then = run_->plan().columns[i].type;
      const sql::Type& now = types_[i];
      // A user-defined type may have been altered without changing its OID.
      const bool same =
          then.oid == now.oid && then.typmod == now.typmod && now.definition == nullptr;
      if (same || (*row)[i].is_null()) continue;
      std::string text;
      sql::TextOutput(then, (*row)[i], &text, io_);
      SQL_ASSIGN_OR_RETURN((*row)[i], sql::TextInput(now, text, io_));
    }
    return true;
  }

 private:
  const std::unique_ptr<txn::Txn> txn_;  // outlives run_
  const std::unique_ptr<executor::Execution> run_;
  const std::vector<sql::Type> types_;
  const sql::IoContext io_;
};

sql::IoContext IoOfSession(sql::SessionContext& session) {
  sql::IoContext io;
  io.session = &session;
  io.now_micros = session.TransactionTimestamp();
  return io;
}

}  // namespace

void HistorySession::FollowSetting(StatementContext& context) {
  const std::string& setting = context.settings().Text(SettingId::kAsOf);
  TransactionBlock& block = context.block();
  if (setting == block.as_of() || block.txn() == nullptr) return;
  block.ReadPast(setting, [&context, setting]() -> Result<Version> {
    const sql::SqlResult<int64_t> version =
        context.Hooks<HistorySession>().VersionOf(sql::oid::kText, sql::Datum::String(setting));
    if (version.ok()) return Version(static_cast<uint64_t>(*version));
    const Code code = version.sqlstate() == "72000"   ? Code::kBelowHorizon
                      : version.sqlstate() == "57P03" ? Code::kUnavailable
                                                      : Code::kInvalidArgument;
    return Status(code, "borealis.as_of: " + version.status().error().message);
  });
}

sql::TableCheckAccess& HistorySession::Checks() {
  return context_.Hooks<CheckSession>();
}

std::chrono::milliseconds HistorySession::QuorumWait() const {
  return std::chrono::milliseconds(context_.settings().Int(SettingId::kQuorumWait));
}

sql::SqlResult<int64_t> HistorySession::CurrentVersion() {
  const Result<Version> version = context_.txn()->EnsureSnapshot();
  if (!version.ok()) return executor::FromTxn(version.status(), *context_.txn(), nullptr);
  return static_cast<int64_t>(version->value());
}

sql::SqlResult<int64_t> HistorySession::VersionOf(sql::TypeOid type, const sql::Datum& when) {
  if (type == sql::oid::kText) {
    const sql::TypeOid meant = AsOfType(when.string_value());
    SQL_ASSIGN_OR_RETURN(
        const sql::Datum value,
        sql::TextInput(sql::Type{meant}, when.string_value(), IoOfSession(context_.functions())));
    return VersionOf(meant, value);
  }
  storage_client::Storage& storage = *context_.services().txns->storage();
  if (type == sql::oid::kTimestamptz) {
    // Keeps infinity in range, and times before 1970 above "none".
    const int64_t micros =
        std::clamp<int64_t>(when.int_value(), 1 - sql::kPostgresEpochMicros, INT64_MAX / 64);
    const env::WallTime time(env::Duration(micros + sql::kPostgresEpochMicros));
    SQL_ASSIGN_OR_RETURN_BASE(const Version version, storage.VersionAt(time, QuorumWait()));
    return static_cast<int64_t>(version.value());
  }
  SQL_ASSIGN_OR_RETURN_BASE(const Version newest, storage.ReadIndex(QuorumWait()));
  if (when.int_value() < 1 || Version(static_cast<uint64_t>(when.int_value())) > newest) {
    return sql::SqlStatus("22023", "version " + std::to_string(when.int_value()) +
                                       " does not exist: the newest is " +
                                       std::to_string(newest.value()));
  }
  return when.int_value();
}

sql::SqlResult<HistorySession::Past> HistorySession::OpenPast(int64_t version,
                                                              catalog::Oid database) {
  txn::TxnOptions options;
  options.quorum_wait = QuorumWait();
  Past past{context_.services().txns->Begin(options), nullptr};
  past.txn->ReadPast(
      [version] { return Result<Version>(Version(static_cast<uint64_t>(version))); });
  SQL_ASSIGN_OR_RETURN_BASE(past.catalog, context_.services().catalog->ForTxn(past.txn.get()));
  past.catalog = past.catalog->ForDatabase(database);
  return past;
}

sql::SqlResult<catalog::SnapshotPtr> HistorySession::CatalogAtSetting(catalog::Oid database) {
  const sql::Datum setting = sql::Datum::String(context_.settings().Text(SettingId::kAsOf));
  SQL_ASSIGN_OR_RETURN(const int64_t version, VersionOf(sql::oid::kText, setting));
  SQL_ASSIGN_OR_RETURN(const Past past, OpenPast(version, database));
  return past.catalog;
}

// A table that was dropped and created again is matched by name, and so are its columns.
sql::SqlResult<HistorySession::PastTable> HistorySession::FindPastTable(
    const Past& past, const catalog::TableDescriptor& today) {
  if (!today.has_storage() || today.is_virtual) {
    return sql::SqlStatus("42809", "\"" + today.name + "\" is not a table");
  }
  PastTable found{past.catalog->FindTableByOid(today.oid), {}};
  const bool by_name = found.table == nullptr;
  if (by_name) found.table = past.catalog->FindTable(today.schema, today.name);
  if (found.table == nullptr || !found.table->has_storage()) {
    return sql::SqlStatus("42P01", "table \"" + today.name + "\" did not exist at that time");
  }
  for (const catalog::ColumnDescriptor& column : today.columns) {
    if (column.hidden) continue;
    found.columns.push_back(by_name ? found.table->FindColumn(column.name)
                                    : found.table->FindColumn(column.id));
  }
  return found;
}

std::string HistorySession::QualifiedName(const catalog::TableDescriptor& table) {
  return sql::QuoteIdentifier(table.schema) + "." + sql::QuoteIdentifier(table.name);
}

sql::SqlResult<sql::TableFunctionRowsPtr> HistorySession::RowsAsOf(const sql::Type& row_type,
                                                                   int64_t version) {
  SQL_ASSIGN_OR_RETURN(const catalog::SnapshotPtr catalog, context_.ExactCatalog());
  const catalog::TablePtr today = catalog->FindTableByRowType(row_type.oid);
  if (today == nullptr) {
    return sql::SqlStatus("42809",
                          "the first argument of borealis.as_of must be a table's row type")
        .WithHint("Write borealis.as_of(NULL::my_table, ...).");
  }
  SQL_ASSIGN_OR_RETURN(Past past, OpenPast(version, catalog->database().oid));
  SQL_ASSIGN_OR_RETURN(const PastTable then, FindPastTable(past, *today));
  std::string columns;
  for (const catalog::ColumnDescriptor* column : then.columns) {
    columns += (columns.empty() ? "" : ", ") +
               (column == nullptr ? "NULL" : sql::QuoteIdentifier(column->name));
  }
  const std::string text = "SELECT " + columns + " FROM " + QualifiedName(*then.table);
  SQL_ASSIGN_OR_RETURN(auto statements, parser::Parse(text));
  const QueryPtr query = MakeQuery(SharedText(text), std::move(statements.at(0).statement));
  const PlanScope scope{catalog->database().oid, context_.current_role(), {}, ""};
  SQL_ASSIGN_OR_RETURN(const planner::PlanRef plan,
                       PlanFor(query.get(), past.catalog, scope, kWithoutLocks));
  SQL_RETURN_IF_ERROR(context_.CheckPrivileges(*plan, *past.catalog));
  context_.AuditInnerPlan(*plan, *past.catalog);
  executor::ExecContext execution = context_.MakeExecContext(past.catalog, nullptr, false);
  execution.txn = past.txn.get();
  SQL_ASSIGN_OR_RETURN(auto run, executor::Execution::Start(plan, execution));
  std::vector<sql::Type> types;
  for (const catalog::ColumnDescriptor& column : today->columns) {
    if (!column.hidden) types.push_back(column.type());
  }
  return sql::TableFunctionRowsPtr(std::make_unique<PastRows>(
      std::move(past.txn), std::move(run), std::move(types), IoOfSession(context_.functions())));
}

}  // namespace borealis::session
