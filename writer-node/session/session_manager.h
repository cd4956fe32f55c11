// All sessions of a writer: accepting, limits, cancelling, draining. Lives on the writer's loops.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/base/version.h"
#include "common/connection_rules/rules.h"
#include "common/env/fiber.h"
#include "common/env/loop_lock.h"
#include "common/env/net.h"
#include "common/env/random.h"
#include "common/obs/log.h"
#include "common/obs/metrics.h"
#include "common/tls/credentials.h"
#include "writer-node/catalog/catalog.h"
#include "writer-node/catalog/virtual_tables.h"
#include "writer-node/replication/hub.h"
#include "writer-node/session/admission/login_throttle.h"
#include "writer-node/session/loop_placement.h"
#include "writer-node/session/plan_cache.h"
#include "writer-node/session/server_defaults.h"
#include "writer-node/txn/txn.h"

namespace borealis::storage_client {
class Peers;
}  // namespace borealis::storage_client

namespace borealis::session {

class ClientCensus;
class ClusterView;
class ConflictLog;
class ClusterUsage;
class LoadMonitor;
class NotificationHub;
class Session;
class SharedResources;

struct SessionOptions {
  std::string writer_name;
  std::string software_version = kSoftwareVersion;
  size_t connections_max = 1000;
  env::Duration authentication_timeout = std::chrono::seconds(60);
  size_t plans_max = 2000;
  size_t pool_bytes = 1u << 30;  // the buffer pool's configured size, for the planner
  std::shared_ptr<const tls::Credentials> tls =
      {};                              // for clients; null: SSLRequest is answered 'N'
  bool tls_required = false;           // logins over plain connections are refused
  connection_rules::Rules rules = {};  // empty: everybody may log in with a password
  replication::SlotOptions slots = {};
};

// Counters and histograms of sessions; borealis_session_*.
struct SessionMetrics {
  explicit SessionMetrics(obs::Registry& registry);
  obs::Counter& connections;
  obs::Counter& login_failures;
  obs::Counter& statements;
  obs::Counter& client_statements;
  obs::Counter& slow_statements;
  obs::Counter& errors;
  obs::Counter& retries;
  obs::Counter& commits;
  obs::Counter& conflicts;
  obs::Histogram& statement_micros;
};

// What every session borrows. All of it outlives the manager.
struct Services {
  env::Loop* loop = nullptr;
  std::vector<env::Loop*> session_loops = {};  // of the LoopGroup of `loop`; empty: that alone
  env::Random* random = nullptr;               // fit for secrets
  txn::TxnManager* txns = nullptr;
  catalog::Catalog* catalog = nullptr;
  storage_client::Peers* peers = nullptr;  // null: there are no other writers
  obs::Logger logger;
};

class SessionManager {
 public:
  SessionManager(Services services, obs::Registry& metrics, SessionOptions options);
  ~SessionManager();  // requires that Stop() has returned
  SessionManager(const SessionManager&) = delete;
  SessionManager& operator=(const SessionManager&) = delete;

  // A client has connected. A `read_only` session behaves as on a PostgreSQL standby.
  void Accept(std::unique_ptr<env::Stream> stream, bool read_only = false);
  // Returns the loop on which the next Accept() will start its session.
  env::Loop& NextLoop() const { return placement_.loop(placement_.Next()); }
  // Open sessions take the new defaults before their next transaction.
  void SetDefaults(ServerDefaults defaults) {
    env::PauseOtherLoops();
    defaults_ = std::make_shared<const ServerDefaults>(std::move(defaults));
  }
  // Returns the latencies of the commits since the last call, in microseconds.
  std::unique_ptr<obs::Histogram> TakeRecentCommits() {
    env::PauseOtherLoops();
    return std::exchange(recent_commits_, std::make_unique<obs::Histogram>());
  }
  // Learns the secret that the salts of roles which do not exist are made of; the first writer that
  // finds none in the catalog writes it. Before SetServing; again after an error.
  Status LoadMockSecret(std::chrono::milliseconds timeout);
  // Before: clients are told 57P03 "the database system is starting up".
  void SetServing(bool serving) { serving_ = serving; }

  // New connections get 57P03; idle sessions end at once with 57P01, the others when their
  // transaction is over, or at the deadline whatever they do. Idempotent; the shorter deadline
  // wins.
  void Drain(env::Duration limit);
  bool draining() const { return draining_; }
  // Ends all sessions with 57P01 and waits, in a fiber that is no session's.
  void Stop();

  // Handles a CancelRequest for a session of any writer; no effect unless both agree. Blocks.
  void Cancel(int32_t pid, int32_t secret);
  // Null when there is none; good until the caller's fiber waits.
  Session* Find(int32_t pid);
  // Returns the logged-in sessions that match, by pid; good until the caller's fiber waits.
  std::vector<Session*> Select(const std::function<bool(const Session&)>& matches) const;

  size_t sessions() const { return logged_in_; }
  size_t connections() const { return sessions_.size(); }

  // ---- for sessions
  // Returns false also for a connection that got its pid before this writer had a slot.
  bool Serves(int32_t pid) const;
  // 53300 when there are too many.
  bool TakeSlot(bool superuser);
  // Returns the number of sessions below which TakeSlot() succeeds.
  size_t SlotsFor(bool superuser) const;
  void ReturnSlot() { --logged_in_; }
  const Services& services() const { return services_; }
  const SessionOptions& options() const { return options_; }
  SessionMetrics& metrics() { return metrics_; }
  env::WallTime started() const { return started_; }
  PlanCache& plans() { return plans_[env::LoopNumber()]; }
  const std::shared_ptr<const ServerDefaults>& defaults() const { return defaults_; }
  bool IsReadOnly(int32_t pid) const { return read_only_.contains(pid); }
  obs::Histogram& recent_commits() { return *recent_commits_; }
  ClusterView& cluster() { return *cluster_; }
  ClientCensus& census() { return *census_; }
  SharedResources& resources() { return *resources_; }
  LoginThrottle& throttle() { return throttle_; }
  ConflictLog& conflicts() { return *conflicts_; }
  const LoadMonitor& load() const { return *load_; }
  ClusterUsage& usage() { return *usage_; }
  NotificationHub& notifications() { return *notifications_; }
  replication::Hub& replication() { return replication_; }
  const replication::Hub& replication() const { return replication_; }
  const Bytes& mock_secret() const { return mock_secret_; }

 private:
  void RunSession(std::unique_ptr<env::Stream> stream, bool read_only);
  int32_t NewPid();
  size_t LoginsMax() const;
  void MakeRoomForLogin();

  const Services services_;
  const SessionOptions options_;
  const env::WallTime started_ = services_.loop->clock().Wall();
  SessionMetrics metrics_;
  std::deque<PlanCache> plans_;  // by loop
  const std::unique_ptr<ClusterView> cluster_;
  const std::unique_ptr<ClientCensus> census_;
  LoginThrottle throttle_;
  const std::unique_ptr<NotificationHub> notifications_;
  replication::Hub replication_;
  Bytes mock_secret_;
  obs::Registry& registry_;
  uint64_t sessions_gauge_ = 0;
  bool serving_ = false;
  bool draining_ = false;
  bool stopping_ = false;
  env::TimerId drain_timer_ = env::TimerId::kNone;
  env::MonotonicTime drain_deadline_;
  int32_t last_number_ = 0;        // the session's part of the last pid
  std::list<int32_t> logging_in_;  // pids, oldest first; some may have logged in since
  size_t logged_in_ = 0;
  std::map<int32_t, Session*> sessions_;  // by pid
  std::set<int32_t> read_only_;           // pids
  std::shared_ptr<const ServerDefaults> defaults_;
  std::unique_ptr<obs::Histogram> recent_commits_ = std::make_unique<obs::Histogram>();
  LoopPlacement placement_;
  const std::unique_ptr<SharedResources> resources_;
  env::FiberGroup fibers_;
  const std::unique_ptr<ConflictLog> conflicts_;
  const std::unique_ptr<LoadMonitor> load_;
  const std::unique_ptr<ClusterUsage> usage_;
};

}  // namespace borealis::session
