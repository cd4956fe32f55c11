// The manifests of backups, operations and drills.
#include <algorithm>
#include <cctype>
#include <charconv>
#include <string_view>
#include <utility>

#include "common/env/random.h"
#include "toolkit/clusters/manifests.h"

namespace borealis::plugin {
namespace {

Json ActionOn(const Json& cluster, const kube::Resource& resource, const std::string& name) {
  Json action = {{"apiVersion", resource.api_version()},
                 {"kind", resource.kind},
                 {"metadata", {{"name", name}, {"namespace", kube::Namespace(cluster)}}}};
  action["spec"]["clusterRef"]["name"] = kube::Name(cluster);
  return action;
}

// `text` is "kill-leader" or "kill-leader@20s".
Result<Json> FaultSpec(const std::string& text, int default_seconds, int drill_seconds) {
  const std::string name = text.substr(0, text.find('@'));
  const auto preset = std::ranges::find(FaultPresets(), name, &FaultPreset::name);
  if (preset == FaultPresets().end()) {
    std::string known;
    for (const FaultPreset& other : FaultPresets()) known += ", " + other.name;
    return InvalidArgument("there is no fault \"" + name + "\"; there are" + known.substr(1));
  }
  int seconds = default_seconds;
  if (name != text) {
    const char* end = text.data() + text.size();
    const auto [unit, error] = std::from_chars(&text[name.size() + 1], end, seconds);
    if (error != std::errc() || seconds < 0 || std::string_view(unit, end) != "s") {
      return InvalidArgument("the time in \"" + text + "\" must be in seconds, such as @20s");
    }
  }
  if (seconds >= drill_seconds) {
    return InvalidArgument("the fault " + text + " would come after the end of the drill");
  }
  Json fault = {{"at", std::to_string(seconds) + "s"}, {"type", preset->type}};
  fault["target"]["role"] = preset->role;
  if (preset->duration_seconds > 0) fault["durationSeconds"] = preset->duration_seconds;
  return fault;
}

}  // namespace

const kube::Resource& Backups() {
  static const kube::Resource resource = {"borealisdb.io", "v1alpha1", "backups", "Backup"};
  return resource;
}

std::string GenerateName(const std::string& cluster, const std::string& purpose) {
  constexpr std::string_view kAlphabet = "bcdfghjklmnpqrstvwxz2456789";  // as Kubernetes uses
  constexpr size_t kNameMax = 40, kRandomCharacters = 5;
  std::string suffix = "-" + purpose + "-";
  for (size_t i = 0; i < kRandomCharacters; ++i) {
    suffix += kAlphabet[env::SystemRandom().Uniform(kAlphabet.size())];
  }
  return cluster.substr(0, kNameMax - std::min(kNameMax, suffix.size())) + suffix;
}

Json BackupManifest(const Json& cluster, const std::string& name, bool test_restore) {
  Json backup = ActionOn(cluster, Backups(), name);
  if (test_restore) backup["spec"]["testRestore"] = true;
  return backup;
}

Json OperationManifest(const Json& cluster, const std::string& name, const std::string& type,
                       const Json& details) {
  Json operation = ActionOn(cluster, kube::ClusterOperations(), name);
  operation["spec"]["type"] = type;
  std::string field = type;
  field[0] = static_cast<char>(std::tolower(static_cast<unsigned char>(field[0])));
  if (!details.is_null()) operation["spec"][field] = details;
  return operation;
}

const std::vector<FaultPreset>& FaultPresets() {
  static const std::vector<FaultPreset> presets = {
      {"kill-leader", "KillPod", "Leader"},
      {"kill-writer", "KillPod", "Writer"},
      {"kill-member", "KillPod", "Storage"},
      {"pause-leader", "Pause", "Leader", 5},
      {"partition-zone", "PartitionZone", "Leader", 10},
      {"slow-link", "SlowLink", "Leader", 10},
      {"slow-disk", "SlowDisk", "Leader", 10},
      {"fail-disk", "FailDisk", "Leader"},
      {"full-disk", "FullDisk", "Leader"},
      {"power-loss", "PowerLoss", "Leader"},
      {"drain-node", "DrainNode", "Leader"}};
  return presets;
}

Result<Json> DrillManifest(const Json& cluster, const DrillOptions& options) {
  if (!options.faults.empty() && !kube::BoolAt(cluster, {"spec", "chaos", "enabled"})) {
    return InvalidArgument("the cluster " + kube::Name(cluster) +
                           " does not allow faults: set its spec.chaos.enabled to true");
  }
  Json drill = ActionOn(cluster, kube::ChaosTests(), options.name);
  Json& spec = drill["spec"];
  spec["workload"] = {{"type", options.workload},
                      {"clients", options.clients},
                      {"durationSeconds", options.duration_seconds}};
  spec["passCriteria"] = {{"writeGapP99Ms", options.write_gap_max_ms},
                          {"writeGapMaxMs", options.write_gap_max_ms}};
  spec["faults"] = Json::array();
  const auto count = static_cast<int64_t>(options.faults.size());
  for (int64_t i = 0; i < count; ++i) {
    const auto evenly = static_cast<int>(options.duration_seconds * (i + 1) / (count + 1));
    ASSIGN_OR_RETURN(spec["faults"].emplace_back(),
                     FaultSpec(options.faults[i], evenly, options.duration_seconds));
  }
  return drill;
}

}  // namespace borealis::plugin
