#include "common/env/give_way.h"

#include <chrono>
#include <optional>

#include "common/env/fiber.h"
#include "common/env/group_member.h"
#include "common/env/loop_lock.h"
#include "common/env/time_slice.h"

namespace borealis::env {
namespace {

constexpr Duration kTimeSlice = std::chrono::microseconds(100);

}  // namespace

void GiveWay() {
  if (!InFiber()) return;
  const MonotonicTime now = CurrentFiberLoop().clock().Monotonic();
  if (!time_slice_began) time_slice_began = now;
  if (now - *time_slice_began < kTimeSlice) return;
  if (!LoopLockReleased()) return FiberYield();
  // Yielding takes the group's lock, and might have to wait for it.
  if (GroupMember::Current()->HasOtherWork()) {
    FiberYield();
    ReleaseLoopLock();
  } else {
    time_slice_began = now;
  }
}

}  // namespace borealis::env
