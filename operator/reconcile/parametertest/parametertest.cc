// status.phase is all the state that there is. Each phase repeats its own idempotent action until
// it sees the result, and a status is written only over the one that it was decided from. So an
// operator may stop at any point, and a stale cache cannot take a test back to an earlier phase.
#include "operator/reconcile/parametertest/parametertest.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

#include "operator/api/schema.h"
#include "operator/reconcile/chaostest/test_run.h"
#include "operator/reconcile/chaostest/workload_job.h"
#include "operator/reconcile/parameters/parameters.h"
#include "operator/reconcile/parameters/record.h"
#include "operator/reconcile/pod_view.h"
#include "operator/specs/parametertest.h"

namespace borealis::reconcile {
namespace {

// One reconciliation of one ParameterTest.
class ParameterTestRun {
 public:
  ParameterTestRun(const Context& context, Json object)
      : context_(context),
        object_(std::move(object)),
        test_{kube::Name(object_), kube::Namespace(object_), kube::Uid(object_), nullptr},
        phase_(kube::TextAt(object_, {"status", "phase"})) {}

  Next Reconcile() {
    const Result<Json> spec = api::ReadSpec("ParameterTest", object_);
    if (!spec.ok()) return HasEnded(object_) ? Next() : Enter("Error", spec.status().message());
    test_.spec = *spec;
    clone_ = Cluster(specs::TestCloneName(test_));
    if (!clone_.is_null() && !IsOwnedBy(clone_, test_.uid)) {
      if (HasEnded(object_)) return {};
      return Enter("Error", "the cluster " + kube::Name(clone_) + " is not this test's");
    }
    if (HasEnded(object_)) return {StopClone()};
    if (phase_.empty() || phase_ == "Pending") return Plan();
    if (phase_ == "Cloning") return Clone();
    if (clone_.is_null()) return Enter("Error", "the clone was deleted");
    return phase_ == "Applying" ? Apply() : Measure();
  }

 private:
  Json Cluster(const std::string& name) const {
    return context_.reader.Get(kube::MultiMasterClusters(), test_.ns, name);
  }
  std::string source_name() const { return kube::TextAt(test_.spec, {"clusterRef", "name"}); }

  // Sets the phase and the message, and merges `status` into the status.
  Next Enter(const std::string& phase, const std::string& message, Json status = Json::object()) {
    if (phase == phase_ && message == kube::TextAt(object_, {"status", "message"})) return {};
    status.update({{"phase", phase},
                   {"message", message},
                   {"observedGeneration", kube::IntAt(object_, {"metadata", "generation"})}});
    const bool ends = HasEnded({{"status", status}});
    if (phase != phase_) {
      status[ends ? "finishedAt" : "phaseStartedAt"] = kube::FormatTime(context_.now());
    }
    const Json version = {{"resourceVersion", kube::At(object_, {"metadata", "resourceVersion"})}};
    const Result<Json> written =
        context_.api.Patch(ParameterTests(), test_.ns, test_.name,
                           {{"metadata", version}, {"status", status}}, {.subresource = "status"});
    if (written.code() == Code::kConflict) return {};  // the watch brings the newer one
    if (ends && written.ok()) {
      context_.events.Record(object_, phase == "Passed" ? "Normal" : "Warning", phase, message);
    }
    return {written.status()};
  }

  // Stays in the phase until spec.timeoutSeconds have passed, and then ends as `verdict`.
  Next Wait(const std::string& what, const char* verdict) {
    const int64_t since = kube::ParseTime(kube::TextAt(object_, {"status", "phaseStartedAt"}));
    if (context_.now() - since <= kube::IntAt(test_.spec, {"timeoutSeconds"})) {
      return Enter(phase_, "waiting for " + what);
    }
    return Enter(verdict, "timed out waiting for " + what);
  }

  // Fixes both sets of parameters, so that later edits of the cluster or a group do not count.
  Next Plan() {
    const Json object = Cluster(source_name());
    const Result<api::Cluster> source = api::ParseCluster(object);
    if (object.is_null() || !source.ok() || !ClusterIsReady(object)) {
      return Enter("Pending", "waiting until the cluster " + source_name() + " is Ready");
    }
    if (kube::TextAt(object, {"status", "version"}) == "0.1") {
      return Enter("Error", "release 0.1 has neither parameters nor clones; raise spec.version");
    }
    const Json& group = test_.spec.contains("groupRef") ? test_.spec["groupRef"]
                                                        : source->At("/parameters/groupRef");
    const Result<nodes::ParameterSet> after =
        ResolveParameters(context_, test_.ns, kube::TextAt(group, {"name"}),
                          {source->At("/options"), kube::At(test_.spec, {"options"})});
    if (!after.ok()) return Enter("Pending", after.status().message());
    const Json record = context_.reader.Get(kube::ConfigMaps(), test_.ns, ParametersName(*source));
    const specs::ParameterValues before = ReadParameterRecord(record).accepted.values;
    const Json changes = specs::ParameterChanges(before, after->values);
    if (changes.empty()) {
      return Enter("Error", "these parameters are in force in " + source_name() +
                                " already; spec.groupRef or spec.options must change one");
    }
    return Enter("Cloning", "creating the clone",
                 {{"startedAt", kube::FormatTime(context_.now())},
                  {"clone", specs::TestCloneName(test_)},
                  {"baseline", before},
                  {"changes", changes}});
  }

  specs::ParameterValues Baseline() const {
    specs::ParameterValues values;
    for (const auto& [name, value] : kube::At(object_, {"status", "baseline"}).items()) {
      values[name] = value.get<std::string>();
    }
    return values;
  }

  // Returns whether all pods of the clone serve, with these parameters.
  bool CloneRunsWith(specs::ParameterValues values) const {
    return ClusterIsReady(clone_) &&
           kube::TextAt(ConditionOf(clone_, "ParametersApplied"), {"status"}) == "True" &&
           kube::TextAt(clone_, {"status", "parameters", "revision"}) ==
               MakeParameterSet(std::move(values)).revision;
  }

  std::string CloneProgress() const {
    const std::string summary = kube::TextAt(clone_, {"status", "summary"});
    return summary.empty() ? "" : ": " + summary;
  }

  Next Clone() {
    if (CloneRunsWith(Baseline())) return Enter("MeasuringBefore", "the load is starting");
    if (!clone_.is_null()) return Wait("the clone" + CloneProgress(), "Error");
    const Json object = Cluster(source_name());
    const Result<api::Cluster> source = api::ParseCluster(object);
    if (object.is_null() || !source.ok()) return Wait("the cluster " + source_name(), "Error");
    const Status made =
        context_.api
            .Create(kube::MultiMasterClusters(), specs::TestClone(test_, *source, Baseline()))
            .status();
    if (made.code() == Code::kInvalidArgument || made.code() == Code::kUnauthenticated) {
      return Enter("Error", "the clone is refused: " + made.message());
    }
    return {made.code() == Code::kAlreadyExists ? Status::Ok() : made};
  }

  Next Apply() {
    specs::ParameterValues values = Baseline();
    Json options = Json::object();
    for (const Json& change : kube::At(object_, {"status", "changes"})) {
      const std::string name = kube::TextAt(change, {"name"});
      options[name] = kube::At(change, {"after"});
      values.erase(name);
      if (change.contains("after")) values[name] = kube::TextAt(change, {"after"});
    }
    if (kube::At(clone_, {"spec", "options"}) != Json(values)) {
      return {PatchClone({{"options", options}})};
    }
    const Json& applied = ConditionOf(clone_, "ParametersApplied");
    if (kube::TextAt(applied, {"reason"}) == "ParametersRefused") {
      return Enter("Failed", "the clone is " + kube::TextAt(applied, {"message"}));
    }
    if (CloneRunsWith(std::move(values))) return Enter("MeasuringAfter", "the load is starting");
    return Wait("the clone to take the parameters" + CloneProgress(), "Failed");
  }

  Next StartLoad(const std::string& run) {
    const Result<api::Cluster> clone = api::ParseCluster(clone_);
    if (!clone.ok()) return Enter("Error", "the clone: " + clone.status().message());
    const Result<Json> job =
        specs::LoadJob(test_, run, *clone, PlanWorkload(context_, clone_, *clone), context_.images);
    if (!job.ok()) return Enter("Error", job.status().message());
    const Status made = CreateWorkloadJob(context_, *job);
    if (made.code() != Code::kUnauthenticated && made.code() != Code::kInvalidArgument) {
      return {made};
    }
    return Wait("the load's pod, which is refused: " + made.message(), "Error");
  }

  Next Measure() {
    const bool first = phase_ == "MeasuringBefore";
    const std::string run = first ? "before" : "after";
    const Json job = context_.reader.Get(kube::Jobs(), test_.ns, specs::LoadJobName(test_, run));
    if (job.is_null()) return StartLoad(run);
    const WorkloadState state = ReadWorkloadJob(context_, job, kube::Name(clone_));
    if (!state.ended && state.running) return Enter(phase_, "the load runs");
    if (!state.ended && state.obstacle.empty()) return {};
    if (!state.ended) return Enter(phase_, "the load cannot start: " + state.obstacle);
    const Json report = Json::parse(state.report, nullptr, /*allow_exceptions=*/false);
    const Json& figures = kube::At(report, {"load"});
    if (!state.failure.empty() || !figures.is_object()) {
      // A load that gives up only after the change was stopped by the change.
      return Enter(!first && state.gave_up ? "Failed" : "Error",
                   run + " the change, " +
                       (state.failure.empty() ? "the report cannot be read" : state.failure));
    }
    for (const char* check : {"lost", "duplicated", "anomalies"}) {
      if (kube::IntAt(report, {check}) == 0) continue;
      return Enter("Failed", run + " the change, the workload's check \"" + check + "\" failed",
                   {{run, figures}});
    }
    return first ? RecordBefore(figures) : RecordAfter(figures);
  }

  Next RecordBefore(const Json& figures) {
    if (kube::IntAt(figures, {"transactions"}) > 0) {
      return Enter("Applying", "changing the clone's parameters", {{"before", figures}});
    }
    const std::string why = kube::TextAt(figures, {"firstError"});
    return Enter("Error",
                 "no transaction succeeded before the change" + (why.empty() ? "" : ": " + why),
                 {{"before", figures}});
  }

  Next RecordAfter(const Json& figures) {
    const specs::LoadComparison result = specs::CompareLoads(
        test_.spec["passCriteria"], kube::At(object_, {"status", "before"}), figures);
    return Enter(result.passed ? "Passed" : "Failed", result.message,
                 {{"after", figures}, {"change", result.change}});
  }

  // The operator has no right to delete a cluster. The clone goes with the test, which owns it.
  Status StopClone() const {
    if (clone_.is_null() || kube::BoolAt(clone_, {"spec", "hibernate"}) ||
        kube::BoolAt(test_.spec, {"keepClone"})) {
      return Status::Ok();
    }
    return PatchClone({{"hibernate", true}});
  }

  Status PatchClone(const Json& spec) const {
    return context_.api
        .Patch(kube::MultiMasterClusters(), test_.ns, kube::Name(clone_), {{"spec", spec}}, {})
        .status();
  }

  const Context& context_;
  const Json object_;
  specs::ParameterTest test_;
  const std::string phase_;
  Json clone_;
};

std::vector<Reference> ParameterTestReferences(const Json& test) {
  std::vector<Reference> all = {
      {&kube::MultiMasterClusters(), kube::TextAt(test, {"spec", "clusterRef", "name"})}};
  const std::string group = kube::TextAt(test, {"spec", "groupRef", "name"});
  if (!group.empty()) all.push_back({&ParameterGroups(), group});
  return all;
}

}  // namespace

const kube::Resource& ParameterTests() {
  static const kube::Resource resource{api::kGroup, "v1alpha1", "parametertests", "ParameterTest"};
  return resource;
}

Controller ParameterTestController(const Context& context) {
  const auto reconcile = [context](const std::string& ns, const std::string& name) {
    Json object = context.reader.Get(ParameterTests(), ns, name);
    if (object.is_null() || kube::BeingDeleted(object)) return Next();
    return ParameterTestRun(context, std::move(object)).Reconcile();
  };
  return {.name = "parametertest",
          .kind = &ParameterTests(),
          .reconcile = reconcile,
          .references = ParameterTestReferences,
          .watches = {{&kube::MultiMasterClusters(), "", specs::kParameterTestLabel},
                      {&kube::Jobs(), specs::kManagedSelector, specs::kParameterTestLabel},
                      {&kube::Pods(), specs::kManagedSelector, specs::kParameterTestLabel}}};
}

}  // namespace borealis::reconcile
