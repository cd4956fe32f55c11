#include "writer-node/fake_storage/fake_storage.h"

#include <algorithm>
#include <future>

namespace borealis::fake_storage {

using storage_client::Milliseconds;
using storage_client::ScanPage;
using storage_client::ScanSpec;

namespace {

std::map<Bytes, std::pair<Bytes, Bytes>> BoundsOfWrites(std::span<const wire::Access> accesses) {
  std::map<Bytes, std::pair<Bytes, Bytes>> bounds;
  for (const wire::Access& access : accesses) {
    if (access.op == wire::Op::kNone) continue;
    const Bytes key(access.key);
    auto& [first, last] =
        bounds.try_emplace(Bytes(wire::IndexPrefixOf(key)), key, key).first->second;
    first = std::min(first, key);
    last = std::max(last, key);
  }
  return bounds;
}

}  // namespace

// ---- FakeCluster

// The window never ends: a test is short, and conflicts then always name their winner.
FakeCluster::FakeCluster(env::Loop* loop)
    : loop_(loop),
      certifier_({.window_keys_max = UINT64_MAX, .bucket_bits = 1}),
      locks_changed_(*loop) {}

wire::Verdict FakeCluster::Certify(ByteView request) {
  wire::Verdict verdict;
  Result<wire::RequestView> view = wire::RequestView::Parse(request);
  if (!view.ok()) {
    verdict.kind = wire::VerdictKind::kMalformed;
    return verdict;
  }
  verdict.txn = view->txn_id();
  if (fenced_.contains(verdict.txn.incarnation)) {
    verdict.kind = wire::VerdictKind::kFenced;
    return verdict;
  }
  if (auto known = verdicts_.find(verdict.txn); known != verdicts_.end()) return known->second;
  const wire::PartOf& part = view->part();
  if (part.part == wire::Part::kChunk) {
    const TxnId large{verdict.txn.incarnation, part.large_sequence};
    uint64_t staged = 0;
    if (const auto before = chunks_.find(large); before != chunks_.end()) {
      const auto last = wire::RequestView::Parse(before->second.back());
      staged = last->part().accesses_before + last->access_count();
    }
    verdict.kind = wire::VerdictKind::kMalformed;
    if (staged != part.accesses_before) return verdict;
    chunks_[large].push_back(Bytes(request));
    verdict.kind = wire::VerdictKind::kStaged;
    verdicts_[verdict.txn] = verdict;
    return verdict;
  }
  const auto staged = chunks_.extract(verdict.txn);
  const std::vector<Bytes> chunks = staged ? staged.mapped() : std::vector<Bytes>();
  std::vector<wire::Access> accesses;
  for (const Bytes& chunk : chunks) {
    const auto more = wire::RequestView::Parse(chunk)->Decode();
    accesses.insert(accesses.end(), more.begin(), more.end());
  }
  BOREALIS_CHECK(accesses.size() == part.accesses_before);
  auto own = view->Decode();
  if (!view->append().empty()) own.pop_back();  // it keeps no change feed
  accesses.insert(accesses.end(), own.begin(), own.end());
  const certifier::Decision decision = Decide(verdict.txn, accesses);
  if (decision.outcome == certifier::Outcome::kInvalid) {
    verdict.kind = wire::VerdictKind::kMalformed;
    return verdict;
  }
  if (decision.outcome == certifier::Outcome::kConflict) {
    verdict.kind = wire::VerdictKind::kConflict;
    verdict.access_index = decision.access_index;
    verdict.winner_kind = decision.mode == certifier::Mode::kModification
                              ? wire::AccessKind::kWriteUnchecked
                              : static_cast<wire::AccessKind>(decision.mode);
    verdict.winner = decision.winner;
    verdicts_[verdict.txn] = verdict;
    return verdict;
  }
  for (const wire::Access& access : accesses) {
    if (access.op == wire::Op::kNone) continue;
    std::optional<Bytes> value;
    if (access.op == wire::Op::kPut) value = Bytes(access.value);
    rows_[Bytes(access.key)].versions.emplace_back(version(), std::move(value));
  }
  verdict.kind = wire::VerdictKind::kAccepted;
  verdict.version = decision.version;
  verdicts_[verdict.txn] = verdict;
  log_.push_back({decision.version, verdict.txn, Bytes(request),
                  BoundsOfWrites(std::span(accesses).first(part.accesses_before))});
  for (FakeStorage* writer : writers_) writer->Deliver();
  return verdict;
}

certifier::Decision FakeCluster::Decide(const TxnId& txn,
                                        const std::vector<wire::Access>& accesses) {
  std::vector<certifier::Access> checked;
  for (const wire::Access& access : accesses) {
    checked.push_back(
        {static_cast<certifier::Shape>(access.shape), static_cast<certifier::Kind>(access.kind),
         static_cast<certifier::Op>(access.op), access.base_version, access.key, access.end});
  }
  return certifier_.Certify(txn, checked);
}

wire::Verdict FakeCluster::Resolve(const TxnId& txn) {
  if (auto known = verdicts_.find(txn); known != verdicts_.end()) return known->second;
  wire::Verdict verdict;
  verdict.txn = txn;
  verdict.kind = wire::VerdictKind::kAborted;
  verdicts_[txn] = verdict;
  chunks_.erase(txn);
  return verdict;
}

Result<wire::Verdict> FakeCluster::Inquire(const TxnId& txn) {
  if (txn.incarnation.value() > incarnations_) return NotFound("no such incarnation yet");
  const auto later = verdicts_.lower_bound(txn);
  const bool passed = later != verdicts_.end() && later->first.incarnation == txn.incarnation;
  if (passed) return Resolve(txn);
  wire::Verdict verdict;
  verdict.txn = txn;
  verdict.kind =
      fenced_.contains(txn.incarnation) ? wire::VerdictKind::kFenced : wire::VerdictKind::kUnseen;
  return verdict;
}

const std::optional<Bytes>* FakeCluster::At(const Row& row, Version version) const {
  const std::optional<Bytes>* found = nullptr;
  for (const auto& [v, value] : row.versions) {
    if (v <= version) found = &value;
  }
  return found;
}

std::map<Bytes, Bytes> FakeCluster::Dump() const {
  std::map<Bytes, Bytes> out;
  for (const auto& [key, row] : rows_) {
    const std::optional<Bytes>* value = At(row, version());
    if (value != nullptr && value->has_value()) out[key] = **value;
  }
  return out;
}

// ---- FakeStorage

FakeStorage::FakeStorage(FakeCluster* cluster, std::string name)
    : cluster_(cluster),
      name_(std::move(name)),
      incarnation_(cluster->Allocate()),
      local_(cluster->version()),
      advanced_(*cluster->loop_) {
  cluster_->writers_.push_back(this);
}

FakeStorage::~FakeStorage() {
  std::erase(cluster_->writers_, this);
}

void FakeStorage::HoldStream(bool hold) {
  hold_ = hold;
  Deliver();
}

void FakeStorage::Deliver() {
  if (hold_) return;
  while (local_ < cluster_->version()) {
    const FakeCluster::Applied& applied = cluster_->log_[local_.value()];
    wire::StreamRequest request;
    request.version = applied.version;
    request.txn = applied.txn;
    request.own = applied.txn.incarnation == incarnation_;
    const wire::RequestView view = wire::RequestView::Parse(applied.request).value();
    for (const wire::Access& access : view.Decode()) {
      if (access.op == wire::Op::kNone) continue;
      request.accesses.push_back({access.op, access.key, access.value});
    }
    for (const auto& [index, bounds] : applied.staged) {
      request.staged.push_back({bounds.first, bounds.second});
    }
    local_ = applied.version;
    const auto observers = observers_;
    for (auto* observer : observers) observer->OnApplied(request);
    for (auto* observer : observers) observer->OnAdvanced(local_);
  }
  advanced_.NotifyAll();
}

Status FakeStorage::WaitForLocal(Version version, Milliseconds timeout) {
  const env::Clock& clock = cluster_->loop_->clock();
  const env::MonotonicTime deadline = clock.Monotonic() + timeout;
  while (local_ < version) {
    const env::Duration left = deadline - clock.Monotonic();
    if (left.count() <= 0) return Unavailable("the applied stream is behind");
    const Status status = advanced_.WaitFor(left);
    if (status.code() == Code::kCancelled) return status;
  }
  return Status::Ok();
}

Result<Version> FakeStorage::ReadIndex(Milliseconds timeout) {
  ++read_indexes_;
  if (unavailable_) return Unavailable("no quorum");
  const Version version = cluster_->version();
  if (env::InFiber()) env::FiberYield();
  return version;
}

Status FakeStorage::CheckReadable(Version version) const {
  if (unavailable_) return Unavailable("no member answers");
  if (version < cluster_->horizon_)
    return Status(Code::kBelowHorizon, "version is below the horizon");
  if (version > cluster_->version()) return Unavailable("version is not applied yet");
  return Status::Ok();
}

Result<std::vector<std::optional<Bytes>>> FakeStorage::MultiGet(Version version,
                                                                std::span<const Bytes> keys) {
  if (before_reads_) before_reads_();
  RETURN_IF_ERROR(CheckReadable(version));
  std::vector<std::optional<Bytes>> out;
  for (const Bytes& key : keys.first(std::min(keys.size(), keys_at_once_))) {
    auto row = cluster_->rows_.find(key);
    const std::optional<Bytes>* value =
        row == cluster_->rows_.end() ? nullptr : cluster_->At(row->second, version);
    out.push_back(value == nullptr ? std::nullopt : *value);
  }
  if (env::InFiber()) env::FiberYield();
  return out;
}

Result<ScanPage> FakeStorage::Scan(Version version, const ScanSpec& spec) {
  if (before_reads_) before_reads_();
  RETURN_IF_ERROR(CheckReadable(version));
  const size_t rows_max = spec.rows_max != 0 ? spec.rows_max : 1024;
  auto begin = cluster_->rows_.lower_bound(spec.start);
  auto end = spec.end.empty() ? cluster_->rows_.end() : cluster_->rows_.lower_bound(spec.end);
  std::vector<const std::pair<const Bytes, FakeCluster::Row>*> range;
  if (spec.end.empty() || spec.start < spec.end) {
    for (auto it = begin; it != end; ++it) range.push_back(&*it);
  }
  if (spec.reverse) std::reverse(range.begin(), range.end());
  ScanPage page;
  size_t seen = 0;
  for (const auto* entry : range) {
    if (seen++ == keys_at_once_) {
      page.more = true;
      page.resume = spec.reverse ? wire::KeyAfter(entry->first) : entry->first;
      break;
    }
    const std::optional<Bytes>* value = cluster_->At(entry->second, version);
    if (value == nullptr || !value->has_value()) continue;
    if (page.rows.size() == rows_max) {
      page.more = true;
      page.resume = spec.reverse ? page.rows.back().key : wire::KeyAfter(page.rows.back().key);
      break;
    }
    page.rows.push_back({entry->first, **value});
  }
  if (env::InFiber()) env::FiberYield();
  return page;
}

TxnId FakeStorage::NextTxnId() {
  open_.insert(next_sequence_);
  return {incarnation_, next_sequence_++};
}

void FakeStorage::Abandon(const TxnId& txn) {
  BOREALIS_CHECK(open_.erase(txn.sequence) == 1);
}

uint64_t FakeStorage::acked_watermark() const {
  return open_.empty() ? next_sequence_ - 1 : *open_.begin() - 1;
}

Result<wire::Verdict> FakeStorage::Commit(const TxnId& txn, const wire::RequestBuilder& request,
                                          Milliseconds timeout) {
  ++commits_;
  BOREALIS_CHECK(open_.contains(txn.sequence));
  if (auto hook = std::exchange(before_commit_, nullptr)) hook();
  if (env::InFiber()) env::FiberYield();
  if (unavailable_) {
    open_.erase(txn.sequence);
    return Unavailable("no quorum");
  }
  const Bytes bytes = request.Finish(txn, acked_watermark());
  const wire::Verdict verdict = cluster_->Certify(bytes);
  open_.erase(txn.sequence);
  if (std::exchange(lose_next_answer_, false)) return OutcomeUnknown("the answer was lost");
  if (verdict.kind == wire::VerdictKind::kFenced) return Status(Code::kFenced, "fenced");
  return verdict;
}

Result<wire::Verdict> FakeStorage::Resolve(const TxnId& txn, Milliseconds timeout) {
  if (unavailable_) return Unavailable("no quorum");
  return cluster_->Resolve(txn);
}

Result<wire::Verdict> FakeStorage::Inquire(const TxnId& txn, Milliseconds timeout) {
  if (unavailable_) return Unavailable("no quorum");
  if (txn.incarnation != incarnation_) return cluster_->Inquire(txn);
  if (txn.sequence >= next_sequence_) return NotFound("the id was not handed out yet");
  if (!open_.contains(txn.sequence)) return cluster_->Resolve(txn);
  wire::Verdict unseen;
  unseen.txn = txn;
  unseen.kind = wire::VerdictKind::kUnseen;
  return unseen;
}

Result<storage_client::Storage::LockAnswer> FakeStorage::AcquireLock(const LockRequest& request,
                                                                     Milliseconds timeout) {
  if (unavailable_) return Unavailable("no quorum");
  const TxnId id = NextTxnId();
  Abandon(id);
  certifier::LockTable& locks = cluster_->locks_;
  certifier::LockState state =
      locks.Acquire(id, {request.session, static_cast<certifier::LockMode>(request.mode),
                         request.object, request.wait});
  while (state == certifier::LockState::kWaits) {
    if (const Status status = cluster_->locks_changed_.Wait(); !status.ok()) {
      ReleaseLocks({id}, timeout);
      return status;
    }
    state = locks.StateOf(id);
  }
  return LockAnswer{static_cast<wire::LockState>(state), id};
}

void FakeStorage::ReleaseLocks(const std::vector<TxnId>& locks, Milliseconds timeout) {
  for (const TxnId& lock : locks) cluster_->locks_.Release(lock);
  cluster_->locks_changed_.NotifyAll();
}

void FakeStorage::AddObserver(storage_client::StreamObserver* observer) {
  observers_.push_back(observer);
}

void FakeStorage::RemoveObserver(storage_client::StreamObserver* observer) {
  std::erase(observers_, observer);
}

void RunInFiber(const std::function<void(env::Loop&)>& body) {
  env::AsioLoop loop("test");
  std::promise<void> done;
  loop.Post([&] {
    env::Spawn(loop, "test", [&] {
      body(loop);
      loop.Post([&] { done.set_value(); });
    });
  });
  loop.Start();
  done.get_future().wait();
  loop.Stop();
}

}  // namespace borealis::fake_storage
