// Tests the pure parts of TLS, connection Secrets, SQL, autoscaling and parameter trials.
#include <gtest/gtest.h>

#include <algorithm>

#include "operator/specs/autoscaler.h"
#include "operator/specs/secrets.h"
#include "operator/specs/statements.h"
#include "operator/specs/tls.h"
#include "operator/specs/trial.h"

namespace borealis::specs {
namespace {

TEST(TlsStepsTest, PodsNeverDifferByMoreThanOneStepWhateverTheSpecDoes) {
  // All ways to flip the target or not before each of twelve restarts of three pods.
  for (unsigned flips = 0; flips < (1U << 12); ++flips) {
    std::vector<TlsStep> pods(3, TlsStep::kPlain);
    TlsStep target = TlsStep::kPlain;
    for (size_t restart = 0; restart < 24; ++restart) {
      if ((flips >> restart & 1) != 0) {
        target = target == TlsStep::kPlain ? TlsStep::kRequire : TlsStep::kPlain;
      }
      const TlsStep next = NextTlsStep(pods, target);
      pods[restart % 3] = next;
      ASSERT_LE(static_cast<int>(std::ranges::max(pods)) - static_cast<int>(std::ranges::min(pods)),
                1);
    }
    ASSERT_EQ(pods, std::vector<TlsStep>(3, target));
  }
  EXPECT_EQ(NextTlsStep({}, TlsStep::kRequire), TlsStep::kRequire);
}

TEST(ConnectionDataTest, NamesAndPasswordsStayText) {
  api::Cluster cluster;
  cluster.name = "shop";
  cluster.ns = "ns";
  cluster.writers = 1;
  const SecretData data =
      ConnectionData(cluster, {"a:b", "d/b?", "p@s/s#1&x +%~\\\xc3\xa9"}, {true, "PEM"});
  const std::string hosts = "shop.ns.svc:5432,shop-w-0.ns.svc:5432";
  const std::string password = "p%40s%2Fs%231%26x%20%2B%25~%5C%C3%A9";
  EXPECT_EQ(data.at("uri"),
            "postgresql://a%3Ab:" + password + "@" + hosts + "/d%2Fb%3F?sslmode=require");
  EXPECT_TRUE(data.at("balanced-uri").ends_with("?load_balance_hosts=random&sslmode=require"));
  EXPECT_EQ(data.at("jdbc-uri"), "jdbc:postgresql://" + hosts + "/d%2Fb%3F?user=a%3Ab&password=" +
                                     password + "&sslmode=require&loadBalanceHosts=true");
  EXPECT_EQ(data.at("pgpass"), "*:5432:*:a\\:b:p@s/s#1&x +%~\\\\\xc3\xa9\n");
  EXPECT_EQ(data.at("ca.crt"), "PEM");
  EXPECT_EQ(ConnectionData(cluster, {"u", "d"}, {}).at("reader-uri"),
            "postgresql://u@shop-ro.ns.svc:5432/d");
}

TEST(StatementsTest, TextNeverBecomesSyntax) {
  EXPECT_EQ(PasswordStatement("a\"; DROP", "x'\\"),
            "ALTER ROLE \"a\"\"; DROP\" PASSWORD E'x''\\\\'");
  EXPECT_TRUE(CheckRoleName(std::string(63, 'x')).ok());
  for (const std::string& name :
       {std::string(62, 'x') + "\xc3\xa9", std::string("a\0b", 3), std::string(),
        std::string("public"), std::string("pg_x"), std::string(kOperatorRole)}) {
    EXPECT_FALSE(CheckRoleName(name).ok()) << name;
  }
  EXPECT_FALSE(CheckDatabaseName("template1").ok());
}

TEST(AutoscalerTest, AdviceFollowsTheMostDemandingTarget) {
  const ScalingPolicy policy = {2, 8, 60, 70, 20};
  const auto advise = [&policy](int current, size_t serving, PodLoad load) {
    return AdviseReplicas(policy, current, std::vector<PodLoad>(serving, load)).replicas;
  };
  EXPECT_EQ(advise(3, 3, {100, 0, 0}), 5);
  EXPECT_EQ(advise(3, 3, {64, 0, 0}), 3) << "within the tolerance";
  EXPECT_EQ(advise(3, 3, {10, 90, 0}), 4);
  EXPECT_EQ(advise(3, 3, {10, 10, 25}), 4);
  EXPECT_EQ(advise(3, 3, {10, 10, 15}), 3) << "latency is near its target";
  EXPECT_EQ(advise(6, 6, {1, 1, 1}), 2);
  EXPECT_EQ(advise(6, 5, {1, 1, 1}), 6) << "one is missing";
  EXPECT_EQ(advise(6, 6, {500, 0, 0}), 8);
  EXPECT_EQ(AdviseReplicas({1, 8, 0, 0, 20}, 3, std::vector<PodLoad>(3)).replicas, 2);
}

TEST(AutoscalerTest, AdviceMustHoldForAWholeWindow) {
  const ScalingPolicy policy = {.min = 2, .max = 8, .up_seconds = 15, .down_seconds = 300};
  Stabilizer stabilizer;
  EXPECT_EQ(stabilizer.Decide(policy, 3, 8, 0), 3);
  EXPECT_EQ(stabilizer.Decide(policy, 3, 3, 10), 3) << "a spike";
  EXPECT_EQ(stabilizer.Decide(policy, 3, 5, 20), 3);
  EXPECT_EQ(stabilizer.Decide(policy, 3, 8, 34), 3);
  EXPECT_EQ(stabilizer.Decide(policy, 3, 8, 35), 5);
  EXPECT_EQ(stabilizer.Decide(policy, 5, 2, 40), 5);
  EXPECT_EQ(stabilizer.Decide(policy, 5, 4, 200), 5);
  EXPECT_EQ(stabilizer.Decide(policy, 5, 2, 339), 5);
  EXPECT_EQ(stabilizer.Decide(policy, 5, 2, 340), 4);
  EXPECT_EQ(stabilizer.Decide(policy, 9, 8, 341), 8) << "out of range";
}

TEST(TrialTest, HarmIsWhatIsWorseThanEveryBaseline) {
  const TrialLimits limits = {2, 100};
  const Traffic fine = {1000, 1'000'000, 0}, failing = {100, 100'000, 50}, slow = {100, 900'000, 0};
  EXPECT_FALSE(FindHarm(limits, fine, {fine, fine}, true));
  EXPECT_TRUE(FindHarm(limits, failing, {fine, fine}, false));
  EXPECT_FALSE(FindHarm(limits, failing, {fine, failing}, true)) << "the others fail too";
  EXPECT_TRUE(FindHarm(limits, {0, 0, 30}, {}, false)) << "nobody can log in";
  EXPECT_FALSE(FindHarm(limits, slow, {fine, fine}, false));
  EXPECT_TRUE(FindHarm(limits, slow, {fine, {}}, true));
  EXPECT_FALSE(FindHarm(limits, slow, {slow, fine}, true)) << "its workload was heavier before";
  EXPECT_EQ(TrafficSince(fine, slow).statements, 100U) << "the process has restarted";
}

}  // namespace
}  // namespace borealis::specs
