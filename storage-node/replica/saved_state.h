// The saved state of the state machine on disk, and how it is brought up to a later entry: by a
// start of the member, by the trimmer, and for a snapshot alike (docs/design/snapshots.md).
//
// Blocking; any thread, one at a time.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "common/env/file.h"
#include "storage-node/apply/state_machine.h"
#include "storage-node/log/log.h"
#include "storage-node/mvcc/store.h"

namespace borealis::replica {

class SavedState {
 public:
  // All borrowed. `data_dir` holds the file "state".
  SavedState(env::FileSystem* files, std::string data_dir, const log::Log* log,
             const mvcc::Store* store, certifier::Options options, uint32_t level_max)
      : files_(files),
        path_(env::JoinPath(data_dir, "state")),
        log_(log),
        store_(store),
        options_(options),
        level_max_(level_max) {}

  // The state machine as of entry `at`: the saved state, and the entries after it replayed with
  // the verdicts that the store holds for them. Requires that the store has applied `at`.
  // kCorruption when file, log and store do not belong together, or bytes are damaged.
  // Without an index, returns the state as it was saved.
  Result<std::unique_ptr<apply::StateMachine>> Rebuild(std::optional<LogIndex> at,
                                                       bool recording) const;

  // Replaces the file, durably and atomically. `bytes` are those of StateMachine::Save.
  Status Write(ByteView bytes) const;

 private:
  Status Replay(LogIndex index, apply::StateMachine* machine) const;

  env::FileSystem* const files_;
  const std::string path_;
  const log::Log* const log_;
  const mvcc::Store* const store_;
  const certifier::Options options_;
  const uint32_t level_max_;
};

}  // namespace borealis::replica
