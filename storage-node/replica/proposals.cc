#include "storage-node/replica/proposals.h"

#include "common/base/check.h"

namespace borealis::replica {
namespace {

// The id of a request as far as it can be read; the state machine judges the rest.
TxnId TxnOf(ByteView request) {
  if (request.size() < wire::kRequestHeaderBytes) return {};
  return {Incarnation(GetU64(request.data() + 8)), GetU64(request.data() + 16)};
}

}  // namespace

Status Proposals::QueueCommit(Bytes body, size_t requests, CommitDone done) {
  Queued queued;
  queued.waiter.commit = std::move(done);
  queued.waiter.txns.reserve(requests);
  auto parsed = wire::ParseCommitBody(body);
  BOREALIS_CHECK(parsed.ok() && parsed->size() == requests && requests > 0);
  for (const ByteView request : *parsed) queued.waiter.txns.push_back(TxnOf(request));
  const Incarnation writer = queued.waiter.txns.front().incarnation;
  const auto found = sources_.find(writer);
  if (found != sources_.end() &&
      found->second.bytes + body.size() > limits_.queued_bytes_max / sources_.size()) {
    return ResourceExhausted("too many requests of this writer wait for the log");
  }
  Source& source = found != sources_.end() ? found->second : sources_[writer];
  if (source.queue.empty()) turns_.push_back(writer);
  ++queued_;
  queued_bytes_ += body.size();
  source.bytes += body.size();
  queued.payload = std::move(body);
  source.queue.push_back(std::move(queued));
  return Status::Ok();
}

void Proposals::QueueOther(Bytes payload, OtherDone done) {
  if (payload.size() > limits_.other_bytes_max) {
    return done(InvalidArgument("a call of " + std::to_string(payload.size()) +
                                " bytes is too large for the log"));
  }
  if (others_.size() >= limits_.others_max) {
    return done(ResourceExhausted("too many calls wait for the log"));
  }
  Queued queued;
  queued.waiter.other = std::move(done);
  ++queued_;
  queued_bytes_ += payload.size();
  queued.payload = std::move(payload);
  others_.push_back(std::move(queued));
}

std::optional<Proposals::Queued> Proposals::NextCommit() {
  while (!turns_.empty()) {
    const auto at = sources_.find(turns_.front());
    Source& source = at->second;
    if (!std::exchange(source.in_turn, true)) source.deficit += limits_.quantum_bytes;
    const size_t bytes = source.queue.front().payload.size();
    if (bytes > source.deficit) {
      source.in_turn = false;
      turns_.push_back(turns_.front());
      turns_.pop_front();
      continue;
    }
    source.deficit -= bytes;
    source.bytes -= bytes;
    Queued next = std::move(source.queue.front());
    source.queue.pop_front();
    if (source.queue.empty()) {  // what it did not use is not saved up
      turns_.pop_front();
      sources_.erase(at);
    }
    --queued_;
    queued_bytes_ -= bytes;
    return next;
  }
  return std::nullopt;
}

std::vector<raft::ProposedEntry> Proposals::TakeEntries(size_t bytes_max, wire::LogTime time) {
  BOREALIS_CHECK(taken_.empty());
  std::vector<raft::ProposedEntry> entries;
  const auto add = [&](Bytes payload, std::vector<Waiter> waiters) {
    taken_.push_back({payload.size(), std::move(waiters)});
    outstanding_bytes_ += taken_.back().bytes;
    entries.push_back({raft::EntryType::kData, raft::Payload(std::move(payload))});
  };
  while (!others_.empty() && outstanding_bytes_ < limits_.outstanding_bytes_max) {
    std::vector<Waiter> waiters;
    waiters.push_back(std::move(others_.front().waiter));
    --queued_;
    queued_bytes_ -= others_.front().payload.size();
    add(std::move(others_.front().payload), std::move(waiters));
    others_.pop_front();
  }
  wire::CommitBodyBuilder body;
  std::vector<Waiter> waiters;
  const auto flush = [&] {
    if (waiters.empty()) return;
    add(wire::EncodeEntry(wire::EntryType::kCommit, body.Take(), time), std::exchange(waiters, {}));
    body = wire::CommitBodyBuilder();
  };
  while (outstanding_bytes_ + body.bytes() < limits_.outstanding_bytes_max) {
    std::optional<Queued> next = NextCommit();
    if (!next) break;
    if (!waiters.empty() && body.bytes() + next->payload.size() > bytes_max) flush();
    body.AddBody(next->payload);
    waiters.push_back(std::move(next->waiter));
  }
  flush();
  return entries;
}

void Proposals::Appended(const raft::Proposal& proposal) {
  LogIndex index = proposal.first;
  for (Taken& taken : taken_) {
    pending_.push_back({proposal.term, index, taken.bytes, std::move(taken.waiters)});
    index = index.Next();
  }
  taken_.clear();
}

void Proposals::Refused(MemberId leader) {
  auto taken = std::move(taken_);
  taken_.clear();
  for (Taken& entry : taken) {
    outstanding_bytes_ -= entry.bytes;
    for (Waiter& waiter : entry.waiters) {
      Fail(&waiter, wire::VerdictKind::kRetryElsewhere, leader);
    }
  }
}

void Proposals::OnDecided(Term term, LogIndex index, const apply::Decided& decided,
                          MemberId leader) {
  if (pending_.empty() || pending_.front().index > index) return;
  BOREALIS_CHECK(pending_.front().index == index);
  if (pending_.front().term == term) {
    Pending pending = std::move(pending_.front());
    pending_.pop_front();
    outstanding_bytes_ -= pending.bytes;
    Answer(&pending, decided);
    return;
  }
  // Entries of our term from here on were replaced.
  auto lost = std::move(pending_);
  pending_.clear();
  outstanding_bytes_ = 0;
  for (Pending& pending : lost) {
    for (Waiter& waiter : pending.waiters) {
      Fail(&waiter, wire::VerdictKind::kRetryElsewhere, leader);
    }
  }
}

void Proposals::FailAppended(MemberId leader) {
  auto pending = std::move(pending_);
  pending_.clear();
  outstanding_bytes_ = 0;
  for (Pending& entry : pending) {
    for (Waiter& waiter : entry.waiters) Fail(&waiter, wire::VerdictKind::kUnknown, leader);
  }
}

void Proposals::FailQueued(MemberId leader) {
  auto others = std::exchange(others_, {});
  auto sources = std::exchange(sources_, {});
  turns_.clear();
  queued_ = 0;
  queued_bytes_ = 0;
  for (Queued& queued : others) {
    Fail(&queued.waiter, wire::VerdictKind::kRetryElsewhere, leader);
  }
  for (auto& [writer, source] : sources) {
    for (Queued& queued : source.queue) {
      Fail(&queued.waiter, wire::VerdictKind::kRetryElsewhere, leader);
    }
  }
}

void Proposals::Fail(Waiter* waiter, wire::VerdictKind kind, MemberId leader) {
  if (waiter->other) {
    if (kind == wire::VerdictKind::kUnknown) {
      waiter->other(OutcomeUnknown("the leadership changed; ask again"));
    } else {
      waiter->other(Status(Code::kNotLeader, "this member is not the leader"));
    }
    return;
  }
  std::vector<wire::Verdict> verdicts(waiter->txns.size());
  for (size_t i = 0; i < verdicts.size(); ++i) {
    verdicts[i].txn = waiter->txns[i];
    verdicts[i].kind = kind;
    verdicts[i].leader = leader;
  }
  waiter->commit(std::move(verdicts));
}

void Proposals::Answer(Pending* pending, const apply::Decided& decided) {
  size_t next = 0;
  for (Waiter& waiter : pending->waiters) {
    if (waiter.other) {
      waiter.other(decided);
      continue;
    }
    BOREALIS_CHECK(next + waiter.txns.size() <= decided.verdicts.size());
    const auto first = decided.verdicts.begin() + static_cast<std::ptrdiff_t>(next);
    waiter.commit({first, first + static_cast<std::ptrdiff_t>(waiter.txns.size())});
    next += waiter.txns.size();
  }
}

}  // namespace borealis::replica
