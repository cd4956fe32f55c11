// Lets the auto-commit updates that wait for one row on this writer commit together with the one
// that holds it (docs/design/transactions.md, "Shared commits").
//
// A Txn has one of these while it may be the host or a guest of such a commit. Its methods are for
// that transaction's fiber.
#pragma once

#include <memory>
#include <optional>

#include "writer-node/txn/txn.h"

namespace borealis::txn {

class CommitSharing {
 public:
  explicit CommitSharing(Txn* txn) : txn_(*txn) {}
  ~CommitSharing();
  CommitSharing(const CommitSharing&) = delete;
  CommitSharing& operator=(const CommitSharing&) = delete;

  // ---- for a guest
  // Between these two calls a host may end the transaction's wait for the row's lock.
  void BeginWait(const Bytes& key);
  void EndWait();
  // Returns whether it has been invited, and has not left.
  bool is_guest() const { return group_ != nullptr && !hosts_; }
  // Gives a guest the row as the group has left it. Requires that the statement was just undone.
  // Undoing it again leaves the group.
  void Enter();
  // Returns whether the host holds this lock for the guest.
  bool Covers(ByteView key, AccessKind mode) const;
  // Returns whether all that the guest has done can go into the host's request.
  bool Fits() const;
  void Leave();
  // Blocks until the host has the outcome. kConflict means that nothing has committed.
  Result<CommitResult> CommitAsGuest();

  // ---- for a host, in this order
  // Runs the waiting statements one by one, and takes their changes into its own write buffer.
  void GatherGuests();
  // Blocks until the guests' gates have answered. After an error nothing may be sent.
  Status AwaitGates();
  void Announce(const Result<CommitResult>& outcome);

 private:
  struct Group;

  // Returns the row, if the transaction has updated one and done nothing else that needs a lock,
  // an id or a version of its own.
  std::optional<Bytes> OnlyRow() const;
  void MergeIntoHost() const;

  Txn& txn_;
  std::optional<SharingWaiters::iterator> waiting_;
  std::shared_ptr<Group> group_;  // shared, since host and guests end in any order
  bool hosts_ = false;
};

}  // namespace borealis::txn
