// The catalog as of one version: immutable, shared by all statements that run at versions it is
// valid for.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/bytes.h"
#include "common/base/ids.h"
#include "common/base/status.h"
#include "writer-node/catalog/descriptors.h"
#include "writer-node/catalog/shared_map.h"

namespace borealis::catalog {

using TablePtr = std::shared_ptr<const TableDescriptor>;
using SequencePtr = std::shared_ptr<const SequenceDescriptor>;
using RolePtr = std::shared_ptr<const RoleDescriptor>;
using DatabasePtr = std::shared_ptr<const DatabaseDescriptor>;
using TypePtr = std::shared_ptr<const TypeDescriptor>;
using CollationPtr = std::shared_ptr<const CollationDescriptor>;
using RoutinePtr = std::shared_ptr<const RoutineDescriptor>;
using ExtensionPtr = std::shared_ptr<const ExtensionDescriptor>;
using PublicationPtr = std::shared_ptr<const PublicationDescriptor>;
using StatisticsPtr = std::shared_ptr<const Bytes>;

// A foreign key seen from the table it points at.
struct InboundForeignKey {
  TablePtr child;
  size_t constraint = 0;  // position in child->constraints
};

struct IndexRef {
  TablePtr table;
  IndexId index;
};

class CatalogSnapshot;

// Ties a catalog of the past to that of today (past.h).
struct Present {
  std::shared_ptr<const CatalogSnapshot> catalog;
  Version version;
  Version past_version;
};

struct ClusterContents;
struct DatabaseContents;
class PartitionMap;

// The view of one database, together with the roles and databases, which all views share. Names are
// compared exactly: folding to lower case is the parser's. A snapshot shares with the one that it
// was made of whatever they have in common.
class CatalogSnapshot {
 public:
  // An empty catalog, seen from the default database.
  CatalogSnapshot();
  CatalogSnapshot(std::shared_ptr<const ClusterContents> cluster, Oid database);

  // Identifies this version and database within the process (0: an empty catalog): whoever only
  // wants to know it again need not keep it.
  uint64_t number() const;

  // Returns the same version as seen from a database: the same pointer for as long as anybody holds
  // it. The view of a database that does not exist is empty; see database_exists().
  std::shared_ptr<const CatalogSnapshot> ForDatabase(Oid database) const;
  const DatabaseDescriptor& database() const { return *database_; }
  bool database_exists() const { return FindDatabaseByOid(database_->oid) != nullptr; }
  // Returns null unless this is a catalog for reading the past. Today's shows the same database.
  const Present* present() const { return present_.catalog != nullptr ? &present_ : nullptr; }

  // Null when there is none. Relations of every RelationKind are found, and the virtual tables
  // (pg_catalog, information_schema) as well.
  TablePtr FindTable(std::string_view schema, std::string_view name) const;
  TablePtr FindTable(TableId id) const;  // no virtual ones: they have no id
  TablePtr FindTableByOid(Oid oid) const;
  // By RowTypeOid() or RowArrayOid(); no virtual ones.
  TablePtr FindTableByRowType(Oid type) const;
  SequencePtr FindSequence(std::string_view schema, std::string_view name) const;
  SequencePtr FindSequence(TableId id) const;
  SequencePtr FindSequenceByOid(Oid oid) const;
  // Index names share the schema's namespace with tables and sequences.
  std::optional<IndexRef> FindIndex(std::string_view schema, std::string_view name) const;
  std::optional<IndexRef> FindIndexByOid(Oid oid) const;
  // Enums and domains; by OID also through the OID of the array type.
  TypePtr FindType(std::string_view schema, std::string_view name) const;
  TypePtr FindTypeByOid(Oid oid) const;
  CollationPtr FindCollation(std::string_view schema, std::string_view name) const;
  CollationPtr FindCollationByOid(Oid oid) const;
  // Returns the routines of that name in all schemas.
  std::vector<RoutinePtr> FindRoutines(std::string_view name) const;
  RoutinePtr FindRoutineByOid(Oid oid) const;
  // Changes whenever a routine of the database is added, changed or removed, and whenever the
  // privileges on a system object do.
  uint64_t routines_digest() const;
  ExtensionPtr FindExtension(std::string_view name) const;
  ExtensionPtr FindExtensionByOid(Oid oid) const;
  // Returns the extension that the object with that OID belongs to.
  ExtensionPtr ExtensionOf(Oid member) const;
  PublicationPtr FindPublication(std::string_view name) const;
  PublicationPtr FindPublicationByOid(Oid oid) const;
  RolePtr FindRole(std::string_view name) const;
  RolePtr FindRoleByOid(Oid oid) const;
  DatabasePtr FindDatabase(std::string_view name) const;
  DatabasePtr FindDatabaseByOid(Oid oid) const;
  const SchemaDescriptor* FindSchema(std::string_view name) const;
  const SchemaDescriptor* FindSchemaByOid(Oid oid) const;
  // The bytes last given to Ddl::PutStatistics() for the table.
  StatisticsPtr FindStatistics(TableId table) const;
  // Whether a table, index or sequence has that name.
  bool RelationExists(std::string_view schema, std::string_view name) const;

  // All foreign keys that point at the table, its own included.
  std::vector<InboundForeignKey> ForeignKeysTo(TableId table) const;
  // Requires a partitioned table of this snapshot. The map is built at the first call.
  std::shared_ptr<const PartitionMap> PartitionsOf(const TableDescriptor& table) const;
  // Sequences that are dropped with the table.
  std::vector<SequencePtr> SequencesOwnedBy(TableId table) const;

  // Stored objects in the order of their ids. Virtual tables: virtual_tables.h.
  const SharedMap<TableId, TablePtr>& tables() const;
  const SharedMap<TableId, SequencePtr>& sequences() const;
  const SharedMap<Oid, TypePtr>& types() const;
  const SharedMap<Oid, CollationPtr>& collations() const;
  const SharedMap<Oid, RoutinePtr>& routines() const;
  const SharedMap<Oid, ExtensionPtr>& extensions() const;
  const SharedMap<Oid, PublicationPtr>& publications() const;
  const SharedMap<Oid, SchemaDescriptor>& schemas() const;
  const SharedMap<Oid, RolePtr>& roles() const;
  const SharedMap<Oid, DatabasePtr>& databases() const;

  // A copy with rows of the system keyspace put (value) or deleted (none) on top, seen from the
  // same database. Rows of other tables are ignored. kCorruption, kUnsupported when a row does not
  // decode.
  using Change = std::pair<ByteView, std::optional<ByteView>>;
  Result<std::shared_ptr<const CatalogSnapshot>> With(const std::vector<Change>& changes,
                                                      const Present* present = nullptr) const;
  // Whether With() would change anything for such a key.
  static bool Concerns(ByteView key);

 private:
  std::shared_ptr<const ClusterContents> cluster_;
  DatabasePtr database_;
  std::shared_ptr<const DatabaseContents> contents_;
  Present present_;
};

using SnapshotPtr = std::shared_ptr<const CatalogSnapshot>;

// Return the OIDs of the relations, types and routines that the object depends on.
std::vector<Oid> ObjectsUsedBy(const RoutineDescriptor& routine);
std::vector<Oid> ObjectsUsedBy(const PolicyDescriptor& policy);

}  // namespace borealis::catalog
