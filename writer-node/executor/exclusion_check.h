// Checks exclusion constraints (catalog/exclusion.h). Internal to the executor.
#pragma once

#include <vector>

#include "writer-node/executor/state.h"

namespace borealis::executor {

// Fails with 23P01 if a row that was written with one of the tuples in `values` has a rival.
SqlStatus CheckExclusion(ExecState* state, const catalog::TablePtr& table,
                         const catalog::IndexDescriptor& index, const std::vector<Row>& values);

// Returns whether a row of these values would have a rival, for ON CONFLICT DO NOTHING.
SqlResult<bool> WouldBeExcluded(ExecState* state, const catalog::TableCodec& codec,
                                const catalog::IndexDescriptor& index, const Row& values);

// Waits for those who are deleting or changing rows that violate a constraint. Returns false if the
// check has to look again, at the newer snapshot that the transaction then has.
SqlResult<bool> RivalsStand(ExecState* state, const std::vector<Bytes>& rows, txn::AccessKind mode);

}  // namespace borealis::executor
