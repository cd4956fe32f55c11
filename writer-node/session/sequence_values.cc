#include "writer-node/session/sequence_values.h"

#include <algorithm>

#include "common/env/loop_lock.h"
#include "common/sql/sqlstate.h"
#include "writer-node/catalog/privileges.h"
#include "writer-node/session/ddl.h"

namespace borealis::session {
namespace {

constexpr uint32_t kNextValPrivileges = catalog::kUsagePrivilege | catalog::kUpdatePrivilege;
constexpr uint32_t kCurrValPrivileges = catalog::kUsagePrivilege | catalog::kSelectPrivilege;
constexpr env::Duration kSequenceWaitMax = std::chrono::seconds(30);

// Waits for ALTER SEQUENCE and holds off later ones. Renews the descriptor after a wait.
sql::SqlStatus LockSequenceToUse(txn::Txn* txn, StatementRunner& runner,
                                 catalog::SequencePtr* sequence) {
  if (txn == nullptr || !txn->waits()) return {};
  const env::Duration waited = txn->lock_wait();
  const Status locked = txn->LockTable((*sequence)->id, wire::LockKind::kRowExclusive);
  SQL_RETURN_IF_ERROR(executor::FromTxn(locked, *txn, nullptr));
  if (waited == txn->lock_wait()) return {};
  SQL_ASSIGN_OR_RETURN(const catalog::SnapshotPtr now, runner.StrongCatalog());
  if (const auto altered = now->FindSequenceByOid((*sequence)->oid)) *sequence = altered;
  return {};
}

}  // namespace

sql::SqlResult<catalog::SequencePtr> SequenceValues::SequenceByOid(uint32_t oid,
                                                                   uint32_t privileges) {
  env::HoldLoopLock();
  const auto find =
      [&](const catalog::CatalogSnapshot& snapshot) -> sql::SqlResult<catalog::SequencePtr> {
    catalog::SequencePtr sequence = snapshot.FindSequenceByOid(oid);
    if (sequence == nullptr) {
      const catalog::TablePtr table = snapshot.FindTableByOid(oid);
      if (table != nullptr)
        return sql::SqlStatus(sql::sqlstate::kWrongObjectType,
                              "\"" + table->name + "\" is not a sequence");
      return sql::SqlStatus(sql::sqlstate::kUndefinedTable,
                            "relation with OID " + std::to_string(oid) + " does not exist");
    }
    if (sequence->persistence == catalog::Persistence::kTemporary &&
        sequence->schema != TemporarySchemaName(runner_)) {
      return sql::SqlStatus("0A000", "cannot access temporary tables of other sessions");
    }
    if ((catalog::RoleAccess(snapshot, runner_.current_role()).On(*sequence) & privileges) != 0)
      return sequence;
    // A statement that may write a table may draw the values of its identity columns.
    const catalog::TablePtr table = snapshot.FindTable(sequence->owned_by_table);
    if (privileges == kNextValPrivileges && table != nullptr &&
        std::ranges::find(written_tables_, table->oid) != written_tables_.end()) {
      const catalog::ColumnDescriptor* column = table->FindColumn(sequence->owned_by_column);
      if (column != nullptr && column->identity != 0) return sequence;
    }
    return catalog::PermissionDenied("sequence", sequence->name);
  };
  auto found = find(*runner_.StatementCatalog());
  if (found.ok() || block_.txn() == nullptr) return found;
  // Another writer may have created or granted it since this statement was planned.
  SQL_ASSIGN_OR_RETURN(const catalog::SnapshotPtr exact, runner_.ExactCatalog());
  return find(*exact);
}

// Asks again while another transaction holds the sequence. That wait is in no table of locks: it
// ends after a while, so that two that wait for each other do not do so for ever.
sql::SqlStatus SequenceValues::WithSequence(const std::string& name,
                                            const std::function<Status()>& use) {
  const env::Clock& clock = env::CurrentFiberLoop().clock();
  const std::chrono::milliseconds set(runner_.settings().Int(SettingId::kLockTimeout));
  const env::MonotonicTime end =
      clock.Monotonic() + (set.count() > 0 ? env::Duration(set) : kSequenceWaitMax);
  for (Status status = use(); true; status = use()) {
    if (status.ok()) return {};
    if (status.code() == Code::kResourceExhausted)
      return {sql::sqlstate::kSequenceGeneratorLimitExceeded, status.message()};
    if (status.code() == Code::kInvalidArgument)
      return {sql::sqlstate::kNumericValueOutOfRange, status.message()};
    if (status.code() != Code::kDeadlineExceeded) return sql::FromStatus(status);
    SQL_RETURN_IF_ERROR(statement_.CancelStatus());
    if (clock.Monotonic() >= end) {
      return sql::SqlStatus(sql::sqlstate::kLockNotAvailable,
                            "could not obtain lock on sequence \"" + name + "\"")
          .WithHint("Another transaction has reset or dropped it, and has not ended yet.");
    }
  }
}

sql::SqlResult<int64_t> SequenceValues::NextVal(uint32_t oid) {
  SQL_ASSIGN_OR_RETURN(catalog::SequencePtr sequence, SequenceByOid(oid, kNextValPrivileges));
  SQL_RETURN_IF_ERROR(LockSequenceToUse(block_.txn(), runner_, &sequence));
  if (const auto again = block_.txn() != nullptr ? block_.txn()->RedrawValue(oid) : std::nullopt) {
    drawn_.last_sequence = oid;
    return drawn_.values[oid] = *again;
  }
  if (block_.read_only() && block_.state() != TransactionBlock::State::kIdle) {
    return sql::SqlStatus(sql::sqlstate::kReadOnlySqlTransaction,
                          "cannot execute nextval() in a read-only transaction");
  }
  // ALTER SEQUENCE voids the values of a larger CACHE. The newest epoch that is known counts, also
  // one behind this transaction's snapshot.
  const auto raise = [&](const catalog::SnapshotPtr& seen) {
    const auto now = seen->FindSequenceByOid(oid);
    if (now != nullptr && now->epoch > sequence->epoch) sequence = now;
  };
  if (sequence->cache > 1 && block_.txn() != nullptr) {
    if (const auto exact = services_.catalog->ForTxn(block_.txn()); exact.ok()) {
      raise((*exact)->ForDatabase(client_.database_oid));
    }
  }
  raise(runner_.LatestCatalog());
  int64_t value = 0;
  SQL_RETURN_IF_ERROR(WithSequence(sequence->name, [&]() -> Status {
    ASSIGN_OR_RETURN(value, cache_.Next(block_.txn(), *sequence));
    return Status::Ok();
  }));
  if (block_.txn() != nullptr) block_.txn()->NoteDrawnValue(oid, value);
  drawn_.values[oid] = value;
  drawn_.last_sequence = oid;
  return value;
}

sql::SqlResult<int64_t> SequenceValues::CurrVal(uint32_t oid) {
  SQL_ASSIGN_OR_RETURN(catalog::SequencePtr sequence, SequenceByOid(oid, kCurrValPrivileges));
  auto it = drawn_.values.find(oid);
  if (it == drawn_.values.end()) {
    return sql::SqlStatus(
        sql::sqlstate::kObjectNotInPrerequisiteState,
        "currval of sequence \"" + sequence->name + "\" is not yet defined in this session");
  }
  return it->second;
}

sql::SqlResult<std::pair<int64_t, bool>> SequenceValues::SequenceState(uint32_t oid) {
  SQL_ASSIGN_OR_RETURN(catalog::SequencePtr sequence,
                       SequenceByOid(oid, catalog::kSelectPrivilege));
  cache_.EndStatement();
  SQL_ASSIGN_OR_RETURN_BASE(const catalog::Catalog::SequenceState state,
                            services_.catalog->ReadSequence(block_.txn(), *sequence));
  return std::pair(state.last_value, state.is_called);
}

sql::SqlResult<int64_t> SequenceValues::LastVal() {
  env::HoldLoopLock();
  if (!drawn_.last_sequence ||
      runner_.StatementCatalog()->FindSequenceByOid(*drawn_.last_sequence) == nullptr) {
    return sql::SqlStatus(sql::sqlstate::kObjectNotInPrerequisiteState,
                          "lastval is not yet defined in this session");
  }
  SQL_RETURN_IF_ERROR(SequenceByOid(*drawn_.last_sequence, kCurrValPrivileges).status());
  return drawn_.values[*drawn_.last_sequence];
}

sql::SqlStatus SequenceValues::SetVal(uint32_t oid, int64_t value, bool is_called) {
  SQL_ASSIGN_OR_RETURN(catalog::SequencePtr sequence,
                       SequenceByOid(oid, catalog::kUpdatePrivilege));
  if (block_.read_only() && block_.state() != TransactionBlock::State::kIdle) {
    return {sql::sqlstate::kReadOnlySqlTransaction,
            "cannot execute setval() in a read-only transaction"};
  }
  SQL_RETURN_IF_ERROR(LockSequenceToUse(block_.txn(), runner_, &sequence));
  SQL_RETURN_IF_ERROR(WithSequence(sequence->name, [&] {
    return services_.catalog->SetVal(block_.txn(), *sequence, value, is_called);
  }));
  if (block_.txn() != nullptr) block_.txn()->NoteSequenceSet();
  cache_.Forget(sequence->id);
  if (is_called) drawn_.values[oid] = value;
  return {};
}

void SequenceValues::NoteWrittenTables(const planner::Plan& plan) {
  for (const binder::RequiredPrivilege& required : plan.privileges) {
    if ((required.privileges & (binder::kNeedsInsert | binder::kNeedsUpdate)) != 0) {
      written_tables_.push_back(required.object);
    }
  }
}

void SequenceValues::EndStatement() {
  cache_.EndStatement();
  written_tables_.clear();
}

void SequenceValues::Discard() {
  cache_.Clear();
  drawn_ = {};
}

}  // namespace borealis::session
