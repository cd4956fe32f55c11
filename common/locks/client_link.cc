// What a writer tells the leader about its locks, and does with the leader's messages.
#include <algorithm>

#include "common/base/mutant.h"
#include "common/locks/client.h"

namespace borealis::locks {

using Type = wire::LockMessageType;

std::optional<wire::LockFrame> Client::TakeFrame() {
  if (outbox_.empty()) return std::nullopt;
  return wire::LockFrame{incarnation_, epoch_, {}, {}, std::exchange(outbox_, {})};
}

bool Client::has_unsent_release() const {
  return std::ranges::any_of(outbox_, [](const wire::LockMessage& message) {
    return message.type == Type::kRelease || message.type == Type::kReleaseAll;
  });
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
  Declare([this](const Queues::Visitor& visit) {
    for (const auto& [number, state] : owners_) queues_.VisitOwner(state.owner, visit);
  });
}

// Marks stay until the next leader sends its own.
void Client::Disconnect() {
  state_ = State::kOffline;
  outbox_.clear();
  delegated_.clear();
  for (auto& [id, pending] : requests_) Withdraw(&pending);
}

// Decides the requests again, oldest first.
void Client::Reroute(const std::function<bool(const Pending&)>& which) {
  std::vector<uint64_t> ids;
  for (auto& [id, pending] : requests_) {
    if (!which(pending)) continue;
    Withdraw(&pending);
    ids.push_back(id);
  }
  for (const uint64_t id : ids) Route(id);
}

bool Client::OnFrame(const wire::LockFrame& frame) {
  if (frame.epoch != epoch_ || !connected()) return true;
  if (!frame.messages.empty() && frame.messages[0].type == Type::kRefuse) {
    Disconnect();
    return false;
  }
  heard_ = now_;
  leader_version_ = std::max(leader_version_, frame.version);
  bool welcomed = false;
  for (const wire::LockMessage& message : frame.messages) {
    welcomed |= message.type == Type::kWelcome;
    OnMessage(message);
  }
  if (state_ == State::kWelcome) served_ = now_;
  // The marks follow the welcome in its frame.
  if (welcomed) {
    Reroute([](const Pending& pending) { return pending.place == Place::kUnsent; });
    for (const auto& [id, list] : lists_) Send({.type = Type::kList, .request = id});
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
  if (type == Type::kWelcome) {
    OnWelcome();
  } else if (type == Type::kAnswer) {
    OnAnswer(message);
  } else if (type == Type::kDelegate) {
    delegated_[table] = {leader_version_, now_};
    Reroute([&](const Pending& pending) {
      const LockItem& item = pending.request.items[0];
      return wire::IsRowLock(item.kind) && wire::LockedTable(item.key) == table;
    });
  } else if (type == Type::kRecall) {
    Return(table);
  } else if (type == Type::kMark) {
    marked_.insert(table);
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
    OnSurvey(message.request);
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
      pending.request.policy != wire::LockPolicy::kAwaitOwners) {
    for (const LockItem& item : pending.request.items) queues_.Hold(pending.owner, item);
  }
  Finish(owner->second.request, {.outcome = message.outcome,
                                 .version = leader_version_,
                                 .items = message.items,
                                 .changed_by = message.incarnation,
                                 .changed_at = message.version,
                                 .cycle = message.sessions});
}

void Client::Return(TableId table) {
  if (delegated_.erase(table) == 0) return;
  const auto waits_here = [&](const Pending& pending) {
    return pending.place == Place::kHere &&
           wire::LockedTable(pending.request.items[0].key) == table;
  };
  for (auto& [id, pending] : requests_) {
    if (waits_here(pending)) Withdraw(&pending);
  }
  if (!MutantIs(Mutant::kReturnWithoutLocks)) {
    Declare([&](const auto& visit) { queues_.VisitRows(wire::TableLockKey(table), visit); }, table);
  }
  Send({.type = Type::kReturn, .table = table});
  Reroute([](const Pending& pending) { return pending.place == Place::kUnsent; });
}

// Long waits belong to the leader, which alone can see a deadlock.
void Client::ReturnTablesWaitedFor(Milliseconds wait) {
  std::set<TableId> tables;
  for (const auto& [id, pending] : requests_) {
    if (pending.place != Place::kHere || now_ - pending.since < wait) continue;
    tables.insert(wire::LockedTable(pending.request.items[0].key));
  }
  for (const TableId table : tables) Return(table);
}

void Client::OnSurvey(uint64_t survey) {
  ReturnTablesWaitedFor(Milliseconds(0));
  Declare([this](const auto& visit) { queues_.VisitTableLocks(visit); });
  Send({.type = Type::kSurveyed, .request = survey});
}

uint64_t Client::List(Listed done) {
  const uint64_t id = ++counter_;
  lists_[id].done = std::move(done);
  if (state_ == State::kWelcome) Send({.type = Type::kList, .request = id});
  return id;
}

void Client::Tick(Milliseconds elapsed) {
  constexpr Milliseconds kPingInterval{200};
  constexpr Milliseconds kLocalWaitMax{100};
  constexpr Milliseconds kDelegationIdleMax{60'000};
  now_ += elapsed;
  if (!MutantIs(Mutant::kLocalWaitsHidden)) ReturnTablesWaitedFor(kLocalWaitMax);
  if (now_ - pinged_ < kPingInterval) return;
  pinged_ = now_;
  Send({.type = Type::kPing});
  std::vector<TableId> idle;
  for (const auto& [table, delegation] : delegated_) {
    if (now_ - delegation.used > kDelegationIdleMax) idle.push_back(table);
  }
  for (const TableId table : idle) Return(table);
}

}  // namespace borealis::locks
