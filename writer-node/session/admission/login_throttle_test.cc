#include "writer-node/session/admission/login_throttle.h"

#include <gtest/gtest.h>

#include <string>

namespace borealis::session {
namespace {

class LoginThrottleTest : public ::testing::Test {
 protected:
  void FailLogins(std::string_view peer, std::string_view role, int times) {
    for (int i = 0; i < times; ++i) throttle_.NoteFailure(peer, role, now_);
  }
  int64_t WaitMs(std::string_view peer, std::string_view role) const {
    return throttle_.Wait(peer, role, now_) / std::chrono::milliseconds(1);
  }

  LoginThrottle throttle_;
  env::MonotonicTime now_ = {};
};

TEST_F(LoginThrottleTest, TheDelayStartsAfterAFewFailuresDoublesAndIsForgotten) {
  FailLogins("10.0.0.1:1", "ann", 4);
  EXPECT_EQ(WaitMs("10.0.0.1:2", "ann"), 0);
  for (const int64_t expected : {50, 100, 200, 400, 800, 1600, 2000}) {
    FailLogins("10.0.0.1:3", "ann", 1);
    EXPECT_EQ(WaitMs("10.0.0.1:4", "ann"), expected);
  }
  FailLogins("10.0.0.1:1", "ann", 100);
  now_ += std::chrono::milliseconds(1500);
  EXPECT_EQ(WaitMs("10.0.0.1:1", "ann"), 500);
  now_ += LoginThrottle::kForgetAfter;
  FailLogins("10.0.0.1:1", "ann", 1);
  EXPECT_EQ(WaitMs("10.0.0.1:1", "ann"), 0);
}

TEST_F(LoginThrottleTest, OtherSourcesAndRolesDoNotWait) {
  FailLogins("10.0.0.1:1", "ann", 20);
  FailLogins("[fd00::1]:1", "ann", 20);
  EXPECT_EQ(WaitMs("10.0.0.2:1", "ann"), 0);
  EXPECT_EQ(WaitMs("10.0.0.1:1", "bob"), 0);
  EXPECT_EQ(WaitMs("[fd00::2]:1", "ann"), 2000);
  EXPECT_EQ(WaitMs("[fd00:0:0:1::1]:1", "ann"), 0);
}

TEST_F(LoginThrottleTest, ManyNamesNeitherEscapeNorEvict) {
  FailLogins("10.0.0.1:1", "ann", 5);
  for (int i = 0; i < 100; ++i) FailLogins("10.0.0.1:1", std::to_string(i), 1);
  EXPECT_EQ(WaitMs("10.0.0.1:1", "ann"), 50);
  EXPECT_EQ(WaitMs("10.0.0.1:1", "next"), 2000);
}

TEST_F(LoginThrottleTest, ForgetsTheQuietestSourceWhenFull) {
  FailLogins("10.0.0.1:1", "ann", 5);
  for (size_t i = 0; i < LoginThrottle::kSourcesMax; ++i) {
    FailLogins("10.1." + std::to_string(i / 256) + "." + std::to_string(i % 256) + ":1", "ann", 1);
    if (i % 1000 == 0) FailLogins("10.0.0.2:1", "ann", 1);
  }
  EXPECT_EQ(throttle_.sources(), LoginThrottle::kSourcesMax);
  EXPECT_EQ(WaitMs("10.0.0.1:1", "ann"), 0);
  EXPECT_GT(WaitMs("10.0.0.2:1", "ann"), 0);
}

}  // namespace
}  // namespace borealis::session
