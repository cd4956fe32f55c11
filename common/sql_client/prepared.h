// A session that runs prepared statements at little cost to the client, for load generators.
#pragma once

#include <initializer_list>
#include <memory>
#include <string>
#include <string_view>

#include "common/base/status.h"

struct pg_conn;
struct pg_result;

namespace borealis::sql_client {

// Holds the rows of one statement, in text format.
class PreparedRows {
 public:
  explicit PreparedRows(pg_result* result);

  int size() const;
  // Returns "" for NULL. The text lives as long as this object.
  std::string_view At(int row, int column) const;

 private:
  std::unique_ptr<pg_result, void (*)(pg_result*)> result_;
};

// Calls block without a deadline. A serialization failure or a deadlock is returned as kConflict,
// and any other error as kUnavailable. Not thread-safe.
class PreparedSession {
 public:
  // Connects with a libpq URI or connection string. The PG* variables supply what it leaves out.
  static Result<PreparedSession> Open(const std::string& uri);

  Status Prepare(const char* name, const char* sql);
  Result<PreparedRows> Execute(const char* name, std::initializer_list<std::string> parameters);

 private:
  explicit PreparedSession(pg_conn* conn);
  Result<PreparedRows> Check(const char* name, pg_result* result) const;

  std::unique_ptr<pg_conn, void (*)(pg_conn*)> conn_;
};

}  // namespace borealis::sql_client
