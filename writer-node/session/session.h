// One client's session: a fiber that reads messages, runs statements and answers.
// docs/design/sessions.md.
//
// It owns the objects that session_parts.h lists, and takes a statement from its message through
// its transaction and plan to its answer. Each section of the class below names the file that
// implements it.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "writer-node/pgwire/connection.h"
#include "writer-node/session/audit/audit_log.h"
#include "writer-node/session/audit/lock_wait_log.h"
#include "writer-node/session/resources/connection_work.h"
#include "writer-node/session/session_functions.h"
#include "writer-node/session/session_manager.h"
#include "writer-node/session/session_parts.h"
#include "writer-node/session/usage/session_usage.h"

namespace borealis::session {

class Session final : private StatementRunner {
 public:
  Session(SessionManager* manager, std::unique_ptr<env::Stream> stream, int32_t pid,
          int32_t secret);
  ~Session() override;
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  // The whole life, in the session's fiber; returns when the connection is closed.
  void Run();

  // ---- from other fibers; these pause the other loops where they have to
  void CancelStatement() { statement_.Cancel(); }  // 57014
  void Drain();      // end with 57P01 as soon as no transaction is open
  void Terminate();  // end with 57P01 now
  int32_t secret() const { return client_.secret; }
  // Returns null unless the client is connected through a proxy.
  const PooledSession* pooled() const { return pooled_.get(); }
  bool logged_in() const { return client_.has_slot; }
  int32_t pid() const { return client_.pid; }
  catalog::ActivityRow Activity();
  catalog::SessionDetails Details();
  catalog::Oid login_role() const { return client_.login_role; }
  // Returns whether it is a replication connection, or holds a slot.
  bool HoldsReplicationState() const;
  // Returns the beginning of its last statement that changed or locked rows.
  const std::string& last_change() const { return activity_.last_change(); }

 private:
  using SqlStatus = sql::SqlStatus;
  template <typename T>
  using SqlResult = sql::SqlResult<T>;

  friend class CodeSession;
  friend class ReplicationSession;
  friend class PooledSession;
  friend class SessionState;
  class CommitHooks;    // session.cc
  class PortalPlanner;  // portal_planner.h

  using Work = std::function<SqlStatus(Outcome*)>;

  // ---- identity.cc
  catalog::Oid current_role() override { return role_.current(); }
  catalog::Rights rights() override { return role_.rights(); }
  catalog::Oid session_role() override { return role_.of_session(); }
  const PlanScope& ScopeFor(const catalog::CatalogSnapshot& snapshot) override;
  SqlStatus CheckPrivileges(const planner::Plan& plan,
                            const catalog::CatalogSnapshot& snapshot) override;
  void AuditInnerPlan(const planner::Plan& plan,
                      const catalog::CatalogSnapshot& snapshot) override {
    audit_.LogInnerPlan(plan, snapshot);
  }
  // Does what CheckPrivileges() does for the query's plan, once for each catalog and role.
  SqlStatus CheckQueryPrivileges(Query* query, const planner::Plan& plan,
                                 const catalog::CatalogSnapshot& snapshot);

  // ---- other_sessions.cc
  SqlStatus RequireNoSessionsIn(const catalog::DatabaseDescriptor& database,
                                bool terminate) override;
  void ConnectClusterViews();

  // ---- listen.cc
  Notifications& notifications() override;
  // Sends those that wait, if the session is between transactions.
  void DeliverNotifications(bool catch_up);
  SqlStatus TerminationReason() const;

  // ---- replication/replication_session.cc
  ReplicationSession& replication() override;

  // ---- session.cc
  void Serve();
  // False: the session is over.
  bool HandleMessage(const pgwire::Message& message);
  bool BeforeRead();
  bool OnReadFailure(const Status& status);
  void ReadyForQuery();
  void ReportError(const SqlStatus& status);
  // The session ends before it reads on.
  bool Ending() const;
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
  void BeginStatement();
  void EndStatement();
  catalog::SnapshotPtr StatementCatalog() override;
  catalog::SnapshotPtr LookupCatalog() override;

  // ---- planned.cc
  SqlStatus RunPlanned(Portal* portal, int64_t limit, bool auto_commit, Outcome* outcome,
                       const RowSink& sink) override;
  SqlStatus StartPlanned(Portal* portal, bool auto_commit) override;
  SqlStatus CheckReadOnly(const planner::Plan& plan) const;
  executor::ExecContext MakeExecContext(const catalog::SnapshotPtr& snapshot,
                                        const std::vector<sql::Datum>* params,
                                        bool auto_commit) override;
  SpillPolicy Spilling() const override;
  sql::IoContext Io() override;

  // ---- the catalog as a statement may see it
  catalog::SnapshotPtr LatestCatalog() override;
  // At the transaction's snapshot.
  SqlResult<catalog::SnapshotPtr> ExactCatalog() override;
  // Does the same for a caller that may go on without the loop lock.
  SqlResult<catalog::SnapshotPtr> CatalogAtSnapshot();
  // What the statement learns of the catalog as a whole joins a serializable transaction's reads.
  SqlStatus RecordCatalogRead();
  // For planning outside of any transaction: newer than everything acknowledged before.
  SqlResult<catalog::SnapshotPtr> FreshCatalog();
  SqlResult<catalog::SnapshotPtr> StrongCatalog() override;
  SqlResult<planner::PlanRef> PlanForDescribe(QueryPtr* query,
                                              const std::vector<uint32_t>* param_types) override;
  binder::BindOptions BindOptionsFor(const catalog::SnapshotPtr& catalog,
                                     std::string_view text) override;

  // ---- nested.cc: StatementContext
  sql::SessionContext& functions() override { return functions_; }
  const Services& services() override { return services_; }
  SessionManager& manager() override { return *manager_; }
  const Settings& settings() override { return settings_; }
  TransactionBlock& block() override { return block_; }
  CodeSession& code() override { return *code_; }
  PooledSession* pooled_session() override { return pooled_.get(); }
  SqlResult<Portal> NestedPortal(const parser::Statement& statement, std::string_view text,
                                 const NestedOptions& options);
  SqlResult<catalog::SnapshotPtr> BeginCatalogChange() override;
  SqlStatus RequireOwnTransaction(std::string_view command) override;
  SqlResult<NestedResult> RunNested(const parser::Statement& statement, std::string_view text,
                                    const NestedOptions& options) override;
  SqlResult<planner::PlanRef> PlanNested(const parser::Statement& statement,
                                         std::string_view text) override;

  // ---- utility.cc, ddl.cc, copy.cc
  SqlStatus RunUtility(Portal* portal, bool auto_commit, Outcome* outcome);
  SqlStatus RunDdl(const Query& query, Outcome* outcome);
  SqlStatus RunCopy(const parser::CopyStmt& stmt, const Query& query, Outcome* outcome) override;

  SessionManager* const manager_;
  const Services& services_;
  const size_t loop_number_ = env::LoopNumber();
  pgwire::Connection connection_;
  ClientIdentity client_;
  Settings settings_;
  ClientOutput output_{&connection_, &settings_, &services_.logger};
  AdvisoryLocks locks_;
  TransactionBlock block_;
  Portals& portals_;  // owned by block_
  PreparedStatements prepared_;
  CurrentRole role_{this, &client_, &settings_};
  RunningStatement statement_;
  ConnectionWork work_{&manager_->resources(), services_.txns->workspace(), &settings_,
                       &statement_};
  QueryActivity activity_{manager_, &client_, &settings_, &statement_};
  SequenceValues sequences_{this, &services_, &client_, &block_, &statement_};
  const SessionParts parts_{*this,      connection_, client_,   output_,   settings_,
                            locks_,     block_,      portals_,  prepared_, role_,
                            statement_, activity_,   sequences_};
  AuditLog audit_{&parts_};
  LockWaitLog lock_waits_{&parts_};
  AutoExplain auto_explain_{&parts_};
  SessionFunctions functions_{parts_, manager_, &work_, &virtual_tables_};
  SessionUsage* usage_ = nullptr;              // owned by block_
  CodeSession* code_ = nullptr;                // owned by block_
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
  env::MonotonicTime idle_since_;  // of the last ReadyForQuery

  // The running statement.
  bool began_transaction_ = false;      // no statement came before it in its transaction
  bool may_share_commit_ = false;       // for ExecContext
  bool several_statements_ = false;     // it belongs to a simple query that has others
  int nesting_ = 0;                     // of RunNested
  const Portal* ddl_portal_ = nullptr;  // while it runs; has the parameters of CREATE TABLE AS
  catalog::SnapshotPtr statement_catalog_;

  bool waiting_ = false;  // for a message of the client
  bool drain_ = false;
  SessionUsage::Ending ending_ = SessionUsage::Ending::kFatal;

  std::unique_ptr<PooledSession> pooled_;  // null for a direct client
};

}  // namespace borealis::session
