// The status: what is, computed anew each time and written only when it differs.
#include <algorithm>

#include "operator/reconcile/cluster/run.h"

namespace borealis::reconcile {
namespace {

// Returns the conditions with their times: one that has not turned keeps its own.
Json Stamped(const Run& run, Json conditions) {
  for (Json& condition : conditions) {
    const Json& old = ConditionOf(run.object, condition["type"]);
    const bool same = kube::At(old, {"status"}) == condition["status"];
    condition["observedGeneration"] = kube::IntAt(run.object, {"metadata", "generation"});
    condition["lastTransitionTime"] =
        same ? kube::TextAt(old, {"lastTransitionTime"}) : kube::FormatTime(run.context.now());
  }
  return conditions;
}

// Returns the first entry of run.waiting that is at least that severe, or null.
const Waiting* FirstWaiting(const Run& run, Severity least) {
  const auto found = std::find_if(run.waiting.begin(), run.waiting.end(),
                                  [least](const Waiting& w) { return w.reason.severity >= least; });
  return found == run.waiting.end() ? nullptr : &*found;
}

Json WaitingJson(const Run& run, int64_t now) {
  constexpr const char* kSeverityNames[] = {"Notice", "Progress", "Blocked"};
  Json list = Json::array();
  for (const Waiting& waiting : run.waiting) {
    std::string since = kube::FormatTime(now);
    for (const Json& old : kube::At(run.object, {"status", "waitingFor"})) {
      if (kube::TextAt(old, {"what"}) == waiting.what) since = kube::TextAt(old, {"since"});
    }
    list.push_back({{"reason", waiting.reason.name},
                    {"severity", kSeverityNames[static_cast<int>(waiting.reason.severity)]},
                    {"what", waiting.what},
                    {"since", since},
                    {"resolve", waiting.resolve}});
  }
  return list;
}

struct Figures {
  Json members = Json::array(), by_zone = Json::object(), instances = Json::array();
  std::string leader;
  int storage_ready = 0, writers_ready = 0, writers_updated = 0, writer_pods = 0, serving = 0;
  int readers_ready = 0, pods = 0;
};

void CountMembers(const Run& run, Figures* f) {
  uint64_t leader_term = 0;
  for (const specs::Member& member : run.identity.members) {
    if (member.retired) continue;
    const auto pod = run.pods.find(member.pod);
    const nodes::Beat beat = run.Beat(member.pod);
    const bool ready = MemberIsReady(run, member.pod);
    const bool counts = ready && specs::HoldsPlace(member);
    f->storage_ready += counts;
    f->by_zone[member.zone] = f->by_zone.value(member.zone, 0) + (counts ? 1 : 0);
    if (ready && beat.member_role == "leader" && beat.term >= leader_term) {
      leader_term = beat.term;
      f->leader = member.pod;
    }
    f->members.push_back(
        {{"name", member.pod},
         {"id", member.id},
         {"role", !ready ? "unknown" : beat.member_role},
         {"zone", member.zone},
         {"node", pod == run.pods.end() ? "" : kube::TextAt(pod->second, {"spec", "nodeName"})},
         {"ready", ready},
         {"term", beat.term}});
    if (beat.answered ? beat.log_only : member.log_only) f->members.back()["logOnly"] = true;
    // A new member is not ready while it copies the data, but there.
    const bool copies =
        !specs::HoldsPlace(member) && beat.answered && beat.silence <= nodes::kSuspectAfter;
    if (!ready && !copies && !run.hold_members)
      f->members.back()["goneSince"] = GoneSince(run, member);
    const specs::Member* old = specs::FindMember(run.identity, member.replaces);
    if (old != nullptr) f->members.back()["replaces"] = old->pod;
  }
}

void CountWriters(const Run& run, Figures* f) {
  for (int n = 0; n < run.cluster.writers; ++n) {
    const std::string name = specs::WriterName(run.cluster, n);
    f->instances.push_back(name + "." + run.cluster.ns + ".svc:" + std::to_string(specs::kSqlPort));
    f->writers_ready += WriterIsServing(run, name);
    const auto pod = run.pods.find(name);
    if (pod == run.pods.end() || kube::BeingDeleted(pod->second)) continue;
    f->writers_updated += run.prepared && HasRevision(run, pod->second, run.revision);
  }
  if (!run.prepared) {
    f->writers_updated =
        static_cast<int>(kube::IntAt(run.object, {"status", "writers", "updated"}));
  }
  for (int n = 0; n < run.cluster.readers; ++n) {
    f->readers_ready += WriterIsServing(run, specs::ReaderName(run.cluster, n));
  }
  for (const auto& [name, pod] : run.pods) {
    f->pods += PodView(pod).is_database();
    f->writer_pods += kube::Label(pod, specs::kRoleLabel) == "writer";
    f->serving += WriterIsServing(run, name) && kube::Label(pod, specs::kRoleLabel) == "writer";
  }
}

std::string VolumesLeft(const Run& run) {
  std::string names;
  for (const auto& [name, disk] : run.disks) {
    if (!kube::Label(disk, specs::kLeftLabel).empty()) names += (names.empty() ? "" : ", ") + name;
  }
  return names;
}

std::string Of(int ready, int desired) {
  return std::to_string(ready) + "/" + std::to_string(desired);
}

std::string Summary(const Run& run, const Outcome& outcome, const Figures& f, bool ready) {
  if (const Waiting* first = FirstWaiting(run, Severity::kProgress)) {
    return "waiting for " + first->what;
  }
  if (outcome.kind == Outcome::Kind::kRetry) return "trying again: " + outcome.status.message();
  if (ready) return "ready";
  if (run.cluster.hibernate) return f.pods == 0 ? "hibernated" : "stopping all pods, to hibernate";
  const size_t outdated = run.prepared ? OutdatedPods(run).size() : 0;
  if (outdated > 0 && outcome.kind == Outcome::Kind::kWait) {
    return "rolling out: " + std::to_string(outdated) + " pods to go";
  }
  if (f.storage_ready < run.cluster.members) {
    return "storage: " + Of(f.storage_ready, run.cluster.members) + " members ready";
  }
  if (f.writer_pods > run.cluster.writers) {
    return "draining " + std::to_string(f.writer_pods - run.cluster.writers) + " writers";
  }
  if (f.writers_ready < run.cluster.writers) {
    return "writers: " + Of(f.writers_ready, run.cluster.writers) + " ready";
  }
  if (f.readers_ready < run.cluster.readers) {
    return "readers: " + Of(f.readers_ready, run.cluster.readers) + " ready";
  }
  return "rolling out";
}

// The conditions that tools read: kubectl wait, kstatus (Reconciling, Stalled), Argo CD.
void ReportHealth(const Run& run, const Outcome& outcome, const Figures& f, StatusReport& report) {
  const api::Cluster& cluster = run.cluster;
  const bool complete = outcome.kind == Outcome::Kind::kComplete;
  const bool quorum = !run.identity.members.empty() && QuorumMargin(run) >= 0;
  const bool all_up = !run.identity.members.empty() && f.storage_ready == cluster.members &&
                      f.writers_ready == cluster.writers && f.writer_pods == cluster.writers &&
                      f.readers_ready == cluster.readers;
  const bool waits = FirstWaiting(run, Severity::kProgress) != nullptr;
  const Waiting* blocked = FirstWaiting(run, Severity::kBlocked);
  const bool ready = complete && all_up && !f.leader.empty() && !waits && !cluster.hibernate;
  const bool asleep = cluster.hibernate && f.pods == 0;
  const std::string summary = Summary(run, outcome, f, ready);
  const std::string members = Of(f.storage_ready, cluster.members) + " members";
  report.status["summary"] = summary;
  report.Condition("Ready", ready,
                   ready    ? "AllReady"
                   : asleep ? "Hibernated"
                            : "NotReady",
                   summary);
  report.Condition("Available", quorum && f.serving > 0,
                   quorum && f.serving > 0 ? "WritersServe" : "NoService",
                   std::to_string(f.serving) + " writers serve");
  report.Condition("QuorumHealthy", quorum, quorum ? "Quorum" : "NoQuorum", members + " ready");
  report.Condition("Reconciled", complete, complete ? "Done" : "NotDone",
                   outcome.status.ok() ? summary : outcome.status.message());
  const bool works = !ready && !asleep && blocked == nullptr && !cluster.paused;
  for (const char* type : {"Progressing", "Reconciling"}) {
    report.Condition(type, works, works ? "Working" : "Done", summary);
  }
  report.Condition("Stalled", blocked != nullptr, blocked != nullptr ? blocked->reason.name : "No",
                   blocked != nullptr ? "waiting for " + blocked->what : summary);
  report.Condition("Degraded", !all_up && !asleep, all_up ? "AllUp" : "NotAllUp",
                   members + ", " + Of(f.writers_ready, cluster.writers) + " writers");
  if (cluster.hibernate)
    report.Condition("Hibernated", asleep, asleep ? "NoPods" : "Stopping", summary);
}

void ReportNotes(const Run& run, StatusReport& report) {
  if (const std::string left = VolumesLeft(run); !left.empty()) {
    report.Condition("VolumesLeft", true, "Forbidden",
                     "of members that are no more, to be deleted by hand: " + left);
  }
  report.Condition("Encrypted", false, "TlsDisabled",
                   "tls.mode is Disabled: connections are not encrypted");
  if (run.identity.members.empty()) return;
  const bool zoned = !run.identity.zone_key.empty();
  const bool redundant = zoned && specs::ZonesOf(run.identity).size() >= 3;
  report.Condition("ZoneRedundant", redundant,
                   redundant ? "ThreeZones"
                   : zoned   ? "OneZone"
                             : "NoZones",
                   redundant
                       ? "the members are spread over three zones"
                       : "the cluster is not zone-redundant: losing one node or zone may stop it");
  if (run.prepared) {
    const size_t outdated = OutdatedPods(run).size();
    report.Condition("RestartRequired", outdated > 0, outdated > 0 ? "PodsOutdated" : "PodsCurrent",
                     std::to_string(outdated) + " pods run with an earlier configuration");
  }
  if (run.identity.app_database) report.status["appSecret"] = specs::AppSecretName(run.cluster);
}

// Returns the request of the smallest volume of a full member, or null.
Json SmallestVolume(const Run& run) {
  const Json* smallest = nullptr;
  for (const specs::Member& member : run.identity.members) {
    const auto disk = run.disks.find(specs::DiskName(member));
    if (disk == run.disks.end() || member.retired || member.log_only) continue;
    if (smallest == nullptr || RequestedBytes(disk->second) < RequestedBytes(*smallest)) {
      smallest = &disk->second;
    }
  }
  return smallest == nullptr ? Json()
                             : kube::At(*smallest, {"spec", "resources", "requests", "storage"});
}

Json Finished(const Run& run, StatusReport report) {
  report.status["observedGeneration"] = kube::IntAt(run.object, {"metadata", "generation"});
  report.status["conditions"] = Stamped(run, std::move(report.conditions));
  report.status["waitingFor"] = WaitingJson(run, run.context.now());
  return std::move(report.status);
}

Json ComputeStatus(const Run& run, const Outcome& outcome) {
  Figures f;
  CountMembers(run, &f);
  CountWriters(run, &f);
  const int desired = run.cluster.writers, members = run.cluster.members;
  StatusReport report;
  report.status = {{"leader", f.leader},
                   {"deletionPolicy", run.data_policy},
                   {"selector", std::string(specs::kClusterLabel) + "=" + run.cluster.name + "," +
                                    specs::kRoleLabel + "=writer"},
                   {"writers",
                    {{"desired", desired},
                     {"ready", f.writers_ready},
                     {"updated", f.writers_updated},
                     {"summary", Of(f.writers_ready, desired)}}},
                   {"storage",
                    {{"desired", members},
                     {"ready", f.storage_ready},
                     {"writeQuorumMargin", QuorumMargin(run)},
                     {"size", SmallestVolume(run)},
                     {"summary", Of(f.storage_ready, members)},
                     {"byZone", f.by_zone}}},
                   {"members", f.members},
                   {"endpoints",
                    {{"cluster", run.cluster.name + "." + run.cluster.ns +
                                     ".svc:" + std::to_string(specs::kSqlPort)},
                     {"instances", f.instances}}}};
  ReportHealth(run, outcome, f, report);
  ReportNotes(run, report);
  ReportRevision(run, report);
  for (const Feature& feature : Features()) {
    if (feature.report != nullptr) feature.report(run, report);
  }
  return Finished(run, std::move(report));
}

// For a resource that cannot be read: nothing is known but that.
Json InvalidStatus(const Run& run) {
  StatusReport report;
  for (const std::string type : {"Ready", "Reconciled", "Stalled"}) {
    report.Condition(type, type == "Stalled", "Invalid", run.invalid.message());
  }
  report.status["summary"] = "invalid: " + run.invalid.message();
  return Finished(run, std::move(report));
}

// Also what a member lacks now is a difference: the one that is back has no goneSince any more.
bool IsWritten(const Json& old, const Json& status) {
  return kube::Covers(old, status) && (!status.contains("members") ||
                                       kube::Covers(status["members"], kube::At(old, {"members"})));
}

}  // namespace

void StatusReport::Condition(const std::string& type, bool value, const std::string& reason,
                             const std::string& message) {
  const auto same = std::find_if(conditions.begin(), conditions.end(),
                                 [&type](const Json& c) { return c["type"] == type; });
  (same != conditions.end() ? *same : conditions.emplace_back()) = {
      {"type", type},
      {"status", value ? "True" : "False"},
      {"reason", reason},
      {"message", message}};
}

Status WriteStatus(Run& run, const Outcome& outcome) {
  if (run.invalid.ok() && !HasAsked(run)) {
    run.Again(env::Duration(500'000));
    return Status::Ok();
  }
  std::stable_partition(run.waiting.begin(), run.waiting.end(),
                        [](const Waiting& w) { return w.reason.severity != Severity::kNotice; });
  Json status = run.invalid.ok() ? ComputeStatus(run, outcome) : InvalidStatus(run);
  // Readers tell by checkedAt whether an operator still vouches for the rest.
  constexpr int64_t kCheckedSeconds = 60;
  const int64_t age =
      run.context.now() - kube::ParseTime(kube::TextAt(run.object, {"status", "checkedAt"}));
  const bool is_recent = age >= 0 && age < kCheckedSeconds;
  if (is_recent && IsWritten(kube::At(run.object, {"status"}), status)) return Status::Ok();
  status["checkedAt"] = kube::FormatTime(run.context.now());
  const bool was_ready = kube::TextAt(ConditionOf(run.object, "Ready"), {"status"}) == "True";
  const bool is_ready = status["conditions"][0]["status"] == "True";
  const auto written =
      run.context.api.Patch(kube::MultiMasterClusters(), run.cluster.ns, run.cluster.name,
                            {{"status", status}}, {.subresource = "status"});
  if (written.ok() && is_ready != was_ready) {
    run.Event(
        is_ready ? "Normal" : "Warning", is_ready ? "Ready" : "NotReady",
        is_ready ? "all members and writers are ready" : status["summary"].get<std::string>());
  }
  return written.status();
}

}  // namespace borealis::reconcile
