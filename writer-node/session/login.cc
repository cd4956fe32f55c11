// From the first byte to ReadyForQuery. docs/design/authentication.md.
#include "writer-node/session/login.h"

#include <algorithm>

#include "common/pki/certificate.h"
#include "writer-node/pgwire/scram.h"
#include "writer-node/session/admission/rule_check.h"
#include "writer-node/session/audit/log_text.h"
#include "writer-node/session/audit/session_log.h"
#include "writer-node/session/code/code_session.h"
#include "writer-node/session/errors.h"
#include "writer-node/session/pooling/pooled_session.h"

namespace borealis::session {
namespace {

// How long a login waits for the members to say which catalog is the newest; then the one at hand
// counts, so that logins work while there is no quorum.
constexpr std::chrono::milliseconds kFreshCatalogTimeout{1000};
// A login that has waited so long behind wrong passwords is refused without a look at its own.
constexpr env::Duration kThrottleWaitMax = std::chrono::seconds(5);
constexpr env::Duration kThrottleStepMax = std::chrono::milliseconds(250);

std::string MakeNonce(env::Random& random) {
  return pgwire::Base64Encode(random.FillBytes(pgwire::kScramNonceBytes));
}

const std::string* FindParameter(const pgwire::StartupPacket& packet, std::string_view name) {
  for (const auto& [key, value] : packet.parameters) {
    if (key == name) return &value;
  }
  return nullptr;
}

bool AsksForPhysicalReplication(const pgwire::StartupPacket& packet) {
  const std::string* value = FindParameter(packet, "replication");
  return value != nullptr && ParseSettingBool(*value).value_or(false);
}

}  // namespace

bool Login::Refuse(const sql::SqlStatus& status) {
  if (pooled_ != nullptr && pooled_->open().resume) {
    session_.settings.UseDefaults(manager_->defaults());
    user_ = pooled_->open().user;
  }
  LogConnectionRefused(session_, user_, database_, status);
  manager_->metrics().login_failures.Add();
  connection_.out().Error(ToFields(status, pgwire::Severity::kFatal));
  session_.output.Close();
  return false;
}

bool Login::Refuse(std::string sqlstate, std::string message) {
  return Refuse(sql::SqlStatus(sqlstate, std::move(message)));
}

bool Login::Run() {
  connection_.set_read_deadline(services_.loop->clock().Monotonic() +
                                manager_->options().authentication_timeout);
  pgwire::StartupPacket packet;
  if (!ReadStartup(&packet)) return false;
  session_.settings.UseDefaults(manager_->defaults());
  LogConnectionReceived(session_);
  const std::string* user = FindParameter(packet, "user");
  if (user == nullptr || user->empty()) {
    return Refuse("28000", "no PostgreSQL user name specified in startup packet");
  }
  const std::string* database = FindParameter(packet, "database");
  user_ = *user;
  database_ = database == nullptr || database->empty() ? user_ : *database;
  if (!pgwire::ValidUtf8(user_) || !pgwire::ValidUtf8(database_))
    return Refuse("22021", "invalid byte sequence for encoding \"UTF8\"");
  if (manager_->options().tls_required && !ClientUsesTls(session_)) {
    return Refuse("28000", "this server accepts only connections with TLS (sslmode=require)");
  }
  if (manager_->draining() && pooled_ == nullptr) {
    return Refuse("57P03", "the database system is shutting down");
  }
  if (!manager_->Serves(session_.client.pid))
    return Refuse("57P03", "the database system is starting up");
  if (packet.version_minor > 0 || !packet.unknown_options.empty()) {
    connection_.out().NegotiateProtocolVersion(3 << 16, packet.unknown_options);
  }
  const catalog::SnapshotPtr snapshot = CatalogForLogin();
  const catalog::RolePtr role = snapshot->FindRole(*user);
  const sql::SqlResult<connection_rules::Method> method = CheckConnectionRules(
      session_, *snapshot, {user_, database_, AsksForPhysicalReplication(packet)});
  if (!method.ok()) return Refuse(method.status());
  const bool by_certificate = *method == connection_rules::Method::kCertificate;
  if (!by_certificate && !Authenticate(*user, role)) return false;
  if (role == nullptr) return Refuse("28000", "role \"" + user_ + "\" does not exist");
  if (!role->can_login) {
    return Refuse("28000", "role \"" + user_ + "\" is not permitted to log in");
  }
  return Admit(*snapshot, *role, packet, by_certificate);
}

bool Login::Admit(const catalog::CatalogSnapshot& snapshot, const catalog::RoleDescriptor& role,
                  const pgwire::StartupPacket& packet, bool by_certificate) {
  session_.client.user = role.name;
  session_.client.login_role = role.oid;
  // A proxy's client is logged in without a slot too. It waits for one at the proxy.
  session_.client.has_slot = manager_->TakeSlot(role.superuser);
  if (!session_.client.has_slot && pooled_ == nullptr)
    return Refuse("53300", "sorry, too many clients already");
  session_.client.database = database_;
  if (const sql::SqlStatus status = EnterDatabase(session_, snapshot, role); !status.ok())
    return Refuse(status);
  connection_.set_logged_in();
  // Before any notice: until this has come, clients take nothing but errors and questions.
  connection_.out().AuthenticationOk();
  // Before the client's own settings, which must not influence it.
  const std::string* application = FindParameter(packet, "application_name");
  const bool named = application != nullptr && pgwire::ValidUtf8(*application);
  if (const sql::SqlStatus status =
          session_.runner.code().CheckLogin(snapshot, role, named ? *application : "");
      !status.ok())
    return Refuse(status);
  if (const sql::SqlStatus status = ApplyFirstSettings(session_, snapshot, role, packet);
      !status.ok()) {
    return Refuse(status);
  }
  if (pooled_ != nullptr) {
    if (const sql::SqlStatus status = pooled_->LoggedIn(role, packet, by_certificate); !status.ok())
      return Refuse(status);
  }
  session_.client.admitted = true;
  LogConnectionAuthorized(session_, by_certificate);
  session_.output.ReportSettings();
  connection_.out().BackendKeyData(session_.client.pid, session_.client.secret);
  return true;
}

// Answers SSLRequest and GSSENCRequest (each once), and CancelRequest, which has no answer.
bool Login::ReadStartup(pgwire::StartupPacket* packet) {
  bool ssl_asked = false, gss_asked = false;
  while (true) {
    Result<ByteView> body = connection_.ReadStartupPacket();
    if (!body.ok()) {
      if (body.code() == Code::kCorruption) session_.output.ProtocolError(body.status().message());
      return false;
    }
    Result<pgwire::StartupPacket> decoded = pgwire::DecodeStartup(*body);
    if (!decoded.ok()) {
      const bool version = decoded.code() == Code::kUnsupported;
      session_.output.SendFatal(version ? "0A000" : "08P01", decoded.status().message());
      return false;
    }
    switch (decoded->kind) {
      case pgwire::StartupPacket::Kind::kStartup:
        *packet = *std::move(decoded);
        return true;
      case pgwire::StartupPacket::Kind::kCancel:
        manager_->Cancel(decoded->cancel_pid, decoded->cancel_secret);
        return false;
      case pgwire::StartupPacket::Kind::kSsl:
      case pgwire::StartupPacket::Kind::kGss: {
        bool& asked = decoded->kind == pgwire::StartupPacket::Kind::kSsl ? ssl_asked : gss_asked;
        // What was sent before the answer could have been put there by somebody in between.
        if (asked || connection_.has_buffered_input()) {
          session_.output.ProtocolError("received unencrypted data after an encryption request");
          return false;
        }
        asked = true;
        const bool ssl = decoded->kind == pgwire::StartupPacket::Kind::kSsl;
        if (!ssl || manager_->options().tls == nullptr) {
          connection_.SendByte('N');
        } else if (!StartTls()) {
          return false;
        }
      }
    }
  }
}

bool Login::StartTls() {
  const Status started = connection_.StartTls(manager_->options().tls->current(),
                                              manager_->options().authentication_timeout);
  if (started.ok()) return true;
  services_.logger.Warning("a client's TLS handshake failed",
                           {{"peer", connection_.peer_address()}, {"why", started}});
  return false;
}

// Everybody waits for the same answers and works for the same time: the exchange of a user who does
// not exist differs from a wrong password's in nothing but a flag that is looked at last.
catalog::SnapshotPtr Login::CatalogForLogin() {
  Result<Version> version = services_.txns->storage()->ReadIndex(kFreshCatalogTimeout);
  if (version.ok()) {
    Result<catalog::SnapshotPtr> snapshot = services_.catalog->At(*version);
    if (snapshot.ok()) return *snapshot;
  }
  return services_.catalog->Latest();
}

Result<ByteView> Login::ReadSasl() {
  Status flushed = connection_.Flush();
  if (!flushed.ok()) return flushed;
  Result<pgwire::Message> message = connection_.ReadMessage();
  if (!message.ok()) return message.status();
  return message->body;
}

bool Login::Authenticate(const std::string& user, const catalog::RolePtr& role) {
  pgwire::ScramVerifier verifier = pgwire::MockVerifier(user, manager_->mock_secret());
  bool genuine = false;
  Result<pgwire::ScramVerifier> stored =
      pgwire::ScramVerifier::Parse(role == nullptr ? "" : role->scram_verifier);
  if (stored.ok()) {
    verifier = *std::move(stored);
    genuine =
        !role->valid_until || *role->valid_until >= session_.runner.functions().ClockTimestamp();
  }
  pgwire::ScramServer scram(std::move(verifier), genuine, MakeNonce(*services_.random));

  auto failed = [&](const Status& status) {
    if (status.code() == Code::kCorruption) {
      session_.output.ProtocolError(status.message());
      return false;
    }
    if (status.code() != Code::kUnauthenticated) return false;  // gone, or too late
    manager_->throttle().NoteFailure(connection_.peer_address(), user,
                                     services_.loop->clock().Monotonic());
    services_.logger.Warning("a login failed",
                             {{"user", NameForLog(user)}, {"peer", connection_.peer_address()}});
    return Refuse("28P01", "password authentication failed for user \"" + user + "\"");
  };
  // Channel binding where there is a channel to bind to, and its certificate names a hash.
  pgwire::ScramServer::Binding binding;
  if (connection_.tls() != nullptr) {
    Result<std::string> hash = pki::ServerEndPointHash(connection_.tls()->certificate_pem);
    if (hash.ok()) binding.data = *std::move(hash);
  }
  if (pooled_ != nullptr) binding.data = pooled_->open().channel_binding;
  std::vector<std::string> mechanisms = {std::string(pgwire::kScramMechanism)};
  if (!binding.data.empty()) {
    mechanisms.insert(mechanisms.begin(), std::string(pgwire::kScramPlusMechanism));
  }
  connection_.out().AuthenticationSasl(mechanisms);
  Result<ByteView> body = ReadSasl();
  if (!body.ok()) return failed(body.status());
  Result<pgwire::SaslInitialResponse> initial = pgwire::DecodeSaslInitial(*body);
  if (!initial.ok() || !initial->response ||
      std::find(mechanisms.begin(), mechanisms.end(), initial->mechanism) == mechanisms.end()) {
    return failed(Corruption("client selected an invalid SASL authentication mechanism"));
  }
  binding.chosen = initial->mechanism == pgwire::kScramPlusMechanism;
  scram.SetBinding(std::move(binding));
  Result<Bytes> answer = scram.First(*initial->response);
  if (!answer.ok()) return failed(answer.status());
  connection_.out().AuthenticationSaslContinue(*answer);
  body = ReadSasl();
  if (!body.ok()) return failed(body.status());
  if (!AwaitTurnToGuess(user)) return false;
  answer = scram.Final(*body);
  if (!answer.ok()) return failed(answer.status());
  connection_.out().AuthenticationSaslFinal(*answer);
  return true;
}

// The wait comes before the check, and for the right password too: a guesser who could tell the
// outcome from a delay would not sit it out.
bool Login::AwaitTurnToGuess(const std::string& user) {
  const env::Clock& clock = services_.loop->clock();
  const env::MonotonicTime deadline = clock.Monotonic() + kThrottleWaitMax;
  while (!session_.statement.terminating()) {
    const env::MonotonicTime now = clock.Monotonic();
    const env::Duration wait = manager_->throttle().Wait(connection_.peer_address(), user, now);
    if (wait.count() == 0) return true;
    if (now + wait > deadline) {
      return Refuse(sql::SqlStatus("53300", "too many failed logins from this address")
                        .WithHint("Try again later."));
    }
    if (!env::FiberSleep(std::min(wait, kThrottleStepMax)).ok()) break;
  }
  return false;
}

}  // namespace borealis::session
