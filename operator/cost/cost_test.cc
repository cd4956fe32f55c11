#include "operator/cost/cost.h"

#include <gtest/gtest.h>

#include "operator/cost/advice.h"

namespace borealis::cost {
namespace {

Json Manifest(const char* spec) {
  return {{"metadata", {{"name", "shop"}, {"namespace", "ns"}}}, {"spec", Json::parse(spec)}};
}

api::Cluster ClusterOf(const char* spec) {
  return *api::ParseCluster(Manifest(spec));
}

std::string Lines(const Estimate& estimate) {
  std::string text;
  for (const Item& item : estimate.items) {
    text += item.name + " " + FormatCents(item.monthly_cents) + ", ";
  }
  return text + FormatCents(estimate.monthly_cents()) + " " + estimate.prices.currency;
}

constexpr char kProduction[] = R"({
  "writers": {"replicas": 3, "resources": {"requests": {"cpu": 2, "memory": "8Gi"}}},
  "storage": {"members": 6, "size": "100Gi",
              "resources": {"requests": {"cpu": "1", "memory": "4Gi"}}}})";

// Writers and members: (6 x 0.04 + 24 x 0.005) x 730 each. Volumes: 600 x 0.10.
TEST(Estimate, OfAProductionCluster) {
  EXPECT_EQ(Lines(*EstimateManifest(Manifest(kProduction))),
            "writers 262.80, storage 262.80, volumes 60.00, 585.60 USD");
}

// Writer: (0.2 x 0.032 + 0.5 x 0.004) x 730 = 6.132. Member: (0.5 x 0.032 + 0.004) x 730.
// Backup pod: (0.05 x 0.032 + 0.25 x 0.004) x 730 = 1.898. Volume: 20 x 0.08. Archive: 11 x 0.02.
TEST(Estimate, OfASmallClusterWithLimitsBackupsAndItsOwnPrices) {
  const api::Cluster cluster = ClusterOf(R"({
    "writers": {"replicas": 1, "resources": {"limits": {"cpu": "200m", "memory": "512Mi"}}},
    "storage": {"members": 1, "size": "20Gi",
                "resources": {"requests": {"cpu": "500m", "memory": "1Gi"}, "limits": {"cpu": 4}}},
    "backup": {"volume": {"claimName": "archive"}},
    "cost": {"prices": {"currency": "EUR", "cpuHour": 0.032, "memoryGiBHour": 0.004,
                        "volumeGiBMonth": 0.08, "backupGiBMonth": 0.02}}})");
  EXPECT_EQ(Lines(EstimateCost(cluster, {.archive_bytes = 10.2 * (1 << 30)})),
            "writers 6.13, storage 14.60, backupPod 1.90, volumes 1.60, backups 0.22, 24.45 EUR");
}

// Writers and readers: (2.2 x 0.04 + 5 x 0.005) x 730 each. Members: (6 x 0.04 + 24 x 0.005) x 730.
// Volumes: 3072 x 0.10.
TEST(Estimate, OfAClusterWithReadersAndSidecarsAwakeAndHibernated) {
  api::Cluster cluster = ClusterOf(R"({
    "writers": {"replicas": 2, "resources": {"requests": {"cpu": 1, "memory": "2Gi"}},
                "podTemplate": {"spec": {
                  "containers": [{"name": "logs", "resources": {"requests": {"cpu": 0.1}}}],
                  "initContainers": [
                    {"name": "once", "resources": {"requests": {"cpu": 1}}},
                    {"name": "mesh", "restartPolicy": "Always",
                     "resources": {"requests": {"memory": "512Mi"}}}]}}},
    "readers": {"replicas": 2},
    "storage": {"members": 3, "size": "1Ti",
                "resources": {"requests": {"cpu": 2, "memory": "8Gi"}}}})");
  EXPECT_EQ(Lines(EstimateCost(cluster)),
            "writers 82.49, readers 82.49, storage 262.80, volumes 307.20, 734.98 USD");
  cluster.hibernate = true;
  EXPECT_EQ(Lines(EstimateCost(cluster)), "volumes 307.20, 307.20 USD");
}

TEST(Estimate, CountsVolumesThatHaveGrownOrWereLeft) {
  const Stored stored = {.volumes = 7, .volume_bytes = 1050.0 * (1 << 30)};
  const Item volumes = EstimateCost(ClusterOf(kProduction), stored).Find("volumes");
  EXPECT_EQ(volumes.count, 7);
  EXPECT_EQ(volumes.monthly_cents, 10500);
}

TEST(Estimate, RefusesABadPriceAndSurvivesABadTemplate) {
  EXPECT_EQ(
      EstimateManifest(Manifest(R"({"cost": {"prices": {"cpuHour": -1}}})")).status().message(),
      "spec.cost.prices.cpuHour must be a number from 0 to 1000000");
  for (const char* spec : {R"({"writers": {"podTemplate": {"spec": {"containers": 5}}}})",
                           R"({"writers": {"podTemplate": {"spec": {"initContainers": ["x"],
                               "containers": [7,
                               {"resources": {"requests": {"cpu": "lots"}}}]}}}})"}) {
    EXPECT_EQ(EstimateManifest(Manifest(spec))->Find("writers").monthly_cents, 0) << spec;
  }
}

std::string AdviceText(const api::Cluster& cluster, const std::optional<Use>& use) {
  std::string text;
  for (const Json& advice : AdviseOnCost(cluster, use)) {
    text += advice.value("reason", "") + " " + advice.value("monthlySaving", "") + ": " +
            advice.value("message", "") + "\n";
  }
  return text;
}

TEST(Advice, IsSilentOnABusyOrUnmeasuredCluster) {
  EXPECT_EQ(AdviceText(ClusterOf(kProduction), Use{{768, 4096}, {384, 2048}, 1024, 16, false}), "");
  EXPECT_EQ(AdviceText(ClusterOf(kProduction), std::nullopt), "");
}

TEST(Advice, NamesWhatAnIdleClusterWastes) {
  EXPECT_EQ(AdviceText(ClusterOf(kProduction), Use{{16, 64}, {24, 768}, 32, 16, true}),
            "Hibernate 525.60: no client has run a statement: set spec.hibernate to true\n"
            "IdleWriters 87.60: the 3 writers together used at most 32m of CPU: set "
            "spec.writers.replicas to 2\n"
            "OversizedRequests 166.44: no pod used more than 16m: set "
            "spec.writers.resources.requests.cpu to 100m\n"
            "OversizedRequests 82.13: no pod used more than 64Mi: set "
            "spec.writers.resources.requests.memory to 512Mi\n"
            "OversizedRequests 157.68: no pod used more than 24m: set "
            "spec.storage.resources.requests.cpu to 100m\n"
            "OversizedRequests 54.75: no pod used more than 768Mi: set "
            "spec.storage.resources.requests.memory to 1536Mi\n");
}

TEST(Advice, KeepsWritersThatHoldManySessions) {
  EXPECT_EQ(AdviceText(ClusterOf(kProduction), Use{{768, 4096}, {384, 2048}, 32, 96, false}), "");
}

TEST(Advice, SaysThatPodsWithoutRequestsAreNotCounted) {
  EXPECT_EQ(AdviseOnCost(ClusterOf("{}"), std::nullopt)[0]["reason"], "NoRequests");
}

TEST(UseWindow, RisesAtOnceAndFallsOnlyClearlyAndAfterAWindow) {
  UseWindow window;
  const auto observe = [&window](double millicores, bool idle) {
    window.Observe({.writer = {millicores, 1}, .member = {}, .idle = idle}, 30, 60);
    return window.use() ? window.use()->writer.cpu_millicores : -1;
  };
  EXPECT_EQ(observe(90, true), -1);
  EXPECT_EQ(observe(10, true), 96);
  EXPECT_TRUE(window.use()->idle);
  EXPECT_EQ(observe(100, false), 128);
  EXPECT_FALSE(window.use()->idle);
  EXPECT_EQ(observe(90, true), 128);
  EXPECT_FALSE(window.use()->idle);
  EXPECT_EQ(observe(90, true), 128);
  EXPECT_EQ(observe(90, true), 128) << "one step is within the noise";
  EXPECT_TRUE(window.use()->idle);
  EXPECT_EQ(observe(30, true), 128);
  EXPECT_EQ(observe(30, true), 32);
  EXPECT_EQ(UseToJson(*UseFromJson(UseToJson(*window.use()))), UseToJson(*window.use()));
}

}  // namespace
}  // namespace borealis::cost
