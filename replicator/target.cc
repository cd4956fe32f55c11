#include "replicator/target.h"

#include <utility>

namespace borealis::replicator {
namespace {

constexpr env::Duration kCopySilenceMax = std::chrono::minutes(10);

constexpr char kBookkeeping[] = R"(
CREATE SCHEMA IF NOT EXISTS borealis_replication;
CREATE TABLE IF NOT EXISTS borealis_replication.progress (
  replication text PRIMARY KEY, epoch bigint NOT NULL, lsn text NOT NULL);
CREATE TABLE IF NOT EXISTS borealis_replication.columns (
  replication text, schema_name text, table_name text, source_oid bigint, copied_at text,
  row_filter text, number int, name text, type_oid bigint, typmod int, type text, is_key boolean,
  PRIMARY KEY (replication, schema_name, table_name, number));)";

std::string AboutTable(const Table& table) {
  return " AND schema_name = " + QuoteText(table.schema) +
         " AND table_name = " + QuoteText(table.relation);
}

}  // namespace

Target::Target(std::unique_ptr<sql_client::Stream> stream, const std::string& name)
    : stream_(std::move(stream)),
      quoted_name_(QuoteText(name)),
      mine_(" WHERE replication = " + quoted_name_) {}

Result<Target> Target::Open(std::unique_ptr<sql_client::Stream> stream, const std::string& name) {
  Target target(std::move(stream), name);
  ASSIGN_OR_RETURN(const auto progress,
                   target.stream_->Query(std::string(kBookkeeping) +
                                         "INSERT INTO borealis_replication.progress AS p VALUES (" +
                                         target.quoted_name_ +
                                         ", 1, '0/0') ON CONFLICT (replication) DO UPDATE "
                                         "SET epoch = p.epoch + 1 RETURNING epoch, lsn"));
  target.epoch_ = progress.at(0).at(0);
  target.position_ = ParseLsn(progress.at(0).at(1));
  ASSIGN_OR_RETURN(
      const auto columns,
      target.stream_->Query("SELECT schema_name, table_name, source_oid, copied_at, "
                            "row_filter, false, number, name, type_oid, typmod, type, is_key "
                            "FROM borealis_replication.columns" +
                            target.mine_));
  target.tables_ = TablesOfRows(columns);
  return target;
}

Result<sql_client::Stream::Rows> Target::Run(const std::string& sql) {
  return stream_->Query(std::exchange(in_transaction_, true) ? sql : "BEGIN;" + sql);
}

void Target::MarkOutOfDate(const std::string& name) {
  Table& table = tables_.at(name);
  if (std::exchange(table.oid, 0) == 0) return;
  script_.Add("UPDATE borealis_replication.columns SET source_oid = 0" + mine_ + AboutTable(table));
}

Status Target::Reshape(const Table& published, Lsn copied_at) {
  Table& present = tables_[published.name];
  if (present.columns != published.columns) {
    ASSIGN_OR_RETURN(const auto key,
                     Run("SELECT conname FROM pg_constraint WHERE contype = 'p' AND conrelid = " +
                         QuoteText(published.name) + "::regclass"));
    script_.Add(ReshapeStatements(present, published, key.empty() ? "" : key[0][0]));
  }
  present = published;
  present.copied_at = copied_at;
  script_.Add("DELETE FROM borealis_replication.columns" + mine_ + AboutTable(present));
  for (const Column& column : present.columns) {
    std::string values = quoted_name_;
    for (const std::string& value :
         {present.schema, present.relation, std::to_string(present.oid), FormatLsn(copied_at),
          present.filter, std::to_string(column.number), column.name,
          std::to_string(column.type_oid), std::to_string(column.typmod), column.type,
          std::string(column.is_key ? "t" : "f")}) {
      values += ", " + QuoteText(value);
    }
    script_.Add("INSERT INTO borealis_replication.columns VALUES (" + values + ")");
  }
  return Send();
}

Status Target::AddColumns(const Table& published) {
  const Table& present = tables_.at(published.name);
  if (present.columns == published.columns) return Status::Ok();
  return Reshape(published, present.copied_at);
}

Status Target::Empty(const Table& published) {
  const std::string& name = published.name;
  ASSIGN_OR_RETURN(const auto exists,
                   Run("SELECT to_regclass(" + QuoteText(name) + ") IS NOT NULL"));
  if (exists.at(0).at(0) != "t") {
    tables_.erase(name);
    return Run("CREATE SCHEMA IF NOT EXISTS " + QuoteName(published.schema) + "; CREATE TABLE " +
               name + " ()")
        .status();
  }
  if (tables_.contains(name)) return Run("TRUNCATE " + name).status();
  ASSIGN_OR_RETURN(const auto rows, Run("SELECT 1 FROM " + name + " LIMIT 1"));
  if (rows.empty()) return Status::Ok();
  return AlreadyExists("target: the table " + name + " has rows already; drop or empty it");
}

Result<uint64_t> Target::Copy(const Table& published, sql_client::Stream& source, Lsn snapshot) {
  RETURN_IF_ERROR(Empty(published));
  RETURN_IF_ERROR(Reshape(published, snapshot));
  const std::string columns = ColumnList(published.columns);
  const std::string filter = published.filter.empty() ? "" : " WHERE " + published.filter;
  RETURN_IF_ERROR(
      source.Query("COPY (SELECT " + columns + " FROM " + published.name + filter + ") TO STDOUT")
          .status());
  RETURN_IF_ERROR(Run("COPY " + published.name + " (" + columns + ") FROM STDIN").status());
  for (uint64_t rows = 0;; rows++) {
    ASSIGN_OR_RETURN(const std::optional<std::string> row, source.Read(kCopySilenceMax));
    if (!row) {
      if (source.reading()) return DeadlineExceeded("source: no rows in time");
      RETURN_IF_ERROR(stream_->EndWrite());
      return rows;
    }
    RETURN_IF_ERROR(stream_->Write(*row));
  }
}

Status Target::Send() {
  return Run(script_.Take()).status();
}

Status Target::Commit(Lsn position) {
  script_.Add("UPDATE borealis_replication.progress SET lsn = " + QuoteText(FormatLsn(position)) +
              mine_ + " AND epoch = " + epoch_ + " RETURNING 1");
  ASSIGN_OR_RETURN(const auto updated, Run(script_.Take()));
  if (updated.empty()) return Unavailable("target: another process has taken over");
  RETURN_IF_ERROR(stream_->Query("COMMIT").status());
  position_ = position;
  in_transaction_ = false;
  return Status::Ok();
}

}  // namespace borealis::replicator
