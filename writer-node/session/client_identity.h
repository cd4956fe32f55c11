// Declares who a session's client is.
#pragma once

#include <cstdint>
#include <string>

#include "writer-node/catalog/descriptors.h"

namespace borealis::session {

// Filled in by the login, and constant afterwards.
struct ClientIdentity {
  int32_t pid = 0;
  int32_t secret = 0;  // of CancelRequest
  std::string user = {};
  catalog::Oid login_role = 0;
  std::string database = {};
  catalog::Oid database_oid = 0;
  bool unicode = false;      // the database's case mapping and character classes are Unicode's
  bool has_slot = false;     // it counts against max_connections
  bool replication = false;  // the connection also accepts the commands of a WAL sender
  int rule_line = 0;         // of the connection rule that matched; 0: none
  bool admitted = false;     // the login has succeeded
};

}  // namespace borealis::session
