// All lines have the level info, because warnings that repeat are folded.
#include "writer-node/session/audit/session_log.h"

#include "common/env/loop_lock.h"
#include "writer-node/session/admission/rule_check.h"
#include "writer-node/session/audit/audit_class.h"
#include "writer-node/session/audit/log_text.h"
#include "writer-node/session/pooling/pooled_session.h"
#include "writer-node/session/session_manager.h"

namespace borealis::session {
namespace {

constexpr size_t kLongFieldPartsMax = 16;
constexpr size_t kParameterBytesMax = 1024;

// Returns the statement whose class decides for log_statement.
const parser::Statement& DecidingStatement(const SessionParts& session,
                                           const parser::Statement& statement) {
  using enum parser::StatementKind;
  if (statement.kind == kPrepare) {
    return *static_cast<const parser::PrepareStmt&>(statement).statement;
  }
  if (statement.kind == kExplain) {
    const auto& explain = static_cast<const parser::ExplainStmt&>(statement);
    return explain.analyze ? DecidingStatement(session, *explain.statement) : statement;
  }
  if (statement.kind != kExecute) return statement;
  const auto prepared =
      session.prepared.Find(static_cast<const parser::ExecuteStmt&>(statement).name);
  if (!prepared.ok() || (*prepared)->query->statement == nullptr) return statement;
  return *(*prepared)->query->statement;
}

std::string QuoteParameter(std::string_view value) {
  std::string quoted = "'";
  for (const char c : sql::ClipUtf8(value, kParameterBytesMax)) quoted.append(c == '\'' ? 2 : 1, c);
  return quoted + (value.size() > kParameterBytesMax ? "...'" : "'");
}

}  // namespace

obs::Logger AuditLogger(const SessionParts& session) {
  return session.runner.services().logger.Component("audit");
}

int32_t ConnectionIdOf(const SessionParts& session) {
  const PooledSession* pooled = session.runner.pooled_session();
  const bool resumed = pooled != nullptr && pooled->open().resume;
  return resumed ? static_cast<int32_t>(pooled->open().cancel_key >> 32) : session.client.pid;
}

void LogConnectionReceived(const SessionParts& session) {
  if (!session.settings.Bool(SettingId::kLogConnections)) return;
  AuditLogger(session).Info("connection received", {{"connection", ConnectionIdOf(session)},
                                                    {"peer", session.connection.peer_address()}});
}

void LogConnectionRefused(const SessionParts& session, std::string_view user,
                          std::string_view database, const sql::SqlStatus& why) {
  if (!session.settings.Bool(SettingId::kLogConnections)) return;
  AuditLogger(session).Info("connection refused", {{"connection", ConnectionIdOf(session)},
                                                   {"peer", session.connection.peer_address()},
                                                   {"user", NameForLog(user)},
                                                   {"database", NameForLog(database)},
                                                   {"rule", session.client.rule_line},
                                                   {"sqlstate", why.sqlstate()},
                                                   {"why", NameForLog(why.message())}});
}

void LogConnectionAuthorized(const SessionParts& session, bool by_certificate) {
  if (!session.settings.Bool(SettingId::kLogConnections)) return;
  AuditLogger(session).Info(
      "connection authorized",
      {{"connection", ConnectionIdOf(session)},
       {"peer", session.connection.peer_address()},
       {"user", NameForLog(session.client.user)},
       {"database", NameForLog(session.client.database)},
       {"rule", session.client.rule_line},
       {"method", by_certificate ? "cert" : "scram-sha-256"},
       {"tls", ClientUsesTls(session)},
       {"pooled", session.runner.pooled_session() != nullptr},
       {"application", NameForLog(session.settings.Text(SettingId::kApplicationName))}});
}

void LogSessionResumed(const SessionParts& session) {
  if (!session.settings.Bool(SettingId::kLogConnections)) return;
  AuditLogger(session).Info("session resumed", {{"connection", ConnectionIdOf(session)},
                                                {"peer", session.connection.peer_address()},
                                                {"user", NameForLog(session.client.user)},
                                                {"database", NameForLog(session.client.database)},
                                                {"pid", session.client.pid}});
}

void LogDisconnection(const SessionParts& session, env::WallTime started) {
  if (!session.settings.Bool(SettingId::kLogDisconnections)) return;
  const env::Duration lasted = session.runner.services().loop->clock().Wall() - started;
  AuditLogger(session).Info("disconnection",
                            {{"connection", ConnectionIdOf(session)},
                             {"peer", session.connection.peer_address()},
                             {"user", NameForLog(session.client.user)},
                             {"database", NameForLog(session.client.database)},
                             {"pooled", session.runner.pooled_session() != nullptr},
                             {"duration", lasted}});
}

LongField::LongField(std::string_view text) : parts_(SplitForLog(text, kLongFieldPartsMax)) {}

void LongField::LogRest(const SessionParts& session, std::string_view name) const {
  for (size_t i = 1; i < parts_.size(); ++i) {
    AuditLogger(session).Info(
        std::string(name) + " continued",
        {{"connection", ConnectionIdOf(session)}, {"part", i + 1}, {name, parts_[i]}});
  }
}

std::string_view TextOfPortal(const Portal& portal) {
  if (!portal.literal_text.empty()) return portal.literal_text;
  const Query& query = *portal.query;
  return query.own_text.empty() ? std::string_view(query.text) : query.own_text;
}

// The parameters of a routine's statement are all of its variables, which nobody has passed to it.
std::string ParametersOfPortal(const SessionParts& session, const Portal& portal) {
  const Query& planned = portal.query->inner != nullptr ? *portal.query->inner : *portal.query;
  if (!portal.literal_text.empty() || planned.variables != nullptr) return "";
  const planner::PlanRef plan = planned.plan;
  const std::vector<uint32_t>& oids = portal.param_types;
  std::string text;
  for (size_t i = 0; i < portal.params.size() && i < oids.size(); ++i) {
    text += (i == 0 ? "$" : ", $") + std::to_string(i + 1) + " = ";
    if (portal.params[i].is_null()) {
      text += "NULL";
    } else if (plan != nullptr && i < plan->param_types.size() &&
               plan->param_types[i].oid == oids[i]) {
      text +=
          QuoteParameter(sql::ToText(plan->param_types[i], portal.params[i], session.runner.Io()));
    } else {
      text += "?";  // its table has changed since Bind
    }
  }
  return text;
}

void LogClientStatement(const SessionParts& session, const Portal& portal) {
  const std::string_view level = session.settings.Text(SettingId::kLogStatement);
  if (level == "none") return;
  const AuditClass found = AuditClassOf(DecidingStatement(session, *portal.query->statement));
  if (level != "all" && found != AuditClass::kDdl && found != AuditClass::kRole &&
      (level != "mod" || found != AuditClass::kWrite)) {
    return;
  }
  env::HoldLoopLock();
  const std::string_view text = TextOfPortal(portal);
  const bool secret = MaySetPassword(text);
  const LongField statement(secret ? WithoutSecrets(text) : std::string(text));
  const std::string parameters = secret ? "" : ParametersOfPortal(session, portal);
  AuditLogger(session).Info("statement", {{"connection", ConnectionIdOf(session)},
                                          {"user", NameForLog(session.client.user)},
                                          {"database", NameForLog(session.client.database)},
                                          {"statement", statement.first()}});
  statement.LogRest(session, "statement");
  LogParameters(session, parameters);
}

void LogParameters(const SessionParts& session, std::string_view parameters) {
  if (parameters.empty()) return;
  const LongField field(HidePasswords(parameters));
  AuditLogger(session).Info(
      "parameters", {{"connection", ConnectionIdOf(session)}, {"parameters", field.first()}});
  field.LogRest(session, "parameters");
}

}  // namespace borealis::session
