// Answers the catalog look-ups of SQL functions from a catalog snapshot.
#pragma once

#include <functional>
#include <map>
#include <utility>

#include "common/sql/catalog_lookup.h"
#include "writer-node/catalog/snapshot.h"

namespace borealis::sql {
class SessionContext;
}  // namespace borealis::sql

namespace borealis::binder {

// Belongs to one session, which supplies the search path and the current user. Stored
// expressions are bound before they are printed.
class SnapshotLookup final : public sql::CatalogLookup {
 public:
  // `snapshot` returns the catalog of the running statement.
  SnapshotLookup(sql::SessionContext* session, std::function<catalog::SnapshotPtr()> snapshot)
      : session_(session), snapshot_(std::move(snapshot)) {}

  std::string QualifierOfExtension(std::string_view extension) override;
  std::optional<sql::ObjectName> NameOf(sql::ObjectClass kind, uint32_t oid) override;
  std::optional<uint32_t> Find(sql::ObjectClass kind,
                               const std::vector<std::string>& name) override;
  sql::SqlResult<std::optional<std::string>> Definition(sql::DefinitionKind kind, uint32_t oid,
                                                        int column, bool pretty) override;
  sql::SqlResult<std::optional<std::string>> Expression(std::string_view tree, uint32_t relation,
                                                        bool pretty) override;
  sql::SqlResult<std::vector<sql::ObjectAddress>> References(std::string_view tree,
                                                             uint32_t relation) override;
  std::optional<std::vector<int>> WritableColumns(uint32_t relation) override;
  std::optional<int64_t> DatabaseBytes(uint32_t oid) override;
  std::optional<bool> HasPrivilege(uint32_t role, sql::ObjectClass kind, uint32_t oid, int column,
                                   char privilege, bool grant_option) override;
  sql::SqlResult<std::vector<TextRow>> Select(
      std::string_view table, std::string_view key_column, uint32_t key,
      const std::vector<std::string_view>& columns) override;

  std::vector<uint32_t> FindRoutines(const std::vector<std::string>& name,
                                     const std::vector<uint32_t>* args) override;
  std::optional<std::string> RoutineText(uint32_t oid, bool with_types) override;
  bool IsSubjectToPolicies(uint32_t role, uint32_t table) override;

 private:
  // Returns the OID of the table or domain that has the constraint; 0 if there is none.
  uint32_t ConstraintOwner(const catalog::CatalogSnapshot& catalog, uint32_t constraint);
  sql::SqlResult<std::optional<std::string>> ConstraintText(uint32_t oid, bool pretty);

  sql::SessionContext* const session_;
  const std::function<catalog::SnapshotPtr()> snapshot_;
  // The snapshot has no index of constraints, and pg_dump asks for each of them.
  uint64_t constraints_of_ = 0;  // the number of the snapshot
  std::map<uint32_t, uint32_t> constraint_owners_;
};

}  // namespace borealis::binder
