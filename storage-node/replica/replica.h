// A member's replica: drives the Raft core with log, timers and peers, feeds committed entries to
// the state machine, and answers each request once its entry is certified.
//
// Everything is called on one loop's thread (which also reads the peers' frames and, on a follower,
// syncs the log: batch, sync and acknowledgement share a turn). A leader with company syncs on the
// log's own thread, after its appends have left. docs/design/exactly-once.md says what an answer
// means.
//
// A request that was accepted gets exactly one answer, unless the replica is destroyed before.
// After a change of leadership: what was never appended is kRetryElsewhere; what was appended is
// kUnknown, and is to be sent again with the same transaction id. After a planned hand-over nothing
// is answered in haste: the next leader has all that was appended, so its verdicts come here, too;
// what was not appended is told who leads. Only after an election timeout the rest is answered as
// above.
#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/env/file.h"
#include "common/env/loop.h"
#include "common/env/net.h"
#include "common/env/random.h"
#include "common/env/thread.h"
#include "common/leases/grantor.h"
#include "common/obs/log.h"
#include "common/obs/metrics.h"
#include "common/wire/messages.h"
#include "storage-node/apply/applier.h"
#include "storage-node/apply/state_machine.h"
#include "storage-node/log/log_writer.h"
#include "storage-node/mvcc/replaceable_store.h"
#include "storage-node/raft/raft.h"
#include "storage-node/replica/catch_up.h"
#include "storage-node/replica/hash_votes.h"
#include "storage-node/replica/health.h"
#include "storage-node/replica/horizon.h"
#include "storage-node/replica/leader_zones.h"
#include "storage-node/replica/levels.h"
#include "storage-node/replica/lock_watches.h"
#include "storage-node/replica/log_clock.h"
#include "storage-node/replica/peer_book.h"
#include "storage-node/replica/peer_links.h"
#include "storage-node/replica/proposals.h"
#include "storage-node/replica/row_holders.h"
#include "storage-node/replica/saved_state.h"
#include "storage-node/replica/snapshot_fetch.h"
#include "storage-node/replica/snapshot_source.h"
#include "storage-node/replica/trimmer.h"

namespace borealis::replica {

struct Options {
  MemberId id;
  ClusterId cluster;
  // Who begins the group, with this one: host:port of their frames. The log knows better from its
  // first start on.
  std::map<MemberId, std::string> members;
  std::map<MemberId, std::string> zones;  // of those, where known
  std::vector<std::string> leader_zones;  // where the leader should be, the best first
  // A new log begins without a group, whatever `members` says: the leader that adds this member as
  // a learner tells it.
  bool join = false;
  // Drops its rows once that is safe. Without this, a member that has none fetches them.
  bool log_only = false;
  std::string data_dir;  // holds log/ and store/
  env::Duration tick = std::chrono::milliseconds(50);
  int election_ticks = 8;  // timeouts are drawn from [n, 2n) ticks
  int heartbeat_ticks = 2;
  int inflight_appends = 1;  // batches a hop; more pays when the round trip is longer than the sync
  // How long a leader holds entries back from the peers that a commit does not need. 0: not at all.
  env::Duration append_delay = std::chrono::milliseconds(5);
  size_t entry_bytes_max = 1u << 20;  // of one Commit entry, unless a single call is larger
  // The certifier's window. What is in force is in the log, for all members alike: a leader that
  // is configured differently proposes its own.
  uint64_t window_keys = certifier::Options().window_keys_max;
  uint32_t bucket_bits = certifier::Options().bucket_bits;  // equal on all members, for good
  uint32_t level_max = apply::kLevelMax;  // another stands for a program of another version
  // A new cluster begins at this level. With 1, the levels that writers know do not count.
  uint32_t level_base = wire::kLevel1;
  bool hold_level = false;  // the level of an existing cluster rises only by RaiseLevel
  size_t block_cache_bytes = 128u << 20;
  size_t write_buffer_bytes = 32u << 20;
  size_t log_segment_bytes = 32u << 20;  // at most; an eighth of log_bytes_max where that is less
  uint64_t log_bytes_max = 512u << 20;   // what the log may take on disk (docs/design/snapshots.md)
  uint64_t snapshot_bytes_per_second = 100u << 20;  // at which it is served to others
  size_t append_bytes_max = 1u << 20;               // of one message to a peer (at least one entry)
  // While it leads: how often the horizon is looked at, and after what silence a writer is fenced
  // that holds it back (horizon.h). 0: never.
  env::Duration horizon_interval{0};
  env::Duration promise_silence_max{0};
  // While it leads: how far the horizon stays behind, and after what time without a commit the log
  // gets an entry that only carries the time (0: never).
  env::Duration history{0};
  env::Duration idle_stamp_interval{0};
  // Up to this size the log keeps what is not archived yet.
  uint64_t archive_log_bytes_max = uint64_t{16} << 30;

  // Snapshots that are fetched leave so much of the disk to the log.
  uint64_t log_reserve_bytes() const { return log_bytes_max / 4; }
};

// Those of the log in `data_dir`.
log::Options LogOptions(const Options& options);

// Borrowed, all outlive the replica.
struct Environment {
  env::Loop* loop = nullptr;
  env::Network* network = nullptr;  // of that loop
  env::FileSystem* files = nullptr;
  mvcc::StoreFactory open_store;  // a program's: mvcc::OpenRocksStore
  const env::Clock* clock = nullptr;
  env::Random* random = nullptr;
  obs::Registry* metrics = nullptr;
  obs::Logger logger;
  // The member must end at once: its disk failed, or it met what it must not skip. Any thread; does
  // not return in a program. Nothing is acknowledged after it.
  std::function<void(const Status&)> on_fatal;
  // The replica is to be stopped and opened again, which installs fetched rows. On the loop.
  std::function<void()> on_reopen = [] {};
  // Null in a program: log and store are written on threads of their own. In a simulation: take a
  // task (one at a time each) and run it later in one of the loop's, as if a thread had done it.
  std::function<void(env::Task)> post_log;
  std::function<void(env::Task)> post_apply;
  std::function<void(env::Task)> post_background;  // saves, makes snapshots
  std::function<void(env::Task)> post_io;          // reads and writes files of snapshots
  // For checkers: sees each entry as soon as it is decided, before anybody gets an answer.
  std::function<void(const raft::Entry&, const apply::Decided&)> on_decided;
};

struct ReplicaStatus {
  raft::RaftStatus raft;
  Version certified;
  Version applied;
  LogIndex certified_index;
  uint64_t verdict_hash = 0;
  uint32_t level = wire::kLevel1;
  uint64_t boot_number = 0;                         // how often it was started on this disk
  std::map<MemberId, env::Duration> since_contact;  // peers that were heard of
  // Is in the group, has its log but for the last entries, hears a leader and has a way to it (or
  // is one that has certified an entry of its own term).
  bool serving = false;
  uint64_t room_wanted = 0;  // SnapshotFetch::room_wanted
};

class Replica {
 public:
  // Opens log and store and rebuilds the state machine from the log; blocks for as long as that
  // takes. Call before the loop starts, or on its thread. Errors: those of Log::Open and
  // the store factory, and kCorruption when log and store contradict each other.
  static Result<std::unique_ptr<Replica>> Open(Options options, Environment environment);
  // With the loop stopped, or on its thread.
  ~Replica();
  Replica(const Replica&) = delete;
  Replica& operator=(const Replica&) = delete;

  // Dials the peers and starts the clock.
  void Start();
  // Takes no further part; applies and flushes what is certified. Blocks. With the loop stopped.
  Status Stop();

  // A frame kRaft that came from `from` (by its hello). Malformed ones are logged and dropped.
  void OnRaftFrame(MemberId from, ByteView payload);
  // Part of a frame of that size has come from it; what it sends otherwise waits behind that.
  void OnPeerPart(MemberId peer, size_t frame_bytes) {
    if (frame_bytes > LargeFrameBytes()) raft_->OnPresent(peer);
  }
  // A frame kHealth of another member: replica_health.cc.
  void OnHealthFrame(MemberId from, ByteView payload);
  // Takes a kHoldings frame of another member.
  void OnHoldingsFrame(MemberId from, ByteView payload);
  wire::Holdings holdings() const;
  // Returns false while this member is log-only. Any thread.
  bool has_rows() const { return has_rows_; }
  // Another member has connected to this one, from that address.
  void OnPeerDialled(MemberId peer, const std::string& from) {
    if (links_ != nullptr) links_->OnPeerDialled(peer, from);
  }

  // `body` is that of a CommitBatch frame: kCorruption unless it is one, kResourceExhausted when
  // too much waits already; then `done` is not called. Else `done` gets one verdict for each
  // request, in order.
  using CommitDone = std::function<void(std::vector<wire::Verdict>)>;
  Status Commit(Bytes body, CommitDone done);

  // The version that a strong read which starts now has to see. Not the leader: is_leader is false.
  void ReadIndex(std::function<void(wire::ReadIndexReply)> done);

  // Takes a writer's message about its read lease. `connection` names the holder, whose notices go
  // to the sink.
  void OnLeaseMessage(uint64_t connection, const wire::LeaseMessage& message);
  void SetLeaseSink(leases::Grantor::Send sink) { lease_sink_ = std::move(sink); }

  // A frame kGroup of another member.
  void OnGroupFrame(MemberId from, ByteView payload);
  // The payload of a kGroup frame for writers: as of what is committed. Empty while no group is
  // known.
  Bytes group() const;
  // Called when that or has_rows() has changed. On the loop's thread.
  void SetGroupSink(std::function<void()> sink) { group_sink_ = std::move(sink); }

  // Begins a change of the membership, as Raft::ProposeConfigChange; the entry that it begins with.
  // Whether it came through, status() tells. kUnavailable while a learner that is to vote has not
  // said that it knows the level in force.
  Result<LogIndex> ChangeMembers(const raft::ConfigChange& change);

  // Raises the state machine's level, which cannot be undone; `done` runs once it is in force.
  // kNotLeader, kInvalidArgument (this program does not know it), kUnavailable (a member or writer
  // has not reported that it knows it), kOutcomeUnknown.
  void RaiseLevel(uint32_t level, std::function<void(Status)> done);
  // Returns the level in force, as of the last entry decided here.
  uint32_t level() const { return machine_->level(); }
  // Notes the level that a writer knows, and returns the one in force. kNotLeader, kUnavailable.
  Result<uint32_t> ReportWriterLevel(Incarnation writer, uint32_t level_max);

  // A frame kSnapshotOpen or kSnapshotRead of member `from`. `reply` gets the answer's payload.
  void OnSnapshotRequest(MemberId from, wire::FrameType type, ByteView payload,
                         const SnapshotSource::Reply& reply);

  // kNotLeader (leader() may name it), kOutcomeUnknown: ask again, both are idempotent.
  // kAlreadyExists: a process of higher rank has that name. kUnsupported: the writer does not
  // fit the level in force.
  void Allocate(const wire::AllocateIncarnation& request,
                std::function<void(Result<Incarnation>)> done);
  void Fence(Incarnation incarnation, std::function<void(Status)> done);
  void Resolve(const TxnId& txn, std::function<void(Result<wire::Verdict>)> done);
  // The same without ending what may still come: kUnseen for a sequence that the log has not come
  // to, kNotFound for an incarnation that was not allocated.
  void Inquire(const TxnId& txn, std::function<void(Result<wire::Verdict>)> done);

  // A request to the lock table, and when one that waits there does not any more
  // (docs/design/locks.md). kNotLeader, kOutcomeUnknown: ask again, both are idempotent.
  void Lock(const wire::LockEntry& lock, std::function<void(Result<wire::LockState>)> done);
  void WatchLock(const TxnId& lock, LockWatches::Done done);

  // A writer's promise not to read below `version` again; the horizon in force. kNotLeader,
  // kUnavailable (its own term has not begun), kFenced.
  Result<Version> Promise(Incarnation incarnation, Version version);

  // The calls of common/wire/history.h. Hold and History are for the leader (kNotLeader). ReadLog
  // returns the payload of a kLogData frame.
  void Hold(const wire::Hold& hold, std::function<void(Status)> done);
  void History(wire::LogTime time, std::function<void(Result<wire::HistoryReply>)> done);
  void ReadLog(const wire::LogRead& read, std::function<void(Result<Bytes>)> done);

  // To the given voter, or with none to the one that is closest. kNotLeader, kInvalidArgument (also
  // for a group of one), kUnavailable when nobody is in contact, or the given one could not take
  // over now.
  Status TransferLeadership(MemberId target);

  // Called for each certified entry, in log order, on the loop's thread.
  void SetSink(std::function<void(const std::shared_ptr<const apply::CertifiedEntry>&)> sink) {
    sink_ = std::move(sink);
  }

  // Sets whether a writer follows the applied stream here, so that the leader must not hold
  // anything back from this member.
  void SetFeedsStream(bool feeds);
  // Sends the commit notices that are waiting for an append, for a reader that needs them now.
  void SendNotices();

  // Called when this member has jumped to that version by a snapshot: what lies between was not
  // seen here. On the loop's thread.
  void SetResetSink(std::function<void(Version)> sink) { reset_sink_ = std::move(sink); }

  MemberId leader() const { return raft_->leader(); }
  // Returns the term in which this member leads and has caught up with the log; else none.
  Term leading_term() const { return is_leader() && own_term_certified_ ? raft_->term() : Term(); }
  // Nobody waits for an answer to a proposal or a read.
  bool idle() const { return proposals_.idle() && reads_.empty(); }
  bool handing_over() const { return static_cast<bool>(raft_->transfer_target()); }
  bool is_leader() const { return raft_->role() == raft::Role::kLeader; }
  Version certified_version() const { return machine_->version(); }
  ReplicaStatus status() const;
  const mvcc::Store& store() const { return *store_; }
  Term term() const { return raft_->term(); }
  // Returns null unless this member leads and has certified all entries of earlier terms.
  apply::StateMachine* leading_machine() {
    const bool leads = is_leader() && own_term_certified_ && soft_.term == term();
    return leads ? machine_.get() : nullptr;
  }
  const log::Log& log() const { return *log_; }
  apply::Applier& applier() { return *applier_; }

 private:
  // Only a single large entry makes such a frame: any other leader would have to send it, too.
  size_t LargeFrameBytes() const { return options_.append_bytes_max / 4 * 5; }

  struct PendingRead {
    std::function<void(wire::ReadIndexReply)> done;
    LogIndex index;  // none until Raft has confirmed it
    env::MonotonicTime since;
  };
  struct Metrics {
    obs::Counter* accepted;
    obs::Counter* conflicts;
    obs::Counter* staged;
    obs::Counter* refused;
    obs::Counter* entries;
    obs::Counter* messages_sent;
    obs::Counter* messages_received;
    obs::Counter* elections;
    obs::Counter* lease_expiries;
    obs::Histogram* batch_requests;
    obs::Histogram* certify_us;
    obs::Histogram* commit_us;
  };

  Replica(Options options, Environment environment);
  Status OpenAll();
  Status OpenLog();
  Status OpenStore();
  Status RebuildMachine();
  void OnStoreDamaged(const Status& why) const;
  // replica_metrics.cc
  void RegisterMetrics();
  void RegisterSyncLatency();
  double LagOf(MemberId member) const;
  void CountVerdicts(const raft::Entry& entry, const apply::Decided& decided);
  void CountConflict(const raft::Entry& entry, size_t request, const wire::Verdict& verdict);
  // end of replica_metrics.cc
  void Tick();
  void TickHealth();
  void MoveHorizon();
  void SchedulePump();
  void Pump();
  bool MayPropose() const;
  void ProposeQueued();
  void OnReady(raft::Ready ready);
  void OnSoftState(const raft::SoftState& state);
  // Heard of within an election timeout, and can be sent to.
  bool InContact(MemberId peer) const;
  void TickHandOver();
  void Send(const raft::Message& message);
  // replica_pacing.cc
  void HoldNotice(raft::Message message);
  void ScheduleHeldBack();
  void TickReaders();
  // end of replica_pacing.cc
  void Persist(raft::PersistRequest request);
  void PersistDeferred();
  void PersistInline(raft::PersistRequest request);
  void PersistThreaded(raft::PersistRequest request);
  void OnDurable(uint64_t sequence, const std::vector<raft::Message>& messages);
  void OnCommitted(const raft::Entry& entry);
  Result<apply::Decided> DecideEntry(const raft::Entry& entry);
  void Publish(const raft::Entry& entry, const apply::Decided& decided);
  void OnReadStates(const std::vector<raft::ReadState>& reads);
  void AnswerReads();
  void FailReads();
  void WatchReads();
  // replica_leases.cc
  bool MayInheritLeases() const;
  void ResetLeases();
  void LimitCommits();
  void OnLeaseAsked(uint64_t connection, uint64_t asked_at);
  void SwitchLeases(bool allowed);
  void TickLeases();
  void NotifyLeaseHolders();
  // end of replica_leases.cc
  void CheckStateHash(const raft::Message& message);
  // replica_members.cc
  Result<raft::ConfigState> BaseConfig();
  void OnConfig(const raft::ConfigState& state);
  void FollowGroup();
  void TickGroup();
  void CountLagOf(const std::vector<MemberId>& members);
  Bytes group_in_force() const;
  // replica_snapshots.cc
  void StartBackground();
  void PollSnapshots();
  void OnSnapshotReady(const wire::SnapshotManifest& manifest);
  void TrySwitch();
  Status Switch(const wire::SnapshotManifest& manifest);
  mvcc::Options StoreOptions() const;
  void ProposeLimits();
  // replica_rows.cc
  Result<std::unique_ptr<mvcc::Store>> OpenStoreOfKind();
  Status LoadRowlessMachine();
  void TickRows();
  void DropRows();
  LogIndex UnstoredFrom(size_t copies) const;
  LogIndex LogRequiredFrom() const;
  void ChooseSnapshot();
  void CommitRefill(const wire::SnapshotManifest& manifest);
  bool HandOverToLongerLog(const raft::RaftStatus& status, const std::vector<MemberId>& ready);
  // replica_history.cc
  wire::LogTime Stamp() const;
  void StampIdleLog();
  Version HorizonLimit() const;
  LogIndex LogNeededFrom() const;
  // replica_levels.cc
  void FollowLevel();
  void ProposeLevel(uint32_t level, std::function<void(Status)> done);
  Status CheckAllKnow(uint32_t level) const;
  Status CheckWritersKnow(uint32_t level) const;
  Status CheckWriterLevel(uint32_t writer_level) const;
  // end of replica_levels.cc
  void ProposeOther(Bytes payload, Proposals::OtherDone done);
  void Fatal(const Status& status);

  const Options options_;
  const Environment env_;

  // Loop thread only.
  std::unique_ptr<mvcc::ReplaceableStore> store_;
  std::unique_ptr<log::Log> log_;
  std::unique_ptr<log::LogWriter> writer_;
  std::unique_ptr<SavedState> saved_state_;
  std::unique_ptr<apply::StateMachine> machine_;
  std::unique_ptr<raft::Raft> raft_;
  std::unique_ptr<apply::Applier> applier_;
  std::unique_ptr<PeerLinks> links_;
  std::unique_ptr<Trimmer> trimmer_;
  std::unique_ptr<SnapshotSource> source_;
  std::unique_ptr<SnapshotFetch> fetch_;
  std::optional<wire::SnapshotManifest> switch_to_;  // fetched; waits until nothing is in flight
  Proposals proposals_;
  std::function<void(const std::shared_ptr<const apply::CertifiedEntry>&)> sink_;
  std::function<void(Version)> reset_sink_;
  std::function<void()> group_sink_;
  PeerBook peers_;
  bool in_group_ = false;  // by the configuration in force
  bool alone_ = false;     // the same: nobody else is
  env::MonotonicTime group_followed_{};
  std::map<MemberId, uint64_t> lag_callbacks_;  // ids of metrics_ callbacks
  HorizonKeeper horizon_keeper_;
  LockWatches lock_watches_;
  CatchUp catch_up_;
  Health health_;
  LeaderZones leader_zones_;
  Levels levels_;
  RowHolders holders_{options_.id};
  std::atomic<bool> has_rows_{true};  // other threads read it
  bool dropping_rows_ = false;
  bool reopen_asked_ = false;
  const env::MonotonicTime opened_at_ = env_.clock->Monotonic();
  env::MonotonicTime followed_at_ = opened_at_;    // when it last needed no snapshot
  std::optional<env::MonotonicTime> refilled_at_;  // see CommitRefill()
  LogClock log_clock_{options_.id};
  bool stamp_proposed_ = false;
  int log_reads_ = 0;  // of ReadLog, under way
  std::function<void(env::Task)> post_io_;
  std::function<void(env::Task)> post_background_;
  int level_entries_ = 0;    // proposed and not yet decided
  int allocations_ = 0;      // of incarnations; likewise
  uint64_t syncs_seen_ = 0;  // by TickHealth, and what they took
  uint64_t sync_us_seen_ = 0;
  bool horizon_proposed_ = false;  // an entry of it is under way
  raft::SoftState soft_;
  // Leader: to whom leadership is being handed over, as of the last turn.
  MemberId handing_to_;
  // After a hand-over: ticks until what still waits is given up, 0 when nothing does.
  int handed_over_ticks_ = 0;
  int election_ticks_ = options_.election_ticks;  // longer than that while the disks are slow
  bool own_term_certified_ = false;  // while leader: an entry of this term was certified
  uint64_t next_read_ = 1;
  std::map<uint64_t, PendingRead> reads_;  // by context
  bool reads_watched_ = false;
  std::optional<leases::Grantor> grantor_;  // while it leads
  leases::Grantor::Send lease_sink_;
  env::MonotonicTime lease_asked_at_{};
  bool lease_switch_proposed_ = false;
  bool lease_timer_set_ = false;
  std::deque<raft::PersistRequest> deferred_;
  std::map<MemberId, raft::Message> notices_;  // kCommit, held back
  bool notices_due_ = false;
  bool held_back_due_ = false;
  bool feeds_stream_ = false;
  int reader_ticks_ = 0;  // for so many more, this member counts as one with readers
  uint64_t durable_sequence_ = 0;
  int threaded_ = 0;      // writes that the log has taken, and not reported here
  uint64_t sync_us_ = 0;  // smoothed time of an inline sync
  std::map<MemberId, env::MonotonicTime> last_contact_;
  bool pump_scheduled_ = false;
  bool started_ = false;
  bool stopped_ = false;
  std::vector<std::pair<LogIndex, uint64_t>> state_hashes_;  // ring by index
  HashVotes hash_votes_;                                     // under the present leader
  std::pair<MemberId, Term> differs_from_;                   // the leader that does, and its term
  env::MonotonicTime differs_since_{};
#if BOREALIS_PLANT_ACK_BEFORE_QUORUM
  void DecideAtAppend(const raft::Proposal& proposal, const std::vector<raft::Payload>& payloads);
  std::deque<apply::Decided> planted_;  // decided and not yet committed
#endif
  Metrics metrics_{};
  std::map<std::string, obs::Counter*> conflicts_by_table_;
  std::vector<uint64_t> callbacks_;  // ids of metrics_ callbacks
  // Their tasks use all of the above; stopped first.
  std::unique_ptr<env::WorkerPool> background_;
  std::unique_ptr<env::WorkerPool> io_;
  // Cleared by Stop and the destructor: what was posted by other threads then does nothing.
  std::shared_ptr<Replica*> alive_;
};

// "leader", "follower", "candidate"
std::string_view RoleText(raft::Role role);

}  // namespace borealis::replica
