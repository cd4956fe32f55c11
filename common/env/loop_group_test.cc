#include "common/env/loop_group.h"

#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <functional>
#include <future>
#include <numeric>
#include <string>
#include <thread>
#include <vector>

#include "common/env/fiber.h"
#include "common/env/give_way.h"
#include "common/env/loop_lock.h"
#include "common/env/net.h"

namespace borealis::env {
namespace {

class LoopGroupTest : public ::testing::Test {
 protected:
  LoopGroupTest() { group_.Start(); }
  ~LoopGroupTest() override { group_.Stop(); }

  // Runs one fiber on each loop, and waits for both.
  void RunPair(const std::function<void()>& on_first, const std::function<void()>& on_second) {
    std::promise<void> ended;
    first_.Post([&] {
      fibers_.SpawnOn(first_, "first", on_first);
      fibers_.SpawnOn(second_, "second", on_second);
      fibers_.WhenEmpty([&ended] { ended.set_value(); });
    });
    ended.get_future().wait();
    RunOnLoop(first_, [] {});  // set_value() has returned
  }

  LoopGroup group_{"test", 2};
  AsioLoop& first_ = group_.first();
  Loop& second_ = *group_.loops()[1];
  FiberGroup fibers_{first_};
  const std::unique_ptr<Network> network_ = MakeAsioNetwork(first_);
};

TEST_F(LoopGroupTest, CodeBetweenBlockingCallsIsAtomicAndFibersKeepTheirThread) {
  int inside = 0;
  const auto body = [&] {
    const std::thread::id thread = std::this_thread::get_id();
    for (int i = 0; i < 200; ++i) {
      EXPECT_EQ(++inside, 1);
      std::this_thread::yield();
      --inside;
      const ParallelScope scope;
      i % 2 == 0 ? FiberYield() : ReleaseLoopLock();
      EXPECT_EQ(std::this_thread::get_id(), thread);
    }
  };
  RunPair(body, body);
}

TEST_F(LoopGroupTest, APauseWaitsForFibersWithoutTheLockAndKeepsThemOut) {
  std::atomic<bool> inside = false;
  std::atomic<int> entries = 0;
  bool done = false;  // changes only in a pause
  RunPair(
      [&] {
        const ParallelScope scope;
        for (ReleaseLoopLock(); !done; GiveWay()) {
          inside = true;
          ++entries;
          std::this_thread::yield();
          inside = false;
        }
      },
      [&] {
        for (int pauses = 0, seen = 0; pauses < 50; ++pauses) {
          while (entries == seen) FiberYield();
          PauseOtherLoops();
          seen = entries;
          EXPECT_FALSE(inside);
          std::this_thread::yield();
          EXPECT_EQ(entries, seen);
        }
        done = true;
      });
}

TEST_F(LoopGroupTest, ASectionLeavesTheLockAsItFoundIt) {
  int count = 0;
  const LoopLocked<int> shared(&count);
  const auto body = [&] {
    const ParallelScope scope;
    for (int i = 0; i < 10'000; ++i) {
      const bool released = i % 2 == 0;
      released ? ReleaseLoopLock() : HoldLoopLock();
      {
        const MayLockSection section;
        ++*shared.get();
        EXPECT_FALSE(LoopLockReleased());
      }
      EXPECT_EQ(LoopLockReleased(), released);
    }
  };
  RunPair(body, body);
  EXPECT_EQ(count, 20'000);
  EXPECT_GT(group_.LockSeconds(), 0);
}

TEST_F(LoopGroupTest, FibersWithoutTheLockRunAtTheSameTime) {
  std::atomic<int> arrived = 0;
  const auto body = [&] {
    const ParallelScope scope;
    ReleaseLoopLock();
    EXPECT_FALSE(first_.InLoopThread());
    ++arrived;
    while (arrived < 2) std::this_thread::yield();
  };
  RunPair(body, body);
}

TEST_F(LoopGroupTest, AFiberWithoutTheLockGivesWayToTimersAndWokenFibers) {
  std::atomic<int> ran = 0;
  RunPair(
      [&] {
        first_.RunAfter(std::chrono::milliseconds(1), [&] {
          ++ran;
          fibers_.SpawnOn(second_, "late", [&] { ++ran; });
        });
        const ParallelScope scope;
        for (ReleaseLoopLock(); ran < 2;) GiveWay();
      },
      [&] {
        const ParallelScope scope;
        for (ReleaseLoopLock(); ran < 2;) GiveWay();
        EXPECT_TRUE(LoopLockReleased());
      });
}

TEST_F(LoopGroupTest, EventsPromisesAndCancellationCrossLoops) {
  const FiberPromise<int> promise(first_);
  FiberEvent waiting(second_);
  FiberHandle sleeper;
  RunPair(
      [&] {
        promise.Set(7);
        EXPECT_TRUE(waiting.Wait().ok());
        sleeper.Cancel();
      },
      [&] {
        EXPECT_EQ(*promise.future().Get(), 7);
        FiberEvent never(first_);
        EXPECT_EQ(never.WaitFor(Duration(100)).code(), Code::kDeadlineExceeded);
        sleeper = CurrentFiber();
        waiting.Notify();
        EXPECT_EQ(never.WaitFor(std::chrono::hours(1)).code(), Code::kCancelled);
      });
}

TEST_F(LoopGroupTest, TasksKeepTheirOrderAcrossLoops) {
  int posted = 0;
  std::vector<int> ran;
  const auto body = [&] {
    for (int i = 0; i < 200; ++i) {
      (i % 3 == 0 ? second_ : first_).Post([&ran, n = posted++] { ran.push_back(n); });
      if (i % 7 == 0) FiberYield();
    }
  };
  RunPair(body, body);
  std::vector<int> expected(400);
  std::iota(expected.begin(), expected.end(), 0);
  EXPECT_EQ(ran, expected);
}

// More than a socket takes at once, and last bytes that are written just before Close().
TEST_F(LoopGroupTest, AnAcceptedStreamMovesToTheChosenLoopAndLosesNothing) {
  constexpr size_t kParts = 200, kPartBytes = 64 << 10;
  std::unique_ptr<Stream> accepted;
  FiberEvent has_accepted(first_);
  std::string received;
  RunPair(
      [&] {
        const auto listener =
            network_->Listen("127.0.0.1:0",
                             [&](std::unique_ptr<Stream> stream) {
                               accepted = std::move(stream);
                               has_accepted.Notify();
                             },
                             {.choose_loop = [this]() -> Loop& { return second_; }});
        auto stream = FiberConnect(*network_, (*listener)->address(), std::chrono::seconds(30));
        std::string buffer(kPartBytes, ' ');
        for (;;) {
          const Result<size_t> got = FiberRead(**stream, buffer.data(), buffer.size());
          if (!got.ok() || *got == 0) break;
          received.append(buffer, 0, *got);
          if (received.size() == kParts * kPartBytes) has_accepted.Notify();
        }
      },
      [&] {
        has_accepted.WaitUncancellable();
        EXPECT_EQ(&accepted->loop(), &second_);
        for (size_t i = 0; i < kParts; ++i)
          accepted->Write(Bytes(kPartBytes, static_cast<char>(i)));
        has_accepted.WaitUncancellable();
        accepted->Write("end");
        accepted = nullptr;
      });
  ASSERT_EQ(received.size(), kParts * kPartBytes + 3);
  for (size_t i = 0; i < kParts; ++i) {
    EXPECT_TRUE(
        received.compare(i * kPartBytes, kPartBytes, Bytes(kPartBytes, static_cast<char>(i))) == 0);
  }
  EXPECT_TRUE(received.ends_with("end"));
}

TEST(LoopGroup, OneLoopHasNoLock) {
  LoopGroup group("test", 1);
  group.Start();
  RunOnLoop(group.first(), [] { EXPECT_FALSE(InLoopGroup()); });
}

}  // namespace
}  // namespace borealis::env
