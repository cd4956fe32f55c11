// Lets helpers run a scan's fragment over rows that the writer reads (docs/design/helpers.md).
// Internal to the executor.
#pragma once

#include <memory>

#include "writer-node/executor/scan_fragment.h"

namespace borealis::executor {

// Returns null if helpers would save the statement nothing. The result reads far ahead, and borrows
// the node and the reader.
SqlResult<std::unique_ptr<PartSource>> StartHelpedScan(const ScanRequest& request);

}  // namespace borealis::executor
