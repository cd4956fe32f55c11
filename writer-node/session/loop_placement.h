// Spreads the sessions of a writer over its loops.
#pragma once

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "common/env/loop.h"

namespace borealis::session {

// Loop thread only.
class LoopPlacement {
 public:
  // Requires at least one loop.
  explicit LoopPlacement(std::vector<env::Loop*> loops)
      : loops_(std::move(loops)), sessions_(loops_.size()) {}

  // Returns the number of the loop with the fewest sessions. The first wins a tie: it receives the
  // members' answers, so its sessions get them without a hop to another thread.
  size_t Next() const {
    return static_cast<size_t>(std::ranges::min_element(sessions_) - sessions_.begin());
  }
  env::Loop& loop(size_t number) const { return *loops_[number]; }
  void Add(size_t number) { ++sessions_[number]; }
  void Remove(size_t number) { --sessions_[number]; }

 private:
  const std::vector<env::Loop*> loops_;
  std::vector<size_t> sessions_;
};

}  // namespace borealis::session
