// Declares the options and results of transactions, and who may listen to them.
#pragma once

#include <chrono>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "common/base/bytes.h"
#include "common/base/ids.h"
#include "common/base/status.h"
#include "common/wire/keys.h"
#include "common/wire/lock_messages.h"
#include "common/wire/request.h"
#include "writer-node/txn/read_set.h"

namespace borealis::txn {

using wire::AccessKind;

// kSerializable is kRepeatableRead with every read in the access list: see RecordsReads.
enum class Isolation { kReadCommitted, kRepeatableRead, kSerializable };
// Who records a read of a serializable transaction: the call itself, all that it fetched; or its
// caller (RecordRead), who may use less of it than was fetched.
enum class ReadRecord { kFetched, kByCaller };
enum class ReadConsistency { kStrong, kLocal };

// Is asked before a transaction's commit request leaves the writer.
class CommitGate {
 public:
  virtual ~CommitGate() = default;
  // May block the fiber. An error rolls the transaction back, with nothing sent.
  virtual Status BeforeCommit(const TxnId& txn) = 0;
  // Follows unless the transaction fails before its request is sent.
  virtual void AfterCommit(const Status& outcome) = 0;
};

struct TxnOptions {
  Isolation isolation = Isolation::kRepeatableRead;
  ReadConsistency consistency = ReadConsistency::kStrong;
  bool read_only = false;
  // The process id of the session, and whether its locks wait across writers.
  uint64_t session = 0;
  bool waits = false;
  // Whole budget for a ReadIndex or a commit: borealis.quorum_wait.
  std::chrono::milliseconds quorum_wait{10000};
  // lock_timeout; 0 = wait for ever.
  std::chrono::milliseconds lock_timeout{0};
  std::chrono::milliseconds deadlock_timeout{1000};
  // borealis.transaction_bytes_max: of the encoded commit request, or of all its parts, and of the
  // old values that are kept for savepoints.
  size_t bytes_max = size_t{1} << 30;
  // From this size on a transaction is sent in chunks of the second size, while others commit
  // between them (docs/design/large-transactions.md).
  size_t whole_bytes_max = 1u << 20;
  size_t chunk_bytes = 1u << 20;
  // The part of the write buffer that stays in memory; the rest goes to temporary files.
  size_t buffer_bytes = 8u << 20;
  // Row locks beyond so many take no room in the writer's lock table (implicit_locks.cc).
  size_t explicit_locks_max = 8192;
  // Of a serializable transaction's reads; beyond it they are widened.
  ReadSet::Limits reads_max;
  // Local consistency never reads below it: the session's last commit, so that it sees its own
  // writes.
  Version min_version;
  CommitGate* gate = nullptr;  // borrowed
};

// How a statement in read committed may do without a round for its snapshot (shortcuts.cc).
enum class Shortcut {
  kNone,
  kLockedRows,  // it expects to lock every stored key that it reads
  kOwnRows,     // it makes all its reads before EndShortcut(), and expects to find its own writes
};

struct StatementOptions {
  // Only for an auto-commit write whose every read is a point in its own access list (locks, puts,
  // deletes, AddRead): start at the local version without a ReadIndex. Before answering zero rows,
  // 23505 or any error that follows from a read, call EnsureStrong().
  bool start_local = false;
  // Is ignored where it does not apply. The caller must call EndShortcut() before it answers, or
  // EnsureStrong() for an answer that follows from what was not found.
  Shortcut shortcut = Shortcut::kNone;
  // BeginStatement() was called for this statement before, to plan it, and nothing but the catalog
  // was read since: a snapshot that was taken meanwhile is this statement's own (kStaleStatement).
  bool begun = false;
  // With kLockedRows: the statement returns rows, so it takes a round beside its lock request.
  bool confirms = false;
  // A Cancel() since the last BeginStatement() was meant for this statement.
  bool keeps_cancel = false;
};

// Why a call failed, where a Code is not enough for the SQLSTATE.
enum class FailureKind {
  kNone,
  kSerialization,     // 40001; conflict() says with whom, when known
  kStaleStatement,    // a row lock was waited for and the row changed since the snapshot, but the
                      // snapshot is this statement's own: as long as nothing of the statement was
                      // sent to the client, call RestartStatement() and run it again; else it is
                      // 40001 like kSerialization
  kDeadlock,          // 40P01
  kLockNotAvailable,  // 55P03: NOWAIT or lock_timeout
  kTooLarge,          // 54000
  kReadOnly,          // 25006
  kCancelled,         // 57014
};

// The first access that lost. All of it is known to the certifier or to the local lock table.
struct ConflictInfo {
  wire::KeyPrefix prefix;  // keyspace, table, index
  Bytes key;               // the whole key; of a range read, its start
  Bytes end;               // of a range read, exclusive
  bool range = false;
  AccessKind mine = AccessKind::kUpdate;
  AccessKind theirs = AccessKind::kUpdate;
  TxnId winner;               // none when it left the certifier's window
  std::string winner_writer;  // name of the writer, empty when unknown
  Version winner_version;  // where a lock's grant has told of the conflict, instead of a sequence
  // Of a lock that was refused: its mode and, in a deadlock, the sessions that wait for each other.
  wire::LockKind lock = wire::LockKind::kUpdate;
  std::vector<uint64_t> cycle;
  bool refused = false;  // by NOWAIT, so the error names the table
};

struct CommitResult {
  Version version;  // none for a transaction that had nothing to certify
  TxnId txn;        // none likewise
};

// A position in the transaction's history; see Txn::SetSavepoint.
using Savepoint = size_t;

// The number of keys that were put or deleted, by index.
using WriteCounts = std::map<std::pair<TableId, IndexId>, uint64_t>;

// Hears of the transactions that have a session. Must not block.
class TxnObserver {
 public:
  virtual ~TxnObserver() = default;
  virtual void OnCommit(uint64_t session, const CommitResult& result) = 0;
  // `kind` is kSerialization, kDeadlock or kLockNotAvailable.
  virtual void OnConflict(uint64_t session, FailureKind kind, const ConflictInfo& conflict) = 0;
};

}  // namespace borealis::txn
