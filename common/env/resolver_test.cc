#include "common/env/resolver.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <future>

namespace borealis::env {
namespace {

// Lookups of the name "slow" block until `release_` is set.
class ResolverTest : public ::testing::Test {
 protected:
  ResolverTest() { loop_.Start(); }
  ~ResolverTest() override { loop_.Stop(); }

  std::future<std::string> Ask(const std::string& host) {
    auto answer = std::make_shared<std::promise<std::string>>();
    RunOnLoop(loop_, [&] {
      resolver_->Resolve(host, [answer](const auto& found) { answer->set_value(found->at(0)); });
    });
    return answer->get_future();
  }

  AsioLoop loop_{"resolver-test"};
  std::promise<void> release_;
  std::shared_ptr<std::atomic<int>> slow_lookups_ = std::make_shared<std::atomic<int>>(0);
  std::unique_ptr<Resolver> resolver_ = std::make_unique<Resolver>(
      loop_, [released = release_.get_future().share(), count = slow_lookups_](const auto& host) {
        if (host == "slow") {
          ++*count;
          released.wait();
        }
        return std::vector<std::string>{"address of " + host};
      });
};

TEST_F(ResolverTest, ASlowNameDelaysNoOtherAndItsRequestsShareLookups) {
  std::vector<std::future<std::string>> slow(100);
  for (auto& answer : slow) answer = Ask("slow");
  EXPECT_EQ(Ask("fast").get(), "address of fast");
  release_.set_value();
  for (auto& answer : slow) EXPECT_EQ(answer.get(), "address of slow");
  EXPECT_LE(*slow_lookups_, static_cast<int>(Resolver::kLookupsPerNameMax));
}

TEST_F(ResolverTest, DestructionDoesNotWaitForALookup) {
  std::future<std::string> slow = Ask("slow");
  RunOnLoop(loop_, [&] { resolver_.reset(); });
  EXPECT_THROW(slow.get(), std::future_error);
  release_.set_value();
}

TEST(SystemLookup, ReturnsNumericAddresses) {
  const Resolver::Addresses found = Resolver::SystemLookup("localhost");
  ASSERT_TRUE(found.ok());
  EXPECT_THAT(*found, ::testing::Contains("127.0.0.1"));
}

}  // namespace
}  // namespace borealis::env
