// Declares which role a session acts as. docs/design/privileges.md.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "writer-node/catalog/rights.h"
#include "writer-node/session/client_identity.h"
#include "writer-node/session/settings.h"
#include "writer-node/session/statement_runner.h"

namespace borealis::session {

// From the weakest to the strongest: the role that logged in, SET SESSION AUTHORIZATION, SET ROLE,
// and a role that is imposed on a piece of work. The two that SET chooses are stored in the
// settings, which undo them with their transaction. Used by the session's fiber.
class CurrentRole {
 public:
  // Sets the rights while it lives. Only CodeSession::RunWith() uses it.
  class Scope {
   public:
    Scope(CurrentRole* current, const catalog::Rights& rights)
        : current_(current), outer_(std::exchange(current->rights_, rights)) {}
    ~Scope() { current_->rights_ = outer_; }
    Scope(const Scope&) = delete;
    Scope& operator=(const Scope&) = delete;

   private:
    CurrentRole* const current_;
    const catalog::Rights outer_;
  };

  // Borrows all of them.
  CurrentRole(StatementRunner* runner, const ClientIdentity* client, Settings* settings)
      : runner_(*runner), client_(*client), settings_(*settings) {}

  // Returns the role whose privileges apply, and which owns new objects.
  catalog::Oid current() const {
    if (rights_.imposed) return rights_.role;
    const auto assumed = static_cast<catalog::Oid>(settings_.Int(SettingId::kRole));
    return assumed != 0 ? assumed : of_session();
  }
  catalog::Rights rights() const {
    catalog::Rights rights = rights_;
    rights.role = current();
    return rights;
  }
  // Returns whether the running code has a superuser's rights, by the newest committed catalog.
  sql::SqlResult<bool> IsSuperuser();
  catalog::Oid of_session() const {
    return static_cast<catalog::Oid>(settings_.Int(SettingId::kSessionAuthorization));
  }
  // Return current_user and session_user.
  std::string CurrentName() const;
  std::string SessionName() const;

  // Run SET ROLE and SET SESSION AUTHORIZATION, or without a name RESET. They fail with 22023 for
  // an unknown role, and with 42501 if it may not be chosen or the running code may not choose one.
  sql::SqlStatus SetRole(const std::optional<std::string>& name, bool local);
  sql::SqlStatus SetSessionAuthorization(const std::optional<std::string>& name, bool local);
  // Returns the name that RESET ROLE goes back to.
  const std::string& default_role() const { return default_role_; }
  void set_default_role(std::string name) { default_role_ = std::move(name); }

 private:
  sql::SqlStatus CheckNotImposed(const std::string& setting) const;
  sql::SqlResult<catalog::SnapshotPtr> CatalogForRoles();

  StatementRunner& runner_;
  const ClientIdentity& client_;
  Settings& settings_;
  std::string default_role_ = "none";
  catalog::Rights rights_;  // its role counts only if it is imposed
};

}  // namespace borealis::session
