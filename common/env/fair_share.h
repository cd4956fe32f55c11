// Shares a loop equally between groups of fibers, however many fibers each has
// (docs/design/fibers.md).
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>

#include "common/env/loop.h"

namespace borealis::env {

// While more than one group is active, each runs for about 0.1 ms in a turn of the loop, and its
// other fibers wait in line. A group that has the loop to itself is not held back. Used only on the
// loop's own thread. Its owner keeps it until its fibers have ended; the tasks that it posts share
// its ownership.
class FairShare : public std::enable_shared_from_this<FairShare> {
 public:
  explicit FairShare(Loop& loop) : loop_(loop) {}

  // Puts the calling fiber, which must be on this loop, into a group for the rest of its life.
  void Join(uint64_t group);
  // Resumes a fiber of the group now, or when its turn comes.
  void Run(uint64_t group, Task resume);

 private:
  struct Group {
    Duration used = {};  // since the last round
    std::deque<Task> waiting;
  };

  void RunAndCharge(Group* group, Task resume);
  void RunRoundAfter(int turns);
  void RunRound();

  Loop& loop_;
  std::map<uint64_t, Group> groups_;  // those that have run or waited since the last round
  uint64_t last_group_ = 0;
  MonotonicTime contended_until_;
  bool contended_ = false;
  bool round_is_due_ = false;
};

}  // namespace borealis::env
