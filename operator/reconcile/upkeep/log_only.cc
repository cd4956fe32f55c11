// Gives --log-only to the members that the identity names. The members themselves decide when it is
// safe to drop their rows, so no mistake here can lose any (docs/design/log-only-members.md).
#include <algorithm>

#include "operator/reconcile/cluster/objects.h"
#include "operator/reconcile/upkeep/upkeep.h"

namespace borealis::reconcile {
namespace {

constexpr char kLogOnlyFlag[] = "--log-only";

bool RunsLogOnly(const Run& run, const std::string& name) {
  const auto pod = run.pods.find(name);
  if (pod == run.pods.end()) return false;
  const Json& command = kube::At(PodView(pod->second).container_spec(), {"command"});
  return std::count(command.begin(), command.end(), kLogOnlyFlag) > 0;
}

// Returns the pod that a ForceBootstrap has chosen and not started from yet, or "".
std::string ChosenSurvivor(const Run& run) {
  for (const auto& [operation, status] :
       RunningOperations(run, api::OperationType::kForceBootstrap)) {
    if (operation.uid != run.identity.bootstrap_uid) return kube::TextAt(status, {"survivor"});
  }
  return "";
}

// Returns whether the identity has changed.
bool ChooseLogOnlyMembers(Run& run) {
  const std::string survivor = ChosenSurvivor(run);
  std::set<uint64_t> rowless;
  for (specs::Member& member : run.identity.members) {
    if (run.Beat(member.pod).log_only) rowless.insert(member.id);
    if (member.pod != survivor) continue;
    // A rollout would wait for a quorum.
    if (RunsLogOnly(run, survivor)) run.to_repair[survivor] = "a ForceBootstrap needs it with rows";
    return std::exchange(member.log_only, false);
  }
  return specs::AssignLogOnly(&run.identity, run.cluster, rowless);
}

void FollowConversion(Run& run, const specs::Member& member) {
  const nodes::Beat beat = run.Beat(member.pod);
  if (!IsHeard(beat)) return;
  const bool flagged = RunsLogOnly(run, member.pod);
  if (beat.log_only != flagged) run.Again(std::chrono::seconds(1));
  if (member.log_only || flagged) return;
  if (beat.log_only && beat.room_wanted > 0) {
    return run.WaitFor(
        {"NoRoomForRows", Severity::kBlocked},
        std::to_string(beat.room_wanted >> 20) + " MiB of free space on the volume of " +
            member.pod,
        "let the volume expand, replace the member, or set spec.storage.logOnly again");
  }
  const auto& members = run.identity.members;
  const bool more_to_convert = std::ranges::any_of(members, [&run](const specs::Member& other) {
    return !other.log_only && RunsLogOnly(run, other.pod);
  });
  const bool applies_backlog = more_to_convert && beat.ready && !nodes::MayVote(beat);
  if (!beat.log_only && !applies_backlog) return;
  run.WaitFor({"FetchingRows", Severity::kProgress}, member.pod + " to fetch the rows",
              "it goes on by itself while a full member is up");
  // It restarts once more at the end, so no other member is taken away meanwhile. If one is down,
  // the planner restarts no healthy pod anyway, and must stay free to repair that one.
  const auto is_ready = [&run](const specs::Member& other) {
    return MemberIsReady(run, other.pod);
  };
  if (std::ranges::all_of(members, is_ready)) run.hold_rollout = member.pod + " to have the rows";
}

Outcome FlagLogOnlyMembers(Run& run) {
  if (specs::ReleaseOf(run.identity.min_version) < std::pair(0, 3)) {
    if (run.cluster.At("/storage/logOnly") == true) {
      run.WaitFor({"LogOnlyNeedsUpgrade", Severity::kNotice},
                  "a final upgrade to version 0.3, which spec.storage.logOnly needs",
                  "set spec.version, and wait for spec.upgrade.soakSeconds");
    }
    return Outcome::Complete();
  }
  if (ChooseLogOnlyMembers(run)) {
    if (const Status written = WriteIdentity(run); !written.ok()) return Outcome::Retry(written);
  }
  for (const specs::Member& member : run.identity.members) {
    if (member.log_only) run.extras.by_pod[member.pod].flags.emplace_back(kLogOnlyFlag);
    FollowConversion(run, member);
  }
  return Outcome::Complete();
}

}  // namespace

Feature LogOnlyFeature() {
  return {.name = "log-only members", .prepare = FlagLogOnlyMembers};
}

}  // namespace borealis::reconcile
