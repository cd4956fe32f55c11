// Why no role gains rights in an open database: a role gets another to run its code only through a
// function that it owns, or through text that it has stored in a table, type or view. The first is
// confined by its owner, and the second by `foreign_call`. Confinement passes on to all that the
// code calls, and only SECURITY DEFINER ends it, which the author must be allowed to call.
#include "writer-node/catalog/rights.h"

#include "writer-node/catalog/planted_hole.h"
#include "writer-node/catalog/privileges.h"

namespace borealis::catalog {
namespace {

// No role has this OID, so it stands for an author who has the privileges of PUBLIC.
constexpr Oid kUnknownAuthor = 1;

bool IsOpen(const CatalogSnapshot& catalog) {
  return !catalog.database().enforce_privileges;
}

// Returns whether the caller is at work on a table that only the open database lets it touch.
bool IsGuestOf(const CatalogSnapshot& catalog, const Rights& caller, Oid owner) {
  return IsOpen(catalog) && !RoleAccess(catalog, caller).HasPrivilegesOf(owner);
}

}  // namespace

bool Trusts(const CatalogSnapshot& catalog, Oid role, Oid author) {
  return author == role || RoleAccess(catalog, author).IsMemberOf(role);
}

bool MayExecute(const CatalogSnapshot& catalog, const Rights& rights,
                const RoutineDescriptor& routine) {
  const auto allows = [&](Oid role) {
    return (RoleAccess(catalog, role).On(routine) & kExecutePrivilege) != 0;
  };
  return !routine.acl || (allows(rights.role) && (rights.author == 0 || allows(rights.author)));
}

Rights RightsOfInvoker(const CatalogSnapshot& catalog, Rights caller, Oid owner,
                       bool foreign_call) {
  if (!IsOpen(catalog) || HoleIs(Hole::kUnconfinedCode)) return caller;
  if (caller.author == 0 && !Trusts(catalog, caller.role, owner)) caller.author = owner;
  if (caller.author == 0 && foreign_call) caller.author = kUnknownAuthor;
  caller.confined |= caller.author != 0;
  return caller;
}

Rights RightsOfDefiner(Rights caller, Oid owner) {
  caller.role = owner;
  caller.imposed = true;
  caller.confined = false;
  caller.author = 0;
  return caller;
}

// A guest keeps its role: it may have written the code itself, and the owner may see rows that
// policies hide from it.
Rights RightsOfAction(const CatalogSnapshot& catalog, Rights caller, Oid owner) {
  if (!IsGuestOf(catalog, caller, owner) && !HoleIs(Hole::kMaintenanceAsCaller))
    caller.role = owner;
  caller.imposed = true;
  return caller;
}

Rights RightsOfMaintenance(const CatalogSnapshot& catalog, Rights caller, Oid owner) {
  caller = RightsOfAction(catalog, caller, owner);
  caller.restricted = true;
  caller.confined |= IsOpen(catalog);
  return caller;
}

// Only the owner can have written the query, but a guest chooses the search path of its functions.
Rights RightsOfRefresh(const CatalogSnapshot& catalog, Rights caller, Oid owner) {
  caller.confined |= IsGuestOf(catalog, caller, owner);
  caller.role = owner;
  caller.imposed = caller.restricted = true;
  return caller;
}

}  // namespace borealis::catalog
