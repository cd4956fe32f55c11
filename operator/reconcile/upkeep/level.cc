// The level of a cluster's formats (docs/design/versions.md). While it has not risen, the former
// release can read the volumes. So members run with --hold-level, and the operator raises the level
// only after all pods have run the new release for spec.upgrade.soakSeconds.
#include <algorithm>

#include "operator/api/schema.h"
#include "operator/reconcile/cluster/objects.h"
#include "operator/reconcile/upkeep/upkeep.h"

namespace borealis::reconcile {
namespace {

// Writers of later releases need it, so the upgrade from release 0.1 cannot soak.
constexpr uint32_t kWritersLevel = 2;

bool HasFirstFormats(const specs::Identity& identity) {
  return specs::Revision{identity.min_version, {}}.legacy();
}

// Returns whether the oldest release that may be started cannot read volumes of this level.
bool RulesOutMinVersion(const specs::Identity& identity, uint32_t level) {
  constexpr uint32_t kLevelOfRelease03 = 3;
  if (level >= kLevelOfRelease03) return specs::ReleaseOf(identity.min_version) < std::pair(0, 3);
  return level >= kWritersLevel && HasFirstFormats(identity);
}

Outcome HoldLevel(Run& run) {
  run.extras.member.unhashed_flags.push_back("--hold-level");
  if (!run.revision.legacy() && HasFirstFormats(run.identity)) run.hold_writers = true;
  return Outcome::Complete();
}

bool AllMembersKnow(const Run& run, uint32_t level) {
  const auto& members = run.identity.members;
  return std::all_of(members.begin(), members.end(), [&](const specs::Member& member) {
    return member.retired ||
           (MemberIsReady(run, member.pod) && run.Beat(member.pod).level_max >= level);
  });
}

bool HasSoaked(Run& run) {
  if (run.identity.last_good.version != run.revision.version) return false;
  const Json& given = run.cluster.At("/upgrade/soakSeconds");
  const int64_t seconds =
      given.is_null() ? api::DefaultOf("MultiMasterCluster", "/upgrade/soakSeconds") : given;
  const int64_t due = run.identity.good_since + seconds;
  if (run.context.now() >= due) return true;
  run.Again(std::chrono::seconds(due - run.context.now()));
  run.WaitFor({"UpgradeSoaking", Severity::kNotice},
              "the end of the soak time of version " + run.revision.version + " at " +
                  kube::FormatTime(due),
              "until then spec.version can be set back; to end it, lower spec.upgrade.soakSeconds");
  return false;
}

// Rules out going back. This is written before the level rises, with the identity's resource
// version as precondition, so no operator starts a release that cannot read the volumes.
Status CloseWayBack(Run& run) {
  if (run.identity.min_version == run.revision.version) return Status::Ok();
  run.identity.min_version = run.revision.version;
  return WriteIdentity(run);
}

Outcome RaiseLevel(Run& run) {
  const auto leader = FindLeader(run);
  if (run.revision.legacy() || run.hold_members || !leader) return Outcome::Complete();
  const uint32_t level = leader->beat.level, top = leader->beat.level_max;
  if (level >= top) {  // it may have been raised by hand
    const bool unrecorded = RulesOutMinVersion(run.identity, level);
    return RetryUnlessOk(unrecorded ? CloseWayBack(run) : Status::Ok());
  }
  const bool going_back =
      !run.cluster.version.empty() &&
      specs::ReleaseOf(run.cluster.version) < specs::ReleaseOf(run.revision.version) &&
      specs::ReleaseOf(run.cluster.version) >= specs::ReleaseOf(run.identity.min_version);
  if (going_back || !AllMembersKnow(run, top)) return Outcome::Complete();
  if (level >= kWritersLevel && !HasSoaked(run)) return Outcome::Complete();
  if (const Status closed = CloseWayBack(run); !closed.ok()) return Outcome::Retry(closed);
  const Status raised = run.context.nodes.RaiseLevel(leader->address, top);
  run.Again(std::chrono::seconds(1));
  if (raised.ok()) {
    run.Event(
        "Normal", "LevelRaised",
        "level " + std::to_string(top) + ": the upgrade to " + run.revision.version + " is final");
  } else {
    run.WaitFor({"LevelRising", Severity::kProgress},
                "level " + std::to_string(top) + ": " + raised.message(), "it is tried again");
  }
  return Outcome::Complete();
}

}  // namespace

Feature LevelFeature() {
  return {.name = "level", .prepare = HoldLevel, .act = RaiseLevel};
}

}  // namespace borealis::reconcile
