// How the rows of virtual tables are defined. Internal to this module.
//
// A VirtualShape gives a table its columns, and a VirtualSource its rows. A table without a source
// is empty: it lists a kind of object that Borealis does not have.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/sql/catalog_lookup.h"
#include "writer-node/catalog/virtual_schema.h"

namespace borealis::catalog {

class RowMaker;

struct VirtualSource {
  const char* name;
  void (*produce)(RowMaker& rows);
  // The columns for whose keys `produce` does less work, most selective first.
  std::vector<std::string_view> keys = {};
};

// Each family of tables is in the file of its name.
std::vector<VirtualSource> RelationSources();
std::vector<VirtualSource> PartitionSources();
std::vector<VirtualSource> TypeSources();
std::vector<VirtualSource> RoutineSources();
std::vector<VirtualSource> CodeSources();
std::vector<VirtualSource> AccessSources();
std::vector<VirtualSource> DependencySources();
std::vector<VirtualSource> ActivitySources();
std::vector<VirtualSource> UsageSources();
std::vector<VirtualSource> SessionDetailSources();
std::vector<VirtualSource> ColumnStatisticsSources();
std::vector<VirtualSource> LockSources();
std::vector<VirtualSource> ReplicationSources();
std::vector<VirtualSource> InformationTableSources();
std::vector<VirtualSource> InformationConstraintSources();
std::vector<VirtualSource> InformationPrivilegeSources();

// Collects the rows of one table. When the reader wants only the rows with a key in one column, a
// source may leave others out; it need not.
class RowMaker {
 public:
  RowMaker(const VirtualEntry& entry, const VirtualContext& context,
           std::string_view key_column = {}, sql::Datum key = {});

  const VirtualContext& context() const { return context_; }
  const CatalogSnapshot& catalog() const { return *context_.catalog; }
  const std::string& table_name() const { return entry_.table->name; }

  // Return the wanted key if it is in `column`.
  std::optional<Oid> OidKey(std::string_view column) const;
  std::optional<std::string_view> NameKey(std::string_view column) const;
  // Returns whether a row with this value is not wanted.
  bool Skips(std::string_view column, Oid value) const {
    return OidKey(column).value_or(value) != value;
  }
  bool Skips(std::string_view column, std::string_view value) const {
    return NameKey(column).value_or(value) != value;
  }

  // Returns false if nobody reads the column, so that it need not be computed.
  bool Needs(std::string_view column) const {
    return context_.needed.empty() || context_.needed[Position(column)];
  }

  // Starts a row. The setters fill it, and require that the column exists.
  RowMaker& Add();
  bool Has(std::string_view column) const { return entry_.positions.contains(column); }
  RowMaker& Set(std::string_view column, sql::Datum value);
  RowMaker& Int(std::string_view column, std::optional<int64_t> value);
  RowMaker& Count(std::string_view column, size_t value);
  RowMaker& Str(std::string_view column, std::string_view value);
  RowMaker& Text(std::string_view column, const std::optional<std::string>& value);
  RowMaker& NonEmpty(std::string_view column, std::string_view value);  // NULL if it is empty
  RowMaker& Char(std::string_view column, char value);
  RowMaker& Bool(std::string_view column, bool value);
  RowMaker& YesNo(std::string_view column, bool value);
  // Sets an array or vector. An empty one is NULL where the column allows that.
  RowMaker& Ints(std::string_view column, const std::vector<int64_t>& values);
  RowMaker& Strings(std::string_view column, const std::vector<std::string>& values);
  RowMaker& Options(std::string_view column, const std::vector<NamedValue>& values);
  RowMaker& Privileges(std::string_view column, const Acl& acl);
  // Sets <prefix>_catalog, <prefix>_schema and <prefix>_name, as information_schema names objects.
  RowMaker& Named(std::string_view prefix, std::string_view schema, std::string_view name);
  // Sets the bigint columns that are still NULL to 0.
  RowMaker& ZeroCounters();

  // These ask the session. Without one, privileges are held and there are no definitions.
  sql::CatalogLookup* lookup() const;
  std::optional<std::string> Definition(sql::DefinitionKind kind, Oid oid);
  std::optional<std::string> Expression(const std::string& tree, Oid relation);
  // Returns whether the current user holds one of the privileges; see CatalogLookup::HasPrivilege.
  bool Holds(sql::ObjectClass kind, Oid oid, std::string_view letters, int column = 0) const;
  bool ActsAs(Oid role) const { return Holds(sql::ObjectClass::kRole, role, "U"); }
  bool IsSuperuser() const;
  bool IsOtherTemporarySchema(Oid schema) const;
  int64_t Now() const;
  std::string RoleName(Oid role) const;

  // Makes the read fail. The first error counts.
  void Fail(sql::SqlStatus status);
  sql::SqlResult<std::vector<sql::Row>> Take();

 private:
  size_t Position(std::string_view column) const;
  RowMaker& Array(std::string_view column, std::vector<sql::Datum> elements);

  const VirtualEntry& entry_;
  const VirtualContext& context_;
  const std::string_view key_column_;
  const sql::Datum key_;
  std::vector<sql::Row> rows_;
  sql::SqlStatus status_;
};

// Returns whether the current role may see what `role` runs.
bool SeesWorkOf(const RowMaker& rows, Oid role);

// Returns what all writers report. If they cannot be asked, the read fails.
template <typename T>
std::vector<T> FromAllWriters(RowMaker& rows,
                              const std::function<sql::SqlResult<std::vector<T>>()>& ask) {
  if (!ask) return {};
  sql::SqlResult<std::vector<T>> answer = ask();
  if (answer.ok()) return *std::move(answer);
  rows.Fail(answer.status());
  return {};
}

// These visit the wanted objects, given the columns that hold their OID and name ("" for none).
void ForEachRelation(RowMaker& rows, std::string_view oid_column, std::string_view name_column,
                     const std::function<void(const RelationEntry&)>& visit);
// Visits tables, views, materialized views and composite types, the virtual ones too.
void ForEachTable(RowMaker& rows, std::string_view oid_column, std::string_view name_column,
                  const std::function<void(const TableDescriptor&)>& visit);

}  // namespace borealis::catalog
