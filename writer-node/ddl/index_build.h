// Fills an index beside the writers of its table, and makes it valid. docs/design/online-ddl.md.
#pragma once

#include <cstdint>
#include <vector>

#include "writer-node/ddl/context.h"

namespace borealis::ddl {

// A build that is under way. It is stored, so that another writer can finish it.
struct IndexBuild {
  Oid index = 0;  // write-only until the build ends
  TableId table;
  Oid database = 0;
  Oid replaces = 0;      // of REINDEX: the index that takes over the entries
  uint64_t builder = 0;  // unique for each attempt; only the stored one may write
};

// Stores the build, with a new builder.
SqlStatus ClaimIndexBuild(Context& c, IndexBuild* build);
Result<std::vector<IndexBuild>> StoredIndexBuilds(txn::Txn* txn);
// Fills in what pg_stat_progress_create_index shows of the build.
void DescribeIndexBuild(const Context& c, const IndexBuild& build,
                        catalog::IndexBuildRow* progress);

// Runs a claimed build to its end. After an error the index stays invalid, as in PostgreSQL. The
// build is then given up, unless the error is that this writer stops or has lost the members.
SqlStatus FinishIndexBuild(Context& c, const IndexBuild& build, catalog::IndexBuildRow* progress);

}  // namespace borealis::ddl
