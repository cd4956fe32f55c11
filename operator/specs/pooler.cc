#include "operator/specs/pooler.h"

#include <algorithm>

#include "operator/specs/connection_rules.h"
#include "operator/specs/internal.h"
#include "operator/specs/network_policies.h"
#include "operator/specs/overlay.h"
#include "operator/specs/tls.h"

namespace borealis::specs {
namespace {

constexpr char kProxyLinksLabel[] = "borealisdb.io/proxy-links";
// A pod that is deleted still gets new connections until every node has seen that.
constexpr int kEndpointRemovalSeconds = 3;

std::string ProxyListenFlag() {
  return "--proxy-listen=" + Listen(kProxyLinkPort);
}

std::string AllWritersService(const api::Cluster& cluster) {
  return cluster.name + "-pooler-targets";
}

std::string AnyWriterService(const api::Cluster& cluster) {
  return cluster.name + "-pooler-any-target";
}

Json PoolerContainer(const api::Cluster& cluster, const Identity& identity,
                     const std::string& zone) {
  const Json& pooler = cluster.At("/pooler");
  Json container = {
      {"name", kPoolerRole},
      {"command",
       {"/usr/bin/borealis-proxy", "--cluster-id=" + identity.cluster_id, "--zone=" + zone,
        "--writers=" + AllWritersService(cluster) + Listen(kProxyLinkPort),
        "--any-writer=" + AnyWriterService(cluster) + Listen(kProxyLinkPort),
        "--listen=" + Listen(kSqlPort), "--read-only-listen=" + Listen(kReadOnlySqlPort),
        "--http-listen=" + Listen(kHttpPort), "--max-clients=" + pooler.at("maxClients").dump(),
        "--max-waiting=" + pooler.at("maxWaiting").dump(),
        "--wait-timeout=" + pooler.at("waitTimeoutSeconds").dump() + "s",
        "--shutdown-delay=" + std::to_string(kEndpointRemovalSeconds) + "s",
        "--drain-timeout=" + pooler.at("drainSeconds").dump() + "s"}},
      {"ports", Json::array({{{"name", "postgresql"}, {"containerPort", kSqlPort}},
                             {{"name", "read-only"}, {"containerPort", kReadOnlySqlPort}},
                             {{"name", "http"}, {"containerPort", kHttpPort}}})},
      {"readinessProbe", HttpProbe("/readyz", 0, 1, 3)},
      {"livenessProbe", HttpProbe("/healthz", 10, 10, 6)},
      {"securityContext", ContainerSecurity()},
      {"terminationMessagePolicy", "FallbackToLogsOnError"}};
  if (!cluster.At("/pooler/resources").empty()) container["resources"] = pooler["resources"];
  return container;
}

}  // namespace

int PoolerReplicas(const api::Cluster& cluster) {
  const Json& replicas = cluster.At("/pooler/replicas");
  return replicas.is_null() ? 0 : replicas.get<int>();
}

std::string PoolerName(const api::Cluster& cluster, int ordinal) {
  return cluster.name + "-pooler-" + std::to_string(ordinal);
}

std::string PoolerImage(const api::Cluster& cluster, const Revision& revision) {
  const Json& given = cluster.At("/pooler/image");
  return given.is_null() ? SiblingImage(revision, "proxy") : given.get<std::string>();
}

Result<Json> PoolerPod(const api::Cluster& cluster, const Identity& identity, int ordinal,
                       const PodInputs& inputs) {
  const std::vector<std::string> zones = ZonesOf(identity);
  const std::string zone = zones.empty() ? "" : zones[static_cast<size_t>(ordinal) % zones.size()];
  const std::string name = PoolerName(cluster, ordinal);
  Json spec = EmptyPodSpec(inputs.assigned_uids);
  spec["containers"] = Json::array({PoolerContainer(cluster, identity, zone)});
  spec["terminationGracePeriodSeconds"] =
      kEndpointRemovalSeconds + cluster.At("/pooler/drainSeconds").get<int>() + 2;
  spec["affinity"] = {{"podAntiAffinity", Apart(cluster, kPoolerRole)}};
  PreferZone(spec, identity, zone);
  spec["tolerations"] = Tolerations(15);
  UsePoolerTls(cluster, &spec);
  if (KnowsConnectionRules(inputs.revision)) UsePoolerConnectionRules(cluster, &spec);
  const Json& pod_template = cluster.At("/pooler/podTemplate");
  const std::string hash =
      HashOf(Json::array({spec, pod_template, cluster.At("/pooler/image")}).dump());

  spec["containers"][0]["image"] = PoolerImage(cluster, inputs.revision);
  spec["containers"][0]["imagePullPolicy"] = inputs.revision.images.pull_policy;
  const Json& pull_secrets = cluster.At("/writers/podTemplate/spec/imagePullSecrets");
  if (!pull_secrets.empty()) spec["imagePullSecrets"] = pull_secrets;
  try {
    MergePodSpec(spec, cluster.At("/pooler/podTemplate/spec"));
  } catch (const Json::exception& e) {  // the schema does not look into a template's spec
    return InvalidArgument(std::string("the podTemplate is not a PodSpec: ") + e.what());
  }
  Json pod = {{"apiVersion", "v1"},
              {"kind", "Pod"},
              {"metadata", Metadata(cluster, name, kPoolerRole, true)},
              {"spec", std::move(spec)}};
  Overlay(pod, {{"metadata", cluster.At("/pooler/podTemplate/metadata")}});
  pod["metadata"]["labels"].update({{kZoneLabel, zone}, {kServingLabel, "true"}});
  pod["metadata"]["annotations"][kHashAnnotation] = hash;
  return pod;
}

PodExtras ProxyLinkExtras() {
  PodExtras extras;
  extras.flags.push_back(ProxyListenFlag());
  extras.ports.push_back({{"name", "proxy"}, {"containerPort", kProxyLinkPort}});
  extras.labels[kProxyLinksLabel] = "true";
  return extras;
}

bool AcceptsProxyLinks(const Json& container) {
  if (!container.contains("command")) return false;
  const Json& command = container["command"];
  return std::count(command.begin(), command.end(), ProxyListenFlag()) > 0;
}

// Both include pods that are not ready: a writer tells its proxies itself when it serves, and the
// link of one that drains must stay.
std::vector<Json> ProxyLinkServices(const api::Cluster& cluster) {
  const auto service = [&cluster](const std::string& name) -> Json {
    const Json port = {{"name", "proxy"},
                       {"port", kProxyLinkPort},
                       {"targetPort", kProxyLinkPort},
                       {"protocol", "TCP"}};
    return {{"apiVersion", "v1"},
            {"kind", "Service"},
            {"metadata", Metadata(cluster, name, kPoolerRole, true)},
            {"spec",
             {{"selector", {{kClusterLabel, cluster.name}, {kProxyLinksLabel, "true"}}},
              {"ports", Json::array({port})},
              {"publishNotReadyAddresses", true}}}};
  };
  Json all = service(AllWritersService(cluster));
  all["spec"]["clusterIP"] = "None";
  std::vector<Json> services;
  services.push_back(std::move(all));
  services.push_back(service(AnyWriterService(cluster)));
  return services;
}

}  // namespace borealis::specs
