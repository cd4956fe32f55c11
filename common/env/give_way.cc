#include "common/env/give_way.h"

#include <chrono>
#include <utility>

#include "common/env/fiber.h"

namespace borealis::env {
namespace {

constexpr Duration kTimeSlice = std::chrono::microseconds(100);

// The fiber that called last in this turn of the loop, and when it first did. The end of each turn
// resets it, so a fiber that has waited starts a new slice.
struct TimeSlice {
  FiberHandle fiber;
  MonotonicTime since;
};
thread_local TimeSlice time_slice;

}  // namespace

void GiveWay() {
  if (!InFiber()) return;
  Loop& loop = CurrentFiberLoop();
  FiberHandle fiber = CurrentFiber();
  const MonotonicTime now = loop.clock().Monotonic();
  if (fiber != time_slice.fiber) {
    time_slice = {std::move(fiber), now};
    loop.PostAtTurnEnd([] { time_slice = {}; });
  } else if (now - time_slice.since >= kTimeSlice) {
    FiberYield();
  }
}

}  // namespace borealis::env
