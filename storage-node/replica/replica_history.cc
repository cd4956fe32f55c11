// The replica's part in time, holds and reading the log (docs/design/history.md).
#include "storage-node/replica/replica.h"

namespace borealis::replica {
namespace {

constexpr uint32_t kLogReadBytesMax = 4u << 20;
constexpr int kLogReadsMax = 8;
// The clock of whoever asks may be so far ahead of the leader's.
constexpr uint64_t kFutureToleranceUs = 2'000'000;

std::string TimeText(wire::LogTime time) {
  return env::FormatWallTime(env::WallTime(env::Duration(static_cast<int64_t>(time.value()))));
}

}  // namespace

wire::LogTime Replica::Stamp() const {
  if (machine_->level() < wire::kLevel2) return {};
  return log_clock_.Stamp(env_.clock->Wall(), env_.clock->Monotonic());
}

// Without these entries a restore could not reach a time at which nothing was committed.
void Replica::StampIdleLog() {
  const auto interval = static_cast<uint64_t>(options_.idle_stamp_interval.count());
  if (interval == 0 || !is_leader() || !own_term_certified_ || stamp_proposed_) return;
  const wire::LogTime now = Stamp();
  if (now < machine_->timeline().now().Plus(interval)) return;
  stamp_proposed_ = true;
  ProposeOther(wire::EncodeEntry(wire::EntryType::kNoop, {}, now),
               [this](const Result<apply::Decided>&) { stamp_proposed_ = false; });
}

Version Replica::HorizonLimit() const {
  Version limit = machine_->version();
  if (const auto held = machine_->holds().Least(wire::Hold::Kind::kVersion)) {
    limit = std::min(limit, Version(*held));
  }
  const auto history = static_cast<uint64_t>(options_.history.count());
  if (history == 0 || machine_->level() < wire::kLevel2) return limit;
  const uint64_t now = machine_->timeline().now().value();
  const wire::LogTime start(now - std::min(now, history));
  return std::min(limit, machine_->timeline().VersionAt(start).value_or(Version()));
}

LogIndex Replica::LogNeededFrom() const {
  LogIndex needed =
      std::min({source_->needed_from(), fetch_->needed_from(), UnstoredFrom(RowHolders::kCopies)});
  // A hold that the log no longer reaches has a gap behind it already, and keeps nothing.
  const auto held = machine_->holds().Least(wire::Hold::Kind::kLog, log_->FirstIndex().value());
  if (held && log_->DiskBytes() <= options_.archive_log_bytes_max) {
    needed = std::min(needed, LogIndex(*held));
  }
  return needed;
}

void Replica::Hold(const wire::Hold& hold, std::function<void(Status)> done) {
  if (!is_leader()) return done(Status(Code::kNotLeader, "this member is not the leader"));
  if (machine_->level() < wire::kLevel2) return done(Unsupported("holds need level 2"));
  const wire::LogTime now = Stamp();
  if (!now) return done(Unavailable("the leader has not compared its clock yet"));
  ProposeOther(wire::EncodeEntry(wire::EntryType::kHold, wire::EncodeHold(hold), now),
               [done = std::move(done)](const Result<apply::Decided>& decided) {
                 if (!decided.ok() || decided->hold == Code::kOk) return done(decided.status());
                 done(Status(decided->hold, decided->hold == Code::kBelowHorizon
                                                ? "that version is no longer kept"
                                                : "there are too many holds"));
               });
}

void Replica::History(wire::LogTime time, std::function<void(Result<wire::HistoryReply>)> done) {
  // After the read index this member has decided every commit that was acknowledged before.
  ReadIndex([this, time, done = std::move(done)](const wire::ReadIndexReply& read) {
    if (!read.is_leader) return done(Status(Code::kNotLeader, "this member is not the leader"));
    if (machine_->level() < wire::kLevel2) {
      return done(Unsupported("the cluster is at level 1, whose log has no time"));
    }
    wire::HistoryReply reply{machine_->version(), machine_->horizon(), machine_->mark()};
    if (!time) return done(reply);
    const apply::Timeline& timeline = machine_->timeline();
    if (time > std::max(Stamp(), timeline.now()).Plus(kFutureToleranceUs)) {
      return done(InvalidArgument(TimeText(time) + " is in the future"));
    }
    const std::optional<Version> version = timeline.VersionAt(time);
    if (!version || *version < reply.horizon) {
      return done(Status(Code::kBelowHorizon, "history begins at " + TimeText(timeline.oldest())));
    }
    reply.version = *version;
    done(reply);
  });
}

void Replica::ReadLog(const wire::LogRead& read, std::function<void(Result<Bytes>)> done) {
  if (stopped_ || !started_ || switch_to_ || log_reads_ >= kLogReadsMax) {
    return done(Unavailable("this member is not ready"));
  }
  const wire::LogData position{machine_->mark(), is_leader(), {}};
  if (!read.first || read.first > position.newest.index) return done(wire::EncodeLogData(position));
  if (read.first < log_->FirstIndex()) {
    return done(Status(Code::kBelowHorizon, "this member's log begins at entry " +
                                                std::to_string(log_->FirstIndex().value())));
  }
  // Decided entries are committed and never change. If they are trimmed meanwhile the read fails.
  const auto encode = [log = log_.get(), read, position]() -> Result<Bytes> {
    const auto entries = log->Entries(read.first, position.newest.index.Next(),
                                      std::min(read.bytes_max, kLogReadBytesMax));
    if (!entries.ok()) return Unavailable(entries.status().message());
    wire::LogData data = position;
    for (const raft::Entry& entry : *entries) {
      const bool is_data = entry.type == raft::EntryType::kData;
      data.entries.push_back(is_data ? entry.payload.view() : ByteView());
    }
    return wire::EncodeLogData(data);
  };
  ++log_reads_;
  post_io_([loop = env_.loop, alive = alive_, encode, done = std::move(done)] {
    loop->Post([alive, done, result = encode()]() mutable {
      if (*alive == nullptr) return;
      --(*alive)->log_reads_;
      done(std::move(result));
    });
  });
}

}  // namespace borealis::replica
