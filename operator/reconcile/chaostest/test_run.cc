#include "operator/reconcile/chaostest/test_run.h"

#include <utility>

namespace borealis::reconcile {
namespace {

bool IsVerdict(const std::string& phase) {
  return phase == "Passed" || phase == "Failed" || phase == "Error";
}

Status WriteTestStatus(TestRun& run, const Json& patch) {
  auto written = run.context.api.Patch(kube::ChaosTests(), kube::Namespace(run.object),
                                       kube::Name(run.object), patch, {.subresource = "status"});
  if (written.ok()) run.object = *written;
  return written.status();
}

}  // namespace

bool HasEnded(const Json& test) {
  return IsVerdict(kube::TextAt(test, {"status", "phase"}));
}

Status TestRun::Patch(Json status) {
  status["observedGeneration"] = kube::IntAt(object, {"metadata", "generation"});
  Json merged = kube::At(object, {"status"});
  merged.merge_patch(status);
  if (merged == kube::At(object, {"status"})) return Status::Ok();
  return WriteTestStatus(*this, {{"status", std::move(status)}});
}

Status TestRun::RecordFaults(const Json& faults) {
  const std::string version = kube::TextAt(object, {"metadata", "resourceVersion"});
  return WriteTestStatus(
      *this, {{"metadata", {{"resourceVersion", version}}}, {"status", {{"faults", faults}}}});
}

Next TestRun::Say(const std::string& phase, const std::string& message, int64_t again_seconds) {
  Json status = {{"phase", phase}, {"message", message}};
  if (IsVerdict(phase)) status["finishedAt"] = kube::FormatTime(context.now());
  const Status written = Patch(std::move(status));
  if (IsVerdict(phase) && written.ok()) {
    context.events.Record(object, phase == "Passed" ? "Normal" : "Warning", phase, message);
  }
  return {written, std::chrono::seconds(again_seconds)};
}

}  // namespace borealis::reconcile
