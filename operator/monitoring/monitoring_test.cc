#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <sstream>

#include "operator/monitoring/alarms.h"
#include "operator/monitoring/objects.h"

namespace borealis::monitoring {
namespace {

api::Cluster Shop(const Json& spec) {
  return *api::ParseCluster(
      {{"metadata", {{"name", "shop"}, {"namespace", "default"}}}, {"spec", spec}});
}

Json WithBackup() {
  return Json::parse(R"({"backup": {"volume": {"claimName": "archive"}}})");
}

std::string Content(const std::string& path) {
  std::ostringstream text;
  text << std::ifstream(path).rdbuf();
  return text.str();
}

// The tests with Prometheus itself (tests/soak/test_alarm_rules, test_prometheus) read this file.
TEST(Objects, EqualTheGoldenFile) {
  const api::Cluster shop = Shop(WithBackup());
  Json objects = {{"podMonitor", PodMonitor(shop)["spec"]},
                  {"rules", PrometheusRule(shop, 6)["spec"]}};
  const Json dashboard = Json::parse(DashboardConfigMap(shop)["data"].front().get<std::string>());
  for (const Json& panel : dashboard["panels"]) {
    if (panel["type"] == "row") continue;
    objects["queries"][panel["title"].get<std::string>()] = panel["targets"][0]["expr"];
  }
  const std::string path = "operator/monitoring/testdata/shop.json", text = objects.dump(2) + "\n";
  if (std::getenv("BOREALIS_REWRITE") != nullptr) std::ofstream(path) << text;
  EXPECT_EQ(Content(path), text);
}

TEST(Alarms, EachHasARunbookAndCanBeSwitchedOff) {
  const std::string manual = Content("docs/operations/alarms.md");
  Json spec = WithBackup();
  ASSERT_EQ(AlarmsOf(Shop(spec), 6).size(), Alarms().size());
  for (const Alarm& alarm : Alarms()) {
    EXPECT_NE(manual.find("\n## " + alarm.name + "\n"), std::string::npos) << alarm.name;
    spec["monitoring"]["alarms"].push_back({{"name", alarm.name}, {"enabled", false}});
  }
  EXPECT_TRUE(AlarmsOf(Shop(spec), 6).empty());
}

TEST(Alarms, FollowTheCluster) {
  const auto find = [](const char* spec, int voters, const std::string& name) {
    const Json object = PrometheusRule(Shop(Json::parse(spec)), voters);
    for (const Json& rule : object["spec"]["groups"][0]["rules"]) {
      if (rule["alert"] == "Borealis" + name) return rule;
    }
    return Json();
  };
  EXPECT_TRUE(find("{}", 1, "QuorumMarginLow").is_null()) << "one member never has a margin";
  EXPECT_TRUE(find("{}", 6, "ArchiveBehind").is_null());
  EXPECT_TRUE(find("{}", 3, "QuorumLost").value("expr", "").ends_with(" - 2 < 0.0"));
  EXPECT_TRUE(find(R"({"backup": {"baseIntervalHours": 0}})", 6, "BackupTooOld").is_null());
  EXPECT_TRUE(find(R"({"backup": {"baseIntervalHours": 1}})", 6, "BackupTooOld")
                  .value("expr", "")
                  .ends_with(" > 7200.0"));
  const Json changed = find(R"({"monitoring": {"runbookUrl": "https://wiki.example/alarms",
      "alarms": [{"name": "DiskFilling", "threshold": 0.5, "forSeconds": 7}]}})",
                            6, "DiskFilling");
  EXPECT_TRUE(changed.value("expr", "").ends_with(" > 0.5"));
  EXPECT_EQ(changed["for"], "7s");
  EXPECT_EQ(changed["annotations"]["runbook_url"], "https://wiki.example/alarms#diskfilling");
}

TEST(AlarmTracker, FiresAfterItsTimeAndHoldsWhileNothingIsKnown) {
  AlarmTracker tracker;
  const auto firing = [&tracker](Readings::Value leaders, int64_t now) {
    Readings readings;
    readings.leaders = leaders;
    const auto alarms = tracker.Update(Alarms(), readings, now);
    return alarms.empty() ? "" : alarms[0].alarm->name + " " + std::to_string(alarms[0].since);
  };
  EXPECT_EQ(firing(0, 100), "");
  EXPECT_EQ(firing(1, 110), "");
  EXPECT_EQ(firing(0, 120), "");
  EXPECT_EQ(firing(0, 149), "");
  EXPECT_TRUE(tracker.pending());
  EXPECT_EQ(firing(0, 150), "NoLeader 120");
  EXPECT_EQ(firing(std::nullopt, 160), "NoLeader 120");
  EXPECT_EQ(firing(1, 170), "");
}

}  // namespace
}  // namespace borealis::monitoring
