#include "writer-node/catalog/snapshot_contents.h"

#include <algorithm>
#include <optional>

#include "writer-node/catalog/encoding.h"
#include "writer-node/catalog/object_kinds.h"

namespace borealis::catalog {
namespace {

using Relation = DatabaseContents::Relation;

struct NamedRelation {
  std::optional<DatabaseContents::Name> name;
  Oid oid = 0;
  Relation relation;
  friend bool operator==(const NamedRelation&, const NamedRelation&) = default;
};

std::vector<NamedRelation> RelationsOf(const TablePtr* found) {
  std::vector<NamedRelation> out;
  if (found == nullptr || *found == nullptr) return out;
  const TableDescriptor& table = **found;
  const auto add = [&](const std::string& name, Oid oid, char kind) {
    out.push_back({DatabaseContents::Name(table.schema, name), oid, {kind, table.id}});
  };
  add(table.name, table.oid, 'r');
  if (table.has_primary_key()) add(table.primary.name, table.primary.oid, 'i');
  for (const IndexDescriptor& index : table.secondary) add(index.name, index.oid, 'i');
  out.push_back({std::nullopt, table.RowTypeOid(), {'t', table.id}});
  out.push_back({std::nullopt, table.RowArrayOid(), {'t', table.id}});
  return out;
}

std::vector<NamedRelation> RelationsOf(const SequencePtr* found) {
  if (found == nullptr || *found == nullptr) return {};
  const SequenceDescriptor& s = **found;
  return {{DatabaseContents::Name(s.schema, s.name), s.oid, {'S', s.id}}};
}

// Another change of the same transaction may have given the name to another object already.
template <typename Key, typename Value>
void ReleaseName(SharedMap<Key, Value>* names, const Key& name, const Value& holder) {
  const Value* named = names->Find(name);
  if (named != nullptr && *named == holder) names->Erase(name);
}

void UpdateNames(const std::vector<NamedRelation>& old, const std::vector<NamedRelation>& now,
                 DatabaseContents* in) {
  for (const NamedRelation& entry : old) {
    if (std::find(now.begin(), now.end(), entry) != now.end()) continue;
    if (entry.name) ReleaseName(&in->relations_by_name, *entry.name, entry.relation);
    in->relations_by_oid.Erase(entry.oid);
  }
  for (const NamedRelation& entry : now) {
    if (entry.name) in->relations_by_name.Put(*entry.name, entry.relation);
    in->relations_by_oid.Put(entry.oid, entry.relation);
  }
}

// Returns, by referenced table, positions in the table's constraints.
std::map<TableId, std::vector<size_t>> ForeignKeysOf(const TablePtr* table) {
  std::map<TableId, std::vector<size_t>> out;
  if (table == nullptr || *table == nullptr) return out;
  for (size_t i = 0; i < (*table)->constraints.size(); ++i) {
    const ConstraintDescriptor& c = (*table)->constraints[i];
    if (c.type == ConstraintType::kForeignKey) out[c.ref_table].push_back(i);
  }
  return out;
}

template <typename Key, typename T>
void PutOrErase(SharedMap<Key, std::shared_ptr<const T>>* map, Key key,
                const std::shared_ptr<const T>& value) {
  if (value != nullptr) {
    map->Put(key, value);
  } else {
    map->Erase(key);
  }
}

// Each Set() replaces the object with that id; null removes it.
void Set(uint32_t raw_id, const TablePtr& table, DatabaseContents* in) {
  const TableId id(raw_id);
  UpdateNames(RelationsOf(in->tables.Find(id)), RelationsOf(&table), in);
  const auto keys = ForeignKeysOf(&table);
  for (const auto& [parent, constraints] : ForeignKeysOf(in->tables.Find(id))) {
    if (!keys.contains(parent)) in->foreign_keys.Erase({parent, id});
  }
  for (const auto& [parent, constraints] : keys) in->foreign_keys.Put({parent, id}, constraints);
  PutOrErase(&in->tables, id, table);
}

void Set(uint32_t id, const SequencePtr& sequence, DatabaseContents* in) {
  UpdateNames(RelationsOf(in->sequences.Find(TableId(id))), RelationsOf(&sequence), in);
  PutOrErase(&in->sequences, TableId(id), sequence);
}

void Set(Oid oid, const TypePtr& type, DatabaseContents* in) {
  if (const TypePtr* old = in->types.Find(oid)) {
    ReleaseName(&in->types_by_name, {(*old)->schema, (*old)->name}, oid);
    in->types_by_array.Erase((*old)->array_oid);
  }
  if (type != nullptr) {
    in->types_by_name.Put({type->schema, type->name}, oid);
    in->types_by_array.Put(type->array_oid, oid);
    in->types_in_use.Put(type->base_type_oid, true);
  }
  PutOrErase(&in->types, oid, type);
}

void Set(Oid oid, const RoutinePtr& routine, DatabaseContents* in) {
  if (const RoutinePtr* old = in->routines.Find(oid)) {
    in->routines_by_name.Erase({(*old)->name, oid});
    in->routines_digest ^= std::hash<Bytes>()(Encode(**old));
  }
  if (routine != nullptr) {
    in->routines_by_name.Put({routine->name, oid}, true);
    in->routines_digest ^= std::hash<Bytes>()(Encode(*routine));
  }
  PutOrErase(&in->routines, oid, routine);
}

void Set(Oid oid, const ExtensionPtr& extension, DatabaseContents* in) {
  PutOrErase(&in->extensions, oid, extension);
}

void Set(Oid oid, const PublicationPtr& publication, DatabaseContents* in) {
  PutOrErase(&in->publications, oid, publication);
}

void Set(Oid oid, const CollationPtr& collation, DatabaseContents* in) {
  PutOrErase(&in->collations, oid, collation);
}

void Set(Oid oid, const std::shared_ptr<const SchemaDescriptor>& schema, DatabaseContents* in) {
  if (const SchemaDescriptor* old = in->schemas.Find(oid)) {
    ReleaseName(&in->schemas_by_name, old->name, oid);
    in->schemas.Erase(oid);
  }
  if (schema == nullptr) return;
  in->schemas_by_name.Put(schema->name, oid);
  in->schemas.Put(oid, *schema);
}

template <typename T>
Result<std::shared_ptr<const T>> DecodeRow(std::optional<ByteView> value,
                                           Result<T> (*decode)(ByteView)) {
  if (!value) return std::shared_ptr<const T>();
  ASSIGN_OR_RETURN(T decoded, decode(*value));
  return std::make_shared<const T>(std::move(decoded));
}

// Each NoteStale() records which links a change makes stale, given the contents before it.
void NoteStale(const TableDescriptor& table, const DatabaseContents& in,
               ClusterContents::StaleLinks* stale) {
  stale->tables.push_back(table.id);
  stale->all |= in.types_in_use.Find(table.RowTypeOid()) != nullptr ||
                in.types_in_use.Find(table.RowArrayOid()) != nullptr;
}
void NoteStale(const TypeDescriptor& type, const DatabaseContents& in,
               ClusterContents::StaleLinks* stale) {
  stale->all |= in.types.Find(type.oid) != nullptr;
}
void NoteStale(const CollationDescriptor&, const DatabaseContents&,
               ClusterContents::StaleLinks* stale) {
  stale->all = true;
}
void NoteStale(const RoutineDescriptor&, const DatabaseContents&, ClusterContents::StaleLinks*) {}
void NoteStale(const ExtensionDescriptor&, const DatabaseContents&, ClusterContents::StaleLinks*) {}
void NoteStale(const PublicationDescriptor&, const DatabaseContents&,
               ClusterContents::StaleLinks*) {}
void NoteStale(const SequenceDescriptor&, const DatabaseContents&, ClusterContents::StaleLinks*) {}
void NoteStale(const SchemaDescriptor&, const DatabaseContents&, ClusterContents::StaleLinks*) {}

// Applies the change of an object that belongs to one database.
template <typename T>
Status ApplyInDatabase(const CatalogSnapshot::Change& change, uint32_t id,
                       Result<T> (*decode)(ByteView), ClusterContents* cluster) {
  ASSIGN_OR_RETURN(const std::shared_ptr<const T> object, DecodeRow(change.second, decode));
  const Bytes key(change.first);
  const Oid* known = cluster->database_of.Find(key);
  if (object == nullptr && known == nullptr) return Status::Ok();
  const Oid database = object != nullptr ? object->database : *known;
  if (object != nullptr) {
    cluster->database_of.Put(key, database);
  } else {
    cluster->database_of.Erase(key);
  }
  const auto* old = cluster->contents.Find(database);
  std::shared_ptr<DatabaseContents> contents;
  if (old == nullptr) {
    contents = std::make_shared<DatabaseContents>();
  } else {
    // Dropping the old contents before the change leaves the copy as the only holder of the maps
    // that this batch has copied already.
    const std::shared_ptr<const DatabaseContents> held = *old;
    cluster->contents.Erase(database);
    contents = std::make_shared<DatabaseContents>(*held);
  }
  if (object != nullptr) NoteStale(*object, *contents, &cluster->stale_links[database]);
  Set(id, object, contents.get());
  const bool empty = contents->schemas.begin() == contents->schemas.end() &&
                     contents->tables.begin() == contents->tables.end() &&
                     contents->sequences.begin() == contents->sequences.end() &&
                     contents->types.begin() == contents->types.end() &&
                     contents->routines.begin() == contents->routines.end() &&
                     contents->publications.begin() == contents->publications.end() &&
                     contents->extensions.begin() == contents->extensions.end();
  if (!empty) cluster->contents.Put(database, std::move(contents));
  return Status::Ok();
}

}  // namespace

Status ClusterContents::Apply(const CatalogSnapshot::Change& change) {
  const auto& [key, value] = change;
  if (!CatalogSnapshot::Concerns(key)) return Status::Ok();
  const TableId table = wire::ParseKeyPrefix(key)->table;
  const ByteView suffix = wire::KeySuffix(key);
  if (suffix.size() != 4 && !(table == kSchemasTable && suffix.size() == 8)) {
    return Corruption("catalog key " + ToHex(key) + " is malformed");
  }
  const uint32_t id = GetU32BE(suffix.data());
  Status status;
  const auto apply = [&](auto kind) {
    if (kind.kTable == table) status = ApplyInDatabase(change, id, kind.kDecode, this);
    return kind.kTable == table;
  };
  if (KindsInDatabase::Any(apply)) return status;
  if (table == kRolesTable) {
    ASSIGN_OR_RETURN(const RolePtr role, DecodeRow(value, DecodeRole));
    PutOrErase(&roles, id, role);
  } else if (table == kDatabasesTable) {
    ASSIGN_OR_RETURN(const DatabasePtr database, DecodeRow(value, DecodeDatabase));
    PutOrErase(&databases, id, database);
    // The checks of domains are bound once for each link, with the privileges of that time.
    const bool has_acls = database != nullptr && !database->system_acls.empty();
    if (has_acls || system_acl_digests.Find(id) != nullptr) {
      stale_links[id].all = true;
      system_acl_digests.Erase(id);
    }
    if (has_acls) system_acl_digests.Put(id, std::hash<ByteView>()(value.value_or(ByteView())));
  } else {
    PutOrErase(&statistics, TableId(id), value ? std::make_shared<const Bytes>(*value) : nullptr);
  }
  return Status::Ok();
}

}  // namespace borealis::catalog
