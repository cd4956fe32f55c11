// Keeps the text that other roles have stored in an open database from using the rights of the
// role that runs it: docs/design/privileges.md. Private to this module.
#pragma once

#include <string_view>

#include "writer-node/binder/binder_impl.h"

namespace borealis::binder {

// Returns whether the binder is in text that somebody whom the role does not trust may have
// written, if the database is open.
inline bool IsInForeignText(const Binder& binder) {
  return binder.stored_expressions_ > 0 || binder.to_be_stored_ || binder.foreign_author_ != 0;
}

// Returns what Binder::foreign_author_ becomes within a view, policy or aggregate of `owner`.
catalog::Oid ForeignAuthorWithin(Binder& binder, catalog::Oid owner);
// Returns whether the view is read with its owner's rights, which takes these privileges on it.
bool LendsRights(Binder& binder, const catalog::TableDescriptor& view, uint32_t privileges);

// Fails with 42501 if the text may not call the built-in function of that name.
void CheckBuiltinCall(Binder& binder, std::string_view name, int location);

}  // namespace borealis::binder
