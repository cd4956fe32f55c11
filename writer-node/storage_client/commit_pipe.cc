#include "writer-node/storage_client/commit_pipe.h"

#include <algorithm>

namespace borealis::storage_client {
namespace {

// A batch is closed at this size; one larger request travels alone.
constexpr size_t kBatchBytesMax = 1u << 20;
// With a round trip above it the pipe is long and several batches are worth their messages.
constexpr env::Duration kShortPipe = std::chrono::milliseconds(2);
constexpr size_t kBatchesMax = 4;
// No more is sent ahead than fills the pipe: the rest would only wait at the leader, before the
// commits of others.
constexpr size_t kInFlightBytesMax = 2u << 20;
// Admission.
constexpr size_t kWaitingBytesMax = 128u << 20;
constexpr env::Duration kWaitMax = std::chrono::seconds(3);
constexpr env::Duration kPause = std::chrono::milliseconds(10);
// A member that holds a batch and has answered nothing at all for so long is doubted: the batch is
// asked of another, too. One that answers is busy: sending it everything twice made a leader that
// was slow for a moment slow for good, with more than half of its work done for nothing.
constexpr env::Duration kBatchTimeout = std::chrono::milliseconds(500);
constexpr env::Duration kBatchTimeoutMax = std::chrono::seconds(5);  // whatever else it answers
// A large row takes its time to get there, and to the others: 10 MB/s are granted.
constexpr int64_t kBytesPerMicrosecond = 10;

}  // namespace

CommitPipe::CommitPipe(env::Loop& loop, Members* members, obs::Registry* metrics)
    : loop_(loop),
      members_(members),
      batches_sent_(&metrics->AddCounter("borealis_writer_commit_batches_total",
                                         "Commit batches sent to members")),
      requests_sent_(&metrics->AddCounter("borealis_writer_commit_requests_total",
                                          "Commit requests sent to members")),
      requests_resent_(&metrics->AddCounter("borealis_writer_commit_requests_resent_total",
                                            "Commit requests sent again under the same id")),
      round_trips_(&metrics->AddHistogram("borealis_writer_commit_round_trip_seconds",
                                          "From sending a batch to its last verdict", 1e-6)) {}

CommitPipe::~CommitPipe() {
  *alive_ = false;
  if (retry_timer_ != env::TimerId::kNone) loop_.Cancel(retry_timer_);
  if (timeout_timer_ != env::TimerId::kNone) loop_.Cancel(timeout_timer_);
}

Status CommitPipe::Admit(size_t bytes) const {
  if (waiting_bytes_ > 0 && waiting_bytes_ + bytes > kWaitingBytesMax) {
    return ResourceExhausted("too much waits to be committed on this writer; try again later");
  }
  if (queue_.empty()) return Status::Ok();
  const Request& oldest = requests_.at(*queue_.begin());
  const env::MonotonicTime now = loop_.clock().Monotonic();
  if (now - oldest.since < kWaitMax || now - last_verdict_ > kBatchTimeout) return Status::Ok();
  return ResourceExhausted("commits wait for too long on this writer; try again later");
}

void CommitPipe::Submit(uint64_t sequence, Bytes bytes, env::FiberPromise<wire::Verdict> promise) {
  waiting_bytes_ += bytes.size();
  requests_.emplace(sequence,
                    Request{std::move(bytes), std::move(promise), loop_.clock().Monotonic()});
  queue_.insert(sequence);
  Schedule();
}

bool CommitPipe::LastTry(uint64_t sequence) {
  const auto it = requests_.find(sequence);
  if (it == requests_.end() || it->second.in_batch == 0) return false;
  it->second.last_try = true;
  return true;
}

bool CommitPipe::Withdraw(uint64_t sequence) {
  auto it = requests_.find(sequence);
  if (it == requests_.end()) return false;
  const bool did_not_happen = !it->second.doubt && it->second.in_batch == 0;
  queue_.erase(sequence);
  if (auto batch = batches_.find(it->second.in_batch); batch != batches_.end()) {
    batch->second.open.erase(sequence);
    if (batch->second.open.empty()) {
      batches_.erase(batch);
      Schedule();  // what waited behind it has nobody else to send it
    }
  }
  Erase(it);
  return did_not_happen;
}

void CommitPipe::Erase(std::map<uint64_t, Request>::iterator request) {
  waiting_bytes_ -= request->second.bytes.size();
  requests_.erase(request);
}

size_t CommitPipe::BytesInFlight() const {
  size_t bytes = 0;
  for (const auto& [id, batch] : batches_) bytes += batch.bytes;
  return bytes;
}

void CommitPipe::Schedule() {
  if (std::exchange(flush_scheduled_, true)) return;
  loop_.PostAtTurnEnd([this, alive = alive_] {
    if (!*alive) return;
    flush_scheduled_ = false;
    Flush();
  });
}

void CommitPipe::ScheduleIn(env::Duration delay) {
  if (retry_timer_ != env::TimerId::kNone) return;
  retry_timer_ = loop_.RunAfter(delay, [this] {
    retry_timer_ = env::TimerId::kNone;
    Flush();
  });
}

void CommitPipe::Flush() {
  const size_t batches_max = round_trip_ > kShortPipe ? kBatchesMax : 1;
  while (!queue_.empty() && batches_.size() < batches_max && BytesInFlight() < kInFlightBytesMax) {
    const MemberId to = members_->LeaderOrProbe();
    if (!to) return ScheduleIn(kPause);
    SendBatch(to);
  }
}

void CommitPipe::SendBatch(MemberId to) {
  const uint64_t id = members_->NextRequestId();
  wire::CommitBodyBuilder body;
  Batch batch;
  batch.to = to;
  batch.sent_at = loop_.clock().Monotonic();
  while (!queue_.empty()) {
    const uint64_t sequence = *queue_.begin();
    Request& request = requests_.at(sequence);
    if (body.count() > 0 && body.bytes() + request.bytes.size() > kBatchBytesMax) break;
    body.Add(request.bytes);
    requests_sent_->Add();
    if (std::exchange(request.sent, true)) requests_resent_->Add();
    request.behind_another = requests_.begin()->first < sequence;
    request.in_batch = id;
    batch.open.insert(sequence);
    queue_.erase(queue_.begin());
  }
  batch.bytes = body.bytes();
  batches_.emplace(id, std::move(batch));
  batches_sent_->Add();
  members_->Send(to, wire::FrameType::kCommitBatch, id, body.Take());
  if (timeout_timer_ == env::TimerId::kNone) {
    timeout_timer_ = loop_.RunAfter(kBatchTimeout, [this] { CheckTimeouts(); });
  }
}

bool CommitPipe::IsLate(const Batch& batch, env::MonotonicTime now) const {
  now -= env::Duration(static_cast<int64_t>(batch.bytes) / kBytesPerMicrosecond);
  const env::MonotonicTime heard = std::max(batch.sent_at, members_->last_answer(batch.to));
  return now - heard >= kBatchTimeout || now - batch.sent_at >= kBatchTimeoutMax;
}

void CommitPipe::CheckTimeouts() {
  timeout_timer_ = env::TimerId::kNone;
  const env::MonotonicTime now = loop_.clock().Monotonic();
  std::vector<uint64_t> late;
  for (const auto& [id, batch] : batches_) {
    if (IsLate(batch, now)) late.push_back(id);
  }
  for (uint64_t id : late) {
    members_->Suspect(batches_.at(id).to);
    Requeue(id);
  }
  if (!batches_.empty()) {
    timeout_timer_ = loop_.RunAfter(kBatchTimeout / 10, [this] { CheckTimeouts(); });
  }
  if (!late.empty()) Flush();
}

void CommitPipe::Requeue(uint64_t batch_id, const std::set<uint64_t>& refused) {
  auto it = batches_.find(batch_id);
  if (it == batches_.end()) return;
  for (uint64_t sequence : it->second.open) {
    Request& request = requests_.at(sequence);
    request.in_batch = 0;
    if (!refused.contains(sequence)) request.doubt = true;
    if (request.last_try) {
      request.promise.Set(wire::Verdict());
    } else {
      queue_.insert(sequence);
    }
  }
  batches_.erase(it);
}

void CommitPipe::OnUp(MemberId id) {
  Schedule();
}

void CommitPipe::OnDown(MemberId id) {
  std::vector<uint64_t> broken;
  for (const auto& [batch_id, batch] : batches_) {
    if (batch.to == id) broken.push_back(batch_id);
  }
  for (uint64_t batch_id : broken) Requeue(batch_id);
  Schedule();
}

bool CommitPipe::RequeueIfEarly(uint64_t sequence, uint64_t batch_id) {
  const auto it = requests_.find(sequence);
  if (it == requests_.end()) return false;
  Request& request = it->second;
  if (request.in_batch != batch_id) return true;
  if (!request.behind_another) return false;
  const auto batch = batches_.find(batch_id);
  batch->second.open.erase(sequence);
  if (batch->second.open.empty()) batches_.erase(batch);
  request.in_batch = 0;
  if (request.last_try) {
    request.promise.Set(wire::Verdict());
  } else {
    queue_.insert(sequence);
  }
  return true;
}

bool CommitPipe::HandleVerdict(const wire::Verdict& verdict) {
  const uint64_t sequence = verdict.txn.sequence;
  if (verdict.kind == wire::VerdictKind::kRetryElsewhere ||
      verdict.kind == wire::VerdictKind::kUnknown) {
    return false;
  }
  auto it = requests_.find(sequence);
  if (it == requests_.end()) return true;  // withdrawn, or answered by another member before
  if (auto batch = batches_.find(it->second.in_batch); batch != batches_.end()) {
    batch->second.open.erase(sequence);
    if (batch->second.open.empty()) {
      round_trip_ = loop_.clock().Monotonic() - batch->second.sent_at;
      round_trips_->Record(static_cast<uint64_t>(round_trip_.count()));
      batches_.erase(batch);
    }
  }
  queue_.erase(sequence);  // it may have been queued again meanwhile
  const env::FiberPromise<wire::Verdict> promise = it->second.promise;
  last_verdict_ = loop_.clock().Monotonic();
  Erase(it);
  promise.Set(verdict);
  return true;
}

void CommitPipe::OnVerdicts(MemberId from, uint64_t request_id, ByteView payload) {
  Result<std::vector<wire::Verdict>> verdicts = wire::DecodeVerdicts(payload);
  if (!verdicts.ok()) {
    Requeue(request_id);
    return ScheduleIn(kPause);
  }
  bool retry = false;
  bool decided = false;
  bool early = false;
  MemberId hint;
  std::set<uint64_t> refused;
  for (const wire::Verdict& verdict : *verdicts) {
    if (verdict.kind == wire::VerdictKind::kMalformed &&
        RequeueIfEarly(verdict.txn.sequence, request_id)) {
      early = true;
      continue;
    }
    if (HandleVerdict(verdict)) {
      decided = true;
      continue;
    }
    retry = true;
    if (verdict.leader) hint = verdict.leader;
    if (verdict.kind == wire::VerdictKind::kRetryElsewhere) refused.insert(verdict.txn.sequence);
  }
  if (decided && !retry) members_->set_leader(from);
  if (!retry) return early ? ScheduleIn(kPause) : Schedule();
  // One undecided verdict means that the member decides none of this batch any more.
  members_->set_leader(hint == from ? MemberId() : hint);
  Requeue(request_id, refused);
  if (members_->leader()) {
    Schedule();
  } else {
    ScheduleIn(kPause);
  }
}

bool CommitPipe::OnError(uint64_t request_id, ByteView payload) {
  if (!batches_.contains(request_id)) return false;
  Result<wire::ErrorReply> error = wire::DecodeError(payload);
  const MemberId from = batches_.at(request_id).to;
  if (members_->leader() == from && error.ok() && error->code != Code::kResourceExhausted) {
    members_->set_leader(error->leader == from ? MemberId() : error->leader);
  }
  // Refused before anything was proposed; of any other error nothing is known.
  std::set<uint64_t> refused;
  if (error.ok() && (error->code == Code::kResourceExhausted || error->code == Code::kNotLeader)) {
    refused = batches_.at(request_id).open;
  }
  Requeue(request_id, refused);
  ScheduleIn(kPause);
  return true;
}

}  // namespace borealis::storage_client
