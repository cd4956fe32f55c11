#include "operator/reconcile/parameters/parameters.h"

#include <algorithm>
#include <chrono>
#include <set>

#include "operator/reconcile/cluster/objects.h"
#include "operator/reconcile/parameters/record.h"
#include "operator/reconcile/parameters/trial.h"
#include "operator/reconcile/pod_names.h"

namespace borealis::reconcile {
namespace {

// The cluster goes on with the parameters that it has, so it stays Ready.
constexpr Reason kParametersRefused{"ParametersRefused", Severity::kNotice};
constexpr Reason kParametersTakenBack{"ParametersTakenBack", Severity::kNotice};
constexpr Reason kParametersPending{"ParametersPending", Severity::kNotice};

constexpr const char* kParametersDirectory = "/etc/borealis/parameters";

Status AddParameters(const Json& given, std::map<std::string, std::string>* values) {
  for (const auto& [name, value] : given.items()) {
    if (value.is_structured())
      return InvalidArgument(name + " must be a string, a number or a Boolean");
    if (!value.is_null())
      (*values)[name] = value.is_string() ? value.get<std::string>() : value.dump();
  }
  return Status::Ok();
}

Result<nodes::ParameterSet> WantedParameters(const Run& run) {
  const std::string group = kube::TextAt(run.cluster.At("/parameters/groupRef"), {"name"});
  return ResolveParameters(run.context, run.cluster.ns, group,
                           std::vector<Json>(1, run.cluster.At("/options")));
}

// Asks a writer and a member, so that the set is checked by the very programs that will get it.
Status CheckParameters(Run& run, const nodes::ParameterSet& set) {
  for (const char* role : {"writer", "storage"}) {
    const auto pod = std::ranges::find_if(run.pods, [&](const auto& entry) {
      return PodView(entry.second).role() == role && IsHeard(run.Beat(entry.first));
    });
    // With none of them up, their parameters may be the cause: a correction must get through. A
    // program ignores a file that it finds wrong.
    if (pod == run.pods.end() && HasAsked(run)) continue;
    if (pod == run.pods.end()) return Unavailable("no pod has answered yet");
    RETURN_IF_ERROR(
        run.context.nodes.Configure(AdminAddress(pod->second), set, /*dry_run=*/true).status());
  }
  return Status::Ok();
}

void RefuseParameters(Run& run, const Status& why) {
  run.WaitFor(kParametersRefused, "valid parameters: " + why.message(),
              "correct the ParameterGroup or spec.options; the earlier parameters stay in force");
}

// Moves the record towards the spec.
void AdvanceParameters(Run& run, ParameterRecord* record) {
  const Result<nodes::ParameterSet> wanted = WantedParameters(run);
  const bool tries = !run.cluster.At("/parameters/trial").is_null();
  if (record->trial &&
      (!tries || !wanted.ok() || wanted->revision != record->trial->set.revision ||
       specs::WriterOrdinal(run.cluster, record->trial->writer) >= run.cluster.writers)) {
    record->trial.reset();
  }
  if (!wanted.ok()) return RefuseParameters(run, wanted.status());
  if (record->trial) return WatchTrial(run, record);
  if (wanted->revision == record->accepted.revision) return;
  if (tries && !record->failure.writer.empty() && wanted->revision == record->failure.revision) {
    return run.WaitFor(kParametersTakenBack,
                       "other parameters: these were taken back after a trial on " +
                           record->failure.writer + ", as " + record->failure.why,
                       "change them, or remove spec.parameters.trial to apply them all the same");
  }
  const Status checked = CheckParameters(run, *wanted);
  if (checked.code() == Code::kInvalidArgument) return RefuseParameters(run, checked);
  if (!checked.ok()) {
    run.Again(std::chrono::seconds(1));
    return run.WaitFor(kParametersPending, "a check of the parameters", "it is tried again");
  }
  const bool some_serves = std::ranges::any_of(run.pods, [&run](const auto& entry) {
    return PodView(entry.second).role() == "writer" && WriterIsServing(run, entry.first);
  });
  if (tries && some_serves) return BeginTrial(run, *wanted, record);
  record->accepted = *wanted;
  record->failure = {};
}

Status WriteParameterRecord(Run& run, Json present, const ParameterRecord& record) {
  const Json wanted = ParameterConfigMap(run.cluster, record);
  if (present.is_null()) return run.context.api.Create(kube::ConfigMaps(), wanted).status();
  present["data"] = wanted["data"];
  return run.context.api.Replace(kube::ConfigMaps(), present, "").status();
}

void AddParameterExtras(Run& run, const ParameterRecord& record) {
  specs::PodExtras mount;
  mount.flags = {std::string("--parameters-dir=") + kParametersDirectory};
  // Optional, and always there: the first parameter restarts nothing.
  mount.volumes.push_back(
      {{"name", "parameters"},
       {"configMap", {{"name", ParametersName(run.cluster)}, {"optional", true}}}});
  mount.mounts.push_back(
      {{"name", "parameters"}, {"mountPath", kParametersDirectory}, {"readOnly", true}});
  run.extras.member.Add(mount);
  run.extras.writer.Add(mount);
  const bool rolls = run.cluster.At("/parameters/apply") != "MaintenanceWindow";
  for (const std::string& pod : DatabasePodNames(run)) {
    specs::PodExtras extras;
    const nodes::ParameterSet& set = record.SetOf(pod);
    extras.restart_inputs = StartParameters(set, specs::RoleOf(run.cluster, pod));
    // What did harm in a trial does not stay until the next window.
    extras.urgent =
        (rolls || pod == record.failure.writer) && !run.Beat(pod).settings.restart_required.empty();
    // Makes kubelet refresh the files, so that a container that restarts finds the present set.
    if (!set.revision.empty()) extras.annotations["borealisdb.io/parameters"] = set.revision;
    run.extras.by_pod[pod].Add(extras);
  }
}

void PushParameters(Run& run, const ParameterRecord& record) {
  Status refused;
  for (const auto& [name, pod] : run.pods) {
    const nodes::Beat beat = run.Beat(name);
    const nodes::ParameterSet& set = record.SetOf(name);
    if (!IsHeard(beat) || beat.settings.parameters_revision == set.revision) continue;
    const Status pushed =
        run.context.nodes.Configure(AdminAddress(pod), set, /*dry_run=*/false).status();
    if (pushed.code() == Code::kInvalidArgument) {
      refused = pushed;
    } else {
      run.Again(std::chrono::seconds(1));
    }
  }
  const bool reported = std::ranges::any_of(run.waiting, [](const Waiting& waiting) {
    return waiting.reason.name == kParametersRefused.name;
  });
  if (!refused.ok() && !reported) RefuseParameters(run, refused);
}

Outcome PrepareParameters(Run& run) {
  if (run.revision.legacy()) {
    const auto wanted = WantedParameters(run);
    if (!wanted.ok() || !wanted->values.empty()) {
      run.WaitFor(kParametersRefused, "a release that takes parameters; 0.1 does not",
                  "raise spec.version");
    }
    return Outcome::Complete();
  }
  const Json present =
      run.context.reader.Get(kube::ConfigMaps(), run.cluster.ns, ParametersName(run.cluster));
  const ParameterRecord before = ReadParameterRecord(present);
  ParameterRecord record = before;
  AdvanceParameters(run, &record);
  // The record is written before any pod gets what it says.
  if (ParameterConfigMap(run.cluster, record) != ParameterConfigMap(run.cluster, before)) {
    const Status written = WriteParameterRecord(run, present, record);
    run.Again(std::chrono::milliseconds(500));
    if (written.code() == Code::kConflict || written.code() == Code::kAlreadyExists) {
      return Outcome::Wait();  // the cache is behind, and so would the pods' hashes be
    }
    if (!written.ok()) {
      record = before;
      run.WaitFor(kParametersPending,
                  "the ConfigMap " + ParametersName(run.cluster) + ": " + written.message(),
                  "it is tried again");
    }
  }
  AddParameterExtras(run, record);
  PushParameters(run, record);
  return Outcome::Complete();
}

void ReportParameters(const Run& run, StatusReport& report) {
  const ParameterRecord record = ReadParameterRecord(
      run.context.reader.Get(kube::ConfigMaps(), run.cluster.ns, ParametersName(run.cluster)));
  std::set<std::string> pending;
  bool everywhere = true;
  for (const auto& [name, pod] : run.pods) {
    if (!PodView(pod).is_database()) continue;
    const nodes::Settings settings = run.Beat(name).settings;
    pending.insert(settings.restart_required.begin(), settings.restart_required.end());
    everywhere &= settings.parameters_revision == record.accepted.revision;
  }
  if (run.cluster.At("/parameters").is_null() && run.cluster.At("/options").is_null() &&
      kube::At(run.object, {"status", "parameters"}).is_null()) {
    return;
  }
  report.status["parameters"] = {{"revision", record.accepted.revision},
                                 {"restartRequired", pending},
                                 {"trialWriter", record.trial ? record.trial->writer : ""}};
  const auto waiting = std::ranges::find_if(run.waiting, [](const Waiting& entry) {
    return std::string_view(entry.reason.name).starts_with("Parameter");
  });
  const auto wanted = WantedParameters(run);
  if (waiting != run.waiting.end()) {
    report.Condition("ParametersApplied", false, waiting->reason.name,
                     "waiting for " + waiting->what);
  } else if (!pending.empty()) {
    report.Condition("ParametersApplied", false, "RestartRequired",
                     "see status.parameters.restartRequired");
  } else if (!everywhere || !wanted.ok() || wanted->revision != record.accepted.revision) {
    report.Condition("ParametersApplied", false, "Applying", "not all pods have them yet");
  } else {
    report.Condition("ParametersApplied", true, "Applied", "all pods run with them");
  }
}

std::vector<Reference> ParameterReferences(const Json& cluster) {
  const std::string name = kube::TextAt(cluster, {"spec", "parameters", "groupRef", "name"});
  if (name.empty()) return {};
  return {{&ParameterGroups(), name}};
}

}  // namespace

Result<nodes::ParameterSet> ResolveParameters(const Context& context, const std::string& ns,
                                              const std::string& group,
                                              const std::vector<Json>& options) {
  std::map<std::string, std::string> values;
  if (!group.empty()) {
    const Json object = context.reader.Get(ParameterGroups(), ns, group);
    if (object.is_null()) return InvalidArgument("the ParameterGroup " + group + " does not exist");
    RETURN_IF_ERROR(AddParameters(kube::At(object, {"spec", "parameters"}), &values));
  }
  for (const Json& given : options) RETURN_IF_ERROR(AddParameters(given, &values));
  return MakeParameterSet(std::move(values));
}

const kube::Resource& ParameterGroups() {
  static const kube::Resource resource{api::kGroup, "v1alpha1", "parametergroups",
                                       "ParameterGroup"};
  return resource;
}

Feature ParametersFeature() {
  return {.name = "parameters",
          .prepare = PrepareParameters,
          .report = ReportParameters,
          .references = ParameterReferences,
          .watches = {{&ParameterGroups()}}};
}

}  // namespace borealis::reconcile
