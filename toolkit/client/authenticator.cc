#include "toolkit/client/authenticator.h"

#include <unistd.h>

#include <utility>

#include "common/env/clock.h"
#include "common/env/subprocess.h"
#include "toolkit/client/encoding.h"

namespace borealis::plugin {
namespace {

using kube::At;
using kube::TextAt;

Result<env::SubprocessOptions> PluginCommand(const Access& access) {
  const std::string version = TextAt(access.exec, {"apiVersion"});
  if (version != "client.authentication.k8s.io/v1" &&
      version != "client.authentication.k8s.io/v1beta1") {
    return Unsupported("apiVersion \"" + version + "\" is not supported");
  }
  const std::string mode = TextAt(access.exec, {"interactiveMode"});
  const bool interactive = mode != "Never" && isatty(STDIN_FILENO) == 1;
  if (mode == "Always" && !interactive) return Unavailable("it needs a terminal");

  env::SubprocessOptions options{.command = {TextAt(access.exec, {"command"})},
                                 .inherit_input = interactive,
                                 .capture_output = true};
  const auto text = [](const Json& value) {
    return value.is_string() || value.is_null() ? TextAt(value, {}) : ToJson(value);
  };
  for (const Json& argument : At(access.exec, {"args"})) options.command.push_back(text(argument));
  for (const Json& variable : At(access.exec, {"env"})) {
    options.environment[TextAt(variable, {"name"})] = text(At(variable, {"value"}));
  }
  Json info = {{"apiVersion", version}, {"kind", "ExecCredential"}};
  info["spec"]["interactive"] = interactive;
  if (!access.exec_cluster.is_null()) info["spec"]["cluster"] = access.exec_cluster;
  options.environment["KUBERNETES_EXEC_INFO"] = ToJson(info);
  return options;
}

}  // namespace

Result<ApiCredentials> Authenticator::Get() {
  const kube::Config& config = access_.config;
  ApiCredentials fixed{config.token, config.client_cert_pem, config.client_key_pem};
  if (!config.token_file.empty()) {  // read each time, because it rotates
    const Result<Bytes> text = env::PosixFileSystem().ReadFile(config.token_file, 1 << 20);
    if (!text.ok()) return Status(Code::kUnauthenticated, text.status().message());
    fixed.token = text->substr(0, text->find_last_not_of(" \t\r\n") + 1);
  }
  if (access_.exec.is_null() || fixed != ApiCredentials()) return fixed;

  const std::lock_guard lock(mu_);
  const int64_t now = env::SystemClock().Wall().time_since_epoch().count() * 1000;
  if (!from_plugin_ || (expires_ != 0 && now >= expires_)) {
    if (const Status ran = RunPlugin(); !ran.ok()) {
      return Status(
          Code::kUnauthenticated,
          "credential plugin " + TextAt(access_.exec, {"command"}) + ": " + ran.message());
    }
  }
  return *from_plugin_;
}

bool Authenticator::Discard(const ApiCredentials& refused) {
  const std::lock_guard lock(mu_);
  if (!from_plugin_) return false;
  if (*from_plugin_ == refused) from_plugin_.reset();
  return true;
}

Status Authenticator::RunPlugin() {
  ASSIGN_OR_RETURN(const env::SubprocessOptions options, PluginCommand(access_));
  const Result<env::SubprocessResult> ran = env::RunSubprocess(options);
  const std::string hint = TextAt(access_.exec, {"installHint"});
  if (ran.code() == Code::kNotFound && !hint.empty()) {
    return NotFound(ran.status().message() + "\n" + hint);
  }
  if (!ran.ok()) return ran.status();
  if (ran->exit_code != 0) return Unavailable("exit code " + std::to_string(ran->exit_code));

  // The output may hold a secret, so errors never quote it.
  const Json answer = Json::parse(ran->output, nullptr, false);
  if (TextAt(answer, {"apiVersion"}) != TextAt(access_.exec, {"apiVersion"})) {
    return InvalidArgument("its output is not an ExecCredential of the configured apiVersion");
  }
  ApiCredentials got{TextAt(answer, {"status", "token"}),
                     TextAt(answer, {"status", "clientCertificateData"}),
                     TextAt(answer, {"status", "clientKeyData"})};
  if (got == ApiCredentials() || got.certificate_pem.empty() != got.key_pem.empty()) {
    return InvalidArgument("it returned neither a token nor a certificate with its key");
  }
  from_plugin_ = std::move(got);
  expires_ = UnixNanoseconds(TextAt(answer, {"status", "expirationTimestamp"}));
  return Status::Ok();
}

}  // namespace borealis::plugin
