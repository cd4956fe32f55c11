// The typed view of a MultiMasterCluster. Its fields are defined in schema/multimasterclusters/.
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "common/base/status.h"

namespace borealis::api {

using Json = nlohmann::json;

constexpr char kGroup[] = "borealisdb.io";
constexpr char kApiVersion[] = "borealisdb.io/v1alpha1";

enum class DeletionPolicy { kRetain, kDelete };

// A MultiMasterCluster. The typed fields are those that the core of the operator reads; a feature
// reads its own from `spec`.
struct Cluster {
  std::string name, ns, uid;
  int64_t generation = 0;
  bool being_deleted = false;
  Json spec = Json::object();  // checked, with the schema's defaults
  Json status = Json::object();

  std::string version;  // empty: the one recorded for the volumes
  bool paused = false;
  bool hibernate = false;
  DeletionPolicy deletion_policy = DeletionPolicy::kRetain;
  int writers = 0;
  int readers = 0;  // set by the feature that serves the reader endpoint
  int drain_seconds = 0;
  int members = 0;
  std::vector<std::string> zones;         // empty: the nodes' labels decide
  std::vector<std::string> leader_zones;  // where the log's leader should be, the best first
  std::string size;
  std::string storage_class;      // empty: the default class
  int replace_after_seconds = 0;  // a member that is gone for so long is replaced; 0: never
  bool chaos_enabled = false;
  // The Secret of the role app if it is not <name>-app. Set from the cluster's identity.
  std::string app_secret;

  // Returns the part of `spec` at a JSON pointer such as "/storage/podTemplate", or null.
  const Json& At(const char* pointer) const;
  // Returns the same, or the schema's default if an optional parent is missing. It must have one.
  Json AtOrDefault(const std::string& pointer) const;
};

// Reads, defaults and checks. kInvalidArgument with a sentence that names the field.
Result<Cluster> ParseCluster(const Json& object);

// "20Gi", "500M", "1e3" in bytes; kInvalidArgument for anything else, zero and below.
Result<double> ParseQuantity(const std::string& text);
// "20s", "1m30s", "500ms" in seconds.
Result<double> ParseDuration(const std::string& text);

}  // namespace borealis::api
