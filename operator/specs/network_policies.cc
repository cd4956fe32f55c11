#include "operator/specs/network_policies.h"

#include <vector>

#include "operator/specs/pooler.h"

namespace borealis::specs {
namespace {

Json RolesSelector(const api::Cluster& cluster, const std::vector<std::string>& roles) {
  return {{"matchLabels", {{kClusterLabel, cluster.name}}},
          {"matchExpressions",
           Json::array({{{"key", kRoleLabel}, {"operator", "In"}, {"values", roles}}})}};
}

Json RolesPeer(const api::Cluster& cluster, const std::vector<std::string>& roles) {
  return {{"podSelector", RolesSelector(cluster, roles)}};
}

// No peers means everybody.
Json IngressRule(const std::vector<int>& ports, const Json& peers) {
  Json rule = Json::object();
  for (const int port : ports) rule["ports"].push_back({{"port", port}, {"protocol", "TCP"}});
  if (!peers.empty()) rule["from"] = peers;
  return rule;
}

Json IngressPolicy(const api::Cluster& cluster, const std::string& name,
                   const std::vector<std::string>& roles, Json rules) {
  // To Kubernetes an empty list of peers means everybody; in the spec it means nobody.
  const Json& monitors = cluster.At("/networkPolicy/monitors");
  if (monitors != Json::array()) rules.push_back(IngressRule({kHttpPort}, monitors));
  return {{"apiVersion", "networking.k8s.io/v1"},
          {"kind", "NetworkPolicy"},
          {"metadata", Metadata(cluster, name, "", true)},
          {"spec",
           {{"podSelector", RolesSelector(cluster, roles)},
            {"policyTypes", Json::array({"Ingress"})},
            {"ingress", std::move(rules)}}}};
}

}  // namespace

std::map<std::string, Json> NetworkPolicies(const api::Cluster& cluster,
                                            const std::string& operator_namespace) {
  const Json the_operator = {
      {"namespaceSelector",
       {{"matchLabels", {{"kubernetes.io/metadata.name", operator_namespace}}}}},
      {"podSelector", {{"matchLabels", {{"app.kubernetes.io/name", kManagedBy}}}}}};
  Json clients = cluster.At("/networkPolicy/clients");
  if (!clients.is_null()) {
    clients.push_back(the_operator);
    clients.push_back(RolesPeer(cluster, {"chaos", "backup", "replicator"}));
  }
  const Json log_users = RolesPeer(cluster, {"storage", "writer", "reader", "backup"});
  const Json to_members = Json::array(
      {IngressRule({kFramesPort}, Json::array({log_users})),
       IngressRule({kAdminPort}, Json::array({the_operator, RolesPeer(cluster, {"backup"})}))});
  Json to_writers = Json::array({IngressRule({kSqlPort, kReadOnlySqlPort}, clients),
                                 IngressRule({kAdminPort}, Json::array({the_operator}))});
  const std::string members = cluster.name + "-storage", writers = cluster.name + "-sql";
  std::map<std::string, Json> policies;
  if (PoolerReplicas(cluster) > 0) {
    const std::string pooler = cluster.name + "-" + kPoolerRole;
    policies[pooler] = IngressPolicy(cluster, pooler, {kPoolerRole}, Json::array({to_writers[0]}));
    to_writers.push_back(
        IngressRule({kProxyLinkPort}, Json::array({RolesPeer(cluster, {kPoolerRole})})));
  }
  policies[members] = IngressPolicy(cluster, members, {"storage"}, to_members);
  policies[writers] = IngressPolicy(cluster, writers, {"writer", "reader"}, to_writers);
  return policies;
}

}  // namespace borealis::specs
