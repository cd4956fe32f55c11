// Changes of the membership: the rules, and the leader's part in carrying a change through.
//
// A change of the voters goes through a joint configuration (Raft, section 6): from its entry on,
// elections and commits need a majority of the old voters and one of the new. Every member uses the
// newest configuration in its log, committed or not. Why that is safe: before the joint entry is
// committed, a leader that does not have it decides by the old majority, one that has it needs that
// majority, too; any two of them share a member. Once it is committed, every later leader has it
// (it needed votes of an old majority, each of which knew it). Only then does a leader append the
// final configuration; whoever decides by the new majority alone has that entry, while all others
// are joint and need the new majority, too.
//
// Learners do not count, so adding or removing one needs no joint phase. One change at a time:
// the next begins when the last is committed, by a leader that has committed an entry of its own
// term: it then knows that what its log holds of configurations is the whole truth, and nobody can
// revive another.
#include "storage-node/raft/membership.h"

#include <algorithm>
#include <set>

#include "storage-node/raft/core.h"
#include "storage-node/raft/message_codec.h"

namespace borealis::raft {
namespace {

std::string Name(MemberId id) {
  return "member " + std::to_string(id.value());
}

bool Contains(const std::vector<MemberId>& ids, MemberId id) {
  return std::binary_search(ids.begin(), ids.end(), id);
}

void Insert(std::vector<MemberId>* ids, MemberId id) {
  ids->insert(std::lower_bound(ids->begin(), ids->end(), id), id);
}

void Erase(std::vector<MemberId>* ids, MemberId id) {
  ids->erase(std::remove(ids->begin(), ids->end(), id), ids->end());
}

// Keeps the info of members only.
void DropStrangers(Config* config) {
  const std::vector<MemberId> all = AllMembers(*config);
  std::erase_if(config->info, [&](const MemberInfo& info) { return !Contains(all, info.id); });
}

Status CheckShape(const ConfigChange& change) {
  std::set<MemberId> named;
  bool twice = false;
  for (const MemberInfo& info : change.add_learners) twice |= !named.insert(info.id).second;
  for (MemberId id : change.promote) twice |= !named.insert(id).second;
  for (MemberId id : change.remove) twice |= !named.insert(id).second;
  if (named.empty()) return InvalidArgument("the change is empty");
  if (twice) return InvalidArgument("the change names a member twice");
  return Status::Ok();
}

Status AddLearners(const ConfigChange& change, Config* next) {
  const MemberId highest = HighestId(*next);
  const std::vector<MemberId> members = AllMembers(*next);
  for (const MemberInfo& info : change.add_learners) {
    if (Contains(members, info.id)) {
      return Status(Code::kAlreadyExists, Name(info.id) + " is in the group already");
    }
    if (info.id <= highest) {
      return InvalidArgument("ids are never used again: a new member's must be above " +
                             std::to_string(highest.value()) + ", not " +
                             std::to_string(info.id.value()));
    }
    Insert(&next->learners, info.id);
    if (!info.address.empty() || !info.zone.empty()) next->info.push_back(info);
  }
  std::sort(next->info.begin(), next->info.end(),
            [](const MemberInfo& a, const MemberInfo& b) { return a.id < b.id; });
  next->highest_id = HighestId(*next);
  return Status::Ok();
}

Status PromoteAndRemove(const ConfigChange& change, const MembershipFacts& facts, Config* next) {
  for (MemberId id : change.promote) {
    if (!Contains(next->learners, id)) {
      return Status(Code::kNotFound, Name(id) + " is not a learner of the group");
    }
    RETURN_IF_ERROR(facts.caught_up(id));
    Erase(&next->learners, id);
    Insert(&next->voters, id);
  }
  for (MemberId id : change.remove) {
    if (!Contains(next->voters, id) && !Contains(next->learners, id)) {
      return Status(Code::kNotFound, Name(id) + " is not in the group");
    }
    Erase(&next->voters, id);
    Erase(&next->learners, id);
  }
  return Status::Ok();
}

// Five voters of a group of six are what a failure leaves, never a configuration: there a lost zone
// would leave a bare majority of three, and the write quorum would no longer be four.
Status CheckCount(size_t before, size_t after, const std::vector<size_t>& allowed) {
  bool known = std::find(allowed.begin(), allowed.end(), after) != allowed.end();
  bool seven = after == 7 && before != 6 && before != 7;
  bool from_seven = before == 7 && after != 6 && after != 7;
  if (known && !seven && !from_seven) return Status::Ok();
  return InvalidArgument("a group of " + std::to_string(before) + " voters cannot become one of " +
                         std::to_string(after) +
                         ": replace members by promoting and removing in one change");
}

std::map<std::string, size_t> VotersByZone(const Config& config) {
  std::map<std::string, size_t> zones;
  for (const MemberInfo& info : config.info) {
    if (!info.zone.empty() && Contains(config.voters, info.id)) zones[info.zone]++;
  }
  return zones;
}

Status CheckZones(const Config& before, const Config& after) {
  const size_t share = after.voters.size() <= 3 ? 1 : 2;
  std::map<std::string, size_t> had = VotersByZone(before);
  for (const auto& [zone, count] : VotersByZone(after)) {
    // A group that spreads badly from its beginning may stay as it is, and become better.
    if (count <= share || count <= had[zone]) continue;
    return InvalidArgument("zone " + zone + " would have " + std::to_string(count) + " of " +
                           std::to_string(after.voters.size()) + " voters");
  }
  return Status::Ok();
}

}  // namespace

Result<Config> PlanConfigChange(const Config& config, const ConfigChange& change,
                                const MembershipFacts& facts) {
  BOREALIS_CHECK(config.outgoing.empty());
  RETURN_IF_ERROR(CheckShape(change));
  Config next = config;
  RETURN_IF_ERROR(AddLearners(change, &next));
  RETURN_IF_ERROR(PromoteAndRemove(change, facts, &next));
  if (next.voters != config.voters) {
    RETURN_IF_ERROR(CheckCount(config.voters.size(), next.voters.size(), facts.voter_counts));
    RETURN_IF_ERROR(CheckZones(config, next));
    if (!Planted(Plant::kNoJoint)) next.outgoing = config.voters;
  }
  DropStrangers(&next);
  RETURN_IF_ERROR(ValidateConfig(next));
  return next;
}

Config LeaveJoint(const Config& config) {
  Config next = config;
  next.outgoing.clear();
  DropStrangers(&next);
  return next;
}

// --- The core's part ---

Status Raft::Impl::CaughtUp(MemberId id) const {
  if (id == options_.id)
    return Unavailable(Name(id) + " leads without a vote, and hands over first");
  const Progress& progress = progress_.at(id);
  const uint64_t lag =
      commit_ > progress.match ? commit_.value() - progress.match.value() : uint64_t{0};
  if (progress.state == PeerState::kReplicate && lag <= options_.promote_lag_max) {
    return Status::Ok();
  }
  return Unavailable(Name(id) + " has not caught up: " + std::to_string(lag) + " entries behind" +
                     (progress.state == PeerState::kNeedsSnapshot ? ", waits for a snapshot" : ""));
}

// A change whose new voters could not decide anything would end in an outage.
Status Raft::Impl::CheckAlive(const Config& next) const {
  auto ballot = [this](MemberId id) {
    if (id == options_.id) return Ballot::kYes;
    auto it = progress_.find(id);
    bool heard = it != progress_.end() && it->second.silent_ticks < options_.election_timeout_ticks;
    return heard ? Ballot::kYes : Ballot::kNo;
  };
  if (CountVotes(next, ballot) == VoteResult::kWon) return Status::Ok();
  return Unavailable("no majority of the new voters is heard of");
}

Result<Proposal> Raft::Impl::ProposeConfigChange(const ConfigChange& change) {
  if (role_ != Role::kLeader) return Status(Code::kNotLeader, "this member does not lead");
  if (transfer_target_) return Unavailable("leadership is being handed over");
  if (commit_ < term_start_) {
    return Unavailable("this leader is new: it has not committed an entry of its term yet");
  }
  if (!config().outgoing.empty() || configs_.back().index > commit_) {
    return Unavailable("a change of the membership is in progress");
  }
  MembershipFacts facts;
  facts.voter_counts = options_.voter_counts;
  facts.caught_up = [this](MemberId id) { return CaughtUp(id); };
  ASSIGN_OR_RETURN(Config next, PlanConfigChange(config(), change, facts));
  if (next.voters != config().voters) RETURN_IF_ERROR(CheckAlive(next));
  AppendConfig(std::move(next));
  return Proposal{term_, log_.last()};
}

void Raft::Impl::AppendConfig(Config next) {
  Bytes payload;
  EncodeConfig(next, &payload);
  AppendOwn({ProposedEntry{EntryType::kConfig, Payload(std::move(payload))}});
  configs_.push_back({log_.last(), std::move(next)});
  OnConfigChanged();
}

// Entries from `from` on are replaced by these: so are the configurations among them. The entries
// have been checked to decode.
void Raft::Impl::ReplaceConfigs(LogIndex from, const std::vector<Entry>& entries) {
  bool changed = false;
  while (configs_.size() > 1 && configs_.back().index >= from &&
         !Planted(Plant::kConfigNotRolledBack)) {
    configs_.pop_back();
    changed = true;
  }
  for (const Entry& entry : entries) {
    if (entry.type != EntryType::kConfig) continue;
    configs_.push_back({entry.index, DecodeConfig(entry.payload.view()).value()});
    changed = true;
  }
  if (changed) OnConfigChanged();
}

void Raft::Impl::OnConfigChanged() {
  config_changed_ = true;
  const LogIndex base = log_.FirstIndex().Prev();
  while (configs_.size() > 1 && configs_[1].index <= base) configs_.pop_front();
  const std::vector<MemberId> members = AllMembers(configs_.back().config);
  for (MemberId id : members) {
    if (id == options_.id) continue;
    memory_[id].seen.peer = id;
    if (role_ != Role::kLeader || progress_.count(id) != 0) continue;
    Progress& progress = progress_[id];
    progress.next = log_.last().Next();
    progress.recent_active = true;
  }
  for (auto& [id, progress] : progress_) progress.leaving = !Contains(members, id);
}

// Entries that the log on disk holds already.
Status Raft::Impl::LoadConfigs() {
  configs_ = {options_.config};
  const LogIndex end = log_.last().Next();
  for (LogIndex next = log_.FirstIndex(); next < end;) {
    ASSIGN_OR_RETURN(const std::vector<Entry> entries, log_.Entries(next, end, 8u << 20));
    for (const Entry& entry : entries) {
      if (entry.type != EntryType::kConfig) continue;
      ASSIGN_OR_RETURN(Config config, DecodeConfig(entry.payload.view()));
      configs_.push_back({entry.index, std::move(config)});
    }
    next = entries.back().index.Next();
  }
  return Status::Ok();
}

Result<ConfigState> Raft::Impl::ConfigAt(LogIndex index) const {
  if (index < log_.FirstIndex().Prev() || index > log_.last()) {
    return Status(Code::kNotFound, "entry " + std::to_string(index.value()) + " is not in the log");
  }
  for (auto it = configs_.rbegin(); it != configs_.rend(); ++it) {
    if (it->index <= index) return *it;
  }
  return Internal("no configuration at entry " + std::to_string(index.value()));
}

// Whoever leads when the joint entry is committed goes on, be it the one that began or not. Not
// during a hand-over: its target may be campaigning already, and would lose for lack of this entry.
void Raft::Impl::MaybeLeaveJoint() {
  if (config().outgoing.empty() || transfer_target_) return;
  if (configs_.back().index > commit_ && !Planted(Plant::kLeaveEarly)) return;
  AppendConfig(LeaveJoint(config()));
}

// A leader that is no voter (any more) goes once that is committed, and asks the best of the others
// to take over, so that nobody waits for a timeout. Not before they have what it knows.
void Raft::Impl::MaybeStepDown() {
  if (IsVoter(config(), options_.id)) return;
  if (configs_.back().index > commit_ || commit_ < term_start_) return;
  MemberId best;
  for (const auto& [id, progress] : progress_) {
    if (!IsVoter(config(), id) || progress.state != PeerState::kReplicate) continue;
    if (!best || progress.match > progress_.at(best).match) best = id;
  }
  // The target of a hand-over has been told if it has the whole log: two would split the vote.
  const auto target = progress_.find(transfer_target_);
  if (target != progress_.end() && target->second.match == log_.last()) best = transfer_target_;
  if (best) SendTimeoutNow(best);
  BecomeFollower(term_, MemberId(0));
}

// Former members are told that they are, for a while: they need not, but then stop by themselves.
void Raft::Impl::DropLeaving() {
  const LogIndex told = configs_.back().index;
  if (told > commit_) return;
  for (auto& [id, progress] : progress_) progress.leaving_ticks += progress.leaving;
  std::erase_if(progress_, [&](const auto& item) {
    const Progress& progress = item.second;
    if (!progress.leaving) return false;
    bool knows = progress.match >= told && progress.sent_commit >= told;
    return knows || progress.leaving_ticks >= 2 * options_.election_timeout_ticks;
  });
}

}  // namespace borealis::raft
