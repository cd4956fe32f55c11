// What members tell each other of themselves (kHealth): their speed, so that a slow one does not
// lead, and what their program can do. docs/formats/commit-request.md, "Frames";
// storage-node/replica/health.h and levels.h use it.
#pragma once

#include "common/base/bytes.h"
#include "common/base/status.h"

namespace borealis::wire {

// Times are microseconds.
struct Health {
  uint64_t sent = 0;       // by the sender's clock; means nothing to anybody else
  uint64_t echo = 0;       // `sent` of the addressee's latest report; 0: none came yet
  uint64_t held = 0;       // since that one came
  uint64_t sync = 0;       // a sync of the sender's log, lately
  uint64_t commit = 0;     // a commit, by its reckoning, if it led; 0: cannot tell
  uint32_t level_max = 1;  // of the state machine, that the sender knows
  uint64_t wall = 0;       // the sender's time of day; sent from level 2 on, else 0
  friend bool operator==(const Health&, const Health&) = default;
};

Bytes EncodeHealth(const Health& health);
// kCorruption; kUnsupported for a later format.
Result<Health> DecodeHealth(ByteView payload);

}  // namespace borealis::wire
