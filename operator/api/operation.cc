#include "operator/api/operation.h"

#include <algorithm>

#include "operator/api/fields.h"
#include "operator/api/schema.h"

namespace borealis::api {
namespace {

constexpr struct {
  const char* name;
  OperationType type;
  const char* field;      // of the spec, with the details
  const char* pod_field;  // of the details
  bool needs_pod;
} kOperationTypes[] = {
    {"TransferLeadership", OperationType::kTransferLeadership, "transferLeadership", "member",
     false},
    {"ReplaceMember", OperationType::kReplaceMember, "replaceMember", "member", true},
    {"Scrub", OperationType::kScrub, "scrub", "member", false},
    {"Restart", OperationType::kRestart, "restart", "", false},
    {"DrainWriter", OperationType::kDrainWriter, "drainWriter", "writer", true},
    {"ForceBootstrap", OperationType::kForceBootstrap, "forceBootstrap", "member", false},
};

}  // namespace

Result<ClusterOperation> ParseClusterOperation(const Json& object) {
  ASSIGN_OR_RETURN(const Meta meta, ReadMeta(object));
  ClusterOperation operation;
  operation.name = meta.name;
  operation.ns = meta.ns;
  operation.uid = meta.uid;
  operation.generation = meta.generation;
  ASSIGN_OR_RETURN(const Json spec, ReadSpec("ClusterOperation", object));
  operation.cluster = spec["clusterRef"]["name"];
  operation.timeout_seconds = spec["timeoutSeconds"];
  const auto* type = std::find_if(std::begin(kOperationTypes), std::end(kOperationTypes),
                                  [&spec](const auto& row) { return spec["type"] == row.name; });
  BOREALIS_CHECK(type != std::end(kOperationTypes));  // the schema has no other
  operation.type = type->type;
  const Json details = spec.value(type->field, Json::object());
  operation.member = details.value(type->pod_field, "");
  if (type->needs_pod && operation.member.empty()) {
    return InvalidArgument(std::string("spec.") + type->field + "." + type->pod_field +
                           " is missing");
  }
  operation.restart_members = details.value("role", "") != "Writers";
  operation.restart_writers = details.value("role", "") != "Storage";
  operation.update_images = details.value("updateImages", false);
  return operation;
}

}  // namespace borealis::api
