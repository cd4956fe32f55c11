// What SQL functions ask of the session (sql::SessionContext). They may run without the loop lock,
// so a method that uses more than the session's own, unchanging state takes it first.
#include <algorithm>
#include <cctype>
#include <cmath>
#include <cstdlib>
#include <cstring>

#include "common/env/loop_lock.h"
#include "writer-node/catalog/privileges.h"
#include "writer-node/session/session.h"

namespace borealis::session {
namespace {

constexpr uint32_t kNextValPrivileges = catalog::kUsagePrivilege | catalog::kUpdatePrivilege;
constexpr uint32_t kCurrValPrivileges = catalog::kUsagePrivilege | catalog::kSelectPrivilege;
constexpr env::Duration kSequenceWaitMax = std::chrono::seconds(30);

}  // namespace

catalog::SnapshotPtr Session::StatementCatalog() {
  return statement_catalog_ != nullptr ? statement_catalog_ : LatestCatalog();
}

// The newest catalog at hand may lack what another writer has just acknowledged. Without a quorum
// it has to do.
catalog::SnapshotPtr Session::LookupCatalog() {
  env::HoldLoopLock();
  if (block_.txn() != nullptr && block_.txn()->active()) {
    if (auto exact = ExactCatalog(); exact.ok()) return *std::move(exact);
  }
  return StatementCatalog();
}

std::string Session::WriterName() {
  return manager_->options().writer_name;
}

// Drivers read the number up to the first character that is no digit or point, and switch features
// by it.
std::string Session::ServerVersion() {
  return "15.0 (Borealis " + manager_->options().software_version + ")";
}

std::string Session::VersionText() {
  return "PostgreSQL 15.0 (Borealis " + manager_->options().software_version +
         ") on x86_64-linux, compiled by gcc, 64-bit";
}

int64_t Session::TransactionTimestamp() {
  return SqlMicros(block_.state() == IdleState() ? statement_started_ : block_.started());
}

int64_t Session::StatementTimestamp() {
  return SqlMicros(statement_started_);
}

int64_t Session::ClockTimestamp() {
  return SqlMicros(services_.loop->clock().Wall());
}

uint64_t Session::RandomBits() {
  return seeded_random_ != nullptr ? seeded_random_->U64() : services_.random->U64();
}

void Session::SetSeed(double seed) {
  uint64_t bits;
  std::memcpy(&bits, &seed, sizeof bits);
  seeded_random_ = std::make_unique<env::SeededRandom>(bits);
}

sql::SqlStatus Session::Sleep(double seconds) {
  env::HoldLoopLock();
  if (std::isnan(seconds) || seconds <= 0) return {};
  const auto micros = static_cast<int64_t>(std::min(seconds, 1e9) * 1e6);
  const env::MonotonicTime end = services_.loop->clock().Monotonic() + env::Duration(micros);
  while (true) {
    SQL_RETURN_IF_ERROR(CancelStatus());
    const env::Duration left = end - services_.loop->clock().Monotonic();
    if (left.count() <= 0) return {};
    (void)cancel_event_.WaitFor(left).ok();
    if (env::FiberCancelled())
      return {"57P01", "terminating connection due to administrator command"};
  }
}

// ------------------------------------------------------------------------------------- sequences

sql::SqlResult<catalog::SequencePtr> Session::SequenceByOid(uint32_t oid, uint32_t privileges) {
  env::HoldLoopLock();
  const auto find =
      [&](const catalog::CatalogSnapshot& snapshot) -> SqlResult<catalog::SequencePtr> {
    catalog::SequencePtr sequence = snapshot.FindSequenceByOid(oid);
    if (sequence == nullptr) {
      const catalog::TablePtr table = snapshot.FindTableByOid(oid);
      if (table != nullptr) return SqlStatus("42809", "\"" + table->name + "\" is not a sequence");
      return SqlStatus("42P01", "relation with OID " + std::to_string(oid) + " does not exist");
    }
    if ((catalog::RoleAccess(snapshot, current_role()).On(*sequence) & privileges) != 0)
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
  auto found = find(*StatementCatalog());
  if (found.ok() || block_.txn() == nullptr) return found;
  // Another writer may have created or granted it since this statement was planned.
  SQL_ASSIGN_OR_RETURN(const catalog::SnapshotPtr exact, ExactCatalog());
  return find(*exact);
}

// Asks again while another transaction holds the sequence. That wait is in no table of locks: it
// ends after a while, so that two that wait for each other do not do so for ever.
sql::SqlStatus Session::WithSequence(const std::string& name, const std::function<Status()>& use) {
  const env::Clock& clock = env::CurrentFiberLoop().clock();
  const std::chrono::milliseconds set(settings_.Int(SettingId::kLockTimeout));
  const env::MonotonicTime end =
      clock.Monotonic() + (set.count() > 0 ? env::Duration(set) : kSequenceWaitMax);
  for (Status status = use(); true; status = use()) {
    if (status.ok()) return {};
    if (status.code() == Code::kResourceExhausted) return {"2200H", status.message()};
    if (status.code() == Code::kInvalidArgument) return {"22003", status.message()};
    if (status.code() != Code::kDeadlineExceeded) return sql::FromStatus(status);
    SQL_RETURN_IF_ERROR(CancelStatus());
    if (clock.Monotonic() >= end) {
      return SqlStatus("55P03", "could not obtain lock on sequence \"" + name + "\"")
          .WithHint("Another transaction has reset or dropped it, and has not ended yet.");
    }
  }
}

sql::SqlResult<int64_t> Session::NextVal(uint32_t oid) {
  SQL_ASSIGN_OR_RETURN(catalog::SequencePtr sequence, SequenceByOid(oid, kNextValPrivileges));
  if (txn::Txn* running = block_.txn(); running != nullptr && running->waits()) {
    const env::Duration waited = running->lock_wait();
    const Status locked = running->LockTable(sequence->id, wire::LockKind::kRowExclusive);
    SQL_RETURN_IF_ERROR(executor::FromTxn(locked, *running, nullptr));
    if (waited != running->lock_wait()) {  // for ALTER SEQUENCE
      SQL_ASSIGN_OR_RETURN(const catalog::SnapshotPtr now, StrongCatalog());
      if (const auto altered = now->FindSequenceByOid(oid)) sequence = altered;
    }
  }
  if (const auto again = block_.txn() != nullptr ? block_.txn()->RedrawValue(oid) : std::nullopt) {
    last_sequence_ = oid;
    return sequence_values_[oid] = *again;
  }
  if (block_.read_only() && block_.state() != IdleState()) {
    return SqlStatus("25006", "cannot execute nextval() in a read-only transaction");
  }
  // ALTER SEQUENCE voids the values of a larger CACHE. The newest epoch that is known counts, also
  // one behind this transaction's snapshot.
  const auto raise = [&](const catalog::SnapshotPtr& seen) {
    const auto now = seen->FindSequenceByOid(oid);
    if (now != nullptr && now->epoch > sequence->epoch) sequence = now;
  };
  if (sequence->cache > 1 && block_.txn() != nullptr) {
    if (const auto exact = services_.catalog->ForTxn(block_.txn()); exact.ok()) {
      raise((*exact)->ForDatabase(database_oid_));
    }
  }
  raise(LatestCatalog());
  int64_t value = 0;
  SQL_RETURN_IF_ERROR(WithSequence(sequence->name, [&]() -> Status {
    ASSIGN_OR_RETURN(value, sequence_cache_.Next(block_.txn(), *sequence));
    return Status::Ok();
  }));
  if (block_.txn() != nullptr) block_.txn()->NoteDrawnValue(oid, value);
  sequence_values_[oid] = value;
  last_sequence_ = oid;
  return value;
}

sql::SqlResult<int64_t> Session::CurrVal(uint32_t oid) {
  SQL_ASSIGN_OR_RETURN(catalog::SequencePtr sequence, SequenceByOid(oid, kCurrValPrivileges));
  auto it = sequence_values_.find(oid);
  if (it == sequence_values_.end()) {
    return SqlStatus("55000", "currval of sequence \"" + sequence->name +
                                  "\" is not yet defined in this session");
  }
  return it->second;
}

sql::SqlResult<std::pair<int64_t, bool>> Session::SequenceState(uint32_t oid) {
  SQL_ASSIGN_OR_RETURN(catalog::SequencePtr sequence,
                       SequenceByOid(oid, catalog::kSelectPrivilege));
  sequence_cache_.EndStatement();
  SQL_ASSIGN_OR_RETURN_BASE(const catalog::Catalog::SequenceState state,
                            services_.catalog->ReadSequence(block_.txn(), *sequence));
  return std::pair(state.last_value, state.is_called);
}

sql::SqlResult<int64_t> Session::LastVal() {
  env::HoldLoopLock();
  if (!last_sequence_ || StatementCatalog()->FindSequenceByOid(*last_sequence_) == nullptr) {
    return SqlStatus("55000", "lastval is not yet defined in this session");
  }
  SQL_RETURN_IF_ERROR(SequenceByOid(*last_sequence_, kCurrValPrivileges).status());
  return sequence_values_[*last_sequence_];
}

sql::SqlStatus Session::SetVal(uint32_t oid, int64_t value, bool is_called) {
  SQL_ASSIGN_OR_RETURN(catalog::SequencePtr sequence,
                       SequenceByOid(oid, catalog::kUpdatePrivilege));
  if (block_.read_only() && block_.state() != IdleState()) {
    return {"25006", "cannot execute setval() in a read-only transaction"};
  }
  SQL_RETURN_IF_ERROR(WithSequence(sequence->name, [&] {
    return services_.catalog->SetVal(block_.txn(), *sequence, value, is_called);
  }));
  if (block_.txn() != nullptr) block_.txn()->NoteSequenceSet();
  sequence_cache_.Forget(sequence->id);
  if (is_called) {
    sequence_values_[oid] = value;
    last_sequence_ = oid;
  }
  return {};
}

// ---------------------------------------------------------------------------------- transactions

sql::SqlResult<std::optional<int64_t>> Session::CurrentXactId(bool assign) {
  env::HoldLoopLock();
  txn::Txn* txn = block_.txn();
  if (txn == nullptr) return std::optional<int64_t>();
  const TxnId id = assign ? txn->id() : txn->id_if_assigned();
  if (!id) return std::optional<int64_t>();
  SQL_ASSIGN_OR_RETURN_BASE(int64_t packed, txn::PackXactId(id));
  return std::optional<int64_t>(packed);
}

sql::SqlResult<std::optional<std::string>> Session::XactStatus(int64_t xact_id) {
  env::HoldLoopLock();
  Result<TxnId> id = txn::UnpackXactId(xact_id);
  if (!id.ok())
    return SqlStatus("22023", "transaction ID " + std::to_string(xact_id) + " is not valid");
  if (block_.txn() != nullptr && block_.txn()->id_if_assigned() == *id) {
    return std::optional<std::string>("in progress");
  }
  const std::chrono::milliseconds wait(settings_.Int(SettingId::kQuorumWait));
  const Result<wire::Verdict> found = services_.txns->storage()->Inquire(*id, wait);
  if (found.code() == Code::kNotFound) {
    return SqlStatus("22023", "transaction ID " + std::to_string(xact_id) + " is in the future");
  }
  SQL_ASSIGN_OR_RETURN_BASE(wire::Verdict verdict, found);
  switch (verdict.kind) {
    case wire::VerdictKind::kUnseen:
      return std::optional<std::string>("in progress");
    case wire::VerdictKind::kAccepted:
      return std::optional<std::string>("committed");
    case wire::VerdictKind::kConflict:
    case wire::VerdictKind::kAborted:
    case wire::VerdictKind::kFenced:
    case wire::VerdictKind::kMalformed:
      return std::optional<std::string>("aborted");
    default:
      return std::optional<std::string>();  // too old to be known
  }
}

// -------------------------------------------------------------------------------- advisory locks

sql::SqlStatus Session::RunInterruptible(const std::function<void()>& call) {
  const int64_t limit = settings_.Int(SettingId::kLockTimeout);
  const env::MonotonicTime began = services_.loop->clock().Monotonic();
  bool done = false;
  env::FiberGroup fibers(*services_.loop);
  fibers.Spawn("interruptible", [&] {
    call();
    done = true;
    cancel_event_.NotifyAll();
  });
  SqlStatus why;
  while (!done && why.ok()) {
    if (why = CancelStatus(); !why.ok()) break;
    if (limit == 0) {
      if (!cancel_event_.Wait().ok()) why = {"57P01", "the writer is stopping"};
      continue;
    }
    const env::Duration left =
        began + std::chrono::milliseconds(limit) - services_.loop->clock().Monotonic();
    const bool late =
        left.count() <= 0 || cancel_event_.WaitFor(left).code() == Code::kDeadlineExceeded;
    if (late && !done) why = {"55P03", "canceling statement due to lock timeout"};
  }
  if (!done) fibers.CancelAll();
  fibers.Wait();
  return why;
}

sql::SqlResult<bool> Session::LockAdvisory(const sql::AdvisoryLock& lock) {
  env::HoldLoopLock();
  return locks_.Lock(lock, std::chrono::milliseconds(settings_.Int(SettingId::kQuorumWait)),
                     [this](const std::function<void()>& call) { return RunInterruptible(call); });
}

sql::SqlResult<bool> Session::UnlockAdvisory(const sql::AdvisoryLock& lock) {
  env::HoldLoopLock();
  if (locks_.Unlock(lock)) return true;
  Warn("01000", std::string("you don't own a lock of type ") +
                    (lock.shared ? "ShareLock" : "ExclusiveLock"));
  return false;
}

sql::SqlStatus Session::UnlockAllAdvisory() {
  env::HoldLoopLock();
  locks_.UnlockAll();
  return {};
}

}  // namespace borealis::session
