// The state machine of the log: each committed entry in order -> verdicts, and what to apply.
//
// Deterministic: the result depends on the entries alone (and, after a restart, on the verdicts
// that were stored for those already applied, which are taken as they are). Owned and called by one
// thread, the replica's loop; it never touches the MVCC store. What it hands out is immutable and
// shared by the applier, the stream and the service.
#pragma once

#include <memory>
#include <vector>

#include "common/base/bytes.h"
#include "common/base/ids.h"
#include "common/base/status.h"
#include "common/wire/feed.h"
#include "common/wire/messages.h"
#include "common/wire/request.h"
#include "storage-node/apply/hold_table.h"
#include "storage-node/apply/timeline.h"
#include "storage-node/apply/verdict_table.h"
#include "storage-node/apply/window_log.h"
#include "storage-node/certifier/certifier.h"
#include "storage-node/certifier/large_txns.h"
#include "storage-node/certifier/lock_table.h"

namespace borealis::apply {

// Levels of behaviour that this program knows (Level entries). An entry above stops the process.
inline constexpr uint32_t kLevelMax = wire::kLevelMax;

struct AcceptedRequest {
  Version version;
  wire::RequestView request;  // borrows from the entry's owner
  // Of a final part, from level 2 on: the first and last key that the chunks wrote in each index.
  std::vector<std::pair<Bytes, Bytes>> staged = {};
};

// A chunk of a large transaction: its rows are written now, and seen once the record commits.
struct StagedChunk {
  LargeRecord record;
  Version stamp;  // the next version when it was certified: rows sort by it
  wire::RequestView request;
};

// A large transaction has ended: committed at `version`, or aborted (none).
struct EndedLarge {
  LargeRecord record;
  Version version;
};

// The row of the change feed that an accepted request has appended.
struct FeedRow {
  Version version;
  Bytes key;
  Bytes value;
};

// One decided entry.
struct CertifiedEntry {
  LogIndex index;
  std::shared_ptr<const void> owner;      // keeps the requests' bytes alive
  std::vector<AcceptedRequest> accepted;  // dense versions, ascending
  std::vector<StagedChunk> staged;
  std::vector<EndedLarge> ended;
  std::vector<FeedRow> appended;
  Bytes stored_verdicts;  // for the store; empty if there is nothing to store
  size_t bytes = 0;       // of the payload, for bounds
  // The state after it.
  Version version;
  Version horizon;
  uint64_t verdict_hash = 0;
  uint32_t level = 1;
};

struct Decided {
  std::shared_ptr<const CertifiedEntry> entry;
  std::vector<wire::Verdict> verdicts;            // Commit: one a request, in order; Resolve: one
  Incarnation allocated;                          // Incarnation/allocate; none: refused by rank
  bool fenced = false;                            // Incarnation/fence: it existed
  wire::LockState lock = wire::LockState::kNone;  // Lock: where that request stands now
  Code hold = Code::kOk;                          // Hold: why it was refused
};

class StateMachine {
 public:
  // With `recording` it also keeps the window in a form that Save writes: for a machine that
  // follows beside the one that works (docs/design/snapshots.md). With another `level_max` it
  // stands for a program of another version.
  explicit StateMachine(const certifier::Options& options, bool recording = false,
                        uint32_t level_max = kLevelMax);

  // The state as Save wrote it; of `options` only the number of buckets counts, the rest is part of
  // the state. kCorruption for damaged bytes, kUnsupported for a later format or level.
  static Result<std::unique_ptr<StateMachine>> Load(ByteView bytes,
                                                    const certifier::Options& options,
                                                    bool recording = false,
                                                    uint32_t level_max = kLevelMax);
  // Everything that later decisions depend on (docs/formats/state.md). Equal states give equal
  // bytes, whichever way they came about. Requires `recording`.
  Bytes Save() const;

  // Decides the next entry. `payload` is an entry of common/wire/log_entry.h, kept alive by
  // `owner`; an empty one is Raft's own no-op. kUnsupported for an entry that this program does not
  // know and kCorruption for a malformed one: the process must stop, an entry is never skipped.
  Result<Decided> Decide(LogIndex index, std::shared_ptr<const void> owner, ByteView payload);

  // The same for an entry that was applied before the restart: requests take the verdicts stored
  // for it (empty: there were none) instead of being certified. kCorruption if they do not belong
  // together.
  Status Replay(LogIndex index, ByteView payload, ByteView stored_verdicts);

  // The verdict of a transaction if it is final and still kept.
  std::optional<wire::Verdict> KnownVerdict(const TxnId& txn) const { return table_.Lookup(txn); }
  // Returns what certification would say of the access now, and records nothing.
  certifier::Decision Probe(const certifier::Access& access);
  // It is a large transaction whose chunks arrive.
  bool IsOpen(const TxnId& txn) const { return large_.Staged(txn).has_value(); }

  LogIndex index() const { return index_; }  // of the last entry decided
  Version version() const { return certifier_.version(); }
  Version horizon() const { return horizon_; }
  uint32_t level() const { return level_; }
  // Returns whether a leader may grant read leases (docs/design/read-leases.md).
  bool read_leases() const { return read_leases_; }
  uint64_t verdict_hash() const { return hash_.value(); }
  wire::LogMark mark() const;
  const Timeline& timeline() const { return timeline_; }
  const HoldTable& holds() const { return holds_; }
  const certifier::Certifier& certifier() const { return certifier_; }
  const VerdictTable& verdict_table() const { return table_; }
  const certifier::LockTable& locks() const { return locks_; }
  const certifier::LargeTxns& large_txns() const { return large_; }

 private:
  class StoredReader;
  Status Dispatch(ByteView payload, StoredReader* stored, CertifiedEntry* entry, Decided* decided);
  Status Commit(ByteView body, StoredReader* stored, CertifiedEntry* entry, Decided* decided);
  Status One(ByteView request, StoredReader* stored, CertifiedEntry* entry, Decided* decided);
  Status FromStore(const wire::RequestView& view, StoredReader* stored, CertifiedEntry* entry);
  wire::Verdict Certify(const wire::RequestView& view, CertifiedEntry* entry);
  void Resolve(const TxnId& txn, CertifiedEntry* entry, Decided* decided);
  Status IncarnationEntry(ByteView body, CertifiedEntry* entry, Decided* decided);
  bool Fence(Incarnation incarnation, CertifiedEntry* entry);
  Status Lock(ByteView body, Decided* decided);
  Status Limits(ByteView body);
  Status RaiseLevel(uint32_t level);
  // state_machine_history.cc
  Status AdvanceTime(wire::LogTime time);
  Status HorizonEntry(ByteView body);
  Status OldestBaseEntry(ByteView body);
  void ForgetBasesBelow(Version base);
  Status HoldEntry(ByteView body, Decided* decided);
  // state_machine_large.cc. All work on accesses_, those of the request.
  certifier::Decision JudgeRequest(const wire::RequestView& view);
  wire::Verdict JudgeChunk(const wire::RequestView& view);
  void AfterRequest(const wire::RequestView& view, const wire::Verdict& verdict,
                    CertifiedEntry* entry);
  void AfterChunk(const wire::RequestView& view, const wire::Verdict& verdict,
                  CertifiedEntry* entry);
  bool FitsItsPart(const wire::RequestView& view, wire::VerdictKind stored) const;
  void EndLarge(const TxnId& txn, CertifiedEntry* entry);
  // end of state_machine_large.cc
  void Prefetch(ByteView request);
  static void LoadAccesses(const wire::RequestView& view, std::vector<certifier::Access>* accesses);
  void RecordWindow(const TxnId& txn);
  void AppendToFeed(const wire::RequestView& view, CertifiedEntry* entry);
  Status LoadSection(uint32_t tag, ByteView bytes);

  certifier::Certifier certifier_;
  certifier::LargeTxns large_;
  VerdictTable table_;
  certifier::LockTable locks_;
  Timeline timeline_;
  HoldTable holds_;
  LogIndex index_;
  Version horizon_;
  wire::Lsn feed_end_ = wire::kFirstLsn;
  uint32_t level_ = 1;
  uint32_t level_max_;
  bool read_leases_ = false;
  Version loaded_version_;  // while loading
  certifier::VerdictHash hash_;
  std::unique_ptr<WindowLog> window_;             // when recording
  std::vector<certifier::Access> accesses_;       // scratch
  std::vector<certifier::Access> next_accesses_;  // scratch
};

}  // namespace borealis::apply
