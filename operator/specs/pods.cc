#include <algorithm>

#include "operator/specs/internal.h"

namespace borealis::specs {
namespace {

std::string Listen(int port) {
  return "0.0.0.0:" + std::to_string(port);
}

Json HttpProbe(const char* path, int initial, int period, int failures) {
  return {{"httpGet", {{"path", path}, {"port", kHttpPort}}},
          {"initialDelaySeconds", initial},
          {"periodSeconds", period},
          {"timeoutSeconds", 2},
          {"failureThreshold", failures}};
}

// What "restricted" Pod Security asks for, and a root file system that cannot be written.
Json ContainerSecurity() {
  return {{"allowPrivilegeEscalation", false},
          {"readOnlyRootFilesystem", true},
          {"runAsNonRoot", true},
          {"capabilities", {{"drop", {"ALL"}}}}};
}

Json PodSecurity() {
  return {{"runAsNonRoot", true},
          {"runAsUser", 65532},
          {"runAsGroup", 65532},
          {"fsGroup", 65532},
          {"fsGroupChangePolicy", "OnRootMismatch"},
          {"seccompProfile", {{"type", "RuntimeDefault"}}}};
}

Json InZone(const std::string& zone) {
  return {{"matchExpressions",
           Json::array({{{"key", kZoneNodeLabel}, {"operator", "In"}, {"values", {zone}}}})}};
}

// Pods of the same cluster and role rather stand on different nodes.
Json Apart(const api::Cluster& cluster, const char* role) {
  return {{"preferredDuringSchedulingIgnoredDuringExecution",
           Json::array(
               {{{"weight", 50},
                 {"podAffinityTerm",
                  {{"topologyKey", "kubernetes.io/hostname"},
                   {"labelSelector",
                    {{"matchLabels", {{kClusterLabel, cluster.name}, {kRoleLabel, role}}}}}}}}})}};
}

Json EmptyPodSpec() {
  return {{"securityContext", PodSecurity()},
          {"automountServiceAccountToken", false},
          {"enableServiceLinks", false},
          {"restartPolicy", "Always"}};
}

// What becomes of a pod whose node Kubernetes does not hear from: it is deleted after so many
// seconds; never if that is negative.
Json Tolerations(int seconds) {
  Json all = Json::array();
  for (const char* taint : {"node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable"}) {
    all.push_back({{"key", taint}, {"operator", "Exists"}, {"effect", "NoExecute"}});
    if (seconds >= 0) all.back()["tolerationSeconds"] = seconds;
  }
  return all;
}

// The hash covers the whole spec: a pod whose annotation differs from the wanted one is outdated.
Json Finish(Json metadata, Json spec) {
  metadata["annotations"][kHashAnnotation] = HashOf(spec.dump());
  return {{"apiVersion", "v1"},
          {"kind", "Pod"},
          {"metadata", std::move(metadata)},
          {"spec", std::move(spec)}};
}

// "1=host:port@zone", as members and writers are told.
std::vector<std::string> MemberFlags(const api::Cluster& cluster, const char* flag,
                                     const std::vector<Member>& members) {
  std::vector<std::string> flags;
  for (const Member& m : members) {
    flags.push_back(flag + std::to_string(m.id) + "=" + MemberAddress(cluster, m) + "@" + m.zone);
  }
  return flags;
}

}  // namespace

std::string MemberAddress(const api::Cluster& cluster, const Member& member) {
  return member.pod + "." + HeadlessName(cluster) + ":" + std::to_string(kFramesPort);
}

Json MemberPod(const api::Cluster& cluster, const Identity& identity, const Member& member,
               const Images& images) {
  std::vector<std::string> command = {"/usr/bin/borealis-storage",
                                      "--member-id=" + std::to_string(member.id),
                                      "--cluster-id=" + identity.cluster_id,
                                      "--zone=" + member.zone,
                                      "--data-dir=/data/borealis",
                                      "--listen=" + Listen(kFramesPort),
                                      "--admin-listen=" + Listen(kAdminPort),
                                      "--http-listen=" + Listen(kHttpPort)};
  const bool founder = std::any_of(identity.founders.begin(), identity.founders.end(),
                                   [&member](const Member& f) { return f.id == member.id; });
  const std::vector<std::string> group = founder
                                             ? MemberFlags(cluster, "--peer=", identity.founders)
                                             : std::vector<std::string>{"--join"};
  command.insert(command.end(), group.begin(), group.end());
  // Only where it is wanted: others' pods stay as they are.
  std::string leader_zones;
  for (const std::string& zone : cluster.leader_zones) {
    leader_zones += (leader_zones.empty() ? "" : ",") + zone;
  }
  if (!leader_zones.empty()) command.push_back("--leader-zones=" + leader_zones);
  if (cluster.chaos_enabled) command.push_back("--chaos-enabled");

  Json container = {{"name", "storage"},
                    {"image", images.storage},
                    {"imagePullPolicy", images.pull_policy},
                    {"command", command},
                    {"securityContext", ContainerSecurity()},
                    {"ports", Json::array({{{"name", "frames"}, {"containerPort", kFramesPort}},
                                           {{"name", "admin"}, {"containerPort", kAdminPort}},
                                           {{"name", "http"}, {"containerPort", kHttpPort}}})},
                    {"readinessProbe", HttpProbe("/readyz", 0, 2, 2)},
                    // It reads its log first, which takes minutes when that is large and the disk
                    // slow. To begin again would never end.
                    {"startupProbe", HttpProbe("/healthz", 0, 2, 43200)},
                    {"livenessProbe", HttpProbe("/healthz", 0, 10, 12)},
                    {"volumeMounts", Json::array({{{"name", "data"}, {"mountPath", "/data"}},
                                                  {{"name", "tmp"}, {"mountPath", "/tmp"}}})}};
  if (!cluster.storage_resources.empty()) container["resources"] = cluster.storage_resources;
  Json spec = EmptyPodSpec();
  spec["hostname"] = member.pod;
  spec["subdomain"] = HeadlessName(cluster);
  spec["terminationGracePeriodSeconds"] = 30;
  spec["containers"] = Json::array({std::move(container)});
  spec["volumes"] =
      Json::array({{{"name", "data"}, {"persistentVolumeClaim", {{"claimName", DiskName(member)}}}},
                   {{"name", "tmp"}, {"emptyDir", Json::object()}}});
  spec["affinity"] = {{"nodeAffinity",
                       {{"requiredDuringSchedulingIgnoredDuringExecution",
                         {{"nodeSelectorTerms", Json::array({InZone(member.zone)})}}}}},
                      {"podAntiAffinity", Apart(cluster, "storage")}};
  Json metadata = Metadata(cluster, member.pod, "storage", true);
  metadata["labels"][kMemberLabel] = std::to_string(member.id);
  metadata["labels"][kZoneLabel] = member.zone;
  metadata["labels"][kInstanceLabel] = member.pod;
  Json pod = Finish(std::move(metadata), std::move(spec));
  // Nobody could take its place on another node before it has stopped on this one. Deleted during a
  // cut, all members behind it would stop together when that heals. Not in the hash: nobody is
  // started anew for it.
  pod["spec"]["tolerations"] = Tolerations(-1);
  return pod;
}

Json WriterPod(const api::Cluster& cluster, const Identity& identity, int ordinal,
               const Images& images, int64_t rank) {
  const std::string name = WriterName(cluster, ordinal);
  // Writers go round the zones that hold members.
  const std::vector<std::string> zones = ZonesOf(identity);
  const std::string zone = zones.empty() ? "" : zones[static_cast<size_t>(ordinal) % zones.size()];
  std::vector<std::string> command = {"/usr/bin/borealis-writer", "--name=" + name,
                                      "--cluster-id=" + identity.cluster_id, "--zone=" + zone};
  command.insert(command.end(),
                 {"--listen=" + Listen(kSqlPort), "--admin-listen=" + Listen(kAdminPort),
                  "--http-listen=" + Listen(kHttpPort), "--superuser=postgres",
                  "--superuser-password-file=/etc/borealis/superuser/password"});
  if (identity.app_database) {
    command.insert(command.end(), {"--initial-database=app", "--initial-owner=app",
                                   "--initial-owner-password-file=/etc/borealis/app/password"});
  }
  if (cluster.chaos_enabled) command.push_back("--chaos-enabled");

  Json container = {
      {"name", "writer"},
      {"image", images.writer},
      {"imagePullPolicy", images.pull_policy},
      {"command", command},
      {"securityContext", ContainerSecurity()},
      {"ports", Json::array({{{"name", "postgresql"}, {"containerPort", kSqlPort}},
                             {{"name", "admin"}, {"containerPort", kAdminPort}},
                             {{"name", "http"}, {"containerPort", kHttpPort}}})},
      {"readinessProbe", HttpProbe("/readyz", 0, 1, 2)},
      {"livenessProbe", HttpProbe("/healthz", 30, 10, 12)},
      {"volumeMounts",
       Json::array(
           {{{"name", "superuser"}, {"mountPath", "/etc/borealis/superuser"}, {"readOnly", true}},
            {{"name", "tmp"}, {"mountPath", "/tmp"}}})}};
  if (!cluster.writer_resources.empty()) container["resources"] = cluster.writer_resources;
  Json spec = EmptyPodSpec();
  spec["hostname"] = name;
  spec["terminationGracePeriodSeconds"] = 30;
  spec["containers"] = Json::array({std::move(container)});
  spec["volumes"] =
      Json::array({{{"name", "superuser"},
                    {"secret",
                     {{"secretName", SecretName(cluster)},
                      {"items", Json::array({{{"key", "password"}, {"path", "password"}}})}}}},
                   {{"name", "tmp"}, {"emptyDir", Json::object()}}});
  if (identity.app_database) {
    spec["containers"][0]["volumeMounts"].push_back(
        {{"name", "app"}, {"mountPath", "/etc/borealis/app"}, {"readOnly", true}});
    spec["volumes"].push_back(
        {{"name", "app"},
         {"secret",
          {{"secretName", AppSecretName(cluster)},
           {"items", Json::array({{{"key", "password"}, {"path", "password"}}})}}}});
  }
  // Preferred, not required: with its zone gone a writer runs elsewhere.
  spec["affinity"] = {{"podAntiAffinity", Apart(cluster, "writer")}};
  if (!zone.empty()) {
    spec["affinity"]["nodeAffinity"] = {
        {"preferredDuringSchedulingIgnoredDuringExecution",
         Json::array({{{"weight", 100}, {"preference", InZone(zone)}}})}};
  }
  // A writer holds no data: it moves off a lost node soon.
  spec["tolerations"] = Tolerations(15);
  Json metadata = Metadata(cluster, name, "writer", true);
  metadata["labels"][kZoneLabel] = zone;
  metadata["labels"][kInstanceLabel] = name;
  Json pod = Finish(std::move(metadata), std::move(spec));
  // Not in the hash: the members tell a writer that runs who came and went.
  Json& words = pod["spec"]["containers"][0]["command"];
  for (const std::string& flag : MemberFlags(cluster, "--member=", identity.members)) {
    words.push_back(flag);
  }
  if (rank > 0) {
    words.push_back("--rank=" + std::to_string(rank));
    pod["metadata"]["annotations"][kRankAnnotation] = std::to_string(rank);
  }
  return pod;
}

std::string ChaosJobName(const api::ChaosTest& test) {
  return test.name + "-chaos";
}

Json ChaosJob(const api::ChaosTest& test, const api::Cluster& cluster, const ChaosPlan& plan,
              const Images& images) {
  std::string writers, faults;
  for (const std::string& writer : plan.writers) {
    writers +=
        (writers.empty() ? "" : ",") + writer + "=" + writer + ":" + std::to_string(kSqlPort);
  }
  for (const api::Fault& fault : test.faults) {
    faults += (faults.empty() ? "" : ",") + std::to_string(fault.at_seconds) + "s:" + fault.name;
  }
  // Tables of an earlier test stay untouched.
  const std::string prefix = "chaos_" + HashOf(test.uid).substr(0, 8);
  std::vector<std::string> command = {"/usr/bin/borealis-chaos",
                                      "--writers=" + writers,
                                      "--password-file=/etc/borealis/superuser/password",
                                      "--workload=Bank",
                                      "--clients=" + std::to_string(test.clients),
                                      "--accounts=" + std::to_string(test.accounts),
                                      "--duration=" + std::to_string(test.duration_seconds) + "s",
                                      "--table-prefix=" + prefix,
                                      "--http-listen=" + Listen(kHttpPort),
                                      "--result-file=/dev/termination-log"};
  if (!faults.empty()) command.push_back("--faults=" + faults);
  Json probe = HttpProbe("/readyz", 0, 1, 1);
  Json container = {{"name", "chaos"},
                    {"image", images.chaos},
                    {"imagePullPolicy", images.pull_policy},
                    {"command", command},
                    {"securityContext", ContainerSecurity()},
                    {"readinessProbe", std::move(probe)},
                    {"terminationMessagePolicy", "FallbackToLogsOnError"},
                    {"volumeMounts", Json::array({{{"name", "superuser"},
                                                   {"mountPath", "/etc/borealis/superuser"},
                                                   {"readOnly", true}}})}};
  Json pod = EmptyPodSpec();
  pod["restartPolicy"] = "Never";
  pod["terminationGracePeriodSeconds"] = 2;
  pod["containers"] = Json::array({std::move(container)});
  pod["volumes"] =
      Json::array({{{"name", "superuser"},
                    {"secret",
                     {{"secretName", SecretName(cluster)},
                      {"items", Json::array({{{"key", "password"}, {"path", "password"}}})}}}}});
  Json metadata = Metadata(cluster, ChaosJobName(test), "chaos", false);
  metadata["labels"]["borealisdb.io/chaos-test"] = test.name;
  metadata["ownerReferences"] = OwnerReferences("ChaosTest", test.name, test.uid);
  const Json labels = metadata["labels"];
  return {{"apiVersion", "batch/v1"},
          {"kind", "Job"},
          {"metadata", std::move(metadata)},
          {"spec",
           {{"backoffLimit", 0},
            {"activeDeadlineSeconds", test.duration_seconds + 300},
            {"template", {{"metadata", {{"labels", labels}}}, {"spec", std::move(pod)}}}}}};
}

}  // namespace borealis::specs
