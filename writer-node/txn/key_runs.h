// Locks the keys that a bulk load inserts after it has used up its row locks, as far as they are
// consecutive. Private to this module.
//
// A range over keys without gaps stops exactly those transactions that insert one of them, so it
// can be held without asking the leader and holds nobody up needlessly.
#pragma once

#include <optional>
#include <vector>

#include "common/env/loop_lock.h"
#include "common/locks/client.h"
#include "writer-node/txn/txn.h"

namespace borealis::txn {

class KeyRuns {
 public:
  KeyRuns(locks::Client* client, const locks::Owner& owner) : client_(client), owner_(owner) {}

  // Notes a key that was inserted at that position of the undo log.
  void Add(ByteView key, Savepoint position);
  // Tells the leader of the runs that have grown.
  void Publish();
  // Releases the runs that began at or after the position.
  void ReleaseFrom(Savepoint position);
  // Makes all runs permanent.
  void KeepAll();

 private:
  struct Run {
    Bytes first;
    Bytes last;
    size_t keys = 0;
    std::optional<Savepoint> position;  // of its first key, while that can be undone
    Bytes published = {};               // the key of the range that is held
    size_t published_keys = 0;
  };

  void Release(const Run& run);

  const env::LoopLocked<locks::Client> client_;
  const locks::Owner owner_;
  std::vector<Run> runs_;  // the last one of each index can grow
};

}  // namespace borealis::txn
