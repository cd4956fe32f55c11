// A session's side of logical replication (docs/design/change-feed.md): the SQL functions on slots,
// and the commands of a replication connection.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/sql/replication.h"
#include "writer-node/replication/commands.h"
#include "writer-node/replication/slots.h"
#include "writer-node/replication/subscription.h"
#include "writer-node/session/transaction.h"

namespace borealis::session {

class Session;

// Owned by the session's transaction block, and used in the session's fiber.
class ReplicationSession final : public sql::ReplicationAccess, public TransactionHooks {
 public:
  explicit ReplicationSession(Session* session);

  // Runs and answers the text of a simple query if it is a replication command, and returns whether
  // it was. Defined in replication_commands.cc.
  bool RunCommand(std::string_view text);
  bool holds_slots() const { return !held_.empty(); }

  sql::SqlResult<uint64_t> CurrentLsn() override;
  sql::SqlResult<uint64_t> CreateSlot(const sql::SlotRequest& request) override;
  sql::SqlStatus DropSlot(const std::string& name) override;
  sql::SqlResult<uint64_t> AdvanceSlot(const std::string& name, uint64_t lsn) override;
  sql::SqlResult<sql::TableFunctionRowsPtr> Changes(const sql::ChangesRequest& request) override;
  sql::SqlResult<std::vector<sql::Row>> PublicationTables(const std::string& publication) override;
  sql::SqlResult<uint32_t> ReplicaIdentityIndex(uint32_t table) override;

  void AfterTransaction(bool committed) override;
  void OnSessionEnd() override;

 private:
  using LeasePtr = std::shared_ptr<replication::SlotLease>;
  // A temporary slot, or one that the open transaction has consumed changes of.
  struct Held {
    LeasePtr lease;
    wire::Lsn consumed = {};  // confirmed when the transaction commits
  };
  // The name, type and value of each column.
  struct Field {
    std::string name;
    uint32_t type = 0;
    std::optional<std::string> value;
  };

  // ---- replication_session.cc
  sql::SqlStatus RequireReplicationRole();
  sql::SqlResult<replication::Slots::Created> Create(const sql::SlotRequest& request);
  sql::SqlResult<LeasePtr> Acquire(const std::string& name);
  // Also requires that the slot belongs to this database, and is not lost.
  sql::SqlResult<LeasePtr> AcquireForReading(const std::string& name);
  // Returns where the slot stands for this transaction.
  wire::Lsn PositionOf(const replication::SlotLease& lease) const;
  void Consume(const LeasePtr& lease, wire::Lsn position);

  // ---- plugin_options.cc
  sql::SqlResult<replication::Subscription> Subscribe(const sql::PluginOptions& options);

  // ---- replication_commands.cc
  sql::SqlStatus Dispatch(const replication::Command& command);
  sql::SqlStatus IdentifySystem();
  sql::SqlStatus CheckSnapshotAction(replication::Command::Snapshot action) const;
  sql::SqlStatus CreateSlotCommand(const replication::Command& command);
  sql::SqlStatus DropSlotCommand(const replication::Command& command);
  sql::SqlStatus StartReplication(const replication::Command& command);
  void SendResult(const std::vector<Field>& fields, std::string_view tag);
  void EndExport();

  Session* const session_;
  replication::Slots& slots_;
  std::map<std::string, Held> held_;
  // The snapshot of the slot that was created last. It can be imported until the next command.
  std::string export_id_;
  std::unique_ptr<txn::Txn> export_holder_;
};

}  // namespace borealis::session
