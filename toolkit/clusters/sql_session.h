// SQL sessions on a cluster, through the API server.
#pragma once

#include <memory>
#include <string>

#include "common/sql_client/connection.h"
#include "toolkit/clusters/forwarder.h"

namespace borealis::plugin {

// Reads user, password and database from a connection Secret, which needs the right to get it.
Result<sql_client::Credentials> ReadLogin(KubeClient& client, const std::string& ns,
                                          const std::string& secret);
// These return names of Secrets. Clusters of release 0.1 have only the superuser's.
std::string SuperuserSecret(const Json& cluster);
std::string ApplicationSecret(const Json& cluster);

// A session with the forwarder that carries it.
struct SqlSession {
  std::unique_ptr<Forwarder> forwarder;
  std::unique_ptr<sql_client::Connection> connection;
};

// Fails with kUnauthenticated for a wrong password and for missing Kubernetes rights.
Result<SqlSession> OpenSqlSession(KubeClient& client, ForwardOptions where,
                                  const sql_client::Credentials& login);

}  // namespace borealis::plugin
