// Finds the API server and the user's credentials by kubectl's rules (client-go, tools/clientcmd).
#pragma once

#include <string>
#include <vector>

#include "operator/kube/client.h"

namespace borealis::plugin {

using kube::Json;

// kubectl's global flags. Empty fields are not set.
struct AccessOverrides {
  std::string kubeconfig = {};
  std::string context = {};
  std::string cluster = {};
  std::string user = {};
  std::string ns = {};
  std::string server = {};
  std::string token = {};
  std::string certificate_authority = {};  // these three are paths
  std::string client_certificate = {};
  std::string client_key = {};
  std::string tls_server_name = {};
  bool insecure_skip_tls_verify = false;
  std::string as_user = {};
  std::vector<std::string> as_groups = {};
};

// Where the API server is and how to authenticate to it.
struct Access {
  kube::Config config;  // default_namespace is the namespace to work in
  std::string context = {};
  Json exec = {};          // the user's credential plugin as in the kubeconfig, or null
  Json exec_cluster = {};  // what that plugin is told about the cluster, or null
  std::vector<std::string> impersonation = {};  // HTTP header lines
};

// Merges the kubeconfig files: `kubeconfig` alone if it is set, else those in $KUBECONFIG, else
// ~/.kube/config. The first file that defines a name wins. Returns an object with
// "current-context", and with "clusters", "users" and "contexts" keyed by name.
Result<Json> MergeKubeconfigs(const std::string& kubeconfig, env::FileSystem& files);

// Resolves the context. Without any kubeconfig it falls back to the pod's service account.
Result<Access> LoadAccess(const AccessOverrides& flags, env::FileSystem& files);

// Returns access to the same server with `token` and none of the original credentials.
Access WithOnlyToken(const Access& access, const std::string& token);

}  // namespace borealis::plugin
