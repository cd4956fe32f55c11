#include "operator/reconcile/operation/operation.h"

namespace borealis::reconcile {

Status Operation::Patch(Json status, bool guarded) {
  status["observedGeneration"] = spec.generation;
  if (kube::Covers(kube::At(object, {"status"}), status)) return Status::Ok();
  Json patch = {{"status", std::move(status)}};
  if (guarded) {
    patch["metadata"]["resourceVersion"] = kube::TextAt(object, {"metadata", "resourceVersion"});
  }
  auto written = context.api.Patch(kube::ClusterOperations(), spec.ns, spec.name, patch,
                                   {.subresource = "status"});
  if (written.ok()) object = *written;
  return written.status();
}

Next Operation::Wait(const char* phase, const std::string& message, int64_t again_ms) {
  return {Patch({{"phase", phase}, {"message", message}}), env::Duration(again_ms * 1000)};
}

Next Operation::End(bool succeeded, Json status, const std::string& message) {
  const char* phase = succeeded ? "Succeeded" : "Failed";
  status["phase"] = phase;
  status["message"] = message;
  status["finishedAt"] = kube::FormatTime(context.now());
  const Status written = Patch(std::move(status));
  if (written.ok()) {
    context.events.Record(object, succeeded ? "Normal" : "Warning", phase, message);
  }
  return {written};
}

std::map<std::string, Seen> Members(const Operation& o) {
  std::map<std::string, Seen> members;
  for (Json& pod : o.context.reader.OfCluster(kube::Pods(), o.spec.ns, o.spec.cluster)) {
    if (kube::Label(pod, specs::kRoleLabel) != "storage" || kube::BeingDeleted(pod)) continue;
    const std::string name = kube::Name(pod);
    const nodes::Beat beat = o.context.nodes.Get(o.spec.ns + "/" + o.spec.cluster, name);
    members[name] = {std::move(pod), beat};
  }
  return members;
}

}  // namespace borealis::reconcile
