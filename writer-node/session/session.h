// One client's session: a fiber that reads messages, runs statements and answers.
// docs/design/sessions.md.
//
// Each section of the class below names the file that implements it.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/sql/io.h"
#include "common/sql/session_context.h"
#include "writer-node/binder/binder.h"
#include "writer-node/binder/snapshot_lookup.h"
#include "writer-node/executor/executor.h"
#include "writer-node/pgwire/connection.h"
#include "writer-node/session/advisory_locks.h"
#include "writer-node/session/cursor_position.h"
#include "writer-node/session/lock_views.h"
#include "writer-node/session/measured_sizes.h"
#include "writer-node/session/plan_cache.h"
#include "writer-node/session/sequence_cache.h"
#include "writer-node/session/session_manager.h"
#include "writer-node/session/settings.h"
#include "writer-node/session/statement_context.h"
#include "writer-node/session/transaction.h"

namespace borealis::session {

class Notifications;

// A prepared statement: of Parse, or of PREPARE.
struct Prepared {
  QueryPtr query;
  bool from_sql = false;
  std::string_view own_text;  // PREPARE's part of the query's text, if that has several statements
  int64_t created = 0;        // a timestamptz
  // Of $1.., given or settled by its first plan: values are read as these whatever the catalog says
  // later.
  std::vector<uint32_t> param_types;
  // Of its first plan: clients rely on them, so another answer later is 0A000.
  std::optional<std::vector<uint32_t>> result_types;
};

// A bound statement and how far it has run. The client's portals, and cursors.
struct Portal {
  QueryPtr query;
  std::vector<uint32_t> param_types;                  // of its prepared statement
  std::vector<sql::Datum> params;                     // of these types
  std::vector<pgwire::Format> formats;                // none, one, or one a column
  std::optional<std::vector<uint32_t>> result_types;  // of its prepared statement

  planner::PlanRef plan;                     // once it has started
  std::unique_ptr<executor::Execution> run;  // null before the start and after the end
  KeptRows kept;  // rows pulled ahead, because another statement had to run
  // What a utility statement answers: columns and all rows.
  std::vector<planner::OutputColumn> columns;
  bool started = false;
  bool done = false;
  bool cursor = false;      // DECLARE
  bool hold = false;        // WITH HOLD: all its rows are in `kept`
  bool committed = false;   // WITH HOLD, and its transaction has committed
  CursorPosition position;  // of FETCH and MOVE
  int64_t created = 0;      // a timestamptz
  // Of the transaction when this portal was made, or when it started. While it streams there is no
  // newer one: SAVEPOINT takes all rows into `kept`. So one that outlives an error or ROLLBACK TO
  // reads nothing any more through what is undone.
  size_t savepoints = 0;
  sql::SqlStatus failure;  // met while pulling ahead; it comes after the rows in `kept`
  bool pulling = false;    // an error now loses rows
  std::string tag;         // of a utility statement that has run
  bool check_privileges = true;
  planner::Profile* profile = nullptr;  // of EXPLAIN ANALYZE
  // The client's text, if `query` has parameters in the place of its literals. Borrowed.
  std::string_view literal_text;
  bool literals_failed = false;  // that query has no plan, or one with other parameter types
};

class CodeSession;
class ReplicationSession;
class PooledSession;

class Session final : public sql::SessionContext,
                      private StatementContext,
                      public LockViews,
                      public MeasuredSizes {
 public:
  Session(SessionManager* manager, std::unique_ptr<env::Stream> stream, int32_t pid,
          int32_t secret);
  ~Session() override;
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  // The whole life, in the session's fiber; returns when the connection is closed.
  void Run();

  // ---- from other fibers of the loop
  void CancelStatement();  // 57014
  void Drain();            // end with 57P01 as soon as no transaction is open
  void Terminate();        // end with 57P01 now
  int32_t secret() const { return secret_; }
  // Returns null unless the client is connected through a proxy.
  const PooledSession* pooled() const { return pooled_.get(); }
  bool logged_in() const { return slot_taken_; }
  int32_t pid() const { return pid_; }
  catalog::ActivityRow Activity();
  catalog::Oid login_role() const { return role_oid_; }
  // Returns whether it is a replication connection, or holds a slot.
  bool HoldsReplicationState() const;
  // Returns the beginning of its last statement that changed or locked rows.
  const std::string& last_change() const { return last_change_; }

 private:
  using SqlStatus = sql::SqlStatus;
  template <typename T>
  using SqlResult = sql::SqlResult<T>;

  friend class CodeSession;
  friend class ReplicationSession;
  friend class PooledSession;
  friend class SessionState;
  class CommitHooks;  // session.cc

  static constexpr size_t kPreparedMax = 10000;
  static constexpr size_t kPortalsMax = 1000;

  enum class CancelReason : uint8_t { kNone, kUser, kTimeout, kTerminate };
  // What became of one statement.
  struct Outcome {
    std::string tag;         // for CommandComplete
    bool suspended = false;  // the row limit was reached
    bool empty = false;      // an empty query
  };
  using Work = std::function<SqlStatus(Outcome*)>;

  // ---- login.cc: false when the session is over
  bool Login();
  bool ReadStartup(pgwire::StartupPacket* packet);
  bool StartTls();
  bool Authenticate(const std::string& user, const catalog::RolePtr& role);
  catalog::SnapshotPtr CatalogForLogin();
  Result<ByteView> ReadSasl();
  bool Refuse(std::string sqlstate, std::string message);
  bool Refuse(const SqlStatus& status);

  // ---- startup.cc
  SqlStatus EnterDatabase(const catalog::CatalogSnapshot& snapshot,
                          const catalog::RoleDescriptor& role);
  void ApplyServerSettings();
  SqlStatus ApplyFirstSettings(const catalog::CatalogSnapshot& snapshot,
                               const catalog::RoleDescriptor& role,
                               const pgwire::StartupPacket& packet);

  // ---- identity.cc
  catalog::Oid current_role() override;
  catalog::Oid session_role() override;
  std::string CurrentUser() override;
  std::string SessionUser() override;
  SqlResult<catalog::SnapshotPtr> CatalogForRoles();
  SqlStatus SetRole(const std::string& name, bool local);
  // No name stands for the role that logged in.
  SqlStatus SetSessionAuthorization(const std::optional<std::string>& name, bool local);
  // The result is valid until the next call.
  const PlanScope& ScopeFor(const catalog::CatalogSnapshot& snapshot);
  std::vector<std::string> SearchPath(bool with_implicit) override;
  SqlStatus CheckPrivileges(const planner::Plan& plan,
                            const catalog::CatalogSnapshot& snapshot) override;
  // Does the same for the query's plan, once for each catalog and role.
  SqlStatus CheckQueryPrivileges(Query* query, const catalog::CatalogSnapshot& snapshot);
  void NoteWrittenTables(const planner::Plan& plan);

  // ---- other_sessions.cc
  SqlStatus CheckMaySignal(catalog::Oid target_role, bool terminate);
  // Returns false if `gone` is still false after the limit.
  SqlResult<bool> AwaitSessions(const std::function<SqlResult<bool>()>& gone, env::Duration limit);
  SqlResult<bool> SignalBackend(int32_t pid, bool terminate, int64_t timeout_ms) override;
  SqlStatus RequireNoSessionsIn(const catalog::DatabaseDescriptor& database,
                                bool terminate) override;
  void ConnectClusterViews();
  // Counts a statement that has completed, for pg_stat_statements.
  // `literal_text` is Portal::literal_text.
  void CountStatement(Query& query, std::string_view literal_text, const Outcome& outcome);
  // Logs the statement that began last, if it was slow. `step` names the protocol's message.
  void LogIfSlow(std::string_view step, std::string_view text, const SqlStatus& status);
  SqlStatus ResetStatementStatistics(uint32_t role, uint32_t database, int64_t query_id) override;

  // ---- listen.cc
  Notifications& notifications();
  SqlStatus RunNotify(const parser::NotifyStmt& stmt, Outcome* outcome);
  void Unlisten(const std::string& channel);
  SqlStatus SendNotification(std::string_view channel, std::string_view payload) override;
  std::vector<std::string> ListeningChannels() override;
  double NotificationQueueUsage() override;
  // Sends those that wait, if the session is between transactions.
  void DeliverNotifications(bool catch_up);
  SqlStatus TerminationReason() const;

  // ---- replication/replication_session.cc
  ReplicationSession& replication();
  sql::ReplicationAccess* Replication() override;

  // ---- exported_snapshots.cc
  SqlResult<std::string> ExportSnapshot() override;
  SqlStatus ImportSnapshot(const std::string& id);

  // ---- session.cc
  void Serve();
  // False: the session is over.
  bool HandleMessage(const pgwire::Message& message);
  bool BeforeRead();
  bool OnReadFailure(const Status& status);
  void ReadyForQuery();
  void ReportSettings();
  void ReportError(const SqlStatus& status);
  void Notify(sql::NoticeLevel level, const sql::SqlError& notice) override;
  void SendFatal(std::string sqlstate, std::string message);
  void ProtocolError(const std::string& message);
  // The session ends before it reads on.
  bool Ending() const;
  static int64_t SqlMicros(env::WallTime time) {
    return time.time_since_epoch().count() - sql::kPostgresEpochMicros;
  }
  static TransactionBlock::State IdleState() { return TransactionBlock::State::kIdle; }

  // ---- simple_query.cc
  void SimpleQuery(std::string_view text);
  // Runs one statement of it and answers. Returns false after an error.
  bool RunSimpleStatement(Portal* portal, bool last);
  SqlStatus DescribeSimpleStatement(Portal* portal, bool auto_commit);
  // Ends the failed statement's work, and sends its error.
  void FailStatement(const SqlStatus& status);

  // ---- cached_simple_query.cc
  // Sets the portal up with a shared plan and the text's literals, if that gives the same answer.
  bool UseParameterizedPlan(std::string_view text, Portal* portal);
  // Turns such a portal back into one for the client's own text.
  SqlStatus UseLiteralText(Portal* portal);
  SqlStatus RunParameterized(Portal* portal, bool auto_commit, Outcome* outcome);

  // ---- extended_query.cc
  void HandleExtended(const pgwire::Message& message);
  SqlStatus Malformed(const Status& status);
  SqlStatus HandleParse(ByteView body);
  SqlStatus HandleBind(ByteView body);
  SqlStatus HandleDescribe(ByteView body);
  SqlStatus DescribePortal(Portal* portal);
  SqlStatus HandleExecute(ByteView body);
  SqlStatus HandleClose(ByteView body);
  void HandleSync();
  SqlResult<std::vector<sql::Datum>> BindParameters(const std::vector<sql::Type>& types,
                                                    const pgwire::BindMessage& message);
  // Good until prepared_ changes.
  SqlResult<Prepared*> FindPrepared(std::string_view name);
  SqlStatus DescribeQuery(QueryPtr* query, const std::vector<uint32_t>& param_types,
                          std::vector<planner::OutputColumn>* columns, bool* has_rows);

  // ---- statements.cc
  // Runs the work in the transaction that the session's state asks for. With auto_commit the
  // transaction is this statement alone: it is committed, and run again when it lost against
  // another one.
  SqlStatus RunInTransaction(const Work& work, bool auto_commit, Outcome* outcome);
  SqlStatus RunAutoCommit(const Work& work, Outcome* outcome);
  bool BackOff(int attempt, env::MonotonicTime began);
  SqlStatus CatchUp();
  // Runs the portal's statement (any kind), sending up to `limit` rows (0: all).
  SqlStatus RunPortal(Portal* portal, int64_t limit, bool auto_commit, Outcome* outcome);
  // Of the session's client; pg_stat_activity shows it.
  void NoteQuery(std::string_view text);
  void BeginStatement();
  void EndStatement();
  // Returns 57014 or 57P01 once the statement was cancelled. Never waits.
  SqlStatus CancelStatus() const;
  // The statement's own error, or 57014 / 57P01 when it failed because it was cancelled.
  SqlStatus Explain(SqlStatus status) const;
  // With their transaction; `running` stays.
  void DropTransactionPortals(const Portal* running = nullptr);
  // Of what an error, or ROLLBACK TO, has undone: all that are newer than the last savepoint.
  // `running` stays.
  void DropUndonePortals(const Portal* running = nullptr);
  // Executions read through the transaction that is about to end. The portals themselves go later:
  // one of them may be the one that is running.
  void StopRuns();

  // ---- planned.cc
  SqlStatus RunPlanned(Portal* portal, int64_t limit, bool auto_commit, Outcome* outcome,
                       const RowSink& sink = nullptr);
  SqlStatus StartPlanned(Portal* portal, bool auto_commit);
  struct PlanChoice;
  SqlStatus UseExactCatalog(PlanChoice* choice);
  // Returns null if the statement has to be planned again for choice->snapshot.
  SqlResult<planner::PlanRef> PlanPortal(Portal* portal, bool auto_commit, PlanChoice* choice);
  // Returns false, with nothing done, in the same case.
  SqlResult<bool> StartPlan(Portal* portal, const planner::PlanRef& plan, bool auto_commit,
                            PlanChoice* choice);
  SqlStatus CheckReadOnly(const planner::Plan& plan) const;
  executor::ExecContext MakeExecContext(const catalog::SnapshotPtr& snapshot,
                                        const std::vector<sql::Datum>* params,
                                        bool auto_commit) override;
  SpillPolicy Spilling() const;

  // ---- portal_rows.cc
  SqlResult<bool> NextRow(Portal* portal, sql::Row* row);
  // Another statement is about to run: portals that are still streaming take the rest of their rows
  // now, as they must not see it.
  SqlStatus KeepStreamingPortals(const Portal* except);
  SqlStatus SendRow(const Portal& portal, const std::vector<pgwire::Format>& formats,
                    const sql::Row& row);
  void SendRowDescription(const std::vector<planner::OutputColumn>& columns, size_t visible,
                          const std::vector<pgwire::Format>& formats);
  // Does the same for a plan of the query, which keeps the message for its next execution.
  void SendPlanDescription(Query* query, const planner::Plan& plan,
                           const std::vector<pgwire::Format>& formats);
  sql::IoContext Io();

  // ---- the catalog as a statement may see it
  // The newest this writer has: good for a plan that is checked once the snapshot is there.
  catalog::SnapshotPtr LatestCatalog();
  // At the transaction's snapshot.
  SqlResult<catalog::SnapshotPtr> ExactCatalog() override;
  // What the statement learns of the catalog as a whole joins a serializable transaction's reads.
  SqlStatus RecordCatalogRead();
  // For planning outside of any transaction: newer than everything acknowledged before.
  SqlResult<catalog::SnapshotPtr> FreshCatalog();
  // Does the same even within a transaction.
  SqlResult<catalog::SnapshotPtr> StrongCatalog();
  // Plans with the newest catalog, and again with a fresh one before an error is believed.
  // `param_types`: as PlanWithTypes() takes them; null while they are to be inferred.
  SqlResult<planner::PlanRef> PlanForDescribe(QueryPtr* query,
                                              const std::vector<uint32_t>* param_types);
  binder::BindOptions BindOptionsFor(const catalog::SnapshotPtr& catalog,
                                     std::string_view text) override;

  // ---- nested.cc: StatementContext
  sql::SessionContext& functions() override { return *this; }
  const Services& services() override { return services_; }
  SessionManager& manager() override { return *manager_; }
  const Settings& settings() override { return settings_; }
  TransactionBlock& block() override { return block_; }
  SqlResult<Portal> NestedPortal(const parser::Statement& statement, std::string_view text,
                                 const NestedOptions& options);
  SqlResult<catalog::SnapshotPtr> BeginCatalogChange() override;
  SqlStatus RequireOwnTransaction(std::string_view command) override;
  SqlResult<NestedResult> RunNested(const parser::Statement& statement, std::string_view text,
                                    const NestedOptions& options) override;
  SqlResult<planner::PlanRef> PlanNested(const parser::Statement& statement,
                                         std::string_view text) override;

  // ---- utility.cc
  SqlStatus RunUtility(Portal* portal, bool auto_commit, Outcome* outcome);
  SqlStatus DispatchUtility(Portal* portal, bool auto_commit, Outcome* outcome);
  SqlStatus RunTransactionStmt(const parser::TransactionStmt& stmt, Portal* portal,
                               Outcome* outcome);
  // Fails with 25P01 unless a block is open or the query has several statements.
  SqlStatus RequireBlock(std::string_view command) const;
  void WarnOutsideBlock(std::string_view command);
  SqlStatus RunSetConstraints(const parser::SetConstraintsStmt& stmt, Outcome* outcome);
  // Returns a portal for the statement inside DECLARE or EXPLAIN, with the outer one's parameters.
  static Portal InnerPortal(const Portal& outer);

  // ---- explain.cc
  SqlStatus RunExplain(const parser::ExplainStmt& stmt, Portal* portal, bool auto_commit,
                       Outcome* outcome);

  // ---- set_and_show.cc
  SqlStatus RunSet(const parser::SetStmt& stmt, Outcome* outcome);
  // No text resets the setting.
  SqlStatus ChangeSetting(std::string_view name, const std::optional<std::string>& text,
                          bool local);
  SqlStatus RunShow(const parser::ShowStmt& stmt, Portal* portal, Outcome* outcome);
  SqlStatus RunDiscard(const parser::DiscardStmt& stmt, Outcome* outcome);

  // ---- prepared.cc
  SqlStatus RunPrepare(const parser::PrepareStmt& stmt, const Query& query, Outcome* outcome);
  SqlStatus RunExecute(const parser::ExecuteStmt& stmt, Portal* portal, bool auto_commit,
                       Outcome* outcome);
  // Only what is planned: EXECUTE of an EXECUTE could name itself.
  SqlResult<Prepared*> FindForExecute(std::string_view name);
  SqlResult<Portal> PortalForExecute(const parser::ExecuteStmt& stmt, std::string_view text);
  SqlStatus RunDeallocate(const parser::DeallocateStmt& stmt, Outcome* outcome);
  std::vector<catalog::PreparedRow> PreparedRows() const;

  // ---- cursors.cc
  SqlStatus RunDeclare(const parser::DeclareCursorStmt& stmt, const Portal& portal,
                       Outcome* outcome);
  SqlStatus RunFetch(const parser::FetchStmt& stmt, Portal* portal, Outcome* outcome);
  SqlStatus RunCloseCursor(const parser::CloseCursorStmt& stmt, Outcome* outcome);
  SqlResult<Portal*> FindCursor(const std::string& name);
  std::vector<catalog::CursorRow> CursorRows() const;

  // ---- ddl.cc, copy.cc
  SqlStatus RunDdl(const Query& query, Outcome* outcome);
  SqlStatus RunCopy(const parser::CopyStmt& stmt, const Query& query, Outcome* outcome);
  // Columns of a utility statement that answers rows.
  SqlResult<bool> UtilityColumns(const Query& query, std::vector<planner::OutputColumn>* columns);

  // ---- context.cc: sql::SessionContext
  bool UnicodeAware() override { return unicode_; }
  std::string ServerAddress() override { return connection_.stream().local_address(); }
  int64_t ServerStartTimestamp() override { return SqlMicros(manager_->started()); }
  const sql::DateTimeSettings* DateTime() override { return &settings_.date_time(); }
  bool ByteaEscape() override { return settings_.Text(SettingId::kByteaOutput) == "escape"; }
  std::string ClientEncoding() override { return settings_.Text(SettingId::kClientEncoding); }
  uint32_t CurrentRoleOid() override { return current_role(); }
  std::string ClientAddress() override { return connection_.peer_address(); }
  std::string CurrentQuery() override { return last_query_; }
  bool TransactionReadOnly() override { return block_.read_only(); }
  std::string CurrentDatabase() override { return database_; }
  std::string WriterName() override;
  int32_t BackendPid() override { return pid_; }
  std::string ServerVersion() override;
  std::string VersionText() override;
  int64_t TransactionTimestamp() override;
  int64_t StatementTimestamp() override;
  int64_t ClockTimestamp() override;
  uint64_t RandomBits() override;
  uint64_t UnseededRandomBits() override { return services_.random->U64(); }
  void SetSeed(double seed) override;
  SqlStatus Sleep(double seconds) override;
  SqlStatus CheckCancel() override;
  SqlResult<std::optional<std::string>> GetSetting(std::string_view name, bool missing_ok) override;
  SqlResult<std::string> SetSetting(std::string_view name, const std::optional<std::string>& value,
                                    bool is_local) override;
  SqlResult<int64_t> NextVal(uint32_t sequence) override;
  SqlStatus WithSequence(const std::string& name, const std::function<Status()>& use);
  SqlResult<int64_t> CurrVal(uint32_t sequence) override;
  SqlResult<int64_t> LastVal() override;
  SqlStatus SetVal(uint32_t sequence, int64_t value, bool is_called) override;
  SqlResult<std::optional<int64_t>> CurrentXactId(bool assign) override;
  SqlResult<std::optional<std::string>> XactStatus(int64_t xact_id) override;
  SqlResult<bool> LockAdvisory(const sql::AdvisoryLock& lock) override;
  SqlResult<bool> UnlockAdvisory(const sql::AdvisoryLock& lock) override;
  SqlStatus UnlockAllAdvisory() override;
  // Runs a call that waits in a fiber of its own, until it returns or the statement is cancelled or
  // waits longer than lock_timeout.
  SqlStatus RunInterruptible(const std::function<void()>& call);
  sql::HistoryAccess* History() override;
  sql::CatalogLookup* Catalog() override { return &lookup_; }
  sql::RoutineRunner* Routines() override;
  SqlStatus DumpExtensionTable(uint32_t table, std::string_view condition) override;
  SqlResult<std::pair<int64_t, bool>> SequenceState(uint32_t sequence) override;
  // Fails with 42501 unless the current role has one of the privileges.
  SqlResult<catalog::SequencePtr> SequenceByOid(uint32_t oid, uint32_t privileges);
  // Returns the catalog at the statement's snapshot, which it takes if need be.
  catalog::SnapshotPtr LookupCatalog();
  // What look-ups by OID use: the catalog of the running statement.
  catalog::SnapshotPtr StatementCatalog();

  SessionManager* const manager_;
  const Services& services_;
  pgwire::Connection connection_;
  const int32_t pid_;
  const int32_t secret_;

  // Constant after login.
  std::string user_;
  std::string database_;
  catalog::Oid role_oid_ = 0;  // the role that logged in
  catalog::Oid database_oid_ = 0;
  bool unicode_ = false;
  std::string default_role_ = "none";  // of RESET ROLE
  bool slot_taken_ = false;
  bool replication_connection_ = false;  // it also accepts the commands of a WAL sender

  binder::SnapshotLookup lookup_{this, [this] { return LookupCatalog(); }};
  Settings settings_;
  AdvisoryLocks locks_;
  TransactionBlock block_;
  CodeSession* code_ = nullptr;  // one of the block's hooks
  std::map<std::string, Prepared, std::less<>> prepared_;
  std::map<std::string, Portal, std::less<>> portals_;
  std::map<uint32_t, int64_t> sequence_values_;  // currval
  std::optional<uint32_t> last_sequence_;
  SequenceCache sequence_cache_{services_.catalog, &services_.loop->clock()};
  ReplicationSession* replication_ = nullptr;  // owned by block_; null until it is needed
  Notifications* notifications_ = nullptr;     // owned by block_; null until it is needed

  // What ScopeFor() returned last, and for which catalog and search_path.
  PlanScope scope_;
  uint64_t scope_catalog_ = 0;
  std::string scope_path_;

  // The protocol's state.
  bool ready_wanted_ = false;     // ReadyForQuery is due before the next read
  bool skip_until_sync_ = false;  // an extended message failed
  bool protocol_broken_ = false;  // an extended message could not be read
  bool in_extended_ = false;      // between an extended message and its Sync

  // pg_settings and pg_stat_activity as this session may see them.
  catalog::VirtualContext virtual_tables_;
  env::WallTime session_started_;
  env::WallTime state_changed_;
  std::string last_change_;
  std::string last_query_;
  std::optional<int64_t> last_query_id_;
  env::MonotonicTime idle_since_;  // of the last ReadyForQuery

  // The running statement.
  bool running_ = false;
  bool began_transaction_ = false;      // no statement came before it in its transaction
  bool several_statements_ = false;     // it belongs to a simple query that has others
  int nesting_ = 0;                     // of RunNested
  catalog::Oid nested_role_ = 0;        // NestedOptions::role
  const Portal* ddl_portal_ = nullptr;  // while it runs; has the parameters of CREATE TABLE AS
  std::vector<catalog::Oid> written_tables_;                // it may use their identity sequences
  std::atomic<CancelReason> cancel_ = CancelReason::kNone;  // also read without the loop lock
  env::FiberEvent cancel_event_;
  env::TimerId timeout_timer_ = env::TimerId::kNone;
  env::WallTime statement_started_;
  env::MonotonicTime statement_began_;
  catalog::SnapshotPtr statement_catalog_;
  std::unique_ptr<env::SeededRandom> seeded_random_;

  bool waiting_ = false;  // for a message of the client
  bool drain_ = false;
  bool terminate_ = false;
  bool closed_ = false;

  std::unique_ptr<PooledSession> pooled_;  // null for a direct client
};

}  // namespace borealis::session
