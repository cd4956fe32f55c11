// Answers a request for a fragment from the store and from column segments
// (docs/design/parallel-query.md).
#pragma once

#include "common/base/bytes.h"
#include "common/base/status.h"
#include "common/env/clock.h"
#include "storage-node/columns/builder.h"
#include "storage-node/mvcc/store.h"

namespace borealis::pushdown {

// Bounds the values that SQL functions make in this process. Call it before
// any thread runs RunPiece().
void PrepareProcess();

// Returns the payload of kFragmentReply for that of kFragment. Any thread; lowers its priority.
// Reads a bounded number of rows for a bounded time. kInvalidArgument if the request is malformed
// or cannot be run on these rows, kUnsupported, kDeadlineExceeded, and the errors of Store::Scan().
Result<Bytes> RunPiece(const mvcc::Store& store, columns::Builder* builder, const env::Clock& clock,
                       ByteView payload);

}  // namespace borealis::pushdown
