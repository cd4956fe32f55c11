// Holders and waiters of row and table locks, with PostgreSQL's rules for granting them. The leader
// has one of these for the cluster, and each writer one for its own transactions.
//
// - Locks of one session never conflict.
// - A row lock is granted as soon as no holder conflicts, to waiters in the order of their arrival.
// - A table lock also waits behind conflicting waiters, so DDL is not starved. A session goes ahead
//   of the waiters that it blocks, since both would wait for ever otherwise.
// - A range (ranges.h) is never waited for as such: its owner is made a holder of each key in it
//   that another session asks for.
//
// Pure and not thread-safe.
#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <span>
#include <vector>

#include "common/wire/lock_messages.h"

namespace borealis::locks {

using wire::LockItem;
using wire::LockKind;

struct Session {
  Incarnation incarnation;
  uint64_t number = 0;
  friend auto operator<=>(const Session&, const Session&) = default;  // NOLINT(*-nullptr)
};

// A transaction. It waits for one lock at a time.
struct Owner {
  Session session;
  uint64_t number = 0;
  friend auto operator<=>(const Owner&, const Owner&) = default;  // NOLINT(*-nullptr)
};

bool HasRowOf(std::span<const LockItem> items, TableId table);

class Queues {
 public:
  // Returns whether the owner holds a mode that conflicts with all that `kind` conflicts with.
  bool Covers(const Owner& owner, ByteView key, LockKind kind) const;
  // Returns whether another session holds a conflicting mode.
  bool HasConflict(const Session& session, ByteView key, LockKind kind) const;
  // Takes the lock unless that needs a wait.
  bool TryLock(const Owner& owner, const LockItem& item);
  // Records a lock that was granted elsewhere, whoever else holds the key.
  void Hold(const Owner& owner, const LockItem& item);
  // Requires that the owner does not wait. Serve() reports the grant.
  void Enqueue(const Owner& owner, const LockItem& item);
  // Waits for the present conflicting holders only, takes nothing and blocks nobody.
  void AwaitHolders(const Owner& owner, const LockItem& item);
  // Has no effect unless the owner waits.
  void Dequeue(const Owner& owner);
  void MoveToFront(const Owner& waiter);
  void Release(const Owner& owner, const LockItem& item);
  // Also ends the owner's wait.
  void ReleaseAll(const Owner& owner);
  // Forgets the table's row locks. Requires that nobody waits for one.
  void DropRows(TableId table);
  // Does the same for one key.
  void DropKey(ByteView key);

  // Grants what the calls since the last one have made possible, and returns whose wait has ended.
  std::vector<Owner> Serve();

  struct Blocker {
    Owner owner;
    bool holds = true;  // false: it is only ahead in the queue
  };
  std::vector<Blocker> BlockersOf(const Owner& waiter) const;
  // Returns whether a strong lock on the table is held or waited for.
  bool HasStrongLock(TableId table) const;

  // The visitor gets each mode that is held, and returns whether to go on.
  using Visitor = std::function<bool(const Owner&, ByteView key, LockKind)>;
  void VisitOwner(const Owner& owner, const Visitor& visit) const;
  void VisitKey(ByteView key, const Visitor& visit) const;
  // Visits the row locks of a table, from `first` on, which is a row's key or the table's.
  void VisitRows(ByteView first, const Visitor& visit) const;
  void VisitTableLocks(const Visitor& visit) const;
  // Returns the tables in which an owner of so many locks has one on a row.
  std::set<TableId> TablesOfOwnersWith(size_t locks) const;
  std::vector<Owner> OwnersOf(Incarnation incarnation) const;
  bool empty() const { return entries_.empty(); }

 private:
  struct Holder {
    Owner owner;
    wire::LockKinds kinds = 0;
  };
  struct Waiter {
    Owner owner;
    LockKind kind = LockKind::kUpdate;
    bool takes = true;
    std::vector<Owner> awaited = {};  // unless it takes
  };
  struct Entry {
    std::vector<Holder> holders;
    std::vector<Waiter> queue;
  };
  using Entries = std::map<Bytes, Entry, std::less<>>;
  using Held = std::map<ByteView, Entries::iterator>;  // the views point into the entries

  static bool Blocks(const Holder& holder, const Session& session, LockKind kind);
  static size_t PlaceInQueue(const Entry& entry, const Session& session);
  static std::vector<Blocker> Blockers(const Entry& entry, const Waiter& waiter, size_t place,
                                       size_t blockers_max);
  static bool VisitEntry(const Entries::value_type& entry, const Visitor& visit);
  // Returns the holders of the ranges that contain the row's key.
  std::vector<Holder> RangeHolders(ByteView key) const;
  void EnterRangeHolders(Entries::iterator entry, const Owner& asker, LockKind kind);
  // Returns the key's entry, which may be new.
  Entries::iterator EntryFor(const Owner& owner, const Bytes& key);
  void Grant(Entries::iterator entry, const Owner& owner, LockKind kind);
  // Erases an entry that is unused, or remembers it for Serve().
  void Changed(Entries::iterator entry);

  Entries entries_;
  std::map<Owner, Held> held_;
  std::map<Owner, Entries::iterator> waiting_;
  std::set<Bytes> changed_;
  bool may_have_ranges_ = false;
};

}  // namespace borealis::locks
