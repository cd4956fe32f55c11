// The poller against gRPC's own server.
#include "operator/nodes/poller.h"

#include <gtest/gtest.h>

#include <future>

#include "common/rpc/admin_server.h"
#include "common/tls/test_files.h"

namespace borealis::nodes {
namespace {

class PollerTest : public ::testing::Test {
 protected:
  using Credentials = std::shared_ptr<const tls::Credentials>;

  void Serve(Credentials credentials = nullptr, const std::string& address = "127.0.0.1:0") {
    server_ = nullptr;
    server_ = std::make_unique<rpc::AdminServer>();
    const auto answer = [this](const char* method, const Result<std::string>& result) {
      server_->HandleRaw(
          method, [result](const std::string&) { return result; }, rpc::Access::kReads);
    };
    answer("/t/Short", std::string("short"));
    answer("/t/Empty", std::string());
    answer("/t/Long", long_);
    answer("/t/Fail", Unavailable("no"));
    if (credentials != nullptr) server_->UseTls(std::move(credentials));
    ASSERT_TRUE(server_->Start(address).ok());
    address_ = "127.0.0.1:" + std::to_string(server_->port());
  }

  std::optional<Bytes> Poll(const std::string& method, const Credentials& credentials = nullptr,
                            env::Duration timeout = std::chrono::seconds(20)) {
    const auto answer = std::make_shared<std::promise<std::optional<Bytes>>>();
    auto future = answer->get_future();
    poller_.Call(
        address_, credentials ? credentials->current() : nullptr, method, timeout,
        [answer](std::optional<Bytes> response) { answer->set_value(std::move(response)); });
    return future.get();
  }

  Credentials Of(const std::string& role, const ClusterId& cluster = tls::kTestCluster) {
    return *tls::TestFiles::Load(
        files_.Write(role, files_.Issue(pki::Identity{cluster, role, "1"}), files_.authority()));
  }

  const std::string long_ = std::string(20'000, 'x');
  tls::TestFiles files_;
  std::unique_ptr<rpc::AdminServer> server_;
  std::string address_;
  Poller poller_;
};

TEST_F(PollerTest, TellsAnswersFromFailures) {
  Serve();
  EXPECT_EQ(Poll("/t/Short"), "short");
  EXPECT_EQ(Poll("/t/Fail"), std::nullopt);
  EXPECT_EQ(Poll("/t/Unknown"), std::nullopt);
  EXPECT_EQ(Poll("/t/Empty"), "");
}

TEST_F(PollerTest, ReceivesMoreThanOneWindow) {
  Serve();
  for (int i = 0; i < 20; ++i) ASSERT_EQ(Poll("/t/Long"), long_) << i;
}

TEST_F(PollerTest, ALateAnswerIsNotTakenForTheNextOne) {
  Serve();
  ASSERT_EQ(Poll("/t/Short"), "short");
  server_->PauseFor(std::chrono::milliseconds(500));
  EXPECT_EQ(Poll("/t/Long", nullptr, std::chrono::milliseconds(1)), std::nullopt);
  EXPECT_EQ(Poll("/t/Short"), "short");
}

TEST_F(PollerTest, ConnectsAgainAfterARestart) {
  Serve();
  ASSERT_EQ(Poll("/t/Short"), "short");
  server_ = nullptr;
  for (int i = 0; i < 2; ++i) EXPECT_EQ(Poll("/t/Short"), std::nullopt);
  Serve(nullptr, address_);
  EXPECT_EQ(Poll("/t/Short"), "short");
}

TEST_F(PollerTest, OverTlsItTrustsOnlyNodesOfItsCluster) {
  const Credentials own = Of("operator");
  Serve(Of("member"));
  EXPECT_EQ(Poll("/t/Long", own), long_);
  EXPECT_EQ(Poll("/t/Short"), std::nullopt);
  EXPECT_EQ(Poll("/t/Short", own), "short");
  const ClusterId other = *ClusterId::Parse("11111111-8b86-4011-b42d-00c04fc964ff");
  for (const Credentials& impostor : {Of("admin"), Of("member", other), Credentials()}) {
    Serve(impostor);
    EXPECT_EQ(Poll("/t/Short", own), std::nullopt);
  }
}

}  // namespace
}  // namespace borealis::nodes
