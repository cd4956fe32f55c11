#include "operator/specs/tls.h"

#include <algorithm>
#include <array>

#include "operator/specs/secrets.h"

namespace borealis::specs {
namespace {

constexpr const char* kTlsDirectory = "/etc/borealis/tls";

struct TlsStepWords {
  const char* name;
  const char* flag;
};
constexpr std::array<TlsStepWords, 4> kTlsSteps = {{{"Plain", ""},
                                                    {"Accept", "--tls-mode=accept"},
                                                    {"Dial", "--tls-mode=dial"},
                                                    {"Require", "--tls-mode=require"}}};

// A pod sees its own key and nobody else's.
Json TlsVolume(const api::Cluster& cluster, const std::string& name, bool serves_sql) {
  Json items = Json::array();
  const auto add = [&items](const std::string& key, const std::string& path) {
    items.push_back({{"key", key}, {"path", path}});
  };
  add("ca.crt", "ca.crt");
  for (const std::string suffix : {".crt", ".key"}) {
    add(name + suffix, "tls" + suffix);
    if (serves_sql) add(kClientsCertificate + suffix, "clients/tls" + suffix);
  }
  return {{"name", "tls"}, {"secret", {{"secretName", TlsSecretName(cluster)}, {"items", items}}}};
}

Json TlsMount() {
  return {{"name", "tls"}, {"mountPath", kTlsDirectory}, {"readOnly", true}};
}

}  // namespace

std::string TlsSecretName(const api::Cluster& cluster) {
  return cluster.name + "-tls";
}

std::string AuthoritySecretName(const api::Cluster& cluster) {
  return cluster.name + "-ca";
}

std::string ServerSecretName(const api::Cluster& cluster) {
  if (!cluster.At("/tls/issuerRef/name").is_null()) return cluster.name + "-server-tls";
  return cluster.At("/tls").value("serverSecretName", "");
}

std::string TlsStepName(TlsStep step) {
  return kTlsSteps.at(static_cast<size_t>(step)).name;
}

TlsStep TlsStepOf(const Json& pod) {
  const Json::json_pointer containers("/spec/containers");
  if (!pod.contains(containers)) return TlsStep::kPlain;
  for (const Json& container : pod[containers]) {
    const std::string name = container.value("name", "");
    if ((name != "storage" && name != "writer") || !container.contains("command")) continue;
    for (size_t step = 1; step < kTlsSteps.size(); ++step) {
      const Json& command = container["command"];
      if (std::count(command.begin(), command.end(), kTlsSteps.at(step).flag) > 0) {
        return static_cast<TlsStep>(step);
      }
    }
  }
  return TlsStep::kPlain;
}

// The pods themselves are the state: the step moves on when the last pod has left the one before.
// So the spec may be changed back at any moment, and the operator may restart.
TlsStep NextTlsStep(const std::vector<TlsStep>& running, TlsStep target) {
  if (running.empty()) return target;
  const auto [lowest, highest] = std::ranges::minmax(running);
  const int below_all = std::min(static_cast<int>(target), static_cast<int>(lowest) + 1);
  return static_cast<TlsStep>(std::max(below_all, static_cast<int>(highest) - 1));
}

PodExtras TlsExtras(const api::Cluster& cluster, const std::string& pod, TlsStep step) {
  PodExtras extras;
  if (step == TlsStep::kPlain) return extras;
  const bool serves_sql = RoleOf(cluster, pod) != "storage";
  const std::string directory = kTlsDirectory;
  extras.volumes.push_back(TlsVolume(cluster, pod, serves_sql));
  extras.mounts.push_back(TlsMount());
  extras.flags = {"--tls-dir=" + directory, kTlsSteps.at(static_cast<size_t>(step)).flag};
  extras.unhashed_flags = {"--tls-reload-interval=2s"};
  if (!serves_sql) return extras;
  extras.flags.push_back("--client-tls-dir=" + directory + "/clients");
  if (step == TlsStep::kRequire && cluster.At("/tls/mode") == "Required") {
    extras.flags.emplace_back("--client-tls=require");
  }
  return extras;
}

// While all pods are at kAccept or kDial both kinds of connection work, so this may lag.
void UseClusterTls(const api::Cluster& cluster, const std::string& name, Json* pod_spec) {
  const std::string step = cluster.status.value(Json::json_pointer("/tls/step"), "");
  if (step != TlsStepName(TlsStep::kDial) && step != TlsStepName(TlsStep::kRequire)) return;
  (*pod_spec)["volumes"].push_back(TlsVolume(cluster, name, /*serves_sql=*/false));
  Json& container = (*pod_spec)["containers"][0];
  container["volumeMounts"].push_back(TlsMount());
  container["command"].push_back(std::string("--tls-dir=") + kTlsDirectory);
}

void UsePoolerTls(const api::Cluster& cluster, Json* pod_spec) {
  UseClusterTls(cluster, kProxyCertificate, pod_spec);
  if (!pod_spec->contains("volumes")) return;
  (*pod_spec)["volumes"].back() = TlsVolume(cluster, kProxyCertificate, /*serves_sql=*/true);
  Json& command = (*pod_spec)["containers"][0]["command"];
  command.push_back(std::string("--client-tls-dir=") + kTlsDirectory + "/clients");
  command.push_back("--tls-reload-interval=2s");
}

std::vector<std::string> ServerNames(const api::Cluster& cluster) {
  std::vector<std::string> services = {cluster.name, ReaderServiceName(cluster)};
  // With those of the writers to come, so that none starts with a certificate that lacks its name.
  const int writers = std::max(
      cluster.writers, cluster.spec.value(Json::json_pointer("/writers/autoscaling/max"), 0));
  for (int n = 0; n < writers; ++n) services.push_back(WriterName(cluster, n));
  std::vector<std::string> names;
  for (const std::string& service : services) {
    names.insert(names.end(), {ServiceHost(cluster, service), QualifiedHost(cluster, service),
                               service + "." + cluster.ns, service});
  }
  for (const Json& name : cluster.At("/tls/dnsNames")) names.push_back(name.get<std::string>());
  return names;
}

Json CertManagerCertificate(const api::Cluster& cluster) {
  const std::string name = ServerSecretName(cluster);
  return {{"apiVersion", "cert-manager.io/v1"},
          {"kind", "Certificate"},
          {"metadata", Metadata(cluster, name, "", true)},
          {"spec",
           {{"secretName", name},
            {"secretTemplate", {{"labels", {{kWatchedLabel, "true"}}}}},
            {"issuerRef", cluster.At("/tls/issuerRef")},
            {"dnsNames", ServerNames(cluster)},
            {"usages", Json::array({"digital signature", "key encipherment", "server auth"})}}}};
}

}  // namespace borealis::specs
