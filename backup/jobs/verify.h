// Two checks of an archive: that its objects are intact, and that restoring it gives the rows of
// the live cluster.
#pragma once

#include <string>
#include <vector>

#include "backup/archive/archive.h"
#include "backup/jobs/source.h"
#include "backup/jobs/transfer.h"

namespace borealis::backup {

struct Verified {
  size_t objects = 0;
  std::vector<Status> problems;  // each names an object, or what is missing
};
// Reads every manifest, every file that one lists and every log segment.
Result<Verified> VerifyObjects(const Archive& archive);

struct TestedRestore {
  Version version;
  uint64_t rows = 0;   // keys of tables, indexes and the catalog
  std::string digest;  // of all of them, with their values
};
// Restores the end of the archive into a folder of `scratch_dir`, and compares a digest of its rows
// with one of the live cluster's at that version: kCorruption if they differ. Removes the folder.
Result<TestedRestore> TestRestore(Source* source, const Archive& archive,
                                  const std::string& scratch_dir, Progress* progress);

}  // namespace borealis::backup
