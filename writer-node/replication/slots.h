// Replication slots, which belong to the cluster (docs/design/change-feed.md, "Slots").
//
// Each operation is a short transaction of its own, which is not rolled back with the caller's.
// Loop thread only; calls that return a status block the fiber.
#pragma once

#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/env/random.h"
#include "common/sql/error.h"
#include "writer-node/catalog/catalog.h"
#include "writer-node/catalog/replication_rows.h"
#include "writer-node/replication/feed_reader.h"
#include "writer-node/replication/slot_rows.h"

namespace borealis::replication {

struct SlotOptions {
  ClusterId cluster = {};
  uint64_t keep_bytes_max = uint64_t{4} << 30;  // max_slot_wal_keep_size
  size_t slots_max = 64;                        // max_replication_slots
};

class Slots;

// A session's hold on a slot. While it lives, no other session gets the slot, unless this writer
// cannot be reached.
class SlotLease {
 public:
  SlotLease(Slots* slots, int32_t pid);
  ~SlotLease();
  SlotLease(const SlotLease&) = delete;
  SlotLease& operator=(const SlotLease&) = delete;

  const Slot& slot() const { return slot_; }
  // Returns a version that covers every commit that was acknowledged before the slot was taken.
  Version version() const { return version_; }
  // What pg_stat_replication shows of the holder.
  catalog::SlotUserRow& progress() { return progress_; }
  // `wake` is called when the feed grows or Check() starts to fail. It must not block.
  void set_wake(std::function<void()> wake) { wake_ = std::move(wake); }

  // Fails with 55000 if the slot is lost, and with 55006 if another session has taken it.
  sql::SqlStatus Check() const;
  // Moves the slot forward, if `position` is ahead of it.
  sql::SqlStatus Confirm(Lsn position);

 private:
  friend class Slots;
  // Takes in the slot's row as it is now; none if it was dropped.
  void Follow(const std::optional<Slot>& stored);

  Slots* const slots_;
  Slot slot_;
  Version version_;
  catalog::SlotUserRow progress_;
  std::function<void()> wake_;
  bool taken_over_ = false;
};

class Slots {
 public:
  // Returns the sessions of all writers that hold a slot.
  using AskUsers = std::function<Result<std::vector<catalog::SlotUserRow>>()>;

  // Borrows the catalog and `random`.
  Slots(catalog::Catalog* catalog, env::Random* random, const SlotOptions& options, AskUsers ask)
      : catalog_(catalog), random_(random), options_(options), ask_(std::move(ask)) {}

  struct Created {
    std::shared_ptr<SlotLease> lease;
    // Holds the version that has exactly the transactions which the slot does not send.
    std::unique_ptr<txn::Txn> snapshot;
  };
  // Fails with 42602 or 42622 for a bad name, 42710 for a taken one, and 53400 at the limit.
  sql::SqlResult<Created> Create(const std::string& name, catalog::Oid database, bool temporary,
                                 int32_t pid);
  // Fails with 42704 if there is no such slot, and with 55006 if it is in use.
  sql::SqlResult<std::shared_ptr<SlotLease>> Acquire(const std::string& name, int32_t pid);
  // Drops the slot unless its epoch has changed. Dropping one that is gone succeeds.
  sql::SqlStatus Drop(const Slot& slot);
  sql::SqlStatus MarkLost(const Slot& slot);

  // Returns all stored slots. Those of another cluster have `lost` set.
  Result<std::vector<Slot>> ReadAll(txn::Txn* txn) const;
  // Returns false for a slot whose database has been dropped. Such a slot counts as dropped too.
  Result<bool> HasDatabase(txn::Txn* txn, const Slot& slot) const;
  sql::SqlResult<std::vector<catalog::SlotRow>> Rows();
  sql::SqlResult<Lsn> CurrentEnd();

  Result<std::vector<catalog::SlotUserRow>> Users() const { return ask_(); }
  std::vector<catalog::SlotUserRow> LocalUsers() const;
  const SlotOptions& options() const { return options_; }
  txn::TxnManager* txns() const { return catalog_->manager(); }

  // ---- for the observer of the applied stream
  void WakeHolders();
  void OnSlotWritten(Version version, const wire::StreamAccess& access);

 private:
  friend class SlotLease;
  // Runs `body` and commits, again after a conflict. Returns the version that it is valid at.
  sql::SqlResult<Version> Transact(const std::function<sql::SqlStatus(txn::Txn*)>& body);
  Result<std::optional<Slot>> Read(txn::Txn* txn, const std::string& name) const;
  Result<Slot> SlotOfRow(ByteView value) const;
  // Returns the pid of the session that holds the slot, or 0.
  Result<int32_t> HolderOf(const Slot& slot) const;
  sql::SqlStatus CheckRoomFor(txn::Txn* txn, const std::string& name) const;
  Status Take(txn::Txn* txn, Slot slot, SlotLease* lease);

  catalog::Catalog* const catalog_;
  env::Random* const random_;
  const SlotOptions options_;
  const AskUsers ask_;
  std::list<SlotLease*> leases_;
};

// Returns the pid of the one of `users` that holds the slot, or 0.
int32_t HolderAmong(const std::vector<catalog::SlotUserRow>& users, const Slot& slot);

}  // namespace borealis::replication
