// Runs the commands of a replication connection ("Streaming Replication Protocol" in PostgreSQL
// 15's manual).
#include <cstdio>

#include "common/base/checksum.h"
#include "writer-node/replication/hub.h"
#include "writer-node/session/client_text.h"
#include "writer-node/session/cluster_view.h"
#include "writer-node/session/replication/replication_session.h"
#include "writer-node/session/replication/wal_sender.h"
#include "writer-node/session/session.h"

namespace borealis::session {

using replication::Command;

bool ReplicationSession::RunCommand(std::string_view text) {
  EndExport();
  const sql::SqlResult<Command> command = replication::ParseCommand(text);
  if (command.ok() && command->kind == Command::Kind::kNone) return false;
  // statement_timeout does not apply.
  Session& s = *session_;
  s.statement_.Begin(std::chrono::milliseconds(0));
  sql::SqlStatus status = command.ok() ? s.block_.CheckUsable() : command.status();
  if (status.ok()) status = Dispatch(*command);
  s.statement_.End();
  if (status.sqlstate() == "57P01") s.statement_.MakeFatal();
  if (!status.ok() && !s.output_.closed()) s.FailStatement(status);
  return true;
}

sql::SqlStatus ReplicationSession::Dispatch(const Command& command) {
  switch (command.kind) {
    case Command::Kind::kIdentifySystem:
      return IdentifySystem();
    case Command::Kind::kCreateSlot:
      return CreateSlotCommand(command);
    case Command::Kind::kDropSlot:
      return DropSlotCommand(command);
    case Command::Kind::kStart:
      return StartReplication(command);
    case Command::Kind::kNone:
      break;
  }
  return {};
}

void ReplicationSession::SendResult(const std::vector<Field>& fields, std::string_view tag) {
  std::vector<planner::OutputColumn> columns;
  for (const Field& field : fields) columns.push_back({field.name, {field.type, -1}});
  session_->output_.SendRowDescription(columns, columns.size(), {});
  pgwire::Encoder& out = session_->connection_.out();
  out.BeginRow(fields.size());
  for (const Field& field : fields) {
    field.value ? out.Column(ToClientLossy(session_->settings_.client_encoding(), *field.value))
                : out.NullColumn();
  }
  out.EndRow();
  out.CommandComplete(tag);
}

sql::SqlStatus ReplicationSession::IdentifySystem() {
  SQL_ASSIGN_OR_RETURN(const wire::Lsn end, slots_.CurrentEnd());
  // Some clients read it as a signed number.
  const uint64_t system = Hash64(slots_.options().cluster.ToString()) >> 1;
  SendResult({{"systemid", sql::oid::kText, std::to_string(system)},
              {"timeline", sql::oid::kInt4, "1"},
              {"xlogpos", sql::oid::kText, replication::LsnText(end)},
              {"dbname", sql::oid::kText, session_->client_.database}},
             "IDENTIFY_SYSTEM");
  return {};
}

sql::SqlStatus ReplicationSession::CheckSnapshotAction(Command::Snapshot action) const {
  TransactionBlock& block = session_->block_;
  const bool in_block = block.state() == TransactionBlock::State::kBlock;
  if (action == Command::Snapshot::kExport && in_block) {
    return {"25001",
            "CREATE_REPLICATION_SLOT ... (SNAPSHOT 'export') must not be called inside a "
            "transaction"};
  }
  if (action != Command::Snapshot::kUse) return {};
  const std::string command = "CREATE_REPLICATION_SLOT ... (SNAPSHOT 'use') must ";
  if (!in_block) return {"25P01", command + "be called inside a transaction"};
  if (block.isolation() != txn::Isolation::kRepeatableRead) {
    return {"25001", command + "be called in REPEATABLE READ isolation mode transaction"};
  }
  if (block.txn()->snapshot() || block.txn()->reads_past()) {
    return {"25001", command + "be called before any query"};
  }
  if (block.savepoints() > 0) return {"25001", command + "not be called in a subtransaction"};
  return {};
}

sql::SqlStatus ReplicationSession::CreateSlotCommand(const Command& command) {
  SQL_RETURN_IF_ERROR(CheckSnapshotAction(command.snapshot));
  SQL_ASSIGN_OR_RETURN(replication::Slots::Created created, Create(command.slot));
  const Version version = created.snapshot->snapshot();
  if (command.snapshot == Command::Snapshot::kUse) {
    SQL_RETURN_IF_BASE_ERROR(session_->txn()->UseSnapshot(version, /*ageless=*/true));
    session_->block_.set_has_queried();
  } else if (command.snapshot == Command::Snapshot::kExport) {
    char id[48];
    std::snprintf(id, sizeof id, "%08X-%08X-1", static_cast<unsigned>(session_->client_.pid),
                  static_cast<unsigned>(session_->services_.random->U64()));
    export_id_ = id;
    export_holder_ = std::move(created.snapshot);
    session_->manager_->cluster().local_snapshots()[export_id_] = {
        .version = version.value(), .database = session_->client_.database_oid, .of_slot = true};
  }
  const replication::Slot& slot = created.lease->slot();
  SendResult({{"slot_name", sql::oid::kText, slot.name},
              {"consistent_point", sql::oid::kText, replication::LsnText(slot.confirmed)},
              {"snapshot_name", sql::oid::kText,
               export_id_.empty() ? std::nullopt : std::optional(export_id_)},
              {"output_plugin", sql::oid::kText, command.slot.plugin}},
             "CREATE_REPLICATION_SLOT");
  return {};
}

void ReplicationSession::EndExport() {
  if (export_holder_ == nullptr) return;
  ClusterView& cluster = session_->manager_->cluster();
  cluster.local_snapshots().erase(std::exchange(export_id_, ""));
  cluster.HoldSnapshotBriefly(std::move(export_holder_));
}

sql::SqlStatus ReplicationSession::DropSlotCommand(const Command& command) {
  sql::SqlStatus status = DropSlot(command.slot.name);
  while (command.wait && status.sqlstate() == "55006") {
    SQL_RETURN_IF_ERROR(session_->functions_.Sleep(0.05));
    status = DropSlot(command.slot.name);
  }
  if (status.ok()) session_->connection_.out().CommandComplete("DROP_REPLICATION_SLOT");
  return status;
}

sql::SqlStatus ReplicationSession::StartReplication(const Command& command) {
  Session& s = *session_;
  if (s.block_.state() != Session::IdleState()) {
    return {"25001", "START_REPLICATION cannot run inside a transaction block"};
  }
  SQL_ASSIGN_OR_RETURN(const LeasePtr lease, AcquireForReading(command.slot.name));
  SQL_ASSIGN_OR_RETURN(replication::Subscription subscription, Subscribe(command.options));
  // Such a subscriber has followed another cluster, and would miss all changes up to there.
  SQL_ASSIGN_OR_RETURN(const wire::Lsn end, slots_.CurrentEnd());
  if (command.start > end) {
    return {"55000", "requested starting point " + replication::LsnText(command.start) +
                         " is ahead of the change feed's position " + replication::LsnText(end)};
  }
  const auto check_session = [&s]() -> sql::SqlStatus {
    if (s.drain_ || s.statement_.terminating()) return s.TerminationReason();
    return s.functions_.CheckCancel();
  };
  WalSender sender({&s.connection_, s.services_.loop, &s.manager_->replication(), check_session,
                    std::chrono::milliseconds(s.settings_.Int(SettingId::kWalSenderTimeout))},
                   lease.get(), std::move(subscription), command.start);
  sql::SqlStatus status = sender.Run();
  if (sender.connection_lost()) s.output_.Close();
  if (!status.ok()) return status;
  s.connection_.out().CommandComplete("COPY 0");
  s.connection_.out().CommandComplete("START_REPLICATION");
  return {};
}

}  // namespace borealis::session
