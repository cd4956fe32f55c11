// The typed resources against the schemas: the same defaults, the same refusals.
#include <gtest/gtest.h>
#include <yaml-cpp/yaml.h>

#include "operator/api/chaostest.h"
#include "operator/api/cluster.h"
#include "operator/api/operation.h"
#include "operator/api/schema.h"

namespace borealis::api {
namespace {

YAML::Node SpecSchema(const std::string& file) {
  const YAML::Node crd = YAML::LoadFile(file);
  return crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["spec"];
}

Json WithSpec(Json spec) {
  return {{"metadata", {{"name", "shop"}, {"namespace", "ns"}}}, {"spec", std::move(spec)}};
}

TEST(ApiTest, DefaultsComeFromTheSchema) {
  const auto cluster = ParseCluster(WithSpec({{"storage", {{"autoGrow", {{"maxSize", "1Ti"}}}}}}));
  ASSERT_TRUE(cluster.ok()) << cluster.status().message();
  EXPECT_EQ(cluster->writers, 3);
  EXPECT_EQ(cluster->members, 6);
  EXPECT_EQ(cluster->size, "20Gi");
  EXPECT_EQ(cluster->version, "");
  EXPECT_EQ(cluster->At("/storage/autoGrow/usedPercent"), 70);
  EXPECT_TRUE(cluster->At("/upgrade/soakSeconds").is_null());
  EXPECT_EQ(DefaultOf("MultiMasterCluster", "/upgrade/soakSeconds"), 3600);
}

TEST(ApiTest, ASpecIsReadAsWritten) {
  const auto cluster = ParseCluster(WithSpec(Json::parse(R"({
    "version": "0.1", "paused": true, "deletionPolicy": "Delete", "chaos": {"enabled": true},
    "writers": {"replicas": 5, "drainSeconds": 7},
    "storage": {"members": 3, "size": "5Gi", "replaceAfterSeconds": 90, "zones": ["x", "y", "z"],
                "storageClassName": "fast"}})")));
  ASSERT_TRUE(cluster.ok()) << cluster.status().message();
  EXPECT_EQ(Json::array({cluster->version, cluster->paused, cluster->chaos_enabled,
                         cluster->writers, cluster->drain_seconds, cluster->members, cluster->size,
                         cluster->replace_after_seconds, cluster->zones, cluster->storage_class})
                .dump(),
            R"(["0.1",true,true,5,7,3,"5Gi",90,["x","y","z"],"fast"])");
  EXPECT_EQ(cluster->deletion_policy, DeletionPolicy::kDelete);
}

TEST(ApiTest, WrongSpecsAreRefusedWithTheFieldsName) {
  const std::pair<Json, std::string> cases[] = {
      {{{"storage", {{"members", 4}}}}, "spec.storage.members must be 1, 3 or 6"},
      {{{"storage", {{"members", "6"}}}}, "spec.storage.members must be a number"},
      {{{"storage", {{"size", "-1Gi"}}}}, "spec.storage.size"},
      {{{"storage", {{"zones", {"a", "a", "b"}}}}}, "must not name a zone twice"},
      {{{"storage", {{"zones", Json::array({"a"})}}}}, "must name exactly 3"},
      {{{"writers", {{"replicas", 0}}}}, "spec.writers.replicas must be a number from 1 to 32"},
      {{{"writers", Json::array({1, 2})}}, "spec.writers must be an object"},
      {{{"tls", {{"mode", "Perhaps"}}}}, "spec.tls.mode must be "},
      {{{"deletionPolicy", "Shred"}}, "spec.deletionPolicy"},
      {{{"version", 2}}, "spec.version must be a string"},
      {{{"maintenanceWindows", Json::array({Json::object()})}}, "Windows[0].start is missing"},
  };
  for (const auto& [spec, wanted] : cases) {
    const auto cluster = ParseCluster(WithSpec(spec));
    ASSERT_FALSE(cluster.ok()) << spec;
    EXPECT_NE(cluster.status().message().find(wanted), std::string::npos)
        << cluster.status().message();
  }
  for (const Json& junk : {Json(), Json(3), Json::array(), Json({{"metadata", 1}})}) {
    EXPECT_FALSE(ParseCluster(junk).ok()) << junk;
    EXPECT_FALSE(ParseChaosTest(junk).ok()) << junk;
  }
}

TEST(ApiTest, FaultsAreReadAndChecked) {
  const auto parse = [](const Json& fault) {
    return ParseChaosTest(
        WithSpec({{"clusterRef", {{"name", "shop"}}}, {"faults", Json::array({fault})}}));
  };
  const auto good = parse({{"at", "1m"}, {"type", "KillPod"}, {"target", {{"role", "Writer"}}}});
  EXPECT_FALSE(good.ok());  // at the workload's very end
  const auto fault = parse(
      {{"at", "20s"}, {"type", "Pause"}, {"target", {{"role", "Leader"}}}, {"durationSeconds", 5}});
  ASSERT_TRUE(fault.ok()) << fault.status().message();
  EXPECT_EQ(fault->faults[0].name, "0-pause-leader");
  EXPECT_EQ(fault->faults[0].at_seconds, 20);
  EXPECT_FALSE(parse({{"at", "20s"}, {"type", "Meteor"}, {"target", {{"role", "Leader"}}}}).ok());
  EXPECT_FALSE(parse({{"at", "soon"}, {"type", "Pause"}, {"target", {{"role", "Leader"}}}}).ok());
}

TEST(ApiTest, AnOperationReadsAsItsSchemaSays) {
  const YAML::Node schema = SpecSchema("crds/clusteroperations.yaml");
  const Json minimal = {{"clusterRef", {{"name", "shop"}}}, {"type", "TransferLeadership"}};
  const auto operation = ParseClusterOperation(WithSpec(minimal));
  ASSERT_TRUE(operation.ok()) << operation.status().message();
  EXPECT_EQ(operation->timeout_seconds,
            schema["properties"]["timeoutSeconds"]["default"].as<int>());
  for (const YAML::Node& type : schema["properties"]["type"]["enum"]) {
    Json spec = minimal;
    spec["type"] = type.Scalar();
    const auto parsed = ParseClusterOperation(WithSpec(spec));
    EXPECT_TRUE(parsed.ok() || parsed.status().message().ends_with("is missing")) << type.Scalar();
  }
  const auto refused = [&](const char* field, Json value) {
    Json spec = minimal;
    spec[field] = std::move(value);
    const auto parsed = ParseClusterOperation(WithSpec(spec));
    EXPECT_EQ(parsed.code(), Code::kInvalidArgument);
    EXPECT_NE(parsed.status().message().find(field), std::string::npos)
        << parsed.status().message();
  };
  refused("type", "Explode");
  refused("timeoutSeconds", 0);
  refused("timeoutSeconds", 3601);
  refused("clusterRef", Json::object());
  refused("transferLeadership", {{"member", 5}});
  const auto nobody = ParseClusterOperation(
      WithSpec({{"clusterRef", {{"name", "shop"}}}, {"type", "ReplaceMember"}}));
  EXPECT_EQ(nobody.status().message(), "spec.replaceMember.member is missing");
  const auto replace = ParseClusterOperation(WithSpec({{"clusterRef", {{"name", "shop"}}},
                                                       {"type", "ReplaceMember"},
                                                       {"replaceMember", {{"member", "m"}}}}));
  ASSERT_TRUE(replace.ok()) << replace.status().message();
  EXPECT_EQ(replace->type, OperationType::kReplaceMember);
  EXPECT_EQ(replace->member, "m");
  const auto scrub =
      ParseClusterOperation(WithSpec({{"clusterRef", {{"name", "shop"}}}, {"type", "Scrub"}}));
  ASSERT_TRUE(scrub.ok()) << scrub.status().message();
  EXPECT_EQ(scrub->type, OperationType::kScrub);
  EXPECT_EQ(scrub->member, "") << "all";
}

}  // namespace
}  // namespace borealis::api
