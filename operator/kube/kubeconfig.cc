#include <openssl/evp.h>
#include <yaml-cpp/yaml.h>

#include <climits>
#include <cstdlib>

#include "operator/kube/client.h"

namespace borealis::kube {
namespace {

constexpr char kAccount[] = "/var/run/secrets/kubernetes.io/serviceaccount/";

Result<std::string> ReadAll(env::FileSystem& files, const std::string& path) {
  ASSIGN_OR_RETURN(auto file, files.Open(path, env::OpenMode::kRead));
  ASSIGN_OR_RETURN(const uint64_t size, file->Size());
  if (size > (1u << 20)) return InvalidArgument(path + " is larger than 1 MiB");
  std::string text(size, '\0');
  ASSIGN_OR_RETURN(const size_t got, file->Read(0, text.data(), text.size()));
  text.resize(got);
  return text;
}

std::string PathIn(const std::string& folder, const YAML::Node& path) {
  const std::string text = path.as<std::string>("");
  return text.empty() || text[0] == '/' ? text : folder + text;
}

// The `data` form wins over the file form, as in kubectl.
Result<std::string> DataOrFile(const YAML::Node& node, const std::string& key,
                               env::FileSystem& files, const std::string& folder) {
  if (const YAML::Node data = node[key + "-data"]) return DecodeBase64(data.as<std::string>());
  if (const YAML::Node path = node[key]) return ReadAll(files, PathIn(folder, path));
  return std::string();
}

YAML::Node Named(const YAML::Node& list, const std::string& name, const char* what) {
  for (const YAML::Node& entry : list) {
    if (entry["name"].as<std::string>("") == name) return entry[what];
  }
  return YAML::Node(YAML::NodeType::Undefined);
}

Result<Config> FromYaml(const YAML::Node& root, env::FileSystem& files, const std::string& folder) {
  const std::string current = root["current-context"].as<std::string>("");
  const YAML::Node context = Named(root["contexts"], current, "context");
  if (!context) return InvalidArgument("kubeconfig: no context \"" + current + "\"");
  const YAML::Node cluster =
      Named(root["clusters"], context["cluster"].as<std::string>(""), "cluster");
  if (!cluster || !cluster["server"]) {
    return InvalidArgument("kubeconfig: the context's cluster has no server");
  }
  const YAML::Node user = Named(root["users"], context["user"].as<std::string>(""), "user");
  Config config;
  config.server = cluster["server"].as<std::string>();
  config.default_namespace = context["namespace"].as<std::string>("default");
  config.insecure_skip_verify = cluster["insecure-skip-tls-verify"].as<bool>(false);
  ASSIGN_OR_RETURN(config.ca_pem, DataOrFile(cluster, "certificate-authority", files, folder));
  if (!cluster["certificate-authority-data"]) {
    config.ca_file = PathIn(folder, cluster["certificate-authority"]);
  }
  config.tls_server_name = cluster["tls-server-name"].as<std::string>("");
  config.proxy_url = cluster["proxy-url"].as<std::string>("");
  if (!config.proxy_url.empty() && !config.proxy_url.starts_with("http://")) {
    return Unsupported("kubeconfig: proxy-url must begin with http://");
  }
  if (!user) return config;
  ASSIGN_OR_RETURN(config.client_cert_pem, DataOrFile(user, "client-certificate", files, folder));
  ASSIGN_OR_RETURN(config.client_key_pem, DataOrFile(user, "client-key", files, folder));
  config.token = user["token"].as<std::string>("");
  config.token_file = PathIn(folder, user["tokenFile"]);
  if (user["exec"] || user["auth-provider"]) {
    return Unsupported("kubeconfig: exec and auth-provider credentials are not supported");
  }
  return config;
}

}  // namespace

Result<std::string> DecodeBase64(const std::string& text) {
  // OpenSSL takes '-' for the end of a PEM block, and would drop the rest.
  if (text.size() > INT_MAX || text.find('-') != std::string::npos)
    return InvalidArgument("not base64");
  const std::unique_ptr<EVP_ENCODE_CTX, decltype(&EVP_ENCODE_CTX_free)> context(
      EVP_ENCODE_CTX_new(), &EVP_ENCODE_CTX_free);
  if (!context) return ResourceExhausted("no memory to decode base64");
  std::string out(text.size(), '\0');
  auto* to = reinterpret_cast<unsigned char*>(out.data());
  const auto* from = reinterpret_cast<const unsigned char*>(text.data());
  int most = 0, rest = 0;
  EVP_DecodeInit(context.get());
  if (EVP_DecodeUpdate(context.get(), to, &most, from, static_cast<int>(text.size())) < 0 ||
      EVP_DecodeFinal(context.get(), to + most, &rest) < 0) {
    return InvalidArgument("not base64");
  }
  out.resize(static_cast<size_t>(most + rest));
  return out;
}

Result<Config> ParseKubeconfig(const std::string& yaml, env::FileSystem& files,
                               const std::string& folder) {
  try {
    return FromYaml(YAML::Load(yaml), files, folder);
  } catch (const YAML::Exception& e) {
    return InvalidArgument(std::string("kubeconfig: ") + e.what());
  }
}

Result<Config> LoadKubeconfig(const std::string& path, env::FileSystem& files) {
  const auto text = ReadAll(files, path);
  if (!text.ok()) return text.status().WithContext("kubeconfig");
  return ParseKubeconfig(*text, files, path.substr(0, path.rfind('/') + 1));
}

Result<Config> InClusterConfig(env::FileSystem& files) {
  const char* host = std::getenv("KUBERNETES_SERVICE_HOST");
  const char* port = std::getenv("KUBERNETES_SERVICE_PORT");
  if (host == nullptr || port == nullptr) {
    return NotFound("not in a pod (KUBERNETES_SERVICE_HOST is not set): give --kubeconfig");
  }
  Config config;
  const std::string name = host;
  config.server =
      "https://" + (name.find(':') == std::string::npos ? name : "[" + name + "]") + ":" + port;
  const std::string account = kAccount;
  config.ca_file = account + "ca.crt";
  ASSIGN_OR_RETURN(config.ca_pem, ReadAll(files, config.ca_file));
  ASSIGN_OR_RETURN(config.default_namespace, ReadAll(files, account + "namespace"));
  config.token_file = account + "token";
  ASSIGN_OR_RETURN(config.token, ReadAll(files, config.token_file));
  return config;
}

}  // namespace borealis::kube
