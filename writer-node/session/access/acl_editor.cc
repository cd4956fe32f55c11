#include "writer-node/session/access/acl_editor.h"

#include <algorithm>

namespace borealis::session {

using catalog::AclItem;

uint32_t AclEditor::GrantOptionsOf(catalog::Oid role) const {
  uint32_t options = 0;
  for (const catalog::Oid held : catalog::RolesOf(snapshot_, role, /*inherited=*/true)) {
    if (held == owner_) return ~uint32_t{0};
    for (const AclItem& item : acl_) options |= item.grantee == held ? item.grant_options : 0;
  }
  return options;
}

// The grantor must still have the options once the grantee has lost all of its own.
sql::SqlStatus AclEditor::RefuseCycle(const AclItem& item) const {
  std::vector<AclItem> without = acl_;
  AclEditor editor(snapshot_, owner_, &without);
  for (const AclItem& held : acl_) {
    if (held.grantee == item.grantee) SQL_RETURN_IF_ERROR(editor.Revoke(held, /*cascade=*/true));
  }
  if ((item.grant_options & ~editor.GrantOptionsOf(item.grantor)) == 0) return {};
  return {"0LP01", "grant options cannot be granted back to your own grantor"};
}

sql::SqlStatus AclEditor::Grant(const AclItem& item) {
  if (item.grant_options != 0) {
    if (item.grantee == 0) return {"0LP01", "grant options can only be granted to roles"};
    if (item.grantor != owner_) SQL_RETURN_IF_ERROR(RefuseCycle(item));
  }
  for (AclItem& known : acl_) {
    if (known.grantee != item.grantee || known.grantor != item.grantor) continue;
    known.privileges |= item.privileges;
    known.grant_options |= item.grant_options;
    return {};
  }
  if (item.privileges != 0) acl_.push_back(item);
  return {};
}

// Ends because only a step that clears a grant option adds further steps.
sql::SqlStatus AclEditor::Revoke(const AclItem& item, bool cascade) {
  std::vector<AclItem> pending{item};
  while (!pending.empty()) {
    const AclItem next = pending.back();
    pending.pop_back();
    const auto found = std::ranges::find_if(acl_, [&next](const AclItem& known) {
      return known.grantee == next.grantee && known.grantor == next.grantor;
    });
    if (found == acl_.end()) continue;
    uint32_t lost = found->grant_options & (next.grant_options | next.privileges);
    found->grant_options &= ~lost;
    found->privileges &= ~next.privileges;
    if (found->privileges == 0) acl_.erase(found);
    if (lost != 0) lost &= ~GrantOptionsOf(next.grantee);
    for (const AclItem& passed : acl_) {
      if (passed.grantor != next.grantee || (passed.privileges & lost) == 0) continue;
      if (!cascade) {
        return sql::SqlStatus("2BP01", "dependent privileges exist")
            .WithHint("Use CASCADE to revoke them too.");
      }
      pending.push_back({passed.grantee, passed.grantor, lost, lost});
    }
  }
  return {};
}

void AclEditor::RemoveRole(catalog::Oid role) {
  for (const AclItem& item : std::vector<AclItem>(acl_)) {
    if (item.grantee != role && item.grantor != role) continue;
    const sql::SqlStatus status = Revoke(item, /*cascade=*/true);
    BOREALIS_CHECK(status.ok());
  }
}

}  // namespace borealis::session
