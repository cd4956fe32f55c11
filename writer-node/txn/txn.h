// Transactions of a writer: snapshots, the write buffer, row locks and commit.
// docs/design/transactions.md.
//
// A TxnManager makes Txns; a session owns its Txn. Everything runs on the writer's loop; calls that
// may wait block the calling fiber. A Txn is used by one fiber at a time (Cancel may come from
// another). It takes the loop lock by itself where it needs it (docs/design/loops.md).
//
// Life of a transaction:
//   auto txn = manager.Begin(options);
//   txn->BeginStatement({...});     once for each statement
//     ... Lock / Get / MultiGet / Scan / Put / Delete / AddRead ...
//   txn->Commit() or txn->Rollback()
// The snapshot is taken lazily by the first read of a statement (read committed) or of the
// transaction (repeatable read), so locks taken before it come first: a statement that waits for a
// row lock and reads after it sees what the holder wrote.
#pragma once

#include <algorithm>
#include <chrono>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "common/base/bytes.h"
#include "common/base/ids.h"
#include "common/base/status.h"
#include "common/env/loop.h"
#include "common/wire/lock_messages.h"
#include "common/wire/request.h"
#include "writer-node/buffer_pool/buffer_pool.h"
#include "writer-node/storage_client/storage.h"
#include "writer-node/txn/lock_table.h"
#include "writer-node/txn/read_set.h"
#include "writer-node/txn/snapshot_state.h"
#include "writer-node/txn/txn_manager.h"
#include "writer-node/txn/txn_types.h"

namespace borealis::locks {
struct LockAnswer;
}  // namespace borealis::locks

namespace borealis::txn {

class Locker;
class WriteBuffer;
struct KeyAccess;
struct RowLockBatch;

using buffer_pool::BorrowedPage;
using buffer_pool::KeyValue;
using buffer_pool::Residency;
using buffer_pool::RowView;
using buffer_pool::ScanPage;
using buffer_pool::ScanSpec;
using WaitPolicy = LockTable::WaitPolicy;

class Txn {
 public:
  ~Txn();  // rolls back if still active
  Txn(const Txn&) = delete;
  Txn& operator=(const Txn&) = delete;

  const TxnOptions& options() const { return options_; }
  // Settable until the first snapshot (SET TRANSACTION); kInvalidArgument afterwards.
  Status SetIsolation(Isolation isolation);
  Status SetReadOnly(bool read_only);
  void set_lock_timeout(std::chrono::milliseconds timeout) { options_.lock_timeout = timeout; }
  void set_deadlock_timeout(std::chrono::milliseconds timeout) {
    options_.deadlock_timeout = timeout;
  }

  // ---- statements and snapshots
  // Starts a statement: in read committed it gets a new snapshot at its first read.
  void BeginStatement(const StatementOptions& options = {});
  // Takes the snapshot now if there is none yet. kUnavailable: no quorum within quorum_wait.
  // kBelowHorizon: it was held for too long (TxnManager::SnapshotLimits), and its versions are
  // going.
  Result<Version> EnsureSnapshot();
  // Ends a nested statement that has read no stored row: if it has no snapshot, it gets one without
  // asking the leader, where that is safe (nested_statement.cc). It must not read afterwards.
  void ReuseSnapshot();
  // Reads at a version that another transaction has exported.
  // An `ageless` one is not ended for its age: the first copy of a subscriber may take long.
  Status UseSnapshot(Version version, bool ageless = false);
  // Makes it read-only, at the version that `version` returns when it is first needed. Null makes
  // it read the present again. If it has had a snapshot already, all further reads fail instead.
  void ReadPast(std::function<Result<Version>()> version);
  bool reads_past() const { return past_version_ != nullptr; }
  // The snapshot in use, none before it was taken.
  Version snapshot() const { return snapshot_; }
  // False when the snapshot came from the local version (start_local).
  bool snapshot_is_strong() const { return snapshot_state_ == SnapshotState::kStrong; }
  bool has_snapshot() const { return snapshot_state_ >= SnapshotState::kLocal; }
  // Returns whether the running statement may exchange the snapshot for a newer one.
  bool owns_snapshot() const;
  // Undoes everything of the statement but its row locks (and keeps none of its READs) and drops
  // its snapshot, so that the statement can run again under a new, strong one. Only after
  // kStaleStatement, a kRunAgain or with skipped_changed().
  void RestartStatement();
  // Does the same from a savepoint that was set when the statement began.
  void RestartStatementAt(Savepoint savepoint);
  // Fails with kStaleStatement.
  Status StaleStatement();
  // Moves a snapshot that is this statement's own past the commits of those whose locks it has got.
  // Returns whether it moved.
  bool AdvanceSnapshot();
  // Forgets the snapshot. Requires that nothing was answered from it.
  void DropSnapshot();
  enum class StrongCheck { kStands, kRunAgain };
  // Makes a start_local snapshot strong by a ReadIndex. kStands: nothing was committed in between,
  // what was read stands. kRunAgain: everything of the statement was undone (locks stay held) and a
  // newer strong snapshot is set; run the statement again. kStands at once when it is strong
  // already.
  Result<StrongCheck> EnsureStrong();
  // Ends a statement that began with a shortcut, once it has all its locks. Returns whether what it
  // read is current; if not, EnsureStrong() must follow. `followed` names a unique index if each
  // key that was read there has led to a row that is now locked.
  Result<bool> EndShortcut(IndexId followed = IndexId());

  // ---- reads at the snapshot, merged with this transaction's own writes
  Result<std::optional<Bytes>> Get(ByteView key);
  // Does the same at an older snapshot of the running statement, and records nothing.
  Result<std::optional<Bytes>> GetAt(Version version, ByteView key);
  // One answer for each key, in order. For values that may be large together: GetSome.
  Result<std::vector<std::optional<Bytes>>> MultiGet(const std::vector<Bytes>& keys,
                                                     ReadRecord record = ReadRecord::kFetched);
  // The same for the first of the keys only, one at least: for so many that what was stored has a
  // few MiB. The others are not recorded.
  Result<std::vector<std::optional<Bytes>>> GetSome(std::span<const Bytes> keys,
                                                    ReadRecord record = ReadRecord::kFetched);
  // Whether each key has a value; never holds many of them.
  Result<std::vector<bool>> Exist(const std::vector<Bytes>& keys,
                                  ReadRecord record = ReadRecord::kFetched);
  // Reads entries of unique indexes that the caller will pass to LockParentKeys().
  Result<std::vector<std::optional<Bytes>>> GetEntriesToLock(const std::vector<Bytes>& keys);
  // A page; go on with page.resume as storage_client::ScanPage says. Pages may be smaller than
  // asked for, and empty before the end. In a serializable transaction the range must lie within
  // one index.
  Result<ScanPage> Scan(const ScanSpec& spec, ReadRecord record = ReadRecord::kFetched);
  // Does the same without copying stored rows. Replaces the contents of `page`.
  Status ScanBorrowed(const ScanSpec& spec, ReadRecord record, BorrowedPage* page);
  // Returns how much of [start, end), within one index, can be read without asking a member.
  Residency ResidencyOf(ByteView start, ByteView end) const;
  // Returns whether this transaction has written a key of [start, end).
  bool HasWritesIn(ByteView start, ByteView end) const;
  bool HasWritten(ByteView key) const;
  // Accounts for [start, end) as Scan() would, for a range that was read at the snapshot elsewhere.
  Status NoteRangeRead(ByteView start, ByteView end);
  storage_client::Storage* storage() const;

  // Whether what is read joins the access list: in a serializable transaction that may write, or
  // has written before it became read-only. Any other read-only one needs no certification: its
  // snapshot is a prefix of the log's order.
  bool RecordsReads() const {
    return options_.isolation == Isolation::kSerializable &&
           !(options_.read_only && !HasAccesses());
  }
  // For reads with kByCaller: [start, end) of one index, or a key, was really used, be it empty.
  // Without effect unless RecordsReads().
  Status RecordRead(ByteView start, ByteView end);
  Status RecordRead(ByteView key);

  // ---- accesses
  // Takes the row lock and records the access for certification, with the snapshot of this
  // statement as base version. `mode` is kKeyShare .. kUpdate. False: skipped (kSkipLocked). The
  // lock holds among this writer's sessions or, if waits(), among all; it may then come later
  // (restart_scope.h).
  Result<bool> Lock(ByteView key, AccessKind mode, WaitPolicy policy = WaitPolicy::kWait);
  // Does the same for a key that is about to be inserted. Past the bound on row locks this takes
  // none, because a range would hold up the inserts of all keys in between.
  Status LockNewKey(ByteView key, AccessKind mode);
  // Waits for the row locks that were only noted so far.
  Status AwaitLocks();
  // Returns whether a FollowScope would take effect (follow_scope.h).
  bool MayFollowRows() const;
  // Returns whether a row that changes before its lock is granted makes the statement run again.
  bool InRestartScope() const { return scopes_.open > 0 && !scopes_.following; }
  // Lock keys of one table that are about to be inserted, or to be referenced by a foreign key, and
  // return which of them exist.
  Result<std::vector<bool>> ClaimUniqueKeys(const std::vector<Bytes>& keys);
  Result<std::vector<bool>> LockParentKeys(const std::vector<Bytes>& keys);
  // Returns whether row locks hold across writers, and DDL takes table locks.
  bool waits() const;
  // Returns whether it is waiting for the answer to a request for such a lock.
  bool waits_for_lock() const;
  // Returns whether a row lock of the client's own statement in the table is sure to take a trip to
  // the leader.
  bool LocksAtLeader(TableId table) const;
  // Takes a table lock among all writers. `rows` is the table's primary index: with a mode that
  // keeps writers out, the commit fails if one got in all the same.
  Status LockTable(TableId table, wire::LockKind mode, WaitPolicy policy = WaitPolicy::kWait,
                   IndexId rows = IndexId());
  // Returns a version that covers the DDL which its table locks would have waited for.
  Version TableLockVersion() const;
  // Does the same as LockTable() for a table that a running statement reaches, which runs again
  // after a wait.
  Status LockReachedTable(TableId table, wire::LockKind mode);
  // Waits for other transactions that take the name with this catalog key, if it waits for locks.
  // If one has taken it since the snapshot, fails with kStaleStatement or, where the statement
  // cannot run again, returns false.
  Result<bool> LockName(ByteView key);
  // Waits until the transactions that now hold a conflicting lock have ended. Blocks nobody.
  Status WaitForLockers(TableId table, wire::LockKind mode);
  // Makes the commit fail if the table's definition changes after the statement's snapshot, in a
  // way that concerns a statement which reads its rows, or `may_change` them.
  Status UseDefinition(TableId table, bool may_change);
  // Returns whether it holds SHARE UPDATE EXCLUSIVE or more.
  bool HoldsDdlLock(TableId table) const;
  // kSkipLocked has left out a key that nobody holds any more, but that a commit of this writer has
  // changed since this statement's own snapshot: one that runs again may find it.
  bool skipped_changed() const { return skipped_changed_; }
  // The time that this transaction has spent waiting for locks.
  env::Duration lock_wait() const;
  // Buffers a write. With kNoKeyUpdate or kUpdate the row lock is taken as by Lock; kWriteUnchecked
  // (entries of non-unique indexes) takes none and is not checked.
  Status Put(ByteView key, ByteView value, AccessKind kind);
  // Does the same as kWriteUnchecked, for a key of a table's index that this transaction has not
  // written. Its cost does not grow with the transaction's size.
  Status PutUntouched(ByteView key, ByteView value);
  // Says that new keys of this key's index are row ids. No other transaction can know them, so
  // Put() takes no lock across writers for them.
  void NoteRowIds(ByteView key) { row_id_index_ = wire::IndexPrefixOf(key); }
  Status Delete(ByteView key, AccessKind kind);
  // READ accesses: the commit fails if anything there was modified since this statement's snapshot.
  Status AddRead(ByteView key);
  Status AddReadRange(ByteView start, ByteView end);
  // Does the same for a range that was read only to protect the writes that follow. Below
  // serializable, a rollback drops it with them.
  Status GuardRange(ByteView start, ByteView end);

  // ---- the change feed (change_feed.cc)
  // Adds records to those that the commit appends to the feed. They are undone like writes.
  Status RecordChanges(uint32_t database, ByteView records);
  // Returns true, and remembers the description, unless it is the table's last one that still
  // stands. The caller must then record it.
  bool IsNewDescription(uint32_t table, ByteView description);

  // ---- savepoints: a stack; setting one costs nothing
  Savepoint SetSavepoint();
  // Undoes writes and locks made since; READ accesses stay. The savepoint stays usable. In a
  // serializable transaction a lock that is undone leaves a READ of its key behind: what was there
  // is known to the client.
  void RollbackTo(Savepoint savepoint);
  // Nobody goes back to any savepoint set so far: what was kept for them is dropped.
  void ForgetUndo();
  // Calls `undo` if the transaction goes back to a point before this call, by RollbackTo or
  // RestartStatement. Lets state that is kept outside the write buffer follow savepoints.
  void OnUndo(std::function<void()> undo);

  // ---- sequences: a statement that runs again gets the values that it drew before
  // Returns the value for this call of nextval(), or none if a new one has to be drawn.
  std::optional<int64_t> RedrawValue(uint32_t sequence);
  void NoteDrawnValue(uint32_t sequence, int64_t value);
  // After setval() the statement's values are not given out again.
  void NoteSequenceSet();

  // ---- own writes, for the catalog's overlay of uncommitted DDL
  // Calls `visit` for each buffered write of [start, end), in key order; none stands for a delete.
  // The views are valid during the call of `visit` only.
  void VisitWrites(ByteView start, ByteView end,
                   const std::function<void(ByteView, std::optional<ByteView>)>& visit) const;
  // Changes whenever a write to the system keyspace was made or undone; 0 while there was none.
  uint64_t system_writes() const { return system_writes_; }

  // ---- end
  // Says whether the transaction is one small update of one row, which may share a commit with
  // others (commit_sharing.h). Requires that it is no guest.
  void ShareCommit(bool shares);
  // Returns null unless it may.
  CommitSharing* sharing() { return sharing_.get(); }
  // Sends one request, or none when there is nothing to certify. After any return the transaction
  // is over and its locks are released. kConflict (conflict() is set), kUnavailable,
  // kOutcomeUnknown, kFenced, kResourceExhausted (too large), kInternal (aborted by Resolve counts
  // as kConflict).
  Result<CommitResult> Commit();
  void Rollback();
  bool active() const { return active_; }
  // True when Commit would send a request.
  bool needs_certification() const;
  bool has_writes() const;

  // From another fiber of the same loop: a lock wait of this transaction ends with kCancelled.
  void Cancel();
  // Forgets a Cancel() that was meant for an earlier statement. BeginStatement() does so too.
  void ResetCancel();

  // Reserves the id if there is none yet. For pg_current_xact_id().
  TxnId id();
  // None if id() was never called and nothing was committed.
  TxnId id_if_assigned() const { return id_; }

  // Returns what its rows carry as their xmin, or 0 below level 3 (docs/design/system-columns.md).
  int32_t RowStamp();

  // The catalog's: what it made of this transaction's DDL, for as long as the transaction lives.
  std::shared_ptr<void>& overlay() { return overlay_; }
  // Holds the executor's deferred constraint checks for as long as the transaction lives.
  std::shared_ptr<void>& deferred() { return deferred_; }
  // Does the same for the values of ctid that it has given out.
  std::shared_ptr<void>& row_locations() { return row_locations_; }

  // Returns the writer's memory budget and temporary directory.
  spill::Workspace* workspace() const;

  FailureKind failure() const { return failure_; }
  const std::optional<ConflictInfo>& conflict() const { return conflict_; }

 private:
  friend class BulkInserter;
  friend class CommitSharing;
  friend class FollowScope;
  friend class NestedStatement;
  friend class RestartScope;
  friend class TxnManager;
  static constexpr char kConcurrentUpdate[] = "could not serialize access due to concurrent update";
  Txn(TxnManager* manager, const TxnOptions& options);
  Status Fail(FailureKind kind, Code code, std::string message);
  Status CheckWritable();
  bool HasAccesses() const;
  // The base of an access that is made now.
  uint64_t BaseNow() const;
  // Whether there is an access of that kind that one made now would add nothing to.
  bool HasAccess(ByteView key, AccessKind kind) const;
  // Records an access that is made now. `locked` is the row lock that came with it, or 0.
  void AddAccess(ByteView key, AccessKind kind, uint8_t locked);
  Status Write(ByteView key, wire::Op op, ByteView value, AccessKind kind);
  void UndoTo(size_t position, bool keep_locks, bool keep_reads);
  // A lock protects what it names as a READ would: SHARE and above, taken by this snapshot.
  static bool CoversRead(const KeyAccess& access, uint64_t base);
  // Follows each change of the write buffer, and lets it spill: this may block the fiber.
  Status CheckSize();
  ScanPage WithOwnWrites(const ScanSpec& spec, ScanPage page) const;
  Status TakeSnapshot();
  bool had_snapshot() const { return snapshot_state_ != SnapshotState::kNone; }
  void EndSnapshot() { snapshot_state_ = std::min(snapshot_state_, SnapshotState::kEnded); }
  // shortcuts.cc
  bool MayTakeShortcut() const;
  Version ShortcutVersion() const;
  Status TakeConfirmingRound();
  Result<bool> ConfirmReads();
  Status EnsureSnapshotToLock(std::span<const Bytes> keys, AccessKind proof);
  Result<std::vector<bool>> ExistToLock(const std::vector<Bytes>& keys);
  // nested_statement.cc
  bool MayReuseSnapshot() const;
  Status EnsureSnapshotFor(std::span<const Bytes> keys);
  // Whether somebody committed after the snapshot what the lock's access would lose against.
  bool IsOvertaken(const LockTable::Released& released) const {
    return has_snapshot() && released.committed > snapshot_;
  }
  Status CheckReleased(ByteView key, AccessKind mode, const LockTable::Released& released);
  // Adds what a key's accesses come to: READs to `reads`, the others to `writes`.
  void AddAccesses(ByteView key, KeyAccess access, wire::RequestBuilder* writes,
                   wire::RequestBuilder* reads) const;
  void AddReadSet(wire::RequestBuilder* builder) const;
  void BuildRequest(wire::RequestBuilder* builder) const;
  // `builder` made the request, or the part, that has the access which the verdict names.
  Result<CommitResult> Judge(const wire::Verdict& verdict, const wire::RequestBuilder& builder);
  Result<CommitResult> CommitWhole();
  Result<CommitResult> CommitAsGuest();
  Status PassGates();
  void OnCommitted(const CommitResult& result);
  // locking.cc
  Locker* locker();
  bool WaitsFor(ByteView key) const;
  Status LockTableOf(ByteView key, wire::LockKind mode);
  bool MayRunAgain() const;
  Version LockVersion() const;
  void MoveSnapshot(Version version);
  Result<bool> LockAcrossWriters(ByteView key, AccessKind mode, WaitPolicy policy, bool protect);
  Result<bool> TryLock(const wire::LockItem& item, WaitPolicy policy);
  Status OnGranted(RowLockBatch batch, const locks::LockAnswer& answer);
  void Rebase(const RowLockBatch& batch);
  Result<std::vector<bool>> LookAndLock(const std::vector<Bytes>& keys, bool claim);
  Status LockForWrite(ByteView key, bool exists, AccessKind kind);
  Status LockEach(const std::vector<Bytes>& keys, AccessKind mode);
  bool AltersBesideWriters(TableId table) const;
  Status LockOptimisticRows();
  Status CheckLocksAtCommit();
  void AddTableLocks(wire::RequestBuilder* builder) const;
  // lock_waits.cc
  Result<locks::LockAnswer> Ask(std::vector<wire::LockItem> items, wire::LockPolicy policy,
                                Version snapshot);
  // implicit_locks.cc
  bool HoldsImplicitly(ByteView key, AccessKind mode) const;
  void MakeLockImplicit(ByteView key, AccessKind mode);
  void MakeOthersLocksExplicit(ByteView key);
  // large_commit.cc
  using IsFull = std::function<bool(const wire::RequestBuilder&)>;
  using OnChunk = std::function<bool(wire::RequestBuilder)>;
  Status CutIntoChunks(const IsFull& is_full, const OnChunk& on_chunk,
                       wire::RequestBuilder* rest) const;
  Result<CommitResult> CommitInChunks();
  Result<CommitResult> JudgeLarge(const wire::Verdict& verdict, const wire::RequestBuilder& rest);
  // end of large_commit.cc
  // ddl_reads.cc
  void NoteRead(ByteView start, ByteView end);
  void NoteRead(ByteView key);
  std::vector<TableId> AlteredTables() const;
  void CertifyReadsOfAlteredTables();
  // end of ddl_reads.cc
  // change_feed.cc
  void SealChanges();
  void AddFeedHead(wire::RequestBuilder* builder) const;
  // end of change_feed.cc
  void EndStatementReads();
  void CountWrites() const;
  // Releases its locks and its snapshot.
  void LeaveManager(Version committed);
  void End(Version committed);

  TxnManager* const manager_;
  std::shared_ptr<void> overlay_;
  std::shared_ptr<void> deferred_;
  std::shared_ptr<void> row_locations_;
  int32_t row_stamp_ = 0;
  TxnOptions options_;
  bool active_ = true;

  // Snapshot of the current statement.
  Version snapshot_;
  SnapshotState snapshot_state_ = SnapshotState::kNone;
  // The snapshot that holds back the read floor, and when TxnManager::ReadFloor() first met it.
  Version held_snapshot_;
  std::optional<env::MonotonicTime> held_since_;
  bool start_local_ = false;
  bool snapshot_too_old_ = false;
  bool snapshot_ageless_ = false;
  std::function<Result<Version>()> past_version_;  // of ReadPast
  // Set by NestedStatement: how many frames keep their snapshot over BeginStatement(), and the
  // snapshot of the outermost statement, which must stay readable.
  int keep_snapshot_ = 0;
  Version outer_snapshot_;
  int nested_ = 0;                     // how many of them are open
  bool locked_since_snapshot_ = true;  // a table, after the last snapshot that was not reused
  Shortcut shortcut_ = Shortcut::kNone;
  // The stored keys that a shortcut has read, each with the lock that proves the read current.
  std::vector<std::pair<Bytes, AccessKind>> unproven_;
  bool read_own_rows_ = false;
  bool confirms_ = false;
  Version confirming_version_;  // of the statement's round; none before it
  Bytes row_id_index_;          // of NoteRowIds

  std::unique_ptr<LockTable::Owner> owner_ = std::make_unique<LockTable::Owner>();
  const std::unique_ptr<WriteBuffer> buffer_;
  std::unique_ptr<Locker> locker_;  // null without Storage::lock_client(), and after the end
  std::unique_ptr<CommitSharing> sharing_;
  // What the open RestartScopes share.
  struct Scopes {
    uint64_t newest = 0;
    int open = 0;
    bool auto_commit = false;
    bool following = false;                         // a FollowScope is open inside the newest one
    std::map<uint64_t, ConflictInfo> changed = {};  // by scope: a row that changed before its lock
    std::vector<std::pair<uint32_t, int64_t>> drawn = {};  // from sequences, in order
    size_t next_drawn = 0;
    bool sequence_set = false;
  } scopes_;
  // READ accesses of ranges, and of keys in a serializable transaction: of the statements before
  // this one, and of this one, which may be run again.
  ReadSet reads_;
  ReadSet statement_reads_;
  // The same for all rows that were fetched. Only those of altered tables are certified.
  ReadSet fetched_;
  ReadSet statement_fetched_;
  std::map<std::pair<Bytes, Bytes>, uint64_t> guarded_;  // the ranges of GuardRange(), and bases
  size_t statement_start_ = 0;                           // position in the undo log
  uint64_t statement_ = 0;                               // count of BeginStatement
  uint64_t snapshot_statement_ = 0;                      // the one that took the snapshot
  bool skipped_changed_ = false;
  uint64_t system_writes_ = 0;

  struct Feed {
    TxnId pages = {};  // names its pages; none until there is one
    uint64_t next_page = 0;
    uint32_t database = 0;
    std::map<uint32_t, Bytes> described = {};
    Bytes head = {};  // set at the commit
  } feed_;

  TxnId id_;
  FailureKind failure_ = FailureKind::kNone;
  std::optional<ConflictInfo> conflict_;
};

// System tables that belong to this layer; the catalog's own start above (docs/formats/catalog.md).
inline constexpr TableId kWritersTable{2};  // key: u64 BE incarnation; value: format u8 = 1, name
// The catalog's table descriptors, by u32 BE table id. A write here means DDL on that table.
inline constexpr TableId kDescriptorsTable{3};

// pg_current_xact_id(): incarnation in the upper 24 bits below the sign, sequence in the lower 39.
// Reversible and positive. kResourceExhausted when either does not fit (16 million lives of
// writers, 5e11 transactions each).
Result<int64_t> PackXactId(const TxnId& id);
// kInvalidArgument for what PackXactId never returns.
Result<TxnId> UnpackXactId(int64_t xact_id);

}  // namespace borealis::txn
