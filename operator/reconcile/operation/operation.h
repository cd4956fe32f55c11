// What the kinds of operations share.
#pragma once

#include <map>
#include <string>

#include "operator/api/operation.h"
#include "operator/reconcile/context.h"

namespace borealis::reconcile {

inline constexpr int64_t kWaitMs = 2000;  // for the world

// A member's pod, and what its heartbeats said.
struct Seen {
  Json pod;
  nodes::Beat beat;
};

struct Operation {
  Context& context;
  Json object;
  api::ClusterOperation spec;

  // With `guarded` it fails with kConflict if the object that was read is not the newest: a step
  // that an older reading lacks must not be taken a second time.
  Status Patch(Json status, bool guarded = false);
  Next Wait(const char* phase, const std::string& message, int64_t again_ms);
  Next End(bool succeeded, Json status, const std::string& message);
};

// The members' pods that are there, by name.
std::map<std::string, Seen> Members(const Operation& o);

// scrub.cc
Next Scrub(Operation& o, const api::Cluster& cluster);
// force_bootstrap.cc
Next ForceBootstrap(Operation& o, const api::Cluster& cluster, const Json& cluster_json);
// restart.cc
Next RestartPods(Operation& o, const Json& cluster);

}  // namespace borealis::reconcile
