// Gathers the planner's statistics, for ANALYZE and in the background.
#pragma once

#include <functional>
#include <map>

#include "writer-node/catalog/catalog.h"

namespace borealis::catalog {

inline constexpr uint32_t kAnalyzedPageRows = 1024;

// Reads all rows of a table that has storage, and stores statistics from a sample of them as part
// of `txn`. They conflict with no DML. `between_pages` may pause, and ends the work by an error.
Status AnalyzeTable(txn::Txn* txn, const TableDescriptor& table,
                    const std::function<Status()>& between_pages);

// Analyzes the tables of which this writer has changed a tenth. Runs on the writer's loop.
class AutoAnalyzer {
 public:
  explicit AutoAnalyzer(Catalog* catalog) : catalog_(catalog) {}

  // Blocks the calling fiber until it is cancelled.
  void Run();
  // Analyzes what is due now. A table that fails stays due.
  void RunOnce();

 private:
  Status Analyze(Oid database, TableId table);

  Catalog* const catalog_;
  txn::WriteCounts unanalyzed_;
  SnapshotPtr seen_;  // at the end of the last round
};

}  // namespace borealis::catalog
