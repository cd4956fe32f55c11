// The way of a lock request through a writer: granted here, or sent to the leader.
#include "common/locks/client.h"

#include <algorithm>

#include "common/base/check.h"
#include "common/base/mutant.h"
#include "common/wire/level.h"

namespace borealis::locks {

using Type = wire::LockMessageType;

void Client::Send(wire::LockMessage message) {
  if (!connected()) return;
  release_due_ |= message.type == Type::kRelease || message.type == Type::kReleaseAll;
  outbox_.push_back(std::move(message));
  RequestOutput();
}

void Client::RequestOutput() {
  if (!std::exchange(output_due_, true)) on_output_();
}

void Client::SendFor(const Owner& owner, wire::LockMessage message) {
  OwnerState& state = owners_.at(owner.number);
  state.known = true;
  state.announced_last = message.type == Type::kCommitting;
  message.session = owner.session.number;
  message.owner = owner.number;
  Send(std::move(message));
}

Owner Client::Open(uint64_t session) {
  constexpr uint64_t kAboveAllPids = uint64_t{1} << 32;
  const uint64_t number = ++counter_;
  const Owner owner{{incarnation_, session != 0 ? session : kAboveAllPids + number}, number};
  owners_.emplace_hint(owners_.end(), number, OwnerState{owner});
  return owner;
}

bool Client::Covers(const Owner& owner, ByteView key, LockKind kind) const {
  const auto covers = [&](const auto& held) {
    return held.first == wire::LockedTable(key) &&
           (wire::ConflictingKinds(kind) & ~wire::ConflictingKinds(held.second)) == 0;
  };
  return queues_.Covers(owner, key, kind) ||
         (wire::IsWeakLock(kind) && std::ranges::any_of(owners_.at(owner.number).weak, covers));
}

// This needs no leader. If a strong lock was granted meanwhile, the log rejects the commit.
std::optional<Version> Client::TryWeakLock(const Owner& owner, TableId table, LockKind kind) {
  if (!wire::IsWeakLock(kind) || !knows_marks_ || marked_.contains(table)) return std::nullopt;
  owners_.at(owner.number).weak.emplace_back(table, kind);
  return unmarked_version_;
}

void Client::Acquire(const Owner& owner, LockRequest request,
                     std::function<void(LockAnswer)> done) {
  OwnerState& state = owners_.at(owner.number);
  BOREALIS_CHECK(state.request == 0 && !request.items.empty());
  const uint64_t id = state.request = ++counter_;
  requests_.emplace_hint(requests_.end(), id,
                         Pending{owner, std::move(request), std::move(done), now_});
  Route(id);
  Serve();
}

// Starts the request's next stage.
void Client::Route(uint64_t id) {
  Pending& pending = requests_.at(id);
  const LockRequest& request = pending.request;
  const LockItem& first = request.items[pending.begin];
  const TableId table = wire::LockedTable(first.key);
  pending.end = request.items.size();
  if (request.policy == wire::LockPolicy::kCheck) {
    if (state_ != State::kWelcome) return;
    pending.place = Place::kChecking;
    return AskLeader(&pending, request.policy);
  }
  if (request.policy != wire::LockPolicy::kAwaitOwners) {
    const std::optional<Version> version = TryWeakLock(pending.owner, table, first.kind);
    if (version) return FinishStage(id, {.version = *version});
  }
  for (pending.end = pending.begin; pending.end < request.items.size(); ++pending.end) {
    const auto& [key, kind] = request.items[pending.end];
    if (!wire::IsRowLock(kind) || wire::LockedTable(key) != table || DelegationOf(key) == nullptr)
      break;
  }
  if (pending.end == pending.begin) return RouteToLeader(id);
  pending.place = Place::kHere;
  Advance(id);
}

// The stage reaches to the last item that the leader has to grant. Keys of own spans in between are
// lent, since the locks must be taken in order and each further stage would cost a round trip.
void Client::RouteToLeader(uint64_t id) {
  if (state_ != State::kWelcome) return;
  Pending& pending = requests_.at(id);
  const std::vector<LockItem>& items = pending.request.items;
  const TableId first = wire::LockedTable(items[pending.begin].key);
  size_t remote = 1;
  pending.end = pending.begin + 1;
  for (size_t i = pending.end; i < items.size(); ++i) {
    const TableId table = wire::LockedTable(items[i].key);
    if (table != first && (level_ < wire::kLevel3 || delegated_.contains(table))) break;
    if (DelegationOf(items[i].key) != nullptr) continue;
    pending.end = i + 1;
    ++remote;
  }
  if (remote < pending.stage().size()) {
    displaced_.insert(id);  // so that older waiters for those keys stay ahead
    return Lend(pending.stage());
  }
  pending.place = Place::kAtLeader;
  AskLeader(&pending, pending.request.policy);
}

void Client::AskLeader(Pending* pending, wire::LockPolicy policy) {
  const LockRequest& request = pending->request;
  pending->sent_as = ++counter_;
  ++requests_sent_;
  const Milliseconds until_check = request.deadlock_timeout - (now_ - pending->since);
  SendFor(pending->owner,
          {.type = Type::kAcquire,
           .policy = policy,
           .request = pending->sent_as,
           .version = request.snapshot,
           .milliseconds = static_cast<uint32_t>(std::max<int64_t>(until_check.count(), 0)),
           .items = {pending->stage().begin(), pending->stage().end()}});
}

void Client::Advance(uint64_t id) {
  Pending& pending = requests_.at(id);
  const LockRequest& request = pending.request;
  for (; pending.next < pending.end; ++pending.next) {
    const LockItem& item = request.items[pending.next];
    if (request.policy == wire::LockPolicy::kSkip && request.snapshot &&
        commits_.Find(item).last > request.snapshot) {
      return FinishStage(id, {.outcome = wire::LockOutcome::kChanged});
    }
    if (queues_.TryLock(pending.owner, item)) continue;
    if (request.policy == wire::LockPolicy::kWait) return queues_.Enqueue(pending.owner, item);
    return FinishStage(id, {.outcome = wire::LockOutcome::kBusy});
  }
  FinishHere(id);
}

void Client::FinishHere(uint64_t id) {
  Pending& pending = requests_.at(id);
  const Version snapshot = pending.request.snapshot;
  LockAnswer answer;
  Version unknown;
  for (const LockItem& item : pending.stage()) {
    Delegation& delegation = *DelegationOf(item.key);
    delegation.used = now_;
    ++delegation.grants;
    delegation.debt = std::max(delegation.debt - 1, 0);
    const RecentCommits::Answer commits = commits_.Find(item);
    unknown = std::max({unknown, delegation.since, commits.unknown});
    answer.version = std::max({answer.version, unknown, commits.last});
    if (!snapshot || commits.last <= snapshot || !answer.items.empty()) continue;
    answer.items = {item};
    answer.changed_by = incarnation_;
    answer.changed_at = commits.last;
  }
  // Only the certifier knows what was committed before the delegation or during a loan, or is
  // forgotten here.
  if (snapshot && snapshot < unknown && !MutantIs(Mutant::kDelegateTrustsOldSnapshot)) {
    pending.place = Place::kChecking;
    return AskLeader(&pending, wire::LockPolicy::kCheck);
  }
  FinishStage(id, std::move(answer));
}

void Client::FinishStage(uint64_t id, LockAnswer answer) {
  const auto request = requests_.find(id);
  Pending& pending = request->second;
  if (answer.outcome == wire::LockOutcome::kGranted) {
    const Version version = std::max(answer.version, pending.granted.version);
    if (pending.granted.items.empty()) pending.granted = std::move(answer);
    pending.granted.version = version;
    pending.begin = pending.next = pending.end;
    pending.place = Place::kUnsent;
    pending.sent_as = 0;
    if (pending.end < pending.request.items.size()) return void(displaced_.insert(id));
    answer = std::move(pending.granted);
  } else {
    Abandon(&pending);
  }
  owners_.at(pending.owner.number).request = 0;
  requests_.extract(request).mapped().done(std::move(answer));
}

// Gives back what the stage was granted so far, and what may be on its way.
void Client::Withdraw(Pending* pending) {
  const std::span<const LockItem> items = pending->stage();
  if (pending->place == Place::kAtLeader || pending->place == Place::kChecking) {
    SendFor(pending->owner, {.type = Type::kCancel});
    if (pending->request.policy != wire::LockPolicy::kAwaitOwners) {
      SendFor(pending->owner, {.type = Type::kRelease, .items = {items.begin(), items.end()}});
    }
  }
  queues_.Dequeue(pending->owner);
  for (const LockItem& item : items.first(pending->next - pending->begin)) {
    queues_.Release(pending->owner, item);
  }
  pending->place = Place::kUnsent;
  pending->next = pending->end = pending->begin;
  pending->sent_as = 0;
}

// Gives back the earlier stages as well.
void Client::Abandon(Pending* pending) {
  Withdraw(pending);
  std::vector<LockItem>& held = pending->request.items;
  held.resize(pending->begin);
  for (const LockItem& item : held) queues_.Release(pending->owner, item);
  if (held.empty() || !owners_.at(pending->owner.number).known) return;
  SendFor(pending->owner, {.type = Type::kRelease, .items = std::move(held)});
}

void Client::Displace(const std::function<bool(const Pending&)>& which) {
  for (auto& [id, pending] : requests_) {
    if (!which(pending)) continue;
    Withdraw(&pending);
    displaced_.insert(id);
  }
}

void Client::Cancel(const Owner& owner) {
  const uint64_t id = std::exchange(owners_.at(owner.number).request, 0);
  if (id == 0) return;
  Abandon(&requests_.at(id));
  requests_.erase(id);
  Serve();
}

void Client::HoldRange(const Owner& owner, const LockItem& range) {
  queues_.Hold(owner, range);
  if (delegated_.contains(wire::LockedTable(range.key))) return;
  ReturnSpansOf(wire::LockedTable(range.key));
  SendFor(owner, {.type = Type::kDeclare, .items = {range}});
  Serve();
}

void Client::Release(const Owner& owner, const std::vector<LockItem>& items) {
  OwnerState& state = owners_.at(owner.number);
  for (const LockItem& item : items) {
    queues_.Release(owner, item);
    std::erase(state.weak, std::pair(wire::LockedTable(item.key), item.kind));
  }
  if (state.known) SendFor(owner, {.type = Type::kRelease, .items = items});
  Serve();
}

void Client::Committing(const Owner& owner, uint64_t sequence) {
  OwnerState& state = owners_.at(owner.number);
  if (!state.known || !welcomed()) return;
  state.committing = sequence;
  SendFor(owner, {.type = Type::kCommitting, .request = sequence});
}

void Client::Close(const Owner& owner, Version committed, bool complete) {
  Cancel(owner);
  if (committed) {
    if (!complete) commits_.NoteUnknown(committed);
    undelegated_ = std::max(undelegated_, committed);
    queues_.VisitOwner(owner, [&](const Owner&, ByteView key, LockKind kind) {
      if (wire::IsRowLock(kind) && DelegationOf(key) != nullptr) {
        commits_.NoteCommit(key, kind, committed);
      }
      return true;
    });
  }
  queues_.ReleaseAll(owner);
  const auto state = owners_.extract(owner.number);
  if (state.mapped().known && connected()) {
    wire::LockMessage release{.type = Type::kReleaseAll,
                              .session = owner.session.number,
                              .owner = owner.number,
                              .request = state.mapped().committing};
    // The leader has released these with the verdict. The message only makes sure of that, and
    // leaves with the next frame.
    if (committed && state.mapped().announced_last) {
      outbox_.push_back(std::move(release));
    } else {
      Send(std::move(release));
    }
  }
  Serve();
}

// Displaced requests come first, so that they get back the rows which they had.
void Client::Serve() {
  for (;;) {
    while (!displaced_.empty()) Route(displaced_.extract(displaced_.begin()).value());
    const std::vector<Owner> served = queues_.Serve();
    if (served.empty()) return;
    for (const Owner& owner : served) {
      const uint64_t id = owners_.at(owner.number).request;
      ++requests_.at(id).next;
      Advance(id);
    }
  }
}

}  // namespace borealis::locks
