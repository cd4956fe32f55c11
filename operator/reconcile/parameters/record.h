// The ConfigMap <cluster>-parameters. Pods start from its files, and it keeps what must survive a
// restart of the operator: the set in force, a trial under way, and the last set that failed one.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "operator/reconcile/context.h"

namespace borealis::reconcile {

struct ParameterRecord {
  nodes::ParameterSet accepted;
  struct Trial {
    std::string writer;
    nodes::ParameterSet set;
  };
  std::optional<Trial> trial;
  struct Failure {
    std::string revision, writer, why;
  } failure;

  // Returns the set that the pod should have.
  const nodes::ParameterSet& SetOf(const std::string& pod) const {
    return trial && trial->writer == pod ? trial->set : accepted;
  }
};

// Returns the set with its revision, which is "" for no parameters.
nodes::ParameterSet MakeParameterSet(std::map<std::string, std::string> values);
// Returns the parameters of the set that pods of the role take only when they start.
std::map<std::string, std::string> StartParameters(const nodes::ParameterSet& set,
                                                   const std::string& role);

std::string ParametersName(const api::Cluster& cluster);
// Treats what is missing or unreadable as empty: the spec then fills it in again.
ParameterRecord ReadParameterRecord(const Json& config_map);
Json ParameterConfigMap(const api::Cluster& cluster, const ParameterRecord& record);

}  // namespace borealis::reconcile
