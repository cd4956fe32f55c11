// The row and table locks that one transaction holds across writers: batches, waits, savepoints and
// the bound on their number (docs/design/row-and-table-locks.md). Private to this module.
//
// Used by the transaction's fiber; Cancel() may come from another one of the loop.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "common/env/fiber.h"
#include "common/locks/certified.h"
#include "common/locks/client.h"
#include "writer-node/txn/base_renewal.h"
#include "writer-node/txn/key_runs.h"
#include "writer-node/txn/lock_ids.h"
#include "writer-node/txn/txn.h"

namespace borealis::txn {

// Row locks that are asked for together.
struct RowLockBatch {
  std::vector<wire::LockItem> items;
  std::vector<Savepoint> positions;  // parallel to the items
  uint64_t scope = 0;                // the RestartScope that asked for them; 0 outside any
  Version snapshot;
};

ConflictInfo ConflictOn(const wire::LockItem& item);

class Locker {
 public:
  // Borrows the client and the options.
  Locker(locks::Client* client, const TxnOptions* options)
      : client_(client), options_(options), owner_(client->Open(options->session)) {}
  ~Locker() { client_->Close(owner_, committed_, complete_); }
  Locker(const Locker&) = delete;
  Locker& operator=(const Locker&) = delete;

  // Blocks until the request is answered. Fails with kCancelled, with kDeadlineExceeded after
  // lock_timeout, and with kUnavailable after quorum_wait without a leader. Unless the answer comes
  // at once, `meanwhile` runs first, and may block or fail.
  Result<locks::LockAnswer> Ask(std::vector<wire::LockItem> items, wire::LockPolicy policy,
                                Version snapshot, const std::function<Status()>& meanwhile);
  // Releases what an Ask() may have been granted while its `meanwhile` failed.
  void ReleaseUnnoted(const std::vector<wire::LockItem>& items) { client_->Release(owner_, items); }
  // Makes the Ask() under way fail with kConflict, unless it has its answer.
  void Interrupt();
  void Cancel();
  void BeginStatement(bool keeps_cancel);

  // ---- tables
  // Returns whether the lock is a weak one that was granted without a message.
  bool TryWeakLock(TableId table, wire::LockKind kind);
  bool HoldsTable(TableId table, wire::LockKind kind) const;
  // `known` is a version that the writer has seen committed.
  void NoteTable(TableId table, wire::LockKind kind, IndexId rows, Savepoint position,
                 Version known);
  // Returns whether it holds a mode that DML does not take, on that table or on any.
  bool HoldsDdlLock(TableId table) const;
  bool HoldsDdlLock() const;
  // Returns the tables in which it holds a lock and some writer takes row locks.
  std::vector<TableId> TablesWithRowLocks() const;
  void AddTableLocks(wire::RequestBuilder* request) const;
  bool lost() const { return client_->IsLost(owner_); }

  // ---- rows
  // Returns whether the lock has to be asked for. Past the bound on a table's row locks, only those
  // are that `protect` a row which exists.
  bool NeedsRow(ByteView key, wire::LockKind kind, bool protect);
  bool HoldsRow(ByteView key, wire::LockKind kind) const;
  // Returns whether a leader is granting locks, and no table has passed the bound.
  bool CanProveReads() const {
    const env::LockedSection locked;
    return complete_ && client_->welcomed();
  }
  // Without `joins_tables` each table gets a batch, so a changed row is reported before the next
  // table is waited for.
  void Queue(wire::LockItem item, Savepoint position, uint64_t scope, Version snapshot,
             bool joins_tables);
  bool queue_is_full() const;
  std::vector<RowLockBatch> TakeQueue();
  // Records a batch that was granted. Its rows are unchanged from its snapshot on.
  void NoteRows(RowLockBatch batch);
  // Past the bound, inserted keys are locked in runs, from the next PublishNewKeys() on.
  void NoteNewKey(ByteView key, Savepoint position);
  void PublishNewKeys() { runs_.Publish(); }
  // Keys that SKIP LOCKED has learnt to be locked during this statement.
  void NoteBusy(const std::vector<wire::LockItem>& items);
  bool IsBusy(ByteView key, wire::LockKind kind) const;

  // ---- savepoints, as positions in the transaction's undo log
  void ReleaseFrom(Savepoint position);
  // Makes the locks from that position on count as taken at it, and returns whether there are any.
  bool KeepFrom(Savepoint position);
  void KeepAll();

  // ---- the bases of a long transaction (base_renewal.h)
  // Is called once a second, also while the transaction's fiber is blocked.
  void RenewBases();
  bool renews_bases() const { return renewal_ != nullptr; }
  // Requires that no further lock is taken. RenewBasesOf() may be called afterwards.
  void PrepareRenewedBases();
  void RenewBasesOf(ByteView key, KeyAccess* access) const;

  // Lets the leader release the locks as soon as the transaction with this sequence commits.
  void Committing(uint64_t sequence) { client_->Committing(owner_, sequence); }
  // Says that it changes rows of the table without their locks.
  void SetIncomplete(TableId table);
  void set_committed(Version version) { committed_ = version; }
  // Returns a version that covers what earlier holders of its locks have committed.
  Version version() const { return version_; }
  // Returns the same for its table locks alone.
  Version table_version() const { return table_version_; }
  Version catalog_version() const { return client_->catalog_version(); }
  env::Duration waited() const { return waited_; }
  bool waiting() const { return wakeup_ != nullptr; }
  // Says whether the transaction is asking this writer's own lock table instead of the leader.
  void set_waits_locally(bool waits) { waits_locally_ = waits; }
  bool waits_locally() const { return waits_locally_; }

 private:
  struct Table {
    std::vector<locks::TableLock> locks;
    size_t rows_cost = 0;
  };
  struct Taken {
    wire::LockItem item;
    Savepoint position = 0;
    Version unchanged_from = {};  // of a row lock
  };
  struct Range {
    Bytes first;
    Bytes last;
    std::optional<Savepoint> position;  // of its first lock, while that can be undone
  };
  using RangeId = std::pair<Bytes, wire::LockKind>;  // the index's prefix, and the mode

  Status Await(const std::optional<locks::LockAnswer>& answer);
  void Widen(const RowLockBatch& batch);
  void DropQueuedFrom(Savepoint position);
  void PassLocksToRenewal();

  const env::LoopLocked<locks::Client> client_;
  const TxnOptions* const options_;
  const locks::Owner owner_;
  std::map<TableId, Table> tables_;
  std::vector<Taken> taken_;
  size_t kept_ = 0;     // no savepoint can release so many of the first of them
  size_t renewed_ = 0;  // renewal_ knows so many
  KeyRuns runs_{client_.get(), owner_};
  std::unique_ptr<BaseRenewal> renewal_;  // null until the transaction is a second old
  bool met_by_renewal_ = false;
  std::map<RangeId, Range> ranges_;
  std::vector<RowLockBatch> queue_;
  std::map<Bytes, wire::LockKind, std::less<>> queued_;  // the strongest mode of each key
  std::map<Bytes, wire::LockKinds, std::less<>> busy_;
  Version version_;
  Version table_version_;
  Version committed_;
  bool complete_ = true;  // every row that was accessed has a lock of its own
  bool cancelled_ = false;
  bool interrupted_ = false;
  bool waits_locally_ = false;
  env::FiberEvent* wakeup_ = nullptr;  // while it waits
  env::Duration waited_{};
};

}  // namespace borealis::txn
