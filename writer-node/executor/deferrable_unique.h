// Checks unique constraints that are DEFERRABLE. Internal to the executor.
//
// Such an index may hold duplicates for a while, so its entries are stored like those of a
// non-unique index, and two transactions that add the same values write different keys. What makes
// them conflict is an UPDATE lock on the key of the values alone, which is never written: the one
// that checks second either sees the other's entry or loses against its lock (40001).
#pragma once

#include <vector>

#include "writer-node/executor/state.h"

namespace borealis::executor {

// Fails with 23505 if the index has several entries for one of the tuples in `values`.
SqlStatus CheckDeferrableUnique(ExecState* state, const catalog::TablePtr& table,
                                const catalog::IndexDescriptor& index,
                                const std::vector<Row>& values);

}  // namespace borealis::executor
