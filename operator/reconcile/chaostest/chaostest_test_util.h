// A ChaosTest on an API server in memory; the test plays the Job and the nodes. Test code only.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/testing/sim_loop.h"
#include "operator/kube/testing/fake_api.h"
#include "operator/reconcile/chaostest/reconciler.h"

namespace borealis::reconcile {

using kube::testing::FakeApi;

// Reads the API itself, or what it held at the last Freeze(), as a cache that lags behind does.
class LaggingReader final : public runtime::Reader {
 public:
  explicit LaggingReader(FakeApi& api) : api_(api) {}
  std::vector<Json> List(const kube::Resource& r, const std::string& ns) const override {
    return api_.List(r, ns, "")->items;
  }
  Json Get(const kube::Resource& r, const std::string& ns, const std::string& name) const override {
    if (!frozen_.is_null() && r == kube::ChaosTests()) return frozen_;
    auto object = api_.Get(r, ns, name);
    return object.ok() ? *object : Json();
  }
  void Freeze(Json test) { frozen_ = std::move(test); }

 private:
  FakeApi& api_;
  Json frozen_;
};

// Records what was asked for, in order, and the pods that were there at that moment.
class RecordingNodes final : public nodes::Nodes {
 public:
  void SetTargets(const std::string&, std::map<std::string, nodes::Target>) override {}
  nodes::Beat Get(const std::string&, const std::string& name) const override {
    nodes::Beat beat;
    beat.member_role = name == "shop-m-1" ? "leader" : "follower";
    return beat;
  }
  Result<uint32_t> Drain(const std::string&, uint32_t) override { return 0u; }
  Status Pause(nodes::Role, const std::string& address, uint32_t ms) override {
    calls.push_back("pause " + address + " " + std::to_string(ms));
    return answer;
  }
  Status TransferLeadership(const std::string&, uint64_t) override { return answer; }
  Status ChangeMembers(const std::string&, const nodes::MemberChange&) override {
    return Status::Ok();
  }
  Result<uint64_t> Scrub(const std::string&) override { return 1u; }
  Status Crash(nodes::Role role, const std::string& address) override {
    calls.push_back(std::string(role == nodes::Role::kWriter ? "crash writer " : "crash member ") +
                    address);
    pods_then.push_back(api.Names(kube::Pods()).size());
    return answer;
  }
  Status Inject(const std::string& address, const nodes::Fault& fault) override {
    std::string call = "fault " + std::to_string(static_cast<int>(fault.type)) + " " + address +
                       " " + std::to_string(fault.duration_ms) + " " +
                       std::to_string(fault.delay_ms);
    for (const std::string& peer : fault.peers) call += " " + peer;
    calls.push_back(call);
    return answer;
  }
  explicit RecordingNodes(FakeApi& a) : api(a) {}
  FakeApi& api;
  Status answer;
  std::vector<std::string> calls;
  std::vector<size_t> pods_then;
};

class ChaosTestTest : public ::testing::Test {
 protected:
  void Cluster(bool chaos) {
    ASSERT_TRUE(api_.Create(kube::MultiMasterClusters(),
                            {{"metadata", {{"name", "shop"}, {"namespace", "ns"}}},
                             {"spec",
                              {{"chaos", {{"enabled", chaos}}},
                               {"storage", {{"members", 3}, {"size", "1Gi"}}}}},
                             {"status", Json::parse(R"({"observedGeneration": 1, "conditions":
                                 [{"type": "Ready", "status": "True"}]})")}})
                    .ok());
    for (int n = 1; n <= 3; ++n) Pod("shop-m-" + std::to_string(n), "storage", n);
    Pod("shop-w-0", "writer", 4);
  }
  // Addresses 1 and 4 are in zone-1, on node-1.
  void Pod(const std::string& name, const std::string& role, int address) {
    const std::string place = std::to_string((address - 1) % 3 + 1);
    ASSERT_TRUE(
        api_.Create(kube::Pods(),
                    {{"metadata",
                      {{"name", name},
                       {"namespace", "ns"},
                       {"labels",
                        {{specs::kClusterLabel, "shop"},
                         {specs::kRoleLabel, role},
                         {specs::kZoneLabel, "zone-" + place}}}}},
                     {"spec", {{"nodeName", "node-" + place}}},
                     {"status",
                      {{"podIP", "10.0.0." + std::to_string(address)},
                       {"conditions", Json::array({{{"type", "Ready"}, {"status", "True"}}})}}}})
            .ok());
  }
  void TestOf(Json spec, const std::string& name = "t") {
    spec["clusterRef"]["name"] = "shop";
    const Json metadata = {{"name", name}, {"namespace", "ns"}};
    ASSERT_TRUE(api_.Create(kube::ChaosTests(), {{"metadata", metadata}, {"spec", spec}}).ok());
  }
  void Test(const std::string& role, int count = 1) {
    const Json target = {{"role", role}, {"count", count}};
    TestOf({{"faults", Json::array({{{"at", "0s"}, {"type", "KillPod"}, {"target", target}}})}});
  }
  // The Job is made, its pod runs.
  void Begin() {
    Run();
    ASSERT_EQ(Text("phase"), "Running");
    ASSERT_TRUE(
        api_.Create(kube::Pods(),
                    {{"metadata",
                      {{"name", "t-chaos-x"},
                       {"namespace", "ns"},
                       {"labels", {{specs::kClusterLabel, "shop"}}},
                       {"ownerReferences",
                        specs::OwnerReferences("Job", "t-chaos", kube::Uid(Job()))}}},
                     {"status",
                      {{"conditions", Json::array({{{"type", "Ready"}, {"status", "True"}}})}}}})
            .ok());
  }
  void EndJob(int snapshots = 5) {
    const Json report = {{"acknowledged", 7},     {"lost", 0},          {"duplicated", 0},
                         {"anomalies", 0},        {"writeGapP99Ms", 1}, {"writeGapMaxMs", 1},
                         {"snapshots", snapshots}};
    const Json terminated = {{"exitCode", 0}, {"message", report.dump()}};
    ASSERT_TRUE(
        api_.Patch(
                kube::Pods(), "ns", "t-chaos-x",
                {{"status",
                  {{"containerStatuses",
                    Json::array({{{"name", "chaos"}, {"state", {{"terminated", terminated}}}}})}}}},
                {})
            .ok());
    Run();
  }
  Next Run() { return reconciler_.Reconcile("ns", "t"); }
  Json Job() { return *api_.Get(kube::Jobs(), "ns", "t-chaos"); }
  Json Object() { return *api_.Get(kube::ChaosTests(), "ns", "t"); }
  Json Status() { return Object()["status"]; }
  std::string Text(const char* key) { return kube::TextAt(Status(), {key}); }
  size_t PodsLeft() { return api_.Names(kube::Pods()).size(); }

  testing::SimWorld world_{1};
  FakeApi api_, events_api_;
  LaggingReader reader_{api_};
  RecordingNodes nodes_{api_};
  runtime::EventRecorder events_{events_api_, "test", world_.clock()};
  env::SeededRandom random_{1};
  ChaosTestReconciler reconciler_{
      Context{api_, reader_, nodes_, events_, world_.clock(), random_, {"s", "w", "c"}, {}}};
};

}  // namespace borealis::reconcile
