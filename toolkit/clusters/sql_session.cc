#include "toolkit/clusters/sql_session.h"

#include <utility>

namespace borealis::plugin {

Result<sql_client::Credentials> ReadLogin(KubeClient& client, const std::string& ns,
                                          const std::string& secret) {
  ASSIGN_OR_RETURN(const Json object, client.Get(kube::Secrets(), ns, secret));
  const auto value = [&object](const char* key) {
    const Result<std::string> text = kube::DecodeBase64(kube::TextAt(object, {"data", key}));
    return text.ok() ? *text : "";
  };
  sql_client::Credentials login{.user = value("user").empty() ? value("username") : value("user"),
                                .password = value("password"),
                                .application = "kubectl-borealis"};
  if (!value("dbname").empty()) login.database = value("dbname");
  if (login.user.empty() || login.password.empty()) {
    return InvalidArgument("the Secret " + secret + " lacks the key user or password");
  }
  return login;
}

std::string SuperuserSecret(const Json& cluster) {
  return kube::Name(cluster) + "-superuser";
}

std::string ApplicationSecret(const Json& cluster) {
  std::string name = kube::TextAt(cluster, {"status", "appSecret"});
  return name.empty() ? SuperuserSecret(cluster) : name;
}

// The server's certificate does not name 127.0.0.1 and is not checked. The API server is, and its
// tunnel ends inside the pod.
Result<SqlSession> OpenSqlSession(KubeClient& client, ForwardOptions where,
                                  const sql_client::Credentials& login) {
  const env::Duration timeout = where.patience + std::chrono::seconds(15);
  sql_client::Target target{where.pod.empty() ? "of " + where.cluster : where.pod, where.address,
                            ""};
  SqlSession session;
  ASSIGN_OR_RETURN(session.forwarder, Forwarder::Start(client, std::move(where)));
  target.port = std::to_string(session.forwarder->port());
  auto connection = sql_client::Connection::Open(target, login, timeout);
  if (!connection.ok()) {
    RETURN_IF_ERROR(session.forwarder->last_error());
    return connection.status();
  }
  session.connection = *std::move(connection);
  return session;
}

}  // namespace borealis::plugin
