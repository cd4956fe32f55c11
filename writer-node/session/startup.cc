// Admits an authenticated client to its database, and gives the session its first settings.
#include <algorithm>

#include "common/pooling/startup_options.h"
#include "writer-node/catalog/privileges.h"
#include "writer-node/session/admission/client_census.h"
#include "writer-node/session/login.h"
#include "writer-node/session/pooling/pooled_session.h"
#include "writer-node/session/session_manager.h"

namespace borealis::session {
namespace {

using NamedValues = std::vector<catalog::NamedValue>;

// Reads the parameter `options`: "-c name=value --name=value -cname=value", with backslash escapes.
sql::SqlStatus ParseOptions(std::string_view text, NamedValues* out) {
  const std::vector<std::string> words = pooling::SplitStartupOptions(text);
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

sql::SqlStatus EnterDatabase(const SessionParts& session, const catalog::CatalogSnapshot& snapshot,
                             const catalog::RoleDescriptor& role) {
  // The limits count the clients of all writers and proxies, this one included. As in PostgreSQL,
  // two logins at the same moment may both be refused.
  const PooledSession* pooled = session.runner.pooled_session();
  const bool resumes = pooled != nullptr && pooled->open().resume;
  const uint64_t key = resumes ? pooled->open().cancel_key
                               : pooling::CancelKey(session.client.pid, session.client.secret);
  const catalog::DatabasePtr database = snapshot.FindDatabase(session.client.database);
  ClientCensus& census = session.runner.manager().census();
  const auto exceeds = [&](int32_t limit, const pooling::CensusQuestion& question) {
    if (limit < 0 || role.superuser || resumes) return false;  // the last was counted at its login
    const Result<size_t> count = census.Count(question);
    return !count.ok() || *count > static_cast<size_t>(limit);
  };
  census.Add(session.client.pid, key, {.role = role.oid});
  if (exceeds(role.connection_limit, {.role = role.oid})) {
    return {"53300", "too many connections for role \"" + session.client.user + "\""};
  }
  const std::string quoted = "\"" + session.client.database + "\"";
  if (database == nullptr) return {"3D000", "database " + quoted + " does not exist"};
  if (!database->allow_connections) {
    return {"55000", "database " + quoted + " is not currently accepting connections"};
  }
  const catalog::SnapshotPtr view = snapshot.ForDatabase(database->oid);
  if ((catalog::RoleAccess(*view, role.oid).On(*database) & catalog::kConnectPrivilege) == 0) {
    return catalog::PermissionDenied("database", quoted)
        .WithDetail("User does not have CONNECT privilege.");
  }
  session.client.database_oid = database->oid;
  census.Add(session.client.pid, key, {role.oid, database->oid});
  if (exceeds(database->connection_limit, {.database = database->oid})) {
    return {"53300", "too many connections for database " + quoted};
  }
  session.client.unicode = database->unicode;
  session.locks.set_database(session.client.database_oid);
  session.settings.SetInternal(SettingId::kCollate, database->collate);
  session.settings.SetInternal(SettingId::kCtype, database->ctype);
  return {};
}

void ApplyServerSettings(const SessionParts& session) {
  const SessionOptions& options = session.runner.manager().options();
  session.settings.UseDefaults(session.runner.manager().defaults());
  if (session.runner.manager().IsReadOnly(session.client.pid)) {
    session.settings.SetInternal(SettingId::kInHotStandby, "on");
    session.settings.SetInternal(SettingId::kTransactionReadOnly, "on");
  }
  session.settings.SetInternal(SettingId::kServerVersion,
                               session.runner.functions().ServerVersion());
  session.settings.SetInternal(SettingId::kWriter, options.writer_name);
  session.settings.SetInternal(SettingId::kSsl, options.tls != nullptr ? "on" : "off");
  session.settings.SetInternal(SettingId::kMaxConnections, std::to_string(options.connections_max));
  session.settings.SetInternal(SettingId::kMaxSlots, std::to_string(options.slots.slots_max));
  session.settings.SetInternal(SettingId::kMaxSlotKeepSize,
                               std::to_string(options.slots.keep_bytes_max >> 10));
  session.settings.SetInternal(SettingId::kSessionAuthorization, session.client.user,
                               session.client.login_role);
}

sql::SqlStatus ApplyFirstSettings(const SessionParts& session,
                                  const catalog::CatalogSnapshot& snapshot,
                                  const catalog::RoleDescriptor& role,
                                  const pgwire::StartupPacket& packet) {
  ApplyServerSettings(session);
  for (const auto& [name, value] : packet.parameters) {
    session.client.replication |= name == "replication" && value == "database";
  }
  if (session.client.replication && !role.superuser && !role.replication) {
    return {"42501", "must be superuser or replication role to start walsender"};
  }
  const auto apply = [&session](const catalog::NamedValue& setting) {
    if (FoldSettingText(setting.name) != "role")
      return session.settings.SetAtStartup(setting.name, setting.value);
    sql::SqlStatus status = session.role.SetRole(setting.value, /*local=*/false);
    if (status.ok()) session.role.set_default_role(setting.value);
    return status;
  };
  // Privileges were checked when these were stored. One that is no longer valid locks nobody out.
  for (const catalog::NamedValue& setting :
       StoredSettings(*snapshot.FindDatabaseByOid(session.client.database_oid), role)) {
    session.settings.SetInternal(SettingId::kIsSuperuser, "on");
    if (const sql::SqlStatus status = apply(setting); !status.ok()) {
      session.runner.functions().Notify(sql::NoticeLevel::kWarning, status.error());
    }
  }
  session.settings.EndTransaction(/*committed=*/true);
  const bool superuser = catalog::RoleAccess(snapshot, session.role.current()).superuser();
  session.settings.SetInternal(SettingId::kIsSuperuser, superuser ? "on" : "off");
  SQL_ASSIGN_OR_RETURN(const NamedValues requested, RequestedSettings(packet));
  for (const catalog::NamedValue& setting : requested) {
    if (FoldSettingText(setting.name) == pooling::kAffinitySetting) {
      session.settings.SetInternal(SettingId::kAffinity, setting.value);
    } else {
      SQL_RETURN_IF_ERROR(apply(setting));
    }
  }
  session.settings.EndTransaction(/*committed=*/true);
  session.settings.SetInternal(SettingId::kTransactionIsolation,
                               session.settings.Text(SettingId::kDefaultTransactionIsolation));
  return {};
}

}  // namespace borealis::session
