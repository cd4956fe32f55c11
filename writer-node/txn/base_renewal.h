// Raises the bases of a long transaction's row locks, so that it does not outlive what the
// certifier remembers (docs/design/row-and-table-locks.md). Private to this module.
//
// Once a second it asks the leader whether a commit that conflicts with one of the locks is newer
// than the version up to which that is known. "No conflicting commit in (from, to]" is a fact of
// the committed log, whoever holds the lock and whether or not it was lost. An access with a base
// in that interval therefore gets the same verdict with the base `to`.
#pragma once

#include <list>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "common/locks/client.h"

namespace borealis::txn {

// Used on the writer's loop, and never blocks.
class BaseRenewal {
 public:
  explicit BaseRenewal(locks::Client* client) : client_(client) {}
  ~BaseRenewal();
  BaseRenewal(const BaseRenewal&) = delete;
  BaseRenewal& operator=(const BaseRenewal&) = delete;

  // Adds a row lock whose accesses have bases from `from` on.
  void Add(const wire::LockItem& item, Version from);
  // Takes the answers that have arrived, and asks again.
  void Tick();

  // Returns the strongest mode in which the key was locked.
  std::optional<wire::LockKind> StrongestLock(ByteView key) const;
  // Returns the newest base that is equivalent to `base` for an access of that mode.
  Version Renewed(ByteView key, wire::LockKind kind, Version base) const;

 private:
  struct Proof {
    Version from;
    Version to;
    bool ended = false;  // the key has changed after `to`
  };
  struct Check {
    locks::Owner owner;
    std::vector<wire::LockItem> items;
    Version from;
    Version heard;  // from the leader, before it was asked
    std::optional<locks::LockAnswer> answer = {};
  };
  using Proofs = std::map<std::pair<Bytes, wire::LockKind>, Proof>;

  void Apply(const Check& check);
  void Ask(std::vector<wire::LockItem> items, Version from);

  locks::Client* const client_;
  Proofs proofs_;
  std::list<Check> checks_;
};

}  // namespace borealis::txn
