// The members' PersistentVolumeClaims. reconciler.h says why no pod ever starts on an empty disk
// where data should be.
#include "operator/reconcile/cluster/objects.h"

namespace borealis::reconcile {
namespace {

// Returns the new PVC of a member that has had none, or null if Kubernetes refuses it.
Result<Json> CreateDisk(Run& run, const specs::Member& member) {
  // The identity in the cache may be older than the volume's entry: then this is not a new member.
  ASSIGN_OR_RETURN(const Json live, run.context.api.Get(kube::ConfigMaps(), run.cluster.ns,
                                                        specs::IdentityName(run.cluster)));
  if (kube::At(live, {"data"}) != kube::At(run.identity_object, {"data"})) {
    return Status(Code::kConflict, "the identity has changed meanwhile");
  }
  auto made = run.context.api.Create(kube::PersistentVolumeClaims(),
                                     specs::Disk(run.cluster, run.identity, member));
  run.changed |= made.ok();
  if (made.ok()) return made;
  RETURN_IF_ERROR(Made(run, "the volume " + specs::DiskName(member), made.status()));
  return Json();
}

void ReportLostDisk(Run& run, const specs::Member& member) {
  // Nobody waits for one that is being replaced, or that another is about to stand in for.
  const specs::Member* fresh = specs::Replacement(run.identity);
  if (member.joining || member.leaving ||
      (fresh != nullptr && (fresh->replaces == member.id || fresh->id == member.id))) {
    return;
  }
  run.WaitFor(kVolumeUnusable,
              "the volume " + specs::DiskName(member) + " of member " + std::to_string(member.id) +
                  ": it is gone, and with it the member's log",
              "restore the PersistentVolumeClaim; a member without its log is never started, but "
              "replaced (spec.storage.replaceAfterSeconds, or a ReplaceMember)");
}

// A restored namespace has the same objects with new uids. Labels alone would also fit an empty
// volume, so the claim must be bound to the recorded PersistentVolume or be filled from a snapshot.
bool IsDiskOf(const specs::Identity& identity, const specs::Member& member, const Json& disk) {
  const std::string cluster_id = kube::Label(disk, specs::kClusterIdLabel);
  if (cluster_id.empty() ||
      (cluster_id != identity.cluster_id && cluster_id != identity.former_cluster_id)) {
    return false;
  }
  if (member.disk_uid.empty() || member.disk_uid == kube::Uid(disk)) return true;
  if (kube::Label(disk, specs::kMemberLabel) != std::to_string(member.id)) return false;
  return member.disk_uid == specs::kDiskByLabels ||
         (!member.volume.empty() && member.volume == kube::TextAt(disk, {"spec", "volumeName"})) ||
         !kube::At(disk, {"spec", "dataSource"}).is_null();
}

// A volume that cannot grow still works, so the cluster stays Ready.
void ExpandDisk(Run& run, const Json& disk, const std::string& size) {
  const auto wanted = api::ParseQuantity(size);
  const double has = RequestedBytes(disk);
  if (has == 0 || !wanted.ok() || has >= *wanted) return;
  const auto grown =
      run.context.api.Patch(kube::PersistentVolumeClaims(), run.cluster.ns, kube::Name(disk),
                            {{"spec", {{"resources", {{"requests", {{"storage", size}}}}}}}}, {});
  if (grown.ok()) {
    return run.Event("Normal", "VolumeExpanding", kube::Name(disk) + " grows to " + size);
  }
  run.WaitFor({"VolumeNotExpanded", Severity::kNotice},
              "the volume " + kube::Name(disk) + " to grow: " + grown.status().message(),
              "let its storage class expand volumes (allowVolumeExpansion), set spec.storage.size "
              "back, or replace the members one after the other: new volumes have the new size");
}

}  // namespace

double RequestedBytes(const Json& disk) {
  const auto bytes =
      api::ParseQuantity(kube::TextAt(disk, {"spec", "resources", "requests", "storage"}));
  return bytes.ok() ? *bytes : 0;
}

Result<bool> EnsureDisk(Run& run, specs::Member& member) {
  const std::string name = specs::DiskName(member);
  const auto found = run.disks.find(name);
  Json disk = found == run.disks.end() ? Json() : found->second;
  if (disk.is_null()) {  // the cache may be behind: ask before calling it gone
    auto live = run.context.api.Get(kube::PersistentVolumeClaims(), run.cluster.ns, name);
    if (!live.ok() && live.code() != Code::kNotFound) return live.status();
    if (live.ok()) disk = std::move(*live);
  }
  if (disk.is_null() && !member.disk_uid.empty()) {
    ReportLostDisk(run, member);
    return false;
  }
  if (disk.is_null()) {
    ASSIGN_OR_RETURN(disk, CreateDisk(run, member));
    if (disk.is_null()) return false;
  }
  if (kube::BeingDeleted(disk)) {
    run.WaitFor(kVolumeUnusable, "the volume " + name + " is being deleted",
                "its pod keeps it until it stops; copy the data to a new volume first, with a "
                "ClusterOperation of type ReplaceMember");
    return false;
  }
  if (!IsDiskOf(run.identity, member, disk)) {
    run.WaitFor(kVolumeUnusable,
                "the volume " + name + " is not the one of member " + std::to_string(member.id),
                "restore the member's own PersistentVolumeClaim");
    return false;
  }
  member.disk_uid = kube::Uid(disk);
  member.volume = kube::TextAt(disk, {"spec", "volumeName"});
  ExpandDisk(run, disk, specs::DiskSize(run.cluster, member));
  RETURN_IF_ERROR(SyncMetadata(run, kube::PersistentVolumeClaims(), disk,
                               specs::Disk(run.cluster, run.identity, member)["metadata"]));
  return true;
}

}  // namespace borealis::reconcile
