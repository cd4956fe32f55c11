// A writer's side of row and table locks: docs/design/row-and-table-locks.md.
//
// The client keeps a copy of every lock that its transactions hold. It grants weak table locks, and
// the row locks of tables and spans that are delegated to it, without a message; it asks the leader
// for all others. It is pure: its user carries the frames and calls Tick(). Not thread-safe.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "common/locks/queues.h"
#include "common/locks/recent_commits.h"
#include "common/locks/spans.h"

namespace borealis::locks {

using Milliseconds = std::chrono::milliseconds;

struct LockRequest {
  std::vector<LockItem> items;  // row locks, or one table lock; none is covered yet
  wire::LockPolicy policy = wire::LockPolicy::kWait;
  Version snapshot = {};  // at which the rows were read; none if they were not
  Milliseconds deadlock_timeout{1000};
};

struct LockAnswer {
  wire::LockOutcome outcome = wire::LockOutcome::kGranted;
  // A snapshot from this version on sees what earlier holders of conflicting locks committed.
  Version version = {};
  // kGranted: the first item that changed after the snapshot. kBusy, kChanged: other locked keys.
  // kDeadlock: the item that was waited for.
  std::vector<LockItem> items = {};
  Incarnation changed_by = {};
  Version changed_at = {};
  std::vector<uint64_t> cycle = {};
};

struct SpanUse {
  Bytes end;
  Milliseconds began{};
  uint64_t grants = 0;  // of keys, without a message
  uint64_t loans = 0;
};

class Client {
 public:
  // `on_output` is called when TakeFrame() has something to return that should not wait.
  Client(Incarnation incarnation, std::function<void()> on_output)
      : incarnation_(incarnation), on_output_(std::move(on_output)) {}

  // ---- for transactions. Callbacks may run before the call returns, and must not call back.
  // Session 0 stands for a session of its own.
  Owner Open(uint64_t session);
  bool Covers(const Owner& owner, ByteView key, LockKind kind) const;
  // Takes a weak table lock if that needs no message, and returns the grant's version.
  std::optional<Version> TryWeakLock(const Owner& owner, TableId table, LockKind kind);
  // Requires that the owner has no request. Unless the outcome is kGranted, it gets no item.
  void Acquire(const Owner& owner, LockRequest request, std::function<void(LockAnswer)> done);
  // Withdraws the owner's request, if it has one; `done` is not called.
  void Cancel(const Owner& owner);
  // Takes a range (ranges.h) without a wait, whatever others hold in it.
  void HoldRange(const Owner& owner, const LockItem& range);
  // Makes this writer's row locks in the table known to the leader, which recalls the other
  // writers' spans if one owner has many. They would miss the rows that it changes without a lock.
  void ShowBulkLocks(TableId table);
  void Release(const Owner& owner, const std::vector<LockItem>& items);
  // Lets the leader release the owner's locks when this transaction commits. The owner must not ask
  // for more, and is closed as usual.
  void Committing(const Owner& owner, uint64_t sequence);
  // Releases all. `committed` is none after a rollback. `complete` says that the owner had locked
  // every row that it accessed.
  void Close(const Owner& owner, Version committed, bool complete);
  // Returns whether a table lock of the owner was granted to somebody else.
  bool IsLost(const Owner& owner) const { return owners_.at(owner.number).lost; }
  // Returns whether any writer takes row locks in the table.
  bool RowsInUse(TableId table) const { return rows_in_use_.contains(table); }
  // Returns whether this writer grants some of the table's row locks itself.
  bool GrantsRowsOf(TableId table) const;
  // Returns the leader's version as last heard. A strong lock that conflicts with a lock granted
  // now commits before it or after the release, unless one of the two is lost.
  Version leader_version() const { return leader_version_; }
  // Returns a version that covers past holders of strong locks, and every commit that was followed
  // by AwaitWriters() on any writer.
  Version catalog_version() const { return unmarked_version_; }

  // Asks for the kEntry and kAdvisoryEntry messages of the whole cluster.
  using Listed = std::function<void(std::vector<wire::LockMessage>)>;
  uint64_t List(Listed done);
  // Calls `done`, without entries, once every other writer has heard the leader's present version
  // or has been expelled for its silence. CancelList() withdraws it.
  uint64_t AwaitWriters(Listed done);
  void CancelList(uint64_t list) { lists_.erase(list); }

  // ---- for the link to the leader
  // Starts a new epoch: the next frame declares all locks.
  void Connect();
  void Disconnect();
  // Returns false if the member has refused the epoch; the client is disconnected then.
  bool OnFrame(const wire::LockFrame& frame);
  void Tick(Milliseconds elapsed);
  std::optional<wire::LockFrame> TakeFrame();
  // Returns whether the next frame releases a lock that the leader does not release by itself.
  bool has_unsent_release() const { return release_due_; }
  bool connected() const { return state_ != State::kOffline; }
  bool welcomed() const { return state_ == State::kWelcome; }
  // Returns for how long the leader has not been heard, and has not been granting.
  Milliseconds silence() const { return now_ - heard_; }
  Milliseconds outage() const { return now_ - served_; }
  Milliseconds longest_wait() const {
    return requests_.empty() ? Milliseconds() : now_ - requests_.begin()->second.since;
  }
  uint64_t requests_sent() const { return requests_sent_; }
  uint64_t keys_lent() const { return keys_lent_; }
  size_t span_count() const { return spans_.size(); }
  // Returns the spans and, under the keys of their table locks, the tables delegated to it.
  Spans<SpanUse> Delegations() const;

 private:
  static constexpr Milliseconds kLocalWaitMax{100};

  enum class State : uint8_t { kOffline, kDeclared, kWelcome };
  // kChecking: granted here, and the leader is asked whether the rows changed.
  enum class Place : uint8_t { kUnsent, kHere, kChecking, kAtLeader };
  struct OwnerState {
    Owner owner;
    bool known = false;  // the leader may have an entry for it
    bool lost = false;
    uint64_t request = 0;         // its key in requests_
    uint64_t committing = 0;      // the sequence that Committing() has announced
    bool announced_last = false;  // the leader has heard nothing of it since
    // Weak table locks that were granted here. Nobody waits for them, so they enter queues_ only
    // when the leader asks for table locks.
    std::vector<std::pair<TableId, LockKind>> weak = {};
  };
  // A request is granted in stages: runs of its items that are all decided in one place.
  struct Pending {
    Owner owner;
    LockRequest request;
    std::function<void(LockAnswer)> done;
    Milliseconds since{};
    Place place = Place::kUnsent;
    size_t begin = 0;  // of the stage; the items before it are held
    size_t next = 0;   // the stage's items before it were granted here
    size_t end = 0;
    uint64_t sent_as = 0;     // the number of its last message
    LockAnswer granted = {};  // sums up the earlier stages
    std::span<const LockItem> stage() const {
      return std::span(request.items).subspan(begin, end - begin);
    }
  };
  struct Delegation : SpanUse {
    Version since;
    Milliseconds used{};
    int debt = 0;  // what recent loans have cost, less what grants have saved since
  };
  struct PendingList {
    Listed done;
    std::vector<wire::LockMessage> entries;
    wire::LockPolicy policy = wire::LockPolicy::kWait;
  };

  // client.cc: requests
  void Send(wire::LockMessage message);
  void RequestOutput();
  void SendFor(const Owner& owner, wire::LockMessage message);
  void Route(uint64_t id);
  void RouteToLeader(uint64_t id);
  void Advance(uint64_t id);
  void FinishHere(uint64_t id);
  void AskLeader(Pending* pending, wire::LockPolicy policy);
  void FinishStage(uint64_t id, LockAnswer answer);
  void Withdraw(Pending* pending);
  void Abandon(Pending* pending);
  // Withdraws the present stages of these requests. Serve() decides them again, oldest first.
  void Displace(const std::function<bool(const Pending&)>& which);
  void Serve();
  // client_spans.cc
  // Returns null unless this writer grants the row's locks.
  Delegation* DelegationOf(ByteView key);
  Delegation NewDelegation() const;
  void OnSpanMessage(const wire::LockMessage& message);
  void DisplaceMisplaced();
  void Lend(std::span<const LockItem> items, Milliseconds at_least = {});
  void ReturnSpan(Spans<Delegation>::iterator span, bool contested = false);
  void ReturnSpansOf(TableId table);
  void ReturnOldSpans();
  // client_link.cc: the leader's messages
  void OnMessage(const wire::LockMessage& message);
  void OnAnswer(const wire::LockMessage& message);
  void OnWelcome();
  void OnSurvey(const wire::LockMessage& survey);
  uint64_t StartList(Listed done, wire::LockPolicy policy);
  void EnterWeakLocks();
  void Declare(const std::function<void(const Queues::Visitor&)>& visit, TableId returned = {});
  void Return(TableId table);
  void PassWaitsToLeader(Milliseconds wait);

  const Incarnation incarnation_;
  const std::function<void()> on_output_;
  State state_ = State::kOffline;
  uint64_t epoch_ = 0;
  std::vector<wire::LockMessage> outbox_;
  bool output_due_ = false;  // on_output_ was called for what is in the outbox
  bool release_due_ = false;
  Milliseconds now_{};
  Milliseconds heard_{};
  Milliseconds served_{};
  Milliseconds pinged_{};
  Version leader_version_;
  Version unmarked_version_;  // covers the commits of past holders of strong locks
  bool knows_marks_ = false;
  uint64_t level_ = 0;  // in force, as the leader has said

  uint64_t counter_ = 0;  // numbers owners, requests and lists
  uint64_t requests_sent_ = 0;
  uint64_t keys_lent_ = 0;
  Queues queues_;
  std::map<uint64_t, OwnerState> owners_;
  std::map<uint64_t, Pending> requests_;  // oldest first
  std::set<uint64_t> displaced_;          // of them; empty between calls
  std::map<uint64_t, PendingList> lists_;
  std::map<TableId, Delegation> delegated_;
  Spans<Delegation> spans_;
  std::set<Bytes, std::less<>> lent_;  // keys of the spans that the leader grants
  std::set<TableId> marked_;
  std::set<TableId> rows_in_use_;

  RecentCommits commits_;
  Version undelegated_;  // commits_ lacks the commits up to it to keys that were not delegated then
};

}  // namespace borealis::locks
