// Shows and signals what runs on all writers, and answers the other writers' questions about this
// one. docs/design/one-server.md.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "common/env/latched.h"
#include "writer-node/catalog/virtual_tables.h"
#include "writer-node/session/statement_statistics.h"
#include "writer-node/storage_client/peers.h"
#include "writer-node/txn/txn.h"

namespace borealis::session {

class SessionManager;

// A pid is the writer's slot followed by this many bits that number its sessions.
inline constexpr int kPidSessionBits = 17;

struct SessionSignal {
  // kCancelPooled is a cancel request with the key of a proxy's client, whose session may have
  // moved to any writer since.
  enum class Kind : uint8_t { kCancelRequest = 1, kCancel = 2, kTerminate = 3, kCancelPooled = 4 };
  Kind kind = Kind::kCancel;
  int32_t pid = 0;
  int32_t secret = 0;  // a cancel request has no effect unless this is the session's
  static auto Fields(auto& r) { return std::tie(r.kind, r.pid, r.secret); }
};

// A snapshot of pg_export_snapshot(), whose transaction is open.
struct ExportedSnapshot {
  uint64_t version = 0;
  catalog::Oid database = 0;
  bool serializable = false;
  bool read_only = false;
  bool of_slot = false;  // exported by CREATE_REPLICATION_SLOT
  static auto Fields(auto& r) {
    return std::tie(r.version, r.database, r.serializable, r.read_only, r.of_slot);
  }
};

// Owned by the session manager. Calls that return a Result or Status block the fiber, and leave out
// the writers that cannot be reached.
class ClusterView {
 public:
  // Borrows both. Without `peers`, this writer is the only one.
  ClusterView(SessionManager* sessions, storage_client::Peers* peers);
  ~ClusterView();
  ClusterView(const ClusterView&) = delete;
  ClusterView& operator=(const ClusterView&) = delete;

  // Chooses a slot that no other writer has.
  Status ChoosePidSlot(Incarnation incarnation);
  // Returns 0 until one is chosen.
  int32_t pid_slot() const { return pid_slot_; }

  // Returns the logged-in sessions, or only the one with that pid.
  Result<std::vector<catalog::ActivityRow>> Sessions(std::optional<int32_t> pid = std::nullopt);
  // Returns once the session, if there is one, has got the signal.
  Status Signal(const SessionSignal& signal);

  // Returns the sums over all writers.
  Result<std::vector<catalog::StatementRow>> Statements();
  Status ResetStatements(const StatementFilter& filter);
  Result<std::optional<ExportedSnapshot>> FindSnapshot(const std::string& id);
  Result<std::vector<catalog::IndexBuildRow>> IndexBuilds();
  Result<std::vector<catalog::SlotUserRow>> SlotUsers();

  // ---- this writer's part of the above
  env::Latched<StatementStatistics>& local_statements() { return statements_; }
  std::map<std::string, ExportedSnapshot, std::less<>>& local_snapshots() { return snapshots_; }
  // Returns a row that is listed for as long as it lives.
  std::shared_ptr<catalog::IndexBuildRow> ShowIndexBuild(int32_t pid, catalog::Oid role);
  // Keeps a transaction with an exported snapshot until its importers have told the leader of it.
  void HoldSnapshotBriefly(std::unique_ptr<txn::Txn> holder);

 private:
  using Topic = storage_client::PeerTopic;

  bool IsLocal(int32_t pid) const { return pid >> kPidSessionBits == pid_slot_; }
  Result<std::vector<Bytes>> Ask(Topic topic, ByteView question, bool only_here = false);
  template <typename T>
  Result<std::vector<T>> Collect(Topic topic, ByteView question, bool only_here = false);
  Bytes AnswerSessions(ByteView question) const;
  Bytes AnswerSignal(ByteView question) const;
  Bytes AnswerSnapshot(ByteView id) const;

  SessionManager* const sessions_;
  storage_client::Peers* const peers_;
  std::map<Topic, storage_client::Peers::Handler> handlers_;
  int32_t pid_slot_ = 0;
  env::Latched<StatementStatistics> statements_;
  std::map<std::string, ExportedSnapshot, std::less<>> snapshots_;
  std::list<catalog::IndexBuildRow> index_builds_;
  std::list<std::pair<env::TimerId, std::unique_ptr<txn::Txn>>> holders_;
};

}  // namespace borealis::session
