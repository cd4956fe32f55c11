#include "writer-node/catalog/snapshot.h"

#include <algorithm>
#include <atomic>

#include "common/env/loop_lock.h"
#include "writer-node/catalog/encoding.h"
#include "writer-node/catalog/partition_map.h"
#include "writer-node/catalog/snapshot_contents.h"
#include "writer-node/catalog/virtual_tables.h"

namespace borealis::catalog {
namespace {

template <typename Key, typename Value>
Value FindOrNull(const SharedMap<Key, Value>& map, const Key& key) {
  const Value* found = map.Find(key);
  return found == nullptr ? Value() : *found;
}

template <typename T>
std::shared_ptr<const T> FindByName(const SharedMap<Oid, std::shared_ptr<const T>>& map,
                                    std::string_view name) {
  for (const auto& [oid, object] : map) {
    if (object->name == name) return object;
  }
  return nullptr;
}

// Returns the id of the relation if it is of that kind, else none.
TableId IdIfKind(const DatabaseContents::Relation* relation, char kind) {
  return relation != nullptr && relation->kind == kind ? relation->id : TableId();
}

TableId IdByName(const DatabaseContents& contents, std::string_view schema, std::string_view name,
                 char kind) {
  return IdIfKind(contents.relations_by_name.Find(DatabaseContents::Name(schema, name)), kind);
}

SnapshotPtr ViewOf(const std::shared_ptr<const ClusterContents>& cluster, Oid database) {
  const env::LockedSection locked;
  std::weak_ptr<const CatalogSnapshot>& slot = cluster->views[database];
  SnapshotPtr view = slot.lock();
  if (view == nullptr) {
    view = std::make_shared<const CatalogSnapshot>(cluster, database);
    slot = view;
  }
  return view;
}

}  // namespace

CatalogSnapshot::CatalogSnapshot()
    : CatalogSnapshot(std::make_shared<const ClusterContents>(), kDefaultDatabaseOid) {}

CatalogSnapshot::CatalogSnapshot(std::shared_ptr<const ClusterContents> cluster, Oid database)
    : cluster_(std::move(cluster)),
      database_(FindOrNull(cluster_->databases, database)),
      contents_(FindOrNull(cluster_->contents, database)),
      present_(cluster_->present) {
  if (present_.catalog != nullptr) present_.catalog = present_.catalog->ForDatabase(database);
  if (database_ == nullptr) {
    DatabaseDescriptor missing;
    missing.oid = database;
    if (database != kDefaultDatabaseOid) missing.name.clear();
    database_ = std::make_shared<const DatabaseDescriptor>(std::move(missing));
  }
  if (contents_ == nullptr) contents_ = std::make_shared<const DatabaseContents>();
}

uint64_t CatalogSnapshot::number() const {
  return cluster_->number == 0 ? 0 : cluster_->number << 32 | database_->oid;
}

SnapshotPtr CatalogSnapshot::ForDatabase(Oid database) const {
  return ViewOf(cluster_, database);
}

TablePtr CatalogSnapshot::FindTable(std::string_view schema, std::string_view name) const {
  const TableId id = IdByName(*contents_, schema, name, 'r');
  return id ? FindTable(id) : FindVirtualTable(schema, name);
}

TablePtr CatalogSnapshot::FindTable(TableId id) const {
  return FindOrNull(contents_->tables, id);
}

TablePtr CatalogSnapshot::FindTableByOid(Oid oid) const {
  const TableId id = IdIfKind(contents_->relations_by_oid.Find(oid), 'r');
  return id ? FindTable(id) : FindVirtualTable(oid);
}

TablePtr CatalogSnapshot::FindTableByRowType(Oid type) const {
  return FindTable(IdIfKind(contents_->relations_by_oid.Find(type), 't'));
}

SequencePtr CatalogSnapshot::FindSequence(std::string_view schema, std::string_view name) const {
  return FindSequence(IdByName(*contents_, schema, name, 'S'));
}

SequencePtr CatalogSnapshot::FindSequence(TableId id) const {
  return FindOrNull(contents_->sequences, id);
}

SequencePtr CatalogSnapshot::FindSequenceByOid(Oid oid) const {
  return FindSequence(IdIfKind(contents_->relations_by_oid.Find(oid), 'S'));
}

std::optional<IndexRef> CatalogSnapshot::FindIndex(std::string_view schema,
                                                   std::string_view name) const {
  TablePtr table = FindTable(IdByName(*contents_, schema, name, 'i'));
  if (table == nullptr) return std::nullopt;
  const IndexId index = table->FindIndex(name)->id;
  return IndexRef{std::move(table), index};
}

std::optional<IndexRef> CatalogSnapshot::FindIndexByOid(Oid oid) const {
  TablePtr table = FindTable(IdIfKind(contents_->relations_by_oid.Find(oid), 'i'));
  if (table == nullptr) return std::nullopt;
  IndexId index = table->primary.id;
  for (const IndexDescriptor& secondary : table->secondary) {
    if (secondary.oid == oid) index = secondary.id;
  }
  return IndexRef{std::move(table), index};
}

TypePtr CatalogSnapshot::FindType(std::string_view schema, std::string_view name) const {
  const Oid oid = FindOrNull(contents_->types_by_name, DatabaseContents::Name(schema, name));
  return FindOrNull(contents_->types, oid);
}

TypePtr CatalogSnapshot::FindTypeByOid(Oid oid) const {
  const Oid* element = contents_->types_by_array.Find(oid);
  return FindOrNull(contents_->types, element != nullptr ? *element : oid);
}

CollationPtr CatalogSnapshot::FindCollation(std::string_view schema, std::string_view name) const {
  for (const auto& [oid, collation] : contents_->collations) {
    if (collation->name == name && collation->schema == schema) return collation;
  }
  return nullptr;
}

CollationPtr CatalogSnapshot::FindCollationByOid(Oid oid) const {
  return FindOrNull(contents_->collations, oid);
}

RolePtr CatalogSnapshot::FindRole(std::string_view name) const {
  return FindByName(cluster_->roles, name);
}

RolePtr CatalogSnapshot::FindRoleByOid(Oid oid) const {
  return FindOrNull(cluster_->roles, oid);
}

DatabasePtr CatalogSnapshot::FindDatabase(std::string_view name) const {
  return FindByName(cluster_->databases, name);
}

DatabasePtr CatalogSnapshot::FindDatabaseByOid(Oid oid) const {
  return FindOrNull(cluster_->databases, oid);
}

const SchemaDescriptor* CatalogSnapshot::FindSchema(std::string_view name) const {
  return FindSchemaByOid(FindOrNull(contents_->schemas_by_name, std::string(name)));
}

const SchemaDescriptor* CatalogSnapshot::FindSchemaByOid(Oid oid) const {
  return contents_->schemas.Find(oid);
}

StatisticsPtr CatalogSnapshot::FindStatistics(TableId table) const {
  return FindOrNull(cluster_->statistics, table);
}

bool CatalogSnapshot::RelationExists(std::string_view schema, std::string_view name) const {
  return contents_->relations_by_name.Find(DatabaseContents::Name(schema, name)) != nullptr ||
         FindVirtualTable(schema, name) != nullptr;
}

PublicationPtr CatalogSnapshot::FindPublication(std::string_view name) const {
  return FindByName(contents_->publications, name);
}

PublicationPtr CatalogSnapshot::FindPublicationByOid(Oid oid) const {
  return FindOrNull(contents_->publications, oid);
}

std::vector<InboundForeignKey> CatalogSnapshot::ForeignKeysTo(TableId table) const {
  std::vector<InboundForeignKey> out;
  const auto& keys = contents_->foreign_keys;
  for (auto it = keys.LowerBound({table, TableId()}); it != keys.end() && it->first.first == table;
       ++it) {
    for (const size_t constraint : it->second) {
      out.push_back({FindTable(it->first.second), constraint});
    }
  }
  return out;
}

std::shared_ptr<const PartitionMap> CatalogSnapshot::PartitionsOf(
    const TableDescriptor& table) const {
  const env::LockedSection locked;
  std::shared_ptr<const PartitionMap>& map = cluster_->partition_maps[table.id];
  if (map == nullptr) map = std::make_shared<const PartitionMap>(*this, table);
  return map;
}

std::vector<SequencePtr> CatalogSnapshot::SequencesOwnedBy(TableId table) const {
  std::vector<SequencePtr> out;
  for (const auto& [id, sequence] : contents_->sequences) {
    if (sequence->owned_by_table == table) out.push_back(sequence);
  }
  return out;
}

const SharedMap<TableId, TablePtr>& CatalogSnapshot::tables() const {
  return contents_->tables;
}
const SharedMap<TableId, SequencePtr>& CatalogSnapshot::sequences() const {
  return contents_->sequences;
}
const SharedMap<Oid, TypePtr>& CatalogSnapshot::types() const {
  return contents_->types;
}
const SharedMap<Oid, CollationPtr>& CatalogSnapshot::collations() const {
  return contents_->collations;
}
const SharedMap<Oid, SchemaDescriptor>& CatalogSnapshot::schemas() const {
  return contents_->schemas;
}
const SharedMap<Oid, PublicationPtr>& CatalogSnapshot::publications() const {
  return contents_->publications;
}
const SharedMap<Oid, RolePtr>& CatalogSnapshot::roles() const {
  return cluster_->roles;
}
const SharedMap<Oid, DatabasePtr>& CatalogSnapshot::databases() const {
  return cluster_->databases;
}

bool CatalogSnapshot::Concerns(ByteView key) {
  const auto prefix = wire::ParseKeyPrefix(key);
  if (!prefix || prefix->keyspace != wire::Keyspace::kSystem) return false;
  return std::ranges::find(kSnapshotTables, prefix->table) != std::end(kSnapshotTables);
}

Result<SnapshotPtr> CatalogSnapshot::With(const std::vector<Change>& changes,
                                          const Present* present) const {
  env::AssertLoopLock();
  static std::atomic<uint64_t> last_number{0};
  auto next = std::make_shared<ClusterContents>(*cluster_);
  next->number = ++last_number;
  if (present != nullptr) next->present = *present;
  next->views.clear();
  next->partition_maps.clear();
  for (const Change& change : changes) RETURN_IF_ERROR(next->Apply(change));
  LinkTypes(next);
  return ViewOf(next, database_->oid);
}

}  // namespace borealis::catalog
