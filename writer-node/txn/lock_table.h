// Row locks among the sessions of one writer. Across writers nothing waits: certification decides.
//
// Four modes and PostgreSQL's matrix (wire::LocksConflict). Waiters queue first in, first out; a
// request is granted when it conflicts with no other holder and with no earlier waiter, except that
// an owner that already holds the key goes before those that do not (an upgrade behind them would
// deadlock at once). A request that would close a cycle of waits is refused at once with kDeadlock:
// every edge of the graph is known here.
//
// Threads: the writer's loop; Acquire blocks the calling fiber. Bounded by the number of
// transactions.
#pragma once

#include <array>
#include <chrono>
#include <deque>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "common/base/bytes.h"
#include "common/base/ids.h"
#include "common/base/status.h"
#include "common/env/fiber.h"
#include "common/wire/request.h"

namespace borealis::txn {

class LockTable {
  struct Entry;
  struct Waiter;

 public:
  using Mode = wire::AccessKind;  // kKeyShare .. kUpdate

  enum class WaitPolicy { kWait, kNoWait, kSkipLocked };
  enum class Outcome { kGranted, kDeadlock, kNotAvailable, kTimeout, kCancelled };

  // A transaction as the table sees it: one for each, made by it and living as long as it holds
  // locks.
  class Owner {
   public:
    Owner() = default;
    Owner(const Owner&) = delete;
    Owner& operator=(const Owner&) = delete;

   private:
    friend class LockTable;
    std::map<ByteView, uint8_t> held_;  // the entry's key -> bit set of modes
    Waiter* waiter_ = nullptr;          // while it waits
    env::Duration waited_{};            // in all
    bool cancelled_ = false;
  };

  // The newest commit of this writer that held the key in a mode which conflicts with the one that
  // was asked for, whether it was waited for or not. None: there was none, or not lately.
  struct Released {
    Version committed;
    TxnId by;  // of the commits in any mode the last
    Mode mode = Mode::kUpdate;
  };

  LockTable();
  ~LockTable();
  LockTable(const LockTable&) = delete;
  LockTable& operator=(const LockTable&) = delete;

  // Takes `mode` on `key`, waiting up to `timeout` (0 = no limit). Owned modes accumulate.
  // *released is set with a grant of what was not owned.
  Outcome Acquire(Owner* owner, ByteView key, Mode mode, WaitPolicy policy,
                  std::chrono::milliseconds timeout, Released* released);
  // Enters a lock that the owner has held outside the table. The owner may be waiting elsewhere.
  void GrantImplicit(Owner* owner, ByteView key, Mode mode) { Grant(FindOrMake(key), owner, mode); }
  // Drops one mode of one key (ROLLBACK TO). No effect when not held.
  void Release(Owner* owner, ByteView key, Mode mode);
  // Ends the owner: everything is dropped. `committed` none for a rollback.
  void ReleaseAll(Owner* owner, Version committed, const TxnId& by) {
    ReleaseSome(owner, committed, by, SIZE_MAX);
  }
  // The same for `keys_max` of its keys at most; false once nothing is left.
  bool ReleaseSome(Owner* owner, Version committed, const TxnId& by, size_t keys_max);
  // Wakes the owner's wait, if any, with kCancelled; a later Acquire fails too until ResetCancel.
  void Cancel(Owner* owner);
  void ResetCancel(Owner* owner) { owner->cancelled_ = false; }

  // True when the owner holds a mode at least as strong.
  bool Holds(const Owner* owner, ByteView key, Mode mode) const;
  size_t locked_keys() const { return entries_.size(); }
  static size_t HeldKeys(const Owner& owner) { return owner.held_.size(); }
  static env::Duration Waited(const Owner& owner) { return owner.waited_; }
  size_t waiters() const { return waiters_; }

 private:
  Entry* FindOrMake(ByteView key);
  void Grant(Entry* entry, Owner* owner, Mode mode);
  void Enqueue(Entry* entry, Waiter* waiter);
  // Owners that keep the waiter from its lock: conflicting holders and conflicting waiters before
  // it.
  static std::vector<Owner*> Blockers(const Waiter& waiter);
  static bool ClosesCycle(const Waiter& start);
  Outcome Wait(Entry* entry, Waiter* waiter, std::chrono::milliseconds timeout);
  // Grants what can be granted; forgets the entry when nothing is left of it.
  void Settle(Entry* entry);
  void ReleaseKey(Owner* owner, ByteView key, uint8_t modes, Version committed, const TxnId& by);
  void NoteCommit(ByteView key, Mode mode, Version committed, const TxnId& by);
  Released LastCommit(ByteView key, Mode mode) const;

  // Trees, here and in Owner: a hash table grows in one step, which holds up the loop (45 ms at
  // 100,000 locks). Both look at the one copy of a key in its entry, which stays while it is held.
  std::map<ByteView, std::unique_ptr<Entry>> entries_;
  // The last kCommitsMax keys that were let go by commits, by their Hash64: two keys that share one
  // would only cost somebody a needless 40001.
  struct Commits {
    std::array<Version, 4> newest;  // by the strongest mode held, from kKeyShare on
    TxnId by;
  };
  std::unordered_map<uint64_t, Commits> commits_;
  std::deque<std::pair<Version, uint64_t>> noted_;  // in the order of their release
  size_t waiters_ = 0;
};

}  // namespace borealis::txn
