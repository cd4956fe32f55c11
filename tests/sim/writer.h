// A simulated writer: speaks the real frames to the members, keeps a load of transactions going,
// and does with their answers what docs/design/exactly-once.md says: what may have happened is sent
// again with the same id, or resolved. All that it is told goes to the checks.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "common/leases/holder.h"
#include "common/rpc/channel.h"
#include "common/wire/log_entry.h"
#include "common/wire/messages.h"
#include "tests/sim/world.h"

namespace borealis::sim {

class Writer {
 public:
  Writer(World& world, int number);
  ~Writer();

  bool running() const { return process_ != nullptr; }
  const std::string& host() const { return host_; }
  // A new life of the process: a new incarnation, which fences the one before.
  void Start();
  void Die();
  // No new transactions from now on; those on their way are brought to an end.
  void Drain() { draining_ = true; }
  bool drained() const;
  // Acknowledged in all lives.
  uint64_t commits() const { return commits_; }
  uint64_t conflicts() const { return conflicts_; }
  // What it is about, for findings.
  std::string ToString() const;

 private:
  // A call of the real protocol and what to do with its answer.
  struct Call {
    MemberId to;
    env::MonotonicTime sent;
    std::function<void(wire::FrameType, ByteView)> done;  // kError with an empty payload: no answer
    std::optional<Version> reads;  // it, or what follows from it, reads there or above
  };
  struct Txn {
    Bytes request;
    env::MonotonicTime sent;  // none: to be sent
    bool resolving = false;
    TxnId logical;  // as the client knows it
  };
  struct Process {
    uint64_t number = 0;  // of the life
    std::unique_ptr<testing::SimLoop> loop;
    std::unique_ptr<env::Network> network;
    std::unique_ptr<env::SeededRandom> random;
    std::map<MemberId, std::unique_ptr<rpc::ChannelClient>> clients;
    std::map<uint64_t, Call> calls;  // by request id
    uint64_t next_request = 1;
    MemberId leader;         // as far as it knows
    env::Duration patience;  // with a call that is not answered
    uint64_t nonce = 0;
    bool allocating = false;
    Incarnation incarnation;
    Incarnation to_fence;
    bool fencing = false;
    uint64_t next_sequence = 1;
    uint64_t watermark = 0;
    std::map<uint64_t, Txn> open;  // by sequence
    // A large transaction under way, one at a time: its next part leaves when the one before has
    // its verdict.
    struct Large {
      uint64_t sequence = 0;  // 0: none
      uint64_t part = 0;      // the sequence that is out
      uint64_t chunks_left = 0;
      uint64_t accesses = 0;  // in the parts that are staged or out
      Version base;
    } large;
    Version seen;         // the newest version that it knows
    bool begun = false;   // a strong read has told it where to begin
    bool ending = false;  // it was told that it is fenced
    env::MonotonicTime last_promise;
    env::MonotonicTime last_round;
    double credit = 0;  // commits that the load is behind its rate
    // The applied stream.
    MemberId source;
    uint64_t subscription = 0;  // its request id; 0: none
    Version streamed;
    env::MonotonicTime last_batch;
    leases::Holder lease;
  };

  void Connect(MemberId member);
  void OnFrame(MemberId from, uint8_t type, uint64_t request_id, ByteView payload);
  void OnDown(MemberId member);
  // False when there is no connection.
  bool Send(MemberId to, wire::FrameType type, Bytes payload,
            std::function<void(wire::FrameType, ByteView)> done, std::optional<Version> reads = {});
  MemberId AnyMember();
  void NextLeader();
  // `asked` does not lead, and may have named who does.
  void LearnLeader(MemberId asked, MemberId hint);

  void Round();
  void EarnCredit();
  void GiveUpOldCalls();
  void Identify();
  void FencePredecessor();
  void Begin();
  void Promise();
  // It was fenced, for it was silent too long: its process ends and another one begins.
  void StartAnew();
  void KeepStream();
  void OnStreamFrame(wire::FrameType type, ByteView payload);

  // writer_leases.cc
  bool holds_leases() const { return static_cast<uint64_t>(number_) <= world_.plan.lease_holders; }
  env::MonotonicTime LeaseTime();
  void SendLeaseMessage(MemberId to, const std::optional<wire::LeaseMessage>& message);
  // Reads, if it has a lease, and again every few milliseconds.
  void ReadUnderLease();
  void OnRoundAnswered(MemberId leader);
  void OnLeaseNotice(MemberId from, ByteView payload);

  // writer_load.cc
  void StartTransactions();
  void AskStrongVersion(int transactions);
  // Strong reads that nothing follows, at any moment of the round.
  void AskQuestions();
  void ReadThenWrite(Version version, int transactions);
  void ScanSomething(Version version);
  void OnRefusedRead(Version version, ByteView payload);
  void MakeTransactions(Version base, int transactions);
  Bytes MakeRequest(Version base);
  // writer_large.cc
  void BeginLarge(Version base);
  void SendNextPart();
  void OnLargeVerdict(const wire::Verdict& verdict);
  // end of writer_large.cc
  Bytes DrawKey();
  void SendOpen();
  void SendBatch(MemberId to, const std::vector<uint64_t>& sequences);
  void OnVerdicts(MemberId from, ByteView payload);
  void OnVerdict(const wire::Verdict& verdict);
  void Finish(uint64_t sequence);
  void ResolveOpen(uint64_t sequence);

  World& world_;
  const int number_;
  const std::string host_;
  std::unique_ptr<Process> process_;
  uint64_t lives_ = 0;
  Incarnation last_incarnation_;
  bool draining_ = false;
  uint64_t commits_ = 0;
  uint64_t conflicts_ = 0;
};

}  // namespace borealis::sim
