// Fills a data directory from an archive or from a live cluster. The result is a seed, which a
// member adopts as the first of a new cluster (storage-node/replica/seed.h).
//
// Both refuse a directory that holds a member or a finished seed (kAlreadyExists). They work in a
// folder of their own, so an interrupted run leaves nothing that could be served, and may be
// repeated. Neither writes to the archive.
#pragma once

#include <memory>
#include <string>

#include "backup/archive/archive.h"
#include "backup/jobs/source.h"
#include "backup/jobs/transfer.h"
#include "storage-node/mvcc/store.h"

namespace borealis::backup {

struct Restored {
  wire::LogMark mark;  // what the directory holds
  std::string base;    // the backup that it began from; empty for a clone
};

// Returns kAlreadyExists unless a restore or a clone may write to the directory.
Status CheckRestorable(const std::string& data_dir);

Result<Restored> Restore(const Archive& archive, const Target& target, const std::string& data_dir,
                         Progress* progress);
Result<Restored> Clone(Source* source, const std::string& data_dir, Progress* progress);

// Opens the store in `data_dir`, which is that of `cluster`, with little memory.
Result<std::unique_ptr<mvcc::Store>> OpenRestoredStore(const std::string& data_dir,
                                                       const ClusterId& cluster);

}  // namespace borealis::backup
