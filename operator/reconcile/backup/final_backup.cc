// deletionPolicy Snapshot. A finalizer keeps the deleted resource, and so its pods, while a last
// backup is taken. Until that has succeeded the volumes have no owner, as with Retain; so whatever
// goes wrong, the data is in the archive or still on the volumes, and the finalizer can be
// released.
#include <algorithm>

#include "operator/reconcile/backup/shared.h"
#include "operator/specs/backup.h"
#include "operator/specs/tls.h"

namespace borealis::reconcile {
namespace {

constexpr char kFinalBackupFinalizer[] = "borealisdb.io/final-backup";
constexpr int64_t kFailingSecondsMax = 120;
constexpr int64_t kRunningSecondsMax = 6 * 3600;

Status SetFinalizer(const Context& context, const Json& cluster, bool wanted) {
  Json finalizers = Json::array();
  for (const Json& finalizer : kube::At(cluster, {"metadata", "finalizers"})) {
    if (finalizer != kFinalBackupFinalizer) finalizers.push_back(finalizer);
  }
  if (wanted) finalizers.push_back(kFinalBackupFinalizer);
  const Json metadata = {{"finalizers", finalizers},
                         {"resourceVersion", kube::At(cluster, {"metadata", "resourceVersion"})}};
  const Status status = context.api
                            .Patch(kube::MultiMasterClusters(), kube::Namespace(cluster),
                                   kube::Name(cluster), {{"metadata", metadata}}, {})
                            .status();
  return status.code() == Code::kNotFound ? Status::Ok() : status;
}

// Lets the garbage collector delete what deletionPolicy Delete would.
Status HandDataToCollector(const Context& context, api::Cluster cluster) {
  const auto own = [&](const kube::Resource& resource, const std::string& name) -> Status {
    const Result<Json> object = context.api.Get(resource, cluster.ns, name);
    if (!object.ok()) return object.code() == Code::kNotFound ? Status::Ok() : object.status();
    if (kube::Label(*object, specs::kClusterLabel) != cluster.name) return Status::Ok();
    const Json owners = specs::OwnerReferences("MultiMasterCluster", cluster.name, cluster.uid);
    const Json metadata = {{"uid", kube::Uid(*object)}, {"ownerReferences", owners}};
    return context.api.Patch(resource, cluster.ns, name, {{"metadata", metadata}}, {}).status();
  };
  const std::string identity_name = specs::IdentityName(cluster);
  const Result<specs::Identity> identity =
      specs::ParseIdentity(context.reader.Get(kube::ConfigMaps(), cluster.ns, identity_name));
  if (!identity.ok()) return Status::Ok();  // only it says which volumes are the cluster's
  cluster.app_secret = identity->app_secret;
  for (const specs::Member& member : identity->members) {
    RETURN_IF_ERROR(own(kube::PersistentVolumeClaims(), specs::DiskName(member)));
  }
  for (const std::string& secret : {specs::SecretName(cluster), specs::AppSecretName(cluster),
                                    specs::AuthoritySecretName(cluster)}) {
    RETURN_IF_ERROR(own(kube::Secrets(), secret));
  }
  return own(kube::ConfigMaps(), identity_name);
}

// Returns whether the finalizer is done, with or without a backup.
Result<bool> TakeFinalBackup(const Context& context, const Json& object) {
  const std::string ns = kube::Namespace(object);
  const std::string name = "final-" + kube::Uid(object).substr(0, 8);
  const int64_t waited =
      context.now() - kube::ParseTime(kube::TextAt(object, {"metadata", "deletionTimestamp"}));
  // Without an id the pod tries a failed job again.
  const Result<Json> job = CallBackupPod(context, ns, kube::Name(object), "Request",
                                         {{"kind", "backup"}, {"name", name}});
  const std::string phase = job.ok() ? kube::TextAt(*job, {"phase"}) : "Failed";
  if (phase == "Completed") {
    const Result<api::Cluster> cluster = api::ParseCluster(object);
    if (cluster.ok()) RETURN_IF_ERROR(HandDataToCollector(context, *cluster));
    context.events.Record(object, "Normal", "FinalBackupTaken", "the backup is named " + name);
    return true;
  }
  // Nobody creates the pod again, and it goes at once when the namespace is deleted.
  const Json pod = context.reader.Get(kube::Pods(), ns, specs::BackupPodName(kube::Name(object)));
  const bool hopeless = pod.is_null() || kube::BeingDeleted(pod);
  if (!hopeless && waited < (phase == "Failed" ? kFailingSecondsMax : kRunningSecondsMax)) {
    return false;
  }
  context.events.Record(object, "Warning", "FinalBackupFailed",
                        "the volumes are retained, as no last backup could be taken: " +
                            (job.ok() ? kube::TextAt(*job, {"message"}) : job.status().message()));
  return true;
}

Next ReconcileFinalBackup(const Context& context, const std::string& ns, const std::string& name) {
  const Json cluster = context.reader.Get(kube::MultiMasterClusters(), ns, name);
  const Json& finalizers = kube::At(cluster, {"metadata", "finalizers"});
  const bool has =
      std::find(finalizers.begin(), finalizers.end(), kFinalBackupFinalizer) != finalizers.end();
  bool wanted = kube::TextAt(cluster, {"spec", "deletionPolicy"}) == "Snapshot";
  if (kube::BeingDeleted(cluster)) {
    const Result<bool> done =
        has && wanted ? TakeFinalBackup(context, cluster) : Result<bool>(true);
    if (!done.ok() || !*done) return {done.status(), std::chrono::seconds(1)};
    wanted = false;
  }
  return {has == wanted ? Status::Ok() : SetFinalizer(context, cluster, wanted),
          std::chrono::hours(24)};
}

}  // namespace

Controller FinalBackupController(const Context& context) {
  return {.name = "final-backup",
          .kind = &kube::MultiMasterClusters(),
          .reconcile = std::bind_front(ReconcileFinalBackup, context),
          .queue = "backup"};
}

}  // namespace borealis::reconcile
