// A fault hook for tests.
#pragma once

#include <memory>

#include "backup/object_store/object_store.h"

namespace borealis::backup {

// Returns a store that ends the process, as SIGKILL would, at step number `step`. The steps are the
// moments before and after an upload is finished or an object removed, and before each read.
std::unique_ptr<ObjectStore> CrashAtStep(std::unique_ptr<ObjectStore> store, int64_t step);

}  // namespace borealis::backup
