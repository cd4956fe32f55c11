// What a writer tells the leader about its locks, and does with the leader's messages.
#include <algorithm>

#include "common/base/mutant.h"
#include "common/locks/client.h"

namespace borealis::locks {

using Type = wire::LockMessageType;

std::optional<wire::LockFrame> Client::TakeFrame() {
  output_due_ = release_due_ = false;
  if (outbox_.empty()) return std::nullopt;
  return wire::LockFrame{incarnation_, epoch_, {}, {}, std::exchange(outbox_, {})};
}

void Client::EnterWeakLocks() {
  for (auto& [number, state] : owners_) {
    for (const auto& [table, kind] : std::exchange(state.weak, {})) {
      queues_.Hold(state.owner, {wire::TableLockKey(table), kind});
    }
  }
}

void Client::Declare(const std::function<void(const Queues::Visitor&)>& visit, TableId returned) {
  std::map<Owner, std::vector<LockItem>> held;
  visit([&](const Owner& owner, ByteView key, LockKind kind) {
    held[owner].push_back({Bytes(key), kind});
    return true;
  });
  for (auto& [owner, items] : held) {
    SendFor(owner, {.type = Type::kDeclare, .table = returned, .items = std::move(items)});
  }
}

void Client::Connect() {
  Disconnect();
  state_ = State::kDeclared;
  ++epoch_;
  heard_ = now_;
  Send({.type = Type::kHello});
  EnterWeakLocks();
  Declare([this](const Queues::Visitor& visit) {
    for (const auto& [number, state] : owners_) queues_.VisitOwner(state.owner, visit);
  });
}

// Marks stay until the next leader sends its own.
void Client::Disconnect() {
  state_ = State::kOffline;
  outbox_.clear();
  release_due_ = false;
  delegated_.clear();
  spans_.clear();
  lent_.clear();
  for (auto& [id, pending] : requests_) Withdraw(&pending);
}

bool Client::OnFrame(const wire::LockFrame& frame) {
  if (frame.epoch != epoch_ || !connected()) return true;
  if (!frame.messages.empty() && frame.messages[0].type == Type::kRefuse) {
    Disconnect();
    return false;
  }
  heard_ = now_;
  leader_version_ = std::max(leader_version_, frame.version);
  bool has_welcome = false;
  for (const wire::LockMessage& message : frame.messages) {
    has_welcome |= message.type == Type::kWelcome;
    // A leader has applied all earlier commits before it serves locks. If disks have lost some, the
    // version heard before may never come back, and every statement would wait for it. A deposed
    // leader's lower version is as harmless as its grants, which certification checks.
    if (message.type == Type::kWelcome) leader_version_ = frame.version;
    OnMessage(message);
    Serve();
  }
  if (state_ == State::kWelcome) served_ = now_;
  // The marks follow the welcome in its frame.
  if (has_welcome) {
    Displace([](const Pending& pending) { return pending.place == Place::kUnsent; });
    Serve();
    for (const auto& [id, list] : lists_) {
      Send({.type = Type::kList, .policy = list.policy, .request = id});
    }
  }
  return true;
}

void Client::OnWelcome() {
  state_ = State::kWelcome;
  knows_marks_ = true;
  unmarked_version_ = leader_version_;
  marked_.clear();
  rows_in_use_.clear();
}

void Client::OnMessage(const wire::LockMessage& message) {
  const TableId table = message.table;
  const Type type = message.type;
  if (type == Type::kWelcome || type == Type::kPong) level_ = message.request;
  if (type == Type::kWelcome) {
    OnWelcome();
  } else if (type == Type::kAnswer) {
    OnAnswer(message);
  } else if (type == Type::kDelegate) {
    delegated_[table] = NewDelegation();
    DisplaceMisplaced();
  } else if (type >= Type::kDelegateSpan) {
    OnSpanMessage(message);
  } else if (type == Type::kRecall) {
    Return(table);
  } else if (type == Type::kMark) {
    marked_.insert(table);
    EnterWeakLocks();
    Declare([&](const auto& visit) { queues_.VisitKey(wire::TableLockKey(table), visit); });
    Send({.type = Type::kReported, .table = table});
  } else if (type == Type::kUnmark) {
    marked_.erase(table);
    unmarked_version_ = leader_version_;
  } else if (type == Type::kRowsInUse) {
    rows_in_use_.insert(table);
  } else if (type == Type::kRowsUnused) {
    rows_in_use_.erase(table);
  } else if (type == Type::kLost && owners_.contains(message.owner)) {
    owners_.at(message.owner).lost = true;
  } else if (type == Type::kSurvey) {
    OnSurvey(message);
  } else if ((type == Type::kEntry || type == Type::kAdvisoryEntry) &&
             lists_.contains(message.request) && message.items.size() == 1) {
    lists_.at(message.request).entries.push_back(message);
  }
}

void Client::OnAnswer(const wire::LockMessage& message) {
  if (auto list = lists_.extract(message.request); !list.empty()) {
    return list.mapped().done(std::move(list.mapped().entries));
  }
  const auto owner = owners_.find(message.owner);
  if (owner == owners_.end() || owner->second.request == 0) return;
  const Pending& pending = requests_.at(owner->second.request);
  if (pending.sent_as != message.request) return;
  if (message.outcome == wire::LockOutcome::kGranted &&
      pending.request.policy != wire::LockPolicy::kAwaitOwners &&
      pending.request.policy != wire::LockPolicy::kCheck) {
    for (const LockItem& item : pending.stage()) queues_.Hold(pending.owner, item);
  }
  FinishStage(owner->second.request, {.outcome = message.outcome,
                                      .version = leader_version_,
                                      .items = message.items,
                                      .changed_by = message.incarnation,
                                      .changed_at = message.version,
                                      .cycle = message.sessions});
}

void Client::Return(TableId table) {
  if (delegated_.erase(table) == 0) return;
  DisplaceMisplaced();
  if (!MutantIs(Mutant::kReturnWithoutLocks)) {
    Declare([&](const auto& visit) { queues_.VisitRows(wire::TableLockKey(table), visit); }, table);
  }
  Send({.type = Type::kReturn, .table = table});
}

// Long waits belong to the leader, which alone can see a deadlock.
void Client::PassWaitsToLeader(Milliseconds wait) {
  // By then the leader takes the wait for a long one, and keeps the key until it ends.
  constexpr Milliseconds kLoanForWait{250};
  std::vector<LockItem> awaited;
  for (const auto& [id, pending] : requests_) {
    if (pending.place != Place::kHere || now_ - pending.since < wait) continue;
    awaited.push_back(pending.request.items[pending.next]);
  }
  if (awaited.empty()) return;
  for (const LockItem& item : awaited) Return(wire::LockedTable(item.key));
  Lend(awaited, kLoanForWait);
  Serve();
}

void Client::OnSurvey(const wire::LockMessage& survey) {
  if (survey.policy == wire::LockPolicy::kCheck) {
    unmarked_version_ = leader_version_;
  } else {
    PassWaitsToLeader(Milliseconds(0));
    EnterWeakLocks();
    Declare([this](const auto& visit) { queues_.VisitTableLocks(visit); });
  }
  Send({.type = Type::kSurveyed, .request = survey.request});
}

uint64_t Client::StartList(Listed done, wire::LockPolicy policy) {
  const uint64_t id = ++counter_;
  lists_[id] = {std::move(done), {}, policy};
  if (welcomed()) Send({.type = Type::kList, .policy = policy, .request = id});
  return id;
}

uint64_t Client::List(Listed done) {
  return StartList(std::move(done), wire::LockPolicy::kWait);
}

uint64_t Client::AwaitWriters(Listed done) {
  return StartList(std::move(done), wire::LockPolicy::kCheck);
}

void Client::Tick(Milliseconds elapsed) {
  constexpr Milliseconds kPingInterval{200};
  constexpr Milliseconds kDelegationIdleMax{60'000};
  now_ += elapsed;
  if (!outbox_.empty()) RequestOutput();
  if (!MutantIs(Mutant::kLocalWaitsHidden)) PassWaitsToLeader(kLocalWaitMax);
  if (now_ - pinged_ < kPingInterval) return;
  pinged_ = now_;
  Send({.type = Type::kPing});
  std::vector<TableId> idle;
  for (const auto& [table, delegation] : delegated_) {
    if (now_ - delegation.used > kDelegationIdleMax) idle.push_back(table);
  }
  for (const TableId table : idle) Return(table);
  ReturnOldSpans();
  Serve();
}

}  // namespace borealis::locks
