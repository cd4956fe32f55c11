// Sends the pieces of parallel scans to members (docs/design/parallel-query.md).
#pragma once

#include <functional>
#include <map>
#include <vector>

#include "common/env/fiber.h"
#include "common/obs/metrics.h"
#include "writer-node/storage_client/members.h"

namespace borealis::storage_client {

// Part of the StorageClient, and bound to its loop as that is. Borrows all that it is given.
class FragmentClient {
 public:
  FragmentClient(env::Loop& loop, Members* members, env::FiberGroup* fibers,
                 obs::Registry* metrics);

  // Returns the members that are connected: those of this zone first, and the leader last.
  std::vector<MemberId> Workers() const;
  // Sends a kFragment. `done` is called once, from another fiber, with the payload of the reply or
  // the member's error; with kUnavailable if the member is gone or silent.
  void Start(MemberId member, Bytes request, std::function<void(Result<Bytes>)> done);

  // Remembers that members have read so many bytes of a range, which `range_hash` names.
  void NoteScan(uint64_t range_hash, uint64_t bytes);
  // Returns whether the range was scanned within the last minutes, and had at most `bytes_max`. If
  // so, this counts as another scan.
  bool IsRepeated(uint64_t range_hash, uint64_t bytes_max);
  // Notes a large scan of a table. Returns whether there was another within the last minutes.
  bool NoteTableScan(TableId table);

 private:
  struct Scan {
    uint64_t bytes = 0;
    env::MonotonicTime time;
  };

  Result<Bytes> Call(MemberId member, Bytes request);

  env::Loop& loop_;
  Members* const members_;
  env::FiberGroup* const fibers_;
  std::map<uint64_t, Scan> scans_;
  std::map<TableId, env::MonotonicTime> table_scans_;  // the last of each
  obs::Counter* const pieces_;
  obs::Counter* const failures_;
  obs::Counter* const bytes_;
};

}  // namespace borealis::storage_client
