#include "chaos/workload/client.h"

#include <cstdlib>

#include "common/env/thread.h"

namespace borealis::chaos {

void WorkloadRun::Finding(const std::string& sentence) {
  std::lock_guard<std::mutex> lock(mu);
  if (findings.size() < kFindingsMax) findings.push_back(sentence);
}

void WorkloadRun::Anomaly(const std::string& sentence) {
  Finding(sentence);
  std::lock_guard<std::mutex> lock(mu);
  anomalies++;
}

Connection* RovingSession::Get() {
  if (connection_ != nullptr) return connection_.get();
  for (size_t tried = 0; tried < options_.targets.size(); tried++) {
    auto opened =
        Connection::Open(options_.targets[target_], options_.credentials, options_.connect_timeout);
    if (opened.ok()) {
      connection_ = std::move(*opened);
      connected_at_ = env::SystemClock().Monotonic();
      return connection_.get();
    }
    target_ = (target_ + 1) % options_.targets.size();
  }
  return nullptr;
}

void RovingSession::MoveOn() {
  connection_.reset();
  target_ = (target_ + 1) % options_.targets.size();
}

void RovingSession::ReturnIfDue() {
  constexpr env::Duration kStay = std::chrono::seconds(2);
  if (target_ == home_ || connection_ == nullptr) return;
  if (env::SystemClock().Monotonic() - connected_at_ < kStay) return;
  connection_.reset();
  target_ = home_;
}

Told TransactOnce(WorkloadRun& run, RovingSession& session, int64_t id, const std::string& begin,
                  const TxnBody& body) {
  const env::Duration timeout = run.options.statement_timeout;
  Connection* connection = session.Get();
  const env::MonotonicTime began = env::SystemClock().Monotonic();
  Answer answer;
  if (connection != nullptr) answer = connection->Execute(begin, {}, timeout);
  if (answer.ok) answer = body(*connection);
  const bool at_commit = answer.ok;
  if (at_commit) answer = connection->Execute("COMMIT", {}, timeout);
  const Told told = Judge(answer, at_commit);
  run.history.Record(id, told);
  const env::MonotonicTime ended = env::SystemClock().Monotonic();
  if (told == Told::kAcknowledged) {
    run.gaps.Acknowledged(ended);
    run.meter.Succeeded(began, ended);
    return told;
  }
  run.history.Error(answer);
  run.meter.Failed(answer, ended);
  // Classes 57 and 08 say that this writer cannot help now.
  if (connection != nullptr &&
      (answer.lost || !connection->usable() ||
       (!at_commit && !connection->Execute("ROLLBACK", {}, timeout).ok) ||
       answer.sqlstate.starts_with("57") || answer.sqlstate.starts_with("08"))) {
    session.MoveOn();
  }
  env::BlockThreadFor(kRetryPause);
  return told;
}

Told Transact(WorkloadRun& run, RovingSession& session, int64_t id, const std::string& begin,
              const TxnBody& body) {
  Told told = Told::kRefused;
  while (told == Told::kRefused && !run.stop) told = TransactOnce(run, session, id, begin, body);
  return told;
}

int64_t FirstNumber(const Answer& answer) {
  return answer.rows.empty() ? 0 : std::strtoll(answer.rows[0][0].c_str(), nullptr, 10);
}

}  // namespace borealis::chaos
