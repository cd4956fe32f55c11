// The advisory locks of one session: PostgreSQL 15, chapters 13.3.5 and 9.27.10. The locks
// themselves are the members' (docs/design/locks.md); here is counted how often the session took
// each, as only the first time and the last reach the log.
//
// Used by its session's fiber; what waits blocks it.
#pragma once

#include <compare>
#include <functional>
#include <map>
#include <vector>

#include "common/env/clock.h"
#include "common/sql/error.h"
#include "common/sql/session_context.h"
#include "writer-node/catalog/access_descriptors.h"
#include "writer-node/storage_client/storage.h"

namespace borealis::session {

class AdvisoryLocks {
 public:
  // `session` names this one among the writer's. Borrows the storage.
  AdvisoryLocks(storage_client::Storage* storage, uint64_t session)
      : storage_(storage), session_(session) {}

  // Returns the key that an object of the members' lock table stands for, and sets its database.
  static sql::AdvisoryLock Parse(ByteView object, catalog::Oid* database);

  uint64_t session() const { return session_; }

  // Locks of different databases do not conflict. Requires that none is held.
  void set_database(catalog::Oid database) { database_ = database; }

  // Calls the function, which may block, in a fiber that the session can cancel; answers why it was
  // cancelled, if so.
  using Interruptible = std::function<sql::SqlStatus(const std::function<void()>&)>;
  // True once it is held; false when it is not to be had at once and the call does not wait. 40P01,
  // 53200, 57P03, and what `run` answers.
  sql::SqlResult<bool> Lock(const sql::AdvisoryLock& lock, storage_client::Milliseconds quorum_wait,
                            const Interruptible& run);
  // One time less, of those that were taken for the session. False: there is none.
  bool Unlock(const sql::AdvisoryLock& lock);
  // All of those. `wait`: until they are free, else soon.
  void UnlockAll(bool wait = true);

  // Returns whether any lock outlives the transaction.
  bool HoldsAnyForSession() const;

  // ---- with the transaction
  using Mark = size_t;
  Mark SetMark() const { return of_transaction_.size(); }
  void RollbackTo(Mark mark);
  void EndTransaction() { RollbackTo(0); }

  // The running statement has asked for a lock: it must not be run again unseen, as what it took
  // for the session outlives it.
  bool used_by_statement() const { return used_; }
  bool waiting() const { return waiting_; }
  void BeginStatement() { used_ = false; }

 private:
  struct Name {
    Bytes object;
    bool shared = false;
    friend auto operator<=>(const Name&, const Name&) = default;
  };
  struct Held {
    TxnId lock;
    uint64_t of_session = 0;
    uint64_t of_transaction = 0;
  };
  Name NameOf(const sql::AdvisoryLock& lock) const;
  void Count(const sql::AdvisoryLock& lock, const Name& name, Held* held);
  // Forgets it if nothing counts on it any more; its id goes to `free`.
  void Settle(std::map<Name, Held>::iterator held, std::vector<TxnId>* free);
  void Release(const std::vector<TxnId>& locks, bool wait);

  storage_client::Storage* const storage_;
  const uint64_t session_;
  catalog::Oid database_ = catalog::kDefaultDatabaseOid;
  std::map<Name, Held> held_;
  std::vector<Name> of_transaction_;  // in the order they were taken; one may stand there twice
  bool used_ = false;
  bool waiting_ = false;
};

}  // namespace borealis::session
