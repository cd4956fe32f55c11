#include "common/tuning/parameters.h"

#include <google/protobuf/util/json_util.h>

#include <algorithm>
#include <array>
#include <string_view>

#include "common/config/values.h"
#include "common/pki/bundle.h"
#include "common/rpc/admin_server.h"
#include "proto/admin.pb.h"

namespace borealis::tuning {
namespace {

constexpr uint64_t kFileBytesMax = 1 << 20;
constexpr const char* kLogLevel = "log-level";

// Flags that say who a program is or whom it trusts are not tunable. Nor are addresses and paths.
bool IsTunable(const config::Parameter& flag) {
  constexpr std::array<std::string_view, 8> kFixed = {
      "rank",       "join",      "chaos-enabled", "tls-mode",
      "client-tls", "read-only", "hold-level",    "buffer-pool-test-mode"};
  return !flag.required && flag.type != config::Type::kString &&
         std::ranges::find(kFixed, flag.name) == kFixed.end();
}

// Returns the program and flag that a name stands for; the program is empty for a session setting.
std::pair<std::string, std::string> SplitName(const std::string& name) {
  if (name == "max_connections") return {"writer", "max-connections"};
  const size_t dot = name.find('.');
  std::string program = name.substr(0, dot);
  if (dot == std::string::npos || (program != "writer" && program != "storage")) return {"", name};
  return {std::move(program), name.substr(dot + 1)};
}

}  // namespace

config::Param<std::string> RegisterDirectoryFlag(config::Registry& registry) {
  return registry.String({.name = "parameters-dir",
                          .description = "Directory with the parameter set to start with: "
                                         "<name>.json or default.json. It overrides flags."},
                         "");
}

Parameters::Parameters(config::Registry& registry, Rules rules, const std::string& directory,
                       const std::string& node)
    : rules_(std::move(rules)) {
  for (const config::Parameter& flag : registry.parameters()) {
    if (!IsTunable(flag)) continue;
    tunable_[flag.name] = flag;
    current_.flags[flag.name] = flag.value;
  }
  for (const std::string& name : {node + ".json", std::string("default.json")}) {
    if (directory.empty()) break;
    const Status loaded = LoadFile(registry, env::JoinPath(directory, name));
    if (loaded.code() == Code::kNotFound) continue;
    file_problem_ = loaded;
    break;
  }
  started_with_ = current_.flags;
}

Status Parameters::LoadFile(config::Registry& registry, const std::string& path) {
  ASSIGN_OR_RETURN(const std::string text, env::PosixFileSystem().ReadFile(path, kFileBytesMax));
  v1::ParameterSet set;
  if (!google::protobuf::util::JsonStringToMessage(text, &set).ok()) {
    return InvalidArgument(path + " is not a parameter set in JSON");
  }
  ASSIGN_OR_RETURN(current_, Check(set));
  for (const v1::Parameter& parameter : set.parameters()) {
    const auto [program, flag] = SplitName(parameter.name());
    if (program == rules_.program) RETURN_IF_ERROR(registry.Set(flag, parameter.value(), path));
  }
  return Status::Ok();
}

Status Parameters::CheckFlag(const std::string& name, const std::string& text,
                             FlagValues* flags) const {
  const auto found = tunable_.find(name);
  if (found == tunable_.end()) {
    std::string known;
    for (const auto& [other, flag] : tunable_) known += (known.empty() ? "" : ", ") + other;
    return InvalidArgument(rules_.program + "." + name + " is not a parameter; those of " +
                           rules_.program + " are " + known);
  }
  Result<config::Value> value = config::ReadValue(found->second, text);
  if (!value.ok()) return value.status().WithContext(rules_.program);
  (*flags)[name] = *std::move(value);
  return Status::Ok();
}

Result<Parameters::Checked> Parameters::Check(const v1::ParameterSet& set) const {
  Checked checked;
  checked.revision = set.revision();
  for (const auto& [name, flag] : tunable_) checked.flags[name] = flag.value;
  for (const v1::Parameter& parameter : set.parameters()) {
    const auto [program, name] = SplitName(parameter.name());
    if (program.empty()) {
      checked.settings.emplace_back(name, parameter.value());
    } else if (program == rules_.program) {
      RETURN_IF_ERROR(CheckFlag(name, parameter.value(), &checked.flags));
    }
  }
  if (rules_.check_flags) RETURN_IF_ERROR(rules_.check_flags(checked.flags));
  if (rules_.check_settings) RETURN_IF_ERROR(rules_.check_settings(checked.settings));
  return checked;
}

std::vector<std::string> Parameters::RestartRequired(const FlagValues& flags) const {
  std::vector<std::string> names;
  for (const auto& [name, value] : flags) {
    if (name != kLogLevel && value != started_with_.at(name)) {
      names.push_back(rules_.program + "." + name);
    }
  }
  return names;
}

void Parameters::Serve(rpc::AdminServer& server, obs::LogSink& sink,
                       std::function<void(SessionSettings)> apply) {
  const obs::Logger logger(&sink, "parameters");
  if (!file_problem_.ok()) logger.Warning("parameter file ignored", {{"why", file_problem_}});
  server.Handle<v1::ConfigureRequest, v1::ConfigureResponse>(
      "/borealis.v1.NodeAdmin/Configure",
      [this, &sink, logger, apply = std::move(apply)](
          const v1::ConfigureRequest& request) -> Result<v1::ConfigureResponse> {
        ASSIGN_OR_RETURN(Checked checked, Check(request.set()));
        v1::ConfigureResponse response;
        for (const std::string& name : RestartRequired(checked.flags)) {
          response.add_restart_required(name);
        }
        if (request.dry_run()) return response;
        const std::lock_guard one_at_a_time(configure_mu_);
        if (apply) apply(checked.settings);
        if (const auto level = checked.flags.find(kLogLevel); level != checked.flags.end()) {
          sink.SetLevel(*obs::ParseLevel(std::get<std::string>(level->second)));
        }
        logger.Info("parameters changed", {{"revision", checked.revision}});
        const std::lock_guard lock(mu_);
        current_ = std::move(checked);
        return response;
      });
}

SessionSettings Parameters::session_settings() const {
  const std::lock_guard lock(mu_);
  return current_.settings;
}

void Parameters::Describe(const tls::Credentials* credentials, v1::NodeSettings* out) const {
  if (credentials != nullptr) {
    const auto loaded = credentials->current();
    out->set_certificates_digest(pki::FilesDigest(loaded->ca_pem, loaded->certificate_pem));
  }
  const std::lock_guard lock(mu_);
  out->set_parameters_revision(current_.revision);
  for (const std::string& name : RestartRequired(current_.flags)) out->add_restart_required(name);
}

}  // namespace borealis::tuning
