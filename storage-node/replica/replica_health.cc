// The members' reports to each other, and what the leader makes of them: it raises the level
// (levels.h), and hands over when it is slow (health.h).
#include "storage-node/replica/replica.h"

namespace borealis::replica {
namespace {

constexpr size_t kBusyBytes = 256u << 10;  // proposed and not decided

}  // namespace

void Replica::TickHealth() {
  env_.loop->RunAfter(Health::kInterval, [alive = alive_] {
    if (*alive != nullptr) (*alive)->TickHealth();
  });
  const env::MonotonicTime now = env_.clock->Monotonic();
  const log::Counters& log = log_->counters();
  const uint64_t syncs = log.syncs, took = log.sync_us;
  const int64_t began = log.sync_began;
  health_.OnSyncs(syncs - std::exchange(syncs_seen_, syncs),
                  env::Duration(took - std::exchange(sync_us_seen_, took)),
                  began == 0 ? env::Duration(0) : now.time_since_epoch() - env::Duration(began));

  TickRows();
  const raft::RaftStatus status = raft_->status();
  const std::vector<MemberId>& voters = status.config.config.voters;
  election_ticks_ = std::max(options_.election_ticks,
                             static_cast<int>(health_.ElectionTime(voters, now) / options_.tick));
  raft_->SetElectionTimeoutFloor(election_ticks_);
  for (const MemberId voter : voters) {
    if (voter == options_.id) continue;
    wire::Health report = health_.ReportTo(voter, voters, now);
    report.level_max = options_.level_max;
    if (machine_->level() >= wire::kLevel2) {
      report.wall = static_cast<uint64_t>(env_.clock->Wall().time_since_epoch().count());
    }
    links_->SendFrame(voter, wire::FrameType::kHealth, 0, wire::EncodeHealth(report));
  }
  FollowLevel();
  StampIdleLog();
  if (voters.size() < 2) return;
  const bool changing = !status.config.config.outgoing.empty() || status.transfer_target;
  if (!is_leader()) leader_zones_.OnFollows();
  if (!is_leader() || !own_term_certified_ || changing) return health_.ResetPatience();
  std::vector<MemberId> ready;
  for (const raft::PeerStatus& peer : status.peers) {
    if (peer.voter && peer.current && InContact(peer.id)) ready.push_back(peer.id);
  }
  if (HandOverToLongerLog(status, ready)) return;
  const bool busy = proposals_.outstanding_bytes() > kBusyBytes;
  if (const MemberId next = health_.Successor(voters, ready, busy, now)) {
    env_.logger.Warning(
        "this leader is slow and hands over",
        {{"to", next}, {"commit", health_.CommitTime(voters, now).value_or(env::Duration(0))}});
    (void)TransferLeadership(next);
    return;
  }
  if (busy) return;  // the reports that count for it are late; it has time
  std::map<MemberId, std::string> zone_of;
  for (const raft::MemberInfo& info : status.config.config.info) zone_of[info.id] = info.zone;
  const MemberId home = leader_zones_.Successor(options_.id, zone_of, voters, ready, health_, now);
  if (!home) return;
  env_.logger.Info(holders_.Rowless().contains(home) ? "leadership goes to a log-only member"
                                                     : "leadership goes to a better zone",
                   {{"to", home}, {"zone", zone_of[home]}});
  (void)TransferLeadership(home);
}

void Replica::OnHealthFrame(MemberId from, ByteView payload) {
  const auto report = wire::DecodeHealth(payload);
  if (!report.ok()) {
    env_.logger.Warning("bad health report", {{"peer", from}, {"why", report.status()}});
    return;
  }
  const env::MonotonicTime now = env_.clock->Monotonic();
  health_.OnReport(from, *report, now);
  levels_.OnReport(from, report->level_max, now);
  if (report->wall != 0) {
    log_clock_.OnReport(from, env::WallTime(env::Duration(static_cast<int64_t>(report->wall))),
                        now);
  }
}

}  // namespace borealis::replica
