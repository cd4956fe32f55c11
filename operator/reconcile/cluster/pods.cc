// Creates the pods that are missing, and says which of those that exist are outdated.
#include <algorithm>
#include <cstdlib>

#include "operator/reconcile/cluster/objects.h"

namespace borealis::reconcile {
namespace {

// Seconds, so that it also rises when an operator begins that knows of no pod before.
int64_t NextRank(Run& run) {
  int64_t& last = run.memory.writer_rank;
  for (const auto& [name, pod] : run.pods) {
    const std::string rank = kube::Annotation(pod, specs::kRankAnnotation);
    last = std::max<int64_t>(last, std::strtoll(rank.c_str(), nullptr, 10));
  }
  return last = std::max(last + 1, run.context.now());
}

bool CanFallBack(const Run& run) {
  const specs::Revision& good = run.identity.last_good;
  return !good.version.empty() && !(good == run.revision) &&
         good.legacy() == run.revision.legacy() &&
         specs::ReleaseOf(good.version) >= specs::ReleaseOf(run.identity.min_version);
}

Status TryCreatePod(Run& run, const std::string& name, const specs::Revision& revision) {
  ASSIGN_OR_RETURN(const Json pod, BuildPod(run, name, revision));
  return run.context.api.Create(kube::Pods(), pod).status();
}

// Returns whether the pod is of an operator that recorded no revision, and runs this one's release.
bool IsUnstamped(const Run& run, const Json& pod) {
  return kube::Annotation(pod, specs::kVersionAnnotation).empty() &&
         run.to_stop.count(kube::Name(pod)) == 0;
}

Status AdoptPod(Run& run, const std::string& name, Json& pod) {
  const specs::PodInputs inputs = InputsOf(run, name, run.revision);
  Json metadata = specs::PodMetadata(run.cluster, name, inputs);
  if (IsUnstamped(run, pod)) {
    // It counts as current, whatever this operator would render: it keeps running as it is.
    metadata["annotations"].update(
        specs::RevisionAnnotations(run.cluster, run.identity, PodView(pod).role(), inputs));
  }
  RETURN_IF_ERROR(SyncMetadata(run, kube::Pods(), pod, metadata));
  if (!kube::At(pod, {"metadata", "ownerReferences"}).empty()) return Status::Ok();
  // Left by `kubectl delete --cascade=orphan`, or restored from a backup.
  const Json owned = {{"uid", kube::Uid(pod)}, {"ownerReferences", metadata["ownerReferences"]}};
  return Made(run, "the adoption of the pod " + name,
              run.context.api.Patch(kube::Pods(), run.cluster.ns, name, {{"metadata", owned}}, {})
                  .status());
}

}  // namespace

std::vector<std::string> SqlPods(const api::Cluster& cluster) {
  std::vector<std::string> names;
  for (int n = 0; n < cluster.writers; ++n) names.push_back(specs::WriterName(cluster, n));
  for (int n = 0; n < cluster.readers; ++n) names.push_back(specs::ReaderName(cluster, n));
  return names;
}

specs::PodInputs InputsOf(const Run& run, const std::string& pod, specs::Revision revision) {
  const std::string role = specs::RoleOf(run.cluster, pod);
  revision.images.pull_policy = run.context.images.pull_policy;
  specs::PodInputs inputs{std::move(revision),
                          role == "storage" ? run.extras.member : run.extras.writer,
                          run.context.assigned_uids};
  if (role == "reader") inputs.extras.Add(run.extras.reader);
  const auto own = run.extras.by_pod.find(pod);
  if (own != run.extras.by_pod.end()) inputs.extras.Add(own->second);
  return inputs;
}

bool HasRevision(const Run& run, const Json& pod, const specs::Revision& revision,
                 const char* annotation) {
  const Json wanted = specs::RevisionAnnotations(run.cluster, run.identity, PodView(pod).role(),
                                                 InputsOf(run, kube::Name(pod), revision));
  return IsUnstamped(run, pod) || wanted[annotation] == kube::Annotation(pod, annotation);
}

const specs::Revision& RevisionFor(const Run& run, const std::string& pod) {
  if (!CanFallBack(run)) return run.revision;
  const bool member = specs::RoleOf(run.cluster, pod) == "storage";
  bool stuck = false;
  for (const auto& [name, other] : run.pods) {
    const PodView view(other);
    if (!view.is_database() || view.is_member() != member) continue;
    if (kube::BeingDeleted(other) || !HasRevision(run, other, run.revision)) continue;
    if (PodReady(other)) return run.revision;
    stuck |= name != pod && view.stuck();
  }
  return stuck ? run.identity.last_good : run.revision;
}

std::vector<std::string> OutdatedPods(const Run& run) {
  std::vector<std::string> names;
  for (const auto& [name, pod] : run.pods) {
    if (PodView(pod).is_database() && !HasRevision(run, pod, run.revision)) names.push_back(name);
  }
  return names;
}

Result<Json> BuildPod(Run& run, const std::string& name, const specs::Revision& revision) {
  const specs::PodInputs inputs = InputsOf(run, name, revision);
  try {
    for (const specs::Member& member : run.identity.members) {
      if (member.pod == name) return specs::MemberPod(run.cluster, run.identity, member, inputs);
    }
    return specs::WriterPod(run.cluster, run.identity, name, inputs, NextRank(run));
  } catch (const Json::exception& e) {  // the schema does not look into a template's spec
    return InvalidArgument(std::string("the podTemplate is not a PodSpec: ") + e.what());
  }
}

Status CreatePod(Run& run, const std::string& name) {
  Status made = TryCreatePod(run, name, RevisionFor(run, name));
  const bool refused =
      made.code() == Code::kInvalidArgument || made.code() == Code::kUnauthenticated;
  // A wrong template must not keep a lost pod from coming back. The planner reports the refusal.
  if (refused && CanFallBack(run)) made = TryCreatePod(run, name, run.identity.last_good);
  if (made.code() == Code::kAlreadyExists) {  // the cache is behind
    run.Again(env::Duration(1'000'000));
    return Status::Ok();
  }
  if (!made.ok()) {
    run.pod_refused = true;
    return Made(run, "the pod " + name, made);
  }
  run.changed = true;
  run.Event("Normal", "PodCreated", "pod " + name);
  return Status::Ok();
}

Outcome AdoptPods(Run& run) {
  if (!run.prepared) return Outcome::Complete();
  Status failed;
  for (auto& [name, pod] : run.pods) {
    if (!PodView(pod).is_database() || IsFormer(run, pod) || kube::BeingDeleted(pod)) continue;
    KeepFirst(&failed, AdoptPod(run, name, pod));
  }
  return RetryUnlessOk(failed);
}

Outcome EnsureMembers(Run& run) {
  Status failed;  // the other members do not wait for it
  std::set<uint64_t> startable, unrecorded;
  bool changed = false;
  for (specs::Member& member : run.identity.members) {
    if (member.retired) continue;
    const specs::Member recorded = member;
    const auto usable = EnsureDisk(run, member);
    KeepFirst(&failed, usable.status());
    changed |= member.disk_uid != recorded.disk_uid || member.volume != recorded.volume;
    if (member.disk_uid != recorded.disk_uid) unrecorded.insert(member.id);
    if (usable.ok() && *usable) startable.insert(member.id);
  }
  if (changed) {
    const Status written = WriteIdentity(run);
    KeepFirst(&failed, written);
    if (written.ok()) unrecorded.clear();
  }
  if (run.hold_members || !run.prepared) return RetryUnlessOk(failed);
  for (const specs::Member& member : run.identity.members) {
    if (run.pods.count(member.pod) > 0 || startable.count(member.id) == 0) continue;
    // No pod before its volume's uid is written down.
    if (unrecorded.count(member.id) == 0) KeepFirst(&failed, CreatePod(run, member.pod));
  }
  return RetryUnlessOk(failed);
}

Outcome EnsureWriters(Run& run) {
  if (run.hold_writers || !run.prepared) return Outcome::Complete();
  Status failed;
  for (const std::string& name : SqlPods(run.cluster)) {
    if (run.pods.count(name) == 0) KeepFirst(&failed, CreatePod(run, name));
  }
  return RetryUnlessOk(failed);
}

Outcome Hibernate(Run& run) {
  if (!run.cluster.hibernate) return Outcome::Complete();
  run.hold_members = run.hold_writers = true;
  for (const auto& [name, pod] : run.pods) {
    if (PodView(pod).is_database()) run.to_stop.insert(name);
  }
  return Outcome::Complete();
}

}  // namespace borealis::reconcile
