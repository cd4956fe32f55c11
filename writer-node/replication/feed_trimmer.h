// Deletes the part of the change feed that no slot needs.
#pragma once

#include "writer-node/replication/slots.h"

namespace borealis::replication {

// Deletes a bounded part in one transaction, and returns whether there is more. Any number of
// writers may call it at once: all but one then get kConflict.
Result<bool> TrimFeedOnce(const Slots& slots);

}  // namespace borealis::replication
