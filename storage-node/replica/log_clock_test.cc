#include "storage-node/replica/log_clock.h"

#include <gtest/gtest.h>

namespace borealis::replica {
namespace {

TEST(LogClockTest, AClockThatIsFarOffIsOutvoted) {
  const env::MonotonicTime now(std::chrono::seconds(5));
  const auto at = [](int seconds) { return env::WallTime(std::chrono::seconds(seconds)); };
  LogClock clock(MemberId(1));
  clock.SetVoters({MemberId(1), MemberId(2), MemberId(3)});
  EXPECT_FALSE(clock.Stamp(at(1000), now));
  clock.OnReport(MemberId(2), at(1000), now);
  clock.OnReport(MemberId(3), at(1000), now);
  EXPECT_EQ(clock.Stamp(at(1001), now).value(), 1001'000'000u);
  EXPECT_EQ(clock.Stamp(at(90000), now).value(), 1000'000'000u);
  EXPECT_EQ(clock.Stamp(at(3), now).value(), 1000'000'000u);
  clock.OnReport(MemberId(3), at(90000), now);
  EXPECT_EQ(clock.Stamp(at(1001), now).value(), 1001'000'000u);
}

}  // namespace
}  // namespace borealis::replica
