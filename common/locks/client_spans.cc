// A writer's spans: it lends their keys to the leader, and returns those that do not pay.
// arbiter_spans.cc says why a key never has two grantors.
#include <algorithm>

#include "common/base/mutant.h"
#include "common/locks/client.h"
#include "common/locks/span_finder.h"

namespace borealis::locks {
namespace {

constexpr int kSpanDebtMax = 32 * kLoanCost;
constexpr Milliseconds kSpanIdleMax{30'000};
// A part of a span may have become another writer's. So a span with many loans is returned from
// time to time, and the leader finds its bounds again.
constexpr Milliseconds kSharedSpanAgeMax{30'000};
constexpr uint64_t kSharedSpanLoans = 256;

}  // namespace

using Type = wire::LockMessageType;

Client::Delegation* Client::DelegationOf(ByteView key) {
  const auto table = delegated_.find(wire::LockedTable(key));
  if (table != delegated_.end()) return &table->second;
  const auto span = FindSpan(spans_, key);
  return span == spans_.end() || lent_.contains(key) ? nullptr : &span->second;
}

Client::Delegation Client::NewDelegation() const {
  return {{{}, now_}, std::max(leader_version_, undelegated_), now_};
}

bool Client::GrantsRowsOf(TableId table) const {
  const auto span = spans_.lower_bound(wire::TableLockKey(table));
  return delegated_.contains(table) ||
         (span != spans_.end() && wire::LockedTable(span->first) == table);
}

Spans<SpanUse> Client::Delegations() const {
  Spans<SpanUse> all(spans_.begin(), spans_.end());
  for (const auto& [table, use] : delegated_) all.emplace(wire::TableLockKey(table), use);
  return all;
}

// Follows every change of who grants what. The leader drops the requests that name a key of this
// writer, and relies on this to decide them again.
void Client::DisplaceMisplaced() {
  Displace([this](const Pending& pending) {
    if (pending.place != Place::kHere && pending.place != Place::kAtLeader) return false;
    return std::ranges::any_of(pending.stage(), [&](const LockItem& item) {
      const bool here = wire::IsRowLock(item.kind) && DelegationOf(item.key) != nullptr;
      return here != (pending.place == Place::kHere);
    });
  });
}

void Client::OnSpanMessage(const wire::LockMessage& message) {
  const std::span<const LockItem> items = message.items;
  if (message.type == Type::kBorrow) return Lend(items);
  if (message.type == Type::kRecallSpans) return ReturnSpansOf(message.table);
  if (message.type == Type::kDelegateSpan) {
    Delegation& span = spans_[items[0].key] = NewDelegation();
    span.end = items[1].key;
    for (const LockItem& item : items.subspan(2)) lent_.insert(item.key);
  } else if (message.type == Type::kEndLoan) {
    for (const LockItem& item : items) {
      if (lent_.erase(item.key) == 0 || MutantIs(Mutant::kLoanLeavesNoTrace)) continue;
      commits_.NoteUnknown(item.key, NewDelegation().since);
    }
  }
  DisplaceMisplaced();
}

// Skips the keys that it has lent or returned already. The message that says so is on its way.
void Client::Lend(std::span<const LockItem> items, Milliseconds at_least) {
  std::map<TableId, std::vector<LockItem>> lent;
  for (const LockItem& item : items) {
    const auto span = FindSpan(spans_, item.key);
    if (span == spans_.end() || !lent_.insert(item.key).second) continue;
    ++keys_lent_;
    ++span->second.loans;
    span->second.debt += kLoanCost;
    lent[wire::LockedTable(item.key)].push_back(item);
  }
  DisplaceMisplaced();
  for (const auto& [table, keys] : lent) {
    for (const LockItem& item : keys) {
      if (MutantIs(Mutant::kLoanWithoutLocks)) break;
      Declare([&](const auto& visit) { queues_.VisitKey(item.key, visit); }, table);
    }
    const auto milliseconds = static_cast<uint32_t>(at_least.count());
    Send({.type = Type::kLend, .table = table, .milliseconds = milliseconds, .items = keys});
    for (const LockItem& item : keys) {
      const auto span = FindSpan(spans_, item.key);
      if (span == spans_.end() || span->second.debt <= kSpanDebtMax) continue;
      ReturnSpan(span, /*contested=*/true);
    }
  }
}

// Declares the locks on lent keys too, since the leader may have ended their loans by now.
void Client::ReturnSpan(Spans<Delegation>::iterator span, bool contested) {
  const auto returned = spans_.extract(span);
  const Bytes& start = returned.key();
  const Bytes& end = returned.mapped().end;
  const TableId table = wire::LockedTable(start);
  lent_.erase(lent_.lower_bound(start), lent_.lower_bound(end));
  // For the same reason the leader may have dropped requests for them.
  Displace([&](const Pending& pending) {
    return pending.place != Place::kChecking &&
           std::ranges::any_of(pending.stage(), [&](const LockItem& item) {
             return start <= item.key && item.key < end;
           });
  });
  const auto visit_span = [&](const Queues::Visitor& visit) {
    queues_.VisitRows(start, [&](const Owner& owner, ByteView key, LockKind kind) {
      return key < end && visit(owner, key, kind);
    });
  };
  Declare(visit_span, table);
  const auto outcome = contested ? wire::LockOutcome::kBusy : wire::LockOutcome::kGranted;
  Send({.type = Type::kReturnSpan, .outcome = outcome, .table = table, .items = {{start}}});
}

void Client::ReturnSpansOf(TableId table) {
  auto span = spans_.lower_bound(wire::TableLockKey(table));
  while (span != spans_.end() && wire::LockedTable(span->first) == table) ReturnSpan(span++);
}

void Client::ShowBulkLocks(TableId table) {
  ReturnSpansOf(table);
  Serve();
}

// A span with a loan is left alone while some request waits for long, which would lose its place.
void Client::ReturnOldSpans() {
  for (auto next = spans_.begin(); next != spans_.end();) {
    const auto span = next++;
    const Delegation& use = span->second;
    const bool old = now_ - use.used > kSpanIdleMax ||
                     (use.loans >= kSharedSpanLoans && now_ - use.began > kSharedSpanAgeMax);
    if (!old) continue;
    const bool has_loans = lent_.lower_bound(span->first) != lent_.lower_bound(use.end);
    if (!has_loans || longest_wait() < kLocalWaitMax) ReturnSpan(span);
  }
}

}  // namespace borealis::locks
