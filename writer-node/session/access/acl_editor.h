// Applies GRANT and REVOKE to an access control list. Pure.
#pragma once

#include <cstdint>
#include <vector>

#include "writer-node/catalog/privileges.h"

namespace borealis::session {

// Borrows the snapshot, for memberships, and the list, which it changes.
class AclEditor {
 public:
  AclEditor(const catalog::CatalogSnapshot& snapshot, catalog::Oid owner,
            std::vector<catalog::AclItem>* acl)
      : snapshot_(snapshot), owner_(owner), acl_(*acl) {}

  // Adds the item's privileges and grant options. Fails with 0LP01 for an option that would go to
  // PUBLIC, or back to a role that the grantor's own option comes from.
  sql::SqlStatus Grant(const catalog::AclItem& item);
  // Removes the item's privileges and grant options. What the grantee has passed on goes too with
  // `cascade`, and is 2BP01 without.
  sql::SqlStatus Revoke(const catalog::AclItem& item, bool cascade);
  // Removes everything that was granted to the role or by it.
  void RemoveRole(catalog::Oid role);

 private:
  uint32_t GrantOptionsOf(catalog::Oid role) const;
  sql::SqlStatus RefuseCycle(const catalog::AclItem& item) const;

  const catalog::CatalogSnapshot& snapshot_;
  const catalog::Oid owner_;
  std::vector<catalog::AclItem>& acl_;
};

}  // namespace borealis::session
