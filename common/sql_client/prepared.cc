#include "common/sql_client/prepared.h"

#include <libpq-fe.h>

#include <vector>

#include "common/sql_client/impl.h"

namespace borealis::sql_client {

PreparedRows::PreparedRows(pg_result* result) : result_(result, PQclear) {}

int PreparedRows::size() const {
  return PQntuples(result_.get());
}

std::string_view PreparedRows::At(int row, int column) const {
  return {PQgetvalue(result_.get(), row, column),
          static_cast<size_t>(PQgetlength(result_.get(), row, column))};
}

PreparedSession::PreparedSession(pg_conn* conn) : conn_(conn, PQfinish) {}

Result<PreparedSession> PreparedSession::Open(const std::string& uri) {
  PreparedSession session(PQconnectdb(uri.c_str()));
  if (PQstatus(session.conn_.get()) != CONNECTION_OK) {
    return Unavailable(FirstLine(PQerrorMessage(session.conn_.get())));
  }
  return session;
}

Status PreparedSession::Prepare(const char* name, const char* sql) {
  return Check(name, PQprepare(conn_.get(), name, sql, 0, nullptr)).status();
}

Result<PreparedRows> PreparedSession::Execute(const char* name,
                                              std::initializer_list<std::string> parameters) {
  std::vector<const char*> values;
  values.reserve(parameters.size());
  for (const std::string& parameter : parameters) values.push_back(parameter.c_str());
  return Check(name, PQexecPrepared(conn_.get(), name, static_cast<int>(values.size()),
                                    values.data(), nullptr, nullptr, 0));
}

Result<PreparedRows> PreparedSession::Check(const char* name, pg_result* result) const {
  PreparedRows rows(result);
  const ExecStatusType status = PQresultStatus(result);
  if (status == PGRES_COMMAND_OK || status == PGRES_TUPLES_OK) return rows;
  const std::string sqlstate = Field(result, PG_DIAG_SQLSTATE);
  return Status(sqlstate == "40001" || sqlstate == "40P01" ? Code::kConflict : Code::kUnavailable,
                std::string(name) + ": " + sqlstate + " " + FirstLine(PQerrorMessage(conn_.get())));
}

}  // namespace borealis::sql_client
