// Reads, creates and writes the ConfigMap <cluster>-identity.
#include <algorithm>
#include <array>

#include "common/base/ids.h"
#include "operator/reconcile/cluster/objects.h"

namespace borealis::reconcile {
namespace {

constexpr Reason kClassMissing{"StorageClassMissing", Severity::kBlocked};

void CheckStorageClass(Run& run) {
  bool found = false;
  for (const Json& sc : run.context.reader.List(kube::StorageClasses(), "")) {
    found |= run.cluster.storage_class.empty()
                 ? kube::Annotation(sc, "storageclass.kubernetes.io/is-default-class") == "true"
                 : kube::Name(sc) == run.cluster.storage_class;
  }
  if (found) return;
  if (run.cluster.storage_class.empty()) {
    run.WaitFor(kClassMissing, "a default storage class",
                "mark a StorageClass as default, or name one in spec.storage.storageClassName");
  } else {
    run.WaitFor(kClassMissing, "the storage class " + run.cluster.storage_class,
                "make that StorageClass");
  }
}

Outcome WaitForFormer(Run& run) {
  run.WaitFor({"FormerCluster", Severity::kProgress},
              "the former cluster of this name to be removed, as its deletionPolicy was Delete",
              "Kubernetes removes it once its pods have stopped");
  return Outcome::Wait();
}

// <cluster>-app is a likely name for a Secret of the user's own, which release 0.1 left alone.
Status NameAppSecret(Run& run, specs::Identity* identity) {
  const std::string usual = specs::AppSecretName(run.cluster);
  const auto found = run.context.api.Get(kube::Secrets(), run.cluster.ns, usual);
  if (!found.ok()) return found.code() == Code::kNotFound ? Status::Ok() : found.status();
  if (IsOurs(run, *found)) return Status::Ok();
  identity->app_secret = usual + "-borealis";
  run.Event("Warning", "SecretNameTaken",
            "the Secret " + usual + " is another's: the application's credentials are in " +
                identity->app_secret);
  return Status::Ok();
}

Outcome NewIdentity(Run& run) {
  const auto live =
      run.context.api.Get(kube::ConfigMaps(), run.cluster.ns, specs::IdentityName(run.cluster));
  if (live.ok()) {
    run.Again(env::Duration(500'000));
    // The cache is behind; or somebody has written it by hand, without the labels by which the
    // cache finds it.
    const Json labels = specs::IdentityConfigMap(run.cluster, {})["metadata"]["labels"];
    if (kube::Covers(kube::At(*live, {"metadata", "labels"}), labels)) return Outcome::Wait();
    run.memory.ownership.clear();
    const auto labelled =
        run.context.api.Patch(kube::ConfigMaps(), run.cluster.ns, specs::IdentityName(run.cluster),
                              {{"metadata", {{"labels", labels}}}}, {});
    return labelled.ok() ? Outcome::Wait() : Outcome::Retry(labelled.status());
  }
  if (live.code() != Code::kNotFound) return Outcome::Retry(live.status());
  for (const auto& [name, disk] : run.disks) {
    if (IsFormer(run, disk)) return WaitForFormer(run);
  }
  if (!kube::TextAt(run.object, {"status", "clusterId"}).empty() || !run.disks.empty()) {
    run.WaitFor(kIdentityUnusable,
                "the ConfigMap " + specs::IdentityName(run.cluster) +
                    ", which says which volume is whose: it is gone, the volumes may not be",
                "restore the ConfigMap; nothing is started over data without it");
    return Outcome::Wait();
  }
  const size_t waiting = run.waiting.size();
  const auto zones = ChooseZones(run, {});
  if (!zones.ok()) return Outcome::Retry(zones.status());
  CheckStorageClass(run);
  if (run.waiting.size() > waiting) return Outcome::Wait();
  specs::Identity identity;
  identity.cluster_id = NewClusterId(run.context.random);
  identity.members = identity.founders = specs::PlanMembers(run.cluster, *zones);
  identity.last_id = identity.members.size();
  identity.zone_key = run.identity.zone_key;
  identity.revision = FirstRevision(run);
  identity.min_version = identity.revision.version;
  identity.app_database = !identity.revision.legacy();
  const Status named = NameAppSecret(run, &identity);
  if (!named.ok()) return Outcome::Retry(named);
  auto made =
      run.context.api.Create(kube::ConfigMaps(), specs::IdentityConfigMap(run.cluster, identity));
  if (!made.ok()) return Outcome::Retry(made.status());
  run.identity_object = *made;
  run.identity = std::move(identity);
  run.Event("Normal", "ClusterCreated", "cluster id " + run.identity.cluster_id);
  return Outcome::Complete();
}

}  // namespace

Outcome EnsureIdentity(Run& run) {
  const std::string name = specs::IdentityName(run.cluster);
  run.identity_object = run.context.reader.Get(kube::ConfigMaps(), run.cluster.ns, name);
  if (run.identity_object.is_null()) {
    Outcome made = NewIdentity(run);
    if (made.kind != Outcome::Kind::kComplete) return made;
  } else if (IsFormer(run, run.identity_object)) {
    return WaitForFormer(run);
  } else {
    const auto identity = specs::ParseIdentity(run.identity_object);
    if (!identity.ok()) {
      run.WaitFor(kIdentityUnusable,
                  "the ConfigMap " + name + " cannot be read: " + identity.status().message(),
                  "restore it from a backup");
      return Outcome::Wait();
    }
    run.identity = *identity;
  }
  run.cluster.app_secret = run.identity.app_secret;
  const std::string in_status = kube::TextAt(run.object, {"status", "clusterId"});
  if (in_status.empty() || in_status == run.identity.former_cluster_id) {
    const auto written = run.context.api.Patch(
        kube::MultiMasterClusters(), run.cluster.ns, run.cluster.name,
        {{"status", {{"clusterId", run.identity.cluster_id}}}}, {.subresource = "status"});
    if (!written.ok()) return Outcome::Retry(written.status());
  } else if (in_status != run.identity.cluster_id) {
    run.WaitFor(kIdentityUnusable,
                "status.clusterId and the ConfigMap " + name + " name different clusters",
                "restore the ConfigMap with cluster id " + in_status);
    return Outcome::Wait();
  }
  const std::vector<std::string> zones = specs::ZonesOf(run.identity);
  for (const std::string& zone : run.cluster.leader_zones) {
    if (std::count(zones.begin(), zones.end(), zone) > 0) continue;
    run.WaitFor(kZonesMissing,
                "a member in zone " + zone + ", which spec.storage.leaderZones names",
                "name zones that members are in: see status.storage.byZone");
  }
  return Outcome::Complete();
}

std::string NewClusterId(env::Random& random) {
  std::array<uint8_t, 16> bytes;
  random.Fill(reinterpret_cast<char*>(bytes.data()), bytes.size());
  bytes[6] = static_cast<uint8_t>((bytes[6] & 0x0f) | 0x40);
  bytes[8] = static_cast<uint8_t>((bytes[8] & 0x3f) | 0x80);
  return ClusterId(bytes).ToString();
}

Status WriteIdentity(Run& run) {
  Json fresh = specs::IdentityConfigMap(run.cluster, run.identity);
  fresh["metadata"]["resourceVersion"] =
      kube::TextAt(run.identity_object, {"metadata", "resourceVersion"});
  auto written = run.context.api.Replace(kube::ConfigMaps(), fresh, "");
  if (!written.ok()) return written.status();
  run.identity_object = std::move(*written);
  run.changed = true;
  return Status::Ok();
}

}  // namespace borealis::reconcile
