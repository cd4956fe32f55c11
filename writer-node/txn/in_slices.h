// Work that would hold up the loop for too long at once.
#pragma once

#include <functional>

#include "common/env/fiber.h"

namespace borealis::txn {

// Locks that are released in one turn: some 0.2 ms.
inline constexpr size_t kSlice = 256;

inline env::Loop* LoopOfFiber() {
  return env::InFiber() ? &env::CurrentFiberLoop() : nullptr;
}

// Calls `step` until it returns false: once now, then once in each turn of the loop; without a loop
// all at once.
inline void InSlices(env::Loop* loop, std::function<bool()> step) {
  if (!step()) return;
  if (loop != nullptr) {
    // As FiberYield: after others, and after a look at the network.
    return loop->PostAtTurnEnd(
        [loop, step = std::move(step)] { loop->Post([loop, step] { InSlices(loop, step); }); });
  }
  while (step()) {
  }
}

}  // namespace borealis::txn
