#include "operator/specs/statements.h"

#include <initializer_list>

namespace borealis::specs {
namespace {

constexpr size_t kSqlNameBytesMax = 63;

std::string Enclosed(const std::string& text, char quote, bool double_backslashes) {
  std::string out(1, quote);
  for (const char c : text) {
    if (c == quote || (c == '\\' && double_backslashes)) out += c;
    out += c;
  }
  return out + quote;
}

Status CheckSqlName(const std::string& name, std::initializer_list<const char*> reserved) {
  if (name.empty() || name.size() > kSqlNameBytesMax || name.find('\0') != std::string::npos) {
    return InvalidArgument("the name " + QuoteName(name) + " must have 1 to 63 bytes and no NUL");
  }
  for (const char* word : reserved) {
    if (name == word) return InvalidArgument("the name " + QuoteName(name) + " is reserved");
  }
  return Status::Ok();
}

// Adds the statements that give (GRANT) or take (REVOKE) privileges on present and future objects.
void AddPrivileges(const std::string& verb, const std::string& privileges, const std::string& kind,
                   const std::string& owner, const std::string& role, Statements* out) {
  const std::string whom = (verb == "GRANT" ? " TO " : " FROM ") + QuoteName(role);
  const std::string what = verb + " " + privileges + " ON ";
  out->push_back(what + "ALL " + kind + " IN SCHEMA public" + whom);
  out->push_back("ALTER DEFAULT PRIVILEGES FOR ROLE " + QuoteName(owner) + " IN SCHEMA public " +
                 what + kind + whom);
}

}  // namespace

std::string QuoteName(const std::string& name) {
  return Enclosed(name, '"', /*double_backslashes=*/false);
}

// An E'' string means the same whatever standard_conforming_strings is.
std::string QuoteText(const std::string& text) {
  return "E" + Enclosed(text, '\'', /*double_backslashes=*/true);
}

Status CheckDatabaseName(const std::string& name) {
  return CheckSqlName(name, {"postgres", "template0", "template1"});
}

// The grammar reads "public" as everybody even in quotes.
Status CheckRoleReference(const std::string& name) {
  return CheckSqlName(name, {"postgres", "public", "none", kOperatorRole});
}

Status CheckRoleName(const std::string& name) {
  if (name.starts_with("pg_"))
    return InvalidArgument("role names that begin with pg_ are reserved");
  return CheckRoleReference(name);
}

std::string CreateRoleStatement(const std::string& role) {
  return "CREATE ROLE " + QuoteName(role) + " LOGIN";
}

std::string PasswordStatement(const std::string& role, const std::string& verifier) {
  return "ALTER ROLE " + QuoteName(role) + " PASSWORD " + QuoteText(verifier);
}

Statements RoleStatements(const std::string& role, const api::Json& spec,
                          const std::vector<std::string>& revoked) {
  const auto attribute = [&spec](const char* field, const std::string& keyword) {
    return (spec[field].get<bool>() ? " " : " NO") + keyword;
  };
  Statements all = {"ALTER ROLE " + QuoteName(role) + attribute("login", "LOGIN") +
                    attribute("inherit", "INHERIT") + attribute("createDatabase", "CREATEDB") +
                    attribute("createRole", "CREATEROLE") + " CONNECTION LIMIT " +
                    std::to_string(spec["connectionLimit"].get<int>())};
  for (const std::string& group : revoked) {
    all.push_back("REVOKE " + QuoteName(group) + " FROM " + QuoteName(role));
  }
  for (const api::Json& group : spec.value("inRoles", api::Json::array())) {
    all.push_back("GRANT " + QuoteName(group.get<std::string>()) + " TO " + QuoteName(role));
  }
  return all;
}

std::string ActForStatement(const std::string& owner) {
  return "GRANT " + QuoteName(owner) + " TO " + QuoteName(kOperatorRole);
}

std::string ConnectionLimitStatement(const std::string& database, const api::Json& spec) {
  return "ALTER DATABASE " + QuoteName(database) + " CONNECTION LIMIT " +
         std::to_string(spec["connectionLimit"].get<int>());
}

Statements DatabaseStatements(const std::string& database, const std::string& owner,
                              const api::Json& spec, const std::vector<std::string>& revoked) {
  Statements all = {"ALTER DATABASE " + QuoteName(database) + " OWNER TO " + QuoteName(owner)};
  for (const std::string& role : revoked) {
    if (role == owner) continue;
    for (const char* kind : {"TABLES", "SEQUENCES"}) {
      AddPrivileges("REVOKE", "ALL", kind, owner, role, &all);
    }
    all.push_back("REVOKE USAGE ON SCHEMA public FROM " + QuoteName(role));
    all.push_back("REVOKE CONNECT ON DATABASE " + QuoteName(database) + " FROM " + QuoteName(role));
  }
  for (const api::Json& grant : spec.value("grants", api::Json::array())) {
    const auto role = grant["role"].get<std::string>();
    const bool writes = grant["access"] == "ReadWrite";
    all.push_back("GRANT CONNECT ON DATABASE " + QuoteName(database) + " TO " + QuoteName(role));
    all.push_back("GRANT USAGE ON SCHEMA public TO " + QuoteName(role));
    AddPrivileges("GRANT", writes ? "SELECT, INSERT, UPDATE, DELETE" : "SELECT", "TABLES", owner,
                  role, &all);
    AddPrivileges("GRANT", writes ? "SELECT, USAGE" : "SELECT", "SEQUENCES", owner, role, &all);
  }
  return all;
}

}  // namespace borealis::specs
