#include "operator/reconcile/parameters/record.h"

namespace borealis::reconcile {
namespace {

// The format is the message ParameterSet of proto/admin.proto.
std::string ParameterFile(const nodes::ParameterSet& set) {
  Json parameters = Json::array();
  for (const auto& [name, value] : set.values)
    parameters.push_back({{"name", name}, {"value", value}});
  return Json{{"revision", set.revision}, {"parameters", parameters}}.dump();
}

nodes::ParameterSet ReadParameterFile(const Json& data, const std::string& name) {
  const Json file = Json::parse(kube::TextAt(data, {(name + ".json").c_str()}), nullptr, false);
  std::map<std::string, std::string> values;
  for (const Json& parameter : kube::At(file, {"parameters"})) {
    values[kube::TextAt(parameter, {"name"})] = kube::TextAt(parameter, {"value"});
  }
  return MakeParameterSet(std::move(values));
}

}  // namespace

nodes::ParameterSet MakeParameterSet(std::map<std::string, std::string> values) {
  std::string revision = values.empty() ? "" : specs::HashOf(Json(values).dump());
  return {std::move(revision), std::move(values)};
}

// The programs draw the same line: common/tuning/parameters.h.
std::map<std::string, std::string> StartParameters(const nodes::ParameterSet& set,
                                                   const std::string& role) {
  const std::string prefix = role == "storage" ? "storage." : "writer.";
  std::map<std::string, std::string> flags;
  for (const auto& [name, value] : set.values) {
    const std::string flag = name == "max_connections" ? "writer.max-connections" : name;
    if (flag.starts_with(prefix) && flag != prefix + "log-level") flags[flag] = value;
  }
  return flags;
}

std::string ParametersName(const api::Cluster& cluster) {
  return cluster.name + "-parameters";
}

ParameterRecord ReadParameterRecord(const Json& config_map) {
  const Json& data = kube::At(config_map, {"data"});
  ParameterRecord record;
  record.accepted = ReadParameterFile(data, "default");
  if (const std::string writer = kube::TextAt(data, {"trialWriter"}); !writer.empty()) {
    record.trial = {writer, ReadParameterFile(data, writer)};
  }
  record.failure = {kube::TextAt(data, {"failedRevision"}), kube::TextAt(data, {"failedWriter"}),
                    kube::TextAt(data, {"failure"})};
  return record;
}

Json ParameterConfigMap(const api::Cluster& cluster, const ParameterRecord& record) {
  Json data = {{"default.json", ParameterFile(record.accepted)}};
  if (record.trial) {
    data["trialWriter"] = record.trial->writer;
    data[record.trial->writer + ".json"] = ParameterFile(record.trial->set);
  }
  if (!record.failure.writer.empty()) {
    data.update({{"failedRevision", record.failure.revision},
                 {"failedWriter", record.failure.writer},
                 {"failure", record.failure.why}});
  }
  return {{"apiVersion", "v1"},
          {"kind", "ConfigMap"},
          {"metadata", specs::Metadata(cluster, ParametersName(cluster), "", true)},
          {"data", std::move(data)}};
}

}  // namespace borealis::reconcile
