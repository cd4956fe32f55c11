// Writes the log lines that are about one client: its connection and its statements.
// docs/operations/audit-log.md lists them.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "common/obs/log.h"
#include "writer-node/session/session_parts.h"

namespace borealis::session {

obs::Logger AuditLogger(const SessionParts& session);
// Returns the pid that the client was told at its login. Through a proxy it outlasts the session.
int32_t ConnectionIdOf(const SessionParts& session);

// These log if log_connections is on. Before the login only the server's default for it counts.
void LogConnectionReceived(const SessionParts& session);
void LogConnectionRefused(const SessionParts& session, std::string_view user,
                          std::string_view database, const sql::SqlStatus& why);
void LogConnectionAuthorized(const SessionParts& session, bool by_certificate);
void LogSessionResumed(const SessionParts& session);
// Logs if log_disconnections is on.
void LogDisconnection(const SessionParts& session, env::WallTime started);

// A text that may take several lines. Its first part goes into its event's own line.
class LongField {
 public:
  explicit LongField(std::string_view text);

  const std::string& first() const { return parts_.front(); }
  // Writes a line "<name> continued" for each further part.
  void LogRest(const SessionParts& session, std::string_view name) const;

 private:
  std::vector<std::string> parts_;
};

// Returns the portal's own statement as the client or the routine wrote it.
std::string_view TextOfPortal(const Portal& portal);
// Returns the values that the client has bound, as "$1 = 'a', $2 = NULL"; empty if there are none.
std::string ParametersOfPortal(const SessionParts& session, const Portal& portal);
// Writes them in a line of their own, which belongs to the one before; nothing if there are none.
void LogParameters(const SessionParts& session, std::string_view parameters);

// Logs a statement of the client if log_statement selects it.
void LogClientStatement(const SessionParts& session, const Portal& portal);

}  // namespace borealis::session
