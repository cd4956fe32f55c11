#include "writer-node/session/session.h"

#include <tuple>

#include "common/env/crash.h"
#include "common/env/loop_lock.h"
#include "writer-node/executor/deferred.h"
#include "writer-node/session/audit/session_log.h"
#include "writer-node/session/client_text.h"
#include "writer-node/session/code/code_session.h"
#include "writer-node/session/errors.h"
#include "writer-node/session/login.h"
#include "writer-node/session/pooling/pooled_session.h"
#include "writer-node/session/table_locks.h"

namespace borealis::session {
namespace {

constexpr env::Duration kLastWordsTimeout = std::chrono::seconds(2);

}  // namespace

class Session::CommitHooks final : public TransactionHooks {
 public:
  explicit CommitHooks(Session* session) : session_(session) {}

  bool needs_loop_lock() const override { return false; }

  sql::SqlStatus BeforeCommit() override {
    if (session_->block_.txn()->has_writes()) commit_began_ = Now();
    if (!executor::HasDeferredChecks(session_->block_.txn())) return {};
    env::HoldLoopLock();
    // The checks begin a statement, which makes the transaction forget a cancel.
    SQL_RETURN_IF_ERROR(session_->statement_.CancelStatus());
    SetLockTimeouts(session_->settings_, session_->block_.txn());
    return executor::CheckDeferredConstraints(
        session_->MakeExecContext(session_->StatementCatalog(), nullptr, false));
  }

  void AfterTransaction(bool committed) override {
    if (const auto began = std::exchange(commit_began_, std::nullopt)) {
      session_->manager_->recent_commits().Record(static_cast<uint64_t>((Now() - *began).count()));
    }
  }

 private:
  env::MonotonicTime Now() const { return session_->services_.loop->clock().Monotonic(); }

  Session* const session_;
  std::optional<env::MonotonicTime> commit_began_;
};

Session::Session(SessionManager* manager, std::unique_ptr<env::Stream> stream, int32_t pid,
                 int32_t secret)
    : manager_(manager),
      services_(manager->services()),
      connection_(std::move(stream)),
      client_{.pid = pid, .secret = secret},
      locks_(manager->services().txns->storage(), static_cast<uint64_t>(pid)),
      block_(
          manager->services().txns, &settings_, &locks_, &manager->services().loop->clock(),
          [this](std::string code, std::string text) { Warn(std::move(code), std::move(text)); }),
      portals_(static_cast<Portals&>(*block_.AddHooks(
          typeid(Portals), std::make_unique<Portals>([this] { return Spilling(); })))),
      statement_(services_.loop, &block_, [this] { return TerminationReason(); }),
      session_started_(statement_.state_changed()) {
  connection_.set_memory_check([this](size_t bytes) {
    RETURN_IF_ERROR(services_.txns->workspace()->CheckAllocation(bytes));
    return work_.CheckMemory(bytes);
  });
  virtual_tables_.session = &functions_;
  // First: deferred triggers fire before deferred constraints are checked.
  code_ = static_cast<CodeSession*>(
      block_.AddHooks(typeid(CodeSession), std::make_unique<CodeSession>(this)));
  block_.AddHooks(typeid(CommitHooks), std::make_unique<CommitHooks>(this));
  usage_ = static_cast<SessionUsage*>(
      block_.AddHooks(typeid(SessionUsage), std::make_unique<SessionUsage>(&parts_, &work_.io())));
  virtual_tables_.usage = usage_;
  virtual_tables_.is_confined = [this] { return rights().confined; };
  virtual_tables_.prepared = [this] { return prepared_.Rows(); };
  virtual_tables_.cursors = [this] { return portals_.Rows(); };
  virtual_tables_.settings = [this] { return settings_.Describe(); };
  ConnectClusterViews();
  pooled_ = PooledSession::For(this, connection_.stream());
}

Session::~Session() = default;

void Session::Run() {
  const bool resumes = pooled_ != nullptr && pooled_->open().resume;
  ready_wanted_ = !resumes;
  if (resumes ? pooled_->Resume() : Login(parts_).Run()) Serve();
  if (client_.admitted) LogDisconnection(parts_, session_started_);
  std::ignore = portals_.DropAll();  // none is active or pinned
  usage_->EndSession(statement_.terminating() || drain_ ? SessionUsage::Ending::kKilled : ending_);
  block_.Abandon();
  block_.EndSession();
  locks_.UnlockAll(/*wait=*/false);
  if (client_.has_slot) manager_->ReturnSlot();
  connection_.CloseAfterFlush(kLastWordsTimeout);
}

void Session::Serve() {
  settings_.set_superuser_check([this] { return role_.IsSuperuser(); });
  work_.Begin(client_);
  usage_->BeginSession();
  const env::ParallelScope scope;
  while (!output_.closed()) {
    env::CurrentCrashNote()->SetIdle();
    if (!BeforeRead()) return;
    work_.NoteIdle();
    waiting_ = true;
    Result<pgwire::Message> message = connection_.ReadMessage();
    waiting_ = false;
    connection_.set_read_deadline(std::nullopt);
    if (!message.ok()) {
      if (!OnReadFailure(message.status())) return;
      continue;
    }
    if (!client_.replication) env::ReleaseLoopLock();
    if (block_.state() == IdleState()) settings_.UseDefaults(manager_->defaults());
    if (!HandleMessage(*message)) return;
  }
}

// An extended query that was answered but for its ReadyForQuery is over only with that: a client
// that got CommandComplete and then the end would take what it committed for lost, and do it again.
// Who drains waits for the Sync; who was told to go now takes one that is here already.
bool Session::Ending() const {
  const bool idle = block_.state() == IdleState();
  if (statement_.terminating()) return !(idle && in_extended_ && connection_.has_buffered_sync());
  // A proxy takes its sessions away itself, as it alone knows that no request is on its way.
  return drain_ && idle && !in_extended_ && pooled_ == nullptr;
}

// Sends what is due and sets the deadline of the wait. False when the session ends here.
bool Session::BeforeRead() {
  if (ready_wanted_) {
    ready_wanted_ = false;
    ReadyForQuery();
  }
  DeliverNotifications(/*catch_up=*/false);
  if (Ending()) {
    const SqlStatus reason = TerminationReason();
    output_.SendFatal(std::string(reason.sqlstate()), reason.message());
    return false;
  }
  connection_.ClearInterrupt();
  const bool idle = block_.state() == IdleState();
  const int64_t limit = settings_.Int(idle ? SettingId::kIdleSessionTimeout
                                           : SettingId::kIdleInTransactionSessionTimeout);
  // Inside an extended query the client is not idle: it has not sent Sync yet.
  if (limit > 0 && !in_extended_) {
    connection_.set_read_deadline(idle_since_ + std::chrono::milliseconds(limit));
  } else {
    connection_.set_read_deadline(std::nullopt);
  }
  return true;
}

// True: go on reading.
bool Session::OnReadFailure(const Status& status) {
  env::HoldLoopLock();
  switch (status.code()) {
    case Code::kCancelled:
      if (env::FiberCancelled()) statement_.Terminate();
      return true;  // BeforeRead looks why
    case Code::kDeadlineExceeded:
      if (block_.state() == IdleState()) {
        output_.SendFatal("57P05", "terminating connection due to idle-session timeout");
      } else {
        output_.SendFatal("25P03", "terminating connection due to idle-in-transaction timeout");
      }
      return false;
    case Code::kResourceExhausted:
      output_.SendFatal("53200", "out of memory: the message is too long for this writer");
      return false;
    case Code::kCorruption:
      output_.ProtocolError(status.message());
      return false;
    default:
      ending_ = SessionUsage::Ending::kAbandoned;
      return false;  // the client is gone
  }
}

bool Session::HandleMessage(const pgwire::Message& message) {
  using pgwire::FrontendType;
  if (skip_until_sync_ && message.type != FrontendType::kSync &&
      message.type != FrontendType::kTerminate) {
    return true;
  }
  switch (message.type) {
    case FrontendType::kQuery: {
      Result<std::string_view> text = pgwire::DecodeQuery(message.body);
      if (!text.ok()) {
        output_.ProtocolError(text.status().message());
        return false;
      }
      in_extended_ = false;
      SimpleQuery(*text);
      ready_wanted_ = true;
      return !output_.closed();
    }
    case FrontendType::kSync:
      if (!pgwire::DecodeEmpty(message.body).ok()) {
        output_.ProtocolError("invalid message format");
        return false;
      }
      HandleSync();
      return !output_.closed();
    case FrontendType::kTerminate:
      ending_ = SessionUsage::Ending::kByClient;
      return false;
    case FrontendType::kCopyData:
    case FrontendType::kCopyDone:
    case FrontendType::kCopyFail:
      return true;  // of a COPY that failed: the client could not know yet
    case FrontendType::kFunctionCall:
      ReportError(sql::FeatureNotSupported("the function call protocol"));
      ready_wanted_ = true;
      return true;
    case FrontendType::kPassword:
      output_.ProtocolError("unexpected password message");
      return false;
    default:
      HandleExtended(message);
      return !output_.closed();
  }
}

void Session::ReadyForQuery() {
  block_.DropEarlyTxn();
  env::HoldLoopLock();
  SendLockReleases(services_);
  DeliverNotifications(/*catch_up=*/true);
  output_.ReportSettings();
  if (pooled_ != nullptr) pooled_->ReportReady();
  connection_.out().ReadyForQuery(block_.status());
  if (!connection_.Flush().ok()) output_.Close();
  idle_since_ = services_.loop->clock().Monotonic();
}

void Session::ReportError(const SqlStatus& status) {
  env::HoldLoopLock();
  manager_->metrics().errors.Add();
  if (status.sqlstate() == "40001") manager_->metrics().conflicts.Add();
  if (status.sqlstate().starts_with("XX")) {
    services_.logger.Error("a statement failed by an internal error",
                           {{"pid", client_.pid}, {"error", status.ToString()}});
  }
  const bool fatal = statement_.fatal();
  connection_.out().Error(
      ToClient(settings_.client_encoding(),
               ToFields(status, fatal ? pgwire::Severity::kFatal : pgwire::Severity::kError)));
  if (fatal) output_.Close();
}

// ------------------------------------------------------------------------------ from other fibers

void Session::Drain() {
  env::PauseOtherLoops();
  drain_ = true;
  if (waiting_ && block_.state() == IdleState() && !in_extended_) connection_.InterruptRead();
}

void Session::Terminate() {
  env::PauseOtherLoops();
  if (pooled_ != nullptr && manager_->draining()) pooled_->Leave();
  statement_.Terminate();
  connection_.InterruptAll();
}

}  // namespace borealis::session
