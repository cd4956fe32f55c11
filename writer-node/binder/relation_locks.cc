#include "writer-node/binder/relation_locks.h"

#include <algorithm>

#include "common/sql/user_types.h"
#include "writer-node/catalog/sql_types.h"

namespace borealis::binder {

// The three modes of queries and DML are ordered by strength.
void AddRelationLock(const catalog::TablePtr& relation, wire::LockKind mode, RelationLocks* locks) {
  if (relation->is_virtual) return;
  const auto known = std::ranges::find_if(
      *locks, [&](const RelationLock& lock) { return lock.relation->id == relation->id; });
  if (known == locks->end()) {
    locks->push_back({relation, mode});
  } else {
    known->mode = std::max(known->mode, mode);
  }
}

void AddRowTypeLock(const catalog::CatalogSnapshot& catalog, sql::TypeOid type,
                    RelationLocks* locks) {
  if (type < catalog::kFirstUserOid) return;
  const std::optional<sql::Type> found = catalog::FindSqlType(catalog, type);
  if (!found || found->definition == nullptr) return;
  const sql::TypeOid element = found->definition->element;
  const catalog::TablePtr table = catalog.FindTableByRowType(element != 0 ? element : type);
  // A composite type has no rows, and cannot change while a table stores its values.
  if (table == nullptr || table->kind == catalog::RelationKind::kComposite) return;
  AddRelationLock(table, wire::LockKind::kAccessShare, locks);
}

}  // namespace borealis::binder
