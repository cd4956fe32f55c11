// The Secrets that hold a role's password and connection details.
#include "operator/specs/internal.h"

namespace borealis::specs {
namespace {

// For passwords in URIs: all but RFC 3986's unreserved characters.
std::string PercentEncode(const std::string& text) {
  static constexpr char kHex[] = "0123456789ABCDEF";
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

std::string Host(const api::Cluster& cluster, const std::string& service) {
  return service + "." + cluster.ns + ".svc";
}

// The role logs in to the database of its own name.
Json LoginSecret(const api::Cluster& cluster, const std::string& name, const std::string& role,
                 const std::string& password) {
  const std::string port = std::to_string(kSqlPort), escaped = PercentEncode(password);
  std::string hosts;
  for (int n = 0; n < cluster.writers; ++n) {
    hosts += (n > 0 ? "," : "") + Host(cluster, WriterName(cluster, n)) + ":" + port;
  }
  Json metadata = Metadata(cluster, name, "", DataIsOwned(cluster));
  return {{"apiVersion", "v1"},
          {"kind", "Secret"},
          {"metadata", std::move(metadata)},
          {"type", "Opaque"},
          {"stringData",
           {{"user", role},
            {"password", password},
            {"host", Host(cluster, cluster.name)},
            {"port", port},
            {"dbname", role},
            {"uri", "postgresql://" + role + ":" + escaped + "@" + hosts + "/" + role},
            {"jdbc-uri", "jdbc:postgresql://" + hosts + "/" + role + "?user=" + role +
                             "&password=" + escaped}}}};
}

}  // namespace

Json SuperuserSecret(const api::Cluster& cluster, const std::string& password) {
  return LoginSecret(cluster, SecretName(cluster), "postgres", password);
}

Json AppSecret(const api::Cluster& cluster, const std::string& password) {
  return LoginSecret(cluster, AppSecretName(cluster), "app", password);
}

}  // namespace borealis::specs
