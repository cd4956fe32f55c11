// The tasks that make what is missing.
#include <algorithm>
#include <array>
#include <cstdlib>
#include <set>

#include "common/base/ids.h"
#include "operator/kube/client.h"
#include "operator/reconcile/cluster/run.h"

namespace borealis::reconcile {
namespace {

// What the server refuses (a quota, a policy, an object that cannot be changed) stands in the
// status and counts as done: it helps nobody to try that again at once, or to leave other things
// undone for it.
Status Made(Run& run, const std::string& what, const Status& status) {
  if (status.code() != Code::kUnauthenticated && status.code() != Code::kInvalidArgument) {
    return status;
  }
  run.WaitFor(what + ", which Kubernetes refuses: " + status.message(),
              "change what it names: a quota, a policy of the namespace, or the resource");
  return Status::Ok();
}

// The first error of several that do not wait for each other.
void Keep(Status* first, const Status& next) {
  if (first->ok()) *first = next;
}

std::string NewUuid(env::Random& random) {
  std::array<uint8_t, 16> bytes;
  random.Fill(reinterpret_cast<char*>(bytes.data()), bytes.size());
  bytes[6] = static_cast<uint8_t>((bytes[6] & 0x0f) | 0x40);
  bytes[8] = static_cast<uint8_t>((bytes[8] & 0x3f) | 0x80);
  return ClusterId(bytes).ToString();
}

std::string NewPassword(env::Random& random) {
  static constexpr char kLetters[] = "abcdefghijkmnpqrstuvwxyzABCDEFGHJKLMNPQRSTUVWXYZ23456789";
  std::string password;
  for (int i = 0; i < 24; ++i) password += kLetters[random.Uniform(sizeof kLetters - 1)];
  return password;
}

// Whether the scheduler may put a member onto the node: members tolerate no taint that keeps new
// pods away.
bool Schedulable(const Json& node) {
  if (kube::BeingDeleted(node) || kube::BoolAt(node, {"spec", "unschedulable"})) return false;
  for (const Json& taint : kube::At(node, {"spec", "taints"})) {
    if (kube::TextAt(taint, {"effect"}) != "PreferNoSchedule") return false;
  }
  for (const Json& condition : kube::At(node, {"status", "conditions"})) {
    if (kube::TextAt(condition, {"type"}) == "Ready") {
      return kube::TextAt(condition, {"status"}) == "True";
    }
  }
  return true;  // no kubelet has said anything yet
}

}  // namespace

// Asks the API server: the cache holds the nodes' metadata alone, and this is done when a cluster
// is made or gets its second zone.
Result<std::vector<std::string>> ChooseZones(Run& run, const std::vector<std::string>& have) {
  const size_t needed = run.cluster.members == 1 ? 1 : 3;
  if (have.size() >= needed) return have;
  const std::vector<std::string>& wanted = run.cluster.zones;
  for (const std::string& zone : have) {
    if (wanted.empty() || std::count(wanted.begin(), wanted.end(), zone) > 0) continue;
    run.WaitFor("spec.storage.zones to name " + zone + ", where a member is",
                "with deletionPolicy Retain, which keeps the data, delete the resource and make it "
                "again with that zone");
    return std::vector<std::string>();
  }
  ASSIGN_OR_RETURN(const kube::ListResult nodes, run.context.api.List(kube::WholeNodes(), "", ""));
  std::set<std::string> labelled;
  size_t useless = 0;
  for (const Json& node : nodes.items) {
    if (!Schedulable(node)) {
      ++useless;
      continue;
    }
    const std::string zone = kube::Label(node, specs::kZoneNodeLabel);
    if (!zone.empty()) labelled.insert(zone);
  }
  labelled.insert(have.begin(), have.end());
  const std::string not_counted =
      useless == 0 ? ""
                   : ", " + std::to_string(useless) +
                         " more are not ready, unschedulable or tainted and do not count";
  const size_t waiting = run.waiting.size();
  for (const std::string& zone : run.cluster.zones) {
    if (labelled.count(zone) > 0) continue;
    run.WaitFor("a node in zone " + zone + not_counted,
                "label a node with " + std::string(specs::kZoneNodeLabel) + "=" + zone +
                    ", or make the cluster with other spec.storage.zones");
  }
  if (!run.cluster.zones.empty()) {
    return run.waiting.size() == waiting ? run.cluster.zones : std::vector<std::string>();
  }
  if (labelled.size() < needed) {
    run.WaitFor("nodes in " + std::to_string(needed) + " zones: " +
                    std::to_string(nodes.items.size() - useless) + " nodes are labelled with " +
                    std::to_string(labelled.size()) + " zones" + not_counted,
                "label nodes with " + std::string(specs::kZoneNodeLabel) +
                    ", add nodes in other "
                    "zones, or ask for fewer spec.storage.members");
    return std::vector<std::string>();
  }
  std::vector<std::string> zones = have;
  for (const std::string& zone : labelled) {
    if (zones.size() < needed && std::count(have.begin(), have.end(), zone) == 0) {
      zones.push_back(zone);
    }
  }
  return zones;
}

namespace {

void CheckStorageClass(Run& run) {
  bool found = false;
  for (const Json& sc : run.context.reader.List(kube::StorageClasses(), "")) {
    found |= run.cluster.storage_class.empty()
                 ? kube::Annotation(sc, "storageclass.kubernetes.io/is-default-class") == "true"
                 : kube::Name(sc) == run.cluster.storage_class;
  }
  if (found) return;
  if (run.cluster.storage_class.empty()) {
    run.WaitFor("a default storage class",
                "mark a StorageClass as default, or name one in spec.storage.storageClassName");
  } else {
    run.WaitFor("the storage class " + run.cluster.storage_class, "make that StorageClass");
  }
}

// By its label: one of the same name may be somebody else's.
bool IsOurs(const Run& run, const Json& object) {
  return kube::Label(object, specs::kClusterLabel) == run.cluster.name;
}

// Whether the object belongs to a resource that was deleted, with deletionPolicy Delete: then the
// garbage collector is about to remove it, with all else of that cluster.
bool IsFormer(const Run& run, const Json& object) {
  for (const Json& owner : kube::At(object, {"metadata", "ownerReferences"})) {
    if (kube::TextAt(owner, {"kind"}) != "MultiMasterCluster") continue;
    if (kube::TextAt(owner, {"uid"}) != run.cluster.uid) return true;
  }
  return false;
}

Outcome WaitForFormer(Run& run) {
  run.WaitFor("the former cluster of this name to be removed, as its deletionPolicy was Delete",
              "Kubernetes removes it once its pods have stopped");
  return Outcome::Wait();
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
    run.WaitFor("the ConfigMap " + specs::IdentityName(run.cluster) +
                    ", which says which volume is whose: it is gone, the volumes may not be",
                "restore the ConfigMap; nothing is started over data without it");
    return Outcome::Wait();
  }
  const auto zones = ChooseZones(run, {});
  if (!zones.ok()) return Outcome::Retry(zones.status());
  CheckStorageClass(run);
  if (!run.waiting.empty()) return Outcome::Wait();
  specs::Identity identity;
  identity.cluster_id = NewUuid(run.context.random);
  identity.members = identity.founders = specs::PlanMembers(run.cluster, *zones);
  identity.last_id = identity.members.size();
  identity.app_database = true;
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
    const Outcome made = NewIdentity(run);
    if (made.kind != Outcome::Kind::kComplete) return made;
  } else if (IsFormer(run, run.identity_object)) {
    return WaitForFormer(run);
  } else {
    const auto identity = specs::ParseIdentity(run.identity_object);
    if (!identity.ok()) {
      run.WaitFor("the ConfigMap " + name + " cannot be read: " + identity.status().message(),
                  "restore it from a backup");
      return Outcome::Wait();
    }
    run.identity = *identity;
  }
  const std::string in_status = kube::TextAt(run.object, {"status", "clusterId"});
  if (in_status.empty()) {
    const auto written = run.context.api.Patch(
        kube::MultiMasterClusters(), run.cluster.ns, run.cluster.name,
        {{"status", {{"clusterId", run.identity.cluster_id}}}}, {.subresource = "status"});
    if (!written.ok()) return Outcome::Retry(written.status());
  } else if (in_status != run.identity.cluster_id) {
    run.WaitFor("status.clusterId and the ConfigMap " + name + " name different clusters",
                "restore the ConfigMap with cluster id " + in_status);
    return Outcome::Wait();
  }
  const std::vector<std::string> zones = specs::ZonesOf(run.identity);
  for (const std::string& zone : run.cluster.leader_zones) {
    if (std::count(zones.begin(), zones.end(), zone) > 0) continue;
    run.WaitFor("a member in zone " + zone + ", which spec.storage.leaderZones names",
                "name zones that members are in: see status.storage.byZone");
  }
  return Outcome::Complete();
}

namespace {

// Lets the garbage collector delete the object with the resource, if the policy is Delete, or not.
// Other owners stay: the pod of a member that was replaced takes that member's volume along.
Status Own(Run& run, const kube::Resource& resource, const Json& object) {
  const Json& has = kube::At(object, {"metadata", "ownerReferences"});
  Json owners = Json::array();
  for (const Json& owner : has) {
    if (kube::TextAt(owner, {"kind"}) != "MultiMasterCluster") owners.push_back(owner);
  }
  const Json like = specs::IdentityConfigMap(run.cluster, run.identity);
  for (const Json& owner : kube::At(like, {"metadata", "ownerReferences"})) owners.push_back(owner);
  if (kube::BeingDeleted(object) || kube::Covers(has, owners)) return Status::Ok();
  const auto patched = run.context.api.Patch(
      resource, run.cluster.ns, kube::Name(object),
      {{"metadata", {{"uid", kube::Uid(object)}, {"ownerReferences", owners}}}}, {});
  if (patched.ok()) run.changed = true;
  return patched.code() == Code::kNotFound ? Status::Ok() : patched.status();
}

bool IsVolumeOf(const specs::Identity& identity, const Json& disk) {
  return std::any_of(identity.members.begin(), identity.members.end(), [&](const specs::Member& m) {
    return !m.retired && !m.disk_uid.empty() && m.disk_uid == kube::Uid(disk);
  });
}

}  // namespace

// Follows spec.deletionPolicy when it is changed later: a cluster that was made with Delete and now
// says Retain keeps its volumes. This is what somebody relies on who then deletes the resource, so
// it is done early, also while the cluster is paused or its identity is lost, and from what the API
// server itself says, not the caches. What is made later has its owner from the start.
Outcome EnsureOwnership(Run& run) {
  const bool owned = run.cluster.deletion_policy == api::DeletionPolicy::kDelete;
  const std::string policy = owned ? "Delete" : "Retain";
  const std::string wanted = std::to_string(run.cluster.generation) + "/" + policy;
  if (run.memory.ownership == wanted) {
    run.data_policy = policy;
    return Outcome::Complete();
  }
  kube::Api& api = run.context.api;
  const std::string& ns = run.cluster.ns;
  const auto identity_object = api.Get(kube::ConfigMaps(), ns, specs::IdentityName(run.cluster));
  const auto secret = api.Get(kube::Secrets(), ns, specs::SecretName(run.cluster));
  const auto app_secret = api.Get(kube::Secrets(), ns, specs::AppSecretName(run.cluster));
  const auto disks = api.List(kube::PersistentVolumeClaims(), ns,
                              std::string(specs::kClusterLabel) + "=" + run.cluster.name);
  for (const Status& read :
       {identity_object.status(), secret.status(), app_secret.status(), disks.status()}) {
    if (!read.ok() && read.code() != Code::kNotFound) return Outcome::Retry(read);
  }
  if (identity_object.ok() && IsFormer(run, *identity_object)) {
    return Outcome::Complete();  // EnsureIdentity waits
  }
  const auto identity = specs::ParseIdentity(identity_object.ok() ? *identity_object : Json());
  if (owned && !identity.ok()) return Outcome::Complete();  // it says which volumes are whose
  Status status;
  if (identity_object.ok()) status = Own(run, kube::ConfigMaps(), *identity_object);
  for (const Result<Json>* found : {&secret, &app_secret}) {
    if (status.ok() && found->ok() && IsOurs(run, **found)) {
      status = Own(run, kube::Secrets(), **found);
    }
  }
  for (const Json& disk : disks->items) {
    if (!status.ok()) break;
    if (!owned || IsVolumeOf(*identity, disk)) {
      status = Own(run, kube::PersistentVolumeClaims(), disk);
    }
  }
  if (!status.ok()) return Outcome::Retry(status);
  run.memory.ownership = wanted;
  run.data_policy = policy;
  return Outcome::Complete();
}

namespace {

constexpr int64_t kSecretAgeSeconds = 300;
constexpr int64_t kSecretAgeTroubledSeconds = 5;

// Describes a Secret with the connection details of one role.
struct LoginSecret {
  std::string name;
  Json (*build)(const api::Cluster& cluster, const std::string& password);
  std::string& password;     // as last seen
  const char* owner;         // for messages
  const char* new_password;  // what the user has to know when the password was lost
};

// Makes the Secret, or what differs in it.
Status MakeSecret(Run& run, const LoginSecret& secret) {
  kube::Api& api = run.context.api;
  const auto found = api.Get(kube::Secrets(), run.cluster.ns, secret.name);
  std::string& password = secret.password;
  if (found.code() == Code::kNotFound) {
    // A writer that has served had one, whoever was the operator then.
    const bool again = !run.memory.secret_checked.empty() ||
                       std::any_of(run.pods.begin(), run.pods.end(), [](const auto& entry) {
                         return kube::Label(entry.second, specs::kRoleLabel) == "writer" &&
                                !kube::Label(entry.second, specs::kServingLabel).empty();
                       });
    const bool is_new = password.empty();
    if (is_new) password = NewPassword(run.context.random);
    const Status made = api.Create(kube::Secrets(), secret.build(run.cluster, password)).status();
    if (!made.ok()) return Made(run, "the Secret " + secret.name, made);
    if (again) {
      run.Event(
          "Warning", "SecretRecreated",
          "the Secret " + secret.name + " was gone" +
              (is_new ? ", and has a new password, " + std::string(secret.new_password) : ""));
    }
    return Status::Ok();
  }
  if (!found.ok()) return found.status();
  if (!IsOurs(run, *found)) {
    run.WaitFor("the name of the Secret " + kube::Name(*found) + ": another owns it",
                "delete or rename that object; if it is this cluster's, give it the label " +
                    std::string(specs::kClusterLabel) + "=" + run.cluster.name);
    return Status::Ok();
  }
  const auto kept = kube::DecodeBase64(kube::TextAt(*found, {"data", "password"}));
  if (!kept.ok() || kept->empty()) {
    run.WaitFor("a password in the Secret " + kube::Name(*found),
                std::string("put ") + secret.owner + "'s password into it");
    return Status::Ok();
  }
  password = *kept;
  const Json wanted = secret.build(run.cluster, password);
  bool same = true;
  for (const auto& [key, value] : wanted["stringData"].items()) {
    const auto has = kube::DecodeBase64(kube::TextAt(*found, {"data", key.c_str()}));
    same &= has.ok() && value == *has;
  }
  if (!same) {
    const Status changed = api.Patch(kube::Secrets(), run.cluster.ns, kube::Name(*found),
                                     {{"stringData", wanted["stringData"]}}, {})
                               .status();
    RETURN_IF_ERROR(Made(run, "a change of the Secret " + kube::Name(*found), changed));
  }
  return Own(run, kube::Secrets(), *found);
}

}  // namespace

// Secrets are neither listed nor watched (the operator has no right to): this one is read when what
// it depends on changes, now and then, and often while a writer does not come up, as it does not
// without its Secret.
Outcome EnsureSecret(Run& run) {
  const std::string made_for = run.cluster.uid + "/" + std::to_string(run.cluster.writers) + "/" +
                               std::to_string(static_cast<int>(run.cluster.deletion_policy));
  bool troubled = false;
  for (int n = 0; n < run.cluster.writers; ++n) {
    const auto pod = run.pods.find(specs::WriterName(run.cluster, n));
    troubled |= pod == run.pods.end() || !PodReady(pod->second);
  }
  const int64_t age = run.context.now() - run.memory.secret_checked_at;
  if (run.memory.secret_checked == made_for && age >= 0 &&
      age < (troubled ? kSecretAgeTroubledSeconds : kSecretAgeSeconds)) {
    return Outcome::Complete();
  }
  const size_t waiting = run.waiting.size();
  Status status =
      MakeSecret(run, {specs::SecretName(run.cluster), specs::SuperuserSecret, run.memory.password,
                       "the superuser", "which writers take within two minutes"});
  if (status.ok() && run.identity.app_database) {
    status = MakeSecret(
        run, {specs::AppSecretName(run.cluster), specs::AppSecret, run.memory.app_password,
              "the role app", "which takes effect with ALTER ROLE app PASSWORD"});
  }
  if (!status.ok()) return Outcome::Retry(status);
  if (run.waiting.size() > waiting) return Outcome::Complete();  // looked at again in the next run
  run.memory.secret_checked = made_for;
  run.memory.secret_checked_at = run.context.now();
  return Outcome::Complete();
}

namespace {

// Makes the object, or what differs in it. A merge takes away what is null in `wanted`; an apply
// what an earlier one had.
Status EnsureOne(Run& run, const kube::Resource& resource, kube::PatchType type,
                 const std::string& name, const Json& wanted,
                 const std::map<std::string, Json>& actual) {
  const auto found = actual.find(name);
  if (found == actual.end()) {
    const Status made = run.context.api.Create(resource, wanted).status();
    if (made.code() == Code::kAlreadyExists) {
      // Either the cache is behind, or it is somebody else's: then it is not touched.
      const auto there = run.context.api.Get(resource, run.cluster.ns, name);
      if (there.ok() && !IsOurs(run, *there)) {
        run.WaitFor("the name of the " + resource.kind + " " + name + ": another owns it",
                    "delete or rename that object");
      }
      return Status::Ok();
    }
    run.changed |= made.ok();
    return made;
  }
  if (kube::BeingDeleted(found->second) || kube::Covers(found->second, wanted)) return Status::Ok();
  const auto applied =
      run.context.api.Patch(resource, run.cluster.ns, name, wanted,
                            {.type = type, .subresource = {}, .field_manager = specs::kManagedBy});
  run.changed |= applied.ok();
  return applied.status();
}

Status Ensure(Run& run, const kube::Resource& resource, kube::PatchType type,
              const std::map<std::string, Json>& wanted,
              const std::map<std::string, Json>& actual) {
  Status failed;
  for (const auto& [name, object] : wanted) {
    const Status status = EnsureOne(run, resource, type, name, object, actual);
    Keep(&failed, Made(run, "the " + resource.kind + " " + name, status));
  }
  return failed;
}

Status Remove(Run& run, const kube::Resource& resource, const Json& object) {
  const Status status =
      run.context.api.Delete(resource, run.cluster.ns, kube::Name(object), {kube::Uid(object)});
  return status.code() == Code::kNotFound ? Status::Ok() : status;
}

}  // namespace

Outcome EnsureServices(Run& run) {
  const auto wanted = specs::Services(run.cluster);
  Status failed = Ensure(run, kube::Services(), kube::PatchType::kApply, wanted, run.services);
  const auto budgets = specs::DisruptionBudgets(run.cluster, run.identity);
  Keep(&failed,
       Ensure(run, kube::PodDisruptionBudgets(), kube::PatchType::kMerge, budgets, run.budgets));
  for (const auto& [name, budget] : run.budgets) {
    if (budgets.count(name) > 0 || kube::BeingDeleted(budget)) continue;
    Keep(&failed, Remove(run, kube::PodDisruptionBudgets(), budget));
  }
  for (const auto& [name, service] : run.services) {
    // The instance endpoint of a writer that was scaled away goes after its pod.
    if (wanted.count(name) > 0 || run.pods.count(name) > 0) continue;
    Keep(&failed, Remove(run, kube::Services(), service));
  }
  return failed.ok() ? Outcome::Complete() : Outcome::Retry(failed);
}

namespace {

enum class DiskState { kReady, kWait };

// Header of reconciler.h: why no pod ever starts on an empty disk where data should be.
Result<DiskState> EnsureDisk(Run& run, specs::Member& member) {
  const std::string name = specs::DiskName(member);
  const auto found = run.disks.find(name);
  Json disk = found == run.disks.end() ? Json() : found->second;
  if (disk.is_null()) {  // the cache may be behind: ask before calling it gone
    auto live = run.context.api.Get(kube::PersistentVolumeClaims(), run.cluster.ns, name);
    if (!live.ok() && live.code() != Code::kNotFound) return live.status();
    if (live.ok()) disk = std::move(*live);
  }
  if (disk.is_null() && !member.disk_uid.empty()) {
    // Nobody waits for one that is being replaced, or that another is about to stand in for.
    const specs::Member* fresh = specs::Replacement(run.identity);
    if (member.joining || member.leaving ||
        (fresh != nullptr && (fresh->replaces == member.id || fresh->id == member.id))) {
      return DiskState::kWait;
    }
    run.WaitFor("the volume " + name + " of member " + std::to_string(member.id) +
                    ": it is gone, and with it the member's log",
                "restore the PersistentVolumeClaim; a member without its log is never started, but "
                "replaced (spec.storage.replaceAfterSeconds, or a ReplaceMember)");
    return DiskState::kWait;
  }
  if (disk.is_null()) {
    // The identity in the cache may be older than the volume's entry: then this is not a new
    // member.
    ASSIGN_OR_RETURN(const Json live, run.context.api.Get(kube::ConfigMaps(), run.cluster.ns,
                                                          specs::IdentityName(run.cluster)));
    if (kube::At(live, {"data"}) != kube::At(run.identity_object, {"data"})) {
      return Status(Code::kConflict, "the identity has changed meanwhile");
    }
    auto made = run.context.api.Create(kube::PersistentVolumeClaims(),
                                       specs::Disk(run.cluster, run.identity, member));
    if (!made.ok()) {
      RETURN_IF_ERROR(Made(run, "the volume " + name, made.status()));
      return DiskState::kWait;
    }
    disk = std::move(*made);
    run.changed = true;
  }
  if (kube::BeingDeleted(disk)) {
    run.WaitFor("the volume " + name + " is being deleted", "its pod keeps it until it stops");
    return DiskState::kWait;
  }
  const bool is_its_own = member.disk_uid == specs::kDiskByLabels
                              ? kube::Label(disk, specs::kMemberLabel) == std::to_string(member.id)
                              : member.disk_uid.empty() || member.disk_uid == kube::Uid(disk);
  if (kube::Label(disk, specs::kClusterIdLabel) != run.identity.cluster_id || !is_its_own) {
    run.WaitFor("the volume " + name + " is not the one of member " + std::to_string(member.id),
                "restore the member's own PersistentVolumeClaim");
    return DiskState::kWait;
  }
  member.disk_uid = kube::Uid(disk);
  const auto has =
      api::ParseQuantity(kube::TextAt(disk, {"spec", "resources", "requests", "storage"}));
  const auto wants = api::ParseQuantity(run.cluster.size);
  if (has.ok() && wants.ok() && *has < *wants) {
    const auto grown = run.context.api.Patch(
        kube::PersistentVolumeClaims(), run.cluster.ns, name,
        {{"spec", {{"resources", {{"requests", {{"storage", run.cluster.size}}}}}}}}, {});
    if (!grown.ok()) {
      run.WaitFor("the volume " + name + " to grow: " + grown.status().message(),
                  "let its storage class expand volumes (allowVolumeExpansion), or replace the "
                  "members one after the other: new volumes have the new size");
    }
  }
  return DiskState::kReady;
}

Status CreatePod(Run& run, const Json& pod) {
  const Status made = run.context.api.Create(kube::Pods(), pod).status();
  if (made.code() == Code::kAlreadyExists) {  // the cache is behind
    run.Again(env::Duration(1'000'000));
    return Status::Ok();
  }
  if (!made.ok()) {
    run.pod_refused = true;
    return Made(run, "the pod " + kube::Name(pod), made);
  }
  run.changed = true;
  run.Event("Normal", "PodCreated", "pod " + kube::Name(pod));
  return Status::Ok();
}

}  // namespace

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

Outcome EnsureMembers(Run& run) {
  Status failed;  // the other members do not wait for it
  std::set<uint64_t> startable, unrecorded;
  for (specs::Member& member : run.identity.members) {
    if (member.retired) continue;
    const std::string recorded = member.disk_uid;
    const auto disk = EnsureDisk(run, member);
    if (!disk.ok()) {
      Keep(&failed, disk.status());
      continue;
    }
    if (member.disk_uid != recorded) unrecorded.insert(member.id);
    if (*disk == DiskState::kReady) startable.insert(member.id);
  }
  if (!unrecorded.empty()) {
    const Status written = WriteIdentity(run);
    Keep(&failed, written);
    if (written.ok()) unrecorded.clear();
  }
  for (const specs::Member& member : run.identity.members) {
    if (run.pods.count(member.pod) > 0 || startable.count(member.id) == 0) continue;
    if (unrecorded.count(member.id) > 0)
      continue;  // no pod before its volume's uid is written down
    Keep(&failed,
         CreatePod(run, specs::MemberPod(run.cluster, run.identity, member, run.context.images)));
  }
  return failed.ok() ? Outcome::Complete() : Outcome::Retry(failed);
}

namespace {

// Seconds, so that it also rises when an operator begins that knows of no pod before.
int64_t NextRank(Run& run) {
  int64_t& last = run.memory.writer_rank;
  for (const auto& [name, pod] : run.pods) {
    const std::string rank = kube::Annotation(pod, specs::kRankAnnotation);
    last = std::max<int64_t>(last, std::strtoll(rank.c_str(), nullptr, 10));
  }
  return last = std::max(last + 1, run.context.now());
}

}  // namespace

Outcome EnsureWriters(Run& run) {
  Status failed;
  for (int n = 0; n < run.cluster.writers; ++n) {
    if (run.pods.count(specs::WriterName(run.cluster, n)) > 0) continue;
    Keep(&failed, CreatePod(run, specs::WriterPod(run.cluster, run.identity, n, run.context.images,
                                                  NextRank(run))));
  }
  return failed.ok() ? Outcome::Complete() : Outcome::Retry(failed);
}

}  // namespace borealis::reconcile
