// Decides what publications publish, by PostgreSQL's rules. Pure functions of a catalog snapshot.
#pragma once

#include <optional>
#include <vector>

#include "writer-node/catalog/snapshot.h"

namespace borealis::catalog {

// Returns whether it is a permanent user table, partitioned or not.
bool IsPublishable(const TableDescriptor& table);

// Returns the index whose columns identify a row for subscribers; null if there is none.
const IndexDescriptor* ReplicaIdentityIndex(const TableDescriptor& table);

// Returns null if the publication does not list the table by name.
const PublicationMember* FindMember(const TableDescriptor& table, Oid publication);

// How one publication publishes the changes of a table.
struct PublishedAs {
  // The table itself or, with publish_via_partition_root, one that it is a partition of.
  const TableDescriptor* relation = nullptr;
  uint32_t level = 0;  // how far above the table that is
  // Its column list and row filter; null if none applies.
  const PublicationMember* member = nullptr;
};
// Returns none if the publication does not cover the table. The result points into the arguments.
std::optional<PublishedAs> HowPublished(const CatalogSnapshot& catalog,
                                        const PublicationDescriptor& publication,
                                        const TableDescriptor& table);

// Returns the relations under whose names changes are sent, as pg_publication_tables lists them.
std::vector<PublishedAs> PublishedRelations(const CatalogSnapshot& catalog,
                                            const PublicationDescriptor& publication);

}  // namespace borealis::catalog
