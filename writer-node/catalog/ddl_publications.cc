// Stores and removes publications. ddl.cc explains the accesses.
#include <vector>

#include "writer-node/catalog/ddl.h"
#include "writer-node/catalog/encoding.h"

namespace borealis::catalog {

std::vector<Ddl::NameEntry> Ddl::NamesOf(const PublicationDescriptor* publication) {
  if (publication == nullptr) return {};
  Bytes value;
  PutU32(&value, publication->oid);
  return {{ObjectNameKey('p', publication->database, publication->name), value,
           "publication \"" + publication->name + "\""}};
}

Status Ddl::Put(PublicationDescriptor* publication) {
  RETURN_IF_ERROR(AssignOid(&publication->oid));
  ASSIGN_OR_RETURN(const SnapshotPtr catalog, View(publication->database));
  const PublicationPtr old = catalog->FindPublicationByOid(publication->oid);
  RETURN_IF_ERROR(Pin(DatabaseKey(publication->database)));
  RETURN_IF_ERROR(PinRoles(publication->owner, {}));
  for (PublishedSchema& entry : publication->schemas) {
    RETURN_IF_ERROR(AssignOid(&entry.oid));
    RETURN_IF_ERROR(Pin(SchemaKey(entry.schema, publication->database)));
  }
  RETURN_IF_ERROR(MoveNames(NamesOf(old.get()), NamesOf(publication)));
  return txn_->Put(PublicationKey(publication->oid), Encode(*publication),
                   wire::AccessKind::kUpdate);
}

Status Ddl::Remove(const PublicationDescriptor& publication) {
  RETURN_IF_ERROR(txn_->Delete(PublicationKey(publication.oid), wire::AccessKind::kUpdate));
  return MoveNames(NamesOf(&publication), {});
}

// A table that is created in a schema, or moved there, holds KEY SHARE on the schema's row, and a
// new schema on its database's.
Status Ddl::ExcludeNewTables(const PublicationDescriptor& publication) {
  std::vector<Bytes> keys;
  for (const PublishedSchema& entry : publication.schemas) {
    keys.push_back(SchemaKey(entry.schema, publication.database));
  }
  if (publication.all_tables) {
    keys.push_back(DatabaseKey(publication.database));
    ASSIGN_OR_RETURN(const SnapshotPtr catalog, View(publication.database));
    for (const auto& [oid, schema] : catalog->schemas()) {
      if (!schema.temporary_of) keys.push_back(SchemaKey(oid, publication.database));
    }
  }
  for (const Bytes& key : keys) {
    RETURN_IF_ERROR(txn_->Lock(key, wire::AccessKind::kUpdate).status());
  }
  return Status::Ok();
}

}  // namespace borealis::catalog
