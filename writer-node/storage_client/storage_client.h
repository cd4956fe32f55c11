// Storage over real members: one for each writer process. docs/design/transactions.md, "The way to
// the members".
//
// Owned by the program; lives on its loop. Constructed, then Open() in a fiber, then used; Stop()
// in a fiber before destruction. Members are dialled for ever, so it serves again by itself after
// any outage.
#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "common/base/ids.h"
#include "common/env/fiber.h"
#include "common/env/net.h"
#include "common/env/random.h"
#include "common/obs/log.h"
#include "common/obs/metrics.h"
#include "writer-node/storage_client/applied_stream.h"
#include "writer-node/storage_client/commit_pipe.h"
#include "writer-node/storage_client/fragment_client.h"
#include "writer-node/storage_client/members.h"
#include "writer-node/storage_client/peers.h"
#include "writer-node/storage_client/sequence_client.h"
#include "writer-node/storage_client/storage.h"
#include "writer-node/storage_client/strong_reads.h"

namespace borealis::storage_client {

struct StorageClientOptions {
  ClusterId cluster;
  std::string writer_name;
  uint64_t rank = 0;  // of processes with this name the one of the highest has it
  std::string zone;   // may be empty
  std::vector<MemberAddress> members;
  // Whole budget of one read, over all members.
  Milliseconds read_timeout{10000};
  // After a commit's deadline: how long its fate is asked for before it is called unknown.
  Milliseconds resolve_timeout{2000};
  // Between promises; also how members know that this writer lives.
  Milliseconds promise_interval{1000};
  // The verdicts of that many newest transactions are kept by the members for pg_xact_status.
  uint64_t verdicts_kept = 1024;
  // An id of which nothing was sent when so many others have followed is not waited for: its
  // transaction can not commit any more. Until then the members keep all verdicts after it, some
  // 112 bytes each.
  uint64_t ids_open_max = 1u << 20;
  // Whether strong reads use a lease (docs/design/read-leases.md).
  bool read_leases = false;
};

class LockLink;

class StorageClient final : public Storage {
 public:
  // Starts to dial. Borrows what it is given by reference or pointer.
  StorageClient(env::Loop& loop, env::Network& network, env::Random& random, obs::Logger logger,
                obs::Registry* metrics, StorageClientOptions options);
  ~StorageClient() override;

  // Allocates the incarnation and starts the stream. kUnavailable when there is no quorum in time:
  // then it is to be called again, also when there is an incarnation() already. Without effect once
  // it has returned kOk. kAlreadyExists: a process of higher rank has the name, as long as it
  // lives.
  Status Open(Milliseconds timeout);
  // Fails everything that waits with kCancelled. Call in a fiber; blocks until its own fibers have
  // ended.
  void Stop();
  // Ends this incarnation for good (a clean shutdown): its locks and promises end at once.
  Status FenceSelf(Milliseconds timeout);
  // Once, when members said that this incarnation is fenced: the process must end.
  void SetOnFenced(std::function<void()> on_fenced) { on_fenced_ = std::move(on_fenced); }

  // Members with an open channel; the one thought to lead (none = unknown); where the stream comes
  // from.
  size_t members_up() const { return members_.up_count(); }
  MemberId leader() const { return members_.leader(); }
  MemberId stream_source() const { return stream_.source(); }
  // Requests whose bytes are kept for the stream.
  size_t kept_requests() const { return stream_.kept(); }
  Peers& peers() { return peers_; }
  SequenceClient& sequences() { return sequences_; }

  // ---- Storage
  Incarnation incarnation() const override { return incarnation_; }
  const std::string& writer_name() const override { return options_.writer_name; }
  Version local_version() const override { return stream_.version(); }
  Status WaitForLocal(Version version, Milliseconds timeout) override;
  Result<Version> ReadIndex(Milliseconds timeout) override;
  Result<uint32_t> LevelInForce(Milliseconds timeout) override;
  uint32_t known_level() const override { return level_; }
  LogUsage log_usage() const override { return log_usage_; }
  Result<Version> VersionAt(env::WallTime time, Milliseconds timeout) override;
  Result<std::vector<std::optional<Bytes>>> MultiGet(Version version,
                                                     std::span<const Bytes> keys) override;
  Result<ScanPage> Scan(Version version, const ScanSpec& spec) override;
  Status ScanBorrowed(Version version, const ScanSpec& spec, BorrowedPage* page) override;
  TxnId NextTxnId() override;
  void Abandon(const TxnId& txn) override;
  Result<wire::Verdict> Commit(const TxnId& txn, const wire::RequestBuilder& request,
                               Milliseconds timeout) override;
  Result<wire::Verdict> Resolve(const TxnId& txn, Milliseconds timeout) override;
  Result<wire::Verdict> Inquire(const TxnId& txn, Milliseconds timeout) override;
  Result<LockAnswer> AcquireLock(const LockRequest& request, Milliseconds timeout) override;
  void ReleaseLocks(const std::vector<TxnId>& locks, Milliseconds timeout) override;
  locks::Client* lock_client() override;
  FragmentClient* fragment_client() override { return &fragments_; }
  void SetReadFloor(ReadFloor floor) override { read_floor_ = std::move(floor); }
  void AddObserver(StreamObserver* observer) override { stream_.AddObserver(observer); }
  void RemoveObserver(StreamObserver* observer) override { stream_.RemoveObserver(observer); }

 private:
  void OnFrame(MemberId from, wire::FrameType type, uint64_t request_id, ByteView payload);
  void PromiseLoop();
  // A version that is read at, or below which no answer that is awaited can lie: nothing above it
  // is promised meanwhile.
  class Pin;
  void Rebase();
  // locks.cc
  Result<wire::LockState> AskForLock(const Bytes& payload, env::Duration timeout);
  Result<wire::LockState> WatchLock(const TxnId& lock);
  void Release(const TxnId& lock);
  void ReleaseNow(const TxnId& lock);
  // The log has seen this id, which is no transaction's.
  void LockIdSeen(const TxnId& lock);
  // end of locks.cc
  void SettleLoop();
  bool SettleOne(uint64_t sequence);
  // The log has a verdict for it.
  void Decided(const wire::Verdict& verdict);
  void OutcomeIsUnknown(uint64_t sequence, size_t bytes);
  // Of a transaction, or of the one that a chunk belongs to: whether it was given up for its age.
  bool IsOvertaken(const TxnId& txn, const wire::PartOf& part) const;
  Result<Reply> ReadAnywhere(wire::FrameType type, const Bytes& payload, wire::FrameType expected);
  // Whom to ask first for a read, and how long to wait for that answer.
  struct FirstReader {
    MemberId member;
    env::Duration patience;
  };
  FirstReader ChooseReader();
  uint64_t AckedWatermark();
  void Fenced();

  env::Loop& loop_;
  obs::Logger logger_;
  const StorageClientOptions options_;
  env::Random& random_;
  Incarnation incarnation_;
  bool opened_ = false;
  std::atomic<uint32_t> level_ = wire::kLevel2;
  LogUsage log_usage_;
  Members members_;
  Peers peers_{&members_};
  SequenceClient sequences_{&members_};
  CommitPipe commits_;
  // Of large transactions, apart from the rest, so that no small commit waits behind one. One is in
  // flight at a time: the next leaves when the members are done with it.
  CommitPipe chunks_;
  AppliedStream stream_;
  StrongReads strong_reads_;
  env::FiberGroup fibers_;

  Result<wire::Verdict> SendAndWait(const TxnId& txn, const wire::RequestBuilder& request,
                                    Milliseconds timeout);

  uint64_t next_sequence_ = 1;
  // Reserved, neither committed nor abandoned; and whether anything was sent under it or for it.
  std::map<uint64_t, bool> open_;
  // Reserved and given up for their age (ids_open_max), before their owners have ended them.
  std::set<uint64_t> overtaken_;
  // Large transactions of which members may have chunks: they must hear of the end.
  std::set<uint64_t> staged_;
  // Chunks have sequences, too: what keeps the verdicts of the newest transactions all the same.
  // (first sequence to keep, until when).
  std::deque<std::pair<uint64_t, uint64_t>> kept_;
  ReadFloor read_floor_;
  std::multiset<Version> pins_;
  // Served a read that the nearest member did not: asked first until then, when one read tries the
  // nearest again.
  MemberId reader_;
  env::MonotonicTime reader_until_;
  bool rebasing_ = false;
  // What the settling fiber has to find out: commits whose client was told that nobody knows, and
  // the highest id that ended without a request, as a client may ask for it elsewhere.
  std::set<uint64_t> unknown_;
  uint64_t abandoned_ = 0;
  uint64_t highest_decided_ = 0;
  env::FiberEvent settle_wanted_;
  // Locks that are being released, by sequence; those that no fiber has begun with; the fibers.
  std::set<uint64_t> unlocking_;
  std::deque<TxnId> to_unlock_;
  size_t unlockers_ = 0;
  env::FiberEvent unlocked_;
  bool fenced_ = false;
  std::function<void()> on_fenced_;
  obs::Counter* read_retries_;
  obs::Registry* const metrics_;
  FragmentClient fragments_{loop_, &members_, &fibers_, metrics_};
  std::unique_ptr<LockLink> lock_link_;  // made at its first use
};

}  // namespace borealis::storage_client
