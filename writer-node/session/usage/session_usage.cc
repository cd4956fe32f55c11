#include "writer-node/session/usage/session_usage.h"

#include "common/env/loop_lock.h"
#include "common/tls/client_certificate.h"
#include "writer-node/session/admission/rule_check.h"
#include "writer-node/session/usage/cluster_usage.h"

namespace borealis::session {

void SessionUsage::BeginSession() {
  flushed_at_ = session_.runner.services().loop->clock().Monotonic();
  own_.sessions = 1;
  Flush(false);
}

void SessionUsage::EndSession(Ending ending) {
  own_.abandoned = ending == Ending::kAbandoned ? 1 : 0;
  own_.fatal = ending == Ending::kFatal ? 1 : 0;
  own_.killed = ending == Ending::kKilled ? 1 : 0;
  has_statement_ = session_.block.state() != TransactionBlock::State::kIdle;
}

void SessionUsage::BeginStatement() {
  has_statement_ = true;
  if (const auto since = std::exchange(idle_since_, std::nullopt))
    own_.idle_in_transaction_us += (session_.statement.began() - *since).count();
  if (!relations_ && !databases_) return;
  if (*session_.settings.Show("stats_fetch_consistency") == "none") ClearSnapshot();
}

void SessionUsage::EndStatement(env::Duration took) {
  own_.active_us += took.count();
  if (session_.block.status() != pgwire::TransactionStatus::kIdle)
    idle_since_ = session_.statement.began() + took;
}

void SessionUsage::AfterTransaction(bool committed) {
  // A failure ends a transaction more than once.
  if (std::exchange(has_statement_, false) || committed)
    ++(committed ? own_.commits : own_.rollbacks);
  Flush(committed);
  ClearSnapshot();
}

void SessionUsage::Flush(bool committed) {
  if (flushed_at_) {
    const Services& services = session_.runner.services();
    const env::MonotonicTime now = services.loop->clock().Monotonic();
    const IoCounts before = std::exchange(flushed_io_, io_);
    own_.oid = session_.client.database_oid;
    own_.session_us = (now - std::exchange(*flushed_at_, now)).count();
    own_.hits = io_.pool_hits - before.pool_hits;
    own_.reads = io_.member_reads - before.member_reads;
    own_.temp_files = io_.temp_files - before.temp_files;
    own_.temp_bytes = io_.temp_bytes - before.temp_bytes;
    own_.deadlocks = io_.deadlocks - before.deadlocks;
    const AccountScope shared;
    services.catalog->usage()->AddTransaction(own_, transaction_, committed);
  }
  own_ = {};
  transaction_.Clear();
}

catalog::SessionDetails SessionUsage::Details() const {
  const ClientIdentity& client = session_.client;
  const tls::Handshake tls = tls::HandshakeOf(session_.connection.stream());
  return {.pid = client.pid,
          .role = client.login_role,
          .database = client.database_oid,
          .tls = ClientUsesTls(session_),
          .tls_version = tls.version,
          .cipher = tls.cipher,
          .cipher_bits = tls.cipher_bits,
          .client_dn = tls.subject,
          .client_serial = tls.serial,
          .issuer_dn = tls.issuer,
          .progress = progress_};
}

void SessionUsage::ClearSnapshot() {
  relations_.reset();
  databases_.reset();
}

sql::SqlResult<const catalog::RelationUsages*> SessionUsage::Relations() {
  env::HoldLoopLock();
  if (!relations_) {
    SQL_ASSIGN_OR_RETURN_BASE(
        relations_, session_.runner.manager().usage().Relations(session_.client.database_oid));
  }
  return &*relations_;
}

sql::SqlResult<const catalog::DatabaseUsages*> SessionUsage::Databases() {
  env::HoldLoopLock();
  if (!databases_) {
    SQL_ASSIGN_OR_RETURN_BASE(databases_, session_.runner.manager().usage().Databases());
  }
  return &*databases_;
}

sql::SqlResult<std::vector<catalog::SessionDetails>> SessionUsage::Sessions() {
  env::HoldLoopLock();
  SQL_ASSIGN_OR_RETURN_BASE(auto sessions, session_.runner.manager().usage().Sessions());
  return sessions;
}

}  // namespace borealis::session
