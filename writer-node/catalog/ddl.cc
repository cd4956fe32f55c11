// Stores and removes descriptors, with the accesses that keep concurrent DDL consistent.
//
// An object holds KEY SHARE on the row of each object that it refers to. Changing that row takes
// NO KEY UPDATE and deleting it takes UPDATE, so that, as with a foreign key, a reference and a
// deletion cannot both commit, whereas a reference and a GRANT can. Tables and sequences are always
// written under UPDATE.
#include "writer-node/catalog/ddl.h"

#include <algorithm>
#include <set>

#include "writer-node/catalog/encoding.h"
#include "writer-node/txn/local_tables.h"

namespace borealis::catalog {
namespace {

using wire::AccessKind;

std::string Describe(std::string_view kind, std::string_view name) {
  return std::string(kind) + " \"" + std::string(name) + "\"";
}

Bytes OidValue(Oid oid) {
  Bytes out;
  PutU32(&out, oid);
  return out;
}

std::set<IndexId> StoredIndexes(const TableDescriptor* table) {
  if (table == nullptr || !table->has_storage()) return {};
  std::set<IndexId> ids{table->primary.id};
  for (const IndexDescriptor& index : table->secondary) ids.insert(index.id);
  return ids;
}

// Objects store the name of their schema, and expressions the names of types: a rename must not
// commit beside a new reference to the old name.
template <typename T>
AccessKind WriteKind(const T* old, const T& now) {
  return old != nullptr && old->name == now.name ? AccessKind::kNoKeyUpdate : AccessKind::kUpdate;
}

}  // namespace

Result<SnapshotPtr> Ddl::View(Oid database) {
  ASSIGN_OR_RETURN(const SnapshotPtr snapshot, catalog_->ForTxn(txn_));
  return snapshot->ForDatabase(database);
}

Status Ddl::AssignOid(Oid* oid) {
  if (*oid != 0) return Status::Ok();
  ASSIGN_OR_RETURN(*oid, catalog_->NewOid());
  return Status::Ok();
}

Status Ddl::Pin(const Bytes& key) {
  return txn_->Lock(key, AccessKind::kKeyShare).status();
}

Status Ddl::PinRoles(Oid owner, const Acl& acl) {
  std::set<Oid> roles{owner};
  for (const AclItem& item : acl.value_or(std::vector<AclItem>())) {
    roles.insert({item.grantee, item.grantor});
  }
  for (const Oid role : roles) {
    if (role >= kFirstUserOid) RETURN_IF_ERROR(Pin(RoleKey(role)));
  }
  return Status::Ok();
}

Status Ddl::PinObject(const CatalogSnapshot& catalog, Oid oid) {
  if (oid < kFirstUserOid) return Status::Ok();
  if (const TypePtr type = catalog.FindTypeByOid(oid)) return Pin(TypeKey(type->oid));
  if (const TablePtr table = catalog.FindTableByRowType(oid)) return Pin(TableKey(table->id));
  if (const TablePtr table = catalog.FindTableByOid(oid)) return Pin(TableKey(table->id));
  if (const SequencePtr s = catalog.FindSequenceByOid(oid)) return Pin(SequenceKey(s->id));
  if (catalog.FindRoutineByOid(oid)) return Pin(RoutineKey(oid));
  return catalog.FindCollationByOid(oid) ? Pin(CollationKey(oid)) : Status::Ok();
}

Status Ddl::PinReferences(const CatalogSnapshot& catalog, const TableDescriptor& table) {
  RETURN_IF_ERROR(Pin(SchemaKey(table.schema_oid, table.database)));
  RETURN_IF_ERROR(PinRoles(table.owner, table.acl));
  for (const ColumnDescriptor& column : table.columns) {
    RETURN_IF_ERROR(PinRoles(0, column.acl));
    RETURN_IF_ERROR(PinObject(catalog, column.type_oid));
    RETURN_IF_ERROR(PinObject(catalog, column.collation));
  }
  RETURN_IF_ERROR(PinCode(catalog, table));
  for (const Oid object : table.view.objects) RETURN_IF_ERROR(PinObject(catalog, object));
  for (const ViewRelation& relation : table.view.relations) {
    RETURN_IF_ERROR(PinObject(catalog, relation.oid));
  }
  return Status::Ok();
}

// ---- names

Status Ddl::MoveNames(const std::vector<NameEntry>& old, const std::vector<NameEntry>& now) {
  const auto find = [](const std::vector<NameEntry>& entries, const Bytes& key) {
    return std::ranges::find(entries, key, &NameEntry::key);
  };
  for (const NameEntry& entry : old) {
    if (find(now, entry.key) != now.end()) continue;
    RETURN_IF_ERROR(txn_->Delete(entry.key, AccessKind::kUpdate));
  }
  for (const NameEntry& entry : now) {
    if (&*find(now, entry.key) != &entry) return AlreadyExists(entry.what + " already exists");
    const auto before = find(old, entry.key);
    if (before != old.end() && before->value == entry.value) continue;
    if (before == old.end()) {
      ASSIGN_OR_RETURN(const bool free, txn_->LockName(entry.key));
      if (!free) return AlreadyExists(entry.what + " already exists");
    }
    RETURN_IF_ERROR(txn_->Lock(entry.key, AccessKind::kUpdate).status());
    if (before == old.end()) {
      ASSIGN_OR_RETURN(const auto taken, txn_->Get(entry.key));
      if (taken) return AlreadyExists(entry.what + " already exists");
    }
    RETURN_IF_ERROR(txn_->Put(entry.key, entry.value, AccessKind::kUpdate));
  }
  return Status::Ok();
}

std::vector<Ddl::NameEntry> Ddl::NamesOf(const TableDescriptor* table) {
  std::vector<NameEntry> out;
  if (table == nullptr) return out;
  const Oid scope = NameScope(table->database, table->schema_oid);
  const auto add = [&](const std::string& name, char kind, IndexId index) {
    out.push_back({NameKey(scope, name), Encode(NameRow{kind, table->id, index}),
                   Describe("relation", name)});
  };
  add(table->name, 'r', IndexId());
  if (table->has_primary_key()) add(table->primary.name, 'i', table->primary.id);
  for (const IndexDescriptor& index : table->secondary) add(index.name, 'i', index.id);
  out.push_back({ObjectNameKey('t', scope, table->name), OidValue(table->RowTypeOid()),
                 Describe("type", table->name)});
  return out;
}

std::vector<Ddl::NameEntry> Ddl::NamesOf(const SequenceDescriptor* sequence) {
  if (sequence == nullptr) return {};
  return {{NameKey(NameScope(sequence->database, sequence->schema_oid), sequence->name),
           Encode(NameRow{'S', sequence->id, IndexId()}), Describe("relation", sequence->name)}};
}

std::vector<Ddl::NameEntry> Ddl::NamesOf(const TypeDescriptor* type) {
  if (type == nullptr) return {};
  return {{ObjectNameKey('t', NameScope(type->database, type->schema_oid), type->name),
           OidValue(type->oid), Describe("type", type->name)}};
}

std::vector<Ddl::NameEntry> Ddl::NamesOf(const CollationDescriptor* collation) {
  if (collation == nullptr) return {};
  const Oid scope = NameScope(collation->database, collation->schema_oid);
  return {{ObjectNameKey('c', scope, collation->name), OidValue(collation->oid),
           Describe("collation", collation->name)}};
}

std::vector<Ddl::NameEntry> Ddl::NamesOf(const SchemaDescriptor* schema) {
  if (schema == nullptr) return {};
  return {{ObjectNameKey('n', schema->database, schema->name), OidValue(schema->oid),
           Describe("schema", schema->name)}};
}

std::vector<Ddl::NameEntry> Ddl::NamesOf(const DatabaseDescriptor* database) {
  if (database == nullptr) return {};
  return {{ObjectNameKey('d', 0, database->name), OidValue(database->oid),
           Describe("database", database->name)}};
}

std::vector<Ddl::NameEntry> Ddl::NamesOf(const RoleDescriptor* role) {
  if (role == nullptr) return {};
  return {{RoleNameKey(role->name), OidValue(role->oid), Describe("role", role->name)}};
}

// ---- roles, databases and schemas

Status Ddl::Put(RoleDescriptor* role) {
  RETURN_IF_ERROR(AssignOid(&role->oid));
  ASSIGN_OR_RETURN(const SnapshotPtr catalog, View(kDefaultDatabaseOid));
  for (const RoleMembership& of : role->member_of) RETURN_IF_ERROR(PinRoles(of.role, {}));
  RETURN_IF_ERROR(MoveNames(NamesOf(catalog->FindRoleByOid(role->oid).get()), NamesOf(role)));
  return txn_->Put(RoleKey(role->oid), Encode(*role), AccessKind::kNoKeyUpdate);
}

Status Ddl::PutRole(RoleDescriptor role) {
  ASSIGN_OR_RETURN(const SnapshotPtr catalog, View(kDefaultDatabaseOid));
  const RolePtr existing = catalog->FindRole(role.name);
  role.oid = existing != nullptr ? existing->oid : 0;
  return Put(&role);
}

Status Ddl::Remove(const RoleDescriptor& role) {
  RETURN_IF_ERROR(txn_->Delete(RoleKey(role.oid), AccessKind::kUpdate));
  return MoveNames(NamesOf(&role), {});
}

Status Ddl::Put(DatabaseDescriptor* database) {
  RETURN_IF_ERROR(AssignOid(&database->oid));
  ASSIGN_OR_RETURN(const SnapshotPtr catalog, View(kDefaultDatabaseOid));
  // The database of release 0.1 has no name row.
  const DatabasePtr named = catalog->FindDatabase(database->name);
  if (named != nullptr && named->oid != database->oid) {
    return AlreadyExists(Describe("database", database->name) + " already exists");
  }
  RETURN_IF_ERROR(PinRoles(database->owner, database->acl));
  for (DefaultAcl& entry : database->default_acls) {
    RETURN_IF_ERROR(AssignOid(&entry.oid));
    RETURN_IF_ERROR(PinRoles(entry.role, entry.acl));
  }
  RETURN_IF_ERROR(
      MoveNames(NamesOf(catalog->FindDatabaseByOid(database->oid).get()), NamesOf(database)));
  return txn_->Put(DatabaseKey(database->oid), Encode(*database), AccessKind::kNoKeyUpdate);
}

Status Ddl::CreateDatabase(DatabaseDescriptor* database, Oid public_owner, const Acl& public_acl) {
  database->oid = 0;
  RETURN_IF_ERROR(Put(database));
  for (SchemaDescriptor schema :
       {SchemaDescriptor{kPgCatalogSchemaOid, "pg_catalog", kBootstrapRoleOid, database->oid},
        SchemaDescriptor{kInformationSchemaOid, "information_schema", kBootstrapRoleOid,
                         database->oid},
        SchemaDescriptor{kPublicSchemaOid, "public", public_owner, database->oid, public_acl,
                         "standard public schema"}}) {
    RETURN_IF_ERROR(Put(&schema));
  }
  return Status::Ok();
}

Status Ddl::Remove(const DatabaseDescriptor& database) {
  RETURN_IF_ERROR(txn_->Delete(DatabaseKey(database.oid), AccessKind::kUpdate));
  ASSIGN_OR_RETURN(const SnapshotPtr catalog, View(database.oid));
  for (const auto& [oid, schema] : catalog->schemas()) RETURN_IF_ERROR(RemoveWithContents(schema));
  for (const auto& [oid, publication] : catalog->publications()) {
    RETURN_IF_ERROR(Remove(*publication));
  }
  return MoveNames(NamesOf(&database), {});
}

Status Ddl::Put(SchemaDescriptor* schema) {
  RETURN_IF_ERROR(AssignOid(&schema->oid));
  ASSIGN_OR_RETURN(const SnapshotPtr catalog, View(schema->database));
  // The schemas of release 0.1 have no name rows.
  const SchemaDescriptor* named = catalog->FindSchema(schema->name);
  if (named != nullptr && named->oid != schema->oid) {
    return AlreadyExists(Describe("schema", schema->name) + " already exists");
  }
  const SchemaDescriptor* old = catalog->FindSchemaByOid(schema->oid);
  RETURN_IF_ERROR(Pin(DatabaseKey(schema->database)));
  RETURN_IF_ERROR(PinRoles(schema->owner, schema->acl));
  RETURN_IF_ERROR(MoveNames(NamesOf(old), NamesOf(schema)));
  return txn_->Put(SchemaKey(schema->oid, schema->database), Encode(*schema),
                   WriteKind(old, *schema));
}

Status Ddl::Remove(const SchemaDescriptor& schema) {
  RETURN_IF_ERROR(txn_->Delete(SchemaKey(schema.oid, schema.database), AccessKind::kUpdate));
  return MoveNames(NamesOf(&schema), {});
}

Status Ddl::RemoveWithContents(const SchemaDescriptor& schema) {
  ASSIGN_OR_RETURN(const SnapshotPtr catalog, View(schema.database));
  const auto remove_all = [&](const auto& objects) -> Status {
    for (const auto& [id, object] : objects) {
      if (object->schema_oid == schema.oid) RETURN_IF_ERROR(Remove(*object));
    }
    return Status::Ok();
  };
  RETURN_IF_ERROR(remove_all(catalog->tables()));
  RETURN_IF_ERROR(remove_all(catalog->sequences()));
  RETURN_IF_ERROR(remove_all(catalog->types()));
  RETURN_IF_ERROR(remove_all(catalog->collations()));
  RETURN_IF_ERROR(remove_all(catalog->routines()));
  RETURN_IF_ERROR(remove_all(catalog->extensions()));
  return Remove(schema);
}

// ---- types and collations

Status Ddl::Put(TypeDescriptor* type) {
  RETURN_IF_ERROR(AssignOid(&type->oid));
  RETURN_IF_ERROR(AssignOid(&type->array_oid));
  for (EnumLabel& label : type->labels) RETURN_IF_ERROR(AssignOid(&label.oid));
  for (DomainCheck& check : type->checks) RETURN_IF_ERROR(AssignOid(&check.oid));
  ASSIGN_OR_RETURN(const SnapshotPtr catalog, View(type->database));
  const TypePtr old = catalog->FindTypeByOid(type->oid);
  RETURN_IF_ERROR(Pin(SchemaKey(type->schema_oid, type->database)));
  RETURN_IF_ERROR(PinRoles(type->owner, type->acl));
  RETURN_IF_ERROR(PinObject(*catalog, type->base_type_oid));
  RETURN_IF_ERROR(PinObject(*catalog, type->collation));
  RETURN_IF_ERROR(PinObject(*catalog, type->subtype_diff));
  RETURN_IF_ERROR(MoveNames(NamesOf(old.get()), NamesOf(type)));
  // A new domain constraint is validated against the tables that use the domain: none may be added.
  const bool domain = type->kind == TypeKind::kDomain;
  return txn_->Put(TypeKey(type->oid), Encode(*type),
                   domain ? AccessKind::kUpdate : WriteKind(old.get(), *type));
}

Status Ddl::Remove(const TypeDescriptor& type) {
  RETURN_IF_ERROR(txn_->Delete(TypeKey(type.oid), AccessKind::kUpdate));
  return MoveNames(NamesOf(&type), {});
}

Status Ddl::Put(CollationDescriptor* collation) {
  RETURN_IF_ERROR(AssignOid(&collation->oid));
  ASSIGN_OR_RETURN(const SnapshotPtr catalog, View(collation->database));
  const CollationPtr old = catalog->FindCollationByOid(collation->oid);
  RETURN_IF_ERROR(Pin(SchemaKey(collation->schema_oid, collation->database)));
  RETURN_IF_ERROR(PinRoles(collation->owner, {}));
  RETURN_IF_ERROR(MoveNames(NamesOf(old.get()), NamesOf(collation)));
  return txn_->Put(CollationKey(collation->oid), Encode(*collation),
                   WriteKind(old.get(), *collation));
}

Status Ddl::Remove(const CollationDescriptor& collation) {
  RETURN_IF_ERROR(txn_->Delete(CollationKey(collation.oid), AccessKind::kUpdate));
  return MoveNames(NamesOf(&collation), {});
}

// ---- relations

Status Ddl::NoteDropped(TableId table, IndexId index) {
  if (catalog_->manager()->local_tables().Holds(table)) {
    return txn_->Delete(wire::MakeKeyPrefix(wire::Keyspace::kUser, table, index),
                        AccessKind::kWriteUnchecked);
  }
  return txn_->Put(DroppedKey({table, index}), EncodeDropped(), AccessKind::kUpdate);
}

Status Ddl::Put(TableDescriptor* table) {
  if (table->is_virtual) return Unsupported("changing a system catalog is not supported");
  if (!table->id) {
    ASSIGN_OR_RETURN(table->id, catalog_->NewTableId());
  }
  RETURN_IF_ERROR(AssignOid(&table->oid));
  ASSIGN_OR_RETURN(const SnapshotPtr catalog, View(table->database));
  const TablePtr old = catalog->FindTable(table->id);
  if (old != nullptr) {
    table->schema_version = old->schema_version + 1;
  } else {
    RETURN_IF_ERROR(AssignOid(&table->row_type_oid));
    RETURN_IF_ERROR(AssignOid(&table->row_array_oid));
    if (table->persistence == Persistence::kTemporary) {
      catalog_->manager()->local_tables().Add(table->id, txn_);
    }
  }
  if (!table->view.sql.empty()) RETURN_IF_ERROR(AssignOid(&table->view.rule_oid));
  if (table->has_primary_key()) RETURN_IF_ERROR(AssignOid(&table->primary.oid));
  for (IndexDescriptor& index : table->secondary) RETURN_IF_ERROR(AssignOid(&index.oid));
  for (ConstraintDescriptor& c : table->constraints) RETURN_IF_ERROR(AssignOid(&c.oid));
  for (TriggerDescriptor& trigger : table->triggers) RETURN_IF_ERROR(AssignOid(&trigger.oid));
  for (PolicyDescriptor& policy : table->policies) RETURN_IF_ERROR(AssignOid(&policy.oid));
  RETURN_IF_ERROR(txn_->Put(TableKey(table->id), Encode(*table), AccessKind::kUpdate));
  RETURN_IF_ERROR(PinReferences(*catalog, *table));
  const std::set<IndexId> kept = StoredIndexes(table);
  for (const IndexId index : StoredIndexes(old.get())) {
    if (!kept.contains(index)) RETURN_IF_ERROR(NoteDropped(table->id, index));
  }
  return MoveNames(NamesOf(old.get()), NamesOf(table));
}

Status Ddl::Remove(const TableDescriptor& table) {
  RETURN_IF_ERROR(txn_->Delete(TableKey(table.id), AccessKind::kUpdate));
  RETURN_IF_ERROR(RemoveStatistics(table.id));
  for (const IndexId index : StoredIndexes(&table)) RETURN_IF_ERROR(NoteDropped(table.id, index));
  return MoveNames(NamesOf(&table), {});
}

Status Ddl::PutStatistics(TableId table, ByteView statistics) {
  // The READ keeps the row from outliving its table. The last writer wins otherwise.
  RETURN_IF_ERROR(txn_->AddRead(TableKey(table)));
  return txn_->Put(StatisticsKey(table), statistics, AccessKind::kWriteUnchecked);
}

Status Ddl::RemoveStatistics(TableId table) {
  return txn_->Delete(StatisticsKey(table), AccessKind::kWriteUnchecked);
}

Status Ddl::Put(SequenceDescriptor* sequence) {
  if (!sequence->id) {
    ASSIGN_OR_RETURN(sequence->id, catalog_->NewTableId());
  }
  RETURN_IF_ERROR(AssignOid(&sequence->oid));
  ASSIGN_OR_RETURN(const SnapshotPtr catalog, View(sequence->database));
  const SequencePtr old = catalog->FindSequence(sequence->id);
  RETURN_IF_ERROR(txn_->Put(SequenceKey(sequence->id), Encode(*sequence), AccessKind::kUpdate));
  RETURN_IF_ERROR(Pin(SchemaKey(sequence->schema_oid, sequence->database)));
  RETURN_IF_ERROR(PinRoles(sequence->owner, sequence->acl));
  RETURN_IF_ERROR(MoveNames(NamesOf(old.get()), NamesOf(sequence)));
  if (old != nullptr) return Status::Ok();
  const SequenceState state{sequence->epoch, sequence->start, false};
  return txn_->Put(SequenceStateKey(sequence->id), Encode(state), AccessKind::kUpdate);
}

Status Ddl::ResetSequence(SequenceDescriptor* sequence, const Catalog::SequenceState& state) {
  ++sequence->epoch;
  RETURN_IF_ERROR(Put(sequence));
  const SequenceState stored{sequence->epoch, state.last_value, state.is_called};
  return txn_->Put(SequenceStateKey(sequence->id), Encode(stored), AccessKind::kUpdate);
}

Status Ddl::Remove(const SequenceDescriptor& sequence) {
  RETURN_IF_ERROR(txn_->Delete(SequenceKey(sequence.id), AccessKind::kUpdate));
  // Unchecked: nextval commits on its own, also for this very transaction, and must not abort it.
  // It reads the descriptor, so it cannot bring the state back.
  RETURN_IF_ERROR(txn_->Delete(SequenceStateKey(sequence.id), AccessKind::kWriteUnchecked));
  return MoveNames(NamesOf(&sequence), {});
}

}  // namespace borealis::catalog
