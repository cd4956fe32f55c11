// Declares the table locks that keep the definitions of a bound statement stable.
#pragma once

#include <functional>
#include <vector>

#include "common/sql/error.h"
#include "common/wire/lock_messages.h"
#include "writer-node/catalog/descriptors.h"
#include "writer-node/catalog/snapshot.h"

namespace borealis::binder {

struct RelationLock {
  catalog::TablePtr relation;  // as the statement was bound to it
  wire::LockKind mode = wire::LockKind::kAccessShare;
};

// Has each relation once, in the order of its first use, with the strongest mode that is needed.
using RelationLocks = std::vector<RelationLock>;

// Takes the locks. Fails if it cannot, or if a definition has changed before its lock was granted.
// The caller must then bind the statement again, so nothing that was derived from it is used.
using LockRelations = std::function<sql::SqlStatus(const RelationLocks&)>;

// Has no effect for a system catalog.
void AddRelationLock(const catalog::TablePtr& relation, wire::LockKind mode, RelationLocks* locks);
// Adds the relation whose row type is `type` or the element of that, if there is one.
void AddRowTypeLock(const catalog::CatalogSnapshot& catalog, sql::TypeOid type,
                    RelationLocks* locks);

}  // namespace borealis::binder
