#include "operator/specs/connection_rules.h"

#include <utility>

#include "common/connection_rules/rules.h"
#include "operator/specs/statements.h"

namespace borealis::specs {
namespace {

constexpr const char* kClientCaDirectory = "/etc/borealis/client-ca";

// The operator's address changes with its pod, so its rule cannot name one.
std::string RulesOfWriters(const api::Cluster& cluster) {
  std::string text = std::string("host all postgres,") + kOperatorRole + " all scram-sha-256";
  for (const Json& item : cluster.At("/connectionRules")) text += "\n" + item.get<std::string>();
  return text;
}

// Kubelet replaces $(NAME) in a command by a variable, and $$ by $.
std::string WithoutExpansion(const std::string& text) {
  std::string escaped;
  for (const char c : text) escaped.append(c == '$' ? 2 : 1, c);
  return escaped;
}

PodExtras ClientCaExtras(const api::Cluster& cluster) {
  PodExtras extras;
  const std::string secret = ClientCaSecretName(cluster);
  if (secret.empty()) return extras;
  const Json item = {{"key", "ca.crt"}, {"path", "ca.crt"}};
  extras.volumes.push_back({{"name", "client-ca"},
                            {"secret", {{"secretName", secret}, {"items", Json::array({item})}}}});
  extras.mounts.push_back(
      {{"name", "client-ca"}, {"mountPath", kClientCaDirectory}, {"readOnly", true}});
  extras.flags.push_back(std::string("--client-tls-ca=") + kClientCaDirectory + "/ca.crt");
  extras.urgent_inputs["clientCa"] = secret;
  return extras;
}

}  // namespace

std::string ClientCaSecretName(const api::Cluster& cluster) {
  return cluster.At("/tls").value("clientCaSecretName", "");
}

bool KnowsConnectionRules(const Revision& revision) {
  return ReleaseOf(revision.version) >= std::pair(0, 3);
}

Result<bool> CheckConnectionRules(const api::Cluster& cluster) {
  const Json& items = cluster.At("/connectionRules");
  bool asks_for_certificates = false;
  for (size_t i = 0; i < items.size(); ++i) {
    const std::string field = "spec.connectionRules[" + std::to_string(i) + "]: ";
    const auto& text = items[i].get_ref<const std::string&>();
    if (text.find_first_of(std::string("\r\n\0", 3)) != std::string::npos || text.ends_with('\\')) {
      return InvalidArgument(field + "an item must be one whole line");
    }
    // Behind another line, as a writer reads it. That also lets an item be a comment.
    const auto rules = connection_rules::ParseRules("host all all all reject\n" + text);
    if (!rules.ok()) {
      const std::string& message = rules.status().message();
      return InvalidArgument(field + message.substr(message.find(": ") + 2));
    }
    if (connection_rules::FindCertificateRule(*rules) == nullptr) continue;
    if (ClientCaSecretName(cluster).empty() || cluster.At("/tls/mode") == "Disabled") {
      return InvalidArgument(
          field + "checking a client's certificate needs TLS and spec.tls.clientCaSecretName");
    }
    asks_for_certificates = true;
  }
  return asks_for_certificates;
}

PodExtras ConnectionRuleExtras(const api::Cluster& cluster, bool offers_tls) {
  PodExtras extras = offers_tls ? ClientCaExtras(cluster) : PodExtras();
  if (cluster.At("/connectionRules").empty()) return extras;
  const std::string rules = RulesOfWriters(cluster);
  extras.flags.push_back("--connection-rules=" + WithoutExpansion(rules));
  // Locking somebody out does not wait for a maintenance window.
  extras.urgent_inputs["connectionRules"] = HashOf(rules);
  return extras;
}

void UsePoolerConnectionRules(const api::Cluster& cluster, Json* pod_spec) {
  Json& container = (*pod_spec)["containers"][0];
  if (!cluster.At("/connectionRules").empty()) {
    container["command"].push_back("--require-connection-rules=true");
  }
  if (!pod_spec->contains("volumes")) return;  // it has no TLS
  const PodExtras extras = ClientCaExtras(cluster);
  for (const std::string& flag : extras.flags) container["command"].push_back(flag);
  for (const Json& mount : extras.mounts) container["volumeMounts"].push_back(mount);
  for (const Json& volume : extras.volumes) (*pod_spec)["volumes"].push_back(volume);
}

}  // namespace borealis::specs
