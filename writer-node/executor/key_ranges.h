// Turns the conditions of an index scan into ranges of keys. Internal to the executor.
#pragma once

#include <vector>

#include "writer-node/executor/row_source.h"

namespace borealis::executor {

// Returns false for an integer that the key column's type cannot hold, and so no row has.
bool FitsKeyColumn(const sql::KeyColumn& column, const Datum& value);

// Evaluates the conditions, and appends the ranges that they leave of the index. With `skipped`,
// the ranges are those of an index that lacks so many first columns.
SqlStatus AppendKeyRanges(ExecState* state, const catalog::IndexCodec& index,
                          const planner::IndexRange& conditions, std::vector<KeyRange>* out,
                          size_t skipped = 0);

// Sorts the ranges, and joins those that overlap or touch.
void NormalizeKeyRanges(std::vector<KeyRange>* ranges);

}  // namespace borealis::executor
