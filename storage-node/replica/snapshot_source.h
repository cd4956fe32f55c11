// Serves snapshots of this member to others: makes one when asked, hands out its files in pieces,
// at a bounded rate, and removes it when nobody reads it any more (docs/design/snapshots.md).
//
// Lives on the loop; makes snapshots in the background and reads files by `io`. There is one
// snapshot at a time; all who ask share it.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "common/env/function.h"
#include "common/env/loop.h"
#include "common/obs/log.h"
#include "common/wire/snapshot.h"
#include "storage-node/log/log.h"
#include "storage-node/replica/saved_state.h"

namespace borealis::replica {

class SnapshotSource {
 public:
  struct Options {
    env::Loop* loop = nullptr;
    env::FileSystem* files = nullptr;
    std::string data_dir;
    ClusterId cluster;
    mvcc::Store* store = nullptr;
    const log::Log* log = nullptr;
    const SavedState* state = nullptr;
    obs::Logger logger;
    uint64_t bytes_per_second = 100u << 20;
    uint32_t read_bytes_max = 1u << 20;
    env::Duration keep_log = std::chrono::seconds(30);       // after the last read
    env::Duration keep_snapshot = std::chrono::seconds(60);  // after the last read
    // Each runs its tasks one after the other, off the loop.
    std::function<void(env::Task)> background;
    std::function<void(env::Task)> io;
    std::function<void()> on_failed;  // a snapshot could not be made
  };
  // The answer's payload. Called once, on the loop, unless the source is destroyed before.
  using Reply = std::function<void(Result<Bytes>)>;

  explicit SnapshotSource(Options options);
  ~SnapshotSource();

  // The manifest of a snapshot as of `at_least` or later, with whose end this member's log goes on.
  // kUnavailable while it is being made: ask again.
  void Open(LogIndex at_least, const Reply& reply);
  // kNotFound: another snapshot, or none; kCorruption for what lies outside a file. A read of no
  // bytes says that somebody fetches the snapshot with that index, from whomever: the log is kept
  // from there on for some time. The rate limit is there to protect commits, so a read
  // `for_backup` is exempt while there are none.
  void Read(const wire::SnapshotRead& read, bool for_backup, const Reply& reply);

  // Removes what nobody needs any more. To be called every now and then.
  void Poll();
  // The log is needed from there on; LogIndex(UINT64_MAX) when nobody needs it.
  LogIndex needed_from() const;
  bool making() const { return making_; }
  uint64_t bytes_sent() const { return bytes_sent_; }

  // Snapshots of an earlier life are of no use.
  static Status RemoveOld(env::FileSystem* files, const std::string& data_dir);

 private:
  struct Made {
    wire::SnapshotManifest manifest;
    Bytes encoded;
    std::string directory;
  };

  void Begin();
  Result<Made> Make(const std::string& directory) const;
  void Drop();
  env::Duration Throttle(uint64_t bytes);
  bool IsCommitting();
  env::MonotonicTime Now() const { return options_.loop->clock().Monotonic(); }

  const Options options_;
  std::shared_ptr<const Made> made_;
  bool making_ = false;
  LogIndex pinned_;  // while making: what the store had applied before
  uint64_t next_name_ = 1;
  env::MonotonicTime last_use_{};
  std::map<LogIndex, env::MonotonicTime> held_;  // by a snapshot's end: when it was last heard of
  env::MonotonicTime free_at_{};                 // when the next read may begin
  size_t reads_ = 0;                             // under way
  uint64_t bytes_sent_ = 0;
  Version seen_version_;
  env::MonotonicTime busy_until_{};
  std::shared_ptr<SnapshotSource*> alive_;
};

}  // namespace borealis::replica
