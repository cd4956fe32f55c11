// The replica's part in the membership: it follows the configuration in force (docs/design/raft.md,
// "Membership"), tells others of it, and passes changes on to the core.
#include <algorithm>

#include "storage-node/raft/message_codec.h"
#include "storage-node/raft/quorum.h"
#include "storage-node/replica/replica.h"

namespace borealis::replica {
namespace {

// What stands in the log of a member that is to join until it learns the group: that it joins is
// remembered, whatever the flags of later starts say.
Bytes NoGroup() {
  Bytes payload;
  raft::EncodeConfig(raft::Config(), &payload);
  return payload;
}

bool Contains(const std::vector<MemberId>& members, MemberId member) {
  return std::find(members.begin(), members.end(), member) != members.end();
}

}  // namespace

// The membership that the log begins with. A new log is given the one of the flags, which do not
// count afterwards.
Result<raft::ConfigState> Replica::BaseConfig() {
  const LogIndex base = log_->FirstIndex().Prev();
  if (log_->ConfigAt(base).payload.empty() && !log_->LastIndex()) {
    raft::Config first;
    for (const auto& [member, address] : options_.members) {
      first.voters.push_back(member);
      const auto zone = options_.zones.find(member);
      first.info.push_back({member, address, zone == options_.zones.end() ? "" : zone->second});
    }
    Bytes payload = NoGroup();
    if (!options_.join) {
      payload.clear();
      raft::EncodeConfig(first, &payload);
    }
    RETURN_IF_ERROR(log_->ResetTo(LogIndex(0), Term(0), {LogIndex(0), payload}));
  }
  const log::StoredConfig stored = log_->ConfigAt(base);
  raft::ConfigState state;
  state.index = stored.index;
  if (stored.payload == NoGroup()) return state;
  ASSIGN_OR_RETURN(state.config, raft::DecodeConfig(stored.payload));
  return state;
}

void Replica::OnConfig(const raft::ConfigState& state) {
  const std::vector<MemberId> members = raft::AllMembers(state.config);
  in_group_ = Contains(members, options_.id);
  alone_ = in_group_ && members.size() == 1;
  peers_.SetConfig(state.config, env_.clock->Monotonic());
  env_.logger.Info("membership in force", {{"entry", state.index},
                                           {"voters", state.config.voters.size()},
                                           {"outgoing", state.config.outgoing.size()},
                                           {"learners", state.config.learners.size()},
                                           {"this_one_is_in", in_group_}});
  holders_.SetConfig(state.config);
  log_clock_.SetVoters(state.config.voters);
  CountLagOf(members);
  FollowGroup();
}

// Loop's own turn only, never in a link's event: it may end that link.
void Replica::FollowGroup() {
  if (links_ != nullptr) links_->SetMembers(peers_.Wanted(env_.clock->Monotonic(), last_contact_));
}

void Replica::TickGroup() {
  const env::MonotonicTime now = env_.clock->Monotonic();
  if (now - group_followed_ < std::chrono::seconds(1)) return;
  group_followed_ = now;
  FollowGroup();
  // Who leads or looks for votes needs answers. Once the group has changed, a peer may be silent
  // for not knowing where to send them: the connection's greeting was of a group that did not name
  // this member yet, or has been forgotten.
  if (raft_->leader() && !is_leader()) return;
  const auto config = raft_->ConfigAt(raft_->last_index());
  if (!config.ok() || !config->index) return;
  for (const MemberId peer : links_->peers()) {
    if (!InContact(peer)) links_->SendFrame(peer, wire::FrameType::kGroup, 0, group_in_force());
  }
}

void Replica::CountLagOf(const std::vector<MemberId>& members) {
  std::erase_if(lag_callbacks_, [&](const auto& entry) {
    if (Contains(members, entry.first)) return false;
    env_.metrics->RemoveCallback(entry.second);
    return true;
  });
  for (const MemberId member : members) {
    if (member == options_.id || lag_callbacks_.contains(member)) continue;
    lag_callbacks_[member] = env_.metrics->AddCallback(
        "borealis_storage_member_lag_entries",
        "Entries that the member lacks, as its leader knows.",
        {{"member", std::to_string(member.value())}}, [this, member] { return LagOf(member); });
  }
}

void Replica::OnGroupFrame(MemberId from, ByteView payload) {
  if (stopped_ || !started_) return;
  const auto group = wire::DecodeGroup(payload);
  if (!group.ok()) {
    env_.logger.Warning("bad message from a peer", {{"peer", from}, {"why", group.status()}});
    return;
  }
  peers_.OnGroup(from, *group, env_.clock->Monotonic());
  env_.loop->Post([alive = alive_] {
    if (*alive != nullptr) (*alive)->FollowGroup();
  });
}

Bytes Replica::group_in_force() const {
  const auto config = raft_->ConfigAt(raft_->last_index());
  return config.ok() && !config->config.voters.empty() ? EncodeGroup(*config, peers_) : Bytes();
}

Bytes Replica::group() const {
  const auto config = raft_->ConfigAt(raft_->commit());
  return config.ok() && !config->config.voters.empty() ? EncodeGroup(*config, peers_) : Bytes();
}

Result<LogIndex> Replica::ChangeMembers(const raft::ConfigChange& change) {
  if (switch_to_) return Unavailable("this member installs a snapshot");
  for (const MemberId learner : change.promote) {
    if (is_leader() && Contains(raft_->status().config.config.learners, learner) &&
        levels_.KnownBy(learner, env_.clock->Monotonic()) < machine_->level()) {
      return Unavailable("member " + std::to_string(learner.value()) +
                         " has not said that its program knows level " +
                         std::to_string(machine_->level()));
    }
  }
  if (is_leader()) RETURN_IF_ERROR(holders_.CheckChange(change));
  const auto proposal = raft_->ProposeConfigChange(change);
  SchedulePump();
  if (!proposal.ok()) return proposal.status();
  env_.logger.Info("a change of the membership begins", {{"entry", proposal->first},
                                                         {"learners", change.add_learners.size()},
                                                         {"promoted", change.promote.size()},
                                                         {"removed", change.remove.size()}});
  return proposal->first;
}

}  // namespace borealis::replica
