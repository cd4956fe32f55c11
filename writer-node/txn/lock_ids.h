// Names the locks on things other than tables.
#pragma once

#include "common/base/bytes.h"
#include "common/base/ids.h"

namespace borealis::txn {

// The lock on a name is that of a table which does not exist: real ids count up from 1, and these
// have the highest bit set. Names with equal hashes only wait for each other without need.
TableId NameLockId(ByteView name_key);

}  // namespace borealis::txn
