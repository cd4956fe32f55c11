// drill: runs a ChaosTest and shows its faults and throughput as they happen.
#include <algorithm>
#include <cstdio>
#include <mutex>
#include <utility>

#include "common/env/thread.h"
#include "operator/specs/chaos.h"
#include "plugin/commands/commands.h"
#include "plugin/commands/common.h"
#include "plugin/commands/pod_logs.h"
#include "toolkit/clusters/manifests.h"

namespace borealis::plugin {
namespace {

using kube::At;
using kube::TextAt;

// Prints the time line, whose times count from the start of the workload. The faults come from the
// test's status and the throughput from the workload's log, on different threads.
class TimeLine {
 public:
  // The operator records a fault with an error before it injects it, and clears that afterwards. So
  // an error counts only once another fault follows, or the test has ended.
  void ShowFaults(const Json& test) {
    const std::lock_guard lock(mu_);
    const int64_t started = kube::ParseTime(TextAt(test, {"status", "startedAt"}));
    const Json& faults = At(test, {"status", "faults"});
    for (; faults_shown_ < faults.size(); ++faults_shown_) {
      const Json& fault = faults[faults_shown_];
      const std::string error = TextAt(fault, {"error"});
      const bool running = TextAt(test, {"status", "phase"}) == "Running";
      if (!error.empty() && running && faults_shown_ + 1 == faults.size()) break;
      Show(kube::ParseTime(TextAt(fault, {"injectedAt"})) - started,
           "fault " + TextAt(fault, {"name"}) + ": " +
               (error.empty() ? TextAt(fault, {"target"}) : "not injected: " + error));
    }
  }

  // The workload logs its total every few seconds, as "  10 s  1234 acknowledged".
  void ShowThroughput(const std::string& line) {
    constexpr int64_t kBarWidth = 30;
    long long seconds = 0, total = 0;
    if (std::sscanf(line.c_str(), "%lld s %lld acknowledged", &seconds, &total) != 2) return;
    const std::lock_guard lock(mu_);
    if (seconds <= seconds_ || total < total_) return;
    const int64_t rate = (total - total_) / (seconds - seconds_);
    seconds_ = seconds;
    total_ = total;
    // Lines cannot be redrawn, so the first rate sets the scale, with room for twice as much.
    if (scale_ == 0) scale_ = 2 * rate;
    std::string bar(scale_ == 0 ? 0 : std::min(kBarWidth, rate * kBarWidth / scale_), '#');
    bar.resize(kBarWidth, ' ');
    Show(seconds, "|" + bar + "| " + std::to_string(rate) + " commits/s");
  }

 private:
  static void Show(int64_t seconds, const std::string& text) {
    char stamp[32];
    std::snprintf(stamp, sizeof stamp, "    %4llds  ", static_cast<long long>(seconds));
    Note(stamp + text);
  }

  std::mutex mu_;
  size_t faults_shown_ = 0;  // all guarded by mu_
  int64_t seconds_ = 0, total_ = 0, scale_ = 0;
};

void DescribeDrill(const Json& test) {
  const Json& result = At(test, {"status", "result"});
  if (!result.is_object()) return;
  std::vector<TableRow> rows = {
      {"Result:", TextAt(test, {"status", "phase"})},
      {"Acknowledged:", Cell(At(result, {"acknowledged"}))},
      {"Lost:", Cell(At(result, {"lost"}))},
      {"Applied twice:", Cell(At(result, {"duplicated"}))},
      {"Anomalies:", Cell(At(result, {"anomalies"}))},
      {"Longest write gap:", Cell(At(result, {"writeGapMaxMs"})) + " ms"}};
  for (const Json& fault : At(result, {"perFault"})) {
    rows.push_back(
        {"  after " + TextAt(fault, {"name"}) + ":", Cell(At(fault, {"writeGapMs"})) + " ms"});
  }
  for (const Json& finding : At(result, {"findings"})) rows.push_back({"Finding:", Cell(finding)});
  Print(FormatTable(rows));
}

Result<DrillOptions> DrillFromFlags(const Invocation& invocation) {
  ASSIGN_OR_RETURN(const int64_t clients, invocation.Number("clients", 1, 256));
  ASSIGN_OR_RETURN(const env::Duration duration, invocation.Duration("duration"));
  ASSIGN_OR_RETURN(const env::Duration gap, invocation.Duration("max-write-gap"));
  if (duration < std::chrono::seconds(5) || duration > std::chrono::hours(24)) {
    return InvalidArgument("--duration must be from 5s to 24h");
  }
  if (gap < std::chrono::milliseconds(1) || gap > std::chrono::hours(24)) {
    return InvalidArgument("--max-write-gap must be from 1ms to 24h");
  }
  return DrillOptions{.name = invocation.Given("name")
                                  ? invocation.Text("name")
                                  : GenerateName(invocation.Argument(0), "drill"),
                      .faults = invocation.Texts("fault"),
                      .workload = invocation.Text("workload"),
                      .clients = static_cast<int>(clients),
                      .duration_seconds = static_cast<int>(duration.count() / 1'000'000),
                      .write_gap_max_ms = static_cast<int>(gap.count() / 1000)};
}

Status RunDrill(Invocation& invocation) {
  ASSIGN_OR_RETURN(const DrillOptions options, DrillFromFlags(invocation));
  ASSIGN_OR_RETURN(const FoundCluster cluster, FindCluster(invocation));
  ASSIGN_OR_RETURN(Json manifest, DrillManifest(cluster.object, options));
  RETURN_IF_ERROR(
      Confirm(invocation, cluster,
              "runs a workload for " + std::to_string(options.duration_seconds) + " s" +
                  (options.faults.empty() ? "" : " and injects " + Joined(options.faults, ", "))));

  TimeLine time_line;
  kube::Stopper stopper;
  env::Thread log_reader;
  const auto read_log = [&] {
    const Status read = FollowPodLogs(
        *cluster.client, invocation.ns(), std::string(specs::kChaosTestLabel) + "=" + options.name,
        "", {}, [&](const LogLine& line) { time_line.ShowThroughput(line.text); }, stopper);
    if (!read.ok()) Note("warning: the throughput cannot be shown: " + read.message());
  };
  const auto judge = [&](const Json& test) {
    if (!log_reader.joinable()) log_reader = env::Thread("drill-log", read_log);
    time_line.ShowFaults(test);
    return PhaseProgress(test, "Passed");
  };
  const auto stop_reading = [&] {
    stopper.Stop();
    if (log_reader.joinable()) log_reader.Join();
  };
  Status outcome = CreateAndWait(invocation, kube::ChaosTests(), std::move(manifest), judge,
                                 [&](const Json& test) {
                                   stop_reading();
                                   DescribeDrill(test);
                                 });
  stop_reading();
  return outcome;
}

}  // namespace

Command DrillCommand() {
  std::vector<std::string> faults;
  for (const FaultPreset& preset : FaultPresets()) faults.push_back(preset.name);
  return {"drill",
          "CLUSTER",
          "Inject faults under a checked workload, with a live time line",
          {"drill shop", "drill shop --fault=kill-writer@10s,partition-zone@30s --duration=1m"},
          WithChangeFlags(
              {{"fault", "FAULT", "Faults, each with an optional @TIME: " + Joined(faults, ", "),
                "kill-leader"},
               {"workload", "TYPE", "A ChaosTest's workload type", "Bank"},
               {"clients", "N", "Concurrent clients", "16"},
               {"duration", "DURATION", "How long the workload runs", "30s"},
               {"max-write-gap", "DURATION", "The longest pause of writes that passes", "5s"},
               {"name", "NAME", "The ChaosTest's name"},
               YesFlag()}),
          RunDrill};
}

}  // namespace borealis::plugin
