#include "storage-node/apply/applier.h"

#include <algorithm>
#include <utility>

#include "common/base/check.h"
#include "common/base/mutant.h"

namespace borealis::apply {
namespace {

// So many batches are applied as they come after a read had to wait with at most so many entries
// gathered: gathering then only adds a wake-up to each read.
constexpr int kPromptBatches = 256;
constexpr size_t kPromptQueueMax = 2;

}  // namespace

Applier::Applier(mvcc::Store* store, Options options)
    : store_(store),
      options_(std::move(options)),
      applied_(store->applied().version),
      alive_(std::make_shared<Applier*>(this)) {
  if (!options_.post) thread_ = env::Thread("apply", [this] { Run(); });
}

Applier::~Applier() {
  (void)Stop();
}

void Applier::Enqueue(std::shared_ptr<const CertifiedEntry> entry) {
  {
    const std::lock_guard lock(mu_);
    queued_bytes_ += entry->bytes;
    queue_.push_back(std::move(entry));
    if (options_.post && (std::exchange(posted_, true) || stopping_)) return;
    if (gathering_ && !MustWrite()) return;
  }
  if (!options_.post) return wake_.notify_one();
  options_.post([alive = alive_] {
    if (*alive != nullptr) (*alive)->RunPosted();
  });
}

uint64_t Applier::WhenApplied(Version version, env::Task task) {
  {
    const std::lock_guard lock(mu_);
    if (version > applied_) {
      if (stopping_) return 0;
      const uint64_t handle = next_handle_++;
      waiters_.emplace(version, std::pair(handle, std::move(task)));
      waiting_versions_.emplace(handle, version);
      ++wait_count_;
      if (queue_.size() <= kPromptQueueMax) prompt_batches_ = kPromptBatches;
      if (gathering_ && MustWrite()) wake_.notify_one();
      return handle;
    }
  }
  task();
  return 0;
}

void Applier::Forget(uint64_t handle) {
  env::Task dropped;  // destroyed outside the lock
  const std::lock_guard lock(mu_);
  const auto version = waiting_versions_.find(handle);
  if (version == waiting_versions_.end()) return;
  const auto [first, last] = waiters_.equal_range(version->second);
  for (auto it = first; it != last; ++it) {
    if (it->second.first != handle) continue;
    dropped = std::move(it->second.second);
    waiters_.erase(it);
    break;
  }
  waiting_versions_.erase(version);
}

Status Applier::Stop() {
  {
    const std::lock_guard lock(mu_);
    stopping_ = true;
  }
  *alive_ = nullptr;
  wake_.notify_one();
  if (thread_.joinable()) {
    thread_.Join();
  } else if (options_.post && !std::exchange(finished_, true)) {
    Run();
  }
  std::multimap<Version, std::pair<uint64_t, env::Task>> dropped;
  {
    const std::lock_guard lock(mu_);
    dropped.swap(waiters_);
    waiting_versions_.clear();
  }
  return result_;
}

size_t Applier::queued_bytes() const {
  const std::lock_guard lock(mu_);
  return queued_bytes_;
}

uint64_t Applier::TakeWaitCount() {
  const std::lock_guard lock(mu_);
  return std::exchange(wait_count_, 0);
}

std::vector<std::shared_ptr<const CertifiedEntry>> Applier::TakeSome() {
  const Version last = applied_.Plus(2 * options_.gather_versions_max);
  std::vector<std::shared_ptr<const CertifiedEntry>> entries;
  size_t bytes = 0;
  while (!queue_.empty() && (entries.empty() || (bytes < options_.batch_bytes_max &&
                                                 queue_.front()->version <= last))) {
    bytes += queue_.front()->bytes;
    entries.push_back(std::move(queue_.front()));
    queue_.pop_front();
  }
  queued_bytes_ -= bytes;
  return entries;
}

bool Applier::WriteAndTell(const std::vector<std::shared_ptr<const CertifiedEntry>>& entries) {
  result_ = ApplySome(entries);
  if (!result_.ok()) {
    finished_ = true;
    options_.on_error(result_);
    return false;
  }
  RunWaiters(entries.back()->version);
  options_.on_applied(entries.back()->index, entries.back()->version);
  return true;
}

void Applier::Gather(std::unique_lock<std::mutex>* lock) {
  if (prompt_batches_ > 0) {
    --prompt_batches_;
    return;
  }
  gathering_ = true;
  for (env::Duration waited{0}; waited < options_.gather_time; waited += options_.idle_time) {
    const size_t before = queue_.size();
    if (wake_.wait_for(*lock, options_.idle_time, [this] { return MustWrite(); })) break;
    if (queue_.size() == before && queue_.back()->staged.empty()) break;
  }
  gathering_ = false;
}

bool Applier::MustWrite() const {
  const Version newest = queue_.back()->version;
  return stopping_ || queued_bytes_ >= options_.gather_bytes_max ||
         newest >= applied_.Plus(options_.gather_versions_max) ||
         (!waiters_.empty() && waiters_.begin()->first <= newest);
}

void Applier::Run() {
  while (true) {
    std::vector<std::shared_ptr<const CertifiedEntry>> entries;
    {
      std::unique_lock lock(mu_);
      wake_.wait(lock, [this] { return stopping_ || !queue_.empty(); });
      if (queue_.empty()) break;
      Gather(&lock);
      entries = TakeSome();
    }
    if (!WriteAndTell(entries)) return;
  }
  result_ = store_->Flush();
}

void Applier::RunPosted() {
  std::vector<std::shared_ptr<const CertifiedEntry>> entries;
  {
    const std::lock_guard lock(mu_);
    if (finished_ || queue_.empty()) return;
    entries = TakeSome();
    posted_ = !queue_.empty();
  }
  const bool again = posted_;
  if (!WriteAndTell(entries) || !again) return;
  options_.post([alive = alive_] {
    if (*alive != nullptr) (*alive)->RunPosted();
  });
}

namespace {

void AddWrites(const wire::RequestView& request, Version version, LargeRecord record,
               mvcc::ApplyBatch* batch) {
  auto cursor = request.accesses();
  wire::Access access;
  while (cursor.Next(&access)) {
    if (access.op == wire::Op::kNone || access.op == wire::Op::kAppend) continue;
    batch->mutations.push_back(
        {access.key, access.value, version, access.op == wire::Op::kDelete, record});
  }
}

}  // namespace

mvcc::ApplyBatch BatchOf(const std::vector<std::shared_ptr<const CertifiedEntry>>& entries) {
  mvcc::ApplyBatch batch;
  size_t accesses = 0;
  for (const auto& entry : entries) {
    for (const AcceptedRequest& accepted : entry->accepted)
      accesses += accepted.request.access_count();
    for (const StagedChunk& chunk : entry->staged) accesses += chunk.request.access_count();
  }
  batch.mutations.reserve(accesses);
  for (const auto& entry : entries) {
    auto head = entry->appended.begin();
    for (const AcceptedRequest& accepted : entry->accepted) {
      AddWrites(accepted.request, accepted.version, LargeRecord(), &batch);
      if (head == entry->appended.end() || head->version != accepted.version) continue;
      batch.mutations.push_back({head->key, head->value, head->version, false, LargeRecord()});
      ++head;
    }
    for (const StagedChunk& chunk : entry->staged) {
      if (chunk.request.part().accesses_before == 0) batch.begun.push_back(chunk.record);
      AddWrites(chunk.request, chunk.stamp, chunk.record, &batch);
    }
    for (const EndedLarge& ended : entry->ended) {
      batch.ended.push_back({ended.record, ended.version});
    }
    if (!entry->stored_verdicts.empty()) {
      batch.verdicts.push_back({entry->index, entry->stored_verdicts});
    }
  }
  const CertifiedEntry& last = *entries.back();
  batch.applied_index = last.index;
  batch.applied_version = last.version;
  batch.horizon = last.horizon;
  batch.verdict_hash = last.verdict_hash;
  return batch;
}

Status Applier::ApplySome(const std::vector<std::shared_ptr<const CertifiedEntry>>& entries) {
  mvcc::ApplyBatch batch = BatchOf(entries);
  if (MutantIs(Mutant::kAppliedIndexApart)) {
    std::vector<mvcc::Mutation> rows = std::exchange(batch.mutations, {});
    RETURN_IF_ERROR(store_->Apply(batch));
    batch.mutations = std::move(rows);
  }
  return store_->Apply(batch);
}

void Applier::Rebase() {
  BOREALIS_CHECK(queued_bytes() == 0);
  RunWaiters(store_->applied().version);
}

void Applier::RunWaiters(Version version) {
  std::vector<env::Task> due;
  {
    const std::lock_guard lock(mu_);
    applied_ = std::max(applied_, version);  // a switch to a snapshot may have come between
    while (!waiters_.empty() && waiters_.begin()->first <= version) {
      waiting_versions_.erase(waiters_.begin()->second.first);
      due.push_back(std::move(waiters_.begin()->second.second));
      waiters_.erase(waiters_.begin());
    }
  }
  for (env::Task& task : due) task();
}

}  // namespace borealis::apply
