// logs: the logs of all pods of a cluster as one.
#include <algorithm>
#include <utility>

#include "operator/specs/specs.h"
#include "plugin/commands/commands.h"
#include "plugin/commands/common.h"
#include "plugin/commands/pod_logs.h"
#include "toolkit/clusters/overview.h"

namespace borealis::plugin {
namespace {

Result<LogOptions> LogOptionsFromFlags(const Invocation& invocation) {
  LogOptions options{.previous = invocation.Bool("previous")};
  if (options.previous && invocation.Bool("follow")) {
    return InvalidArgument("--previous does not go with --follow");
  }
  ASSIGN_OR_RETURN(const env::Duration since, invocation.Duration("since"));
  options.since_seconds = std::chrono::ceil<std::chrono::seconds>(since).count();
  if (invocation.Given("tail") || options.since_seconds == 0) {
    ASSIGN_OR_RETURN(options.tail, invocation.Number("tail", -1, INT32_MAX));
  }
  return options;
}

// Prints the lines of all pods in the order of their times. It fails only if no log can be read:
// in a cluster with trouble, some pods have none.
Status PrintMergedLogs(KubeClient& client, const std::vector<Json>& pods, const LogOptions& options,
                       const OnLogLine& print) {
  std::vector<std::pair<int64_t, LogLine>> lines;
  const OnLogLine collect = [&lines](LogLine line) {
    const int64_t time = UnixNanoseconds(line.time);
    lines.emplace_back(time, std::move(line));
  };
  std::vector<Status> failures;
  for (const Json& pod : pods) {
    const Status read = ReadPodLog(client, pod, options, pods.size() == 1 ? print : collect);
    if (!read.ok()) failures.push_back(read.WithContext(kube::Name(pod)));
  }
  if (failures.size() == pods.size()) return failures[0];
  std::ranges::stable_sort(lines, {}, &std::pair<int64_t, LogLine>::first);
  for (auto& [time, line] : lines) print(std::move(line));
  for (const Status& failure : failures) Note("warning: " + failure.message());
  return Status::Ok();
}

Status RunLogs(Invocation& invocation) {
  ASSIGN_OR_RETURN(const LogOptions options, LogOptionsFromFlags(invocation));
  ASSIGN_OR_RETURN(const FoundCluster cluster, FindCluster(invocation));
  std::string labels = ClusterSelector(invocation.Argument(0));
  if (invocation.Given("role")) {
    labels += std::string(",") + specs::kRoleLabel + "=" + invocation.Text("role");
  }
  const std::string fields =
      invocation.Given("pod") ? "metadata.name=" + invocation.Text("pod") : "";
  const bool json = invocation.Given("output"), times = invocation.Bool("timestamps");
  const OnLogLine print = [json, times](const LogLine& line) {
    if (json) {
      Print(ToJson({{"pod", line.pod}, {"time", line.time}, {"text", line.text}}) + "\n");
    } else {
      Print("[" + line.pod + "] " + (times ? line.time + " " : "") + Printable(line.text) + "\n");
    }
  };
  ASSIGN_OR_RETURN(const kube::ListResult pods,
                   cluster.client->List(kube::Pods(), invocation.ns(), labels, fields));
  if (pods.items.empty() && (!invocation.Bool("follow") || !fields.empty())) {
    return NotFound("no pod of the cluster " + invocation.Argument(0) + " matches");
  }
  if (!invocation.Bool("follow"))
    return PrintMergedLogs(*cluster.client, pods.items, options, print);
  kube::Stopper stopper;
  return FollowPodLogs(*cluster.client, invocation.ns(), labels, fields, options, print, stopper);
}

}  // namespace

Command LogsCommand() {
  return {
      "logs",
      "CLUSTER",
      "Print the logs of a cluster's pods, merged by time",
      {"logs shop --since=10m", "logs shop --role=writer -f",
       "logs shop --pod=shop-w-0 --previous"},
      {{"role", "ROLE", "Only the pods of this role, such as writer, reader, storage or backup"},
       {"pod", "POD", "Only this pod"},
       {"follow", "", "Keep printing, also for restarted and new pods", "", 'f'},
       {"tail", "N", "Lines of each pod; -1 is all, as is the default with --since", "100"},
       {"since", "DURATION", "Only lines of the last 10m, for example", "0"},
       {"previous", "", "The logs from before the last restart", "", 'p'},
       {"timestamps", "", "Show the container runtime's time of each line"},
       {"output", "FORMAT", "One object a line", "", 'o', {"json"}}},
      RunLogs};
}

}  // namespace borealis::plugin
