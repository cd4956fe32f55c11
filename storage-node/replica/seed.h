// Starts a new cluster from the data of another one: after a restore, a clone or a forced
// bootstrap (docs/design/backup.md).
//
// A *seed* is a data directory with a store, a saved state as of the same entry, and the file
// "seed", which names the cluster that they come from. The member that starts on it adopts it as
// the only voter of a cluster with another UUID. The new cluster reuses log indexes and versions
// for other commits, so it must never be mistaken for the old one, by a member or by an archive.
//
// Everything here blocks, and may be interrupted and run again.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "storage-node/replica/replica.h"

namespace borealis::replica {

// The folder of a data directory in which a restore works. No member starts while it exists.
inline constexpr char kRestoringFolder[] = "restoring";

// Decides log entries and writes them to a store, outside a running member.
class SeedBuilder {
 public:
  // `store` is borrowed, and has applied exactly what `machine` (a recording one) has decided.
  SeedBuilder(mvcc::Store* store, std::unique_ptr<apply::StateMachine> machine)
      : store_(store), machine_(std::move(machine)) {}

  // Decides the next entry, whose payload `owner` keeps alive.
  Status Add(std::shared_ptr<const void> owner, ByteView payload);
  // Makes the store durable and writes the saved state into `data_dir`.
  Status Finish(env::FileSystem* files, const std::string& data_dir);
  const apply::StateMachine& machine() const { return *machine_; }

 private:
  Status WritePending();

  mvcc::Store* const store_;
  const std::unique_ptr<apply::StateMachine> machine_;
  std::vector<std::shared_ptr<const apply::CertifiedEntry>> pending_;
  size_t pending_bytes_ = 0;
};

// Declares the store and saved state in `data_dir` a seed that comes from cluster `source`.
Status MarkSeed(env::FileSystem* files, const std::string& data_dir, const ClusterId& source);

// Turns the directory of a stopped member of cluster `source` into a seed, with every entry of its
// log, committed or not. Does nothing if it belongs to `options.cluster` already.
Status SeedFromMember(const Options& options, const Environment& env, const ClusterId& source);

// Adopts the seed in `options.data_dir`, if there is one. kInvalidArgument if the options name
// other members or the seed's own cluster; kUnavailable while a restore is unfinished.
Status AdoptSeed(const Options& options, const Environment& env);

}  // namespace borealis::replica
