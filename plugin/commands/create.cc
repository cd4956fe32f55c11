// create, restore and clone: the commands that make a cluster.
#include <cstdint>
#include <utility>

#include "operator/cost/cost.h"
#include "plugin/commands/commands.h"
#include "plugin/commands/common.h"
#include "toolkit/clusters/archive.h"
#include "toolkit/clusters/manifests.h"
#include "toolkit/clusters/restore_time.h"

namespace borealis::plugin {
namespace {

using kube::TextAt;

// Returns `flags` followed by those that all three commands take.
std::vector<Flag> WithShapeFlags(std::vector<Flag> flags) {
  std::vector<std::string> classes;
  for (const InstanceClass& each : InstanceClasses()) classes.push_back(each.name);
  flags.insert(
      flags.end(),
      {{"class", "CLASS", "The CPU and memory of each pod", "", 0, classes},
       {"writers", "N", "The number of writers"},
       {"readers", "N", "The number of read-only SQL pods"},
       {"pooler", "N", "The number of connection pooler pods; 0 for no pooler"},
       {"members", "N", "The number of storage members", "", 0, {"1", "3", "6"}},
       {"zones", "ZONES", "The members' zones, separated by commas"},
       {"size", "QUANTITY", "The size of each member's volume, such as 100Gi"},
       {"storage-class", "NAME", "The storage class of the volumes"},
       {"parameter-group", "NAME", "The ParameterGroup to use"},
       {"tls", "MODE", "Whether clients use TLS", "", 0, {"Disabled", "Preferred", "Required"}},
       {"version", "RELEASE", "The release of Borealis"},
       {"database", "NAME", "The application's database"},
       {"owner", "NAME", "The role that owns that database"},
       {"chaos", "", "Allow the faults of drills; not for production"}});
  return WithChangeFlags(std::move(flags));
}

std::vector<Flag> WithArchiveFlags(std::vector<Flag> flags) {
  for (const ArchiveField& field : ArchiveFields()) {
    flags.push_back({field.flag, field.value_name, field.help});
  }
  return flags;
}

Result<Json> ArchiveFromFlags(const Invocation& invocation) {
  Json given = Json::object();
  for (const ArchiveField& field : ArchiveFields()) {
    const Json::json_pointer where(field.pointer);
    if (*field.value_name == '\0') {
      if (invocation.Bool(field.flag)) given[where] = Json::object();
    } else if (!invocation.Text(field.flag).empty()) {
      given[where] = invocation.Text(field.flag);
    }
  }
  return ArchiveSpec(given);
}

Result<std::string> TargetNamespace(Invocation& invocation) {
  Status loaded = invocation.Client().status();
  if (loaded.ok()) return invocation.ns();
  // Printing a manifest needs no cluster.
  if (loaded.code() != Code::kNotFound || invocation.Text("dry-run") != "client") return loaded;
  return invocation.Given("namespace") ? invocation.Text("namespace") : "default";
}

Result<ClusterOptions> OptionsFromFlags(Invocation& invocation) {
  ClusterOptions options{.ns = "",
                         .name = invocation.Argument(0),
                         .instance_class = invocation.Text("class"),
                         .zones = invocation.Texts("zones"),
                         .size = invocation.Text("size"),
                         .storage_class = invocation.Text("storage-class"),
                         .parameter_group = invocation.Text("parameter-group"),
                         .tls_mode = invocation.Text("tls"),
                         .version = invocation.Text("version"),
                         .database = invocation.Text("database"),
                         .owner = invocation.Text("owner")};
  ASSIGN_OR_RETURN(options.writers, OptionalNumber(invocation, "writers", 1, 32));
  ASSIGN_OR_RETURN(options.readers, OptionalNumber(invocation, "readers", 0, 9));
  ASSIGN_OR_RETURN(options.members, OptionalNumber(invocation, "members", 1, 6));
  ASSIGN_OR_RETURN(options.pooler, OptionalNumber(invocation, "pooler", 0, 9));
  if (invocation.Given("chaos")) options.chaos = invocation.Bool("chaos");
  ASSIGN_OR_RETURN(options.ns, TargetNamespace(invocation));
  return options;
}

// The operator keeps volumes that it finds under the cluster's name, and then restores nothing.
Progress NewClusterProgress(const Json& cluster) {
  Progress progress = ClusterProgress(cluster);
  if (TextAt(cluster, {"status", "bootstrap", "phase"}) == "Skipped") {
    progress.failure = AlreadyExists(
        "nothing was copied: " + kube::Name(cluster) +
        " took over the volumes of an earlier cluster of that name; use another name");
  }
  return progress;
}

void DescribeNewCluster(const Json& cluster) {
  const Progress progress = NewClusterProgress(cluster);
  if (!progress.done || !progress.failure.ok()) return;
  const std::string name = kube::Name(cluster);
  const Json& bootstrap = kube::At(cluster, {"status", "bootstrap"});
  if (bootstrap.contains("version")) {
    Print(name + " holds the source's data up to version " + Cell(bootstrap["version"]) +
          (bootstrap.contains("time") ? ", at " + Cell(bootstrap["time"]) : "") + "\n");
  }
  Print(name + " is ready at " + TextAt(cluster, {"status", "endpoints", "cluster"}) +
        "; try: kubectl borealis psql " + name + " -n " + kube::Namespace(cluster) + "\n");
}

Status CreateCluster(Invocation& invocation, Json manifest) {
  ASSIGN_OR_RETURN(const cost::Estimate estimate, cost::EstimateManifest(manifest));
  Note("estimated cost: " + cost::FormatCents(estimate.monthly_cents()) + " " +
       estimate.prices.currency + " a month");
  return CreateAndWait(invocation, kube::MultiMasterClusters(), std::move(manifest),
                       NewClusterProgress, DescribeNewCluster);
}

Status RunCreate(Invocation& invocation) {
  ASSIGN_OR_RETURN(ClusterOptions options, OptionsFromFlags(invocation));
  ASSIGN_OR_RETURN(options.backup, ArchiveFromFlags(invocation));
  ASSIGN_OR_RETURN(const auto days, OptionalNumber(invocation, "retention-days", 1, 36500));
  if (days) {
    if (options.backup.is_null()) return InvalidArgument("--retention-days needs an archive");
    options.backup["retentionDays"] = *days;
  }
  ASSIGN_OR_RETURN(Json manifest, ClusterManifest(options));
  return CreateCluster(invocation, std::move(manifest));
}

Result<Json> SourceCluster(Invocation& invocation, const std::string& name) {
  ASSIGN_OR_RETURN(KubeClient* const client, invocation.Client());
  return client->Get(kube::MultiMasterClusters(), invocation.ns(), name);
}

Status RunClone(Invocation& invocation) {
  if (!invocation.Given("from")) return InvalidArgument("name the source with --from");
  ASSIGN_OR_RETURN(const ClusterOptions options, OptionsFromFlags(invocation));
  ASSIGN_OR_RETURN(const Json source, SourceCluster(invocation, invocation.Text("from")));
  ASSIGN_OR_RETURN(Json manifest, CloneManifest(options, source));
  return CreateCluster(invocation, std::move(manifest));
}

Result<RestoreTarget> TargetFromFlags(const Invocation& invocation) {
  RestoreTarget target{.backup_name = invocation.Text("backup")};
  // An empty variable in a script must not turn into a restore of the latest state.
  if (invocation.Given("time")) {
    ASSIGN_OR_RETURN(target.time, ToRfc3339("--time", invocation.Text("time")));
  }
  if (invocation.Given("backup") && target.backup_name.empty()) {
    return InvalidArgument("--backup needs a name");
  }
  if (invocation.Given("commit-version")) {
    ASSIGN_OR_RETURN(target.version, invocation.Number("commit-version", 1, INT64_MAX));
  }
  return target;
}

// --backup names a Backup, which knows its cluster, or else a base in the archive of --from.
Result<Json> RestoreFromCluster(Invocation& invocation, const ClusterOptions& options,
                                RestoreTarget target) {
  std::string from = invocation.Text("from"), id = invocation.Text("cluster-id");
  if (!target.backup_name.empty()) {
    ASSIGN_OR_RETURN(KubeClient* const client, invocation.Client());
    const Result<Json> backup = client->Get(Backups(), invocation.ns(), target.backup_name);
    if (!backup.ok() && (backup.code() != Code::kNotFound || from.empty())) return backup.status();
    if (backup.ok()) {
      const std::string owner = TextAt(*backup, {"spec", "clusterRef", "name"});
      if (!from.empty() && from != owner) {
        return InvalidArgument("the Backup " + target.backup_name + " is of the cluster " + owner);
      }
      if (TextAt(*backup, {"status", "phase"}) != "Completed") {
        return InvalidArgument("the Backup " + target.backup_name + " is not completed");
      }
      from = owner;
      target.backup_name = TextAt(*backup, {"status", "backupName"});
      if (id.empty()) id = TextAt(*backup, {"status", "clusterId"});
    }
  }
  if (from.empty()) {
    return InvalidArgument("name the source with --from, --backup, or the flags of an archive");
  }
  Result<Json> source = SourceCluster(invocation, from);
  if (source.code() == Code::kNotFound) {
    return NotFound(source.status().message() +
                    "; if it is gone, name its archive with the --s3, --gcs or --azure flags, "
                    "or with --archive-claim");
  }
  RETURN_IF_ERROR(source.status());
  if (!id.empty()) (*source)["status"]["clusterId"] = id;
  return RestoreManifest(options, *source, target);
}

Status RunRestore(Invocation& invocation) {
  ASSIGN_OR_RETURN(const ClusterOptions options, OptionsFromFlags(invocation));
  ASSIGN_OR_RETURN(const RestoreTarget target, TargetFromFlags(invocation));
  ASSIGN_OR_RETURN(const Json archive, ArchiveFromFlags(invocation));
  if (!archive.is_null() && invocation.Given("from")) {
    return InvalidArgument("give either --from or an archive");
  }
  ASSIGN_OR_RETURN(
      Json manifest,
      archive.is_null()
          ? RestoreFromCluster(invocation, options, target)
          : RestoreFromArchiveManifest(options, archive, invocation.Text("cluster-id"), target));
  if (!manifest["spec"].contains("backup")) {
    Note("warning: " + options.name + " has no backups until you set its spec.backup");
  }
  return CreateCluster(invocation, std::move(manifest));
}

}  // namespace

Command CreateCommand() {
  std::vector<Flag> flags = WithArchiveFlags({});
  flags.push_back({"retention-days", "N", "How far back the archive stays restorable"});
  return {"create",
          "NAME",
          "Create a cluster",
          {"create shop", "create shop --class=large --writers=5 --size=200Gi --tls=Required",
           "create shop --dry-run=client -o yaml > shop.yaml"},
          WithShapeFlags(std::move(flags)),
          RunCreate};
}

Command RestoreCommand() {
  return {
      "restore",
      "NAME",
      "Restore a backup or a point in time into a new cluster",
      {"restore shop2 --from=shop --time=2026-05-01T12:29:00Z",
       "restore shop2 --from=shop --time='2026-05-01 14:29:00.123456+02'",
       "restore shop2 --backup=before-migration",
       "restore shop --s3-endpoint=https://s3.example.com --s3-bucket=backups --s3-secret=s3"},
      WithShapeFlags(WithArchiveFlags(
          {{"from", "CLUSTER", "The cluster whose archive is restored"},
           {"time", "TIME", "Restore the commits up to this time: RFC 3339, or as psql prints it"},
           {"commit-version", "N", "Restore the commits up to this version"},
           {"backup", "BACKUP", "Restore this backup"},
           {"cluster-id", "UUID", "The source's id, if the archive holds several clusters"}})),
      RunRestore};
}

Command CloneCommand() {
  return {"clone",
          "NAME",
          "Copy a running cluster into a new one",
          {"clone staging --from=shop --members=1 --writers=1"},
          WithShapeFlags({{"from", "CLUSTER", "The cluster to copy"}}),
          RunClone};
}

}  // namespace borealis::plugin
