// The way of a lock request through a writer: granted here, or sent to the leader.
#include "common/locks/client.h"

#include <algorithm>

#include "common/base/check.h"
#include "common/base/checksum.h"
#include "common/base/mutant.h"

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
}

void Client::Route(uint64_t id) {
  Pending& pending = requests_.at(id);
  const LockRequest& request = pending.request;
  const LockItem& first = request.items[0];
  const TableId table = wire::LockedTable(first.key);
  if (request.policy == wire::LockPolicy::kCheck) {
    if (state_ != State::kWelcome) return;
    pending.place = Place::kChecking;
    return AskLeader(&pending, request.policy);
  }
  if (request.policy != wire::LockPolicy::kAwaitOwners) {
    const std::optional<Version> version = TryWeakLock(pending.owner, table, first.kind);
    if (version) return Finish(id, {.version = *version});
  }
  if (const auto delegation = delegated_.find(table);
      delegation != delegated_.end() && wire::IsRowLock(first.kind)) {
    delegation->second.used = now_;
    pending.place = Place::kHere;
    return Advance(id);
  }
  if (state_ != State::kWelcome) return;
  pending.place = Place::kAtLeader;
  AskLeader(&pending, request.policy);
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
           .items = request.items});
}

void Client::Advance(uint64_t id) {
  Pending& pending = requests_.at(id);
  const LockRequest& request = pending.request;
  for (; pending.next < request.items.size(); ++pending.next) {
    const LockItem& item = request.items[pending.next];
    if (request.policy == wire::LockPolicy::kSkip && request.snapshot &&
        LastCommit(item) > request.snapshot) {
      return Finish(id, {.outcome = wire::LockOutcome::kChanged});
    }
    if (queues_.TryLock(pending.owner, item)) continue;
    if (request.policy == wire::LockPolicy::kWait) return queues_.Enqueue(pending.owner, item);
    return Finish(id, {.outcome = wire::LockOutcome::kBusy});
  }
  FinishHere(id);
}

void Client::FinishHere(uint64_t id) {
  Pending& pending = requests_.at(id);
  const LockRequest& request = pending.request;
  LockAnswer answer;
  const TableId table = wire::LockedTable(request.items[0].key);
  answer.version = std::max(delegated_.at(table).since, forgotten_);
  // Only the certifier knows what was committed before the delegation, or is forgotten here.
  if (request.snapshot && request.snapshot < answer.version &&
      !MutantIs(Mutant::kDelegateTrustsOldSnapshot)) {
    pending.place = Place::kChecking;
    return AskLeader(&pending, wire::LockPolicy::kCheck);
  }
  for (const LockItem& item : request.items) {
    const Version last = LastCommit(item);
    answer.version = std::max(answer.version, last);
    if (!request.snapshot || last <= request.snapshot || !answer.items.empty()) continue;
    answer.items = {item};
    answer.changed_by = incarnation_;
    answer.changed_at = last;
  }
  Finish(id, std::move(answer));
}

void Client::Finish(uint64_t id, LockAnswer answer) {
  Pending pending = std::move(requests_.extract(id).mapped());
  owners_.at(pending.owner.number).request = 0;
  if (answer.outcome != wire::LockOutcome::kGranted) Withdraw(&pending);
  pending.done(std::move(answer));
}

// Gives back what the request was granted so far, and what may be on its way.
void Client::Withdraw(Pending* pending) {
  const std::vector<LockItem>& items = pending->request.items;
  if (pending->place == Place::kAtLeader || pending->place == Place::kChecking) {
    SendFor(pending->owner, {.type = Type::kCancel});
    if (pending->request.policy != wire::LockPolicy::kAwaitOwners) {
      SendFor(pending->owner, {.type = Type::kRelease, .items = items});
    }
  }
  queues_.Dequeue(pending->owner);
  for (size_t i = 0; i < pending->next; ++i) queues_.Release(pending->owner, items[i]);
  pending->place = Place::kUnsent;
  pending->next = 0;
  pending->sent_as = 0;
}

void Client::Cancel(const Owner& owner) {
  const uint64_t id = std::exchange(owners_.at(owner.number).request, 0);
  if (id == 0) return;
  Withdraw(&requests_.at(id));
  requests_.erase(id);
  Serve();
}

void Client::HoldRange(const Owner& owner, const LockItem& range) {
  queues_.Hold(owner, range);
  if (delegated_.contains(wire::LockedTable(range.key))) return;
  SendFor(owner, {.type = Type::kDeclare, .items = {range}});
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
    if (!complete) forgotten_ = std::max(forgotten_, committed);
    undelegated_ = std::max(undelegated_, committed);
    queues_.VisitOwner(owner, [&](const Owner&, ByteView key, LockKind kind) {
      if (wire::IsRowLock(kind) && delegated_.contains(wire::LockedTable(key))) {
        NoteCommit(key, kind, committed);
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

void Client::Serve() {
  for (const Owner& owner : queues_.Serve()) {
    const uint64_t id = owners_.at(owner.number).request;
    ++requests_.at(id).next;
    Advance(id);
  }
}

void Client::NoteCommit(ByteView key, LockKind kind, Version committed) {
  constexpr size_t kNotesMax = 1 << 15;  // about 3 MiB
  const uint64_t hash = Hash64(key);
  Version& newest = commits_[hash][static_cast<size_t>(kind) - 1];
  newest = std::max(newest, committed);
  noted_.emplace_back(committed, hash);
  if (noted_.size() <= kNotesMax) return;
  const auto [version, oldest] = noted_.front();
  noted_.pop_front();
  const auto found = commits_.find(oldest);
  if (found == commits_.end() || std::ranges::max(found->second) > version) return;
  commits_.erase(found);
  forgotten_ = std::max(forgotten_, version);
}

Version Client::LastCommit(const LockItem& item) const {
  Version last;
  const auto found = commits_.find(Hash64(item.key));
  if (found == commits_.end()) return last;
  for (size_t i = 0; i < found->second.size(); ++i) {
    if ((wire::ConflictingKinds(item.kind) >> i & 1) != 0) last = std::max(last, found->second[i]);
  }
  return last;
}

}  // namespace borealis::locks
