#include "tests/sim/replacements.h"

#include <algorithm>

#include "common/base/check.h"

namespace borealis::sim {
namespace {

constexpr env::Duration kEvery = std::chrono::milliseconds(50);

bool Contains(const std::vector<MemberId>& members, MemberId member) {
  return std::find(members.begin(), members.end(), member) != members.end();
}

}  // namespace

void Replacements::Begin(Member* old) {
  BOREALIS_CHECK(idle());
  old_ = old;
  members_.push_back(std::make_unique<Member>(world_, MemberId(members_.size() + 1)));
  new_ = members_.back().get();
  const auto flagged = std::ranges::count_if(
      members_, [](const auto& member) { return member->log_only() && !member->retired(); });
  new_->set_log_only(old->log_only() && flagged <= 3);
  new_->Start();
  Step();
}

void Replacements::Step() {
  Ask();
  if (!idle()) world_.control.RunAfter(kEvery, [this] { Step(); });
}

void Replacements::Ask() {
  const auto leader = std::find_if(members_.begin(), members_.end(), [](const auto& member) {
    return member->running() && member->replica().is_leader();
  });
  if (leader == members_.end()) return;
  const raft::RaftStatus status = (*leader)->replica().status().raft;
  const raft::Config& config = status.config.config;
  if (!status.config_committed || !config.outgoing.empty()) return;
  if (Contains(config.voters, new_->id())) {
    ++world_.faults["member replaced"];
    std::erase(world_.group, old_->id());
    old_->Retire();
    replaced_ = old_;
    old_ = new_ = nullptr;
    return;
  }
  raft::ConfigChange change;
  if (Contains(config.learners, new_->id())) {
    change.promote = {new_->id()};
    change.remove = {old_->id()};
  } else {
    // The level may have risen without it, as it was not in the group.
    if (new_->running() && new_->level_max() < world_.newest_program) {
      new_->StopCleanly();
      new_->Start();
    }
    change.add_learners = {{new_->id(), World::AddressOf(new_->id()), ""}};
  }
  // Refused while another change is under way, or the new one has not caught up: asked again.
  const bool began = (*leader)->replica().ChangeMembers(change).ok();
  // From now on it may lead, so writers must know it.
  if (began && !change.promote.empty() && !Contains(world_.group, new_->id())) {
    world_.group.push_back(new_->id());
  }
}

}  // namespace borealis::sim
