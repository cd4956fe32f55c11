// Finishes the index builds whose writer has died. docs/design/online-ddl.md.
#pragma once

namespace borealis::session {

class SessionManager;

// Looks for such builds every few seconds, until the fiber is cancelled. The fiber binds
// expressions, so it needs a session's stack.
void FinishAbandonedBuilds(SessionManager& manager);

}  // namespace borealis::session
