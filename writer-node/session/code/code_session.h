// Connects running code to its session: docs/design/routines.md.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "writer-node/ddl/code_services.h"
#include "writer-node/executor/code_host.h"
#include "writer-node/plpgsql/host.h"
#include "writer-node/plpgsql/runtime.h"
#include "writer-node/session/session.h"

namespace borealis::session {

// The part of a session that runs functions, triggers, DO and CALL. It is the session's friend, and
// one of its transaction hooks.
class CodeSession final : public plpgsql::Host, public ddl::CodeServices, public TransactionHooks {
 public:
  explicit CodeSession(Session* session) : session_(*session) {}

  plpgsql::Runtime& runtime() { return runtime_; }

  // ---- code_statements.cc: for the session
  // Runs the client's DO or CALL.
  sql::SqlStatus RunForClient(Portal* portal, std::string* tag);
  // Returns whether CALL answers with a row, and its columns.
  sql::SqlResult<bool> DescribeCall(const Query& query,
                                    std::vector<planner::OutputColumn>* columns);
  sql::SqlResult<ConfigTables> RunExtensionScript(
      const std::string& text, const catalog::RoutineDescriptor& environment) override;
  sql::SqlStatus DumpExtensionTable(catalog::Oid table, std::string_view condition);
  sql::SqlResult<std::string> ValueOfSetClause(const parser::SetStmt& clause) override;
  // Returns whether the client's statement has committed a transaction, and so must not run again.
  bool has_committed() const { return has_committed_; }
  // Returns whether a statement of a routine or trigger is running.
  bool is_nested() const { return depth_ > 0; }
  // Returns whether BeforeCode() has just failed because the plan has to be made again.
  bool TakeOutdated() { return std::exchange(outdated_, false); }

  // ---- code_hooks.cc: an error refuses the password or the login
  // `role` has the password's verifier already.
  sql::SqlStatus CheckPassword(const catalog::RoleDescriptor& role, const std::string& password);
  sql::SqlStatus CheckLogin(const catalog::CatalogSnapshot& catalog,
                            const catalog::RoleDescriptor& role, const std::string& application);

  // ---- code_session.cc
  void BeginClientStatement();
  // Calls `send`, which adds a notice to the client's output, unless the client has had this one
  // from an earlier run of the statement.
  void SendNotice(const std::function<void()>& send);

  catalog::Rights rights() override { return session_.rights(); }
  sql::SqlStatus RunWith(const catalog::Rights& rights, const plpgsql::Work& work) override;
  sql::SqlStatus BeforeCode(const planner::Plan& plan) override;
  sql::SqlResult<sql::Datum> FireTrigger(const executor::TriggerCall& call) override {
    return runtime_.FireTrigger(call);
  }
  bool RunsStatements(catalog::Oid routine) override { return runtime_.RunsStatements(routine); }
  uint64_t NoticeMark() override { return notices_ | session_.audit_.position() << kNoticeBits; }
  void RetractNotices(uint64_t mark) override;

  bool needs_loop_lock() const override { return false; }
  sql::SqlStatus BeforeCommit() override;
  void AfterTransaction(bool committed) override { deferred_triggers = nullptr; }

  sql::EvalContext MakeEvalContext() override;
  catalog::SnapshotPtr Catalog() override { return session_.StatementCatalog(); }
  binder::BindOptions BindOptions() override { return session_.BindOptionsFor(Catalog(), ""); }
  sql::SqlStatus LockRelations(const binder::RelationLocks& locks) override;
  uint64_t NamesEpoch() override;
  void NoteCall(const catalog::RoutineDescriptor& routine) override {
    session_.audit_.LogCall(routine);
  }
  std::unique_ptr<executor::RowStore> NewRowStore() override;
  sql::SqlStatus AsStatement(const plpgsql::Work& work) override;
  sql::SqlStatus AsRoutine(const catalog::RoutineDescriptor& routine,
                           const plpgsql::Work& work) override;
  sql::SqlStatus InSubtransaction(const plpgsql::Work& work) override;
  sql::SqlStatus EndTransaction(bool commit, bool chain) override;

  // ---- code_statements.cc
  std::unique_ptr<plpgsql::Query> Prepare(
      const std::string& text, std::shared_ptr<const parser::Statement> statement) override;
  sql::SqlResult<planner::PlanRef> Plan(plpgsql::Query& query,
                                        binder::Variables& variables) override;
  sql::SqlStatus Run(const plpgsql::QueryRun& run, plpgsql::QueryResult* result,
                     const plpgsql::RowSink& sink) override;
  sql::SqlStatus OpenCursor(const plpgsql::QueryRun& run, const plpgsql::CursorOptions& options,
                            std::string* name) override;
  sql::SqlStatus FetchCursor(const std::string& name, parser::FetchDirection direction,
                             int64_t count, plpgsql::QueryResult* result,
                             const plpgsql::RowSink& sink) override;
  void UnpinCursor(const std::string& name) override;
  sql::SqlStatus CloseCursor(const std::string& name) override;
  sql::SqlResult<sql::Datum> CursorKey(const std::string& name, uint32_t table, uint32_t index,
                                       size_t column) override;

 private:
  // A mark has the number of notices in these bits, and the audit log's position above them.
  static constexpr int kNoticeBits = 44;

  // A role and a search path that code has run with, and the epoch that they were given.
  struct KnownScope {
    catalog::Oid role = 0;
    std::string search_path;
    uint64_t epoch = 0;
  };

  sql::SqlStatus WithSettings(const std::vector<catalog::NamedValue>& wanted,
                              const plpgsql::Work& work);
  sql::SqlStatus Nest(bool keeps_snapshot, const plpgsql::Work& work);
  sql::SqlStatus RunPortal(Portal* portal, plpgsql::QueryResult* result,
                           const plpgsql::RowSink& sink);
  sql::SqlStatus RunPlanned(Portal* portal, plpgsql::QueryResult* result,
                            const plpgsql::RowSink& sink);
  sql::SqlStatus RunUtility(Portal* portal);
  sql::SqlStatus RunText(const std::string& text, const catalog::RoutineDescriptor& environment,
                         const plpgsql::RowSink& sink);
  // `arguments` is SQL. `check` gets each hook's result as text.
  sql::SqlStatus RunHooks(const std::string& feature, const std::string& arguments,
                          const std::function<sql::SqlStatus(const sql::Datum&)>& check);
  sql::SqlStatus RunCode(Portal* portal, bool atomic);
  sql::SqlStatus RequireReadOnly(Query* query);
  // Fails with 55006 if DDL has changed the storage of a table that an outer statement is using.
  sql::SqlStatus CheckTablesInUse();

  Session& session_;
  plpgsql::Runtime runtime_{this};
  int depth_ = 0;  // of nested statements
  bool outdated_ = false;
  ConfigTables* config_tables_ = nullptr;  // of the extension whose script is running
  bool has_committed_ = false;
  uint64_t cursors_named_ = 0;

  uint64_t scopes_catalog_ = 0;
  std::vector<KnownScope> scopes_;
  uint64_t last_epoch_ = 0;

  // Of the client's statement: how many notices it has given, and how many of the next ones the
  // client has had already.
  uint64_t notices_ = 0;
  uint64_t notices_to_skip_ = 0;
  // Where the last ones start in the output buffer, as long as that has not been sent.
  std::vector<size_t> unsent_notices_;
  uint64_t bytes_sent_ = 0;
};

}  // namespace borealis::session
