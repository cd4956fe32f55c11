// The transaction block of a session: PostgreSQL's state machine over one txn::Txn.
//
//   kIdle      no transaction
//   kImplicit  one that no BEGIN opened: a single statement, several of one simple query, or those
//   of
//              an extended query up to Sync
//   kBlock     between BEGIN and its end
//   kFailed    a block whose transaction is lost; only its end, or ROLLBACK TO, is accepted (25P02)
//
// It also ends what SET changed (settings.h), and advisory locks, together with the transaction.
// Used by its session's fiber.
#pragma once

#include <algorithm>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <typeindex>
#include <utility>
#include <vector>

#include "common/env/clock.h"
#include "common/sql/error.h"
#include "writer-node/catalog/catalog.h"
#include "writer-node/parser/ast.h"
#include "writer-node/pgwire/messages.h"
#include "writer-node/session/advisory_locks.h"
#include "writer-node/session/settings.h"
#include "writer-node/txn/txn.h"

namespace borealis::session {

// State of a session that follows its transactions, such as deferred checks or temporary tables.
// Savepoints form a stack and are named by their position in it, from 0.
class TransactionHooks {
 public:
  virtual ~TransactionHooks() = default;
  // Returns false if BeforeCommit() and AfterTransaction() take the loop lock where they need it.
  virtual bool needs_loop_lock() const { return true; }
  // Runs while the transaction can still read and write. An error rolls it back.
  virtual sql::SqlStatus BeforeCommit() { return {}; }
  // Runs after the transaction has ended; may run again without a transaction in between.
  virtual void AfterTransaction(bool committed) {}
  virtual void OnSavepoint() {}
  // Forgets the savepoint and all later ones; what was done since stays.
  virtual void OnRelease(size_t savepoint) {}
  // Undoes what was done since the savepoint, which stays; later ones are gone.
  virtual void OnRollbackTo(size_t savepoint) {}
  // Runs for DISCARD TEMP and DISCARD ALL, in their transaction.
  virtual sql::SqlStatus OnDiscardTemporary() { return {}; }
  // Runs once, in the session's fiber, after the last transaction has ended.
  virtual void OnSessionEnd() {}
};

class TransactionBlock {
 public:
  enum class State : uint8_t { kIdle, kImplicit, kBlock, kFailed };
  // (SQLSTATE, text) of a WARNING for the client.
  using Warn = std::function<void(std::string, std::string)>;

  // Borrows all of them.
  TransactionBlock(txn::TxnManager* txns, Settings* settings, AdvisoryLocks* locks,
                   const env::Clock* clock, Warn warn);

  State state() const { return state_; }
  pgwire::TransactionStatus status() const;
  // Null in kIdle, and in kFailed unless a savepoint can bring it back.
  txn::Txn* txn() { return txn_.get(); }
  // Returns the transaction in which a statement that is only being described takes its locks; null
  // if there is none. With `may_begin` an idle session gets one ahead of its first statement, which
  // takes it over. Until then it is no transaction to anybody else, and DropEarlyTxn() ends it.
  sql::SqlResult<txn::Txn*> TxnToLockIn(bool may_begin);
  void DropEarlyTxn() { early_txn_.reset(); }
  // Returns the one of the two that exists, or null.
  txn::Txn* lock_holder() { return txn_ != nullptr ? txn_.get() : early_txn_.get(); }
  // Of the first statement; now when idle.
  env::WallTime started() const;
  bool read_only() const { return read_only_ || !as_of_.empty(); }
  // Returns the value of borealis.as_of that the transaction follows; empty for the present.
  const std::string& as_of() const { return as_of_; }
  // Makes it follow another value, whose version `version` returns.
  void ReadPast(const std::string& as_of, std::function<Result<Version>()> version);
  txn::Isolation isolation() const { return isolation_; }
  // The transaction wrote to the catalog or reads the past, so its own view of it is needed.
  bool has_ddl() const { return has_ddl_ || !as_of_.empty(); }
  // How many of them ROLLBACK TO could name.
  size_t savepoints() const { return points_.size(); }
  void set_has_ddl() { has_ddl_ = true; }
  // A statement has read or written, so the modes of the transaction are settled.
  void set_has_queried() { has_queried_ = true; }

  // kIdle -> kImplicit, with the session's defaults.
  sql::SqlStatus StartImplicit();
  // One statement is about to run: 25P02 in a failed block.
  sql::SqlStatus CheckUsable() const;
  // A statement failed: an implicit transaction is over, a block has failed.
  void Fail();
  // It is over, also if it failed. Without a savepoint nothing goes back behind it any more.
  void EndStatement() {
    if (txn_ != nullptr && points_.empty()) txn_->ForgetUndo();
  }

  // ---- the statements
  sql::SqlStatus Begin(const parser::TransactionModes& modes);
  // The tag is COMMIT or, for a failed block, ROLLBACK. With an error the transaction is over as
  // well.
  sql::SqlStatus Commit(bool chain, const catalog::CatalogSnapshot* names, std::string* tag);
  sql::SqlStatus Rollback(bool chain);
  sql::SqlStatus SetSavepoint(const std::string& name);
  sql::SqlStatus Release(const std::string& name);
  sql::SqlStatus RollbackTo(const std::string& name);
  // SET TRANSACTION.
  sql::SqlStatus SetModes(const parser::TransactionModes& modes);

  // Ends an implicit transaction: at the end of a simple query, at Sync. No effect in other states.
  sql::SqlStatus CommitImplicit(const catalog::CatalogSnapshot* names);
  // A savepoint without a name, for a block of code that handles errors.
  sql::SqlStatus BeginSubtransaction();
  void EndSubtransaction(bool keep);
  // Ends an implicit transaction and starts another, for COMMIT and ROLLBACK in a procedure.
  sql::SqlStatus StartNext(bool commit, bool chain, const catalog::CatalogSnapshot* names);
  // The session ends.
  void Abandon();

  // ---- for a session that may move to another writer
  // All later transactions pass the gate, which is borrowed.
  void set_commit_gate(txn::CommitGate* gate) { gate_ = gate; }
  // No later transaction reads below that version.
  void ReadAtLeast(Version version) { last_commit_ = std::max(last_commit_, version); }
  // Returns 0 outside a block, else its modes.
  uint8_t PackModes() const;
  // Opens a failed block, in place of one with those modes that was lost with its writer. Unless
  // the client knows that it has failed (`reported`), COMMIT fails with TransactionLost().
  sql::SqlStatus BeginLost(uint8_t modes, bool reported);
  bool lost() const { return loss_ != Loss::kNone; }

  // ---- hooks, called in the order in which they were added
  // Returns null when none of that type was added.
  TransactionHooks* FindHooks(std::type_index type) const;
  // Keeps them for the session's life. They get OnSavepoint for each savepoint that exists.
  TransactionHooks* AddHooks(std::type_index type, std::unique_ptr<TransactionHooks> hooks);
  sql::SqlStatus DiscardTemporary();
  void EndSession();

 private:
  enum class Loss : uint8_t { kNone, kUnreported, kReported };
  struct Point {
    std::string name;
    txn::Savepoint savepoint = 0;
    Settings::Mark settings = 0;
    AdvisoryLocks::Mark locks = 0;
    bool read_only = false;
  };
  sql::SqlResult<txn::TxnOptions> DefaultOptions() const;
  sql::SqlStatus Start(State state);
  sql::SqlStatus FinishCommit(const catalog::CatalogSnapshot* names);
  void End(bool committed);
  void SetReadOnly(bool read_only);
  // Undoes what was done since the savepoint, which stays.
  void UndoTo(size_t savepoint);
  // Returns the modes that a chained transaction takes over.
  parser::TransactionModes Modes() const;
  std::optional<size_t> FindPoint(const std::string& name) const;

  txn::TxnManager* const txns_;
  Settings* const settings_;
  AdvisoryLocks* const locks_;
  const env::Clock* const clock_;
  const Warn warn_;
  State state_ = State::kIdle;
  std::unique_ptr<txn::Txn> txn_;
  std::unique_ptr<txn::Txn> early_txn_;  // only in kIdle
  txn::Isolation isolation_ = txn::Isolation::kRepeatableRead;
  bool read_only_ = false;
  std::string as_of_;
  bool has_ddl_ = false;
  bool has_queried_ = false;
  Loss loss_ = Loss::kNone;
  txn::CommitGate* gate_ = nullptr;
  // The session sees its own writes, also with borealis.read_consistency = local.
  Version last_commit_;
  env::WallTime started_;
  std::vector<Point> points_;
  // A list, because a hook may add others while they are being called.
  std::list<std::pair<std::type_index, std::unique_ptr<TransactionHooks>>> hooks_;
};

// Returns the 40001 of a block that was lost with its writer.
sql::SqlStatus TransactionLost();

// "repeatable read" and its like.
sql::SqlResult<txn::Isolation> IsolationFromText(const std::string& text);
std::string_view IsolationText(parser::Isolation isolation);

}  // namespace borealis::session
