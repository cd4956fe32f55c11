// What a writer needs of the storage members, as one interface: StorageClient (storage_client.h)
// speaks to real members, FakeStorage (writer-node/fake_storage) is the tests' double with real
// certification.
//
// Threads: everything runs on the writer's one event loop. Each call that may wait blocks the
// calling fiber only. Timeouts are whole-call budgets.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "common/base/bytes.h"
#include "common/base/ids.h"
#include "common/base/status.h"
#include "common/env/clock.h"
#include "common/wire/messages.h"
#include "common/wire/request.h"
#include "writer-node/storage_client/wait_times.h"

namespace borealis::locks {
class Client;
}  // namespace borealis::locks

namespace borealis::storage_client {

class FragmentClient;

using Milliseconds = std::chrono::milliseconds;

struct KeyValue {
  Bytes key;
  Bytes value;
};

// [start, end) at a version, ascending, or descending when reverse. An empty end means no end.
struct ScanSpec {
  Bytes start;
  Bytes end;
  bool reverse = false;
  uint32_t rows_max = 0;   // 0 = the default page of the server
  uint32_t bytes_max = 0;  // 0 = the default page of the server
};

struct ScanPage {
  std::vector<KeyValue> rows;  // may be empty also when more follow
  // True: more rows may follow; continue with `resume` as the new start (forward) or end (reverse).
  bool more = false;
  Bytes resume;
};

struct RowView {
  ByteView key;
  ByteView value;
};

// A ScanPage whose rows are not copied. The views stay valid, also over waits and on any thread,
// until the page is cleared, filled again or destroyed.
struct BorrowedPage {
  std::vector<RowView> rows;
  bool more = false;
  Bytes resume;
  std::vector<std::shared_ptr<const void>> pins;  // own the immutable bytes behind `rows`

  // Empties it, and keeps the capacity of its vectors.
  void Clear();
  // Replaces the contents by those of `page`.
  void Adopt(ScanPage page);
  ScanPage Copy() const;
};

// One accepted transaction of the applied stream. `batch` order is log order and versions are
// dense. The views live for the duration of the callback only.
class StreamObserver {
 public:
  virtual ~StreamObserver() = default;
  // With all accesses, also of this writer's own requests (`request.own`): the client keeps those
  // until the stream has passed them. Must not block.
  virtual void OnApplied(const wire::StreamRequest& request) = 0;
  // After every batch, also an empty one: local_version() has just become `up_to`.
  virtual void OnAdvanced(Version up_to) = 0;
  // The stream could not be resumed: versions up to `new_base` were skipped, everything cached is
  // invalid.
  virtual void OnGap(Version new_base) = 0;
};

class Storage {
 public:
  virtual ~Storage() = default;

  // The incarnation of this process; none before it was allocated.
  virtual Incarnation incarnation() const = 0;
  // The name given at start, e.g. "shop-w-1".
  virtual const std::string& writer_name() const = 0;

  // The position of the applied stream: everything up to it was seen by the observers.
  virtual Version local_version() const = 0;
  // Waits until local_version() >= version. kUnavailable after the timeout, kCancelled by a
  // shutdown.
  virtual Status WaitForLocal(Version version, Milliseconds timeout) = 0;

  // A version that covers every commit acknowledged anywhere before this call. kUnavailable when no
  // leader with a majority answers within the timeout.
  virtual Result<Version> ReadIndex(Milliseconds timeout) = 0;

  // Returns the version that a time stands for (docs/design/history.md). kBelowHorizon if it is too
  // long ago, kInvalidArgument if it is in the future, kUnavailable.
  virtual Result<Version> VersionAt(env::WallTime /*time*/, Milliseconds /*timeout*/) {
    return Unsupported("this storage keeps no times");
  }

  // Returns the level in force (docs/design/versions.md), which never falls. kUnavailable.
  virtual Result<uint32_t> LevelInForce(Milliseconds /*timeout*/) { return wire::kLevelMax; }
  // Returns the last answer to that, which is renewed each second. Needs no loop lock.
  virtual uint32_t known_level() const { return wire::kLevelMax; }
  struct LogUsage {
    int64_t requests = 0;
    int64_t bytes = 0;
  };
  // Returns what this process has sent to the log.
  virtual LogUsage log_usage() const { return {}; }

  // Values at a version, in the order of the keys: of as many of the first ones as fit into one
  // answer, and of one at least (unless there is none). kUnavailable, kBelowHorizon.
  virtual Result<std::vector<std::optional<Bytes>>> MultiGet(Version version,
                                                             std::span<const Bytes> keys) = 0;
  // One page of rows at a version. kUnavailable, kBelowHorizon.
  virtual Result<ScanPage> Scan(Version version, const ScanSpec& spec) = 0;
  // Does the same into `page`, whose contents are replaced.
  virtual Status ScanBorrowed(Version version, const ScanSpec& spec, BorrowedPage* page);

  // Reserves the next sequence of this incarnation. Every id must end in exactly one Commit or
  // Abandon: until then it holds back the watermark. One that is not used for long while others
  // follow may be given up: its Commit is then answered with kAborted, and nothing is sent. What is
  // abandoned after chunks of it were committed is ended with the members, too.
  virtual TxnId NextTxnId() = 0;
  virtual void Abandon(const TxnId& txn) = 0;

  // Certifies and replicates. A large transaction comes as chunks, each with an id of its own, one
  // after the other, and then its final part (wire::PartOf). Returns once there is a verdict
  // (kAccepted, of a chunk kStaged; kConflict, kAborted: the caller looks at it), or:
  //   kUnavailable     nothing was ever sent: it did not happen
  //   kResourceExhausted  nothing was sent, as too much waits already: it did not happen
  //   kOutcomeUnknown  it was sent and could not be resolved in time: it may have happened
  //   kFenced          this incarnation was fenced; it did not happen; the process must end
  // Resends the same bytes under the same id to new leaders meanwhile.
  virtual Result<wire::Verdict> Commit(const TxnId& txn, const wire::RequestBuilder& request,
                                       Milliseconds timeout) = 0;

  // The verdict of a transaction of any writer; records kAborted when there is none, so it can not
  // commit any more. kStale: older than what is remembered.
  virtual Result<wire::Verdict> Resolve(const TxnId& txn, Milliseconds timeout) = 0;
  // What became of a transaction of any writer, for clients. The log's word is asked only of one
  // that is over here, or that a later one of its writer has overtaken in the log (still under way
  // there it loses). kUnseen: under way, or not begun; nothing was recorded. kNotFound: the id was
  // not handed out yet, by this writer or to an incarnation that does not exist.
  virtual Result<wire::Verdict> Inquire(const TxnId& txn, Milliseconds timeout) = 0;

  // A lock that all writers share (docs/design/locks.md). `session`: any number that names who
  // asks; requests of one session do not conflict.
  struct LockRequest {
    uint64_t session = 0;
    Bytes object;
    wire::LockMode mode = wire::LockMode::kExclusive;
    bool wait = true;
  };
  struct LockAnswer {
    wire::LockState state = wire::LockState::kNone;  // kHeld, kNone or kFull
    TxnId lock;                                      // kHeld: for ReleaseLocks
  };
  // Blocks until the lock is held or refused: kNone is "not available" without `wait`, else a
  // deadlock. A fiber that is cancelled meanwhile gets kCancelled and has no lock. `timeout` bounds
  // the time without a quorum, not the wait: kUnavailable, and there is no lock. kFenced.
  virtual Result<LockAnswer> AcquireLock(const LockRequest& request, Milliseconds timeout) = 0;
  // Returns when all are free, or after the timeout; then they are released as soon as that can be.
  virtual void ReleaseLocks(const std::vector<TxnId>& locks, Milliseconds timeout) = 0;

  // Returns the client for row and table locks across writers, or null if there is none: rows are
  // then locked within this writer only, and tables not at all.
  virtual locks::Client* lock_client() { return nullptr; }
  // Returns the client for Parallel Query, or null if there is none.
  virtual FragmentClient* fragment_client() { return nullptr; }

  // What this process may yet read at: promised to the members, who drop older versions
  // (docs/design/ garbage.md). `floor` is asked from time to time, on the loop; it says the least
  // version that somebody reads at now, and must not promise what a later call takes back. Without
  // it nothing is promised. Null before the callee is gone.
  using ReadFloor = std::function<Version(env::MonotonicTime now)>;
  virtual void SetReadFloor(ReadFloor floor) = 0;

  // Observers are called in the order they were added, from the loop. They must outlive the storage
  // or be removed.
  virtual void AddObserver(StreamObserver* observer) = 0;
  virtual void RemoveObserver(StreamObserver* observer) = 0;

  WaitTimes* wait_times() { return &wait_times_; }

 private:
  WaitTimes wait_times_;
};

}  // namespace borealis::storage_client
