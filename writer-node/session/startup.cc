// Admits an authenticated client to its database, and gives the session its first settings.
#include <algorithm>

#include "writer-node/catalog/privileges.h"
#include "writer-node/session/cluster_view.h"
#include "writer-node/session/pooling/pooled_session.h"
#include "writer-node/session/session.h"

namespace borealis::session {
namespace {

using NamedValues = std::vector<catalog::NamedValue>;

// Reads the parameter `options`: "-c name=value --name=value -cname=value", with backslash escapes.
sql::SqlStatus ParseOptions(std::string_view text, NamedValues* out) {
  std::vector<std::string> words(1);
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\\' && i + 1 < text.size()) {
      words.back() += text[++i];
    } else if (text[i] != ' ' && text[i] != '\t' && text[i] != '\n') {
      words.back() += text[i];
    } else if (!words.back().empty()) {
      words.emplace_back();
    }
  }
  if (words.back().empty()) words.pop_back();
  for (size_t i = 0; i < words.size(); ++i) {
    if (!words[i].starts_with("-c") && !words[i].starts_with("--")) {
      return {"42601", "invalid command-line argument for server process: " + words[i]};
    }
    const std::string setting =
        words[i] == "-c" && i + 1 < words.size() ? words[++i] : words[i].substr(2);
    const size_t equals = setting.find('=');
    if (equals == std::string::npos) return {"42601", "-c " + setting + " requires a value"};
    std::string name = setting.substr(0, equals);
    std::ranges::replace(name, '-', '_');
    out->push_back({std::move(name), setting.substr(equals + 1)});
  }
  return {};
}

// Returns the packet's settings. Those in `options` come first, so that the others override them.
sql::SqlResult<NamedValues> RequestedSettings(const pgwire::StartupPacket& packet) {
  NamedValues options, named;
  for (const auto& [name, value] : packet.parameters) {
    if (!pgwire::ValidUtf8(name) || !pgwire::ValidUtf8(value)) {
      return sql::SqlStatus("22021", "invalid byte sequence for encoding \"UTF8\"");
    }
    if (name == "options") {
      SQL_RETURN_IF_ERROR(ParseOptions(value, &options));
    } else if (name == "replication") {
      if (value != "database" && ParseSettingBool(value).value_or(true)) {
        return sql::FeatureNotSupported("physical replication")
            .WithHint("Connect with replication=database for logical replication.");
      }
    } else if (name != "user" && name != "database") {
      named.push_back({name, value});
    }
  }
  options.insert(options.end(), named.begin(), named.end());
  return options;
}

// Returns what ALTER DATABASE and ALTER ROLE have set, from the weakest to the strongest.
NamedValues StoredSettings(const catalog::DatabaseDescriptor& database,
                           const catalog::RoleDescriptor& role) {
  NamedValues all;
  if (database.oid == catalog::kDefaultDatabaseOid) {
    all.push_back({"default_transaction_isolation", "repeatable read"});  // as in release 0.1
    all.push_back({"borealis.locks", "optimistic"});
  }
  all.insert(all.end(), database.settings.begin(), database.settings.end());
  for (const catalog::Oid scope : {catalog::Oid{0}, database.oid}) {
    for (const catalog::RoleSetting& setting : role.settings) {
      if (setting.database == scope) all.push_back({setting.name, setting.value});
    }
  }
  return all;
}

}  // namespace

sql::SqlStatus Session::EnterDatabase(const catalog::CatalogSnapshot& snapshot,
                                      const catalog::RoleDescriptor& role) {
  // The limits count the sessions of all writers, this one included. As in PostgreSQL, two logins
  // at the same moment may both be refused.
  const auto exceeds = [&](int32_t limit, catalog::Oid catalog::ActivityRow::*field,
                           catalog::Oid oid) {
    if (limit < 0 || role.superuser) return false;
    if (pooled_ != nullptr && pooled_->open().resume) return false;  // it was counted at its login
    const auto sessions = manager_->cluster().Sessions();
    return !sessions.ok() || std::ranges::count(*sessions, oid, field) > limit;
  };
  if (exceeds(role.connection_limit, &catalog::ActivityRow::role, role.oid)) {
    return {"53300", "too many connections for role \"" + user_ + "\""};
  }
  const std::string quoted = "\"" + database_ + "\"";
  const catalog::DatabasePtr database = snapshot.FindDatabase(database_);
  if (database == nullptr) return {"3D000", "database " + quoted + " does not exist"};
  if (!database->allow_connections) {
    return {"55000", "database " + quoted + " is not currently accepting connections"};
  }
  const catalog::SnapshotPtr view = snapshot.ForDatabase(database->oid);
  if ((catalog::RoleAccess(*view, role.oid).On(*database) & catalog::kConnectPrivilege) == 0) {
    return catalog::PermissionDenied("database", quoted)
        .WithDetail("User does not have CONNECT privilege.");
  }
  database_oid_ = database->oid;
  if (exceeds(database->connection_limit, &catalog::ActivityRow::database_oid, database_oid_)) {
    return {"53300", "too many connections for database " + quoted};
  }
  unicode_ = database->unicode;
  locks_.set_database(database_oid_);
  settings_.SetInternal(SettingId::kCollate, database->collate);
  settings_.SetInternal(SettingId::kCtype, database->ctype);
  return {};
}

void Session::ApplyServerSettings() {
  const SessionOptions& options = manager_->options();
  settings_.UseDefaults(manager_->defaults());
  if (manager_->IsReadOnly(pid_)) {
    settings_.SetInternal(SettingId::kInHotStandby, "on");
    settings_.SetInternal(SettingId::kTransactionReadOnly, "on");
  }
  settings_.SetInternal(SettingId::kServerVersion, ServerVersion());
  settings_.SetInternal(SettingId::kWriter, options.writer_name);
  settings_.SetInternal(SettingId::kSsl, options.tls != nullptr ? "on" : "off");
  settings_.SetInternal(SettingId::kMaxConnections, std::to_string(options.connections_max));
  settings_.SetInternal(SettingId::kMaxSlots, std::to_string(options.slots.slots_max));
  settings_.SetInternal(SettingId::kMaxSlotKeepSize,
                        std::to_string(options.slots.keep_bytes_max >> 10));
  settings_.SetInternal(SettingId::kSessionAuthorization, user_, role_oid_);
}

sql::SqlStatus Session::ApplyFirstSettings(const catalog::CatalogSnapshot& snapshot,
                                           const catalog::RoleDescriptor& role,
                                           const pgwire::StartupPacket& packet) {
  ApplyServerSettings();
  for (const auto& [name, value] : packet.parameters) {
    replication_connection_ |= name == "replication" && value == "database";
  }
  if (replication_connection_ && !role.superuser && !role.replication) {
    return {"42501", "must be superuser or replication role to start walsender"};
  }
  const auto apply = [this](const catalog::NamedValue& setting) {
    if (FoldSettingText(setting.name) != "role")
      return settings_.SetAtStartup(setting.name, setting.value);
    SqlStatus status = SetRole(setting.value, /*local=*/false);
    if (status.ok()) default_role_ = setting.value;
    return status;
  };
  // Privileges were checked when these were stored. One that is no longer valid locks nobody out.
  for (const catalog::NamedValue& setting :
       StoredSettings(*snapshot.FindDatabaseByOid(database_oid_), role)) {
    settings_.SetInternal(SettingId::kIsSuperuser, "on");
    if (const SqlStatus status = apply(setting); !status.ok()) {
      Notify(sql::NoticeLevel::kWarning, status.error());
    }
  }
  settings_.EndTransaction(/*committed=*/true);
  const bool superuser = catalog::RoleAccess(snapshot, current_role()).superuser();
  settings_.SetInternal(SettingId::kIsSuperuser, superuser ? "on" : "off");
  SQL_ASSIGN_OR_RETURN(const NamedValues requested, RequestedSettings(packet));
  for (const catalog::NamedValue& setting : requested) SQL_RETURN_IF_ERROR(apply(setting));
  settings_.EndTransaction(/*committed=*/true);
  settings_.SetInternal(SettingId::kTransactionIsolation,
                        settings_.Text(SettingId::kDefaultTransactionIsolation));
  return {};
}

}  // namespace borealis::session
