// A simulated read committed transaction: a drawn list of steps, which use a real lock client.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "common/env/random.h"
#include "common/locks/certified.h"
#include "common/locks/client.h"
#include "tests/lock_sim/database.h"

namespace borealis::lock_sim {

class Transaction {
 public:
  Transaction(Database* database, locks::Client* client, env::Random* random, uint64_t session);
  ~Transaction();
  Transaction(const Transaction&) = delete;
  Transaction& operator=(const Transaction&) = delete;

  // Takes the next step, unless it waits for a lock. Returns false once it has ended.
  bool Step();
  // Ends its wait, as lock_timeout does, and rolls back.
  void Interrupt();
  bool committed() const { return static_cast<bool>(committed_); }
  bool waited_in_deadlock() const { return deadlocked_; }

 private:
  void PlanUpdates();
  void PlanStatement(const std::vector<TableId>& tables);
  uint32_t DrawRow();
  void PlanIndexBuild(TableId table);
  void PlanOnlineIndexStep(TableId table);
  void PlanTableLock(TableId table, wire::LockKind kind);
  // `then` runs if the request is granted.
  void Ask(locks::LockRequest request, std::function<void(const locks::LockAnswer&)> then);
  void NoteGranted(const std::vector<wire::LockItem>& items);
  void OnRowsLocked(const std::vector<wire::LockItem>& items, const locks::LockAnswer& answer);
  // Returns the table's descriptor, and makes the commit depend on it.
  uint64_t UseDescriptor(TableId table);
  void SetDescriptor(TableId table, uint64_t value);
  void CopyToIndex(TableId table, uint32_t row, uint64_t descriptor, uint64_t value);
  void Commit();
  void ForgetGrants(const std::function<bool(const Bytes&, wire::LockKind)>& which);

  Database* const database_;
  locks::Client* const client_;
  env::Random* const random_;
  const locks::Owner owner_;
  std::deque<std::function<void()>> steps_;
  std::optional<locks::LockAnswer> answer_;
  bool waiting_ = false;
  bool deadlocked_ = false;
  bool optimistic_ = false;  // may be rejected although no lock was lost
  Version snapshot_;
  Version committed_;
  wire::RequestBuilder request_;
  std::vector<locks::TableLock> table_locks_;
  std::vector<Bytes> incremented_;
};

}  // namespace borealis::lock_sim
