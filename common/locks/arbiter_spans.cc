// Delegates spans of keys to writers, and borrows single keys back for the requests of others.
//
// At most one side grants a key, because each side stops before it sends the message that lets the
// other start, and the link keeps messages in order. The holders travel with the key: a writer
// declares its own first, and the arbiter gives a key away only if all its holders are that
// writer's, which has a copy of their locks. A key that a request here names stays here, so a
// request that has left the parked state never needs another loan.
#include <algorithm>
#include <utility>

#include "common/base/mutant.h"
#include "common/locks/arbiter.h"
#include "common/locks/ranges.h"
#include "common/wire/level.h"

namespace borealis::locks {
namespace {

constexpr size_t kSpansOfTableMax = 4096;
constexpr size_t kSamplesOfAllTablesMax = 1 << 18;
// A key that others ask for more often than this stays at the arbiter.
constexpr Milliseconds kLoanMin{50};

}  // namespace

using Type = wire::LockMessageType;

Incarnation Arbiter::GrantorOf(ByteView key) const {
  const auto found = tables_.find(wire::LockedTable(key));
  if (found == tables_.end()) return {};
  const Table& table = found->second;
  const auto span = FindSpan(table.spans, key);
  if (span == table.spans.end()) return table.delegate;
  return table.loans.contains(key) ? Incarnation() : span->second.writer;
}

bool Arbiter::NeedsLoan(Incarnation asker, const LockItem& item, Table* table) {
  const TableId id = wire::LockedTable(item.key);
  // A range lock stops only the requests that reach the arbiter.
  if (IsRangeKey(item.key)) RecallSpans(id, table);
  const auto span = FindSpan(table->spans, item.key);
  if (span == table->spans.end()) return false;
  const Incarnation writer = span->second.writer;
  const auto [loan, fresh] = table->loans.try_emplace(item.key);
  if (asker != writer) loan->second.until = std::max(loan->second.until, now_ + kLoanMin);
  if (fresh) {
    std::vector<wire::LockMessage>& outbox = writers_.at(writer).outbox;
    if (outbox.empty() || outbox.back().type != Type::kBorrow || outbox.back().table != id) {
      outbox.push_back({.type = Type::kBorrow, .table = id});
    }
    outbox.back().items.push_back(item);
  }
  return !loan->second.granted && !MutantIs(Mutant::kLoanNotAwaited);
}

Spans<DelegatedSpan>::iterator Arbiter::EndSpan(Table* table, Spans<DelegatedSpan>::iterator span) {
  auto& loans = table->loans;
  loans.erase(loans.lower_bound(span->first), loans.lower_bound(span->second.end));
  return table->spans.erase(span);
}

void Arbiter::OnSpanMessage(Incarnation from, const wire::LockMessage& message, Table* table) {
  for (const LockItem& item : message.items) {
    const auto span = FindSpan(table->spans, item.key);
    if (span == table->spans.end() || span->second.writer != from) continue;
    if (message.type == Type::kLend) {
      table->loans[item.key] = {true,
                                now_ + std::max(kLoanMin, Milliseconds(message.milliseconds))};
      continue;
    }
    EndSpan(table, span);
    table->asked_at = now_;
    table->delegable_at = now_ + kSilenceMax;
    if (message.outcome == wire::LockOutcome::kBusy) table->finder.BackOff(now_);
  }
  Unpark(table);
}

void Arbiter::RecallSpans(TableId id, Table* table) {
  std::set<Incarnation> writers;
  for (auto& [start, span] : table->spans) {
    if (!std::exchange(span.recalled, true)) writers.insert(span.writer);
  }
  for (const Incarnation writer : writers) Send(writer, {.type = Type::kRecallSpans, .table = id});
}

// The writer will send the request again. Its lent keys stay until then, or on a slow link it could
// cross the end of another loan each time.
void Arbiter::KeepLoansFor(const wire::LockMessage& dropped) {
  for (const LockItem& item : dropped.items) {
    auto& loans = tables_[wire::LockedTable(item.key)].loans;
    if (const auto loan = loans.find(item.key); loan != loans.end())
      loan->second.until = now_ + kSilenceMax;
  }
}

// A survey has brought all waits here, and they stay until it has listed them.
void Arbiter::TickSpans() {
  if (!surveys_.empty()) return;
  const std::set<TableId> bulk = queues_.TablesOfOwnersWith(kBulkLocks);
  size_t samples = 0;
  for (auto& [id, table] : tables_) {
    if (table.delegate || (table.spans.empty() && table.finder.samples() == 0)) continue;
    samples += table.finder.samples();
    if (bulk.contains(id) || HasRangeLock(id)) {
      RecallSpans(id, &table);
      continue;
    }
    if (!table.loans.empty()) EndLoans(id, &table);
    DelegateSpans(id, &table);
  }
  sampling_ = log_->level() >= wire::kLevel3 && samples < kSamplesOfAllTablesMax;
}

bool Arbiter::HasRangeLock(TableId id) const {
  bool found = false;
  queues_.VisitRows(RangePrefix(wire::TableLockKey(id)), [&found](auto&&...) {
    found = true;
    return false;
  });
  return found;
}

void Arbiter::DelegateSpans(TableId id, Table* table) {
  const Spans<DelegatedSpan> found = table->finder.Find(table->spans, span_evidence_, now_);
  if (found.empty()) return;
  std::set<ByteView> in_use;
  queues_.VisitRows(wire::TableLockKey(id), [&in_use](const Owner&, ByteView key, LockKind) {
    if (!MutantIs(Mutant::kSpanIncludesLockedKeys)) in_use.insert(key);
    return true;
  });
  for (const auto& [owner, request] : requests_) {
    for (const LockItem& item : request.message.items) {
      if (wire::LockedTable(item.key) == id) in_use.insert(item.key);
    }
  }
  for (const auto& [start, span] : found) {
    if (table->spans.size() == kSpansOfTableMax || !writers_.contains(span.writer)) continue;
    wire::LockMessage message{.type = Type::kDelegateSpan, .table = id};
    message.items = {{start}, {span.end}};
    for (auto key = in_use.lower_bound(start); key != in_use.end() && *key < span.end; ++key) {
      table->loans.emplace(*key, Loan{true, now_});
      message.items.push_back({Bytes(*key)});
    }
    table->spans.emplace(start, span);
    Send(span.writer, std::move(message));
  }
}

// A row that its own writer keeps busy would never be free, so that writer's short waits for it are
// dropped here. The writer decides them again.
void Arbiter::EndLoans(TableId id, Table* table) {
  std::multimap<ByteView, Owner> askers;  // the views point into the loans
  for (const auto& [owner, request] : requests_) {
    for (const LockItem& item : request.message.items) {
      const auto loan = table->loans.find(item.key);
      if (loan != table->loans.end()) askers.emplace(loan->first, owner);
    }
  }
  std::map<Incarnation, std::vector<LockItem>> ended;
  for (const auto& [key, loan] : table->loans) {
    if (!loan.granted || loan.until > now_) continue;
    const DelegatedSpan& span = FindSpan(table->spans, key)->second;
    const auto [first, last] = askers.equal_range(key);
    bool ends = !span.recalled && std::all_of(first, last, [&](const auto& asker) {
      const Request& request = requests_.at(asker.second);
      return asker.second.session.incarnation == span.writer && request.message.items.size() == 1 &&
             now_ - request.since < kShortWait;
    });
    queues_.VisitKey(key, [&](const Owner& holder, ByteView, LockKind) {
      ends &= holder.session.incarnation == span.writer || MutantIs(Mutant::kLoanEndsWhileHeld);
      return ends;
    });
    if (!ends) continue;
    for (auto asker = first; asker != last; ++asker) Cancel(asker->second);
    queues_.DropKey(key);
    ended[span.writer].push_back({key});
  }
  for (auto& [writer, items] : ended) {
    for (const LockItem& item : items) table->loans.erase(item.key);
    Send(writer, {.type = Type::kEndLoan, .table = id, .items = std::move(items)});
  }
}

}  // namespace borealis::locks
