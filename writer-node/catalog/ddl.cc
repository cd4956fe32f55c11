// Stores and removes descriptors, with the accesses that keep concurrent DDL consistent.
//
// Why no reference is left dangling. A transaction that gives an object a new reference holds KEY
// SHARE on the row of what it refers to (a pin). Deleting that row, or changing it so that the
// reference would be wrong, takes UPDATE; any other change takes NO KEY UPDATE. As with a foreign
// key, a new reference and a removal cannot both commit, whereas a new reference and a GRANT can.
// A reference that was committed before needs no pin: DROP and RENAME see it, and either fail or
// write the row of the referring object, which conflicts with every other change of that object.
//
// Each of these accesses follows a lock of the same strength across writers:
//
//   access          lock of the row           table lock of a relation
//   KEY SHARE       ACCESS SHARE              ACCESS SHARE
//   NO KEY UPDATE   SHARE UPDATE EXCLUSIVE    SHARE UPDATE EXCLUSIVE or more, instead of the row's
//   UPDATE          ACCESS EXCLUSIVE          the same; ACCESS EXCLUSIVE makes the row's needless
//
// The locks only turn a conflict into a wait. They leave no record in the log, and the argument
// above holds if one is lost, or if the other transaction takes none.
#include "writer-node/catalog/ddl.h"

#include <algorithm>
#include <set>

#include "writer-node/catalog/lock_for_change.h"
#include "writer-node/txn/local_tables.h"

namespace borealis::catalog {
namespace {

using wire::AccessKind;
using wire::LockKind;

std::set<IndexId> StoredIndexes(const TableDescriptor* table) {
  if (table == nullptr || !table->has_storage()) return {};
  std::set<IndexId> ids{table->primary.id};
  for (const IndexDescriptor& index : table->secondary) ids.insert(index.id);
  return ids;
}

// Returns whether other sessions can use the object: it is committed, and not temporary.
template <typename T>
bool IsSharedObject(const CatalogSnapshot& committed, const T& object) {
  const Oid schema_oid = std::is_same_v<T, SchemaDescriptor> ? object.oid : SchemaOidOf(object);
  const SchemaDescriptor* schema = committed.FindSchemaByOid(schema_oid);
  return KindOf<T>::Find(committed, object.oid) != nullptr &&
         (schema == nullptr || !schema->temporary_of);
}

bool HaveSamePublications(const CatalogSnapshot& a, const CatalogSnapshot& b) {
  const auto all_in = [](const CatalogSnapshot& some, const CatalogSnapshot& other) {
    bool all = true;
    for (const auto& [oid, publication] : some.publications()) {
      all = all && other.FindPublicationByOid(oid) == publication;
    }
    return all;
  };
  return all_in(a, b) && all_in(b, a);
}

}  // namespace

Result<SnapshotPtr> Ddl::View(Oid database) {
  ASSIGN_OR_RETURN(const SnapshotPtr snapshot, catalog_->ForTxn(txn_));
  return snapshot->ForDatabase(database);
}

// ---- locks and pins

template <typename T>
Status Ddl::LockToWrite(const T& object, AccessKind access) {
  if (!txn_->waits()) return Status::Ok();
  ASSIGN_OR_RETURN(const Version version, txn_->EnsureSnapshot());
  ASSIGN_OR_RETURN(const SnapshotPtr committed, catalog_->At(version));
  if (!IsSharedObject(*committed->ForDatabase(DatabaseOidOf(object)), object)) return Status::Ok();
  const bool excludes_pins = access == AccessKind::kUpdate;
  if constexpr (KindOf<T>::kIsRelation) {
    RETURN_IF_ERROR(locks_.LockRelation(object.id, LockKind::kShareUpdateExclusive));
    if (!excludes_pins || locks_.Holds(object.id, LockKind::kAccessExclusive)) return Status::Ok();
  }
  const Bytes key = KindOf<T>::Key(object);
  RETURN_IF_ERROR(locks_.LockRow(
      key, excludes_pins ? LockKind::kAccessExclusive : LockKind::kShareUpdateExclusive));
  return txn_->waits() ? RequireUnchangedSinceSnapshot(txn_, key) : Status::Ok();
}

Status Ddl::LockToChange(AllKinds::ConstPointer object) {
  return std::visit([this](const auto* o) { return LockToWrite(*o, AccessKind::kNoKeyUpdate); },
                    object);
}

Status Ddl::LockToRemove(AllKinds::ConstPointer object) {
  return std::visit([this](const auto* o) { return LockToWrite(*o, AccessKind::kUpdate); }, object);
}

template <typename T>
Status Ddl::LockToPin(const T& object) {
  TableId relation;
  if constexpr (KindOf<T>::kIsRelation) relation = object.id;
  // ExcludeNewTables() locks the rows of databases and schemas without changing them.
  constexpr bool kHoldsTables =
      std::is_same_v<T, SchemaDescriptor> || std::is_same_v<T, DatabaseDescriptor>;
  const Oid database = std::is_same_v<T, DatabaseDescriptor> ? object.oid : DatabaseOidOf(object);
  const auto differs = [&](const CatalogSnapshot& before, const CatalogSnapshot& now) {
    const SnapshotPtr first = before.ForDatabase(database);
    const SnapshotPtr second = now.ForDatabase(database);
    const T* const was = KindOf<T>::Find(*first, object.oid);
    const T* const is = KindOf<T>::Find(*second, object.oid);
    return was != nullptr && (is == nullptr || *was != *is ||
                              (kHoldsTables && !HaveSamePublications(*first, *second)));
  };
  return locks_.Pin(KindOf<T>::Key(object), relation, differs);
}

Status Ddl::LockSchemaToUse(const SchemaDescriptor& schema) {
  return LockToPin(schema);
}

template <typename T>
Status Ddl::Pin(const T& object) {
  RETURN_IF_ERROR(LockToPin(object));
  return txn_->Lock(KindOf<T>::Key(object), AccessKind::kKeyShare).status();
}

Status Ddl::PinObject(const CatalogSnapshot& catalog, Oid oid) {
  if (oid < kFirstUserOid) return Status::Ok();
  if (const TablePtr table = catalog.FindTableByRowType(oid)) return Pin(*table);
  return AllKinds::WithObject<Status>(catalog, oid, [this](const auto& o) { return Pin(o); });
}

Status Ddl::PinNewReferences(const CatalogSnapshot& catalog, const ObjectReferences& old,
                             const ObjectReferences& now) {
  if (now.database != old.database) RETURN_IF_ERROR(Pin(catalog.database()));
  for (const Oid oid : now.schemas) {
    const SchemaDescriptor* schema = catalog.FindSchemaByOid(oid);
    if (schema != nullptr && !old.schemas.contains(oid)) RETURN_IF_ERROR(Pin(*schema));
  }
  for (const Oid oid : now.objects) {
    if (!old.objects.contains(oid)) RETURN_IF_ERROR(PinObject(catalog, oid));
  }
  return Status::Ok();
}

Status Ddl::KeepRoleUnchanged(Oid role) {
  RETURN_IF_ERROR(locks_.LockRow(RoleKey(role), LockKind::kTableShare));
  return txn_->AddRead(RoleKey(role));
}

// A table that is created in a schema, or moved there, pins the schema, and a new schema its
// database.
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
    RETURN_IF_ERROR(locks_.LockRow(key, LockKind::kAccessExclusive));
    RETURN_IF_ERROR(txn_->Lock(key, AccessKind::kUpdate).status());
  }
  return Status::Ok();
}

// ---- names

Status Ddl::NameIsTaken(const ReservedName& name) {
  relation_name_was_taken_ = name.noun == kRelationNoun;
  return AlreadyExists(std::string(name.noun) + " \"" + name.name + "\" already exists");
}

// An earlier holder may have taken the name and given it up again, which changes nothing but would
// fail this transaction's access. So the snapshot moves past that holder in any case.
Status Ddl::LockName(const ReservedName& name) {
  RETURN_IF_ERROR(locks_.LockRow(name.key, LockKind::kShareUpdateExclusive));
  ASSIGN_OR_RETURN(const bool free, txn_->LockName(name.key));
  return free ? Status::Ok() : NameIsTaken(name);
}

Status Ddl::LockNames(AllKinds::ConstPointer object) {
  const auto names_of = []<typename T>(const T* o) { return KindOf<T>::Names(*o); };
  for (const ReservedName& name : std::visit(names_of, object)) RETURN_IF_ERROR(LockName(name));
  return Status::Ok();
}

// Deletes the name rows that only `old` has, and writes those that only `now` has.
Status Ddl::MoveNames(const std::vector<ReservedName>& old, const std::vector<ReservedName>& now) {
  const auto find = [](const std::vector<ReservedName>& entries, const Bytes& key) {
    return std::ranges::find(entries, key, &ReservedName::key);
  };
  for (const ReservedName& entry : old) {
    if (find(now, entry.key) != now.end()) continue;
    RETURN_IF_ERROR(txn_->Delete(entry.key, AccessKind::kUpdate));
  }
  for (const ReservedName& entry : now) {
    if (&*find(now, entry.key) != &entry) return NameIsTaken(entry);
    const auto before = find(old, entry.key);
    if (before != old.end() && before->value == entry.value) continue;
    if (before == old.end()) RETURN_IF_ERROR(LockName(entry));
    RETURN_IF_ERROR(txn_->Lock(entry.key, AccessKind::kUpdate).status());
    if (before == old.end()) {
      ASSIGN_OR_RETURN(const auto taken, txn_->Get(entry.key));
      if (taken) return NameIsTaken(entry);
    }
    RETURN_IF_ERROR(txn_->Put(entry.key, entry.value, AccessKind::kUpdate));
  }
  return Status::Ok();
}

// ---- objects of any kind

template <typename T>
Status Ddl::Store(T* object) {
  using Kind = KindOf<T>;
  ASSIGN_OR_RETURN(const SnapshotPtr catalog, View(DatabaseOidOf(*object)));
  const T* const old = object->oid != 0 ? Kind::Find(*catalog, object->oid) : nullptr;
  const AccessKind access = old != nullptr && Kind::KeepsReferencesToIt(*old, *object)
                                ? AccessKind::kNoKeyUpdate
                                : AccessKind::kUpdate;
  if (old != nullptr) RETURN_IF_ERROR(LockToWrite(*old, access));
  for (Oid* const oid : Kind::Oids(object, old == nullptr)) {
    if (*oid != 0) continue;
    ASSIGN_OR_RETURN(*oid, catalog_->NewOid());
  }
  if constexpr (requires { BeforeStore(*catalog, old, object); }) {
    RETURN_IF_ERROR(BeforeStore(*catalog, old, object));
  }
  const bool pins_all = old == nullptr || Kind::RenewsItsReferences(*old, *object);
  RETURN_IF_ERROR(PinNewReferences(*catalog, pins_all ? ObjectReferences() : Kind::References(*old),
                                   Kind::References(*object)));
  RETURN_IF_ERROR(txn_->Put(Kind::Key(*object), Encode(*object), access));
  return MoveNames(old != nullptr ? Kind::Names(*old) : std::vector<ReservedName>(),
                   Kind::Names(*object));
}

template <typename T>
Status Ddl::Erase(const T& object) {
  RETURN_IF_ERROR(txn_->Delete(KindOf<T>::Key(object), AccessKind::kUpdate));
  if constexpr (requires { AfterErase(object); }) RETURN_IF_ERROR(AfterErase(object));
  return MoveNames(KindOf<T>::Names(object), {});
}

Status Ddl::Put(AllKinds::Pointer object) {
  return std::visit([this](auto* o) { return Store(o); }, object);
}

Status Ddl::Remove(AllKinds::ConstPointer object) {
  RETURN_IF_ERROR(LockToRemove(object));
  return std::visit([this](const auto* o) { return Erase(*o); }, object);
}

// ---- roles, databases and schemas

Status Ddl::PutRole(RoleDescriptor role) {
  ASSIGN_OR_RETURN(const SnapshotPtr catalog, View(kDefaultDatabaseOid));
  const RolePtr existing = catalog->FindRole(role.name);
  role.oid = existing != nullptr ? existing->oid : 0;
  return Put(&role);
}

// The database of release 0.1 has no name row.
Status Ddl::BeforeStore(const CatalogSnapshot& catalog, const DatabaseDescriptor*,
                        DatabaseDescriptor* database) {
  const DatabasePtr named = catalog.FindDatabase(database->name);
  if (named == nullptr || named->oid == database->oid) return Status::Ok();
  return NameIsTaken(KindOf<DatabaseDescriptor>::Names(*database)[0]);
}

// Nor have its schemas.
Status Ddl::BeforeStore(const CatalogSnapshot& catalog, const SchemaDescriptor*,
                        SchemaDescriptor* schema) {
  const SchemaDescriptor* named = catalog.FindSchema(schema->name);
  if (named == nullptr || named->oid == schema->oid) return Status::Ok();
  return NameIsTaken(KindOf<SchemaDescriptor>::Names(*schema)[0]);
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

// The database has no sessions, so its contents need no locks.
Status Ddl::AfterErase(const DatabaseDescriptor& database) {
  ASSIGN_OR_RETURN(const SnapshotPtr catalog, View(database.oid));
  return KindsInDatabase::ForEachObject<Status>(*catalog,
                                                [this](const auto& o) { return Erase(o); });
}

Status Ddl::RemoveWithContents(const SchemaDescriptor& schema) {
  ASSIGN_OR_RETURN(const SnapshotPtr catalog, View(schema.database));
  RETURN_IF_ERROR(KindsInDatabase::ForEachObject<Status>(*catalog, [&](const auto& object) {
    return SchemaOidOf(object) == schema.oid ? Erase(object) : Status::Ok();
  }));
  return Erase(schema);
}

// ---- relations

Status Ddl::NoteDropped(TableId table, IndexId index) {
  if (catalog_->manager()->local_tables().Holds(table)) {
    return txn_->Delete(wire::MakeKeyPrefix(wire::Keyspace::kUser, table, index),
                        AccessKind::kWriteUnchecked);
  }
  return txn_->Put(DroppedKey({table, index}), EncodeDropped(), AccessKind::kUpdate);
}

Status Ddl::BeforeStore(const CatalogSnapshot&, const TableDescriptor* old,
                        TableDescriptor* table) {
  if (table->is_virtual) return Unsupported("changing a system catalog is not supported");
  if (!table->id) {
    ASSIGN_OR_RETURN(table->id, catalog_->NewTableId());
  }
  if (old != nullptr) {
    table->schema_version = old->schema_version + 1;
  } else if (table->persistence == Persistence::kTemporary) {
    catalog_->manager()->local_tables().Add(table->id, txn_);
  }
  const std::set<IndexId> kept = StoredIndexes(table);
  for (const IndexId index : StoredIndexes(old)) {
    if (!kept.contains(index)) RETURN_IF_ERROR(NoteDropped(table->id, index));
  }
  return Status::Ok();
}

Status Ddl::AfterErase(const TableDescriptor& table) {
  for (const IndexId index : StoredIndexes(&table)) RETURN_IF_ERROR(NoteDropped(table.id, index));
  return RemoveStatistics(table.id);
}

Status Ddl::PutStatistics(TableId table, ByteView statistics) {
  // The READ keeps the row from outliving its table. The last writer wins otherwise.
  RETURN_IF_ERROR(txn_->AddRead(TableKey(table)));
  return txn_->Put(StatisticsKey(table), statistics, AccessKind::kWriteUnchecked);
}

Status Ddl::RemoveStatistics(TableId table) {
  return txn_->Delete(StatisticsKey(table), AccessKind::kWriteUnchecked);
}

Status Ddl::BeforeStore(const CatalogSnapshot&, const SequenceDescriptor* old,
                        SequenceDescriptor* sequence) {
  if (old != nullptr) return Status::Ok();
  if (!sequence->id) {
    ASSIGN_OR_RETURN(sequence->id, catalog_->NewTableId());
  }
  const SequenceState state{sequence->epoch, sequence->start, false};
  return txn_->Put(SequenceStateKey(sequence->id), Encode(state), AccessKind::kUpdate);
}

Status Ddl::ResetSequence(SequenceDescriptor* sequence, const Catalog::SequenceState& state) {
  ++sequence->epoch;
  RETURN_IF_ERROR(Put(sequence));
  const SequenceState stored{sequence->epoch, state.last_value, state.is_called};
  return txn_->Put(SequenceStateKey(sequence->id), Encode(stored), AccessKind::kUpdate);
}

// Unchecked: nextval commits on its own, also for this very transaction, and must not abort it. It
// reads the descriptor, so it cannot bring the state back.
Status Ddl::AfterErase(const SequenceDescriptor& sequence) {
  return txn_->Delete(SequenceStateKey(sequence.id), AccessKind::kWriteUnchecked);
}

}  // namespace borealis::catalog
