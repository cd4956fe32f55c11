// PURE: the clone and the Jobs of a ParameterTest, and its verdict.
#pragma once

#include <map>
#include <string>

#include "operator/specs/chaos.h"

namespace borealis::specs {

constexpr char kParameterTestLabel[] = "borealisdb.io/parameter-test";  // on clone, Jobs and pods

struct ParameterTest {
  std::string name, ns, uid;
  Json spec;  // with its defaults
};
using ParameterValues = std::map<std::string, std::string>;

// Returns status.changes.
Json ParameterChanges(const ParameterValues& before, const ParameterValues& after);

// The name is unique to the test, so the clone never adopts, and then deletes, retained volumes.
std::string TestCloneName(const ParameterTest& test);
// Returns a MultiMasterCluster that clones `source` and runs with `parameters`.
Json TestClone(const ParameterTest& test, const api::Cluster& source,
               const ParameterValues& parameters);

// `run` is "before" or "after".
std::string LoadJobName(const ParameterTest& test, const std::string& run);
// Fails with kInvalidArgument if the load does not fit into a command line.
Result<Json> LoadJob(const ParameterTest& test, const std::string& run, const api::Cluster& clone,
                     const ChaosPlan& plan, const Images& images);

struct LoadComparison {
  bool passed = false;
  std::string message;
  Json change;  // status.change
};
// Requires that some transaction succeeded `before`.
LoadComparison CompareLoads(const Json& criteria, const Json& before, const Json& after);

}  // namespace borealis::specs
