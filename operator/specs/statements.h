// PURE: the SQL that Database and DatabaseRole resources stand for. Every name is quoted, so text
// from a resource never becomes syntax.
#pragma once

#include <string>
#include <vector>

#include "common/base/status.h"
#include "operator/api/cluster.h"

namespace borealis::specs {

using Statements = std::vector<std::string>;

// The operator's role. It has CREATEDB and CREATEROLE, and is no superuser.
constexpr const char* kOperatorRole = "borealis_operator";

std::string QuoteName(const std::string& name);
std::string QuoteText(const std::string& text);

// Return kInvalidArgument for a name that the server would truncate or that is reserved.
Status CheckDatabaseName(const std::string& name);
Status CheckRoleName(const std::string& name);
// Does the same for a role that is only referred to, which may be a predefined one.
Status CheckRoleReference(const std::string& name);

std::string CreateRoleStatement(const std::string& role);
// `verifier` is a SCRAM verifier.
std::string PasswordStatement(const std::string& role, const std::string& verifier);
// Returns what makes an existing role match the spec of a DatabaseRole.
Statements RoleStatements(const std::string& role, const api::Json& spec,
                          const std::vector<std::string>& revoked);

// Makes the operator a member of `owner`, without which it cannot act for that role.
std::string ActForStatement(const std::string& owner);
std::string ConnectionLimitStatement(const std::string& database, const api::Json& spec);
// Returns what makes a database's owner and grants match the spec. It runs in that database.
// `revoked` are roles that lose what the operator gave them.
Statements DatabaseStatements(const std::string& database, const std::string& owner,
                              const api::Json& spec, const std::vector<std::string>& revoked);

}  // namespace borealis::specs
