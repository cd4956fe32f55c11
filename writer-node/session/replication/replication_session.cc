// Implements the SQL functions on slots and publications.
#include "writer-node/session/replication/replication_session.h"

#include <algorithm>

#include "common/env/loop_lock.h"
#include "writer-node/catalog/publications.h"
#include "writer-node/pg_catalog/replication.h"
#include "writer-node/replication/hub.h"
#include "writer-node/replication/pgoutput.h"
#include "writer-node/session/session.h"

namespace borealis::session {
namespace {

class KeptChanges final : public sql::TableFunctionRows {
 public:
  sql::SqlResult<bool> Next(sql::Row* row) override {
    if (!rows.HasNext()) return false;
    SQL_ASSIGN_OR_RETURN(const sql::Row* const next, rows.Next());
    *row = *next;
    return true;
  }

  KeptRows rows;
};

}  // namespace

ReplicationSession& Session::replication() {
  if (replication_ == nullptr) {
    replication_ = static_cast<ReplicationSession*>(
        block_.AddHooks(typeid(ReplicationSession), std::make_unique<ReplicationSession>(this)));
  }
  return *replication_;
}

bool Session::HoldsReplicationState() const {
  return client_.replication || (replication_ != nullptr && replication_->holds_slots());
}

ReplicationSession::ReplicationSession(Session* session)
    : session_(session), slots_(session->manager_->replication().slots()) {}

// The feed has the rows of all published tables, whatever their privileges and policies say. So the
// attribute is needed also in a database that enforces no privileges.
sql::SqlStatus ReplicationSession::RequireReplicationRole() {
  SQL_ASSIGN_OR_RETURN(const catalog::SnapshotPtr catalog, session_->StrongCatalog());
  const catalog::RolePtr role = catalog->FindRoleByOid(session_->current_role());
  if (role != nullptr && (role->superuser || role->replication) && !session_->rights().confined)
    return {};
  return {"42501", "must be superuser or replication role to use replication slots"};
}

sql::SqlResult<uint64_t> ReplicationSession::CurrentLsn() {
  SQL_ASSIGN_OR_RETURN(const wire::Lsn end, slots_.CurrentEnd());
  return end.value();
}

sql::SqlResult<replication::Slots::Created> ReplicationSession::Create(
    const sql::SlotRequest& request) {
  SQL_RETURN_IF_ERROR(RequireReplicationRole());
  if (request.plugin != "pgoutput") {
    return sql::FeatureNotSupported("the output plugin \"" + request.plugin + "\"")
        .WithHint("Use pgoutput, with a publication.");
  }
  if (request.two_phase) return sql::FeatureNotSupported("decoding of two-phase commits");
  if (const txn::Txn* txn = session_->txn(); txn != nullptr && txn->has_writes()) {
    return sql::SqlStatus(
        "25001", "cannot create logical replication slot in transaction that has performed writes");
  }
  SQL_ASSIGN_OR_RETURN(replication::Slots::Created created,
                       slots_.Create(request.name, session_->client_.database_oid,
                                     request.temporary, session_->client_.pid));
  if (request.temporary) held_[request.name] = {created.lease};
  return created;
}

sql::SqlResult<uint64_t> ReplicationSession::CreateSlot(const sql::SlotRequest& request) {
  SQL_ASSIGN_OR_RETURN(const replication::Slots::Created created, Create(request));
  return created.lease->slot().confirmed.value();
}

sql::SqlResult<ReplicationSession::LeasePtr> ReplicationSession::Acquire(const std::string& name) {
  SQL_RETURN_IF_ERROR(RequireReplicationRole());
  if (const auto held = held_.find(name); held != held_.end()) return held->second.lease;
  return slots_.Acquire(name, session_->client_.pid);
}

sql::SqlResult<ReplicationSession::LeasePtr> ReplicationSession::AcquireForReading(
    const std::string& name) {
  SQL_ASSIGN_OR_RETURN(LeasePtr lease, Acquire(name));
  if (lease->slot().database != session_->client_.database_oid) {
    return sql::SqlStatus("55000",
                          "replication slot \"" + name + "\" was not created in this database");
  }
  SQL_RETURN_IF_ERROR(lease->Check());
  return lease;
}

sql::SqlStatus ReplicationSession::DropSlot(const std::string& name) {
  SQL_ASSIGN_OR_RETURN(const LeasePtr lease, Acquire(name));
  held_.erase(name);
  return slots_.Drop(lease->slot());
}

wire::Lsn ReplicationSession::PositionOf(const replication::SlotLease& lease) const {
  const auto held = held_.find(lease.slot().name);
  return std::max(lease.slot().confirmed,
                  held != held_.end() ? held->second.consumed : wire::Lsn());
}

sql::SqlResult<uint64_t> ReplicationSession::AdvanceSlot(const std::string& name, uint64_t lsn) {
  if (lsn == 0) return sql::SqlStatus("22023", "invalid target WAL LSN");
  SQL_ASSIGN_OR_RETURN(const LeasePtr lease, AcquireForReading(name));
  SQL_ASSIGN_OR_RETURN(const wire::Lsn end, slots_.CurrentEnd());
  const wire::Lsn target = std::min(wire::Lsn(lsn), end);
  if (const wire::Lsn now = PositionOf(*lease); target < now) {
    return sql::SqlStatus("55000", "cannot advance replication slot to " +
                                       replication::LsnText(target) + ", minimum is " +
                                       replication::LsnText(now));
  }
  SQL_RETURN_IF_ERROR(lease->Confirm(target));
  return target.value();
}

// The slot moves only when the transaction commits. A statement that stores the changes may be run
// again after a conflict, and must then find them again.
void ReplicationSession::Consume(const LeasePtr& lease, wire::Lsn position) {
  const std::string& name = lease->slot().name;
  Held& held = held_.try_emplace(name, Held{lease}).first->second;
  session_->txn()->OnUndo([this, name, before = std::exchange(held.consumed, position)] {
    if (const auto found = held_.find(name); found != held_.end()) found->second.consumed = before;
  });
}

sql::SqlResult<sql::TableFunctionRowsPtr> ReplicationSession::Changes(
    const sql::ChangesRequest& request) {
  SQL_ASSIGN_OR_RETURN(const LeasePtr lease, AcquireForReading(request.slot));
  SQL_ASSIGN_OR_RETURN(replication::Subscription subscription, Subscribe(request.options));
  if (request.as_text) {
    return sql::SqlStatus("0A000",
                          "logical decoding output plugin \"pgoutput\" produces binary output, but "
                          "this function expects textual data");
  }
  // A feed that grows as fast as it is read must not keep the call from ending.
  SQL_ASSIGN_OR_RETURN(wire::Lsn last, slots_.CurrentEnd());
  if (request.up_to_lsn != 0) last = std::min(last, wire::Lsn(request.up_to_lsn));
  SQL_ASSIGN_OR_RETURN_BASE(const Version version,
                            slots_.txns()->storage()->ReadIndex(txn::TxnOptions().quorum_wait));
  auto changes = std::make_unique<KeptChanges>();
  const SpillPolicy spilling = session_->Spilling();
  uint32_t xid = 0;
  const auto keep = [&](wire::Lsn lsn, ByteView message) {
    return changes->rows.Append(
        {sql::LsnDatum(lsn.value()), sql::Datum::Int(xid), sql::Datum::String(message)}, spilling);
  };
  replication::PgOutput output(std::move(subscription), keep,
                               [this] { return session_->functions_.CheckCancel(); });
  wire::Lsn position = PositionOf(*lease);
  replication::FeedReader reader(slots_.txns(), position, version);
  while (position < last && (request.up_to_changes == 0 ||
                             static_cast<int64_t>(changes->rows.size()) < request.up_to_changes)) {
    SQL_RETURN_IF_ERROR(session_->functions_.CheckCancel());
    SQL_ASSIGN_OR_RETURN(const std::optional<wire::FeedHead> head, reader.Next());
    if (!head || head->end > last) break;
    xid = replication::XidOf(*head);
    SQL_RETURN_IF_ERROR(output.Send(&reader, *head).status());
    position = head->end;
  }
  if (request.consume) Consume(lease, position);
  return sql::TableFunctionRowsPtr(std::move(changes));
}

sql::SqlResult<std::vector<sql::Row>> ReplicationSession::PublicationTables(
    const std::string& publication) {
  const catalog::SnapshotPtr catalog = session_->LookupCatalog();
  const catalog::PublicationPtr found = catalog->FindPublication(publication);
  if (found != nullptr) return catalog::PublicationTableRows(*catalog, *found);
  return sql::SqlStatus("42704", "publication \"" + publication + "\" does not exist");
}

sql::SqlResult<uint32_t> ReplicationSession::ReplicaIdentityIndex(uint32_t table) {
  const catalog::TablePtr found = session_->LookupCatalog()->FindTableByOid(table);
  const auto* index = found == nullptr ? nullptr : catalog::ReplicaIdentityIndex(*found);
  return index == nullptr ? 0 : index->oid;
}

void ReplicationSession::AfterTransaction(bool committed) {
  for (auto& [name, held] : held_) {
    const wire::Lsn consumed = std::exchange(held.consumed, wire::Lsn());
    if (const sql::SqlStatus moved = committed ? held.lease->Confirm(consumed) : sql::SqlStatus();
        !moved.ok()) {
      session_->Warn("01000", "replication slot \"" + name + "\" was not advanced",
                     moved.message());
    }
  }
  std::erase_if(held_, [](const auto& entry) { return !entry.second.lease->slot().temporary; });
}

// A temporary slot that cannot be dropped here is dropped later by the hub of some writer.
void ReplicationSession::OnSessionEnd() {
  EndExport();
  for (const auto& [name, held] : held_) std::ignore = slots_.Drop(held.lease->slot());
  held_.clear();
}

}  // namespace borealis::session
