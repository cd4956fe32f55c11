#include "operator/reconcile/database/declared.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <mutex>
#include <set>

#include "operator/api/schema.h"
#include "operator/reconcile/pod_view.h"
#include "operator/reconcile/secrets/store.h"

namespace borealis::reconcile {
namespace {

constexpr const char* kDropFinalizer = "borealisdb.io/drop";
// After so long the finalizer is released whatever happens: it must never block a namespace.
constexpr int64_t kDropSecondsMax = 60;
constexpr env::Duration kDeclaredRetry = std::chrono::seconds(3);

std::string ClusterNameOf(const Json& object) {
  return kube::TextAt(object, {"spec", "clusterRef", "name"});
}

std::string ConnectionSecretName(const DeclaredKind& kind, const Json& object) {
  const std::string given = kube::TextAt(object, {"spec", "secretName"});
  return given.empty() ? ClusterNameOf(object) + kind.infix + kube::Name(object) : given;
}

std::string GenerationMark(const Declared& run) {
  return kube::TextAt(run.cluster.status, {"clusterId"}) + "/" +
         std::to_string(kube::IntAt(run.object, {"metadata", "generation"}));
}

Status PatchDeclaredStatus(Declared& run, const Json& fields) {
  if (kube::Covers(kube::At(run.object, {"status"}), fields)) return Status::Ok();
  ASSIGN_OR_RETURN(
      const Json patched,
      run.context.api.Patch(*run.kind.resource, kube::Namespace(run.object), kube::Name(run.object),
                            {{"status", fields}}, {.subresource = "status"}));
  run.object["status"] = kube::At(patched, {"status"});
  return Status::Ok();
}

Status SetFinalizer(Declared& run, bool wanted) {
  const Json& present = kube::At(run.object, {"metadata", "finalizers"});
  if ((std::count(present.begin(), present.end(), kDropFinalizer) > 0) == wanted)
    return Status::Ok();
  Json finalizers = wanted ? Json::array({kDropFinalizer}) : Json::array();
  for (const Json& other : present) {
    if (other != kDropFinalizer) finalizers.push_back(other);
  }
  const Json patch = {
      {"metadata",
       {{"finalizers", finalizers},
        {"resourceVersion", kube::At(run.object, {"metadata", "resourceVersion"})}}}};
  const auto patched = run.context.api.Patch(*run.kind.resource, kube::Namespace(run.object),
                                             kube::Name(run.object), patch, {});
  return patched.code() == Code::kNotFound ? Status::Ok() : patched.status();
}

// Fills in spec, name and cluster.
Status ReadDeclared(Declared& run) {
  ASSIGN_OR_RETURN(run.spec, api::ReadSpec(run.kind.resource->kind, run.object));
  run.name = SqlNameOf(run.object);
  RETURN_IF_ERROR(run.kind.check_name(run.name));
  const std::string ns = kube::Namespace(run.object), cluster = ClusterNameOf(run.object);
  const Json first = FindDeclared(run.context, *run.kind.resource, ns, cluster, run.name);
  if (!first.is_null() && kube::Uid(first) != kube::Uid(run.object)) {
    return InvalidArgument("the " + run.kind.resource->kind + " " + kube::Name(first) +
                           " manages " + specs::QuoteName(run.name) +
                           " already; delete one of the two");
  }
  ASSIGN_OR_RETURN(run.cluster, SqlCluster(run.context, ns, cluster));
  return Status::Ok();
}

Status ReportDeclared(Declared& run, const Status& outcome) {
  const Json& before = ConditionOf(run.object, "Ready");
  const int64_t generation = kube::IntAt(run.object, {"metadata", "generation"});
  Json ready = {{"type", "Ready"},
                {"status", outcome.ok() ? "True" : "False"},
                {"reason", outcome.ok()                           ? "Applied"
                           : outcome.code() == Code::kUnavailable ? "Waiting"
                                                                  : "Refused"},
                {"message", outcome.ok() ? "applied" : outcome.message()},
                {"observedGeneration", generation}};
  ready["lastTransitionTime"] = kube::At(before, {"status"}) == ready["status"]
                                    ? kube::TextAt(before, {"lastTransitionTime"})
                                    : kube::FormatTime(run.context.now());
  if (ready["reason"] == "Refused" && kube::At(before, {"message"}) != ready["message"]) {
    run.context.events.Record(run.object, "Warning", "Refused", outcome.message());
  }
  run.status["observedGeneration"] = generation;
  run.status["conditions"] = Json::array({std::move(ready)});
  return PatchDeclaredStatus(run, run.status);
}

Next FinalizeDeclared(Declared& run) {
  const Json& finalizers = kube::At(run.object, {"metadata", "finalizers"});
  if (std::count(finalizers.begin(), finalizers.end(), kDropFinalizer) == 0) return {};
  const Json cluster = run.context.reader.Get(
      kube::MultiMasterClusters(), kube::Namespace(run.object), ClusterNameOf(run.object));
  // Only what this resource has managed in this very cluster is dropped.
  const std::string id = kube::TextAt(cluster, {"status", "clusterId"});
  if (id.empty() || kube::BeingDeleted(cluster) ||
      !kube::TextAt(run.object, {"status", "applied"}).starts_with(id) ||
      kube::TextAt(run.object, {"spec", "reclaimPolicy"}) != "Delete") {
    return {SetFinalizer(run, false)};
  }
  Status dropped = ReadDeclared(run);
  if (dropped.ok()) dropped = run.kind.drop(run);
  const int64_t since =
      kube::ParseTime(kube::TextAt(run.object, {"metadata", "deletionTimestamp"}));
  if (!dropped.ok() && run.context.now() - since < kDropSecondsMax) {
    return {ReportDeclared(run, Unavailable("cannot drop it yet: " + dropped.message())),
            kDeclaredRetry};
  }
  if (!dropped.ok()) {
    run.context.events.Record(
        run.object, "Warning", "NotDropped",
        specs::QuoteName(SqlNameOf(run.object)) + " stays in the cluster: " + dropped.message());
  }
  return {SetFinalizer(run, false)};
}

Next ReconcileDeclared(Declared& run) {
  if (kube::BeingDeleted(run.object)) return FinalizeDeclared(run);
  const Status finalizer =
      SetFinalizer(run, kube::TextAt(run.object, {"spec", "reclaimPolicy"}) == "Delete");
  if (!finalizer.ok()) return {finalizer};
  Status outcome = ReadDeclared(run);
  if (outcome.ok()) outcome = run.kind.apply(run);
  if (outcome.code() == Code::kConflict) return {Status::Ok(), std::chrono::milliseconds(200)};
  if (outcome.ok()) run.status["applied"] = GenerationMark(run);
  Next next = {ReportDeclared(run, outcome)};
  if (outcome.code() == Code::kUnavailable) next.again = kDeclaredRetry;
  return next;
}

// The last password of each resource.
class PasswordMemory {
 public:
  std::string Take(const std::string& key) {
    const std::lock_guard lock(mu_);
    auto entry = passwords_.extract(key);
    return entry.empty() ? "" : std::move(entry.mapped());
  }
  void Put(const std::string& key, std::string password) {
    const std::lock_guard lock(mu_);
    passwords_[key] = std::move(password);
  }

 private:
  std::mutex mu_;
  std::map<std::string, std::string> passwords_;  // guarded by mu_
};

}  // namespace

bool Declared::IsApplied() const {
  return kube::TextAt(object, {"status", "applied"}) == GenerationMark(*this);
}

Result<std::vector<std::string>> Declared::RecordGranted(const std::vector<std::string>& roles,
                                                         SqlSession& session) {
  std::set<std::string> all(roles.begin(), roles.end());
  std::vector<std::string> earlier;
  for (const Json& entry : kube::At(object, {"status", "granted"})) {
    const auto role = entry.get<std::string>();
    all.insert(role);
    ASSIGN_OR_RETURN(const bool exists, session.HasRole(role));
    if (exists) earlier.push_back(role);
  }
  RETURN_IF_ERROR(PatchDeclaredStatus(*this, {{"granted", all}}));
  return earlier;
}

Result<std::string> Declared::OwnPassword() {
  ASSIGN_OR_RETURN(const Json secret,
                   ReadSecret(context, cluster.ns, ConnectionSecretName(kind, object)));
  // After a change of a Database's owner the Secret still has the former owner's.
  const bool own = kube::Label(secret, specs::kClusterLabel) == cluster.name &&
                   EntryOf(DataOf(secret), "user") == name;
  if (own && !PasswordIn(secret).empty()) known_password = PasswordIn(secret);
  if (known_password.empty()) known_password = NewPassword(context.random);
  return known_password;
}

Result<Json> Declared::EnsureSecret(const specs::Login& login) {
  const std::string secret_name = ConnectionSecretName(kind, object);
  ASSIGN_OR_RETURN(const Json present, ReadSecret(context, cluster.ns, secret_name));
  const std::string owner = specs::HashOf(kube::Name(object));
  if (!present.is_null() && kube::Label(present, kind.label) != owner) {
    return InvalidArgument("the Secret " + secret_name +
                           " belongs to somebody else; set spec.secretName");
  }
  Json metadata = specs::Metadata(cluster, secret_name, "", false);
  metadata["labels"][kind.label] = owner;
  metadata["ownerReferences"] =
      specs::OwnerReferences(kind.resource->kind, kube::Name(object), kube::Uid(object));
  status["secretName"] = secret_name;
  return WriteSecret(context, present, ConnectionSecret(context, cluster, metadata, login));
}

std::string SqlNameOf(const Json& object) {
  const std::string given = kube::TextAt(object, {"spec", "name"});
  return given.empty() ? kube::Name(object) : given;
}

Json FindDeclared(const Context& context, const kube::Resource& resource, const std::string& ns,
                  const std::string& cluster, const std::string& sql_name) {
  const auto rank = [](const Json& object) {
    return std::tuple(kube::TextAt(object, {"status", "applied"}).empty(),
                      kube::TextAt(object, {"metadata", "creationTimestamp"}), kube::Name(object));
  };
  Json first;
  for (Json& object : context.reader.List(resource, ns)) {
    if (ClusterNameOf(object) != cluster || SqlNameOf(object) != sql_name) continue;
    if (first.is_null() || rank(object) < rank(first)) first = std::move(object);
  }
  return first;
}

Result<api::Cluster> SqlCluster(const Context& context, const std::string& ns,
                                const std::string& name) {
  const Json object = context.reader.Get(kube::MultiMasterClusters(), ns, name);
  if (object.is_null()) return Unavailable("the cluster " + name + " does not exist");
  auto cluster = api::ParseCluster(object);
  if (!cluster.ok()) return Unavailable("the cluster " + name + " is invalid");
  if (cluster->paused) return Unavailable("the cluster " + name + " is paused");
  const auto identity = specs::ParseIdentity(
      context.reader.Get(kube::ConfigMaps(), ns, specs::IdentityName(*cluster)));
  if (!identity.ok() || kube::TextAt(object, {"status", "clusterId"}) != identity->cluster_id) {
    return Unavailable("the cluster " + name + " has not started yet");
  }
  if (identity->revision.legacy()) {
    return Unavailable("the cluster " + name + " runs release 0.1; raise its spec.version");
  }
  cluster->app_secret = identity->app_secret;
  return cluster;
}

Controller DeclaredController(const Context& context, const DeclaredKind& kind) {
  const auto reconcile = [context, &kind, memory = std::make_shared<PasswordMemory>()](
                             const std::string& ns, const std::string& name) -> Next {
    std::string password = memory->Take(ns + "/" + name);
    Declared run = {.context = context,
                    .kind = kind,
                    .object = context.reader.Get(*kind.resource, ns, name),
                    .known_password = password};
    if (run.object.is_null()) return {};
    Next next = ReconcileDeclared(run);
    memory->Put(ns + "/" + name, std::move(password));
    return next;
  };
  const auto references = [context, &kind](const Json& object) {
    std::vector<Reference> all = kind.references(context, object);
    all.push_back({&kube::MultiMasterClusters(), ClusterNameOf(object)});
    all.push_back({&kube::Secrets(), ClusterNameOf(object) + "-tls"});
    all.push_back({&kube::Secrets(), ConnectionSecretName(kind, object)});
    return all;
  };
  return {.name = kind.resource->plural,
          .kind = kind.resource,
          .reconcile = reconcile,
          .references = references,
          .queue = "sql"};
}

}  // namespace borealis::reconcile
