// The SQL text of catalog objects, as the pg_get_* functions return it.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "common/sql/catalog_lookup.h"
#include "writer-node/catalog/snapshot.h"

namespace borealis::sql {
class SessionContext;
}  // namespace borealis::sql

namespace borealis::binder {

// Stored expressions are bound again and printed for the session, so names are qualified exactly
// where its search path requires it.
class Definitions {
 public:
  // Requires session->Catalog().
  Definitions(sql::SessionContext* session, catalog::SnapshotPtr catalog, bool pretty)
      : session_(session), catalog_(std::move(catalog)), pretty_(pretty) {}

  // `tree` is a value of pg_node_tree (catalog::MakeTree); `table` may be null.
  sql::SqlResult<std::string> Expression(std::string_view tree,
                                         const catalog::TableDescriptor* table) const;
  sql::SqlResult<std::vector<sql::ObjectAddress>> References(
      std::string_view tree, const catalog::TableDescriptor* table) const;

  // Returns CREATE INDEX, or with a `column` above 0 only that column's name or expression.
  sql::SqlResult<std::string> Index(const catalog::TableDescriptor& table,
                                    const catalog::IndexDescriptor& index, int column) const;
  // Returns the part from USING on; with `exclusion`, as the constraint spells it.
  sql::SqlResult<std::string> IndexBody(const catalog::TableDescriptor& table,
                                        const catalog::IndexDescriptor& index,
                                        bool exclusion) const;
  sql::SqlResult<std::string> Constraint(const catalog::TableDescriptor& table,
                                         const catalog::ConstraintDescriptor& constraint) const;
  // Returns what follows PARTITION BY.
  sql::SqlResult<std::string> PartitionKey(const catalog::TableDescriptor& table) const;
  sql::SqlResult<std::string> DomainCheck(const catalog::TypeDescriptor& domain,
                                          const catalog::DomainCheck& check) const;

 private:
  sql::SqlResult<std::string> IndexKey(const catalog::TableDescriptor& table,
                                       const catalog::IndexColumn& key) const;
  std::string IndexKeyOptions(const catalog::TableDescriptor& table,
                              const catalog::IndexDescriptor& index,
                              const catalog::IndexColumn& key) const;
  std::string ForeignKey(const catalog::TableDescriptor& table,
                         const catalog::ConstraintDescriptor& key) const;
  std::string NameOf(sql::ObjectClass kind, uint32_t oid) const;

  sql::SessionContext* const session_;
  const catalog::SnapshotPtr catalog_;
  const bool pretty_;
};

}  // namespace borealis::binder
