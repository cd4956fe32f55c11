// status: one cluster in detail, or a line for each.
#include <utility>

#include "plugin/commands/commands.h"
#include "plugin/commands/common.h"
#include "toolkit/clusters/overview.h"

namespace borealis::plugin {
namespace {

using kube::At;
using kube::TextAt;

std::string StorageLine(const Json& overview) {
  const Json& storage = At(overview, {"storage"});
  if (!storage.contains("writeQuorumMargin")) return "-";
  const int64_t margin = kube::IntAt(storage, {"writeQuorumMargin"});
  return TextAt(storage, {"summary"}) + " members ready, " +
         (margin < 0 ? "no quorum" : "quorum margin " + std::to_string(margin));
}

std::string StatusHead(const Json& overview) {
  std::vector<TableRow> rows = {
      {"Cluster:", TextAt(overview, {"namespace"}) + "/" + TextAt(overview, {"name"})},
      {"Status:", TextAt(overview, {"summary"}).empty() ? "waiting for the operator"
                                                        : TextAt(overview, {"summary"})},
      {"Version:", Cell(At(overview, {"version"}))},
      {"Endpoint:", Cell(At(overview, {"endpoints", "cluster"}))},
      {"Writers:", Cell(At(overview, {"writers", "summary"}))}};
  if (const Json& readers = At(overview, {"readers"}); kube::IntAt(readers, {"desired"}) > 0) {
    rows.push_back({"Readers:", Cell(At(readers, {"ready"})) + "/" + Cell(readers["desired"])});
  }
  rows.push_back({"Storage:", StorageLine(overview)});
  rows.push_back({"Leader:", Cell(At(overview, {"leader"}))});
  if (const Json& ranges = At(overview, {"backup", "restorable"}); !ranges.empty()) {
    rows.push_back(
        {"Restorable:", TextAt(ranges.back(), {"from"}) + " to " + TextAt(ranges.back(), {"to"})});
  }
  return FormatTable(rows);
}

// Returns a table with the given fields of each item, or nothing without items.
std::string Section(const Json& items, const TableRow& headings,
                    const std::vector<const char*>& keys) {
  if (items.empty()) return "";
  std::vector<TableRow> rows = {headings};
  for (const Json& item : items) {
    TableRow& row = rows.emplace_back();
    for (const char* key : keys) row.push_back(Cell(At(item, {key})));
  }
  return "\n" + FormatTable(rows);
}

// A remedy is a sentence or more, so it gets a line of its own.
std::string WaitingSection(const Json& waiting_for) {
  std::string text;
  for (const Json& waiting : waiting_for) {
    text += "\nWaiting for " + Printable(TextAt(waiting, {"what"})) + " (" +
            Printable(Cell(At(waiting, {"severity"})) + ", since " + TextAt(waiting, {"since"})) +
            ")\n";
    const std::string remedy = TextAt(waiting, {"resolve"});
    if (!remedy.empty()) text += "  " + Printable(remedy) + "\n";
  }
  return text;
}

Result<std::string> RenderCluster(Invocation& invocation) {
  ASSIGN_OR_RETURN(const FoundCluster cluster, FindCluster(invocation));
  const Result<kube::ListResult> pods =
      cluster.client->List(kube::Pods(), invocation.ns(), ClusterSelector(invocation.Argument(0)));
  RETURN_IF_ERROR(pods.status());
  const Json overview =
      Overview(cluster.object, pods->items, FetchLags(*cluster.client, cluster.object));
  if (auto text = Structured(invocation, overview)) return *std::move(text);
  return StatusHead(overview) +
         Section(overview["pods"], {"ZONE", "POD", "ROLE", "STATE", "LAG", "RESTARTS", "NODE"},
                 {"zone", "name", "role", "state", "lagEntries", "restarts", "node"}) +
         Section(overview["alarms"], {"ALARM", "SEVERITY", "SINCE", "SUMMARY"},
                 {"name", "severity", "since", "summary"}) +
         WaitingSection(overview["waitingFor"]);
}

Result<std::string> RenderClusters(Invocation& invocation) {
  ASSIGN_OR_RETURN(const std::vector<Json> clusters, ListClusters(invocation));
  Json items = Json::array();
  std::vector<TableRow> rows = {
      {"NAMESPACE", "NAME", "READY", "WRITERS", "STORAGE", "LEADER", "VERSION", "STATUS"}};
  for (const Json& cluster : clusters) {
    Json& item = items.emplace_back(Overview(cluster, {}, {}));
    item.erase("pods");
    rows.push_back({kube::Namespace(cluster), kube::Name(cluster),
                    IsReady(cluster) ? "True" : "False", Cell(At(item, {"writers", "summary"})),
                    Cell(At(item, {"storage", "summary"})), Cell(item["leader"]),
                    Cell(item["version"]), Cell(item["summary"])});
  }
  if (auto text = Structured(invocation, {{"items", items}})) return *std::move(text);
  return ClusterTable(invocation, std::move(rows));
}

Status RunStatus(Invocation& invocation) {
  const bool one = !invocation.Argument(0).empty();
  return ShowOrWatch(invocation,
                     [&] { return one ? RenderCluster(invocation) : RenderClusters(invocation); });
}

}  // namespace

Command StatusCommand() {
  return {"status",
          "[CLUSTER]",
          "Show a cluster's zones, leader and lag, and what it waits for",
          {"status shop", "status shop --watch", "status -A"},
          WithWatchFlags({AllNamespacesFlag()}),
          RunStatus};
}

}  // namespace borealis::plugin
