#include "common/sql_client/script.h"

#include <poll.h>

#include <cstdlib>
#include <memory>

#include "common/sql_client/impl.h"

namespace borealis::sql_client {
namespace {

constexpr env::Duration kCancelPoll = std::chrono::milliseconds(100);
// How long the server may take to honour a cancel request before the session is given up.
constexpr env::Duration kCancelGrace = std::chrono::seconds(10);
constexpr uint32_t kTextTypeOid = 25;

ServerMessage MessageOf(const PGresult* result) {
  return {Field(result, PG_DIAG_SEVERITY),
          Field(result, PG_DIAG_SQLSTATE),
          Field(result, PG_DIAG_MESSAGE_PRIMARY),
          Field(result, PG_DIAG_MESSAGE_DETAIL),
          Field(result, PG_DIAG_MESSAGE_HINT),
          std::atoi(Field(result, PG_DIAG_STATEMENT_POSITION).c_str())};
}

// One script on a non-blocking connection. Methods that return bool say whether the session lives.
class ScriptRun {
 public:
  ScriptRun(PGconn* conn, const ScriptOptions& options)
      : conn_(conn),
        options_(options),
        deadline_(env::SystemClock().Monotonic() + options.timeout),
        previous_receiver_(PQsetNoticeReceiver(conn, OnNotice, this)) {}
  ~ScriptRun() { PQsetNoticeReceiver(conn_, previous_receiver_, nullptr); }

  ScriptResult Run(const std::string& sql) {
    result_.lost = !Exchange(sql) || PQstatus(conn_) != CONNECTION_OK;
    if (result_.lost && (!result_.error || result_.error->sqlstate.empty())) {
      const std::string why = FirstLine(PQerrorMessage(conn_));
      result_.error = {"FATAL", "08006", why.empty() ? "the server does not answer" : why,
                       "",      "",      0};
    }
    const PGTransactionStatusType state = PQtransactionStatus(conn_);
    if (state == PQTRANS_INTRANS) result_.transaction = TransactionState::kOpen;
    if (state == PQTRANS_INERROR) result_.transaction = TransactionState::kFailed;
    return std::move(result_);
  }

 private:
  static void OnNotice(void* self, const PGresult* notice) {
    auto* run = static_cast<ScriptRun*>(self);
    if (run->result_.notices.size() >= run->options_.notices_max) return;
    run->result_.notices.push_back(MessageOf(notice));
  }

  bool Exchange(const std::string& sql) {
    if (PQsendQuery(conn_, sql.c_str()) == 0) return false;
    PQsetSingleRowMode(conn_);
    if (!Flush()) return false;
    for (;;) {
      while (PQisBusy(conn_) != 0) {
        if (!Await(POLLIN)) return false;
      }
      const std::unique_ptr<PGresult, void (*)(PGresult*)> next(PQgetResult(conn_), PQclear);
      if (next == nullptr) return true;
      if (!Take(next.get())) return false;
    }
  }

  bool Flush() {
    for (int left = PQflush(conn_); left != 0; left = PQflush(conn_)) {
      if (left < 0 || !Await(POLLIN | POLLOUT)) return false;
    }
    return true;
  }

  // Waits briefly for the socket and reads what is there. Sends the cancel request when it is due.
  bool Await(short events) {
    const env::MonotonicTime now = env::SystemClock().Monotonic();
    if (cancel_sent_ && now >= deadline_) return false;
    if (!cancel_sent_ && (now >= deadline_ || (options_.cancelled && options_.cancelled()))) {
      const std::unique_ptr<PGcancel, void (*)(PGcancel*)> cancel(PQgetCancel(conn_), PQfreeCancel);
      char why[256];
      if (cancel == nullptr || PQcancel(cancel.get(), why, sizeof why) == 0) return false;
      cancel_sent_ = true;
      deadline_ = env::SystemClock().Monotonic() + kCancelGrace;
    }
    WaitFor(conn_, events, now + kCancelPoll);
    return PQconsumeInput(conn_) != 0;
  }

  bool Take(PGresult* next) {
    const ExecStatusType status = PQresultStatus(next);
    if (status == PGRES_SINGLE_TUPLE) {
      AddRow(next);
    } else if (status == PGRES_TUPLES_OK || status == PGRES_COMMAND_OK) {
      for (int i = 0; i < PQnfields(next); ++i) {
        current_.columns.push_back({PQfname(next, i), PQftype(next, i)});
      }
      current_.tag = PQcmdStatus(next);
      result_.statements.push_back(std::move(current_));
      current_ = {};
    } else if (status == PGRES_COPY_OUT) {
      return CopyOut();
    } else if (status == PGRES_COPY_IN) {
      return PQputCopyEnd(conn_, "this client cannot send COPY data") == 1 && Flush();
    } else if (status == PGRES_COPY_BOTH) {
      return false;
    } else if (status != PGRES_EMPTY_QUERY && !result_.error) {
      result_.error = MessageOf(next);
    }
    return true;
  }

  // Counts a row, and returns whether to keep it. The rows that are kept have no gaps.
  bool Admit(size_t bytes) {
    const bool complete = current_.row_count++ == current_.rows.size();
    if (!complete || current_.rows.size() >= options_.rows_max) return false;
    if (bytes_ + bytes > options_.bytes_max) return false;
    bytes_ += bytes;
    return true;
  }

  void AddRow(const PGresult* row) {
    size_t bytes = 0;
    for (int i = 0; i < PQnfields(row); ++i) {
      bytes += sizeof(std::string) + static_cast<size_t>(PQgetlength(row, 0, i));
    }
    if (!Admit(bytes)) return;
    auto& values = current_.rows.emplace_back(static_cast<size_t>(PQnfields(row)));
    for (int i = 0; i < PQnfields(row); ++i) {
      if (PQgetisnull(row, 0, i) == 0) values[i] = PQgetvalue(row, 0, i);
    }
  }

  bool CopyOut() {
    current_.columns = {{"line", kTextTypeOid}};
    for (;;) {
      char* data = nullptr;
      const int got = PQgetCopyData(conn_, &data, /*async=*/1);
      if (got < 0) return true;  // the next result says how it ended
      if (got == 0) {
        if (!Await(POLLIN)) return false;
        continue;
      }
      std::string line(data, static_cast<size_t>(got));
      PQfreemem(data);
      if (line.back() == '\n') line.pop_back();
      if (Admit(sizeof(std::string) + line.size())) current_.rows.push_back({std::move(line)});
    }
  }

  PGconn* const conn_;
  const ScriptOptions& options_;
  env::MonotonicTime deadline_;
  const PQnoticeReceiver previous_receiver_;
  bool cancel_sent_ = false;
  size_t bytes_ = 0;
  StatementResult current_;
  ScriptResult result_;
};

}  // namespace

ScriptResult Connection::RunScript(const std::string& sql, const ScriptOptions& options) {
  ScriptResult result = ScriptRun(impl_->conn, options).Run(sql);
  impl_->broken = result.lost;
  return result;
}

}  // namespace borealis::sql_client
