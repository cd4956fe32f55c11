// The views of locks, conflicts and load, which cover all writers.
#include <cmath>

#include "common/sql/lock_view.h"
#include "writer-node/pg_catalog/row_maker.h"

namespace borealis::catalog {
namespace {

void PgLocks(RowMaker& rows) {
  const auto locks = sql::LocksOf(rows.context().session);
  if (!locks.ok()) return rows.Fail(locks.status());
  for (const sql::LockRow& lock : *locks) {
    rows.Add().Str("locktype", lock.type).Int("database", lock.database).Int("pid", lock.pid);
    rows.Str("virtualtransaction", lock.transaction).Str("mode", lock.mode);
    rows.Bool("granted", lock.granted).Bool("fastpath", false).Int("waitstart", lock.wait_started);
    if (lock.relation != 0) rows.Int("relation", lock.relation);
    if (!lock.advisory) continue;
    const auto key = static_cast<uint64_t>(lock.advisory->key);
    rows.Int("classid", static_cast<uint32_t>(key >> 32)).Int("objid", static_cast<uint32_t>(key));
    rows.Int("objsubid", lock.advisory->two_keys ? 2 : 1);
  }
}

void BorealisConflicts(RowMaker& rows) {
  auto* view = dynamic_cast<sql::LockView*>(rows.context().session);
  if (view == nullptr) return;
  const auto conflicts = view->Conflicts();
  if (!conflicts.ok()) return rows.Fail(conflicts.status());
  for (const sql::ConflictRow& row : *conflicts) {
    rows.Add().Int("occurred_at", row.time).Str("kind", row.kind).NonEmpty("datname", row.database);
    rows.NonEmpty("schema_name", row.schema).NonEmpty("table_name", row.table);
    rows.NonEmpty("key", row.key).Int("waited_ms", row.waited_ms);
    rows.Int("pid", row.own.pid).Str("writer", row.own.writer).Str("query", row.own.query);
    rows.Int("other_pid", row.other.pid).NonEmpty("other_writer", row.other.writer);
    rows.NonEmpty("other_query", row.other.query);
  }
}

void BorealisThroughput(RowMaker& rows) {
  auto* view = dynamic_cast<sql::LockView*>(rows.context().session);
  if (view == nullptr) return;
  const auto writers = view->Throughput();
  if (!writers.ok()) return rows.Fail(writers.status());
  const auto set = [&rows](const char* column, double value) {
    rows.Set(column, sql::Datum::Double(std::round(value * 100) / 100));
  };
  for (const sql::ThroughputRow& row : *writers) {
    rows.Add().Str("writer", row.writer).Str("limited_by", row.limited_by);
    set("commits_per_second", row.commit_rate);
    set("shared_per_second", row.shared_commit_rate);
    set("lock_requests_per_second", row.lock_request_rate);
    set("cpu", row.cpu);
    set("lock_holders", row.lock_holders);
    set("lock_requests", row.lock_requests);
    set("commits", row.commits);
    set("read_rounds", row.rounds);
    set("member_reads", row.member_reads);
  }
}

void BorealisHotKeys(RowMaker& rows) {
  auto* view = dynamic_cast<sql::LockView*>(rows.context().session);
  if (view == nullptr) return;
  const auto keys = view->HotKeys();
  if (!keys.ok()) return rows.Fail(keys.status());
  for (const sql::HotKeyRow& row : *keys) {
    rows.Add().Str("writer", row.writer).Str("kind", row.kind).Str("datname", row.database);
    rows.Str("schema_name", row.schema).Str("table_name", row.table);
    rows.NonEmpty("index_name", row.index)
        .NonEmpty("key", row.key)
        .NonEmpty("end_key", row.end_key);
    rows.Int("locks", row.locks).Int("loans", row.loans).Int("waited_ms", row.waited_ms);
  }
}

}  // namespace

std::vector<VirtualSource> LockSources() {
  return {{"pg_locks", PgLocks},
          {"conflicts", BorealisConflicts},
          {"throughput", BorealisThroughput},
          {"hot_keys", BorealisHotKeys}};
}

}  // namespace borealis::catalog
