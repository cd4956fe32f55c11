// Declares what the transactions of a writer share.
#pragma once

#include <atomic>
#include <chrono>
#include <list>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "common/env/loop.h"
#include "common/env/loop_lock.h"
#include "writer-node/buffer_pool/buffer_pool.h"
#include "writer-node/storage_client/storage.h"
#include "writer-node/txn/hot_rows.h"
#include "writer-node/txn/lock_table.h"
#include "writer-node/txn/txn_types.h"

namespace borealis::spill {
class Workspace;
}  // namespace borealis::spill

namespace borealis::txn {

class CommitSharing;
class LocalTables;
class Txn;

// The transactions that a holder of the row may invite to its commit, oldest first.
using SharingWaiters = std::multimap<Bytes, CommitSharing*>;

struct CommitCounts {
  uint64_t commits = 0;         // of the sessions' transactions that went to the log
  uint64_t shared_commits = 0;  // of those, in the request of another one
};

// One for each writer process. Borrows storage and reader, which must outlive it, as it must its
// Txns.
//
// The row locks of a commit are kept until the stream has reached its version, at most for
// kLockLingerMax: the next local transaction on such a row that starts at the local version then
// sees the commit, instead of losing certification against it.
class TxnManager : public storage_client::StreamObserver {
 public:
  static constexpr std::chrono::milliseconds kLockLingerMax{1000};

  // What may hold back the collection of old versions: a snapshot beyond either is ended, its reads
  // fail with kBelowHorizon (72000). 0: no limit.
  struct SnapshotLimits {
    std::chrono::milliseconds age_max{std::chrono::hours(1)};
    uint64_t versions_max = 100'000'000;  // behind the stream
  };

  TxnManager(storage_client::Storage* storage, buffer_pool::Reader* reader, SnapshotLimits limits);
  TxnManager(storage_client::Storage* storage, buffer_pool::Reader* reader)
      : TxnManager(storage, reader, SnapshotLimits()) {}
  ~TxnManager() override;

  std::unique_ptr<Txn> Begin(const TxnOptions& options);

  // Writes this incarnation's name where every writer finds it (system table kWritersTable), so
  // that a conflict can name the winner. Once after the incarnation was allocated.
  Status RegisterWriter(std::chrono::milliseconds timeout);
  // Blocks until the other writers know the leader's present version, so that their statements see
  // a change of the catalog even if they take no round. A silent writer is waited for about a
  // second.
  void AwaitWriters();
  // The name of an incarnation's writer; empty when it is not known. Cached; may read.
  std::string WriterName(Incarnation incarnation);

  // Returns the position of the applied stream. Needs no loop lock.
  Version LocalVersion() const;
  // Version of the oldest snapshot in use; LocalVersion() when none is. Pauses the other loops.
  Version OldestSnapshot() const;
  // The same after those that exceed the limits were ended: what is promised to the members. Ages
  // count from the call that first met the snapshot.
  Version ReadFloor(env::MonotonicTime now);

  storage_client::Storage* storage() { return storage_.get(); }
  buffer_pool::Reader* reader() { return reader_; }
  LocalTables& local_tables() { return *local_tables_; }
  // Sets where transactions that begin from here on spill. Without it they stay in memory.
  void set_workspace(spill::Workspace* workspace) { workspace_ = workspace; }
  spill::Workspace* workspace() const { return workspace_; }
  // Null removes it.
  void set_observer(TxnObserver* observer) { observer_ = observer; }
  LockTable& locks() {
    env::HoldLoopLock();
    return locks_;
  }
  size_t active() const { return active_.size(); }
  // Returns what this writer has committed to user tables since the last call.
  WriteCounts TakeWriteCounts() { return std::exchange(write_counts_, {}); }
  const CommitCounts& counts() const { return counts_; }
  HotRows& hot_rows() { return hot_rows_; }

  void OnApplied(const wire::StreamRequest&) override {}
  void OnAdvanced(Version up_to) override;
  void OnGap(Version new_base) override;

 private:
  friend class CommitSharing;
  friend class Txn;
  // Locks of a transaction that committed at `version`, above the stream.
  struct Lingering {
    Version version;
    TxnId txn;
    std::unique_ptr<LockTable::Owner> owner;
    env::TimerId timer = env::TimerId::kNone;
    env::Loop* loop = nullptr;
  };
  void Linger(std::unique_ptr<LockTable::Owner> owner, Version version, const TxnId& txn);
  // Releases all its locks: at once, or of very many some in each turn of the loop.
  void Release(env::Loop* loop, std::unique_ptr<LockTable::Owner> owner, Version committed,
               const TxnId& txn);
  const env::LoopLocked<storage_client::Storage> storage_;
  const std::unique_ptr<LocalTables> local_tables_;
  buffer_pool::Reader* const reader_;  // local_tables_, in front of the reader that was given
  spill::Workspace* workspace_;
  TxnObserver* observer_ = nullptr;
  LockTable locks_;
  std::vector<Txn*> implicit_holders_;  // of row locks that are not in locks_
  std::list<Lingering> lingering_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  const SnapshotLimits limits_;
  std::set<Txn*> active_;
  std::atomic<uint64_t> applied_ = 0;  // by all observers; 0 until the stream first advances
  std::unordered_map<Incarnation, std::string> writer_names_;
  WriteCounts write_counts_;
  CommitCounts counts_;
  std::atomic<uint64_t> row_stamps_ = 0;
  HotRows hot_rows_;
  SharingWaiters sharing_waiters_;
  uint64_t feed_pages_ = 0;  // the last number that named a transaction's pages
};

}  // namespace borealis::txn
