// Rows of the system keyspace: docs/formats/catalog.md has them byte by byte. Each value starts
// with a format byte; decoders check everything: kUnsupported for a newer format, kCorruption else.
#pragma once

#include <string_view>

#include "common/base/bytes.h"
#include "common/base/status.h"
#include "common/wire/keys.h"
#include "writer-node/catalog/descriptors.h"

namespace borealis::catalog {

// Table ids of the system keyspace; their index id is always 1.
inline constexpr TableId kMetaTable{1};
inline constexpr TableId kTablesTable{3};
inline constexpr TableId kNamesTable{4};
inline constexpr TableId kCountersTable{5};
inline constexpr TableId kSequencesTable{6};
inline constexpr TableId kSequenceStatesTable{7};
inline constexpr TableId kRolesTable{8};
inline constexpr TableId kDatabasesTable{9};
inline constexpr TableId kSchemasTable{10};
inline constexpr TableId kRoleNamesTable{11};
inline constexpr TableId kDroppedTable{12};
inline constexpr TableId kTypesTable{13};
inline constexpr TableId kCollationsTable{14};
inline constexpr TableId kObjectNamesTable{15};
inline constexpr TableId kStatisticsTable{16};
inline constexpr TableId kNotificationsTable{30};
inline constexpr TableId kIndexBuildsTable{31};
inline constexpr TableId kRoutinesTable{40};
inline constexpr TableId kExtensionsTable{41};
inline constexpr TableId kPublicationsTable{50};
inline constexpr TableId kSlotsTable{51};
inline constexpr TableId kFeedStateTable{52};
// The tables whose rows make up a CatalogSnapshot.
inline constexpr TableId kSnapshotTables[] = {kTablesTable,     kSequencesTable,   kRolesTable,
                                              kDatabasesTable,  kSchemasTable,     kTypesTable,
                                              kCollationsTable, kStatisticsTable,  kRoutinesTable,
                                              kExtensionsTable, kPublicationsTable};

// The first id of the counter of tables and sequences in the user keyspace.
inline constexpr uint64_t kFirstTableId = 100;

Bytes SystemPrefix(TableId table);
Bytes BootstrapKey();
Bytes TableKey(TableId id);
Bytes NameKey(Oid schema, std::string_view name);
Bytes CounterKey(std::string_view name);  // "table_id", "oid"
Bytes SequenceKey(TableId id);
Bytes SequenceStateKey(TableId id);
Bytes RoleKey(Oid oid);
Bytes RoleNameKey(std::string_view name);
Bytes DatabaseKey(Oid oid);
Bytes SchemaKey(Oid oid, Oid database = kDefaultDatabaseOid);
Bytes TypeKey(Oid oid);
Bytes CollationKey(Oid oid);
Bytes RoutineKey(Oid oid);
Bytes ExtensionKey(Oid oid);
Bytes PublicationKey(Oid oid);
Bytes StatisticsKey(TableId table);
// Reserves a name of a kind ('d' database, 'n' schema, 't' type, 'c' collation, 'f' routine, 'x'
// extension, 'p' publication) within a scope.
Bytes ObjectNameKey(char kind, Oid scope, std::string_view name);
// Returns the scope of the names in a schema, unique in the cluster. That is the schema's OID,
// except that `public` has the same OID everywhere, and so takes that of its database.
inline Oid NameScope(Oid database, Oid schema) {
  return schema == kPublicSchemaOid && database != kDefaultDatabaseOid ? database : schema;
}

Bytes Encode(const TableDescriptor& table);
Bytes Encode(const SequenceDescriptor& sequence);
Bytes Encode(const RoleDescriptor& role);
Bytes Encode(const DatabaseDescriptor& database);
Bytes Encode(const SchemaDescriptor& schema);
Bytes Encode(const TypeDescriptor& type);
Bytes Encode(const CollationDescriptor& collation);
Bytes Encode(const RoutineDescriptor& routine);
Bytes Encode(const ExtensionDescriptor& extension);
Bytes Encode(const PublicationDescriptor& publication);
Result<PublicationDescriptor> DecodePublication(ByteView bytes);
Result<RoutineDescriptor> DecodeRoutine(ByteView bytes);
Result<ExtensionDescriptor> DecodeExtension(ByteView bytes);
Result<TypeDescriptor> DecodeType(ByteView bytes);
Result<CollationDescriptor> DecodeCollation(ByteView bytes);
Result<TableDescriptor> DecodeTable(ByteView bytes);
Result<SequenceDescriptor> DecodeSequence(ByteView bytes);
Result<RoleDescriptor> DecodeRole(ByteView bytes);
Result<DatabaseDescriptor> DecodeDatabase(ByteView bytes);
Result<SchemaDescriptor> DecodeSchema(ByteView bytes);

// A name's row: what it names.
struct NameRow {
  char kind = 'r';  // r table, i index, S sequence
  TableId table;    // or the sequence's id
  IndexId index;    // of an index
};
Bytes Encode(const NameRow& row);
Result<NameRow> DecodeName(ByteView bytes);

struct SequenceState {
  // The descriptor's epoch, or the id of the reservation that ends at last_value.
  uint64_t epoch = 1;
  int64_t last_value = 1;
  bool is_called = false;
};
Bytes Encode(const SequenceState& state);
Result<SequenceState> DecodeSequenceState(ByteView bytes);

// An index whose rows are garbage: sweeper.h. The value is where deleting goes on: a key without
// its prefix, before which nothing is left.
struct DroppedIndex {
  TableId table;
  IndexId index;
};
Bytes DroppedKey(const DroppedIndex& dropped);
Result<DroppedIndex> DecodeDroppedKey(ByteView key);
Bytes EncodeDropped(ByteView next = {});
Result<Bytes> DecodeDropped(ByteView value);

Bytes EncodeCounter(uint64_t next);
Result<uint64_t> DecodeCounter(ByteView bytes);

}  // namespace borealis::catalog
