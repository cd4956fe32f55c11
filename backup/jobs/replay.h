// Replays archived log on a base, up to a target.
#pragma once

#include "backup/archive/archive.h"
#include "storage-node/replica/seed.h"

namespace borealis::backup {

// Decides the plan's entries again, as a member does, and after each segment compares the outcome
// with what the source had decided: kCorruption if they differ. Where the target version lies
// inside a batch of commits, the batch is cut there.
Status Replay(const Archive& archive, const RestorePlan& plan, const Target& target,
              replica::SeedBuilder* seed);

}  // namespace borealis::backup
