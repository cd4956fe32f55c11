// A ChaosTest with a schedule runs no workload itself. Like a CronJob, it makes a copy of itself
// for each scheduled time, and its status follows those runs.
#include <algorithm>

#include "operator/cron/cron.h"
#include "operator/reconcile/chaostest/test_run.h"
#include "operator/specs/chaos.h"

namespace borealis::reconcile {
namespace {

// Returns the schedule's runs, the newest first. Their names end in their times.
std::vector<Json> RunsOf(const TestRun& schedule) {
  std::vector<Json> runs = schedule.context.reader.List(kube::ChaosTests(), schedule.test.ns);
  std::erase_if(runs, [&schedule](const Json& run) {
    const Json& owners = kube::At(run, {"metadata", "ownerReferences"});
    return owners.empty() || kube::TextAt(owners[0], {"uid"}) != schedule.test.uid;
  });
  std::sort(runs.begin(), runs.end(),
            [](const Json& a, const Json& b) { return kube::Name(a) > kube::Name(b); });
  return runs;
}

// The name follows from the time, so a run is not made twice, even by two operators.
Status StartRun(TestRun& schedule, int64_t time, std::vector<Json>* runs) {
  const api::ChaosTest& test = schedule.test;
  const Json wanted =
      specs::ChaosRun(schedule.object, test.name + "-" + std::to_string(time / 60), test.cluster,
                      specs::OwnerReferences("ChaosTest", test.name, test.uid));
  const Result<Json> made = schedule.context.api.Create(kube::ChaosTests(), wanted);
  if (made.ok()) runs->insert(runs->begin(), *made);
  return made.code() == Code::kAlreadyExists ? Status::Ok() : made.status();
}

// Deletes the finished runs beyond spec.historyLimit, and with them their Jobs.
Status PruneRuns(TestRun& schedule, std::vector<Json>* runs) {
  while (static_cast<size_t>(std::count_if(runs->begin(), runs->end(), HasEnded)) >
             schedule.test.history_limit &&
         HasEnded(runs->back())) {
    Status status = schedule.context.api.Delete(
        kube::ChaosTests(), schedule.test.ns, kube::Name(runs->back()), {kube::Uid(runs->back())});
    if (!status.ok() && status.code() != Code::kNotFound) return status;
    runs->pop_back();
  }
  return Status::Ok();
}

Json HistoryEntry(const Json& run) {
  Json entry = {{"name", kube::Name(run)}, {"phase", "Pending"}};
  for (const char* key : {"phase", "message", "startedAt", "finishedAt"}) {
    if (const Json& value = kube::At(run, {"status", key}); !value.is_null()) entry[key] = value;
  }
  return entry;
}

// The phase and the figures are those of the newest run that has ended, so that they can be
// alerted on.
void DescribeRuns(const std::vector<Json>& runs, Json* status) {
  Json& out = *status;
  out["history"] = Json::array();
  for (const Json& run : runs) out["history"].push_back(HistoryEntry(run));
  const auto ended = std::find_if(runs.begin(), runs.end(), HasEnded);
  if (ended == runs.end()) {
    out["phase"] = runs.empty() ? "Pending" : "Running";
    out["message"] = "no run has ended yet";
    out["result"] = nullptr;
    return;
  }
  out["phase"] = kube::TextAt(*ended, {"status", "phase"});
  out["message"] = kube::Name(*ended) + ": " + kube::TextAt(*ended, {"status", "message"});
  out["result"] = kube::At(*ended, {"status", "result"});
  if (out["result"].is_object()) out["result"].erase("errors");  // A merge would keep old keys.
}

}  // namespace

Next FollowSchedule(TestRun& run) {
  const Result<cron::Schedule> schedule = cron::Schedule::Parse(run.test.schedule);
  if (!schedule.ok()) {
    return {run.Patch({{"phase", "Error"},
                       {"message", "spec.schedule: " + schedule.status().message()},
                       {"nextScheduleTime", nullptr}})};
  }
  const int64_t now = run.context.now();
  const int64_t last =
      std::max(kube::ParseTime(kube::TextAt(run.object, {"metadata", "creationTimestamp"})),
               kube::ParseTime(kube::TextAt(run.object, {"status", "lastScheduleTime"})));
  std::vector<Json> runs = RunsOf(run);
  Json status = Json::object();
  // A drill must not start long after its time, when nobody expects it: such a time is skipped.
  constexpr int64_t kLateSecondsMax = 300;
  const auto due = schedule->LatestDue(std::max(last, now - kLateSecondsMax), now);
  if (due && !run.test.suspend && std::all_of(runs.begin(), runs.end(), HasEnded)) {
    if (Status started = StartRun(run, *due, &runs); !started.ok()) return {started};
    status["lastScheduleTime"] = kube::FormatTime(*due);
  }
  if (Status pruned = PruneRuns(run, &runs); !pruned.ok()) return {pruned};
  DescribeRuns(runs, &status);
  const int64_t next = schedule->NextAfter(now);
  status["nextScheduleTime"] = run.test.suspend ? Json() : Json(kube::FormatTime(next));
  return {run.Patch(std::move(status)), std::chrono::seconds(std::min<int64_t>(next - now, 3600))};
}

}  // namespace borealis::reconcile
