// Drops the temporary schemas of sessions that have ended.
#include "writer-node/catalog/catalog.h"
#include "writer-node/catalog/ddl.h"

namespace borealis::catalog {

Status Catalog::DropTemporarySchema(Oid database, const std::string& name) {
  return Autonomous([&](txn::Txn* txn) -> Status {
    // The local version may be from before the schema was made.
    RETURN_IF_ERROR(txn->EnsureSnapshot().status());
    RETURN_IF_ERROR(txn->EnsureStrong().status());
    ASSIGN_OR_RETURN(const SnapshotPtr cluster, ForTxn(txn));
    const SnapshotPtr catalog = cluster->ForDatabase(database);
    const SchemaDescriptor* schema = catalog->FindSchema(name);
    return schema == nullptr ? Status::Ok() : Ddl(this, txn).RemoveWithContents(*schema);
  });
}

Status Catalog::DropOrphanedTemporarySchemas() {
  const storage_client::Storage& storage = *manager_->storage();
  const SnapshotPtr cluster = Latest();
  for (const auto& [database, descriptor] : cluster->databases()) {
    const SnapshotPtr catalog = cluster->ForDatabase(database);
    for (const auto& [oid, schema] : catalog->schemas()) {
      if (!schema.temporary_of || schema.temporary_of >= storage.incarnation()) continue;
      if (manager_->WriterName(schema.temporary_of) != storage.writer_name()) continue;
      RETURN_IF_ERROR(DropTemporarySchema(database, schema.name));
    }
  }
  return Status::Ok();
}

}  // namespace borealis::catalog
