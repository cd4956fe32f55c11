#include "writer-node/session/access/builtin_objects.h"

#include <utility>

#include "writer-node/catalog/ddl.h"
#include "writer-node/catalog/encoding.h"
#include "writer-node/catalog/privileges.h"

namespace borealis::session {
namespace {

constexpr catalog::Oid kTemplate1Oid = 1, kTemplate0Oid = 4;

std::vector<catalog::SchemaDescriptor> FirstSchemas(catalog::Oid database) {
  return {
      {catalog::kPgCatalogSchemaOid, "pg_catalog", catalog::kBootstrapRoleOid, database},
      {catalog::kInformationSchemaOid, "information_schema", catalog::kBootstrapRoleOid, database},
      NewPublicSchema(database)};
}

Status PutPredefinedRoles(catalog::Ddl* ddl) {
  constexpr std::pair<catalog::Oid, std::string_view> kRoles[] = {
      {catalog::kDatabaseOwnerRoleOid, "pg_database_owner"},
      {catalog::kReadAllDataRoleOid, "pg_read_all_data"},
      {catalog::kWriteAllDataRoleOid, "pg_write_all_data"},
      {catalog::kMonitorRoleOid, "pg_monitor"},
      {catalog::kReadAllSettingsRoleOid, "pg_read_all_settings"},
      {catalog::kReadAllStatsRoleOid, "pg_read_all_stats"},
      {catalog::kSignalBackendRoleOid, "pg_signal_backend"},
      {catalog::kCheckpointRoleOid, "pg_checkpoint"}};
  for (const auto& [oid, name] : kRoles) {
    catalog::RoleDescriptor role;
    role.oid = oid;
    role.name = name;
    role.can_login = false;
    if (oid == catalog::kMonitorRoleOid) {
      role.member_of = {{catalog::kReadAllSettingsRoleOid, catalog::kBootstrapRoleOid, false},
                        {catalog::kReadAllStatsRoleOid, catalog::kBootstrapRoleOid, false}};
    }
    RETURN_IF_ERROR(ddl->Put(&role));
  }
  return Status::Ok();
}

Status PutTemplate(catalog::Ddl* ddl, catalog::Oid oid, std::string name) {
  const catalog::Oid owner = catalog::kBootstrapRoleOid;
  catalog::DatabaseDescriptor database = NewDatabase(std::move(name), owner);
  database.oid = oid;
  database.is_template = true;
  database.allow_connections = oid != kTemplate0Oid;
  database.acl = std::vector<catalog::AclItem>{
      {0, owner, catalog::kConnectPrivilege, 0},
      {owner, owner, catalog::AllPrivileges(catalog::AclKind::kDatabase), 0}};
  RETURN_IF_ERROR(ddl->Put(&database));
  for (catalog::SchemaDescriptor& schema : FirstSchemas(oid)) RETURN_IF_ERROR(ddl->Put(&schema));
  return Status::Ok();
}

}  // namespace

catalog::DatabaseDescriptor NewDatabase(std::string name, catalog::Oid owner) {
  catalog::DatabaseDescriptor database;
  database.oid = 0;
  database.name = std::move(name);
  database.owner = owner;
  database.collate = database.ctype = "C.UTF-8";
  database.unicode = true;
  database.enforce_privileges = true;
  return database;
}

catalog::SchemaDescriptor NewPublicSchema(catalog::Oid database) {
  const catalog::Oid owner = catalog::kDatabaseOwnerRoleOid;
  catalog::SchemaDescriptor schema{catalog::kPublicSchemaOid, "public", owner, database};
  schema.acl = std::vector<catalog::AclItem>{
      {owner, owner, catalog::AllPrivileges(catalog::AclKind::kSchema), 0},
      {0, owner, catalog::kUsagePrivilege, 0}};
  schema.comment = "standard public schema";
  return schema;
}

// The rows are those that Ddl::Put() would write, which cannot run before the catalog is loaded.
void AddInitialDatabase(const InitialDatabase& initial, catalog::BootstrapOptions* options) {
  auto& rows = options->extra_rows;
  const auto put_name = [&rows](Bytes key, catalog::Oid oid) {
    rows.emplace_back(std::move(key), Bytes());
    PutU32(&rows.back().second, oid);
  };
  catalog::Oid next_oid = catalog::kFirstUserOid;
  catalog::DatabaseDescriptor database = NewDatabase(initial.name, catalog::kBootstrapRoleOid);
  if (!initial.owner.empty()) {
    catalog::RoleDescriptor role;
    database.owner = role.oid = next_oid++;
    role.name = initial.owner;
    role.scram_verifier = initial.scram_verifier;
    rows.emplace_back(catalog::RoleKey(role.oid), catalog::Encode(role));
    put_name(catalog::RoleNameKey(role.name), role.oid);
  }
  database.oid = next_oid++;
  rows.emplace_back(catalog::DatabaseKey(database.oid), catalog::Encode(database));
  put_name(catalog::ObjectNameKey('d', 0, database.name), database.oid);
  for (const catalog::SchemaDescriptor& schema : FirstSchemas(database.oid)) {
    rows.emplace_back(catalog::SchemaKey(schema.oid, database.oid), catalog::Encode(schema));
    put_name(catalog::ObjectNameKey('n', database.oid, schema.name), schema.oid);
  }
  rows.emplace_back(catalog::CounterKey("oid"), catalog::EncodeCounter(next_oid));
}

Status EnsureBuiltinObjects(catalog::Catalog* shared, std::chrono::milliseconds timeout) {
  txn::TxnOptions options;
  options.quorum_wait = timeout;
  const std::unique_ptr<txn::Txn> txn = shared->manager()->Begin(options);
  txn->BeginStatement();
  ASSIGN_OR_RETURN(const catalog::SnapshotPtr snapshot, shared->ForTxn(txn.get()));
  // A predefined role cannot be dropped, so it tells whether this ran before.
  if (snapshot->FindRoleByOid(catalog::kDatabaseOwnerRoleOid) != nullptr) return Status::Ok();
  catalog::Ddl ddl(shared, txn.get());
  RETURN_IF_ERROR(PutPredefinedRoles(&ddl));
  RETURN_IF_ERROR(PutTemplate(&ddl, kTemplate1Oid, "template1"));
  RETURN_IF_ERROR(PutTemplate(&ddl, kTemplate0Oid, "template0"));
  // What all roles may do there once the default database enforces privileges.
  catalog::SchemaDescriptor schema = NewPublicSchema(catalog::kDefaultDatabaseOid);
  RETURN_IF_ERROR(ddl.Put(&schema));
  ASSIGN_OR_RETURN(const txn::CommitResult committed, txn->Commit());
  return shared->manager()->storage()->WaitForLocal(committed.version, timeout);
}

}  // namespace borealis::session
