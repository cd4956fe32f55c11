// PURE: the contents of the Secrets by which applications connect.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "operator/specs/specs.h"

namespace borealis::specs {

using SecretData = std::map<std::string, std::string>;

// The operator watches the Secrets with this label, and puts it on those that a resource names.
constexpr char kWatchedLabel[] = "borealisdb.io/watched";

struct Login {
  std::string user, database;
  std::optional<std::string> password = {};  // none: the operator does not know it
};

// What a client has to know about the cluster's TLS.
struct ClientTls {
  bool required = false;
  std::string ca_pem = {};  // empty: there is no TLS, or the CA is unknown
};

// Returns "<service>.<namespace>.svc".
std::string ServiceHost(const api::Cluster& cluster, const std::string& service);
// Returns that name with the default cluster domain.
std::string QualifiedHost(const api::Cluster& cluster, const std::string& service);
std::string ReaderServiceName(const api::Cluster& cluster);

// Returns the first database of a new cluster and its owner, without a password.
Login InitialLogin(const api::Cluster& cluster);
// Returns the keys of a connection Secret. Names and password may hold any character.
SecretData ConnectionData(const api::Cluster& cluster, const Login& login, const ClientTls& tls);

}  // namespace borealis::specs
