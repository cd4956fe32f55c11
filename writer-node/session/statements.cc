// Running one statement in its transaction; running it again when it lost.
#include "common/env/loop_lock.h"
#include "writer-node/session/code/code_session.h"
#include "writer-node/session/ddl_host.h"
#include "writer-node/session/errors.h"
#include "writer-node/session/history/history_session.h"
#include "writer-node/session/pooling/pooled_session.h"
#include "writer-node/session/session.h"

namespace borealis::session {
namespace {

// A lost single-statement transaction is run again after a pause: uniform up to a cap that doubles
// from 1 ms to 32 ms, and halves again beyond the sixth turn. So a crowd on one row spreads out
// first, and whoever has lost most waits least.
constexpr int kGrowingTurns = 6;
constexpr env::Duration kRetryTimeMax = std::chrono::seconds(5);
// With no more output than this waiting, a small answer does not fill the connection's buffer.
constexpr size_t kSharedOutputBytesMax = 16u << 10;

env::Duration PauseCap(int attempt) {
  const int exponent = attempt < kGrowingTurns ? attempt : 2 * kGrowingTurns - 1 - attempt;
  return std::chrono::milliseconds(1) * (1 << std::max(exponent, 0));
}

}  // namespace

void Session::BeginStatement() {
  locks_.BeginStatement();
  lock_waits_.BeginStatement();
  code_->BeginClientStatement();
  statement_.Begin(std::chrono::milliseconds(settings_.Int(SettingId::kStatementTimeout)));
  usage_->BeginStatement();
}

void Session::EndStatement() {
  work_.EndStatement();
  lock_waits_.EndStatement();
  sequences_.EndStatement();
  block_.EndStatement();
  const env::Duration took = statement_.End();
  usage_->EndStatement(took);
  functions_.ForgetActivity();
  statement_catalog_ = nullptr;  // an idle session would keep it from going
  SessionMetrics& metrics = manager_->metrics();
  metrics.statements.Add();
  // The operator checks declared databases and roles regularly, also in a cluster that is idle.
  if (settings_.Text(SettingId::kApplicationName) != std::string_view("borealis-operator")) {
    metrics.client_statements.Add();
  }
  metrics.statement_micros.Record(static_cast<uint64_t>(took.count()));
}

catalog::SnapshotPtr Session::StatementCatalog() {
  return statement_catalog_ != nullptr ? statement_catalog_ : LatestCatalog();
}

// The newest catalog at hand may lack what another writer has just acknowledged. Without a quorum
// it has to do.
catalog::SnapshotPtr Session::LookupCatalog() {
  env::HoldLoopLock();
  if (block_.txn() != nullptr && block_.txn()->active()) {
    if (auto exact = ExactCatalog(); exact.ok()) return *std::move(exact);
  }
  return StatementCatalog();
}

sql::SqlStatus Session::RunInTransaction(const Work& work, bool auto_commit, Outcome* outcome) {
  began_transaction_ = block_.state() == IdleState();
  if (auto_commit) return RunAutoCommit(work, outcome);
  // Work that ends a failed block looks at the state itself (utility.cc).
  if (block_.state() == IdleState()) SQL_RETURN_IF_ERROR(block_.StartImplicit());
  HistorySession::FollowSetting(*this);
  return work(outcome);
}

sql::SqlStatus Session::RunAutoCommit(const Work& work, Outcome* outcome) {
  pgwire::Encoder& out = connection_.out();
  const size_t mark = out.size();
  const uint64_t sent = connection_.bytes_sent();
  env::MonotonicTime began = statement_.began();
  for (int attempt = 0;; ++attempt) {
    *outcome = {};
    may_share_commit_ =
        attempt == 0 && mark < kSharedOutputBytesMax && settings_.Int(SettingId::kRetriesMax) > 0;
    SQL_RETURN_IF_ERROR(block_.StartImplicit());
    HistorySession::FollowSetting(*this);
    SqlStatus status = work(outcome);
    // The guest of a shared commit has read a row that is not committed. If its answer cannot wait
    // in the buffer, or could not be formatted, it runs again alone.
    const bool is_guest = output_.holds_rows();
    output_.set_holds_rows(false);
    if (is_guest && (!status.ok() || out.size() > 2 * kSharedOutputBytesMax)) {
      status = statement_.cancelled()
                   ? statement_.CancelStatus()
                   : SqlStatus("40001", "could not serialize access due to concurrent update");
    }
    // Whoever has waited long for a row has not lost often.
    if (block_.txn() != nullptr) began += block_.txn()->lock_wait();
    portals_.StopRuns();
    // The work may have ended the transaction itself, or opened a block.
    if (status.ok()) {
      using Final = PooledSession::FinalCommit;
      const Final commit(pooled_.get(), outcome->suspended ? Final::kSuspended : Final::kComplete,
                         outcome->tag);
      status = block_.CommitImplicit(StatementCatalog().get());
    }
    if (status.ok()) {
      manager_->metrics().commits.Add();
      return status;
    }
    block_.Fail();
    // Rows, notices and COPY's invitation that went out cannot be taken back, nor advisory locks.
    const bool unseen = connection_.bytes_sent() == sent && out.size() >= mark &&
                        !locks_.used_by_statement() && !code_->has_committed();
    if (is_guest && unseen) out.TruncateTo(mark);
    if (Hooks<DdlHost>().TakeFailedInSteps()) return status;
    if (!unseen || !IsRetryable(status) || !BackOff(attempt, began)) return status;
    out.TruncateTo(mark);
    audit_.Rewind(0);
    code_->BeginClientStatement();
    statement_catalog_ = nullptr;
    SQL_RETURN_IF_ERROR(CatchUp());
  }
}

// A statement that starts at the local version would lose again to the same commit for as long as
// the stream has not brought it here.
sql::SqlStatus Session::CatchUp() {
  storage_client::Storage* storage = services_.txns->storage();
  const std::chrono::milliseconds wait(settings_.Int(SettingId::kQuorumWait));
  SQL_ASSIGN_OR_RETURN_BASE(Version version, storage->ReadIndex(wait));
  SQL_RETURN_IF_BASE_ERROR(storage->WaitForLocal(version, wait));
  return {};
}

bool Session::BackOff(int attempt, env::MonotonicTime began) {
  env::HoldLoopLock();
  if (attempt >= settings_.Int(SettingId::kRetriesMax) || statement_.cancelled()) return false;
  if (services_.loop->clock().Monotonic() - began > kRetryTimeMax) return false;
  manager_->metrics().retries.Add();
  const auto cap = static_cast<uint64_t>(PauseCap(attempt).count());
  const env::Duration pause(static_cast<int64_t>(services_.random->Uniform(cap) + 1));
  // Either the time is over, or the statement was cancelled.
  return statement_.event().WaitFor(pause).code() == Code::kDeadlineExceeded;
}

sql::SqlStatus Session::RunPortal(Portal* portal, int64_t limit, bool auto_commit,
                                  Outcome* outcome) {
  if (portal->query->statement == nullptr) {
    outcome->empty = true;
    return {};
  }
  if (IsPlanned(*portal->query->statement)) {
    SQL_RETURN_IF_ERROR(block_.CheckUsable());
    return RunPlanned(portal, limit, auto_commit, outcome, nullptr);
  }
  if (!portal->done) {
    SQL_RETURN_IF_ERROR(RunUtility(portal, auto_commit, outcome));
    portal->tag = outcome->tag;
    portal->done = true;
  }
  // Rows of SHOW, EXPLAIN, FETCH, EXECUTE.
  int64_t count = 0;
  while (portal->kept.HasNext()) {
    if (limit > 0 && count == limit) {
      outcome->suspended = true;
      return {};
    }
    SQL_ASSIGN_OR_RETURN(const sql::Row* const row, portal->kept.Next());
    SQL_RETURN_IF_ERROR(output_.SendRow(*portal, portal->formats, *row, Io()));
    ++count;
  }
  outcome->tag = portal->tag;
  return {};
}

}  // namespace borealis::session
