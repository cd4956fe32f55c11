#include "toolkit/client/kubeconfig.h"

#include <cstdlib>
#include <sstream>
#include <utility>

#include "toolkit/client/encoding.h"
#include "toolkit/client/yaml.h"

namespace borealis::plugin {
namespace {

using kube::At;
using kube::TextAt;

std::string Variable(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

std::vector<std::string> KubeconfigPaths(const std::string& explicit_path) {
  if (!explicit_path.empty()) return {explicit_path};
  if (Variable("KUBECONFIG").empty()) return {Variable("HOME") + "/.kube/config"};
  std::vector<std::string> paths;
  std::istringstream list(Variable("KUBECONFIG"));
  for (std::string path; std::getline(list, path, ':');) {
    if (!path.empty()) paths.push_back(path);
  }
  return paths;
}

// Paths are relative to the file that names them. A plugin's command without a slash is not a path.
void ResolvePaths(Json& entry, const std::string& folder) {
  const auto resolve = [&folder](Json& holder, const char* key) {
    const std::string path = TextAt(holder, {key});
    if (!path.empty() && path[0] != '/') holder[key] = env::JoinPath(folder, path);
  };
  for (const char* key :
       {"certificate-authority", "client-certificate", "client-key", "tokenFile"}) {
    resolve(entry, key);
  }
  if (TextAt(entry, {"exec", "command"}).find('/') != std::string::npos) {
    resolve(entry["exec"], "command");
  }
}

Status MergeFile(const std::string& text, const std::string& folder, Json* merged) {
  ASSIGN_OR_RETURN(const Json file, ParseYaml(text));
  if (!file.is_object() && !file.is_null()) return InvalidArgument("it is not a mapping");
  if (TextAt(*merged, {"current-context"}).empty()) {
    (*merged)["current-context"] = TextAt(file, {"current-context"});
  }
  for (const std::string kind : {"cluster", "user", "context"}) {
    const std::string list = kind + "s";
    for (const Json& named : At(file, {list.c_str()})) {
      Json entry = Json::object();
      for (const auto& [key, value] : At(named, {kind.c_str()}).items()) {
        if (!value.is_null() && value != "") entry[key] = value;
      }
      ResolvePaths(entry, folder);
      (*merged)[list].emplace(TextAt(named, {"name"}), std::move(entry));
    }
  }
  return Status::Ok();
}

// Returns the entry that the flag names, or else the one that the file names.
Result<Json> ChosenEntry(const Json& merged, const std::string& kind, const std::string& flag,
                         const std::string& from_file) {
  const std::string& name = flag.empty() ? from_file : flag;
  const Json& entry = At(merged, {(kind + "s").c_str(), name.c_str()});
  if (entry.is_object()) return entry;
  // kubectl goes on without credentials if a context names a user that is not defined.
  if (name.empty() || (kind == "user" && flag.empty())) return Json::object();
  return InvalidArgument(kind + " \"" + name + "\" does not exist in the kubeconfig");
}

void ApplyOverrides(const AccessOverrides& flags, Json& cluster, Json& user) {
  const auto set = [](Json& entry, const std::string& key, const std::string& value) {
    if (value.empty()) return;
    entry[key] = value;
    entry.erase(key + "-data");
  };
  if (!flags.server.empty()) cluster.erase("tls-server-name");
  set(cluster, "server", flags.server);
  set(cluster, "tls-server-name", flags.tls_server_name);
  set(cluster, "certificate-authority", flags.certificate_authority);
  if (flags.insecure_skip_tls_verify || !flags.certificate_authority.empty()) {
    cluster["insecure-skip-tls-verify"] = flags.insecure_skip_tls_verify;
  }
  set(user, "client-certificate", flags.client_certificate);
  set(user, "client-key", flags.client_key);
  set(user, "token", flags.token);
  if (!flags.token.empty()) user.erase("tokenFile");
  set(user, "as", flags.as_user);
  if (!flags.as_groups.empty()) user["as-groups"] = flags.as_groups;
}

std::vector<std::string> ImpersonationHeaders(const Json& user) {
  std::vector<std::string> headers;
  // Iterating over a string yields the string itself, and over null nothing.
  const auto add = [&headers](const std::string& name, const Json& values) {
    for (const Json& value : values) {
      if (value.is_string()) headers.push_back("Impersonate-" + name + ": " + TextAt(value, {}));
    }
  };
  add("User", At(user, {"as"}));
  add("Uid", At(user, {"as-uid"}));
  add("Group", At(user, {"as-groups"}));
  for (const auto& [key, values] : At(user, {"as-user-extra"}).items()) {
    add("Extra-" + UrlEscape(key), values);
  }
  return headers;
}

// Returns spec.cluster of an ExecCredential.
Json ClusterForPlugin(const Json& cluster, const std::string& ca_pem) {
  Json info = Json::object();
  for (const char* key : {"server", "tls-server-name", "insecure-skip-tls-verify", "proxy-url"}) {
    if (cluster.contains(key)) info[key] = cluster[key];
  }
  if (!ca_pem.empty()) info["certificate-authority-data"] = ToBase64(ca_pem);
  for (const Json& extension : At(cluster, {"extensions"})) {
    if (TextAt(extension, {"name"}) == "client.authentication.k8s.io/exec") {
      info["config"] = At(extension, {"extension"});
    }
  }
  return info;
}

// Reads certificates and keys with the operator's parser, which knows neither credential plugins
// nor proxies other than HTTP.
Result<kube::Config> ReadEntries(Json cluster, Json user, env::FileSystem& files) {
  const std::string proxy = TextAt(cluster, {"proxy-url"});
  cluster.erase("proxy-url");
  user.erase("exec");
  Json single = {{"current-context", "only"}};
  single["contexts"][0] = {{"name", "only"}, {"context", {{"cluster", "only"}, {"user", "only"}}}};
  single["clusters"][0] = {{"name", "only"}, {"cluster", std::move(cluster)}};
  single["users"][0] = {{"name", "only"}, {"user", std::move(user)}};
  ASSIGN_OR_RETURN(kube::Config config, kube::ParseKubeconfig(ToYaml(single), files));
  config.proxy_url = proxy;
  return config;
}

Result<Access> AccessInPod(const AccessOverrides& flags, env::FileSystem& files) {
  if (Variable("KUBERNETES_SERVICE_HOST").empty()) {
    return NotFound(
        "no Kubernetes cluster is configured: set KUBECONFIG, or give --kubeconfig or --context");
  }
  ASSIGN_OR_RETURN(kube::Config config, kube::InClusterConfig(files));
  if (!flags.ns.empty()) config.default_namespace = flags.ns;
  Access access{.config = std::move(config), .context = "in-cluster"};
  if (!flags.token.empty()) access = WithOnlyToken(access, flags.token);
  Json cluster = Json::object(), user = Json::object();
  ApplyOverrides(flags, cluster, user);
  access.impersonation = ImpersonationHeaders(user);
  return access;
}

}  // namespace

Result<Json> MergeKubeconfigs(const std::string& kubeconfig, env::FileSystem& files) {
  Json merged = Json::object();
  for (const std::string& path : KubeconfigPaths(kubeconfig)) {
    const Result<Bytes> text = files.ReadFile(path);
    if (text.code() == Code::kNotFound && kubeconfig.empty()) continue;
    if (!text.ok())
      return InvalidArgument("cannot read the kubeconfig: " + text.status().message());
    RETURN_IF_ERROR(
        MergeFile(*text, env::DirName(path), &merged).WithContext("kubeconfig " + path));
  }
  return merged;
}

Result<Access> LoadAccess(const AccessOverrides& flags, env::FileSystem& files) {
  ASSIGN_OR_RETURN(const Json merged, MergeKubeconfigs(flags.kubeconfig, files));
  const std::string current = TextAt(merged, {"current-context"});
  ASSIGN_OR_RETURN(const Json context, ChosenEntry(merged, "context", flags.context, current));
  ASSIGN_OR_RETURN(Json cluster,
                   ChosenEntry(merged, "cluster", flags.cluster, TextAt(context, {"cluster"})));
  ASSIGN_OR_RETURN(Json user, ChosenEntry(merged, "user", flags.user, TextAt(context, {"user"})));
  if (cluster.empty() && flags.server.empty()) return AccessInPod(flags, files);
  ApplyOverrides(flags, cluster, user);
  for (const char* key : {"auth-provider", "username", "password"}) {
    if (!user.contains(key)) continue;
    return Unsupported(std::string("the kubeconfig's user has the field ") + key +
                       ", which is not supported: use a token, a certificate or an exec plugin");
  }

  Access access;
  ASSIGN_OR_RETURN(access.config, ReadEntries(cluster, user, files));
  const std::string ns = flags.ns.empty() ? TextAt(context, {"namespace"}) : flags.ns;
  access.config.default_namespace = ns.empty() ? "default" : ns;
  access.context = flags.context.empty() ? current : flags.context;
  access.impersonation = ImpersonationHeaders(user);
  access.exec = At(user, {"exec"});
  if (kube::BoolAt(access.exec, {"provideClusterInfo"})) {
    access.exec_cluster = ClusterForPlugin(cluster, access.config.ca_pem);
  }
  return access;
}

Access WithOnlyToken(const Access& access, const std::string& token) {
  Access result{.config = access.config, .context = access.context};
  result.config.client_cert_pem.clear();
  result.config.client_key_pem.clear();
  result.config.token_file.clear();
  result.config.token = token;
  return result;
}

}  // namespace borealis::plugin
