// Declares the steps from a connection's first byte to its first ReadyForQuery.
// docs/design/authentication.md.
#pragma once

#include <string>

#include "writer-node/session/session_parts.h"

namespace borealis::session {

// Authenticates one client, and fills in its ClientIdentity and first settings. It lives on the
// stack of the session's fiber. A method that returns false has ended the session.
class Login {
 public:
  explicit Login(const SessionParts& session)
      : session_(session),
        manager_(&session.runner.manager()),
        services_(session.runner.services()),
        connection_(session.connection),
        pooled_(session.runner.pooled_session()) {}

  bool Run();
  // Sends the error and counts a failed login. Returns false.
  bool Refuse(const sql::SqlStatus& status);

 private:
  bool Refuse(std::string sqlstate, std::string message);
  bool ReadStartup(pgwire::StartupPacket* packet);
  bool StartTls();
  catalog::SnapshotPtr CatalogForLogin();
  Result<ByteView> ReadSasl();
  bool Admit(const catalog::CatalogSnapshot& snapshot, const catalog::RoleDescriptor& role,
             const pgwire::StartupPacket& packet, bool by_certificate);
  bool Authenticate(const std::string& user, const catalog::RolePtr& role);
  bool AwaitTurnToGuess(const std::string& user);

  const SessionParts& session_;
  SessionManager* const manager_;
  const Services& services_;
  pgwire::Connection& connection_;
  PooledSession* const pooled_;  // null for a direct client
  std::string user_, database_;  // that the client has asked for
};

// ---- startup.cc
// Admits the authenticated role to the database that the ClientIdentity names.
sql::SqlStatus EnterDatabase(const SessionParts& session, const catalog::CatalogSnapshot& snapshot,
                             const catalog::RoleDescriptor& role);
// Sets the settings that describe the server and the login.
void ApplyServerSettings(const SessionParts& session);
// Does the same, then applies those of the database, the role and the packet.
sql::SqlStatus ApplyFirstSettings(const SessionParts& session,
                                  const catalog::CatalogSnapshot& snapshot,
                                  const catalog::RoleDescriptor& role,
                                  const pgwire::StartupPacket& packet);

}  // namespace borealis::session
