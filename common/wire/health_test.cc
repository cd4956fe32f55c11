#include "common/wire/health.h"

#include <gtest/gtest.h>

namespace borealis::wire {
namespace {

const Bytes kTimes(
    "\1\0\0\0\0\0\0\0\2\0\0\0\0\0\0\0\3\0\0\0\0\0\0\0\4\0\0\0\0\0\0\0\5\0\0\0\0\0\0\0", 40);

TEST(Health, TheFirstFormatMeansLevelOne) {
  const Health health{1, 2, 3, 4, 5, 1};
  EXPECT_EQ(EncodeHealth(health), "\1" + kTimes);
  EXPECT_EQ(*DecodeHealth("\1" + kTimes), health);
}

TEST(Health, AHigherLevelFollowsTheTimes) {
  const Health health{1, 2, 3, 4, 5, 7};
  const Bytes bytes = "\2" + kTimes + Bytes("\7\0\0\0", 4);
  EXPECT_EQ(EncodeHealth(health), bytes);
  EXPECT_EQ(*DecodeHealth(bytes), health);
}

TEST(Health, RefusesWhatIsCutOrLater) {
  EXPECT_EQ(DecodeHealth("\2" + kTimes).code(), Code::kCorruption);
  EXPECT_EQ(DecodeHealth("\2" + kTimes + Bytes(4, '\0')).code(), Code::kCorruption);
  EXPECT_EQ(DecodeHealth("\4" + kTimes).code(), Code::kUnsupported);
}

}  // namespace
}  // namespace borealis::wire
