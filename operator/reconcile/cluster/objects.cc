#include "operator/reconcile/cluster/objects.h"

#include "operator/specs/overlay.h"

namespace borealis::reconcile {

bool IsOurs(const Run& run, const Json& object) {
  return kube::Label(object, specs::kClusterLabel) == run.cluster.name;
}

bool IsFormer(const Run& run, const Json& object) {
  for (const Json& owner : kube::At(object, {"metadata", "ownerReferences"})) {
    if (kube::TextAt(owner, {"kind"}) != "MultiMasterCluster") continue;
    if (kube::TextAt(owner, {"uid"}) != run.cluster.uid) return true;
  }
  return false;
}

Status Made(Run& run, const std::string& what, const Status& status) {
  if (status.code() != Code::kUnauthenticated && status.code() != Code::kInvalidArgument) {
    return status;
  }
  run.WaitFor(kObjectRefused, what + ", which Kubernetes refuses: " + status.message(),
              "change what it names: a quota, a policy of the namespace, or the resource");
  return Status::Ok();
}

void KeepFirst(Status* first, const Status& next) {
  if (first->ok()) *first = next;
}

Status EnsureObject(Run& run, const kube::Resource& resource, const Json& wanted) {
  kube::Api& api = run.context.api;
  const std::string name = kube::Name(wanted), what = "the " + resource.kind + " " + name;
  Json actual = run.context.reader.Get(resource, run.cluster.ns, name);
  if (actual.is_null()) {
    const Status made = api.Create(resource, wanted).status();
    run.changed |= made.ok();
    if (made.code() != Code::kAlreadyExists) return Made(run, what, made);
    // Either the cache is behind, or it is somebody else's.
    ASSIGN_OR_RETURN(actual, api.Get(resource, run.cluster.ns, name));
  }
  if (!IsOurs(run, actual)) {
    run.WaitFor(kForeignObject, "the name of " + what + ": another owns it",
                "delete or rename that object");
    return Status::Ok();
  }
  const Json patch = specs::MergePatchFor(actual, wanted);
  if (kube::BeingDeleted(actual) || kube::Covers(actual, patch)) return Status::Ok();
  const Status patched = api.Patch(resource, run.cluster.ns, name, patch, {}).status();
  run.changed |= patched.ok();
  return Made(run, what, patched);
}

Status RemoveObject(Run& run, const kube::Resource& resource, const Json& object) {
  const Status status =
      run.context.api.Delete(resource, run.cluster.ns, kube::Name(object), {kube::Uid(object)});
  return status.code() == Code::kNotFound ? Status::Ok() : status;
}

Status SyncMetadata(Run& run, const kube::Resource& resource, Json& actual, const Json& metadata) {
  Json wanted = Json::object();
  for (const char* part : {"labels", "annotations"}) {
    if (!kube::At(metadata, {part}).empty()) wanted["metadata"][part] = metadata[part];
  }
  Json patch = specs::MergePatchFor(actual, wanted);
  if (kube::BeingDeleted(actual) || kube::Covers(actual, patch)) return Status::Ok();
  patch["metadata"]["uid"] = kube::Uid(actual);  // not its successor
  auto patched = run.context.api.Patch(resource, run.cluster.ns, kube::Name(actual), patch, {});
  if (patched.ok()) actual = std::move(*patched);
  if (patched.code() == Code::kNotFound) return Status::Ok();
  return Made(run, "the metadata of the " + resource.kind + " " + kube::Name(actual),
              patched.status());
}

}  // namespace borealis::reconcile
