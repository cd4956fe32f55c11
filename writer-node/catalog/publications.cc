#include "writer-node/catalog/publications.h"

#include <algorithm>

namespace borealis::catalog {
namespace {

bool CoversSchemaOf(const PublicationDescriptor& publication, const TableDescriptor& table) {
  return publication.all_tables ||
         std::ranges::count(publication.schemas, table.schema_oid, &PublishedSchema::schema) > 0;
}

const TableDescriptor* PartitionedParent(const CatalogSnapshot& catalog,
                                         const TableDescriptor& table) {
  return table.is_partition() ? catalog.FindTable(table.parents.front()).get() : nullptr;
}

}  // namespace

bool IsPublishable(const TableDescriptor& table) {
  return !table.is_virtual && table.kind == RelationKind::kTable &&
         table.persistence == Persistence::kPermanent;
}

const IndexDescriptor* ReplicaIdentityIndex(const TableDescriptor& table) {
  const bool by_key = table.replica_identity == 'd';
  if (!by_key && table.replica_identity != 'i') return nullptr;
  const auto identifies = [&](const IndexDescriptor& index) {
    const ConstraintDescriptor* constraint = table.ConstraintOf(index.id);
    if (constraint != nullptr && constraint->deferrable) return false;
    if (!by_key) return index.replica_identity && index.state == IndexState::kPublic;
    return constraint != nullptr && constraint->type == ConstraintType::kPrimaryKey;
  };
  if (identifies(table.primary)) return &table.primary;
  const auto found = std::ranges::find_if(table.secondary, identifies);
  return found == table.secondary.end() ? nullptr : &*found;
}

const PublicationMember* FindMember(const TableDescriptor& table, Oid publication) {
  const auto found =
      std::ranges::find(table.publications, publication, &PublicationMember::publication);
  return found == table.publications.end() ? nullptr : &*found;
}

std::optional<PublishedAs> HowPublished(const CatalogSnapshot& catalog,
                                        const PublicationDescriptor& publication,
                                        const TableDescriptor& table) {
  if (!IsPublishable(table)) return std::nullopt;
  std::optional<PublishedAs> how;
  uint32_t level = 0;
  for (const TableDescriptor* at = &table; at != nullptr; at = PartitionedParent(catalog, *at)) {
    if (CoversSchemaOf(publication, *at) || FindMember(*at, publication.oid) != nullptr) {
      how =
          publication.via_root ? PublishedAs{at, level, nullptr} : PublishedAs{&table, 0, nullptr};
    }
    ++level;
  }
  if (how && !CoversSchemaOf(publication, *how->relation)) {
    how->member = FindMember(*how->relation, publication.oid);
  }
  return how;
}

std::vector<PublishedAs> PublishedRelations(const CatalogSnapshot& catalog,
                                            const PublicationDescriptor& publication) {
  std::vector<PublishedAs> relations;
  for (const auto& [id, table] : catalog.tables()) {
    if (table->is_partitioned() && !publication.via_root) continue;
    const std::optional<PublishedAs> how = HowPublished(catalog, publication, *table);
    if (how && how->level == 0) relations.push_back(*how);
  }
  return relations;
}

}  // namespace borealis::catalog
