// What waits for the log: requests that are queued for a next entry, and proposed entries whose
// fate is open. Holds the callbacks, and sees to it that each is called exactly once.
//
// Bounded, and fair between writers. What is proposed and not decided is at most
// `outstanding_bytes_max` (and one batch): the log, the quorum and a slow store push back this way.
// The rest waits here, in a queue for each incarnation, and the queues take turns by bytes (deficit
// round robin, Shreedhar and Varghese 1996): the batches of a writer that floods wait behind each
// other and not before everybody else's. A writer's queue is bounded by its share of
// `queued_bytes_max`; a batch beyond is refused, and its writer, which keeps it, tries again.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "common/base/ids.h"
#include "common/wire/log_entry.h"
#include "common/wire/messages.h"
#include "storage-node/apply/state_machine.h"
#include "storage-node/raft/raft.h"

namespace borealis::replica {

class Proposals {
 public:
  using CommitDone = std::function<void(std::vector<wire::Verdict>)>;
  // The decision, or kNotLeader (not appended) or kOutcomeUnknown.
  using OtherDone = std::function<void(Result<apply::Decided>)>;

  struct Limits {
    size_t outstanding_bytes_max = 8u << 20;
    size_t queued_bytes_max = 64u << 20;  // a writer with nothing queued may always queue one batch
    size_t quantum_bytes = 64u << 10;     // of a turn
    size_t others_max = 4096;
    size_t other_bytes_max = 64u << 10;
  };
  Proposals() : Proposals(Limits()) {}
  explicit Proposals(const Limits& limits) : limits_(limits) {}

  // The batch `body` must have passed ParseCommitBody, with that many requests, at least one. Its
  // queue is that of its first request's incarnation. kResourceExhausted: refused, and `done` is
  // not called.
  Status QueueCommit(Bytes body, size_t requests, CommitDone done);
  // Before all commits: these are few and small. Beyond others_max `done` gets kResourceExhausted,
  // for more than other_bytes_max kInvalidArgument.
  void QueueOther(Bytes payload, OtherDone done);
  bool empty() const { return queued_ == 0; }
  // Nobody waits for an answer.
  bool idle() const { return empty() && pending_.empty(); }
  size_t queued_bytes() const { return queued_bytes_; }
  size_t queued() const { return queued_; }
  size_t outstanding_bytes() const { return outstanding_bytes_; }
  // Something is queued, and there is room for it.
  bool ready() const { return !empty() && outstanding_bytes_ < limits_.outstanding_bytes_max; }

  // Entries made of what is queued and has room: commits share one up to `bytes_max`, which is
  // stamped with `time`. Follow it with Appended or Refused, unless it is empty.
  std::vector<raft::ProposedEntry> TakeEntries(size_t bytes_max, wire::LogTime time = {});
  void Appended(const raft::Proposal& proposal);
  // Nothing was appended: everything taken is answered as not decided, not appended.
  void Refused(MemberId leader);

  // The entry at `index` was decided. Answers who waits for it; an entry of another term at that
  // index means that ours is lost for good, and so are those behind it of the same term.
  void OnDecided(Term term, LogIndex index, const apply::Decided& decided, MemberId leader);
  // The leadership is gone: what was appended may or may not be decided later, by others.
  void FailAppended(MemberId leader);
  // Also what is queued.
  void FailQueued(MemberId leader);

 private:
  struct Waiter {
    CommitDone commit;        // either this ...
    std::vector<TxnId> txns;  //   (its requests)
    OtherDone other;          // ... or this
  };
  struct Queued {
    Bytes payload;  // commit: the body; other: the whole entry
    Waiter waiter;
  };
  struct Pending {
    Term term;
    LogIndex index;
    size_t bytes;
    std::vector<Waiter> waiters;
  };
  struct Taken {
    size_t bytes = 0;
    std::vector<Waiter> waiters;
  };
  struct Source {
    std::deque<Queued> queue;
    size_t bytes = 0;
    size_t deficit = 0;    // what it may take yet in this turn
    bool in_turn = false;  // its turn was cut short by the lack of room
  };

  static void Fail(Waiter* waiter, wire::VerdictKind kind, MemberId leader);
  static void Answer(Pending* pending, const apply::Decided& decided);

  // The next batch by turns; none when nothing is queued.
  std::optional<Queued> NextCommit();

  const Limits limits_;
  std::deque<Queued> others_;
  std::map<Incarnation, Source> sources_;  // those with something queued
  std::deque<Incarnation> turns_;          // the same, in the order of their turns
  size_t queued_ = 0;
  size_t queued_bytes_ = 0;
  std::vector<Taken> taken_;     // by entry
  std::deque<Pending> pending_;  // ascending index
  size_t outstanding_bytes_ = 0;
};

}  // namespace borealis::replica
