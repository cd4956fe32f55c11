// Resumes a proxy's session from its token and saved state, in place of a login.
#include "writer-node/session/admission/rule_check.h"
#include "writer-node/session/audit/session_log.h"
#include "writer-node/session/login.h"
#include "writer-node/session/pooling/pooled_session.h"
#include "writer-node/session/session.h"

namespace borealis::session {
namespace {

constexpr std::chrono::milliseconds kResumeCatalogTimeout{2000};

}  // namespace

// A session without a writer cannot be found by pg_terminate_backend, so whatever has been done
// since to lock its role out must take effect here.
sql::SqlStatus PooledSession::Readmit(const catalog::CatalogSnapshot& catalog,
                                      const catalog::RoleDescriptor& role,
                                      const TokenContents& token) {
  const bool expired = !token.by_certificate && role.valid_until &&
                       *role.valid_until < session_.functions_.ClockTimestamp();
  if (!role.can_login || expired) {
    return {"28000", "role \"" + role.name + "\" is no longer permitted to log in"};
  }
  const catalog::DatabasePtr database = catalog.FindDatabaseByOid(token.database);
  if (database == nullptr) return {"3D000", "the session's database has been dropped"};
  SQL_ASSIGN_OR_RETURN(const connection_rules::Method method,
                       CheckConnectionRules(session_.parts_, catalog, {role.name, database->name}));
  if (token.by_certificate && method != connection_rules::Method::kCertificate) {
    return sql::SqlStatus("28000", "the connection rules now ask for the password of user \"" +
                                       role.name + "\"")
        .WithHint("Connect again.");
  }
  session_.client_.user = role.name;
  session_.client_.login_role = role.oid;
  session_.client_.database = database->name;
  SQL_RETURN_IF_ERROR(EnterDatabase(session_.parts_, catalog, role));
  ApplyServerSettings(session_.parts_);
  session_.work_.Begin(session_.client_);
  SQL_RETURN_IF_ERROR(state_.Restore(token, open().state));
  Settings& settings = session_.settings_;
  settings.SetInternal(SettingId::kTransactionIsolation,
                       settings.Text(SettingId::kDefaultTransactionIsolation));
  if (open().lost_block != 0) {
    return session_.block_.BeginLost(open().lost_block, open().loss_reported);
  }
  const auto idle_limit = static_cast<uint64_t>(settings.Int(SettingId::kIdleSessionTimeout));
  if (idle_limit > 0 && open().idle_ms > idle_limit) {
    return {"57P05", "terminating connection due to idle-session timeout"};
  }
  return {};
}

// Ending without a word tells the proxy to try again, here or elsewhere. Unlike a login, this never
// falls back to the catalog at hand, which may lack a change of the password.
bool PooledSession::Resume() {
  const Services& services = session_.services_;
  const Result<Version> version = services.txns->storage()->ReadIndex(kResumeCatalogTimeout);
  if (!version.ok()) return false;
  const Result<catalog::SnapshotPtr> catalog = services.catalog->At(*version);
  if (!catalog.ok()) return false;
  const Result<TokenContents> token =
      VerifyToken(SessionState::TokenOf(open().state), state_.bearer(),
                  session_.manager_->mock_secret(), **catalog);
  if (!token.ok()) {
    return Login(session_.parts_)
        .Refuse(
            sql::SqlStatus("28000", "the session of user \"" + open().user + "\" cannot be resumed")
                .WithDetail("The role was dropped or its password has changed since the login.")
                .WithHint("Connect again."));
  }
  const catalog::RolePtr role = (*catalog)->FindRoleByOid(token->role);
  if (session_.statement_.terminating() || !session_.manager_->TakeSlot(role->superuser))
    return false;
  session_.client_.has_slot = true;
  Begin(*role, token->by_certificate);
  // With borealis.read_consistency = local, it still sees all that it has written or read.
  session_.block_.ReadAtLeast(*version);
  if (const sql::SqlStatus status = Readmit(**catalog, *role, *token); !status.ok()) {
    return Login(session_.parts_).Refuse(status);
  }
  stream_.open().state = {};
  cancel_key_ = open().cancel_key;
  session_.connection_.set_logged_in();
  session_.idle_since_ = services.loop->clock().Monotonic();
  NoteAdmission();
  session_.client_.admitted = true;
  LogSessionResumed(session_.parts_);
  // The client may last have been told values that a lost transaction had set.
  session_.output_.ReportSettings();
  ReportReady();
  return session_.connection_.Flush().ok();
}

}  // namespace borealis::session
