// Decides whose rights a piece of code runs with: docs/design/privileges.md. Pure functions.
#pragma once

#include "writer-node/catalog/snapshot.h"

namespace borealis::catalog {

// The rights of running code. Whoever runs somebody else's code derives them from its own with one
// of the functions below, and passes them to CodeHost::RunWith().
struct Rights {
  Oid role = kBootstrapRoleOid;  // current_user
  // The role is not the one that the session has chosen, so SET ROLE is refused.
  bool imposed = false;
  // PostgreSQL's security-restricted operation: the code may leave nothing behind in the session,
  // where it would later run with the session's rights.
  bool restricted = false;
  // Only in an open database, where any role can put code in another's way. The code may use and
  // alter tables, as everybody may there, but has none of the role's own rights.
  bool confined = false;
  // Of confined code: it may call only the functions that this role may call too. 0: nobody's.
  Oid author = 0;
  // The code is part of a policy, and so decides which rows somebody sees.
  bool in_policy = false;

  friend bool operator==(const Rights&, const Rights&) = default;
};

// Returns whether `author` could take all the rights of `role` anyway.
bool Trusts(const CatalogSnapshot& catalog, Oid role, Oid author);
bool MayExecute(const CatalogSnapshot& catalog, const Rights& rights,
                const RoutineDescriptor& routine);

// Returns the rights of a routine that is not SECURITY DEFINER. `foreign_call` says that somebody
// whom the caller does not trust may have chosen the routine or its arguments.
Rights RightsOfInvoker(const CatalogSnapshot& catalog, Rights caller, Oid owner, bool foreign_call);
Rights RightsOfDefiner(Rights caller, Oid owner);
// Returns the rights of a foreign key's action on a table of `owner`.
Rights RightsOfAction(const CatalogSnapshot& catalog, Rights caller, Oid owner);
// Returns the rights of the expressions that build an index, or validate or rewrite a table.
Rights RightsOfMaintenance(const CatalogSnapshot& catalog, Rights caller, Oid owner);
// Returns the rights of a materialized view's query.
Rights RightsOfRefresh(const CatalogSnapshot& catalog, Rights caller, Oid owner);

}  // namespace borealis::catalog
