#include "operator/specs/pods.h"

#include <algorithm>
#include <cmath>

#include "operator/specs/internal.h"
#include "operator/specs/overlay.h"

namespace borealis::specs {

std::string Listen(int port) {
  return ":" + std::to_string(port);  // IPv4 and IPv6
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

Json EmptyPodSpec(bool assigned_uids) {
  Json security = {{"runAsNonRoot", true},
                   {"fsGroupChangePolicy", "OnRootMismatch"},
                   {"seccompProfile", {{"type", "RuntimeDefault"}}}};
  if (!assigned_uids) {
    security.update({{"runAsUser", 65532}, {"runAsGroup", 65532}, {"fsGroup", 65532}});
  }
  return {{"securityContext", std::move(security)},
          {"automountServiceAccountToken", false},
          {"enableServiceLinks", false},
          {"restartPolicy", "Always"}};
}

namespace {

Json InZone(const Identity& identity, const std::string& zone) {
  return {{"key", identity.zone_key}, {"operator", "In"}, {"values", {zone}}};
}

// Restricts the pod to the zone. The terms of a node affinity are alternatives, so each of the
// template's gets the restriction.
void RequireZone(Json& spec, const Json& in_zone) {
  Json& terms = spec["affinity"]["nodeAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"]
                    ["nodeSelectorTerms"];
  if (terms.empty()) terms = Json::array({Json::object()});
  for (Json& term : terms) term["matchExpressions"].push_back(in_zone);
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

template <typename List>
void Append(List& list, const List& more) {
  list.insert(list.end(), more.begin(), more.end());
}

// Returns "resources" or "podTemplate" of the role, or an empty object.
Json TemplatePart(const Revision& revision, const std::string& role, const char* part) {
  const Json::json_pointer path((role == "storage" ? "/storage/" : "/writers/") +
                                std::string(part));
  return revision.templates.contains(path) ? revision.templates[path] : Json::object();
}

Json ProgramContainer(const std::string& role, const Revision& revision) {
  const std::string program = role == "storage" ? "storage" : "writer";
  Json container = {{"name", program},
                    {"image", role == "storage" ? revision.images.storage : revision.images.writer},
                    {"imagePullPolicy", revision.images.pull_policy},
                    {"command", Json::array({"/usr/bin/borealis-" + program})},
                    {"securityContext", ContainerSecurity()},
                    // Kubelet then reports the end of the log when the program fails.
                    {"terminationMessagePolicy", "FallbackToLogsOnError"}};
  const Json resources = TemplatePart(revision, role, "resources");
  if (!resources.empty()) container["resources"] = resources;
  return container;
}

// Returns a pod with what members and writers share. `port` is the one that the role serves on.
Json ServerPod(const api::Cluster& cluster, const Identity& identity, const std::string& name,
               const std::string& zone, const Json& port, const PodInputs& inputs) {
  const std::string role = RoleOf(cluster, name);
  const std::string host = inputs.revision.legacy() ? "0.0.0.0" : "";
  Json container = ProgramContainer(role, inputs.revision);
  Append(container["command"], Json::array({"--cluster-id=" + identity.cluster_id, "--zone=" + zone,
                                            "--listen=" + host + Listen(port["containerPort"]),
                                            "--admin-listen=" + host + Listen(kAdminPort),
                                            "--http-listen=" + host + Listen(kHttpPort)}));
  if (cluster.chaos_enabled) container["command"].push_back("--chaos-enabled");
  container["ports"] = Json::array({port,
                                    {{"name", "admin"}, {"containerPort", kAdminPort}},
                                    {{"name", "http"}, {"containerPort", kHttpPort}}});
  container["volumeMounts"] = Json::array({{{"name", "tmp"}, {"mountPath", "/tmp"}}});
  Json spec = EmptyPodSpec(inputs.assigned_uids);
  spec["hostname"] = name;
  spec["terminationGracePeriodSeconds"] = 30;
  spec["containers"] = Json::array({std::move(container)});
  spec["volumes"] = Json::array({{{"name", "tmp"}, {"emptyDir", Json::object()}}});
  spec["affinity"] = {{"podAntiAffinity", Apart(cluster, role)}};
  Json metadata = PodMetadata(cluster, name, inputs);
  metadata["labels"][kZoneLabel] = zone;
  metadata["labels"][kInstanceLabel] = name;
  metadata["annotations"].update(RevisionAnnotations(cluster, identity, role, inputs));
  return {{"apiVersion", "v1"},
          {"kind", "Pod"},
          {"metadata", std::move(metadata)},
          {"spec", std::move(spec)}};
}

void AddExtras(Json& spec, const PodInputs& inputs) {
  if (inputs.revision.legacy()) return;
  const PodExtras& extras = inputs.extras;
  Json& container = spec["containers"][0];
  Append(container["command"], Json(extras.flags));
  Append(container["command"], Json(extras.unhashed_flags));
  Append(container["volumeMounts"], extras.mounts);
  Append(container["ports"], extras.ports);
  if (!extras.env.empty()) container["env"] = extras.env;
  Append(spec["volumes"], extras.volumes);
  if (!extras.init_containers.empty()) spec["initContainers"] = extras.init_containers;
}

void MountPassword(Json& spec, const std::string& name, const std::string& secret) {
  spec["containers"][0]["volumeMounts"].push_back(
      {{"name", name}, {"mountPath", "/etc/borealis/" + name}, {"readOnly", true}});
  spec["volumes"].push_back(
      {{"name", name},
       {"secret",
        {{"secretName", secret},
         {"items", Json::array({{{"key", "password"}, {"path", "password"}}})}}}});
}

// Returns a name from spec.bootstrap.initdb for a command line, in which kubelet expands $(NAME).
std::string InitialName(const api::Cluster& cluster, const char* field) {
  const Json& initdb = cluster.At("/bootstrap/initdb");
  std::string escaped;
  for (const char c : initdb.is_object() ? initdb.value(field, "app") : std::string("app")) {
    escaped.append(c == '$' ? 2 : 1, c);
  }
  return escaped;
}

std::vector<std::string> StorageFlags(const api::Cluster& cluster, const Identity& identity,
                                      const Member& member) {
  std::vector<std::string> flags = {"--member-id=" + std::to_string(member.id),
                                    "--data-dir=/data/borealis"};
  const bool founder = std::any_of(identity.founders.begin(), identity.founders.end(),
                                   [&member](const Member& f) { return f.id == member.id; });
  Append(flags, founder ? MemberFlags(cluster, "--peer=", identity.founders)
                        : std::vector<std::string>{"--join"});
  std::string leader_zones;
  for (const std::string& zone : cluster.leader_zones) {
    leader_zones += (leader_zones.empty() ? "" : ",") + zone;
  }
  if (!leader_zones.empty()) flags.push_back("--leader-zones=" + leader_zones);
  return flags;
}

// A writer takes its number of loops from its CPU limit. It cannot see a request, so without a
// limit it is told.
void AddLoopsFlag(Json& container) {
  constexpr double kLoopsMax = 64;
  const Json::json_pointer request("/resources/requests/cpu");
  const Json::json_pointer limit("/resources/limits/cpu");
  if (!container.contains(request) || container.contains(limit)) return;
  const Json& cpu = container[request];
  std::string text = cpu.is_string() ? cpu.get<std::string>() : cpu.dump();
  const bool millis = text.ends_with('m');
  if (millis) text.pop_back();
  const Result<double> amount = api::ParseQuantity(text);
  if (!amount.ok()) return;
  const int64_t loops = std::llround(std::min(millis ? *amount / 1000 : *amount, kLoopsMax));
  if (loops > 1) container["command"].push_back("--loops=" + std::to_string(loops));
}

std::string HashOfInputs(const Json& inputs) {
  Json given = Json::object();
  for (const auto& [name, value] : inputs.items()) {
    if (!value.empty() && value != false) given[name] = value;
  }
  return HashOf(given.dump());
}

}  // namespace

// Pods of the same cluster and role rather stand on different nodes.
Json Apart(const api::Cluster& cluster, const std::string& role) {
  return {{"preferredDuringSchedulingIgnoredDuringExecution",
           Json::array(
               {{{"weight", 50},
                 {"podAffinityTerm",
                  {{"topologyKey", "kubernetes.io/hostname"},
                   {"labelSelector",
                    {{"matchLabels", {{kClusterLabel, cluster.name}, {kRoleLabel, role}}}}}}}}})}};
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

void PreferZone(Json& spec, const Identity& identity, const std::string& zone) {
  if (zone.empty() || identity.zone_key.empty()) return;
  const Json preference = {{"matchExpressions", Json::array({InZone(identity, zone)})}};
  spec["affinity"]["nodeAffinity"] = {
      {"preferredDuringSchedulingIgnoredDuringExecution",
       Json::array({{{"weight", 100}, {"preference", preference}}})}};
}

// Images of one release differ only in their name.
std::string SiblingImage(const Revision& revision, const std::string& program) {
  constexpr std::string_view kStorage = "borealis-storage";
  std::string image = revision.images.storage;
  if (const size_t at = image.rfind(kStorage); at != std::string::npos) {
    image.replace(at, kStorage.size(), "borealis-" + program);
  }
  return image;
}

void PodExtras::Add(const PodExtras& more) {
  urgent |= more.urgent;
  Append(flags, more.flags);
  Append(unhashed_flags, more.unhashed_flags);
  for (const auto list : {&PodExtras::env, &PodExtras::volumes, &PodExtras::mounts,
                          &PodExtras::ports, &PodExtras::init_containers}) {
    for (const Json& item : more.*list) (this->*list).push_back(item);
  }
  for (const auto map : {&PodExtras::restart_inputs, &PodExtras::urgent_inputs, &PodExtras::labels,
                         &PodExtras::annotations}) {
    for (const auto& [key, value] : more.*map) (this->*map)[key] = value;
  }
}

Json TemplatesOf(const api::Cluster& cluster) {
  Json templates = Json::object();
  for (const char* path : {"/storage/resources", "/storage/podTemplate", "/writers/resources",
                           "/writers/podTemplate"}) {
    if (!cluster.At(path).empty()) templates[Json::json_pointer(path)] = cluster.At(path);
  }
  return templates;
}

std::string RoleOf(const api::Cluster& cluster, const std::string& pod) {
  if (WriterOrdinal(cluster, pod) < 0) return "storage";
  return pod.starts_with(cluster.name + "-w-") ? "writer" : "reader";
}

Json RevisionAnnotations(const api::Cluster& cluster, const Identity& identity,
                         const std::string& role, const PodInputs& inputs) {
  const Revision& revision = inputs.revision;
  const PodExtras extras = revision.legacy() ? PodExtras() : inputs.extras;
  const bool member = role == "storage";
  // The members are no input: they tell a writer that runs who came and went.
  const Json all = {{"image", member ? revision.images.storage : revision.images.writer},
                    {"legacy", revision.legacy()},
                    {"resources", TemplatePart(revision, role, "resources")},
                    {"podTemplate", TemplatePart(revision, role, "podTemplate")},
                    {"leaderZones", member ? Json(cluster.leader_zones) : Json()},
                    {"zones", member ? Json() : Json(ZonesOf(identity).size())},
                    {"chaos", cluster.chaos_enabled},
                    {"flags", extras.flags},
                    {"env", extras.env},
                    {"volumes", extras.volumes},
                    {"mounts", extras.mounts},
                    {"ports", extras.ports},
                    {"initContainers", extras.init_containers},
                    {"inputs", extras.restart_inputs},
                    {"urgent", extras.urgent_inputs}};
  return {{kHashAnnotation, HashOfInputs(all)},
          {kUrgentHashAnnotation, HashOf(Json(extras.urgent_inputs).dump())},
          {kVersionAnnotation, revision.version}};
}

Json PodMetadata(const api::Cluster& cluster, const std::string& name, const PodInputs& inputs) {
  const std::string role = RoleOf(cluster, name);
  Json pod = {{"metadata", Metadata(cluster, name, role, true)}};
  Overlay(pod, {{"metadata",
                 TemplatePart(inputs.revision, role, "podTemplate").value("metadata", Json())}});
  Overlay(pod, {{"metadata",
                 {{"labels", inputs.extras.labels}, {"annotations", inputs.extras.annotations}}}});
  return pod["metadata"];
}

std::string MemberAddress(const api::Cluster& cluster, const Member& member) {
  return member.pod + "." + HeadlessName(cluster) + ":" + std::to_string(kFramesPort);
}

Json MemberPod(const api::Cluster& cluster, const Identity& identity, const Member& member,
               const PodInputs& inputs) {
  Json pod = ServerPod(cluster, identity, member.pod, member.zone,
                       {{"name", "frames"}, {"containerPort", kFramesPort}}, inputs);
  pod["metadata"]["labels"][kMemberLabel] = std::to_string(member.id);
  Json& spec = pod["spec"];
  Json& container = spec["containers"][0];
  Append(container["command"], Json(StorageFlags(cluster, identity, member)));
  container["readinessProbe"] = HttpProbe("/readyz", 0, 2, 2);
  // It reads its log first, which takes minutes when that is large and the disk slow. To begin
  // again would never end.
  container["startupProbe"] = HttpProbe("/healthz", 0, 2, 43200);
  container["livenessProbe"] = HttpProbe("/healthz", 0, 10, 12);
  container["volumeMounts"].push_back({{"name", "data"}, {"mountPath", "/data"}});
  spec["subdomain"] = HeadlessName(cluster);
  // Nobody could take its place on another node before it has stopped on this one. Deleted during a
  // cut, all members behind it would stop together when that heals.
  spec["tolerations"] = Tolerations(-1);
  AddExtras(spec, inputs);
  MergePodSpec(spec, TemplatePart(inputs.revision, "storage", "podTemplate").value("spec", Json()));
  // After the template, which must move a member neither off its volume nor out of its zone.
  spec["volumes"].push_back(
      {{"name", "data"}, {"persistentVolumeClaim", {{"claimName", DiskName(member)}}}});
  if (!identity.zone_key.empty()) RequireZone(spec, InZone(identity, member.zone));
  return pod;
}

Json WriterPod(const api::Cluster& cluster, const Identity& identity, const std::string& name,
               const PodInputs& inputs, int64_t rank) {
  // Writers go round the zones that hold members.
  const std::vector<std::string> zones = ZonesOf(identity);
  const auto ordinal = static_cast<size_t>(WriterOrdinal(cluster, name));
  const std::string zone = zones.empty() ? "" : zones[ordinal % zones.size()];
  Json pod = ServerPod(cluster, identity, name, zone,
                       {{"name", "postgresql"}, {"containerPort", kSqlPort}}, inputs);
  Json& spec = pod["spec"];
  Json& container = spec["containers"][0];
  Json& command = container["command"];
  Append(command, Json::array({"--name=" + name, "--superuser=postgres",
                               "--superuser-password-file=/etc/borealis/superuser/password"}));
  MountPassword(spec, "superuser", SecretName(cluster));
  if (identity.app_database && !inputs.revision.legacy()) {
    Append(command, Json::array({"--initial-database=" + InitialName(cluster, "database"),
                                 "--initial-owner=" + InitialName(cluster, "owner"),
                                 "--initial-owner-password-file=/etc/borealis/app/password"}));
    MountPassword(spec, "app", AppSecretName(cluster));
  }
  Append(command, Json(MemberFlags(cluster, "--member=", identity.members)));
  container["readinessProbe"] = HttpProbe("/readyz", 0, 1, 2);
  container["livenessProbe"] = HttpProbe("/healthz", 30, 10, 12);
  PreferZone(spec, identity, zone);
  // A writer holds no data: it moves off a lost node soon.
  spec["tolerations"] = Tolerations(15);
  AddExtras(spec, inputs);
  if (rank > 0) {
    command.push_back("--rank=" + std::to_string(rank));
    pod["metadata"]["annotations"][kRankAnnotation] = std::to_string(rank);
  }
  MergePodSpec(spec, TemplatePart(inputs.revision, "writer", "podTemplate").value("spec", Json()));
  if (!inputs.revision.legacy()) AddLoopsFlag(spec["containers"][0]);
  return pod;
}

std::string PreflightName(const api::Cluster& cluster) {
  return cluster.name + "-preflight";
}

Json PreflightPod(const api::Cluster& cluster, const PodInputs& inputs) {
  Json spec = EmptyPodSpec(inputs.assigned_uids);
  spec["restartPolicy"] = "Never";
  spec["terminationGracePeriodSeconds"] = 1;
  const Json least = {{"cpu", "100m"}, {"memory", "128Mi"}};  // a quota may demand resources
  for (const std::string role : {"storage", "writer"}) {
    Json container = ProgramContainer(role, inputs.revision);
    container["command"].push_back("--help");
    container["resources"] = {{"requests", least}, {"limits", least}};
    spec["containers"].push_back(std::move(container));
    // It needs the credentials and the nodes of the real pods, and nothing else of their templates.
    const Json overlay = TemplatePart(inputs.revision, role, "podTemplate").value("spec", Json());
    for (const char* field : {"imagePullSecrets", "serviceAccountName", "tolerations",
                              "nodeSelector", "securityContext"}) {
      const bool replaces = overlay.contains(field) && !overlay[field].is_array();
      if (replaces && role == "writer") continue;
      if (overlay.contains(field)) MergePodSpec(spec, {{field, overlay[field]}});
    }
  }
  Json metadata = Metadata(cluster, PreflightName(cluster), "preflight", true);
  metadata["annotations"][kHashAnnotation] = HashOf(spec.dump());
  return {{"apiVersion", "v1"},
          {"kind", "Pod"},
          {"metadata", std::move(metadata)},
          {"spec", std::move(spec)}};
}

}  // namespace borealis::specs
