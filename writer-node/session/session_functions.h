// Declares how SQL functions reach the session that runs them.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/sql/session_context.h"
#include "writer-node/session/lock_views.h"
#include "writer-node/session/measured_sizes.h"
#include "writer-node/session/resources/shared_lookup.h"
#include "writer-node/session/session_parts.h"
#include "writer-node/session/usage/session_views.h"
#include "writer-node/sql_printer/snapshot_lookup.h"

namespace borealis::session {

// Answers each call from the part of the session that knows. Owned by the session, and used by its
// fiber. Functions may run without the loop lock, so a method that uses more than the session's
// own, unchanging state takes it first. Each section names the file that implements it.
class SessionFunctions final : public sql::SessionContext,
                               public LockViews,
                               public MeasuredSizes,
                               public SessionViews {
 public:
  SessionFunctions(const SessionParts& session, SessionManager* manager, WorkOwner* work,
                   const catalog::VirtualContext* tables);

  // Returns the generator that setseed() has started, or null; for a session that moves.
  std::unique_ptr<env::SeededRandom>& seeded_random() { return seeded_random_; }

  std::string CurrentUser() override { return session_.role.CurrentName(); }
  std::string SessionUser() override { return session_.role.SessionName(); }
  uint32_t CurrentRoleOid() override { return session_.role.current(); }
  std::string CurrentDatabase() override { return session_.client.database; }
  bool UnicodeAware() override { return session_.client.unicode; }
  int32_t BackendPid() override { return session_.client.pid; }
  std::string ClientAddress() override { return session_.connection.peer_address(); }
  std::string ServerAddress() override { return session_.connection.stream().local_address(); }
  int64_t ServerStartTimestamp() override { return SqlMicros(manager_->started()); }
  std::string CurrentQuery() override { return session_.activity.last_query(); }
  const sql::DateTimeSettings* DateTime() override { return &settings_.date_time(); }
  bool ByteaEscape() override { return settings_.Text(SettingId::kByteaOutput) == "escape"; }
  std::string ClientEncoding() override { return settings_.Text(SettingId::kClientEncoding); }
  bool TransactionReadOnly() override { return block_.read_only(); }
  uint64_t UnseededRandomBits() override { return services_.random->U64(); }
  sql::CatalogLookup* Catalog() override { return &shared_lookup_; }

  sql::SqlResult<int64_t> NextVal(uint32_t oid) override { return sequences().NextVal(oid); }
  sql::SqlResult<int64_t> CurrVal(uint32_t oid) override { return sequences().CurrVal(oid); }
  sql::SqlResult<int64_t> LastVal() override { return sequences().LastVal(); }
  sql::SqlStatus SetVal(uint32_t oid, int64_t value, bool is_called) override {
    return sequences().SetVal(oid, value, is_called);
  }
  sql::SqlResult<std::pair<int64_t, bool>> SequenceState(uint32_t oid) override {
    return sequences().SequenceState(oid);
  }

  // ---- session_functions.cc
  std::vector<std::string> SearchPath(bool with_implicit) override;
  void Notify(sql::NoticeLevel level, const sql::SqlError& notice) override;
  sql::SqlStatus CheckCancel() override;
  sql::RoutineRunner* Routines() override;
  sql::SqlStatus DumpExtensionTable(uint32_t table, std::string_view condition) override;
  sql::HistoryAccess* History() override;
  sql::ReplicationAccess* Replication() override;

  // ---- context.cc
  std::string WriterName() override;
  std::string ServerVersion() override;
  std::string VersionText() override;
  int64_t TransactionTimestamp() override;
  int64_t StatementTimestamp() override;
  int64_t ClockTimestamp() override;
  uint64_t RandomBits() override;
  void SetSeed(double seed) override;
  sql::SqlStatus Sleep(double seconds) override;
  sql::SqlResult<std::optional<int64_t>> CurrentXactId(bool assign) override;
  sql::SqlResult<std::optional<std::string>> XactStatus(int64_t xact_id) override;
  sql::SqlResult<bool> LockAdvisory(const sql::AdvisoryLock& lock) override;
  sql::SqlResult<bool> UnlockAdvisory(const sql::AdvisoryLock& lock) override;
  sql::SqlStatus UnlockAllAdvisory() override;

  // ---- set_and_show.cc
  sql::SqlResult<std::optional<std::string>> GetSetting(std::string_view name,
                                                        bool missing_ok) override;
  sql::SqlResult<std::string> SetSetting(std::string_view name,
                                         const std::optional<std::string>& value,
                                         bool is_local) override;

  // ---- other_sessions.cc
  sql::SqlResult<bool> SignalBackend(int32_t pid, bool terminate, int64_t timeout_ms) override;
  sql::SqlStatus ResetStatementStatistics(uint32_t role, uint32_t database,
                                          int64_t query_id) override;

  // ---- listen.cc
  sql::SqlStatus SendNotification(std::string_view channel, std::string_view payload) override;
  std::vector<std::string> ListeningChannels() override;
  double NotificationQueueUsage() override;

  // ---- exported_snapshots.cc
  sql::SqlResult<std::string> ExportSnapshot() override;

 private:
  using SqlStatus = sql::SqlStatus;

  SequenceValues& sequences() { return session_.sequences; }

  const SessionParts session_;
  SessionManager* const manager_;
  const Services& services_;
  const Settings& settings_;
  TransactionBlock& block_;
  WorkOwner& work_;
  binder::SnapshotLookup lookup_;
  SharedLookup shared_lookup_{&lookup_};
  std::unique_ptr<env::SeededRandom> seeded_random_;
};

}  // namespace borealis::session
