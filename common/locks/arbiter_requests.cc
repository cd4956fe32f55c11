// The way of a lock request through the arbiter: parked, queued, answered.
#include <algorithm>
#include <utility>

#include "common/base/mutant.h"
#include "common/locks/arbiter.h"
#include "common/wire/keys.h"

namespace borealis::locks {

using Type = wire::LockMessageType;

void Arbiter::Acquire(const Owner& owner, const wire::LockMessage& message) {
  Cancel(owner);
  const Incarnation from = owner.session.incarnation;
  if (message.policy == wire::LockPolicy::kCheck) {
    requests_.emplace(owner, Request{.message = message});
    return Answer(owner, Grant(message));
  }
  const bool rows = wire::IsRowLock(message.items[0].kind);
  if (rows) {
    // The request has crossed a delegation. The writer decides it again when that arrives.
    const auto is_own = [&](const LockItem& item) { return GrantorOf(item.key) == from; };
    if (std::ranges::any_of(message.items, is_own)) return KeepLoansFor(message);
    NoteAsker(from, message.items);
  }
  requests_.emplace(owner, Request{.message = message, .since = now_, .arrival = ++counter_});
  ParkOrAdvance(owner);
  if (!rows) return;
  for (const LockItem& item : message.items) {
    auto& [id, table] = *tables_.find(wire::LockedTable(item.key));
    if (now_ >= table.delegable_at && !table.delegate && table.spans.empty()) Delegate(id, &table);
  }
}

// The keys that one statement has in an index tend to be neighbors, so they count as one sample.
void Arbiter::NoteAsker(Incarnation writer, const std::vector<LockItem>& rows) {
  constexpr int kSamplesOfRequestMax = 8;
  ByteView index;
  int samples = 0;
  for (const LockItem& row : rows) {
    if (index == wire::IndexPrefixOf(row.key)) continue;
    index = wire::IndexPrefixOf(row.key);
    Table& table = tables_[wire::LockedTable(row.key)];
    if (table.last_asker && table.last_asker != writer) table.delegable_at = now_ + kSilenceMax;
    table.last_asker = writer;
    table.asked_at = now_;
    if (rows.size() >= kBulkLocks && samples == 0) RecallSpans(wire::LockedTable(row.key), &table);
    if (++samples <= kSamplesOfRequestMax && sampling_ &&
        FindSpan(table.spans, row.key) == table.spans.end()) {
      table.finder.Note(row.key, writer, now_);
    }
  }
}

bool Arbiter::NeedsWriters(Incarnation asker, const LockItem& item) {
  const TableId id = wire::LockedTable(item.key);
  Table* const table = &tables_[id];
  if (wire::IsRowLock(item.kind)) {
    if (!std::exchange(table->rows_in_use, true)) Broadcast(Type::kRowsInUse, id);
    if (table->delegate && !std::exchange(table->recalled, true)) {
      Send(table->delegate, {.type = Type::kRecall, .table = id});
    }
    return table->delegate ? !MutantIs(Mutant::kRecallNotAwaited) : NeedsLoan(asker, item, table);
  }
  // Until the arbiter opens, Welcome() sends the marks.
  if (wire::IsStrongLock(item.kind) && !std::exchange(table->marked, true) && open_) {
    for (const auto& [writer, state] : writers_) table->unreported.insert(writer);
    Broadcast(Type::kMark, id);
  }
  return !table->unreported.empty() && !MutantIs(Mutant::kWeakLocksNotAwaited);
}

// Asks for all that the request needs at once, and parks it at the first table that is not ready.
void Arbiter::ParkOrAdvance(const Owner& owner) {
  Request& request = requests_.at(owner);
  const LockItem* missing = nullptr;
  for (const LockItem& item : request.message.items) {
    if (NeedsWriters(owner.session.incarnation, item) && missing == nullptr) missing = &item;
  }
  if (missing == nullptr) return Advance(owner);
  request.parked_at = wire::LockedTable(missing->key);
  tables_.at(request.parked_at).parked.push_back(owner);
}

void Arbiter::Unpark(Table* table) {
  for (const Owner& owner : std::exchange(table->parked, {})) ParkOrAdvance(owner);
}

void Arbiter::Advance(const Owner& owner) {
  Request& request = requests_.at(owner);
  const wire::LockMessage& message = request.message;
  const bool awaits = message.policy == wire::LockPolicy::kAwaitOwners;
  for (; request.next < message.items.size(); ++request.next) {
    const LockItem& item = message.items[request.next];
    if (message.policy == wire::LockPolicy::kSkip && message.version &&
        !queues_.HasConflict(owner.session, item.key, item.kind) &&
        log_->ChangedBy(item, message.version)) {
      wire::LockMessage answer = Refusal(owner, item);
      answer.outcome = wire::LockOutcome::kChanged;
      return Answer(owner, std::move(answer));
    }
    if (awaits) {
      queues_.AwaitHolders(owner, item);
    } else if (queues_.TryLock(owner, item)) {
      continue;
    } else if (message.policy == wire::LockPolicy::kWait) {
      queues_.Enqueue(owner, item);
    } else {
      return Answer(owner, Refusal(owner, item));
    }
    request.queued = true;
    if (!wire::IsRowLock(item.kind) && !awaits && FailsMutualUpgrade(owner)) return;
    request.checked = false;
    request.check_at = now_ + Milliseconds(message.milliseconds);
    return;
  }
  Answer(owner, Grant(message));
}

// Earlier holders released their locks after their verdicts, so the certifier knows their commits.
wire::LockMessage Arbiter::Grant(const wire::LockMessage& request) {
  wire::LockMessage answer;
  if (!request.version || !wire::IsRowLock(request.items[0].kind)) return answer;
  for (const LockItem& item : request.items) {
    const std::optional<LogView::Change> winner = log_->ChangedBy(item, request.version);
    if (!winner) continue;
    answer.incarnation = winner->writer;
    answer.version = winner->version;
    answer.items = {item};
    break;
  }
  return answer;
}

// Names the locked keys that follow as well, so that SKIP LOCKED need not ask for each of them.
wire::LockMessage Arbiter::Refusal(const Owner& owner, const LockItem& item) const {
  constexpr int kHintsMax = 64;
  wire::LockMessage answer{.outcome = wire::LockOutcome::kBusy};
  if (!wire::IsRowLock(item.kind)) return answer;
  int visited = 0;
  queues_.VisitRows(item.key, [&](const Owner& holder, ByteView key, LockKind kind) {
    if (holder.session != owner.session) answer.items.push_back({Bytes(key), kind});
    return ++visited < kHintsMax;
  });
  return answer;
}

void Arbiter::Answer(const Owner& owner, wire::LockMessage answer) {
  answer.type = Type::kAnswer;
  answer.owner = owner.number;
  answer.request = requests_.at(owner).message.request;
  Send(owner.session.incarnation, std::move(answer));
  queues_.Dequeue(owner);
  requests_.erase(owner);
}

void Arbiter::Cancel(const Owner& owner) {
  const auto request = requests_.extract(owner);
  if (request.empty()) return;
  queues_.Dequeue(owner);
  const auto table = tables_.find(request.mapped().parked_at);
  if (table != tables_.end()) std::erase(table->second.parked, owner);
}

void Arbiter::Serve() {
  for (std::vector<Owner> served; !(served = queues_.Serve()).empty();) {
    for (const Owner& owner : served) {
      ++requests_.at(owner).next;
      Advance(owner);
    }
  }
  FinishSurveys();
}

// The writer has a copy of all its locks, so the arbiter only has to forget them. It decides the
// requests that are dropped here again.
void Arbiter::Delegate(TableId id, Table* table) {
  table->delegable_at = now_ + kShortWait;
  const Incarnation writer = table->last_asker;
  bool alone = true;
  queues_.VisitRows(wire::TableLockKey(id), [&](const Owner& holder, ByteView, LockKind) {
    alone = holder.session.incarnation == writer;
    return alone;
  });
  std::vector<Owner> dropped;
  for (const auto& [owner, request] : requests_) {
    if (!HasRowOf(request.message.items, id)) continue;
    alone = alone && owner.session.incarnation == writer && now_ - request.since < kShortWait;
    dropped.push_back(owner);
  }
  if (!alone) return;
  for (const Owner& owner : dropped) Cancel(owner);
  queues_.DropRows(id);
  table->delegate = writer;
  table->finder = {};
  Send(writer, {.type = Type::kDelegate, .table = id});
}

}  // namespace borealis::locks
