// Declares the privileges that a statement needs.
#pragma once

#include <cstdint>
#include <vector>

#include "writer-node/catalog/descriptors.h"

namespace borealis::binder {

// The bits are those of PostgreSQL's AclMode.
inline constexpr uint32_t kNeedsInsert = 1, kNeedsSelect = 2, kNeedsUpdate = 4, kNeedsDelete = 8,
                          kNeedsExecute = 128;

// The binder lists these, and the session checks them at each execution.
struct RequiredPrivilege {
  catalog::Oid object = 0;  // a relation or routine; or a schema, which needs USAGE
  catalog::Oid role = 0;    // a view's owner; 0: the current role
  uint32_t privileges = 0;  // all of them are needed
  // The privilege on each of these columns does instead of that on the table. If there are none,
  // the privilege on any column does (except for DELETE).
  std::vector<ColumnId> columns = {};
};

}  // namespace borealis::binder
