#include "writer-node/session/session_manager.h"

#include <algorithm>

#include "common/env/loop_lock.h"
#include "writer-node/catalog/encoding.h"
#include "writer-node/session/admission/client_census.h"
#include "writer-node/session/cluster_view.h"
#include "writer-node/session/conflict_log.h"
#include "writer-node/session/load_monitor.h"
#include "writer-node/session/notification_hub.h"
#include "writer-node/session/resources/shared_resources.h"
#include "writer-node/session/session.h"
#include "writer-node/session/usage/cluster_usage.h"

namespace borealis::session {
namespace {

// Recursion over a statement's tree is bounded by the parser (kMaxDepth): this is enough for it,
// and a stack costs only what was touched of it.
constexpr size_t kStackBytes = 8u << 20;
// Bounds for the number of connections that have not logged in yet.
constexpr size_t kLoginsMin = 100;
constexpr size_t kLoginsMax = 10000;
constexpr size_t kReservedForSuperusers = 3;
constexpr size_t kMockSecretBytes = 32;
constexpr char kMockSecretFormat = 1;
constexpr int kMockSecretTries = 10;

}  // namespace

SessionMetrics::SessionMetrics(obs::Registry& r)
    : connections(r.AddCounter("borealis_session_connections_total", "Connections accepted.")),
      login_failures(r.AddCounter("borealis_session_login_failures_total", "Logins refused.")),
      statements(r.AddCounter("borealis_session_statements_total", "Statements executed.")),
      client_statements(r.AddCounter("borealis_session_client_statements_total",
                                     "Statements executed, without the operator's own.")),
      slow_statements(r.AddCounter("borealis_session_slow_statements_total",
                                   "Statements that were logged as slow.")),
      errors(r.AddCounter("borealis_session_errors_total", "Errors sent to clients.")),
      retries(r.AddCounter("borealis_session_retries_total",
                           "Single-statement transactions run again after a conflict.")),
      commits(r.AddCounter("borealis_session_commits_total", "Transactions committed.")),
      conflicts(r.AddCounter("borealis_session_conflicts_total",
                             "Transactions that ended with SQLSTATE 40001.")),
      statement_micros(r.AddHistogram("borealis_session_statement_seconds",
                                      "From a statement's arrival to its last row.", 1e-6)) {}

SessionManager::SessionManager(Services services, obs::Registry& metrics, SessionOptions options)
    : services_(services),
      options_(std::move(options)),
      metrics_(metrics),
      cluster_(std::make_unique<ClusterView>(this, services_.peers)),
      census_(std::make_unique<ClientCensus>(cluster_.get(), services_.peers)),
      notifications_(std::make_unique<NotificationHub>(services_.txns->storage())),
      replication_(services_.catalog, services_.random, &metrics, services_.logger, options_.slots,
                   [this] { return cluster_->SlotUsers(); }),
      mock_secret_(services.random->FillBytes(kMockSecretBytes)),
      registry_(metrics),
      placement_(services.session_loops.empty() ? std::vector{services.loop}
                                                : services.session_loops),
      resources_(
          std::make_unique<SharedResources>(std::max<size_t>(services.session_loops.size(), 1))),
      fibers_(*services.loop),
      conflicts_(std::make_unique<ConflictLog>(this)),
      load_(std::make_unique<LoadMonitor>(this)),
      usage_(std::make_unique<ClusterUsage>(this)) {
  const size_t loops = std::max<size_t>(services.session_loops.size(), 1);
  while (plans_.size() < loops) plans_.emplace_back(options_.plans_max, loops);
  sessions_gauge_ = metrics.AddCallback("borealis_session_sessions", "Sessions that are logged in.",
                                        {}, [this] { return static_cast<double>(logged_in_); });
}

SessionManager::~SessionManager() {
  registry_.RemoveCallback(sessions_gauge_);
  if (drain_timer_ != env::TimerId::kNone) services_.loop->Cancel(drain_timer_);
}

Status SessionManager::LoadMockSecret(std::chrono::milliseconds timeout) {
  const Bytes key = catalog::SystemPrefix(catalog::kMetaTable) + "mock_secret";
  txn::TxnOptions options;
  options.quorum_wait = timeout;
  Status status;
  for (int tries = 0; tries < kMockSecretTries; ++tries) {
    auto txn = services_.txns->Begin(options);
    txn->BeginStatement();
    ASSIGN_OR_RETURN(const std::optional<Bytes> row, txn->Get(key));
    if (row) {
      if (row->size() != 1 + kMockSecretBytes || row->front() != kMockSecretFormat) {
        return Corruption("the catalog's secret for logins is malformed");
      }
      mock_secret_ = row->substr(1);
      return Status::Ok();
    }
    RETURN_IF_ERROR(txn->Put(key, kMockSecretFormat + services_.random->FillBytes(kMockSecretBytes),
                             wire::AccessKind::kUpdate));
    // Whether it was this writer's or another's that got there, the next look tells.
    status = txn->Commit().status();
    const bool look =
        status.ok() || status.code() == Code::kConflict || status.code() == Code::kOutcomeUnknown;
    if (!look) return status;
  }
  return status;
}

int32_t SessionManager::NewPid() {
  const int32_t base = cluster_->pid_slot() << kPidSessionBits;
  do {
    last_number_ = last_number_ % ((1 << kPidSessionBits) - 1) + 1;
  } while (sessions_.contains(base + last_number_));
  return base + last_number_;
}

bool SessionManager::Serves(int32_t pid) const {
  return serving_ && pid >> kPidSessionBits == cluster_->pid_slot();
}

// All clients of a full pool may connect at once.
size_t SessionManager::LoginsMax() const {
  return std::min(options_.connections_max + kLoginsMin, kLoginsMax);
}

// The connection that has been logging in for longest gives way, so those that never finish keep
// nobody out.
void SessionManager::MakeRoomForLogin() {
  if (logging_in_.size() < LoginsMax()) return;
  std::erase_if(logging_in_, [this](int32_t pid) {
    const Session* session = Find(pid);
    return session == nullptr || session->logged_in();
  });
  if (logging_in_.size() < LoginsMax()) return;
  Find(logging_in_.front())->Terminate();
  logging_in_.pop_front();
}

void SessionManager::Accept(std::unique_ptr<env::Stream> stream, bool read_only) {
  // One that gave way in its TLS handshake stays until that times out.
  if (stopping_ || fibers_.size() >= options_.connections_max + 2 * LoginsMax()) {
    stream->Close();
    return;
  }
  metrics_.connections.Add();
  const size_t loop = placement_.Next();
  placement_.Add(loop);
  // A fiber's task must be copied into it whole: the stream moves along.
  fibers_.SpawnOn(placement_.loop(loop), "session",
                  [this, loop, read_only, s = std::move(stream)]() mutable {
                    RunSession(std::move(s), read_only);
                    placement_.Remove(loop);
                  },
                  {.stack_bytes = kStackBytes});
}

void SessionManager::RunSession(std::unique_ptr<env::Stream> stream, bool read_only) {
  const int32_t pid = NewPid();
  const auto secret = static_cast<int32_t>(services_.random->U64());
  Session session(this, std::move(stream), pid, secret);
  sessions_[pid] = &session;
  if (read_only) read_only_.insert(pid);
  MakeRoomForLogin();
  logging_in_.push_back(pid);
  if (stopping_) session.Terminate();
  session.Run();
  census_->Remove(pid);
  sessions_.erase(pid);
  read_only_.erase(pid);
}

size_t SessionManager::SlotsFor(bool superuser) const {
  const size_t reserved =
      superuser ? 0 : std::min(kReservedForSuperusers, options_.connections_max / 2);
  return options_.connections_max - reserved;
}

bool SessionManager::TakeSlot(bool superuser) {
  if (logged_in_ >= SlotsFor(superuser)) return false;
  ++logged_in_;
  return true;
}

void SessionManager::Cancel(int32_t pid, int32_t secret) {
  const Status sent = cluster_->Signal({SessionSignal::Kind::kCancelRequest, pid, secret});
  if (!sent.ok()) services_.logger.Warning("a cancel request was not passed on", {{"why", sent}});
}

Session* SessionManager::Find(int32_t pid) {
  env::AssertLoopLock();
  auto it = sessions_.find(pid);
  return it == sessions_.end() ? nullptr : it->second;
}

std::vector<Session*> SessionManager::Select(
    const std::function<bool(const Session&)>& matches) const {
  env::PauseOtherLoops();
  std::vector<Session*> selected;
  for (const auto& [pid, session] : sessions_) {
    if (session->logged_in() && matches(*session)) selected.push_back(session);
  }
  return selected;
}

void SessionManager::Drain(env::Duration limit) {
  const env::MonotonicTime deadline = services_.loop->clock().Monotonic() + limit;
  if (draining_ && deadline >= drain_deadline_) return;
  draining_ = true;
  drain_deadline_ = deadline;
  if (drain_timer_ != env::TimerId::kNone) services_.loop->Cancel(drain_timer_);
  drain_timer_ = services_.loop->RunAfter(limit, [this] {
    drain_timer_ = env::TimerId::kNone;
    for (auto& [pid, session] : sessions_) session->Terminate();
  });
  for (auto& [pid, session] : sessions_) session->Drain();
}

void SessionManager::Stop() {
  stopping_ = true;
  for (auto& [pid, session] : sessions_) session->Terminate();
  fibers_.Wait();
  conflicts_->Stop();
}

}  // namespace borealis::session
