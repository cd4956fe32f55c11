// The views of locks and conflicts, which cover all writers.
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

}  // namespace

std::vector<VirtualSource> LockSources() {
  return {{"pg_locks", PgLocks}, {"conflicts", BorealisConflicts}};
}

}  // namespace borealis::catalog
