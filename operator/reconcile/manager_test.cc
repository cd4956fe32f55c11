#include "operator/reconcile/manager.h"

#include <gtest/gtest.h>

#include <condition_variable>

#include "operator/kube/testing/fake_api.h"

namespace borealis::reconcile {
namespace {

class ManagerTest : public ::testing::Test {
 protected:
  ~ManagerTest() override {
    release_.Stop();
    manager_.Stop();
  }
  void Put(const kube::Resource& kind, const std::string& name, Json object = Json::object()) {
    object["metadata"].update({{"name", name}, {"namespace", "ns"}});
    ASSERT_TRUE(api_.Patch(kind, "ns", name, object, {.type = kube::PatchType::kApply}).ok());
  }
  // Returns a controller of ChaosTests that notes what the ConfigMap "settings" says at each run.
  Controller Noting() {
    const auto reconcile = [this](const std::string& ns, const std::string& name) {
      const Json settings = caches_.Get(kube::ConfigMaps(), ns, "settings");
      std::lock_guard lock(mu_);
      seen_.insert(name + "=" + kube::TextAt(settings, {"data", "value"}));
      changed_.notify_all();
      return Next{Status::Ok(), std::chrono::hours(1)};
    };
    return {.name = "noting",
            .kind = &kube::ChaosTests(),
            .reconcile = reconcile,
            .watches = {{&kube::ConfigMaps()}}};
  }
  bool Sees(const std::string& note) {
    std::unique_lock lock(mu_);
    return changed_.wait_for(lock, std::chrono::seconds(20), [&] { return seen_.contains(note); });
  }

  kube::testing::FakeApi api_;
  obs::Registry metrics_;
  runtime::Caches caches_{api_, "", {}, metrics_};
  Manager manager_{caches_, [] { return true; }, {}, metrics_};
  kube::Stopper release_;
  std::mutex mu_;
  std::condition_variable changed_;
  std::set<std::string> seen_;
};

TEST_F(ManagerTest, AChangeOfAReferredObjectReconcilesThoseThatReferToIt) {
  Controller controller = Noting();
  controller.references = [](const Json&) {
    return std::vector<Reference>{{&kube::ConfigMaps(), "settings"}};
  };
  manager_.Start({controller});
  Put(kube::ChaosTests(), "a");
  ASSERT_TRUE(Sees("a="));
  for (const std::string value : {"1", "2"}) {
    Put(kube::ConfigMaps(), "settings", {{"data", {{"value", value}}}});
    EXPECT_TRUE(Sees("a=" + value));
  }
}

TEST_F(ManagerTest, ABlockedQueueHoldsUpNoOther) {
  Controller blocked = Noting(), quick = Noting();
  blocked.reconcile = [this](const std::string&, const std::string&) {
    release_.WaitFor(std::chrono::minutes(1));
    return Next();
  };
  quick.queue = "quick";
  manager_.Start({blocked, quick});
  for (int n = 0; n < 10; ++n) Put(kube::ChaosTests(), std::to_string(n));
  EXPECT_TRUE(Sees("9="));
}

}  // namespace
}  // namespace borealis::reconcile
