#include "tests/lock_sim/transaction.h"

#include <algorithm>
#include <utility>

#include "common/locks/ranges.h"

namespace borealis::lock_sim {
namespace {

using wire::AccessKind;
using wire::LockKind;

}  // namespace

Transaction::Transaction(Database* database, locks::Client* client, env::Random* random,
                         uint64_t session)
    : database_(database), client_(client), random_(random), owner_(client->Open(session)) {
  const TableId table(static_cast<uint32_t>(1 + random_->Uniform(kTables)));
  const uint64_t kind = random_->Uniform(40);
  if (kind == 0) {
    PlanIndexBuild(table);
  } else if (kind <= 3) {
    PlanOnlineIndexStep(table);
  } else if (kind == 4) {
    PlanTableLock(table, static_cast<LockKind>(5 + random_->Uniform(8)));
    PlanUpdates();
  } else {
    PlanUpdates();
  }
  // The announcement reaches the leader before the commit, or after it.
  steps_.emplace_back([this] { client_->Committing(owner_, owner_.number); });
  for (uint64_t pause = random_->Uniform(3); pause > 0; --pause) steps_.emplace_back([] {});
  steps_.emplace_back([this] { Commit(); });
}

Transaction::~Transaction() {
  ForgetGrants([](const Bytes&, LockKind) { return true; });
  client_->Close(owner_, committed_, /*complete=*/true);
}

void Transaction::ForgetGrants(const std::function<bool(const Bytes&, LockKind)>& which) {
  std::erase_if(database_->granted, [&](const auto& grant) {
    return grant.second.first == owner_ && which(grant.first, grant.second.second);
  });
}

bool Transaction::Step() {
  if (waiting_) return true;
  if (steps_.empty()) return false;
  const std::function<void()> step = std::move(steps_.front());
  steps_.pop_front();
  step();
  return true;
}

void Transaction::Interrupt() {
  client_->Cancel(owner_);
  waiting_ = false;
  steps_.clear();
}

void Transaction::NoteGranted(const std::vector<wire::LockItem>& items) {
  for (const wire::LockItem& item : items) {
    const auto [first, end] = database_->granted.equal_range(item.key);
    const bool conflict = std::any_of(first, end, [&](const auto& grant) {
      const auto& [other, kind] = grant.second;
      return other != owner_ && (wire::ConflictingKinds(item.kind) & wire::KindBit(kind)) != 0;
    });
    if (conflict && database_->keeps_locks) database_->Report("exclusion");
    database_->granted.emplace(item.key, std::pair(owner_, item.kind));
  }
}

void Transaction::Ask(locks::LockRequest request,
                      std::function<void(const locks::LockAnswer&)> then) {
  request.deadlock_timeout = locks::Milliseconds(20);
  steps_.emplace_front([this, then = std::move(then)] {
    deadlocked_ = answer_->outcome == wire::LockOutcome::kDeadlock;
    if (deadlocked_) steps_.clear();
    if (answer_->outcome == wire::LockOutcome::kGranted) then(locks::LockAnswer(*answer_));
  });
  waiting_ = true;
  const std::vector<wire::LockItem> items = request.items;
  client_->Acquire(owner_, std::move(request), [this, items](locks::LockAnswer answer) {
    if (answer.outcome == wire::LockOutcome::kGranted) NoteGranted(items);
    if (answer.outcome == wire::LockOutcome::kGranted && !wire::IsRowLock(items[0].kind)) {
      table_locks_.push_back(
          {wire::LockedTable(items[0].key), items[0].kind, kPrimary, client_->leader_version()});
    }
    answer_ = std::move(answer);
    waiting_ = false;
  });
}

// Ends with a new snapshot.
void Transaction::PlanTableLock(TableId table, LockKind kind) {
  steps_.emplace_back([this, table, kind] {
    const Bytes key = wire::TableLockKey(table);
    if (!client_->Covers(owner_, key, kind)) Ask({{{key, kind}}}, [](const auto&) {});
  });
  steps_.emplace_back([this] { snapshot_ = database_->version(); });
}

void Transaction::PlanUpdates() {
  // Mostly each writer keeps to one table, so that tables are delegated and recalled.
  const uint64_t home = owner_.session.incarnation.value() == 1 ? 1 : 2;
  for (uint64_t statements = 1 + random_->Uniform(2); statements > 0; --statements) {
    const bool strays = database_->home_rows || random_->Uniform(200) == 0;
    const auto table = static_cast<uint32_t>(strays ? 1 + random_->Uniform(kTables) : home);
    std::vector<TableId> tables{TableId(table)};
    if (strays && random_->Uniform(3) == 0) tables.emplace_back(1 + table % kTables);
    PlanStatement(tables);
  }
}

uint32_t Transaction::DrawRow() {
  const bool at_home = database_->home_rows && random_->Uniform(10) != 0;
  const uint64_t home = 2 * owner_.session.incarnation.value();
  return static_cast<uint32_t>((home + random_->Uniform(at_home ? 2 : kRows)) % kRows);
}

void Transaction::PlanStatement(const std::vector<TableId>& tables) {
  for (const TableId table : tables) PlanTableLock(table, LockKind::kRowExclusive);
  // The snapshot may be older than a whole loan.
  if (random_->Uniform(16) == 0) steps_.insert(steps_.end(), 40, [] {});
  // A range lock makes all writers return their spans. This one contains no row.
  if (random_->Uniform(100) == 0) {
    steps_.emplace_back([this, key = RowKey(tables[0], kRows)] {
      client_->HoldRange(owner_, {locks::RangeKey(key, key), LockKind::kKeyShare});
    });
  }
  steps_.emplace_back([this, tables] {
    locks::LockRequest request{.items = {}, .snapshot = snapshot_};
    const auto kind = static_cast<LockKind>(1 + random_->Uniform(4));
    request.policy =
        static_cast<wire::LockPolicy>(random_->Uniform(4) == 0 ? random_->Uniform(3) : 0);
    for (uint64_t i = random_->Uniform(2 * tables.size()) + 1; i > 0; --i) {
      const Bytes key = RowKey(tables[i % tables.size()], DrawRow());
      if (!client_->Covers(owner_, key, kind) && std::ranges::count(incremented_, key) == 0 &&
          std::ranges::count(request.items, key, &wire::LockItem::key) == 0) {
        request.items.push_back({key, kind});
      }
    }
    if (request.items.empty()) return;
    const std::vector<wire::LockItem> items = request.items;
    Ask(std::move(request), [this, items](const auto& answer) { OnRowsLocked(items, answer); });
  });
}

void Transaction::OnRowsLocked(const std::vector<wire::LockItem>& items,
                               const locks::LockAnswer& answer) {
  if (random_->Uniform(10) == 0) {  // ROLLBACK TO
    ForgetGrants([&](const Bytes& key, LockKind kind) {
      return kind == items[0].kind && std::ranges::count(items, key, &wire::LockItem::key) > 0;
    });
    return client_->Release(owner_, items);
  }
  if (!answer.items.empty()) snapshot_ = std::max(snapshot_, answer.version);
  for (const auto& [key, kind] : items) {
    const TableId table = wire::LockedTable(key);
    const uint64_t descriptor = UseDescriptor(table);
    if (kind < LockKind::kNoKeyUpdate) {
      request_.AddPoint(static_cast<AccessKind>(kind), wire::Op::kNone, key, {}, snapshot_);
      continue;
    }
    const uint64_t value = database_->Read(key, snapshot_) + 1;
    request_.AddPoint(static_cast<AccessKind>(kind), wire::Op::kPut, key, EncodeNumber(value),
                      snapshot_);
    incremented_.push_back(key);
    CopyToIndex(table, GetU32BE(wire::KeySuffix(key).data()), descriptor, value);
  }
}

uint64_t Transaction::UseDescriptor(TableId table) {
  request_.AddPoint(AccessKind::kRead, wire::Op::kNone, DescriptorKey(table), {}, snapshot_);
  return database_->Read(DescriptorKey(table), snapshot_);
}

void Transaction::SetDescriptor(TableId table, uint64_t value) {
  request_.AddPoint(AccessKind::kUpdate, wire::Op::kPut, DescriptorKey(table), EncodeNumber(value),
                    snapshot_);
}

void Transaction::CopyToIndex(TableId table, uint32_t row, uint64_t descriptor, uint64_t value) {
  if (descriptor == 0) return;
  request_.AddPoint(AccessKind::kWriteUnchecked, wire::Op::kPut,
                    RowKey(table, row, IndexId(static_cast<uint32_t>(descriptor / 2))),
                    EncodeNumber(value), snapshot_);
}

// CREATE INDEX. It does not certify the rows that it reads, so it depends on its table lock alone.
void Transaction::PlanIndexBuild(TableId table) {
  PlanTableLock(table, LockKind::kShareRowExclusive);
  for (uint64_t pause = random_->Uniform(20); pause > 0; --pause) steps_.emplace_back([] {});
  steps_.emplace_back([this, table] {
    const uint64_t complete = 2 * (snapshot_.value() + 2) + 1;
    SetDescriptor(table, complete);
    for (uint32_t row = 0; row < kRows; ++row) {
      CopyToIndex(table, row, complete, database_->Read(RowKey(table, row), snapshot_));
    }
  });
}

// The next step of CREATE INDEX CONCURRENTLY, which any session may take: publish an empty index,
// copy one row beside the writers, or declare the index complete. The number of rows that were
// copied is stored as an entry behind the last one.
void Transaction::PlanOnlineIndexStep(TableId table) {
  const uint64_t descriptor = database_->Read(DescriptorKey(table), database_->version());
  const bool building = descriptor != 0 && descriptor % 2 == 0;
  const Bytes progress = RowKey(table, kRows, IndexId(static_cast<uint32_t>(descriptor / 2)));
  const auto row = static_cast<uint32_t>(database_->Read(progress, database_->version()));
  optimistic_ = building && row < kRows;
  PlanTableLock(table,
                optimistic_ ? LockKind::kShareUpdateExclusive : LockKind::kShareRowExclusive);
  steps_.emplace_back([this, table, descriptor, building, row] {
    if (UseDescriptor(table) != descriptor) return;
    if (!optimistic_) {
      return SetDescriptor(table, building ? descriptor + 1 : 2 * (snapshot_.value() + 2));
    }
    request_.AddPoint(AccessKind::kRead, wire::Op::kNone, RowKey(table, row), {}, snapshot_);
    CopyToIndex(table, row, descriptor, database_->Read(RowKey(table, row), snapshot_));
    CopyToIndex(table, kRows, descriptor, row + 1);
  });
}

void Transaction::Commit() {
  bool overrun = false;  // rows changed under a lock that excludes writers
  for (const locks::TableLock& lock : table_locks_) {
    locks::AddTableLock(lock, &request_);
    overrun |=
        wire::IsStrongLock(lock.kind) && database_->RowsChangedAfter(lock.table, lock.granted);
  }
  if (!client_->IsLost(owner_))
    committed_ = database_->Commit({owner_.session.incarnation, owner_.number}, request_);
  if (!committed_) {
    if (database_->keeps_locks && !optimistic_) database_->Report("needless_abort");
    return;
  }
  ForgetGrants([](const Bytes&, LockKind) { return true; });
  if (overrun) database_->Report("table_lock");
  for (const Bytes& key : incremented_) {
    if (++database_->increments[key] != database_->Read(key, committed_)) {
      database_->Report("lost_update");
    }
  }
}

}  // namespace borealis::lock_sim
