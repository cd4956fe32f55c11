// Uniform descriptions of catalog objects, in the terms of pg_catalog.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/sql/types.h"
#include "writer-node/catalog/snapshot.h"

namespace borealis::catalog {

// A row of pg_class. It borrows from the snapshot.
struct RelationEntry {
  Oid oid = 0;
  std::string_view name = {};
  Oid schema_oid = 0;
  std::string_view schema = {};
  Oid owner = 0;
  char kind = 'r';                         // pg_class.relkind
  const TableDescriptor* table = nullptr;  // null for a sequence
  const IndexDescriptor* index = nullptr;  // with its table
  const SequenceDescriptor* sequence = nullptr;
};

RelationEntry EntryOf(const TableDescriptor& table, const IndexDescriptor* index = nullptr);
RelationEntry EntryOf(const SequenceDescriptor& sequence);
std::optional<RelationEntry> FindRelationEntry(const CatalogSnapshot& catalog, Oid oid);
std::optional<RelationEntry> FindRelationEntry(const CatalogSnapshot& catalog,
                                               std::string_view schema, std::string_view name);
// Returns pg_class.relkind, which is 'v' for some virtual tables.
char RelationKindOf(const TableDescriptor& table);
// Returns the indexes that clients see: not the one on a hidden row id.
std::vector<const IndexDescriptor*> VisibleIndexes(const TableDescriptor& table);
// Returns the columns that clients see: not a hidden row id.
std::span<const ColumnDescriptor> VisibleColumns(const TableDescriptor& table);
// Returns whether PostgreSQL would enforce a foreign key or a deferrable key with triggers on the
// table. Clients look for foreign keys only then.
bool HasInternalTriggers(const CatalogSnapshot& catalog, const TableDescriptor& table);

// Returns the key words of an action: "SET NULL".
std::string_view ForeignKeyActionName(ForeignKeyAction action);

struct RelationEstimate {
  double rows = -1;  // -1: never analyzed
  int64_t pages = 0;
};
RelationEstimate EstimateRelation(const CatalogSnapshot& catalog, const RelationEntry& relation);

// A row of pg_type. It borrows from the snapshot.
struct TypeEntry {
  Oid oid = 0;
  std::string name = {};
  Oid schema_oid = kPgCatalogSchemaOid;
  std::string_view schema = "pg_catalog";
  Oid owner = kBootstrapRoleOid;
  char type_type = 'b';
  char category = 'U';
  int16_t length = -1;
  bool by_value = false;
  char align = 'i';
  char storage = 'x';
  Oid element = 0;
  Oid array = 0;
  Oid collation = 0;
  const sql::TypeInfo* builtin = nullptr;
  const TypeDescriptor* stored = nullptr;  // of an enum or domain, not of its array
  const TableDescriptor* table = nullptr;  // of a row type, not of its array
};

std::optional<TypeEntry> FindTypeEntry(const CatalogSnapshot& catalog, Oid oid);
std::optional<TypeEntry> FindTypeEntry(const CatalogSnapshot& catalog, std::string_view schema,
                                       std::string_view name);
// Returns pg_attribute.attcollation.
Oid ColumnCollation(const CatalogSnapshot& catalog, const ColumnDescriptor& column);

struct CollationEntry {
  std::string_view schema;
  std::string_view name;
};
std::optional<CollationEntry> FindCollationEntry(const CatalogSnapshot& catalog, Oid oid);

struct OperatorClassEntry {
  Oid oid;
  std::string_view method;
  std::string_view name;
  Oid family;
  Oid type;
  bool is_default;
  std::string_view extension = {};  // empty: it is part of pg_catalog
};
std::span<const OperatorClassEntry> OperatorClassEntries();
// Returns the schema of the class; none if its extension is not installed.
std::optional<Oid> SchemaOfOperatorClass(const CatalogSnapshot& catalog,
                                         const OperatorClassEntry& entry);
// Returns the class of that name, or the default one of the type if the name is empty.
const OperatorClassEntry* FindOperatorClassEntry(const CatalogSnapshot& catalog,
                                                 std::string_view method, std::string_view name,
                                                 Oid type);
// Returns the OID of an access method; 0 if there is none.
Oid AccessMethodOid(std::string_view name);

// Returns the column as an index stores it, without constraints or default.
ColumnDescriptor IndexedColumn(const TableDescriptor& table, const IndexColumn& key);

// Returns the OID of a column's row of pg_attrdef. Defaults have none stored, so it is derived from
// the table and the column, in a range that the OID counter does not reach.
Oid DefaultOid(const TableDescriptor& table, const ColumnDescriptor& column);

// A value of pg_node_tree is "{<form><type OID>}<stored SQL>".
enum class TreeForm : char {
  kCondition = 'b',    // over the columns of a relation
  kValue = 'v',        // the same, to be assigned to the type
  kDomainCheck = 'd',  // over VALUE, which has the type
  kList = 'l',         // expressions separated by commas
};
// Stands for the query of a view, whose references are the primary keys that it groups by.
inline constexpr std::string_view kViewQueryTree = "{q0}";
// Begins the tree of a policy's condition. 'u' for USING or 'c' for WITH CHECK follows, then the
// policy's name.
inline constexpr std::string_view kPolicyTreePrefix = "{p0}";
// Begins the tree of a partition's bound. The partition's OID follows.
inline constexpr std::string_view kBoundTreePrefix = "{B0}";
std::string MakeTree(TreeForm form, Oid type, std::string_view text);
// Returns the default or the generation expression of a column; empty if it has none.
std::string DefaultTree(const ColumnDescriptor& column);

}  // namespace borealis::catalog
