// What writers ask of a member: commits, reads, incarnations, locks, verdicts, promises.
#include "common/wire/log_entry.h"
#include "storage-node/certifier/retained_records.h"
#include "storage-node/replica/replica.h"

namespace borealis::replica {
namespace {

constexpr size_t kReadsMax = 65536;
// A round that is not confirmed by then asks the remaining voters.
constexpr env::Duration kRoundLateAfter = std::chrono::milliseconds(2);

}  // namespace

void Replica::MoveHorizon() {
  env_.loop->RunAfter(options_.horizon_interval, [alive = alive_] {
    if (*alive != nullptr) (*alive)->MoveHorizon();
  });
  if (!is_leader() || !own_term_certified_) return;
  levels_.KeepWriters(machine_->verdict_table().Live());
  const HorizonKeeper::Decision decision =
      horizon_keeper_.Decide(machine_->verdict_table().Live(), machine_->version(),
                             machine_->horizon(), env_.loop->clock().Monotonic());
  for (const Incarnation incarnation : decision.fence) {
    env_.logger.Warning("a writer that was silent is fenced", {{"incarnation", incarnation}});
    Fence(incarnation, [](Status) {});  // looked at again in a moment
  }
  if (!decision.propose || horizon_proposed_) return;
  const auto propose = [this](Bytes entry) {
    horizon_proposed_ = true;
    ProposeOther(std::move(entry),
                 [this](const Result<apply::Decided>&) { horizon_proposed_ = false; });
  };
  const Version promised = *decision.propose;
  const Version horizon = std::min(promised, HorizonLimit());
  if (horizon > machine_->horizon()) propose(wire::EncodeHorizon(horizon));
  const auto* retained = machine_->certifier().retained();
  if (retained != nullptr && promised > std::max(horizon, retained->horizon())) {
    Bytes body;
    PutU64(&body, promised.value());
    propose(wire::EncodeEntry(wire::EntryType::kOldestBase, body));
  }
}

Result<Version> Replica::Promise(Incarnation incarnation, Version version) {
  if (!is_leader()) return Status(Code::kNotLeader, "this member is not the leader");
  // Before, an incarnation may be allocated that this state does not know yet.
  if (!own_term_certified_) return Unavailable("the leader's term begins");
  if (incarnation >= machine_->verdict_table().next_incarnation()) {
    return Unavailable("that incarnation is newer than what this leader knows: it leads no more");
  }
  if (machine_->verdict_table().IsFenced(incarnation)) {
    return Status(Code::kFenced,
                  "incarnation " + std::to_string(incarnation.value()) + " was fenced");
  }
  horizon_keeper_.OnPromise(incarnation, version, env_.loop->clock().Monotonic());
  return machine_->horizon();
}

void Replica::OnReadStates(const std::vector<raft::ReadState>& reads) {
  for (const raft::ReadState& read : reads) {
    const auto it = reads_.find(read.context);
    if (it != reads_.end()) it->second.index = read.index;
  }
}

void Replica::AnswerReads() {
  for (auto it = reads_.begin(); it != reads_.end();) {
    if (!it->second.index || it->second.index > machine_->index()) {
      ++it;
      continue;
    }
    auto done = std::move(it->second.done);
    it = reads_.erase(it);
    done({true, machine_->version(), options_.id});
  }
}

// One timer serves all reads and is never cancelled, so a round that is in time costs none.
void Replica::WatchReads() {
  if (reads_.empty() || std::exchange(reads_watched_, true)) return;
  const env::Duration waited = env_.loop->clock().Monotonic() - reads_.begin()->second.since;
  const env::Duration left = kRoundLateAfter - waited % kRoundLateAfter;
  env_.loop->RunAfter(left, [alive = alive_] {
    Replica* self = *alive;
    if (self == nullptr) return;
    self->reads_watched_ = false;
    if (self->reads_.empty()) return;
    if (self->env_.loop->clock().Monotonic() - self->reads_.begin()->second.since >=
        kRoundLateAfter) {
      self->raft_->WidenReads();
    }
    self->SchedulePump();
  });
}

void Replica::FailReads() {
  auto reads = std::move(reads_);
  reads_.clear();
  for (auto& [context, read] : reads) read.done({false, Version(), leader()});
}

Status Replica::Commit(Bytes body, CommitDone done) {
  ASSIGN_OR_RETURN(const std::vector<ByteView> requests, wire::ParseCommitBody(body));
  const size_t count = requests.size();
  if (count == 0) {
    done({});
    return Status::Ok();
  }
  if (body.size() > raft::kPayloadBytesMax - 1024) return Corruption("commit batch is too large");
  RETURN_IF_ERROR(proposals_.QueueCommit(
      std::move(body), count,
      [this, done = std::move(done), start = env_.clock->Monotonic()](auto verdicts) {
        if (verdicts.front().kind != wire::VerdictKind::kRetryElsewhere) {
          const env::Duration took = env_.clock->Monotonic() - start;
          metrics_.commit_us->Record(static_cast<uint64_t>(took.count()));
        }
        done(std::move(verdicts));
      }));
  SchedulePump();
  return Status::Ok();
}

void Replica::ReadIndex(std::function<void(wire::ReadIndexReply)> done) {
  if (!is_leader() || reads_.size() >= kReadsMax) return done({false, Version(), leader()});
  const uint64_t context = next_read_++;
  const Status status = raft_->ReadIndex(context);
  if (!status.ok()) return done({false, Version(), leader()});
  reads_.emplace_hint(reads_.end(), context,
                      PendingRead{std::move(done), LogIndex(), env_.loop->clock().Monotonic()});
  SchedulePump();
}

// The state machine begins with the defaults on every member, whatever its flags say, and changes
// with the log only: flags that differ move the limit at a change of leadership, and verdicts never
// apart.
void Replica::ProposeLimits() {
  if (options_.window_keys == machine_->certifier().window_keys_max()) return;
  wire::LimitsEntry limits;
  limits.limits.emplace_back(wire::LimitId::kWindowKeys, options_.window_keys);
  ProposeOther(wire::EncodeLimits(limits), [this](const Result<apply::Decided>& decided) {
    if (!decided.ok()) return;  // the next leader's business
    env_.logger.Info("the certifier's window was set", {{"keys", options_.window_keys}});
  });
}

void Replica::ProposeOther(Bytes payload, Proposals::OtherDone done) {
  proposals_.QueueOther(std::move(payload), std::move(done));
  SchedulePump();
}

void Replica::Allocate(const wire::AllocateIncarnation& request,
                       std::function<void(Result<Incarnation>)> done) {
  if (const Status fits = CheckWriterLevel(request.level); !fits.ok()) return done(fits);
  wire::IncarnationEntry entry;
  entry.nonce = request.nonce;
  entry.writer_name = request.writer_name;
  entry.rank = request.rank;
  ++allocations_;
  const uint32_t level = request.level;
  ProposeOther(wire::EncodeIncarnation(entry), [this, level, done](Result<apply::Decided> decided) {
    --allocations_;
    if (!decided.ok()) return done(decided.status());
    if (!decided->allocated) {
      return done(AlreadyExists("a later process has this writer's name, and lives"));
    }
    levels_.OnWriter(decided->allocated, level);
    done(decided->allocated);
  });
}

void Replica::Fence(Incarnation incarnation, std::function<void(Status)> done) {
  wire::IncarnationEntry entry;
  entry.action = wire::IncarnationEntry::Action::kFence;
  entry.target = incarnation;
  ProposeOther(wire::EncodeIncarnation(entry), [done](Result<apply::Decided> decided) {
    if (!decided.ok()) return done(decided.status());
    done(decided->fenced ? Status::Ok() : NotFound("no such incarnation"));
  });
}

void Replica::Lock(const wire::LockEntry& lock, std::function<void(Result<wire::LockState>)> done) {
  ProposeOther(wire::EncodeLock(lock), [done](Result<apply::Decided> decided) {
    if (!decided.ok()) return done(decided.status());
    done(decided->lock);
  });
}

void Replica::WatchLock(const TxnId& lock, LockWatches::Done done) {
  if (!is_leader()) return done(Status(Code::kNotLeader, "this member is not the leader"));
  lock_watches_.Add(machine_->locks(), lock, env_.loop->clock().Monotonic(), std::move(done));
}

void Replica::Resolve(const TxnId& txn, std::function<void(Result<wire::Verdict>)> done) {
  // A verdict that is known is final, whoever leads. "Not known" needs the log's word.
  const auto known = machine_->KnownVerdict(txn);
  if (known && known->kind == wire::VerdictKind::kAccepted) return done(*known);
  ProposeOther(wire::EncodeResolve(txn), [done](Result<apply::Decided> decided) {
    if (!decided.ok()) return done(decided.status());
    done(decided->verdicts.at(0));
  });
}

void Replica::Inquire(const TxnId& txn, std::function<void(Result<wire::Verdict>)> done) {
  // "Not there" is believed of a leader only, and only of one that still led after the question.
  ReadIndex([this, txn, done = std::move(done)](const wire::ReadIndexReply& read) {
    if (!read.is_leader) return done(Status(Code::kNotLeader, "this member is not the leader"));
    const apply::VerdictTable& table = machine_->verdict_table();
    if (txn.incarnation >= table.next_incarnation()) {
      return done(NotFound("no writer has had incarnation " +
                           std::to_string(txn.incarnation.value()) + " yet"));
    }
    if (const auto known = machine_->KnownVerdict(txn)) return done(*known);
    // Sequences are handed out in order, so this one was, and a negative answer needs the log.
    // One whose chunks arrive is under way for certain.
    if (txn.sequence <= table.HighestSeen(txn.incarnation) && !machine_->IsOpen(txn)) {
      return Resolve(txn, done);
    }
    wire::Verdict unseen;
    unseen.txn = txn;
    unseen.kind = wire::VerdictKind::kUnseen;
    done(unseen);
  });
}

}  // namespace borealis::replica
