// Applies the writer's connection rules to a client. docs/design/authentication.md.
#pragma once

#include <string_view>

#include "common/connection_rules/rules.h"
#include "writer-node/session/session_parts.h"

namespace borealis::session {

// What the client asks for. Neither name has to exist.
struct LoginRequest {
  std::string_view user;
  std::string_view database;
  bool physical_replication = false;
};

// Returns whether the client's own connection is encrypted, be it to this writer or to a proxy.
bool ClientUsesTls(const SessionParts& session);

// Returns how the client has to prove who it is; kCertificate means that it has. Fails with 28000
// if the rules keep it out, or ask for a certificate that it has not shown. Without rules it
// returns kScram.
sql::SqlResult<connection_rules::Method> CheckConnectionRules(
    const SessionParts& session, const catalog::CatalogSnapshot& catalog,
    const LoginRequest& request);

}  // namespace borealis::session
