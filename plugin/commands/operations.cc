// scale, restart, failover and backup: the commands that ask the operator to act on a cluster.
#include <algorithm>
#include <utility>

#include "plugin/commands/commands.h"
#include "plugin/commands/common.h"
#include "toolkit/clusters/manifests.h"
#include "toolkit/clusters/overview.h"

namespace borealis::plugin {
namespace {

using kube::At;
using kube::TextAt;

// The operator would leave the request pending, and carry it out whenever the cluster resumes.
Status CheckRunning(const Json& cluster) {
  for (const char* field : {"paused", "hibernate"}) {
    if (!kube::BoolAt(cluster, {"spec", field})) continue;
    return Unavailable("the cluster " + kube::Name(cluster) + " has spec." + field + " set");
  }
  return Status::Ok();
}

struct ScalePlan {
  Json patch = {};
  std::vector<std::string> losses = {};  // what must be confirmed
};

Result<ScalePlan> PlanScale(const Invocation& invocation, const Json& cluster) {
  ScalePlan plan;
  for (const std::string role : {"writers", "readers"}) {
    ASSIGN_OR_RETURN(const auto count, OptionalNumber(invocation, role, role == "writers",
                                                      role == "writers" ? 32 : 9));
    if (!count) continue;
    const Json& spec = At(cluster, {"spec", role.c_str()});
    if (spec.contains("autoscaling")) {
      return InvalidArgument("the number of " + role + " is set by spec." + role + ".autoscaling");
    }
    plan.patch["spec"][role]["replicas"] = *count;
    if (const int64_t fewer = kube::IntAt(spec, {"replicas"}) - *count; fewer > 0) {
      plan.losses.push_back("ends the sessions on " + std::to_string(fewer) + " of the " + role);
    }
  }
  ASSIGN_OR_RETURN(const auto members, OptionalNumber(invocation, "members", 3, 6));
  if (members) {
    plan.patch["spec"]["storage"]["members"] = *members;
    const int64_t fewer = kube::IntAt(cluster, {"spec", "storage", "members"}) - *members;
    if (fewer > 0) {
      plan.losses.push_back("deletes " + std::to_string(fewer) + " members and their volumes");
    }
  }
  if (invocation.Given("size")) plan.patch["spec"]["storage"]["size"] = invocation.Text("size");
  if (plan.patch.is_null())
    return InvalidArgument("give --writers, --readers, --members or --size");
  return plan;
}

Progress ScaleProgress(const Json& cluster) {
  if (const Status running = CheckRunning(cluster); !running.ok()) {
    return {running.message() + "; the change applies when it resumes", true};
  }
  return ClusterProgress(cluster);
}

Status RunScale(Invocation& invocation) {
  RETURN_IF_ERROR(CheckChangeFlags(invocation));
  ASSIGN_OR_RETURN(FoundCluster cluster, FindCluster(invocation));
  WarnIfStale(*cluster.client, cluster.object);
  ASSIGN_OR_RETURN(const ScalePlan plan, PlanScale(invocation, cluster.object));
  if (!plan.losses.empty()) {
    RETURN_IF_ERROR(Confirm(invocation, cluster, Joined(plan.losses, " and ")));
  }
  if (const std::string dry_run = invocation.Text("dry-run"); dry_run == "client") {
    cluster.object.merge_patch(plan.patch);
  } else {
    ASSIGN_OR_RETURN(cluster.object, cluster.client->MergePatch(
                                         kube::MultiMasterClusters(), invocation.ns(),
                                         invocation.Argument(0), plan.patch, dry_run == "server"));
  }
  return FinishChange(invocation, kube::MultiMasterClusters(), std::move(cluster.object), "scaled",
                      ScaleProgress);
}

// Asks for confirmation, and runs a ClusterOperation.
Status Operate(Invocation& invocation, const FoundCluster& cluster, const std::string& type,
               const Json& details, const std::string& consequence) {
  RETURN_IF_ERROR(CheckRunning(cluster.object));
  WarnIfStale(*cluster.client, cluster.object);
  RETURN_IF_ERROR(Confirm(invocation, cluster, consequence));
  const std::string name = GenerateName(invocation.Argument(0), invocation.command()->name);
  return CreateAndWait(invocation, kube::ClusterOperations(),
                       OperationManifest(cluster.object, name, type, details),
                       [](const Json& operation) { return PhaseProgress(operation, "Succeeded"); });
}

Status RunRestart(Invocation& invocation) {
  ASSIGN_OR_RETURN(const FoundCluster cluster, FindCluster(invocation));
  if (invocation.Given("pod")) {
    if (invocation.Given("role") || invocation.Given("update-images")) {
      return InvalidArgument("--pod does not go with --role or --update-images");
    }
    const std::string pod = invocation.Text("pod");
    return Operate(invocation, cluster, "DrainWriter", {{"writer", pod}},
                   "ends the sessions on " + pod + " and replaces it");
  }
  const std::string role = invocation.Text("role");
  const Json details = {{"role", role == "all"       ? "All"
                                 : role == "storage" ? "Storage"
                                                     : "Writers"},
                        {"updateImages", invocation.Bool("update-images")}};
  return Operate(invocation, cluster, "Restart", details,
                 role == "storage" ? "restarts all members, one at a time"
                 : role == "all"   ? "restarts all pods, one at a time, and ends all sessions"
                                   : "restarts the SQL pods, one at a time, and ends all sessions");
}

Status RunFailover(Invocation& invocation) {
  ASSIGN_OR_RETURN(const FoundCluster cluster, FindCluster(invocation));
  std::vector<std::string> members;
  for (const Json& member : At(cluster.object, {"status", "members"})) {
    members.push_back(TextAt(member, {"name"}));
  }
  if (members.size() < 2) {
    return InvalidArgument("the cluster " + invocation.Argument(0) + " has no second member");
  }
  const std::string to = invocation.Text("to");
  if (invocation.Given("to") && std::ranges::count(members, to) == 0) {
    return InvalidArgument("\"" + to + "\" is not one of the members " + Joined(members, ", "));
  }
  return Operate(invocation, cluster, "TransferLeadership",
                 to.empty() ? Json() : Json{{"member", to}},
                 "moves the leadership to " + (to.empty() ? "another member" : to) +
                     ", which briefly pauses commits");
}

Status ListBackups(const Invocation& invocation, const FoundCluster& cluster) {
  for (const char* flag : {"name", "test-restore"}) {
    if (invocation.Given(flag)) return InvalidArgument(std::string("--list takes no --") + flag);
  }
  ASSIGN_OR_RETURN(kube::ListResult list, cluster.client->List(Backups(), invocation.ns()));
  std::erase_if(list.items, [&invocation](const Json& backup) {
    return TextAt(backup, {"spec", "clusterRef", "name"}) != invocation.Argument(0);
  });
  std::ranges::stable_sort(list.items, {}, [](const Json& backup) {
    return TextAt(backup, {"metadata", "creationTimestamp"});
  });
  std::vector<TableRow> rows = {{"NAME", "PHASE", "TIME", "SIZE", "TESTED"}};
  for (const Json& backup : list.items) {
    const int64_t bytes = kube::IntAt(backup, {"status", "sizeBytes"}, -1);
    rows.push_back({kube::Name(backup), Cell(At(backup, {"status", "phase"})),
                    Cell(At(backup, {"status", "time"})), bytes < 0 ? "-" : FormatSize(bytes),
                    Cell(At(ConditionOf(backup, "RestoreTested"), {"status"}))});
  }
  std::string text = list.items.empty() ? "No named backups.\n" : FormatTable(rows);
  const Json& ranges = At(cluster.object, {"status", "backup", "restorable"});
  for (const Json& range : ranges) {
    text += "Restorable from " + TextAt(range, {"from"}) + " to " + TextAt(range, {"to"}) + "\n";
  }
  Json data = {{"items", list.items}, {"restorable", ranges}};
  data.update(WarnIfStale(*cluster.client, cluster.object));
  Print(Structured(invocation, data).value_or(text));
  return Status::Ok();
}

Progress BackupProgress(const Json& backup) {
  Progress progress = PhaseProgress(backup, "Completed");
  const Json& tested = ConditionOf(backup, "RestoreTested");
  if (progress.done && TextAt(tested, {"status"}) == "False") {
    progress.failure = Corruption("the restore test failed: " + TextAt(tested, {"message"}));
  }
  return progress;
}

void DescribeBackup(const Json& backup) {
  if (TextAt(backup, {"status", "phase"}) != "Completed") return;
  Print(kube::Name(backup) + " holds the data up to " + TextAt(backup, {"status", "time"}) + ": " +
        FormatSize(kube::IntAt(backup, {"status", "sizeBytes"})) + ", of which " +
        FormatSize(kube::IntAt(backup, {"status", "uploadedBytes"})) + " were uploaded\n");
}

Status RunBackup(Invocation& invocation) {
  ASSIGN_OR_RETURN(const FoundCluster cluster, FindCluster(invocation));
  if (invocation.Bool("list")) return ListBackups(invocation, cluster);
  if (At(cluster.object, {"spec", "backup"}).is_null()) {
    return InvalidArgument("the cluster " + invocation.Argument(0) +
                           " has no archive: set its spec.backup");
  }
  RETURN_IF_ERROR(CheckRunning(cluster.object));
  WarnIfStale(*cluster.client, cluster.object);
  const std::string name = invocation.Given("name")
                               ? invocation.Text("name")
                               : GenerateName(invocation.Argument(0), "backup");
  return CreateAndWait(invocation, Backups(),
                       BackupManifest(cluster.object, name, invocation.Bool("test-restore")),
                       BackupProgress, DescribeBackup);
}

}  // namespace

Command ScaleCommand() {
  return {"scale",
          "CLUSTER",
          "Change the number of writers, readers or members, or grow the volumes",
          {"scale shop --writers=5", "scale shop --readers=2 --size=100Gi"},
          WithChangeFlags({{"writers", "N", "The number of writers"},
                           {"readers", "N", "The number of read-only SQL pods"},
                           {"members", "N", "The number of storage members", "", 0, {"3", "6"}},
                           {"size", "QUANTITY", "The size of each member's volume"},
                           YesFlag()}),
          RunScale};
}

Command RestartCommand() {
  return {"restart",
          "CLUSTER",
          "Restart a cluster's pods, one at a time",
          {"restart shop", "restart shop --role=writers", "restart shop --pod=shop-w-1"},
          WithChangeFlags({{"role", "ROLE", "Which pods", "all", 0, {"all", "storage", "writers"}},
                           {"pod", "POD", "Drain and replace only this writer or reader"},
                           {"update-images", "", "Take the operator's images for this version"},
                           YesFlag()}),
          RunRestart};
}

Command FailoverCommand() {
  return {"failover",
          "CLUSTER",
          "Move the leadership of the log to another member",
          {"failover shop", "failover shop --to=shop-storage-zone-b-0"},
          WithChangeFlags({{"to", "POD", "The member that is to lead"}, YesFlag()}),
          RunFailover};
}

Command BackupCommand() {
  return {"backup",
          "CLUSTER",
          "Take a backup, or list the backups",
          {"backup shop --name=before-migration --test-restore", "backup shop --list"},
          WithChangeFlags({{"name", "NAME", "The backup's name"},
                           {"test-restore", "", "Restore it to scratch space and compare all rows"},
                           {"list", "", "List the backups and the restorable times instead"}}),
          RunBackup};
}

}  // namespace borealis::plugin
