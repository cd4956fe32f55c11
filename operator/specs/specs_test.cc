#include "operator/specs/specs.h"

#include <gtest/gtest.h>

#include "operator/specs/pods.h"

namespace borealis::specs {
namespace {

// The longest label of DNS, and the longest value of a Kubernetes label.
constexpr size_t kLabelMax = 63;

std::vector<Member> Plan(const std::string& name, const std::vector<std::string>& zones) {
  api::Cluster cluster;
  cluster.name = name;
  cluster.members = 6;
  return PlanMembers(cluster, zones);
}

TEST(SpecsTest, AMembersNameIsAHostNameHoweverLongClusterAndZoneAre) {
  const std::string zone(59, 'z');
  for (size_t length = 1; length <= 40; ++length) {
    std::set<std::string> names;
    for (const Member& member : Plan(std::string(length, 'c'), {zone + "-a", zone + "-b", "c"})) {
      // Later members end with their ids, which grow by one with each that is replaced.
      const std::string later = member.pod.substr(0, member.pod.rfind('-') + 1) + "9999";
      EXPECT_LE(later.size(), kLabelMax) << later;
      EXPECT_EQ(later.find("--"), std::string::npos) << later;
      names.insert(member.pod);
    }
    EXPECT_EQ(names.size(), 6u) << "no two zones look alike";
  }
}

TEST(SpecsTest, UsualNamesSayTheZone) {
  EXPECT_EQ(Plan("shop", {"eu-central-1a", "b", "c"})[0].pod, "shop-storage-eu-central-1a-0");
  // As it always was: these names stand in the identities of clusters that run.
  EXPECT_EQ(Plan(std::string(29, 'c'), {"abcdefghijklmnopqrst", "b", "c"})[0].pod,
            std::string(29, 'c') + "-storage-abcdefghijklmnopqrst-0");
}

// Of a cluster from before names were kept short: its members' names may have no room left.
TEST(SpecsTest, AReplacementsNameIsAHostNameToo) {
  Identity identity;
  Member old;
  old.id = 1;
  old.pod = std::string(57, 'c') + "-a-b-0";
  identity.members = {old};
  for (const uint64_t highest : {8, 9, 99, 999}) {
    BeginReplacement(&identity, 1, highest, false);
    const std::string name = Replacement(identity)->pod, id = std::to_string(highest + 1);
    EXPECT_LE(name.size(), kLabelMax);
    EXPECT_EQ(name.substr(name.rfind('-') + 1), id) << "no two have one name";
    EXPECT_EQ(name.find("--"), std::string::npos) << name;
    identity.members.pop_back();
  }
}

// Kubernetes would delete it after 5 minutes without contact, and all of a zone would stop together
// when the contact is back.
TEST(SpecsTest, AMemberStaysWhenItsNodeIsNotHeardFrom) {
  api::Cluster cluster;
  cluster.name = "shop";
  cluster.members = 6;
  Identity identity;
  identity.members = identity.founders = PlanMembers(cluster, {"a", "b", "c"});
  std::string taints;
  const Json pod = MemberPod(cluster, identity, identity.members[0], {});
  for (const Json& toleration : pod["spec"]["tolerations"]) {
    taints += toleration.value("key", "") + ":" + toleration.value("effect", "") + " ";
    EXPECT_FALSE(toleration.contains("tolerationSeconds"));
  }
  EXPECT_EQ(taints,
            "node.kubernetes.io/not-ready:NoExecute node.kubernetes.io/unreachable:NoExecute ");
}

TEST(SpecsTest, AWritersRankIsNoReasonToStartItAnew) {
  api::Cluster cluster;
  cluster.name = "shop";
  const Json plain = WriterPod(cluster, {}, "shop-w-0", {}),
             ranked = WriterPod(cluster, {}, "shop-w-0", {}, 7);
  const auto annotation = [](const Json& pod, const char* name) {
    return pod["metadata"]["annotations"].value(name, "");
  };
  EXPECT_EQ(annotation(plain, kHashAnnotation), annotation(ranked, kHashAnnotation));
  EXPECT_EQ(annotation(ranked, kRankAnnotation), "7");
  EXPECT_EQ(ranked["spec"]["containers"][0]["command"].back(), "--rank=7");
}

TEST(SpecsTest, AWriterWithoutACpuLimitGetsALoopForEachRequestedCore) {
  const auto loops_flag = [](const char* resources) {
    api::Cluster cluster;
    cluster.name = "shop";
    cluster.spec = {{"writers", {{"resources", Json::parse(resources)}}}};
    const PodInputs inputs{.revision = {"0.2", {"s", "w", ""}, TemplatesOf(cluster)}};
    const Json pod = WriterPod(cluster, {}, "shop-w-0", inputs);
    const std::string last = pod["spec"]["containers"][0]["command"].back();
    return last.starts_with("--loops") ? last : "";
  };
  EXPECT_EQ(loops_flag(R"({"requests": {"cpu": 8}})"), "--loops=8");
  EXPECT_EQ(loops_flag(R"({"requests": {"cpu": "3900m"}})"), "--loops=4");
  EXPECT_EQ(loops_flag(R"({"requests": {"cpu": "500m"}})"), "");
  EXPECT_EQ(loops_flag(R"({"requests": {"cpu": "2"}, "limits": {"cpu": "4"}})"), "");
}

TEST(SpecsTest, ATemplateIsMergedByNameAndCannotMoveAMemberOutOfItsZone) {
  api::Cluster cluster;
  cluster.name = "shop";
  cluster.members = 3;
  cluster.spec = Json::parse(R"({"storage": {"podTemplate": {"spec": {
    "securityContext": {"runAsUser": 7}, "tolerations": [{"key": "db"}],
    "containers": [{"name": "proxy"}, {"name": "storage", "env": [{"name": "A"}]}],
    "affinity": {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution":
      {"nodeSelectorTerms": [{"matchExpressions": [{"key": "ssd"}]}, {}]}}}}}}})");
  Identity identity;
  identity.members = identity.founders = PlanMembers(cluster, {"a", "b", "c"});
  const PodInputs inputs{.revision = {"0.2", {"s", "w", ""}, TemplatesOf(cluster)},
                         .assigned_uids = true};
  Json spec = MemberPod(cluster, identity, identity.members[1], inputs)["spec"];
  EXPECT_EQ(spec["securityContext"]["runAsUser"], 7);
  EXPECT_FALSE(spec["securityContext"].contains("fsGroup"));
  EXPECT_EQ(spec["tolerations"].size(), 3u);
  EXPECT_EQ(spec["containers"][0]["image"], "s");
  EXPECT_EQ(spec["containers"][0]["env"][0]["name"], "A");
  EXPECT_EQ(spec["containers"][1]["name"], "proxy");
  const Json terms = spec["affinity"]["nodeAffinity"].front()["nodeSelectorTerms"];
  ASSERT_EQ(terms.size(), 2u);
  for (const Json& term : terms) EXPECT_EQ(term["matchExpressions"].back()["values"][0], "b");
}

}  // namespace
}  // namespace borealis::specs
