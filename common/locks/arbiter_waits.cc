// Who waits for whom: deadlock checks, and the list behind pg_locks.
#include <algorithm>
#include <tuple>
#include <utility>

#include "common/locks/arbiter.h"
#include "common/locks/deadlocks.h"

namespace borealis::locks {

using Type = wire::LockMessageType;

std::vector<Session> Arbiter::BlockersOf(const Session& session, bool holders_only) const {
  std::vector<Session> sessions = log_->AdvisoryBlockers(session);
  for (auto it = requests_.lower_bound({session, 0});
       it != requests_.end() && it->first.session == session; ++it) {
    for (const Queues::Blocker& blocker : queues_.BlockersOf(it->first)) {
      if (blocker.holds || !holders_only) sessions.push_back(blocker.owner.session);
    }
  }
  return sessions;
}

void Arbiter::CheckDeadlocks() {
  std::vector<std::tuple<Milliseconds, uint64_t, Owner>> due;
  for (const auto& [owner, request] : requests_) {
    if (request.queued && request.check_at <= now_) {
      due.emplace_back(request.check_at, request.arrival, owner);
    }
  }
  std::ranges::sort(due);
  for (const auto& [check_at, arrival, owner] : due) {
    const auto request = requests_.find(owner);
    if (request == requests_.end() || request->second.check_at != check_at) continue;
    CheckDeadlock(owner);
    Serve();
  }
}

bool Arbiter::HasUncheckedWait(const Session& session) const {
  const auto it = requests_.lower_bound({session, 0});
  return it != requests_.end() && it->first.session == session && !it->second.checked;
}

// As in PostgreSQL, the victim is the first waiter whose deadlock_timeout ends while it is on a
// cycle. Checks are repeated because an advisory lock may close a cycle and has no check here.
void Arbiter::CheckDeadlock(const Owner& owner) {
  Request& request = requests_.at(owner);
  const bool repeated = std::exchange(request.checked, true);
  request.check_at = now_ + kSilenceMax;
  const auto cycle_by = [&](bool holders_only) {
    return FindCycle(owner.session,
                     [&](const Session& session) { return BlockersOf(session, holders_only); });
  };
  const std::vector<Session> any = cycle_by(false);
  if (any.empty()) return;
  const std::vector<Session> cycle = cycle_by(true);
  if (repeated && std::ranges::any_of(cycle.empty() ? any : cycle, [&](const Session& session) {
        return HasUncheckedWait(session);
      })) {
    return;
  }
  if (!cycle.empty()) return FailDeadlock(owner, cycle);
  ReorderQueues(any);
  request.check_at = now_;  // there may be another cycle
}

// Two holders of a table that each ask for a mode which the other excludes need no timeout.
bool Arbiter::FailsMutualUpgrade(const Owner& owner) {
  const Bytes& key = requests_.at(owner).message.items[0].key;
  for (const Queues::Blocker& blocker : queues_.BlockersOf(owner)) {
    const auto other = requests_.find(blocker.owner);
    if (!blocker.holds || other == requests_.end() || other->second.message.items[0].key != key) {
      continue;
    }
    const std::vector<Session> holders = BlockersOf(blocker.owner.session, true);
    if (std::ranges::find(holders, owner.session) == holders.end()) continue;
    FailDeadlock(owner, {owner.session, blocker.owner.session});
    return true;
  }
  return false;
}

void Arbiter::FailDeadlock(const Owner& owner, const std::vector<Session>& cycle) {
  const Request& request = requests_.at(owner);
  wire::LockMessage answer{.outcome = wire::LockOutcome::kDeadlock};
  answer.items = {request.message.items[request.next]};
  for (const Session& session : cycle) answer.sessions.push_back(session.number);
  ++deadlocks_;
  Answer(owner, std::move(answer));
}

// The cycle exists only because of the order in a queue, so a waiter is moved ahead: as in
// PostgreSQL, the last one on the cycle that only a waiter blocks.
void Arbiter::ReorderQueues(const std::vector<Session>& cycle) {
  for (size_t i = cycle.size(); i-- > 0;) {
    const auto it = requests_.lower_bound({cycle[i], 0});
    if (it == requests_.end() || it->first.session != cycle[i]) continue;
    const std::vector<Session> holders = BlockersOf(cycle[i], true);
    if (std::ranges::find(holders, cycle[(i + 1) % cycle.size()]) != holders.end()) continue;
    if (it->second.queued) return queues_.MoveToFront(it->first);
  }
}

void Arbiter::StartSurvey(Incarnation asker, const wire::LockMessage& request) {
  Survey& survey = surveys_[++counter_];
  survey.asker = asker;
  survey.request = request.request;
  survey.lists = request.policy != wire::LockPolicy::kCheck;
  for (const auto& [id, writer] : writers_) {
    if (id == asker && !survey.lists) continue;
    survey.missing.insert(id);
    Send(id, {.type = Type::kSurvey, .policy = request.policy, .request = counter_});
  }
}

void Arbiter::SendEntries(const Survey& survey) {
  const auto entry_of = [&](const Owner& owner, LockItem item) {
    return wire::LockMessage{.type = Type::kEntry,
                             .session = owner.session.number,
                             .owner = owner.number,
                             .request = survey.request,
                             .incarnation = owner.session.incarnation,
                             .items = {std::move(item)}};
  };
  queues_.VisitTableLocks([&](const Owner& owner, ByteView key, LockKind kind) {
    Send(survey.asker, entry_of(owner, {Bytes(key), kind}));
    return true;
  });
  for (const auto& [owner, request] : requests_) {
    wire::LockMessage entry = entry_of(owner, request.message.items[request.next]);
    entry.outcome = wire::LockOutcome::kBusy;
    entry.milliseconds = static_cast<uint32_t>((now_ - request.since).count());
    for (const Queues::Blocker& blocker : queues_.BlockersOf(owner)) {
      entry.sessions.push_back(blocker.owner.session.number);
    }
    Send(survey.asker, std::move(entry));
  }
  for (wire::LockMessage& entry : log_->AdvisoryLocks()) {
    entry.request = survey.request;
    Send(survey.asker, std::move(entry));
  }
}

void Arbiter::FinishSurveys() {
  while (!surveys_.empty() && surveys_.begin()->second.missing.empty()) {
    const Survey survey = std::move(surveys_.extract(surveys_.begin()).mapped());
    if (survey.lists) SendEntries(survey);
    Send(survey.asker, {.type = Type::kAnswer, .request = survey.request});
  }
}

}  // namespace borealis::locks
