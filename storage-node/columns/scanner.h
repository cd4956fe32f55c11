// Runs a fragment over column segments. The runner ends up with the result that it would have had
// from the same range of the store, in the same order.
#pragma once

#include <functional>

#include "common/fragment/runner.h"
#include "storage-node/columns/block_filter.h"
#include "storage-node/columns/cache.h"

namespace borealis::columns {

struct ScanOutcome {
  Bytes resume;               // the first key that was not read
  uint64_t rows = 0;          // of the segment that were read
  uint64_t stored_bytes = 0;  // about what those rows take in the store
  bool skipped = false;       // none of them had to be read
};

// Serves one request on one thread, and borrows the runner.
class Scanner {
 public:
  explicit Scanner(fragment::Runner* runner);

  // Reads the stretch from `start` on as of `version`, which it must have been found for. After
  // each block it asks `stops` whether to end early. Fails as Runner::Add() does.
  Result<ScanOutcome> Scan(const Stretch& stretch, ByteView start, Version version,
                           const std::function<bool()>& stops);

 private:
  fragment::Runner* const runner_;
  BlockFilter filter_;
  sql::BatchBuffer decoded_;
};

}  // namespace borealis::columns
