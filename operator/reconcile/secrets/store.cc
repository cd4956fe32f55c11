#include "operator/reconcile/secrets/store.h"

#include <algorithm>
#include <string_view>

#include "operator/kube/client.h"
#include "operator/specs/tls.h"

namespace borealis::reconcile {
namespace {

std::string EncodeBase64(const std::string& bytes) {
  static constexpr std::string_view kDigits =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
  std::string text;
  for (size_t at = 0; at < bytes.size(); at += 3) {
    const size_t n = std::min<size_t>(3, bytes.size() - at);
    uint32_t group = 0;
    for (size_t i = 0; i < n; ++i) {
      group |= uint32_t{static_cast<unsigned char>(bytes[at + i])} << (16 - 8 * i);
    }
    for (size_t i = 0; i < 4; ++i) text += i <= n ? kDigits[(group >> (18 - 6 * i)) & 63] : '=';
  }
  return text;
}

specs::ClientTls ClientTlsOf(const Context& context, const api::Cluster& cluster) {
  const Json& mode = cluster.At("/tls/mode");
  if (mode == "Disabled") return {};
  const Json secret =
      context.reader.Get(kube::Secrets(), cluster.ns, specs::TlsSecretName(cluster));
  // Before the last step some writer may not offer TLS yet.
  const bool everywhere =
      kube::TextAt(cluster.status, {"tls", "step"}) == specs::TlsStepName(specs::TlsStep::kRequire);
  const auto ca = kube::DecodeBase64(kube::TextAt(secret, {"data", specs::kClientsCaKey}));
  return {mode == "Required" && everywhere, ca.ok() ? *ca : ""};
}

}  // namespace

Watched WatchedSecrets(const std::string& owner_label) {
  return {&kube::Secrets(), std::string(specs::kWatchedLabel) + "=true", owner_label};
}

Result<Json> ReadSecret(const Context& context, const std::string& ns, const std::string& name) {
  Json cached = context.reader.Get(kube::Secrets(), ns, name);
  if (!cached.is_null()) return cached;
  Result<Json> live = context.api.Get(kube::Secrets(), ns, name);
  if (live.code() == Code::kNotFound) return Json();
  return live;
}

Result<Json> ReadGivenSecret(const Context& context, const std::string& ns,
                             const std::string& name) {
  ASSIGN_OR_RETURN(Json secret, ReadSecret(context, ns, name));
  if (secret.is_null() || kube::Label(secret, specs::kWatchedLabel) == "true") return secret;
  // If a policy refuses the label, each periodic run reads the Secret instead.
  Result<Json> labelled =
      context.api.Patch(kube::Secrets(), ns, name,
                        {{"metadata", {{"labels", {{specs::kWatchedLabel, "true"}}}}}}, {});
  // The label changes the resourceVersion, which callers would later take for the user's change.
  if (labelled.ok()) return labelled;
  return secret;
}

specs::SecretData DataOf(const Json& secret) {
  specs::SecretData data;
  for (const auto& [key, value] : kube::At(secret, {"data"}).items()) {
    auto decoded = kube::DecodeBase64(value.get<std::string>());
    if (decoded.ok()) data[key] = *std::move(decoded);
  }
  return data;
}

std::string EntryOf(const specs::SecretData& data, const std::string& key) {
  const auto found = data.find(key);
  return found == data.end() ? "" : found->second;
}

Result<Json> WriteSecret(const Context& context, const Json& present, const WantedSecret& wanted) {
  Json secret = {{"metadata", wanted.metadata}, {"data", Json::object()}};
  secret["metadata"]["labels"][specs::kWatchedLabel] = "true";
  for (const auto& [key, value] : wanted.data) secret["data"][key] = EncodeBase64(value);
  if (present.is_null()) {
    secret.update({{"apiVersion", "v1"}, {"kind", "Secret"}, {"type", wanted.type}});
    return context.api.Create(kube::Secrets(), secret);
  }
  secret["metadata"].erase("ownerReferences");
  bool same = kube::Covers(present, secret);
  for (const std::string& key : wanted.removed) {
    if (wanted.data.contains(key) || kube::At(present, {"data", key.c_str()}).is_null()) continue;
    secret["data"][key] = nullptr;
    same = false;
  }
  if (same) return present;
  // Without the precondition a stale cache would overwrite a password that the user has just set.
  secret["metadata"]["resourceVersion"] = kube::At(present, {"metadata", "resourceVersion"});
  return context.api.Patch(kube::Secrets(), kube::Namespace(present), kube::Name(present), secret,
                           {});
}

Status AnnotateSecret(const Context& context, const Json& secret, const std::string& key,
                      const std::string& value) {
  if (kube::Annotation(secret, key) == value) return Status::Ok();
  const Json patch = {{"metadata", {{"annotations", {{key, value}}}}}};
  return context.api.Patch(kube::Secrets(), kube::Namespace(secret), kube::Name(secret), patch, {})
      .status();
}

WantedSecret ConnectionSecret(const Context& context, const api::Cluster& cluster, Json metadata,
                              const specs::Login& login) {
  return {std::move(metadata),
          "kubernetes.io/basic-auth",
          specs::ConnectionData(cluster, login, ClientTlsOf(context, cluster)),
          {"ca.crt", "password", "pgpass"}};
}

std::string NewPassword(env::Random& random) {
  static constexpr std::string_view kLetters =
      "abcdefghijkmnpqrstuvwxyzABCDEFGHJKLMNPQRSTUVWXYZ23456789";
  std::string password;
  for (int i = 0; i < 24; ++i) password += kLetters[random.Uniform(kLetters.size())];
  return password;
}

std::string PasswordIn(const Json& secret, const std::string& key) {
  auto password = kube::DecodeBase64(kube::TextAt(secret, {"data", key.c_str()}));
  if (!password.ok() || password->find('\0') != std::string::npos) return "";
  password->erase(password->find_last_not_of("\r\n") + 1);
  return *password;
}

Result<std::string> ReadGivenPassword(const Context& context, const std::string& ns,
                                      const Json& reference) {
  const std::string name = kube::TextAt(reference, {"name"}),
                    key = kube::TextAt(reference, {"key"});
  ASSIGN_OR_RETURN(const Json secret, ReadGivenSecret(context, ns, name));
  if (secret.is_null()) return NotFound("the Secret " + name + " does not exist");
  std::string password = PasswordIn(secret, key);
  if (password.empty()) return NotFound("the Secret " + name + " has no password under " + key);
  return password;
}

}  // namespace borealis::reconcile
