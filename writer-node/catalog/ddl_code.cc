// Stores and removes routines and extensions. ddl.cc explains the accesses.
#include <string>
#include <vector>

#include "writer-node/catalog/ddl.h"
#include "writer-node/catalog/encoding.h"

namespace borealis::catalog {

std::vector<Ddl::NameEntry> Ddl::NamesOf(const RoutineDescriptor* routine) {
  if (routine == nullptr) return {};
  // A name holds no zero byte, so the types cannot be mistaken for a part of it.
  Bytes signature = routine->name + '\0';
  for (const Oid type : routine->InputTypes()) PutU32(&signature, type);
  Bytes value;
  PutU32(&value, routine->oid);
  return {{ObjectNameKey('f', NameScope(routine->database, routine->schema_oid), signature), value,
           "function \"" + routine->name + "\""}};
}

std::vector<Ddl::NameEntry> Ddl::NamesOf(const ExtensionDescriptor* extension) {
  if (extension == nullptr) return {};
  Bytes value;
  PutU32(&value, extension->oid);
  return {{ObjectNameKey('x', extension->database, extension->name), value,
           "extension \"" + extension->name + "\""}};
}

Status Ddl::Put(RoutineDescriptor* routine) {
  RETURN_IF_ERROR(AssignOid(&routine->oid));
  ASSIGN_OR_RETURN(const SnapshotPtr catalog, View(routine->database));
  const RoutinePtr old = catalog->FindRoutineByOid(routine->oid);
  RETURN_IF_ERROR(Pin(SchemaKey(routine->schema_oid, routine->database)));
  RETURN_IF_ERROR(PinRoles(routine->owner, routine->acl));
  for (const Oid used : ObjectsUsedBy(*routine)) RETURN_IF_ERROR(PinObject(*catalog, used));
  RETURN_IF_ERROR(MoveNames(NamesOf(old.get()), NamesOf(routine)));
  // Stored expressions name it, so a rename must not commit beside a new reference.
  const bool keeps_name =
      old != nullptr && old->name == routine->name && old->schema == routine->schema;
  return txn_->Put(RoutineKey(routine->oid), Encode(*routine),
                   keeps_name ? wire::AccessKind::kNoKeyUpdate : wire::AccessKind::kUpdate);
}

Status Ddl::Remove(const RoutineDescriptor& routine) {
  RETURN_IF_ERROR(txn_->Delete(RoutineKey(routine.oid), wire::AccessKind::kUpdate));
  return MoveNames(NamesOf(&routine), {});
}

Status Ddl::Put(ExtensionDescriptor* extension) {
  RETURN_IF_ERROR(AssignOid(&extension->oid));
  ASSIGN_OR_RETURN(const SnapshotPtr catalog, View(extension->database));
  const ExtensionPtr old = catalog->FindExtensionByOid(extension->oid);
  RETURN_IF_ERROR(Pin(SchemaKey(extension->schema_oid, extension->database)));
  RETURN_IF_ERROR(PinRoles(extension->owner, {}));
  for (const Oid other : extension->required) RETURN_IF_ERROR(Pin(ExtensionKey(other)));
  RETURN_IF_ERROR(MoveNames(NamesOf(old.get()), NamesOf(extension)));
  return txn_->Put(ExtensionKey(extension->oid), Encode(*extension),
                   wire::AccessKind::kNoKeyUpdate);
}

Status Ddl::Remove(const ExtensionDescriptor& extension) {
  RETURN_IF_ERROR(txn_->Delete(ExtensionKey(extension.oid), wire::AccessKind::kUpdate));
  return MoveNames(NamesOf(&extension), {});
}

Status Ddl::PinCode(const CatalogSnapshot& catalog, const TableDescriptor& table) {
  for (const TriggerDescriptor& trigger : table.triggers) {
    RETURN_IF_ERROR(PinObject(catalog, trigger.function));
    RETURN_IF_ERROR(PinObject(catalog, trigger.referenced));
  }
  for (const PolicyDescriptor& policy : table.policies) {
    for (const Oid role : policy.roles) RETURN_IF_ERROR(PinRoles(role, {}));
    for (const Oid used : ObjectsUsedBy(policy)) RETURN_IF_ERROR(PinObject(catalog, used));
  }
  return Status::Ok();
}

}  // namespace borealis::catalog
