// What the files of this module share about a connection.
#pragma once

#include <libpq-fe.h>

#include <string>

#include "common/sql_client/connection.h"

namespace borealis::sql_client {

struct Connection::Impl {
  PGconn* conn = nullptr;
  std::string target;
  bool broken = false;
  Answer fatal;  // the error with which the server has ended the session, if it has a SQLSTATE
  ~Impl() {
    if (conn != nullptr) PQfinish(conn);
  }
};

// True when the socket was ready for `events` before the deadline.
bool WaitFor(PGconn* conn, short events, env::MonotonicTime deadline);
std::string FirstLine(const char* text);
// Returns a field of an error or notice, or "" if it has none.
std::string Field(const PGresult* result, int code);

}  // namespace borealis::sql_client
