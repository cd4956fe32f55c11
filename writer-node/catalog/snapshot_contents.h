// Holds the descriptors and look-up maps behind a CatalogSnapshot. Private to the catalog module.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "writer-node/catalog/snapshot.h"

namespace borealis::catalog {

struct DatabaseContents {
  using Name = std::pair<std::string, std::string>;  // schema, object
  // What a name or an OID stands for. An index is given by its table, so that most changes of a
  // table leave these entries as they are.
  struct Relation {
    char kind = 'r';  // r table, i index, S sequence, t the row type of a table
    TableId id;
    friend bool operator==(const Relation&, const Relation&) = default;
  };

  SharedMap<TableId, TablePtr> tables;
  SharedMap<TableId, SequencePtr> sequences;
  SharedMap<Oid, TypePtr> types;
  SharedMap<Oid, CollationPtr> collations;
  SharedMap<Oid, SchemaDescriptor> schemas;
  SharedMap<Oid, RoutinePtr> routines;
  SharedMap<Oid, ExtensionPtr> extensions;
  SharedMap<Oid, PublicationPtr> publications;
  // Derived from those.
  SharedMap<Name, Relation> relations_by_name;
  SharedMap<Oid, Relation> relations_by_oid;
  SharedMap<Name, Oid> types_by_name;
  SharedMap<Oid, Oid> types_by_array;
  SharedMap<std::string, Oid> schemas_by_name;
  SharedMap<std::pair<std::string, Oid>, bool> routines_by_name;
  uint64_t routines_digest = 0;  // the XOR of the hashes of their rows
  // The user-defined types that a column or domain has, or once had.
  SharedMap<Oid, bool> types_in_use;
  // By referenced table and child: positions in the child's constraints.
  SharedMap<std::pair<TableId, TableId>, std::vector<size_t>> foreign_keys;
};

struct ClusterContents {
  // Applies one changed row of the system keyspace. Requires that no snapshot shows `this` yet.
  Status Apply(const CatalogSnapshot::Change& change);

  // The tables of one database whose TypeLinks the applied changes have made stale.
  struct StaleLinks {
    bool all = false;
    std::vector<TableId> tables;
  };
  std::map<Oid, StaleLinks> stale_links;

  uint64_t number = 0;
  Present present;  // without a catalog, unless this is one for reading the past
  SharedMap<Oid, RolePtr> roles;
  SharedMap<Oid, DatabasePtr> databases;
  SharedMap<Oid, uint64_t> system_acl_digests;  // of the rows of the databases that have such ACLs
  SharedMap<Oid, std::shared_ptr<const DatabaseContents>> contents;
  SharedMap<TableId, StatisticsPtr> statistics;
  // The database of each table, sequence, type and collation by the key of its row, which is all
  // that a deletion tells.
  SharedMap<Bytes, Oid> database_of;
  // The snapshots that were handed out, by database.
  mutable std::map<Oid, std::weak_ptr<const CatalogSnapshot>> views;
  mutable std::map<TableId, std::shared_ptr<const PartitionMap>> partition_maps;
};

// Sets the links of the tables in cluster->stale_links, and empties that.
void LinkTypes(const std::shared_ptr<ClusterContents>& cluster);

}  // namespace borealis::catalog
