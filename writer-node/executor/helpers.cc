#include "writer-node/executor/helpers.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <deque>
#include <mutex>
#include <optional>
#include <utility>

#include "common/base/work_context.h"
#include "common/env/fiber.h"
#include "common/env/loop_lock.h"
#include "common/env/priority.h"

namespace borealis::executor {
namespace {

constexpr env::Duration kHelperWaitSlice = std::chrono::milliseconds(10);
// The fiber checks the connection's memory, a little later. So a job that needs a large block is
// left to it.
constexpr size_t kHelperBlockBytesMax = 4u << 20;

// Stands for the connection on a helper. Whatever needs the real one ends the job.
class HelperOwner final : public WorkOwner {
 public:
  explicit HelperOwner(const std::atomic<bool>* abandoned) : abandoned_(*abandoned) {}

  Status RunOnSideThread(const std::function<void()>& /*work*/) override { return Refusal(); }
  void RunOnFiber(const std::function<void()>& /*work*/) override { throw WorkInterrupted(); }
  Status Check(size_t more_bytes) override {
    return abandoned_ || more_bytes > kHelperBlockBytesMax ? Refusal() : Status::Ok();
  }
  void GiveWay() override {}
  void Dispose(std::shared_ptr<void> /*garbage*/) override {}
  std::shared_ptr<FileQuota> file_quota() override { return nullptr; }

 private:
  static Status Refusal() { return Cancelled("a helper cannot go on with the job"); }

  const std::atomic<bool>& abandoned_;
};

bool RunWatched(HelperJob* job) {
  const WorkWatch watch;
  try {
    return job->Run() && watch.outcome() == WorkWatch::Outcome::kRunning;
  } catch (const WorkInterrupted&) {
    return false;
  }
}

}  // namespace

class HelperQueue::Shared : public std::enable_shared_from_this<Shared> {
 public:
  Shared(HelperPool* pool, size_t helpers_max) : pool_(*pool), helpers_max_(helpers_max) {}

  void Push(std::shared_ptr<HelperJob> job) {
    const std::lock_guard lock(mu_);
    slots_.push_back({std::move(job)});
    if (helpers_ < helpers_max_) CallHelper();
  }

  // Returns none while a helper runs the oldest job. `wake`, which may be empty, is then called on
  // that helper when it has finished, unless another call has come first.
  std::optional<Taken> TryTake(env::Task wake) {
    const std::lock_guard lock(mu_);
    Slot& first = slots_.front();
    wake_ = first.stage == Stage::kRunning ? std::move(wake) : env::Task();
    if (first.stage == Stage::kRunning) return std::nullopt;
    Taken taken{std::move(first.job), first.stage == Stage::kDone};
    slots_.pop_front();
    return taken;
  }

  void Abandon() {
    const std::lock_guard lock(mu_);
    abandoned_ = true;
    wake_ = env::Task();
    for (Slot& slot : slots_) {
      if (slot.stage != Stage::kRunning) slot = {nullptr, Stage::kFailed};
    }
  }

 private:
  enum class Stage : uint8_t { kWaiting, kRunning, kDone, kFailed };
  struct Slot {
    std::shared_ptr<HelperJob> job;
    Stage stage = Stage::kWaiting;
  };

  // Requires mu_.
  void CallHelper() {
    if (pool_.Submit([self = shared_from_this()] { self->Help(); })) ++helpers_;
  }

  // Runs one job and then queues up again, so that statements take turns.
  void Help() {
    env::LowerThreadPriority();
    std::unique_lock lock(mu_);
    const auto newest =
        std::ranges::find(slots_.rbegin(), slots_.rend(), Stage::kWaiting, &Slot::stage);
    if (newest == slots_.rend()) {
      --helpers_;
      return;
    }
    Slot& slot = *newest;  // a running job is not removed, and a deque moves none
    slot.stage = Stage::kRunning;
    lock.unlock();
    HelperOwner owner(&abandoned_);
    work_context = {.account = account_, .owner = &owner, .on_side_thread = true};
    const bool done = RunWatched(slot.job.get());
    work_context = {};
    lock.lock();
    slot.stage = done ? Stage::kDone : Stage::kFailed;
    if (wake_ && &slot == &slots_.front()) std::exchange(wake_, env::Task())();
    --helpers_;
    CallHelper();
  }

  HelperPool& pool_;
  const size_t helpers_max_;
  borealis::MemoryAccount* const account_ = work_context.account;
  const MemoryCharge account_pin_{account_, 1};  // a job may outlive the connection too
  std::atomic<bool> abandoned_ = false;

  std::mutex mu_;  // guards the fields below
  std::deque<Slot> slots_;
  size_t helpers_ = 0;  // calls of Help() that are queued or running
  env::Task wake_;
};

HelperQueue::HelperQueue(HelperPool* pool, size_t helpers_max, sql::PaceCheck check)
    : shared_(std::make_shared<Shared>(pool, helpers_max)), check_(std::move(check)) {}

HelperQueue::~HelperQueue() {
  shared_->Abandon();
}

void HelperQueue::Push(std::shared_ptr<HelperJob> job) {
  shared_->Push(std::move(job));
  ++size_;
}

sql::SqlResult<HelperQueue::Taken> HelperQueue::Take() {
  std::optional<Taken> taken = shared_->TryTake({});
  while (!taken) {
    SQL_RETURN_IF_ERROR(check_());
    env::HoldLoopLock();
    env::Loop& loop = env::CurrentFiberLoop();
    const auto finished = std::make_shared<env::FiberEvent>(loop);
    taken = shared_->TryTake([&loop, finished] { loop.Post([finished] { finished->Notify(); }); });
    if (taken) break;
    const Status waited = finished->WaitFor(kHelperWaitSlice);
    if (waited.code() == Code::kCancelled) return sql::FromStatus(waited);
  }
  --size_;
  return std::move(*taken);
}

}  // namespace borealis::executor
