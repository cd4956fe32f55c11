// Implements ALTER ROLE ... SET and ALTER DATABASE ... SET: the defaults of new sessions.
#include <algorithm>

#include "writer-node/session/access/catalog_change.h"

namespace borealis::session {
namespace {

using sql::SqlResult;
using sql::SqlStatus;

// Returns the text to store; none for RESET.
SqlResult<std::optional<std::string>> StoredValue(CatalogChange& change,
                                                  const parser::SetStmt& set) {
  const Settings& settings = change.context().settings();
  std::string text;
  if (set.what == parser::SetKind::kValue) {
    SQL_ASSIGN_OR_RETURN(text, JoinSettingValues(set.name, set.values));
  } else if (set.what == parser::SetKind::kCurrent) {
    SQL_ASSIGN_OR_RETURN(text, settings.Show(set.name));
  } else if (set.what == parser::SetKind::kTransaction ||
             set.what == parser::SetKind::kSessionDefaults) {
    return sql::FeatureNotSupported("storing SET TRANSACTION")
        .WithHint("Set default_transaction_isolation or default_transaction_read_only.");
  } else {
    return std::optional<std::string>();
  }
  // Whether the role may be assumed is checked at each login.
  if (set.name != "role") SQL_RETURN_IF_ERROR(settings.Check(set.name, text));
  return std::optional<std::string>(std::move(text));
}

// Applies the statement to the entries for which `in_scope` holds. `entry` is a blank new one.
template <typename Entry, typename InScope>
SqlStatus ChangeEntries(CatalogChange& change, const parser::SetStmt& set, Entry entry,
                        const InScope& in_scope, std::vector<Entry>* entries) {
  SQL_ASSIGN_OR_RETURN(std::optional<std::string> value, StoredValue(change, set));
  const SettingDefinition* definition = FindSettingDefinition(set.name);
  entry.name = definition != nullptr ? std::string(definition->name) : set.name;
  const auto named = [&](const Entry& other) {
    return in_scope(other) && other.name == entry.name;
  };
  const auto may_change = [&change](const Entry& other) {
    const SettingDefinition* known = FindSettingDefinition(other.name);
    return change.access().superuser() || known == nullptr || !Settings::IsPrivileged(*known);
  };
  if (!may_change(entry) && entry.name != "role") {
    return {"42501", "permission denied to set parameter " + InQuotes(entry.name)};
  }
  if (value) {
    entry.value = *std::move(value);
    const auto found = std::ranges::find_if(*entries, named);
    if (found == entries->end()) {
      entries->push_back(std::move(entry));
    } else {
      *found = std::move(entry);
    }
    return {};
  }
  std::erase_if(*entries, [&](const Entry& other) {
    return set.what == parser::SetKind::kResetAll ? in_scope(other) && may_change(other)
                                                  : named(other);
  });
  return {};
}

}  // namespace

SqlStatus AlterSettings(CatalogChange& change, const parser::AlterSettingsStmt& stmt) {
  catalog::DatabasePtr database;
  if (!stmt.database.empty()) {
    SQL_ASSIGN_OR_RETURN(database, change.FindDatabase(stmt.database));
  }
  if (!stmt.role) {
    if (database == nullptr) return sql::FeatureNotSupported("ALTER ROLE ALL without IN DATABASE");
    CatalogObject object{*database};
    SQL_RETURN_IF_ERROR(change.RequireOwner(object));
    SQL_RETURN_IF_ERROR(ChangeEntries(
        change, stmt.set, catalog::NamedValue(), [](const catalog::NamedValue&) { return true; },
        &object.As<catalog::DatabaseDescriptor>()->settings));
    return change.Put(object);
  }
  SQL_ASSIGN_OR_RETURN(const catalog::RolePtr found, change.FindRole(*stmt.role));
  catalog::RoleDescriptor role = *found;
  if (role.name.starts_with("pg_")) {
    return {"42939", "role name " + InQuotes(role.name) + " is reserved"};
  }
  if (role.superuser && !change.access().superuser()) {
    return {"42501", "must be superuser to alter superusers"};
  }
  if (role.oid != change.access().role() &&
      !change.HasAttribute(&catalog::RoleDescriptor::create_role)) {
    return {"42501", "permission denied"};
  }
  const catalog::Oid scope = database != nullptr ? database->oid : 0;
  SQL_RETURN_IF_ERROR(ChangeEntries(
      change, stmt.set, catalog::RoleSetting{scope},
      [scope](const catalog::RoleSetting& other) { return other.database == scope; },
      &role.settings));
  return change.Stored(change.ddl().Put(&role));
}

}  // namespace borealis::session
