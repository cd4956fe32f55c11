#include "operator/reconcile/chaostest/reconciler.h"

#include <algorithm>
#include <cstdint>
#include <memory>

#include "operator/reconcile/chaostest/test_run.h"
#include "operator/reconcile/chaostest/workload_job.h"

namespace borealis::reconcile {
namespace {

Next Finish(TestRun& t, const std::string& text) {
  Json report = Json::parse(text, nullptr, false);
  const Verdict verdict = Judge(t.test, report, kube::At(t.object, {"status", "faults"}));
  if (report.is_object()) {
    const Status written = t.Patch({{"result", report}});
    if (!written.ok()) return {written};
  }
  return t.Say(verdict.phase, verdict.message);
}

Next Watch(TestRun& t, const Json& job) {
  const WorkloadState state = ReadWorkloadJob(t.context, job, t.test.cluster);
  if (!state.failure.empty()) return t.Say("Error", state.failure);
  if (state.ended) return Finish(t, state.report);
  if (kube::TextAt(t.object, {"status", "startedAt"}).empty()) {
    if (!state.running) {
      return t.Say("Running", state.obstacle.empty()
                                  ? "the workload is getting ready"
                                  : "the workload cannot start: " + state.obstacle);
    }
    const Status started = t.Patch({{"phase", "Running"},
                                    {"message", "the workload runs"},
                                    {"startedAt", kube::FormatTime(t.context.now())}});
    if (!started.ok()) return {started};
  }
  Next next;
  next.again = env::Duration(5'000'000);
  next.status = MakeFaults(t, &next.again);
  return next;
}

// Returns the name of another test that runs on the same cluster, or "". Of two generated tests
// that wait, the one with the lower name counts as running, so that they never start together.
std::string OtherActiveTest(const TestRun& t) {
  for (const Json& other : t.context.reader.List(kube::ChaosTests(), t.test.ns)) {
    const std::string name = kube::Name(other);
    if (name == t.test.name || HasEnded(other) ||
        kube::TextAt(other, {"spec", "clusterRef", "name"}) != t.test.cluster ||
        !kube::TextAt(other, {"spec", "schedule"}).empty()) {
      continue;
    }
    const bool goes_first = name < t.test.name && !kube::Label(other, specs::kRunOfLabel).empty();
    if (goes_first || kube::TextAt(other, {"status", "phase"}) == "Running") return name;
  }
  return "";
}

Next Begin(TestRun& t) {
  if (t.test.suspend) return t.Say("Pending", "suspended", 3600);
  const Json cluster_json =
      t.context.reader.Get(kube::MultiMasterClusters(), t.test.ns, t.test.cluster);
  if (cluster_json.is_null()) {
    return t.Say("Pending", "waiting for the MultiMasterCluster " + t.test.cluster);
  }
  const auto cluster = api::ParseCluster(cluster_json);
  if (!cluster.ok()) return t.Say("Pending", "waiting for a valid " + t.test.cluster);
  if (!t.test.faults.empty() && !cluster->chaos_enabled) {
    return t.Say("Error", "faults need spec.chaos.enabled: true in the MultiMasterCluster " +
                              t.test.cluster);
  }
  if (!ClusterIsReady(cluster_json)) {
    return t.Say("Pending", "waiting until " + t.test.cluster + " is Ready", 1);
  }
  // Nobody planned the faults of two schedules together, and together they may take the quorum.
  const bool waits = t.test.generated && kube::TextAt(t.object, {"status", "phase"}) != "Running";
  if (const std::string other = waits ? OtherActiveTest(t) : ""; !other.empty()) {
    return t.Say("Pending", "waiting until the ChaosTest " + other + " has ended");
  }
  const specs::ChaosPlan plan = PlanWorkload(t.context, cluster_json, *cluster);
  const Status made =
      CreateWorkloadJob(t.context, specs::ChaosJob(t.test, *cluster, plan, t.context.images));
  if (made.code() == Code::kUnauthenticated || made.code() == Code::kInvalidArgument) {
    return t.Say("Pending", "the workload's pod is refused: " + made.message(), 10);
  }
  return made.ok() ? t.Say("Running", "the workload is getting ready") : Next{made};
}

}  // namespace

Verdict Judge(const api::ChaosTest& test, const Json& report, const Json& faults) {
  if (!report.is_object() || !report.contains("acknowledged")) {
    return {"Error", "the workload's report cannot be read"};
  }
  const auto figure = [&report](const char* key) { return kube::IntAt(report, {key}, INT64_MAX); };
  const std::pair<const char*, int64_t> limits[] = {{"lost", test.lost_writes},
                                                    {"duplicated", 0},
                                                    {"anomalies", test.anomalies},
                                                    {"writeGapP99Ms", test.write_gap_p99_ms},
                                                    {"writeGapMaxMs", test.write_gap_max_ms}};
  std::string failures;
  for (const auto& [key, limit] : limits) {
    if (figure(key) <= limit) continue;
    failures += (failures.empty() ? "" : ", ") + std::string(key) + " is " +
                std::to_string(figure(key)) + " (allowed: " + std::to_string(limit) + ")";
  }
  if (!failures.empty()) return {"Failed", failures};
  if (kube::IntAt(report, {"acknowledged"}) == 0) return {"Failed", "nothing was acknowledged"};
  if (kube::IntAt(report, {"snapshots"}) == 0) return {"Failed", "nothing could be read meanwhile"};
  if (!test.faults.empty() && (!faults.is_array() || faults.size() < test.faults.size())) {
    return {"Error", "not every fault was made: the test shows nothing"};
  }
  for (const Json& fault : faults) {
    if (fault.contains("error")) {
      return {"Error",
              "fault " + kube::TextAt(fault, {"name"}) + ": " + kube::TextAt(fault, {"error"})};
    }
  }
  return {"Passed",
          std::to_string(kube::IntAt(report, {"acknowledged"})) + " acknowledged, none lost"};
}

Next ChaosTestReconciler::Reconcile(const std::string& ns, const std::string& name) {
  const Json object = context_.reader.Get(kube::ChaosTests(), ns, name);
  if (object.is_null() || kube::BeingDeleted(object)) return {};
  const bool scheduled = !kube::TextAt(object, {"spec", "schedule"}).empty();
  if (HasEnded(object) && !scheduled) return {};
  TestRun t{context_, object};
  const auto parsed = api::ParseChaosTest(object);
  if (!parsed.ok()) {
    const std::string& why = parsed.status().message();
    return scheduled ? Next{t.Patch({{"phase", "Error"}, {"message", why}})} : t.Say("Error", why);
  }
  t.test = *parsed;
  if (scheduled) return FollowSchedule(t);
  const Json job = context_.reader.Get(kube::Jobs(), ns, specs::ChaosJobName(t.test));
  if (job.is_null()) {
    const bool started = !kube::TextAt(object, {"status", "startedAt"}).empty();
    return started ? t.Say("Error", "the Job was deleted while the workload ran") : Begin(t);
  }
  if (!IsOwnedBy(job, t.test.uid)) {
    return t.Say("Pending", "waiting until the Job of an earlier test of this name is gone", 1);
  }
  return Watch(t, job);
}

Controller ChaosTestController(const Context& context) {
  const auto tests = std::make_shared<ChaosTestReconciler>(context);
  return {.name = "chaostest",
          .kind = &kube::ChaosTests(),
          .reconcile = std::bind_front(&ChaosTestReconciler::Reconcile, tests),
          .watches = {{&kube::Jobs(), specs::kManagedSelector, specs::kChaosTestLabel},
                      {&kube::Pods(), specs::kManagedSelector, specs::kChaosTestLabel},
                      {&kube::ChaosTests(), "", specs::kRunOfLabel}},
          .queue = "chaos"};  // Its calls wait for nodes that it has just broken.
}

}  // namespace borealis::reconcile
