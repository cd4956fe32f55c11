// What every reconciler works with.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "common/env/random.h"
#include "common/obs/log.h"
#include "common/obs/metrics.h"
#include "operator/nodes/nodes.h"
#include "operator/runtime/events.h"
#include "operator/runtime/informer.h"
#include "operator/specs/specs.h"

namespace borealis::reconcile {

using kube::Json;

// All borrowed; they outlive the reconcilers.
struct Context {
  kube::Api& api;
  const runtime::Reader& reader;
  nodes::Nodes& nodes;
  runtime::EventRecorder& events;
  const env::Clock& clock;
  env::Random& random;
  specs::Images images;  // of specs::kOwnVersion
  obs::Logger logger;
  std::map<std::string, specs::Images> releases = {};  // images of other versions
  std::string operator_namespace = {};
  bool assigned_uids = false;  // the platform chooses the pods' user and group
  // Returns null while this operator leads, else an API that it may write to nevertheless. Only for
  // cluster/serving.cc.
  std::function<kube::Api*()> standby_api = {};
  obs::Registry* metrics = nullptr;  // null: nothing is exposed

  int64_t now() const { return clock.Wall().time_since_epoch().count() / 1'000'000; }
};

// What a task says to the list that it stands in.
struct Outcome {
  enum class Kind { kComplete, kWait, kRetry, kFail } kind = Kind::kComplete;
  Status status;  // kRetry, kFail

  // The next task runs.
  static Outcome Complete() { return {}; }
  // The tasks behind it wait for the world; the status says for what.
  static Outcome Wait() { return {Kind::kWait, {}}; }
  // Again soon, with back-off.
  static Outcome Retry(Status s) { return {Kind::kRetry, std::move(s)}; }
  // Only a change of the resource helps.
  static Outcome Fail(Status s) { return {Kind::kFail, std::move(s)}; }
};

// What the controller does next with the key.
struct Next {
  Status status = {};               // not OK: again with back-off
  env::Duration again{30'000'000};  // else after so long
};

// Returns whether the condition Ready of a MultiMasterCluster is true for its current spec.
bool ClusterIsReady(const Json& cluster);
bool PodReady(const Json& pod);
// Where the pod answers admin calls; empty while it has no address.
std::string AdminAddress(const Json& pod);
// A member that votes and is not in the identity: that was restored from a backup of before its
// time, or written by hand. 0 if there is none, or the group is not settled. An identity in the
// cache that is only behind cannot be written. Unless it is the group as it is `led`, it may be one
// of former days: then whoever is not above last_id counts as one that has left since.
uint64_t FindUnknownVoter(const specs::Identity& identity, const nodes::Group& group,
                          bool led = true);

}  // namespace borealis::reconcile
