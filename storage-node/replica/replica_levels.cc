// When the leader raises the state machine's level, and which writers it admits at each level
// (docs/design/versions.md).
#include "common/wire/log_entry.h"
#include "storage-node/raft/quorum.h"
#include "storage-node/replica/replica.h"

namespace borealis::replica {

void Replica::FollowLevel() {
  if (!is_leader() || !own_term_certified_ || level_entries_ > 0) return;
  uint32_t level = machine_->level();
  // A cluster that never had a writer holds no data, so there is no upgrade to take back.
  if (machine_->verdict_table().next_incarnation() == Incarnation(1)) {
    level = std::max(level, options_.level_base);
  }
  if (!options_.hold_level) {
    const raft::Config config = raft_->status().config.config;
    const uint32_t known = levels_.KnownByAll(config, env_.clock->Monotonic());
    if (known > level && CheckWritersKnow(known).ok()) level = known;
  }
  if (level > machine_->level()) ProposeLevel(level, [](const Status&) {});
}

void Replica::RaiseLevel(uint32_t level, std::function<void(Status)> done) {
  if (level > options_.level_max) {
    return done(
        InvalidArgument("this program knows levels up to " + std::to_string(options_.level_max)));
  }
  if (level <= machine_->level()) return done(Status::Ok());
  if (!is_leader()) return done(Status(Code::kNotLeader, "this member is not the leader"));
  if (!own_term_certified_) return done(Unavailable("the leader's term is just beginning"));
  if (const Status known = CheckAllKnow(level); !known.ok()) return done(known);
  if (const Status known = CheckWritersKnow(level); !known.ok()) return done(known);
  ProposeLevel(level, std::move(done));
}

void Replica::ProposeLevel(uint32_t level, std::function<void(Status)> done) {
  // Newer writers wait for level 2, so those that run below it are too old for it.
  if (options_.level_base > wire::kLevel1 && machine_->level() < wire::kLevel2) {
    for (const Incarnation old : machine_->verdict_table().Live()) Fence(old, [](const Status&) {});
  }
  ++level_entries_;
  ProposeOther(wire::EncodeLevel(level),
               [this, level, done = std::move(done)](const Result<apply::Decided>& decided) {
                 --level_entries_;
                 if (decided.ok()) {
                   env_.logger.Info("the state machine's level was raised", {{"to", level}});
                 }
                 done(decided.status());
               });
}

Status Replica::CheckAllKnow(uint32_t level) const {
  for (const MemberId member : raft::AllMembers(raft_->status().config.config)) {
    if (levels_.KnownBy(member, env_.clock->Monotonic()) >= level) continue;
    return Unavailable("member " + std::to_string(member.value()) +
                       " has not reported that it knows level " + std::to_string(level) +
                       ": upgrade, start or remove it");
  }
  return Status::Ok();
}

// No live writer is older than the level in force. One that was allocated before the Level entry is
// checked here: the leader has decided all entries of earlier terms, and has no allocation under
// way. Any later one passes CheckWriterLevel(), which admits none until that entry is decided.
Status Replica::CheckWritersKnow(uint32_t level) const {
  if (options_.level_base == wire::kLevel1 || machine_->level() < wire::kLevel2)
    return Status::Ok();
  if (allocations_ > 0) return Unavailable("a writer is starting");
  for (const Incarnation writer : machine_->verdict_table().Live()) {
    if (levels_.KnownBy(writer) >= level) continue;
    return Unavailable("the writer with incarnation " + std::to_string(writer.value()) +
                       " has not reported that it knows level " + std::to_string(level) +
                       ": upgrade or stop it");
  }
  return Status::Ok();
}

Result<uint32_t> Replica::ReportWriterLevel(Incarnation writer, uint32_t level_max) {
  if (!is_leader()) return Status(Code::kNotLeader, "this member is not the leader");
  if (!own_term_certified_ || level_entries_ > 0) return Unavailable("the level is not known yet");
  levels_.OnWriter(writer, level_max);
  return machine_->level();
}

Status Replica::CheckWriterLevel(uint32_t writer_level) const {
  const uint32_t base = std::min(options_.level_base, wire::kLevel2);  // that writers need
  if (base == wire::kLevel1 || !is_leader()) return Status::Ok();
  if (!own_term_certified_ || level_entries_ > 0) return Unavailable("the level is not known yet");
  const std::string in_force = "the cluster is at level " + std::to_string(machine_->level());
  if (writer_level < machine_->level()) {
    return Unsupported(in_force + " and this writer knows level " + std::to_string(writer_level) +
                       ": start the release that the members run");
  }
  if (writer_level < base || machine_->level() >= base) return Status::Ok();
  const std::string needs = in_force + " and this writer needs level " + std::to_string(base);
  if (const Status known = CheckAllKnow(base); !known.ok()) {
    return Unsupported(needs + "; " + known.message());
  }
  if (!options_.hold_level) return Unavailable(needs);  // FollowLevel is about to raise it
  return Unsupported(needs + "; the members run with --hold-level: run borealis-ctl raise-level");
}

}  // namespace borealis::replica
