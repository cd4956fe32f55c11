#include "common/sql_client/connection.h"

#include <libpq-fe.h>
#include <poll.h>

#include "common/sql_client/impl.h"

namespace borealis::sql_client {

bool WaitFor(PGconn* conn, short events, env::MonotonicTime deadline) {
  for (;;) {
    auto left = std::chrono::duration_cast<std::chrono::milliseconds>(
        deadline - env::SystemClock().Monotonic());
    if (left.count() <= 0) return false;
    pollfd poll_fd{PQsocket(conn), events, 0};
    if (poll_fd.fd < 0) return false;
    int ready = poll(&poll_fd, 1, static_cast<int>(left.count()) + 1);
    if (ready > 0) return true;
    if (ready < 0 && errno != EINTR) return false;
  }
}

std::string FirstLine(const char* text) {
  std::string line(text == nullptr ? "" : text);
  size_t end = line.find('\n');
  return end == std::string::npos ? line : line.substr(0, end);
}

std::string Field(const PGresult* result, int code) {
  const char* text = PQresultErrorField(result, code);
  return text == nullptr ? "" : text;
}

namespace {

// Keeps the FATAL error that ends a session, such as 57P01. libpq reports it as a notice if it
// comes between two statements, and follows it with an error of its own that has no SQLSTATE.
class FatalErrorWatch {
 public:
  FatalErrorWatch(PGconn* conn, Answer* fatal)
      : conn_(conn), fatal_(fatal), previous_(PQsetNoticeReceiver(conn, OnNotice, this)) {}
  ~FatalErrorWatch() { PQsetNoticeReceiver(conn_, previous_, nullptr); }
  FatalErrorWatch(const FatalErrorWatch&) = delete;
  FatalErrorWatch& operator=(const FatalErrorWatch&) = delete;

  // Returns whether the result is such an error.
  bool Note(const PGresult* result) {
    if (Field(result, PG_DIAG_SEVERITY_NONLOCALIZED) != "FATAL") return false;
    fatal_->sqlstate = Field(result, PG_DIAG_SQLSTATE);
    fatal_->message = Field(result, PG_DIAG_MESSAGE_PRIMARY);
    fatal_->detail = Field(result, PG_DIAG_MESSAGE_DETAIL);
    return true;
  }

  Answer Broken(const std::string& why) const {
    Answer answer = *fatal_;
    answer.lost = true;
    if (!answer.sqlstate.empty()) return answer;
    const std::string reason = FirstLine(PQerrorMessage(conn_));
    answer.message = reason.empty() ? why : reason;
    return answer;
  }

 private:
  static void OnNotice(void* watch, const PGresult* notice) {
    auto* const self = static_cast<FatalErrorWatch*>(watch);
    if (!self->Note(notice)) self->previous_(nullptr, notice);
  }

  PGconn* const conn_;
  Answer* const fatal_;
  const PQnoticeReceiver previous_;
};

// Adds what one PGresult says to the answer.
void Collect(PGresult* result, Answer* answer) {
  switch (PQresultStatus(result)) {
    case PGRES_COMMAND_OK:
    case PGRES_EMPTY_QUERY:
      answer->ok = answer->sqlstate.empty();
      answer->tag = PQcmdStatus(result);
      return;
    case PGRES_TUPLES_OK:
      answer->ok = answer->sqlstate.empty();
      for (int column = 0; column < PQnfields(result); column++) {
        answer->columns.emplace_back(PQfname(result, column));
      }
      for (int row = 0; row < PQntuples(result); row++) {
        std::vector<std::string> values;
        for (int column = 0; column < PQnfields(result); column++) {
          values.emplace_back(PQgetvalue(result, row, column));
        }
        answer->rows.push_back(std::move(values));
      }
      return;
    default:
      answer->ok = false;
      answer->sqlstate = Field(result, PG_DIAG_SQLSTATE);
      answer->message = Field(result, PG_DIAG_MESSAGE_PRIMARY);
      answer->detail = Field(result, PG_DIAG_MESSAGE_DETAIL);
  }
}

}  // namespace

Connection::Connection(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Connection::~Connection() = default;

bool Connection::usable() const {
  return !impl_->broken && PQstatus(impl_->conn) == CONNECTION_OK;
}

Result<std::string> Connection::ScramVerifier(const std::string& password) const {
  const std::unique_ptr<char, void (*)(void*)> verifier(
      PQencryptPasswordConn(impl_->conn, password.c_str(), "", "scram-sha-256"), PQfreemem);
  if (verifier == nullptr) return Internal(FirstLine(PQerrorMessage(impl_->conn)));
  return std::string(verifier.get());
}

Result<std::unique_ptr<Connection>> Connection::Open(const Target& target, const Credentials& who,
                                                     env::Duration timeout) {
  const char* keys[] = {"host",    "port",    "user",        "password",         "dbname",
                        "sslmode", "options", "sslrootcert", "application_name", "channel_binding",
                        nullptr};
  const char* values[] = {target.host.c_str(),
                          target.port.c_str(),
                          who.user.c_str(),
                          who.password.c_str(),
                          who.database.c_str(),
                          who.tls_ca.empty() ? "prefer" : "verify-full",
                          who.options.c_str(),
                          who.tls_ca.c_str(),
                          who.application.c_str(),
                          who.bind_channel ? "require" : "prefer",
                          nullptr};
  auto impl = std::make_unique<Impl>();
  impl->target = target.name;
  impl->conn = PQconnectStartParams(keys, values, 0);
  if (impl->conn == nullptr) return ResourceExhausted("libpq: out of memory");
  auto deadline = env::SystemClock().Monotonic() + timeout;
  PostgresPollingStatusType status = PGRES_POLLING_WRITING;
  while (status != PGRES_POLLING_OK) {
    if (PQstatus(impl->conn) == CONNECTION_BAD || status == PGRES_POLLING_FAILED) {
      std::string why = FirstLine(PQerrorMessage(impl->conn));
      bool refused = why.find("password authentication failed") != std::string::npos;
      return Status(refused ? Code::kUnauthenticated : Code::kUnavailable,
                    "writer " + target.name + ": " + why);
    }
    if (!WaitFor(impl->conn, status == PGRES_POLLING_READING ? POLLIN : POLLOUT, deadline)) {
      return DeadlineExceeded("writer " + target.name + ": no session in time");
    }
    status = PQconnectPoll(impl->conn);
  }
  PQsetnonblocking(impl->conn, 1);
  return std::unique_ptr<Connection>(new Connection(std::move(impl)));
}

Answer Connection::Execute(const std::string& sql, const std::vector<std::string>& parameters,
                           env::Duration timeout) {
  PGconn* conn = impl_->conn;
  auto deadline = env::SystemClock().Monotonic() + timeout;
  std::vector<const char*> values;
  for (const std::string& parameter : parameters) values.push_back(parameter.c_str());
  FatalErrorWatch watch(conn, &impl_->fatal);
  impl_->broken = true;  // until a whole answer is there
  if (PQsendQueryParams(conn, sql.c_str(), static_cast<int>(values.size()), nullptr, values.data(),
                        nullptr, nullptr, 0) == 0) {
    return watch.Broken("the connection is closed");
  }
  for (int left = PQflush(conn); left != 0; left = PQflush(conn)) {
    if (left < 0) return watch.Broken("the connection broke");
    if (!WaitFor(conn, POLLIN | POLLOUT, deadline)) return watch.Broken("no answer in time");
    if (PQconsumeInput(conn) == 0) return watch.Broken("the connection broke");
  }
  Answer answer;
  for (;;) {
    while (PQisBusy(conn) != 0) {
      if (!WaitFor(conn, POLLIN, deadline)) return watch.Broken("no answer in time");
      if (PQconsumeInput(conn) == 0 && PQisBusy(conn) != 0) {
        return watch.Broken("the connection broke");
      }
    }
    PGresult* result = PQgetResult(conn);
    if (result == nullptr) break;
    watch.Note(result);
    Collect(result, &answer);
    PQclear(result);
  }
  if (PQstatus(conn) != CONNECTION_OK) return watch.Broken("the connection broke");
  impl_->broken = false;
  return answer;
}

}  // namespace borealis::sql_client
