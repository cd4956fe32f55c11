// The store of a log-only member (docs/design/log-only-members.md). It discards rows, refuses reads
// with kUnavailable, and keeps the verdicts in memory until the state has been saved past them.
//
// It writes nothing, not even in Flush(). That is safe because the log is trimmed only below the
// saved state, and after a restart such a member decides all entries after that state again.
#pragma once

#include <memory>
#include <vector>

#include "storage-node/mvcc/store.h"

namespace borealis::mvcc {

// Returns a store that continues after `applied`. `verdicts` must be in ascending order.
std::unique_ptr<Store> MakeRowlessStore(const ApplyState& applied = {},
                                        std::vector<StoredVerdicts> verdicts = {});

// Returns the error for a read on a log-only member.
Status NoRows();

}  // namespace borealis::mvcc
