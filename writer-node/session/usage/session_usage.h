// Counts what one session does, and shows it the counters of the cluster.
#pragma once

#include <optional>
#include <vector>

#include "common/base/io_counts.h"
#include "writer-node/catalog/usage.h"
#include "writer-node/session/session_parts.h"

namespace borealis::session {

// Owned by the session's transaction block. It adds its counts to the writer's at the end of each
// transaction, before the client hears of that.
class SessionUsage final : public TransactionHooks, public catalog::UsageSource {
 public:
  enum class Ending : uint8_t { kByClient, kAbandoned, kFatal, kKilled };

  // Shows a command's progress for the object's life.
  class ProgressScope {
   public:
    ProgressScope(SessionUsage& usage, const catalog::Progress& first)
        : shown_(usage.progress_), outer_(std::exchange(shown_, first)) {}
    ~ProgressScope() { shown_ = outer_; }
    ProgressScope(const ProgressScope&) = delete;
    ProgressScope& operator=(const ProgressScope&) = delete;
    catalog::Progress* get() const { return &shown_; }
    catalog::Progress* operator->() const { return &shown_; }

   private:
    catalog::Progress& shown_;
    const catalog::Progress outer_;
  };

  // Borrows both.
  SessionUsage(const SessionParts* session, const IoCounts* io) : session_(*session), io_(*io) {}
  static SessionUsage& Of(StatementContext& context) {
    return static_cast<SessionUsage&>(*context.block().FindHooks(typeid(SessionUsage)));
  }

  void BeginSession();
  void EndSession(Ending ending);
  // Follows RunningStatement::Begin().
  void BeginStatement();
  void EndStatement(env::Duration took);
  catalog::TransactionUsage* transaction() { return &transaction_; }
  // Requires that the session's loop is the caller's, or is paused.
  catalog::SessionDetails Details() const;
  void ClearSnapshot();

  // ---- catalog::UsageSource
  sql::SqlResult<const catalog::RelationUsages*> Relations() override;
  sql::SqlResult<const catalog::DatabaseUsages*> Databases() override;
  sql::SqlResult<std::vector<catalog::SessionDetails>> Sessions() override;
  const catalog::RelationUsages* OfTransaction() override { return &transaction_.relations(); }

  // ---- TransactionHooks
  bool needs_loop_lock() const override { return false; }
  void AfterTransaction(bool committed) override;
  void OnSavepoint() override { transaction_.SetSavepoint(); }
  void OnRelease(size_t savepoint) override { transaction_.Release(savepoint); }
  void OnRollbackTo(size_t savepoint) override { transaction_.RollBackTo(savepoint); }

 private:
  void Flush(bool committed);

  const SessionParts& session_;
  const IoCounts& io_;
  IoCounts flushed_io_;
  std::optional<env::MonotonicTime> flushed_at_;  // none before the login
  std::optional<env::MonotonicTime> idle_since_;  // in a transaction
  bool has_statement_ = false;                    // since the last transaction ended
  catalog::DatabaseUsage own_;
  catalog::TransactionUsage transaction_;
  catalog::Progress progress_;
  // The cluster's counters as the transaction first saw them.
  std::optional<catalog::RelationUsages> relations_;
  std::optional<catalog::DatabaseUsages> databases_;
};

}  // namespace borealis::session
