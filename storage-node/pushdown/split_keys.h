// Proposes where to cut a range of keys into pieces of similar size.
#pragma once

#include <vector>

#include "storage-node/mvcc/store.h"

namespace borealis::pushdown {

// Returns ascending keys between `resume` and `end`, both exclusive, such that each piece is about
// as large as [first, resume), which has just been read; or is larger, if that would make too many.
//
// It interpolates between the keys that exist, and moves each cut to the next key that does. Where
// keys are skewed the pieces are uneven, which costs only time: a large one is cut again.
Result<std::vector<Bytes>> ProposeSplitKeys(const mvcc::Store& store, Version version,
                                            ByteView first, ByteView resume, ByteView end);

}  // namespace borealis::pushdown
