#include "writer-node/executor/give_way.h"

#include "common/env/fiber.h"

namespace borealis::executor {

namespace {

constexpr env::Duration kAtOnceMax = std::chrono::microseconds(100);

// Who asked last in this turn of the loop, and since when. A fiber that waited, for storage or for
// its client, begins anew: each turn forgets it.
struct Asked {
  env::FiberHandle fiber;
  env::MonotonicTime since;
};
thread_local Asked asked;

}  // namespace

void GiveWay() {
  env::Loop& loop = env::CurrentFiberLoop();
  env::FiberHandle fiber = env::CurrentFiber();
  const env::MonotonicTime now = loop.clock().Monotonic();
  if (fiber != asked.fiber) {
    asked = {std::move(fiber), now};
    loop.PostAtTurnEnd([] { asked = {}; });
  } else if (now - asked.since >= kAtOnceMax) {
    env::FiberYield();
  }
}

}  // namespace borealis::executor
