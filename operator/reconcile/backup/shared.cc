#include "operator/reconcile/backup/shared.h"

#include <algorithm>

#include "operator/reconcile/cluster/objects.h"
#include "operator/specs/backup.h"

namespace borealis::reconcile {

const kube::Resource& Backups() {
  static const kube::Resource resource{api::kGroup, "v1alpha1", "backups", "Backup"};
  return resource;
}

const kube::Resource& ScheduledBackups() {
  static const kube::Resource resource{api::kGroup, "v1alpha1", "scheduledbackups",
                                       "ScheduledBackup"};
  return resource;
}

Result<Json> CallBackupPod(const Context& context, const std::string& ns,
                           const std::string& cluster, const std::string& method,
                           const Json& request) {
  const std::string name = specs::BackupPodName(cluster);
  const Json pod = context.reader.Get(kube::Pods(), ns, name);
  const PodView view(pod);
  if (pod.is_null() || kube::BeingDeleted(pod) || !PodReady(pod) || AdminAddress(pod).empty()) {
    const std::string why = view.unschedulable() + view.start_failure() + view.last_words();
    return Unavailable("the pod " + name + " is not ready" + (why.empty() ? "" : ": " + why));
  }
  bool tls = false;
  for (const Json& word : kube::At(view.container_spec(), {"command"})) {
    tls |= word.get<std::string>().starts_with("--tls-dir");
  }
  ASSIGN_OR_RETURN(const std::string text,
                   context.nodes.CallBackup(tls ? ns + "/" + cluster : "", AdminAddress(pod),
                                            method, request.dump()));
  Json reply = Json::parse(text, nullptr, /*allow_exceptions=*/false);
  if (!reply.is_object()) return Unavailable("the pod " + name + " did not answer with JSON");
  return reply;
}

specs::PodInputs BackupPodInputs(const Run& run) {
  specs::PodInputs inputs{run.revision, {}, run.context.assigned_uids};
  inputs.revision.images.pull_policy = run.context.images.pull_policy;
  return inputs;
}

Result<Json> EnsureBackupPod(Run& run, const Result<Json>& wanted) {
  if (!wanted.ok()) {
    RETURN_IF_ERROR(Made(run, "a pod of borealis-backup", wanted.status()));
    return Json();
  }
  const std::string name = kube::Name(*wanted);
  Json pod = run.context.reader.Get(kube::Pods(), run.cluster.ns, name);
  if (pod.is_null()) {
    const Status made = run.context.api.Create(kube::Pods(), *wanted).status();
    run.changed |= made.ok();
    if (made.code() != Code::kAlreadyExists) RETURN_IF_ERROR(Made(run, "the pod " + name, made));
    return Json();
  }
  if (kube::BeingDeleted(pod)) {
    if (IsOverdue(run, pod)) RETURN_IF_ERROR(run.DeletePod(pod, 0));
    return Json();
  }
  const bool current = kube::Annotation(pod, specs::kHashAnnotation) ==
                           kube::Annotation(*wanted, specs::kHashAnnotation) &&
                       !IsFormer(run, pod);
  if (current && kube::TextAt(pod, {"status", "phase"}) != "Failed") return pod;
  RETURN_IF_ERROR(run.DeletePod(pod));
  return Json();
}

Json NewestRestoreTest(const std::vector<Json>& backups) {
  Json newest;
  for (const Json& backup : backups) {
    const Json& tested = ConditionOf(backup, kRestoreTested);
    if (kube::TextAt(tested, {"lastTransitionTime"}) >
        kube::TextAt(newest, {"lastTransitionTime"})) {
      newest = tested;
    }
  }
  return newest;
}

bool BackupHasEnded(const Json& backup) {
  const std::string phase = kube::TextAt(backup, {"status", "phase"});
  return phase == "Completed" || phase == "Failed";
}

Status PatchStatusOf(const Context& context, const kube::Resource& resource, const Json& object,
                     const Json& status) {
  if (kube::Covers(kube::At(object, {"status"}), status)) return Status::Ok();
  // With the resourceVersion, so that what was decided from a stale cache is not written.
  const Json version = {{"resourceVersion", kube::At(object, {"metadata", "resourceVersion"})}};
  return context.api
      .Patch(resource, kube::Namespace(object), kube::Name(object),
             {{"metadata", version}, {"status", status}}, {.subresource = "status"})
      .status();
}

Json NewCondition(const Context& context, const std::string& type, bool value,
                  const std::string& reason, const std::string& message) {
  return {{"type", type},
          {"status", value ? "True" : "False"},
          {"reason", reason},
          {"message", message},
          {"lastTransitionTime", kube::FormatTime(context.now())}};
}

}  // namespace borealis::reconcile
