// Describes publications, and the tables that they list.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "common/base/ids.h"
#include "writer-node/catalog/access_descriptors.h"

namespace borealis::catalog {

// The bits of PublicationDescriptor::actions.
inline constexpr uint32_t kPublishInsert = 1, kPublishUpdate = 2, kPublishDelete = 4,
                          kPublishTruncate = 8, kPublishAll = 15;

// A row of pg_publication_namespace.
struct PublishedSchema {
  Oid oid = 0;
  Oid schema = 0;
  friend bool operator==(const PublishedSchema&, const PublishedSchema&) = default;
};

struct PublicationDescriptor {
  Oid oid = 0;
  Oid database = kDefaultDatabaseOid;
  std::string name = {};
  Oid owner = kBootstrapRoleOid;
  bool all_tables = false;
  uint32_t actions = kPublishAll;
  bool via_root = false;  // publish_via_partition_root
  std::vector<PublishedSchema> schemas = {};
  std::string comment = {};
  friend bool operator==(const PublicationDescriptor&, const PublicationDescriptor&) = default;
};

// A row of pg_publication_rel. It is stored with its table, like an index or a trigger.
struct PublicationMember {
  Oid oid = 0;
  Oid publication = 0;
  std::string filter_sql = {};         // a stored expression; empty: all rows
  std::vector<ColumnId> columns = {};  // ascending; empty: all
  friend bool operator==(const PublicationMember&, const PublicationMember&) = default;
};

}  // namespace borealis::catalog
