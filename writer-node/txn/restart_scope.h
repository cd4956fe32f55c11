// Marks a statement that can run again, which lets its row locks go to the leader together.
//
//   RestartScope scope(txn, auto_commit);
//   for (;;) {
//     scope.BeginTurn();
//     ... read, Lock(), Put() ...
//     if (scope.Settle().ok() || txn->failure() != FailureKind::kStaleStatement) break;
//     txn->RestartStatement();
//   }
//
// Inside a scope Txn::Lock may only note the key. The statement goes on as if it had the lock, and
// must not answer before Settle(). Scopes nest. Outside any, the next read waits for such locks.
#pragma once

#include <cstddef>
#include <cstdint>

#include "common/base/status.h"

namespace borealis::txn {

class Txn;

class RestartScope {
 public:
  // `auto_commit` says that the statement is the whole transaction. With `redraws`, each turn gets
  // the values that the turn before drew from sequences.
  RestartScope(Txn* txn, bool auto_commit, bool redraws = true);
  ~RestartScope();
  RestartScope(const RestartScope&) = delete;
  RestartScope& operator=(const RestartScope&) = delete;

  void BeginTurn();
  // Waits for the locks that were noted. Fails with FailureKind::kStaleStatement if a row of this
  // scope changed after it was read, and like Txn::Lock otherwise.
  Status Settle();

 private:
  Txn* const txn_;
  const uint64_t id_;
  const size_t first_drawn_;
  const bool redraws_;
  const bool was_following_;
};

}  // namespace borealis::txn
