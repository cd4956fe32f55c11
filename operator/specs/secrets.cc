#include "operator/specs/secrets.h"

#include <string_view>

namespace borealis::specs {
namespace {

// Escapes all but the unreserved characters of RFC 3986.
std::string PercentEncode(const std::string& text) {
  static constexpr std::string_view kHex = "0123456789ABCDEF";
  std::string out;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    const bool plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                       c == '-' || c == '.' || c == '_' || c == '~';
    if (plain) {
      out += c;
    } else {
      out += {'%', kHex[byte >> 4], kHex[byte & 15]};
    }
  }
  return out;
}

std::string PgpassField(const std::string& text) {
  std::string out;
  for (const char c : text) {
    if (c == ':' || c == '\\' || c == '*') out += '\\';
    out += c;
  }
  return out;
}

std::string WithSqlPort(const std::string& host) {
  return host + ":" + std::to_string(kSqlPort);
}

// `option` may be empty.
std::string LibpqUri(const Login& login, const ClientTls& tls, const std::string& hosts,
                     std::string option = "") {
  if (tls.required) option += option.empty() ? "sslmode=require" : "&sslmode=require";
  return "postgresql://" + PercentEncode(login.user) +
         (login.password ? ":" + PercentEncode(*login.password) : "") + "@" + hosts + "/" +
         PercentEncode(login.database) + (option.empty() ? "" : "?" + option);
}

std::string JdbcUri(const Login& login, const ClientTls& tls, const std::string& hosts) {
  return "jdbc:postgresql://" + hosts + "/" + PercentEncode(login.database) +
         "?user=" + PercentEncode(login.user) +
         (login.password ? "&password=" + PercentEncode(*login.password) : "") +
         (tls.required ? "&sslmode=require" : "");
}

}  // namespace

std::string ServiceHost(const api::Cluster& cluster, const std::string& service) {
  return service + "." + cluster.ns + ".svc";
}

std::string QualifiedHost(const api::Cluster& cluster, const std::string& service) {
  return ServiceHost(cluster, service) + ".cluster.local";
}

std::string ReaderServiceName(const api::Cluster& cluster) {
  return cluster.name + "-ro";
}

Login InitialLogin(const api::Cluster& cluster) {
  const Json& initdb = cluster.At("/bootstrap/initdb");
  if (initdb.is_null()) return {"app", "app"};
  return {initdb["owner"].get<std::string>(), initdb["database"].get<std::string>()};
}

SecretData ConnectionData(const api::Cluster& cluster, const Login& login, const ClientTls& tls) {
  const std::string host = ServiceHost(cluster, cluster.name);
  const std::string reader = ServiceHost(cluster, ReaderServiceName(cluster));
  const std::string qualified = WithSqlPort(QualifiedHost(cluster, cluster.name));
  std::string writers;
  // A client that picked a writer's own Service would bypass the pooler.
  for (int n = 0; n < cluster.writers && cluster.At("/pooler").is_null(); ++n) {
    writers += "," + WithSqlPort(ServiceHost(cluster, WriterName(cluster, n)));
  }
  // libpq tries hosts in order, and before version 16 it rejects load_balance_hosts. So the
  // cluster's Service comes first: it spreads the sessions, also over writers that are added later.
  const std::string all = WithSqlPort(host) + writers;
  SecretData data = {
      {"user", login.user},
      {"username", login.user},
      {"dbname", login.database},
      {"host", host},
      {"port", std::to_string(kSqlPort)},
      {"uri", LibpqUri(login, tls, all)},
      {"balanced-uri", LibpqUri(login, tls, all, "load_balance_hosts=random")},
      {"jdbc-uri", JdbcUri(login, tls, all) + "&loadBalanceHosts=true"},
      {"fqdn-uri", LibpqUri(login, tls, qualified)},
      {"fqdn-jdbc-uri", JdbcUri(login, tls, qualified)},
      {"reader-host", reader},
      {"reader-uri", LibpqUri(login, tls, WithSqlPort(reader))},
      {"reader-jdbc-uri", JdbcUri(login, tls, WithSqlPort(reader))},
  };
  if (login.password) {
    data["password"] = *login.password;
    data["pgpass"] = "*:" + std::to_string(kSqlPort) + ":*:" + PgpassField(login.user) + ":" +
                     PgpassField(*login.password) + "\n";
  }
  if (!tls.ca_pem.empty()) data["ca.crt"] = tls.ca_pem;
  return data;
}

}  // namespace borealis::specs
