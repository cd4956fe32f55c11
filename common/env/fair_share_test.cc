#include "common/env/fair_share.h"

#include <gtest/gtest.h>

#include <chrono>
#include <future>
#include <memory>
#include <vector>

#include "common/env/fiber.h"

namespace borealis::env {
namespace {

constexpr int kSlicesOfLoneFiber = 50;

// Runs 20 fibers in one group and one in `lone_group`. Each computes for more than a share at a
// time. Returns how often the 20 have run when the lone one is done.
int SlicesOfCrowd(uint64_t lone_group) {
  AsioLoop loop("fair");
  const auto share = std::make_shared<FairShare>(loop);
  FiberGroup fibers(loop);
  int crowd_slices = 0;
  int lone_slices = 0;
  const auto work = [&](uint64_t group, int* slices) {
    share->Join(group);
    while (lone_slices < kSlicesOfLoneFiber) {
      const MonotonicTime end = loop.clock().Monotonic() + std::chrono::microseconds(150);
      while (loop.clock().Monotonic() < end) {
      }
      ++*slices;
      FiberYield();
    }
  };
  for (int i = 0; i < 20; ++i) fibers.Spawn("crowd", [&] { work(1, &crowd_slices); });
  fibers.Spawn("lone", [&] { work(lone_group, &lone_slices); });
  std::promise<void> ended;
  fibers.WhenEmpty([&] { ended.set_value(); });
  loop.Start();
  ended.get_future().wait();
  loop.Stop();
  return crowd_slices;
}

TEST(FairShareTest, AGroupOfOneGetsAsMuchAsAGroupOfMany) {
  EXPECT_LT(SlicesOfCrowd(/*lone_group=*/2), 8 * kSlicesOfLoneFiber);
}

TEST(FairShareTest, FibersOfOneGroupTakeTurns) {
  EXPECT_GT(SlicesOfCrowd(/*lone_group=*/1), 18 * kSlicesOfLoneFiber);
}

}  // namespace
}  // namespace borealis::env
