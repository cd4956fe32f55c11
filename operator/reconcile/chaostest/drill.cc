#include "operator/reconcile/chaostest/drill.h"

#include <algorithm>
#include <array>
#include <sstream>

#include "operator/reconcile/chaostest/test_run.h"
#include "operator/reconcile/cluster/run.h"
#include "operator/specs/chaos.h"

namespace borealis::reconcile {
namespace {

std::string DrillName(const Json& cluster) {
  return kube::TextAt(cluster, {"spec", "upgrade", "drillRef", "name"});
}

// Each upgrade has a run of its own: a pass before another upgrade does not count.
std::string DrillRunName(const Json& cluster) {
  const std::string upgrade = kube::Uid(cluster) + " " + DrillName(cluster) + " " +
                              kube::TextAt(cluster, {"status", "version"}) + " " +
                              kube::TextAt(cluster, {"spec", "version"});
  return kube::Name(cluster).substr(0, 24) + "-drill-" + specs::HashOf(upgrade).substr(8);
}

// Returns why the upgrade must wait, or "" once the drill has passed.
std::string RunDrill(Run& run) {
  const api::Cluster& cluster = run.cluster;
  const std::string name = DrillRunName(run.object);
  const Json drill = run.context.reader.Get(kube::ChaosTests(), cluster.ns, name);
  const std::string phase = kube::TextAt(drill, {"status", "phase"});
  if (phase == "Passed") return "";
  if (HasEnded(drill)) {
    return "the drill " + name + " ended as " + phase + " (" +
           kube::TextAt(drill, {"status", "message"}) +
           "); delete that ChaosTest to repeat it, or remove spec.upgrade.drillRef";
  }
  if (drill.is_null()) {
    const Json source =
        run.context.reader.Get(kube::ChaosTests(), cluster.ns, DrillName(run.object));
    if (source.is_null()) {
      return "spec.upgrade.drillRef names the ChaosTest " + DrillName(run.object) +
             ", which does not exist";
    }
    const Json owner = specs::OwnerReferences("MultiMasterCluster", cluster.name, cluster.uid);
    const Result<Json> made = run.context.api.Create(
        kube::ChaosTests(), specs::ChaosRun(source, name, cluster.name, owner));
    if (!made.ok() && made.code() != Code::kAlreadyExists) {
      return "the drill " + name + " cannot be created: " + made.status().message();
    }
  }
  return "the drill " + name + " has not ended yet";
}

// Returns the numbers of a version such as "0.2.1".
std::array<int, 3> VersionNumbers(std::string version) {
  std::replace(version.begin(), version.end(), '.', ' ');
  std::array<int, 3> numbers = {};
  std::istringstream(version) >> numbers[0] >> numbers[1] >> numbers[2];
  return numbers;
}

// Going back to an earlier version is never held up.
Outcome GateUpgrade(Run& run) {
  if (DrillName(run.object).empty() || run.cluster.version.empty()) return Outcome::Complete();
  const std::string running = kube::TextAt(run.object, {"status", "version"});
  if (!running.empty() && VersionNumbers(run.cluster.version) > VersionNumbers(running)) {
    run.hold_upgrade = RunDrill(run);
  }
  return Outcome::Complete();
}

std::vector<Reference> DrillReferences(const Json& cluster) {
  if (DrillName(cluster).empty()) return {};
  return {{&kube::ChaosTests(), DrillName(cluster)}, {&kube::ChaosTests(), DrillRunName(cluster)}};
}

}  // namespace

Feature DrillFeature() {
  return {.name = "drill", .adjust = GateUpgrade, .references = DrillReferences};
}

}  // namespace borealis::reconcile
