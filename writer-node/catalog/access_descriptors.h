// Describes the objects that all databases share (roles and databases), and access control lists.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace borealis::catalog {

// PostgreSQL's object identifier: what clients see. Independent of TableId and IndexId.
using Oid = uint32_t;

inline constexpr Oid kPgCatalogSchemaOid = 11;
inline constexpr Oid kPublicSchemaOid = 2200;  // in every database
inline constexpr Oid kInformationSchemaOid = 13000;
inline constexpr Oid kBootstrapRoleOid = 10;
inline constexpr Oid kDefaultDatabaseOid = 5;  // as PostgreSQL 15 numbers "postgres"
inline constexpr Oid kFirstUserOid = 16384;

struct AclItem {
  Oid grantee = 0;  // 0 is PUBLIC
  Oid grantor = 0;
  uint32_t privileges = 0;     // one bit for each privilege
  uint32_t grant_options = 0;  // the privileges that the grantee may pass on
  friend bool operator==(const AclItem&, const AclItem&) = default;
};
// An absent list stands for the default privileges of the object's kind.
using Acl = std::optional<std::vector<AclItem>>;

// One entry of ALTER DEFAULT PRIVILEGES.
struct DefaultAcl {
  Oid oid = 0;
  Oid role = 0;
  Oid schema = 0;   // 0: all schemas
  char kind = 'r';  // pg_default_acl.defaclobjtype
  std::vector<AclItem> acl = {};
  friend bool operator==(const DefaultAcl&, const DefaultAcl&) = default;
};

// Names an object that every database has and that has no descriptor. The OIDs of such objects
// may change from one release to the next.
struct SystemObject {
  enum class Kind : char { kFunction = 'f', kLanguage = 'l', kSchema = 'n', kRelation = 'r' };
  Kind kind = Kind::kFunction;
  std::string name = {};       // of a relation: with its schema
  std::vector<Oid> args = {};  // of a function
  std::string column = {};
  friend auto operator<=>(const SystemObject&, const SystemObject&) = default;  // NOLINT
};

// The privileges on a system object, where they differ from its initial ones.
struct SystemAcl {
  SystemObject object = {};
  std::vector<AclItem> acl = {};
  friend bool operator==(const SystemAcl&, const SystemAcl&) = default;
};

// A storage parameter, or a run-time setting of a database.
struct NamedValue {
  std::string name = {};
  std::string value = {};
  friend bool operator==(const NamedValue&, const NamedValue&) = default;
};

struct RoleSetting {
  Oid database = 0;  // 0: all databases
  std::string name = {};
  std::string value = {};
  friend bool operator==(const RoleSetting&, const RoleSetting&) = default;
};

struct RoleMembership {
  Oid role = 0;
  Oid grantor = 0;
  bool admin = false;
  friend bool operator==(const RoleMembership&, const RoleMembership&) = default;
};

struct RoleDescriptor {
  Oid oid = 0;
  std::string name;
  bool superuser = false;
  bool can_login = true;
  bool create_db = false;
  bool create_role = false;
  int32_t connection_limit = -1;
  // "SCRAM-SHA-256$<iterations>:<salt>$<stored key>:<server key>" as PostgreSQL writes it; empty =
  // cannot log in by password.
  std::string scram_verifier;
  bool inherit = true;
  bool replication = false;
  bool bypass_rls = false;
  std::optional<int64_t> valid_until = {};  // microseconds since 2000-01-01 UTC
  std::vector<RoleMembership> member_of = {};
  std::vector<RoleSetting> settings = {};
  std::string comment = {};
  friend bool operator==(const RoleDescriptor&, const RoleDescriptor&) = default;
};

// The defaults describe the database of release 0.1.
struct DatabaseDescriptor {
  Oid oid = kDefaultDatabaseOid;
  std::string name = "postgres";
  Oid owner = kBootstrapRoleOid;
  std::string collate = "C";
  std::string ctype = "C";
  std::string icu_locale = {};      // empty: the provider is libc
  bool unicode = false;             // case and character classes follow Unicode, not ASCII
  bool enforce_privileges = false;  // false: every role has every right on the objects in it
  bool is_template = false;
  bool allow_connections = true;
  int32_t connection_limit = -1;
  Acl acl = {};
  std::vector<NamedValue> settings = {};
  std::vector<DefaultAcl> default_acls = {};
  std::string comment = {};
  std::vector<SystemAcl> system_acls = {};  // ordered by object; needs level 3
  friend bool operator==(const DatabaseDescriptor&, const DatabaseDescriptor&) = default;
};

}  // namespace borealis::catalog
