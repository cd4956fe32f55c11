#include "writer-node/session/admission/rule_check.h"

#include <algorithm>
#include <optional>
#include <string>

#include "common/tls/client_certificate.h"
#include "writer-node/catalog/privileges.h"
#include "writer-node/session/pooling/pooled_session.h"
#include "writer-node/session/session_manager.h"

namespace borealis::session {
namespace {

// Being a superuser makes nobody a member here, as in PostgreSQL.
bool IsRoleInGroup(const catalog::CatalogSnapshot& catalog, std::string_view user,
                   std::string_view group) {
  const catalog::RolePtr role = catalog.FindRole(user), wanted = catalog.FindRole(group);
  if (role == nullptr || wanted == nullptr) return false;
  return std::ranges::count(catalog::RolesOf(catalog, role->oid, /*inherited=*/false),
                            wanted->oid) > 0;
}

std::string DescribeAttempt(std::string_view peer, const connection_rules::Attempt& attempt) {
  return "host \"" + std::string(peer.substr(0, peer.rfind(':'))) + "\", user \"" +
         std::string(attempt.role) + "\", database \"" + std::string(attempt.database) + "\", " +
         (attempt.tls ? "SSL encryption" : "no encryption");
}

sql::SqlStatus CheckClientCertificate(const SessionParts& session,
                                      connection_rules::CertificateCheck check,
                                      std::string_view user) {
  if (check == connection_rules::CertificateCheck::kNone) return {};
  const PooledSession* pooled = session.runner.pooled_session();
  const std::optional<std::string> name =
      pooled != nullptr ? pooled->open().certificate_name
                        : tls::ClientCertificateName(session.connection.stream());
  if (!name) return {"28000", "connection requires a valid client certificate"};
  if (check == connection_rules::CertificateCheck::kIssuer || *name == user) return {};
  return sql::SqlStatus("28000",
                        "certificate authentication failed for user \"" + std::string(user) + "\"")
      .WithDetail("The certificate's common name is not the name of the role.");
}

}  // namespace

bool ClientUsesTls(const SessionParts& session) {
  const PooledSession* pooled = session.runner.pooled_session();
  return pooled != nullptr ? pooled->open().client_tls : session.connection.tls() != nullptr;
}

sql::SqlResult<connection_rules::Method> CheckConnectionRules(
    const SessionParts& session, const catalog::CatalogSnapshot& catalog,
    const LoginRequest& request) {
  const connection_rules::Rules& rules = session.runner.manager().options().rules;
  if (rules.empty()) return connection_rules::Method::kScram;
  const PooledSession* pooled = session.runner.pooled_session();
  if (pooled != nullptr && !pooled->open().describes_client) {
    return sql::SqlStatus("28000", "the pooler is too old for this server's connection rules")
        .WithHint("Upgrade borealis-proxy to release 0.3 or later.");
  }
  const std::string& peer = session.connection.peer_address();
  const connection_rules::Attempt attempt{.address = connection_rules::HostOfPeer(peer),
                                          .tls = ClientUsesTls(session),
                                          .physical_replication = request.physical_replication,
                                          .database = request.database,
                                          .role = request.user,
                                          .is_member_of = [&](std::string_view group) {
                                            return IsRoleInGroup(catalog, request.user, group);
                                          }};
  const connection_rules::Rule* rule = connection_rules::FindRule(rules, attempt);
  if (rule == nullptr) {
    return sql::SqlStatus("28000", "no pg_hba.conf entry for " + DescribeAttempt(peer, attempt));
  }
  session.client.rule_line = rule->line;
  if (rule->method == connection_rules::Method::kReject) {
    return sql::SqlStatus("28000",
                          "pg_hba.conf rejects connection for " + DescribeAttempt(peer, attempt));
  }
  SQL_RETURN_IF_ERROR(CheckClientCertificate(session, rule->certificate, request.user));
  return rule->method;
}

}  // namespace borealis::session
