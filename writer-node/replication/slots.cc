// A slot's row names an epoch, and the session that chose it holds the slot for as long as its
// writer says so when asked. Giving a slot up therefore writes nothing, and the slot of a dead
// writer is free at once. If a writer that did not answer is still running, its session ends when
// it sees the new epoch; until then the subscriber may get changes twice, but never loses one.
#include "writer-node/replication/slots.h"

#include <algorithm>

#include "common/env/fiber.h"
#include "common/wire/keys.h"

namespace borealis::replication {
namespace {

constexpr int kSlotTriesMax = 100;
constexpr size_t kSlotNameBytesMax = 63;

std::string SlotNamed(const std::string& name) {
  return "replication slot \"" + name + "\"";
}

sql::SqlStatus CheckSlotName(const std::string& name) {
  const std::string subject = "replication slot name \"" + name + "\"";
  if (name.empty()) return {"42602", subject + " is too short"};
  if (name.size() > kSlotNameBytesMax) return {"42622", subject + " is too long"};
  if (name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_") == name.npos) return {};
  return sql::SqlStatus("42602", subject + " contains invalid character")
      .WithHint(
          "Replication slot names may only contain lower case letters, numbers, and the underscore "
          "character.");
}

sql::SqlStatus StoreSlot(txn::Txn* txn, const Slot& slot) {
  return sql::FromStatus(txn->Put(SlotKey(slot.name), EncodeSlot(slot), txn::AccessKind::kUpdate));
}

}  // namespace

int32_t HolderAmong(const std::vector<catalog::SlotUserRow>& users, const Slot& slot) {
  const auto found = std::ranges::find(users, slot.epoch, &catalog::SlotUserRow::epoch);
  return found == users.end() ? 0 : found->pid;
}

SlotLease::SlotLease(Slots* slots, int32_t pid) : slots_(slots) {
  progress_.pid = pid;
  slots_->leases_.push_back(this);
}

SlotLease::~SlotLease() {
  slots_->leases_.remove(this);
}

void SlotLease::Follow(const std::optional<Slot>& stored) {
  taken_over_ |= !stored || stored->epoch != slot_.epoch;
  slot_.lost |= !taken_over_ && stored->lost;
}

sql::SqlStatus SlotLease::Check() const {
  if (taken_over_) return {"55006", SlotNamed(slot_.name) + " was taken over by another session"};
  if (!slot_.lost) return {};
  return sql::SqlStatus("55000", "can no longer get changes from " + SlotNamed(slot_.name))
      .WithDetail(slot_.cluster == slots_->options_.cluster.ToString()
                      ? "This slot has been invalidated because it exceeded the maximum reserved "
                        "size."
                      : "This slot belongs to the cluster that this one was restored from.")
      .WithHint("Drop the slot, and let its subscriber copy the tables again.");
}

sql::SqlStatus SlotLease::Confirm(Lsn position) {
  if (position <= slot_.confirmed) return {};
  const auto advance = [&](txn::Txn* txn) -> sql::SqlStatus {
    SQL_ASSIGN_OR_RETURN_BASE(std::optional<Slot> stored, slots_->Read(txn, slot_.name));
    Follow(stored);
    SQL_RETURN_IF_ERROR(Check());
    stored->confirmed = std::max(stored->confirmed, position);
    return StoreSlot(txn, *stored);
  };
  SQL_RETURN_IF_ERROR(slots_->Transact(advance).status());
  slot_.confirmed = position;
  return {};
}

sql::SqlResult<Version> Slots::Transact(const std::function<sql::SqlStatus(txn::Txn*)>& body) {
  for (int tries = 1;; ++tries) {
    const auto txn = txns()->Begin({});
    txn->BeginStatement();
    sql::SqlStatus status = body(txn.get());
    if (status.ok()) {
      const Result<txn::CommitResult> committed = txn->Commit();
      if (committed.ok()) return std::max(committed->version, txn->snapshot());
      status = sql::FromStatus(committed.status());
    }
    if (status.sqlstate() != "40001" || tries == kSlotTriesMax) return status;
    SQL_RETURN_IF_BASE_ERROR(
        env::FiberSleep(env::Duration(static_cast<int64_t>(random_->Uniform(5000)))));
  }
}

Result<Slot> Slots::SlotOfRow(ByteView value) const {
  ASSIGN_OR_RETURN(Slot slot, DecodeSlot(value));
  slot.lost |= slot.cluster != options_.cluster.ToString();
  return slot;
}

Result<std::optional<Slot>> Slots::Read(txn::Txn* txn, const std::string& name) const {
  if (name.size() > kSlotNameBytesMax) return std::optional<Slot>();
  ASSIGN_OR_RETURN(const std::optional<Bytes> value, txn->Get(SlotKey(name)));
  if (!value) return std::optional<Slot>();
  ASSIGN_OR_RETURN(Slot slot, SlotOfRow(*value));
  return std::optional(std::move(slot));
}

Result<std::vector<Slot>> Slots::ReadAll(txn::Txn* txn) const {
  std::vector<Slot> slots;
  txn::ScanSpec spec{SlotKey(""), wire::PrefixEnd(SlotKey(""))};
  for (bool more = true; more;) {
    ASSIGN_OR_RETURN(const txn::ScanPage page, txn->Scan(spec));
    for (const txn::KeyValue& row : page.rows) {
      ASSIGN_OR_RETURN(slots.emplace_back(), SlotOfRow(row.value));
    }
    more = page.more;
    spec.start = page.resume;
  }
  return slots;
}

Result<bool> Slots::HasDatabase(txn::Txn* txn, const Slot& slot) const {
  ASSIGN_OR_RETURN(const catalog::SnapshotPtr catalog, catalog_->At(txn->snapshot()));
  return catalog->FindDatabaseByOid(slot.database) != nullptr;
}

Result<int32_t> Slots::HolderOf(const Slot& slot) const {
  ASSIGN_OR_RETURN(const auto users, Users());
  return HolderAmong(users, slot);
}

std::vector<catalog::SlotUserRow> Slots::LocalUsers() const {
  std::vector<catalog::SlotUserRow> users;
  for (const SlotLease* lease : leases_) users.push_back(lease->progress_);
  return users;
}

// The lease shows the new epoch before it is committed, so whoever reads it also finds its holder.
Status Slots::Take(txn::Txn* txn, Slot slot, SlotLease* lease) {
  slot.epoch = random_->U64() | 1;
  lease->progress_.slot = slot.name;
  lease->progress_.epoch = slot.epoch;
  lease->slot_ = std::move(slot);
  return txn->Put(SlotKey(lease->slot_.name), EncodeSlot(lease->slot_), txn::AccessKind::kUpdate);
}

sql::SqlStatus Slots::CheckRoomFor(txn::Txn* txn, const std::string& name) const {
  SQL_ASSIGN_OR_RETURN_BASE(const std::vector<Slot> slots, ReadAll(txn));
  size_t others = 0;
  for (const Slot& slot : slots) {
    SQL_ASSIGN_OR_RETURN_BASE(bool exists, HasDatabase(txn, slot));
    if (exists && slot.name == name && slot.temporary) {
      SQL_ASSIGN_OR_RETURN_BASE(const int32_t holder, HolderOf(slot));
      exists = holder != 0;
    }
    if (exists && slot.name == name) return {"42710", SlotNamed(name) + " already exists"};
    others += exists ? 1 : 0;
  }
  if (others < options_.slots_max) return {};
  return sql::SqlStatus("53400", "all replication slots are in use")
      .WithHint("Free one or increase max_replication_slots.");
}

sql::SqlResult<Slots::Created> Slots::Create(const std::string& name, catalog::Oid database,
                                             bool temporary, int32_t pid) {
  SQL_RETURN_IF_ERROR(CheckSlotName(name));
  Created created{std::make_shared<SlotLease>(this, pid), nullptr};
  const auto create = [&](txn::Txn* txn) -> sql::SqlStatus {
    // Trimming writes this row. Of the two, the one that commits second has seen the other.
    SQL_RETURN_IF_BASE_ERROR(txn->Lock(TrimStateKey(), txn::AccessKind::kUpdate).status());
    SQL_RETURN_IF_ERROR(CheckRoomFor(txn, name));
    SQL_ASSIGN_OR_RETURN_BASE(const Lsn end, FeedEnd(txn));
    created.snapshot = txns()->Begin({});
    SQL_RETURN_IF_BASE_ERROR(created.snapshot->UseSnapshot(txn->snapshot(), /*ageless=*/true));
    return sql::FromStatus(Take(txn,
                                {name, database, options_.cluster.ToString(), end, 0, temporary},
                                created.lease.get()));
  };
  SQL_ASSIGN_OR_RETURN(created.lease->version_, Transact(create));
  return created;
}

sql::SqlResult<std::shared_ptr<SlotLease>> Slots::Acquire(const std::string& name, int32_t pid) {
  auto lease = std::make_shared<SlotLease>(this, pid);
  sql::SqlStatus missing("42704", SlotNamed(name) + " does not exist");
  const auto acquire = [&](txn::Txn* txn) -> sql::SqlStatus {
    SQL_ASSIGN_OR_RETURN_BASE(std::optional<Slot> slot, Read(txn, name));
    if (!slot) return missing;
    SQL_ASSIGN_OR_RETURN_BASE(const bool has_database, HasDatabase(txn, *slot));
    SQL_ASSIGN_OR_RETURN_BASE(const int32_t holder, HolderOf(*slot));
    if (holder != 0) {
      return {"55006", SlotNamed(name) + " is active for PID " + std::to_string(holder)};
    }
    if (!has_database || slot->temporary) return missing;
    return sql::FromStatus(Take(txn, *std::move(slot), lease.get()));
  };
  SQL_ASSIGN_OR_RETURN(lease->version_, Transact(acquire));
  return lease;
}

sql::SqlStatus Slots::Drop(const Slot& slot) {
  const auto drop = [&](txn::Txn* txn) -> sql::SqlStatus {
    SQL_ASSIGN_OR_RETURN_BASE(const std::optional<Slot> stored, Read(txn, slot.name));
    if (!stored) return {};
    if (stored->epoch != slot.epoch) return {"55006", SlotNamed(slot.name) + " is active"};
    return sql::FromStatus(txn->Delete(SlotKey(slot.name), txn::AccessKind::kUpdate));
  };
  return Transact(drop).status();
}

sql::SqlStatus Slots::MarkLost(const Slot& slot) {
  const auto mark = [&](txn::Txn* txn) -> sql::SqlStatus {
    SQL_ASSIGN_OR_RETURN_BASE(std::optional<Slot> stored, Read(txn, slot.name));
    SQL_ASSIGN_OR_RETURN_BASE(const Lsn end, FeedEnd(txn));
    if (!stored || stored->lost) return {};
    if (end.value() - stored->confirmed.value() <= options_.keep_bytes_max) return {};
    stored->lost = true;
    return StoreSlot(txn, *stored);
  };
  return Transact(mark).status();
}

sql::SqlResult<Lsn> Slots::CurrentEnd() {
  const auto txn = txns()->Begin({});
  txn->BeginStatement();
  SQL_ASSIGN_OR_RETURN_BASE(const Lsn end, FeedEnd(txn.get()));
  return end;
}

sql::SqlResult<std::vector<catalog::SlotRow>> Slots::Rows() {
  const auto txn = txns()->Begin({});
  txn->BeginStatement();
  std::vector<catalog::SlotRow> rows;
  SQL_ASSIGN_OR_RETURN_BASE(const std::vector<Slot> slots, ReadAll(txn.get()));
  if (slots.empty()) return rows;
  SQL_ASSIGN_OR_RETURN_BASE(const Lsn end, FeedEnd(txn.get()));
  SQL_ASSIGN_OR_RETURN_BASE(const auto users, Users());
  for (const Slot& slot : slots) {
    SQL_ASSIGN_OR_RETURN_BASE(const bool has_database, HasDatabase(txn.get(), slot));
    if (!has_database) continue;
    const uint64_t limit = slot.confirmed.value() + options_.keep_bytes_max;
    rows.push_back({slot.name, slot.database, slot.temporary, HolderAmong(users, slot),
                    slot.confirmed.value(), slot.lost, static_cast<int64_t>(limit - end.value())});
  }
  return rows;
}

void Slots::WakeHolders() {
  for (const SlotLease* lease : leases_) {
    if (lease->wake_ != nullptr) lease->wake_();
  }
}

void Slots::OnSlotWritten(Version version, const wire::StreamAccess& access) {
  for (SlotLease* lease : leases_) {
    const bool later = lease->version_ && version > lease->version_;
    if (!later || wire::KeySuffix(access.key) != lease->slot_.name) continue;
    const Result<Slot> stored = SlotOfRow(access.value);
    lease->Follow(stored.ok() ? std::optional(*stored) : std::nullopt);
    if (!lease->Check().ok() && lease->wake_ != nullptr) lease->wake_();
  }
}

}  // namespace borealis::replication
