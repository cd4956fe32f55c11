// Decides which peers get appends at once (docs/design/raft.md, "Prompt and deferred peers").
//
// A commit needs only a majority, so only that many peers are prompt. The others get the same
// entries in one append for each call of SendHeldBack(), and sync once for all of them. This only
// delays messages, which the network may do anyway: no safety argument depends on it.
#include <algorithm>
#include <tuple>
#include <utility>
#include <vector>

#include "storage-node/raft/core.h"

namespace borealis::raft {
namespace {

// A peer is late from this score on, until the score is back at zero.
constexpr int kLatenessMax = 8;

}  // namespace

bool Raft::Impl::HoldsBack() const {
  return role_ == Role::kLeader && options_.hold_back && !progress_.empty() &&
         (log_.last() != released_ || commit_ != released_commit_);
}

void Raft::Impl::SendHeldBack() {
  if (role_ != Role::kLeader) return;
  RateLateness();
  released_before_ = std::exchange(released_, log_.last());
  released_commit_ = commit_;
  send_wanted_ = true;
}

// A deferred peer has nothing newer than the last release. So a peer that is behind one has owed
// its answer for a whole interval, and is late at once. One that is only slower, such as a peer in
// a distant zone, becomes late when it is overtaken in most intervals.
void Raft::Impl::RateLateness() {
  LogIndex deferred_match;
  for (const auto& [id, progress] : progress_) {
    if (progress.prompt || !IsVoter(config(), id)) continue;
    deferred_match = std::max(deferred_match, progress.match);
  }
  for (auto& [id, progress] : progress_) {
    const int step = std::exchange(progress.overtaken, false) ? 1 : -1;
    progress.lateness = progress.match < deferred_match
                            ? kLatenessMax
                            : std::clamp(progress.lateness + step, 0, kLatenessMax);
    progress.late = progress.lateness == kLatenessMax || (progress.late && progress.lateness > 0);
  }
}

void Raft::Impl::NoteOvertaken(const Progress& by) {
  if (by.prompt) return;
  for (auto& [id, progress] : progress_) {
    if (progress.prompt && progress.match < by.match && progress.next > by.match) {
      progress.overtaken = true;
    }
  }
}

void Raft::Impl::ChoosePromptPeers() {
  // Elections, leadership transfers and membership changes are rare, and must end soon.
  pacing_ = options_.hold_back && commit_ >= term_start_ && !transfer_target_ &&
            configs_.back().index <= commit_ && config().outgoing.empty() &&
            IsVoter(config(), options_.id);
  // The lowest rank is the best. Among equals a peer that is prompt stays so.
  using Rank = std::tuple<bool, int, bool, bool, MemberId>;
  std::vector<std::pair<Rank, Progress*>> voters;
  voters.reserve(progress_.size());
  for (auto& [id, progress] : progress_) {
    const bool answers = progress.state == PeerState::kReplicate && !progress.lost_match &&
                         progress.silent_ticks <= 2 * options_.heartbeat_ticks;
    if (pacing_ && IsVoter(config(), id)) {
      voters.emplace_back(Rank(!answers, progress.late ? progress.lateness : 0, !progress.feeds,
                               !progress.prompt, id),
                          &progress);
    }
    progress.prompt = !pacing_ || progress.feeds;
  }
  std::sort(voters.begin(), voters.end());
  voters.resize(std::min(voters.size(), MajoritySize(config().voters.size()) - 1));
  for (const auto& [rank, progress] : voters) progress->prompt = true;
}

// Heartbeats release entries too, so the group makes progress even if SendHeldBack() is not called.
bool Raft::Impl::IsDeferred(const Progress& progress) const {
  return !progress.prompt && progress.next > released_ && !progress.heartbeat_wanted;
}

// Nobody waits for a peer without readers to learn the commit index. The next append carries it.
bool Raft::Impl::IsNoticeDeferred(const Progress& progress) const {
  return pacing_ && !progress.feeds && progress.sent_commit >= released_commit_;
}

bool Raft::Impl::IsCurrent(const Progress& progress) const {
  return progress.state == PeerState::kReplicate &&
         progress.match >= (progress.prompt ? commit_ : std::min(commit_, released_before_));
}

}  // namespace borealis::raft
