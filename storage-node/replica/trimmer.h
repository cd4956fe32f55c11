// Keeps the log bounded: now and then saves the state machine's state as of what the store has
// flushed, and trims the log and the stored verdicts below it (docs/design/snapshots.md).
//
// The saving runs in the background; the rest on the loop, which owns this object.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "common/env/function.h"
#include "common/env/loop.h"
#include "common/obs/log.h"
#include "storage-node/log/log.h"
#include "storage-node/log/log_writer.h"
#include "storage-node/replica/saved_state.h"

namespace borealis::replica {

class Trimmer {
 public:
  struct Options {
    MemberId id;
    env::Loop* loop = nullptr;
    env::FileSystem* files = nullptr;
    std::string data_dir;
    mvcc::Store* store = nullptr;
    const log::Log* log = nullptr;
    log::LogWriter* writer = nullptr;
    const SavedState* state = nullptr;
    obs::Logger logger;
    uint64_t log_bytes_max = 0;
    // Runs tasks one after the other, off the loop; those that wait when the replica stops are
    // destroyed. Tasks of others run there too.
    std::function<void(env::Task)> background;
    std::function<void(const Status&)> on_fatal;  // any thread
    // The log is needed from there on by those who fetch a snapshot; LogIndex(UINT64_MAX): by none.
    // It is kept for them, also beyond its bound, while there is room on the disk.
    std::function<LogIndex()> needed_from;
    // The log is kept from there on whether or not there is room.
    std::function<LogIndex()> required_from = [] { return LogIndex(UINT64_MAX); };
  };

  explicit Trimmer(Options options);
  ~Trimmer();

  // Begins a round if one is due. To be called every now and then.
  void Poll();
  // While it is, the saved state, the log and the stored verdicts are in use.
  bool running() const { return running_; }
  uint64_t rounds() const { return rounds_; }

 private:
  void Begin();
  // In the background: flush, save, trim verdicts. The entry that the state was saved as of.
  Result<LogIndex> Save();
  void TrimSome(LogIndex saved);
  bool MayKeep() const;

  const Options options_;
  uint64_t next_round_at_;  // bytes written to the log
  bool running_ = false;
  uint64_t rounds_ = 0;
  LogIndex saved_;  // by the last round
  std::shared_ptr<Trimmer*> alive_;
};

}  // namespace borealis::replica
