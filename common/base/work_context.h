// Says on whose behalf a thread works, so that the allocator and code without access to a session
// can charge it and be stopped by it (docs/design/long-calls.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <exception>
#include <functional>
#include <memory>
#include <new>
#include <type_traits>
#include <utility>

#include "common/base/memory_account.h"
#include "common/base/status.h"

namespace borealis {

// Limits the temporary files of several connections together. Thread-safe.
class FileQuota {
 public:
  virtual ~FileQuota() = default;
  // Returns kResourceExhausted if the files may not grow by so many bytes.
  virtual Status Check(uint64_t more_bytes) const = 0;
  virtual void Add(int64_t bytes) = 0;
};

// Stands for a connection. Methods are called on its fiber, unless they say otherwise, and never
// while a WorkWatch is active.
class WorkOwner {
 public:
  virtual ~WorkOwner() = default;

  // Runs the work on a side thread, with the same WorkContext, while the fiber waits. Returns
  // kResourceExhausted if there is no thread for it.
  virtual Status RunOnSideThread(const std::function<void()>& work) = 0;
  // Has the waiting fiber run the work. Called on the side thread.
  virtual void RunOnFiber(const std::function<void()>& work) = 0;
  // Returns kCancelled if the statement has to end, and kResourceExhausted if it may not allocate
  // so many more bytes. It may also be called on the side thread, where it may wait for its turn.
  virtual Status Check(size_t more_bytes) = 0;
  // Yields if the fiber has had its loop for long.
  virtual void GiveWay() = 0;
  // Drops the reference on another thread. Never waits.
  virtual void Dispose(std::shared_ptr<void> garbage) = 0;
  // Returns null if no quota applies.
  virtual std::shared_ptr<FileQuota> file_quota() = 0;
};

class WorkWatch;

// Each fiber has its own. All members are borrowed, and null outside a writer's sessions.
struct WorkContext {
  MemoryAccount* account = nullptr;
  WorkOwner* owner = nullptr;
  WorkWatch* watch = nullptr;
  size_t unchecked_cost = 0;  // since the evaluator last checked for cancellation
  bool on_side_thread = false;
};

[[gnu::tls_model("initial-exec")]] inline constinit thread_local WorkContext work_context;

// Gives a member of the WorkContext another value for the object's life.
template <auto kMember>
class WorkContextScope {
 public:
  using Value = std::remove_reference_t<decltype(std::declval<WorkContext&>().*kMember)>;

  explicit WorkContextScope(Value value = nullptr)
      : outer_(std::exchange(work_context.*kMember, value)) {}
  ~WorkContextScope() { work_context.*kMember = outer_; }
  WorkContextScope(const WorkContextScope&) = delete;
  WorkContextScope& operator=(const WorkContextScope&) = delete;

 private:
  const Value outer_;
};

// Charges allocations to the given account. Without one they count for nobody, as those of a cache
// that all connections share should.
using AccountScope = WorkContextScope<&WorkContext::account>;
// Marks code that must not be interrupted: a destructor that allocates, or a change of shared data.
using UnwatchedScope = WorkContextScope<&WorkContext::watch>;

// Unwinds watched work. It is a bad_alloc because operator new throws it.
struct WorkInterrupted : std::bad_alloc {};

// Watches one attempt at a computation that has no effects, and interrupts it from within operator
// new or SpendWork(). A unit of cost is an allocated byte or about a nanosecond. Requires an owner.
class WorkWatch {
 public:
  enum class Outcome : uint8_t {
    kRunning,
    kTooLong,     // for a loop; it has to start again on a side thread
    kNeedsFiber,  // it has reached shared data on a side thread
    kStopped,     // by the owner; see status()
  };

  static constexpr size_t kLoopCostMax = 3u << 19;
  static constexpr size_t kCostPerCheck = 1u << 18;

  WorkWatch() { work_context.watch = this; }
  ~WorkWatch() {
    work_context.watch = nullptr;
    work_context.unchecked_cost += cost_;
  }
  WorkWatch(const WorkWatch&) = delete;
  WorkWatch& operator=(const WorkWatch&) = delete;

  // A library may swallow the exception, so a result counts only if this is still kRunning.
  Outcome outcome() const { return outcome_; }
  const Status& status() const { return status_; }

  // Counts work that is about to be done, which includes an allocation of `bytes`.
  void Spend(size_t cost, size_t bytes = 0) {
    cost_ += cost;
    if (cost_ >= next_check_) [[unlikely]] {
      Check(bytes);
    }
  }

  // Precedes an effect that must not be repeated. The attempt on the loop ends here.
  void BeforeEffect() {
    if (!work_context.on_side_thread) Interrupt(Outcome::kTooLong);
  }

  // Precedes the use of shared data. Code that does so may not be unwound, so on the loop the rest
  // of the work goes unwatched.
  void BeforeSharedData() {
    if (work_context.on_side_thread || outcome_ != Outcome::kRunning)
      Interrupt(Outcome::kNeedsFiber);
    work_context.watch = nullptr;
  }

 private:
  [[gnu::noinline]] void Check(size_t bytes) {
    if (std::uncaught_exceptions() > 0) return;
    if (outcome_ != Outcome::kRunning) throw WorkInterrupted();
    if (!work_context.on_side_thread) {
      if (cost_ > kLoopCostMax) Interrupt(Outcome::kTooLong);
      return;
    }
    next_check_ = cost_ + kCostPerCheck;
    const UnwatchedScope unwatched;
    status_ = work_context.owner->Check(bytes);
    if (!status_.ok()) Interrupt(Outcome::kStopped);
  }

  [[noreturn]] void Interrupt(Outcome outcome) {
    if (outcome_ == Outcome::kRunning) outcome_ = outcome;
    next_check_ = 0;
    throw WorkInterrupted();
  }

  size_t cost_ = 0;
  size_t next_check_ = kCostPerCheck;
  Outcome outcome_ = Outcome::kRunning;
  Status status_;
};

// Counts work in a loop that allocates nothing and whose time can grow faster than its input. It
// may throw WorkInterrupted, as any allocation may.
inline void SpendWork(size_t cost) {
  if (WorkWatch* const watch = work_context.watch) watch->Spend(cost);
}

inline void NoteSharedData() {
  if (WorkWatch* const watch = work_context.watch) [[unlikely]] {
    watch->BeforeSharedData();
  }
}

// Runs a step of watched work that uses shared data or waits. It runs unwatched, on the fiber. The
// work may start again, so the step should have no effects.
template <typename Step>
void RunShared(const Step& step) {
  const UnwatchedScope unwatched;
  if (work_context.on_side_thread) {
    work_context.owner->RunOnFiber(std::cref(step));
  } else {
    step();
  }
}

}  // namespace borealis
