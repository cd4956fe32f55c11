// The inside of AsioLoop, for common/env's own sources only.
#pragma once

#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <atomic>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <unordered_map>
#include <utility>
#include <vector>

#include "common/env/group_member.h"
#include "common/env/loop.h"
#include "common/env/thread.h"

namespace borealis::env {

inline constexpr int kPostedRoundsPerTurn = 8;
inline constexpr int kTurnEndRoundsPerTurn = 4;

// Runs the tasks that are queued now, not those which they add.
void RunRound(std::deque<Task>& queue);

struct AsioLoop::Impl {
  enum class State : uint8_t { kIdle, kRunning, kStopped };

  explicit Impl(std::string n) : name(std::move(n)), timer(io) {}

  void Run();
  bool RunTurn();
  void TakeRemote(std::deque<Task>& queue);
  void ArmTimer();
  void RunDueTimers();
  void RequestStop();
  void Join();
  void DropTasks();

  // Wraps a completion handler. Every one that is given to Asio needs this: in a group Asio runs
  // without the lock, so the handler is kept for the next turn.
  template <typename F>
  auto Handler(F handler) {
    return [this, handler = std::move(handler)](auto... results) mutable -> void {
      if (member == nullptr) {
        handler(std::move(results)...);
        return;
      }
      member->Defer([handler = std::move(handler), ... results = std::move(results)]() mutable {
        handler(std::move(results)...);
      });
    };
  }

  const std::string name;
  const std::thread::id made_by = std::this_thread::get_id();
  asio::io_context io{1};
  asio::executor_work_guard<asio::io_context::executor_type> work{io.get_executor()};
  Thread thread;
  std::atomic<State> state{State::kIdle};
  std::unique_ptr<GroupMember> member;  // null unless it is in a group; constant once started

  // Loop thread only (or made_by while idle, any once stopped). In a group the lock guards the
  // timers, and the two queues stay empty.
  std::deque<Task> posted;
  std::deque<Task> turn_end;
  std::map<std::pair<MonotonicTime, uint64_t>, Task> timers;  // by deadline, then creation
  std::unordered_map<uint64_t, MonotonicTime> deadlines;      // of each key of timers
  uint64_t next_timer = 1;
  asio::steady_timer timer;
  // What `timer` waits for: never later than the first deadline while there is one. Cancelled
  // timers leave it early, which costs one idle wake-up and saves a system call each.
  MonotonicTime armed_for = MonotonicTime::max();

  std::mutex mu;
  std::vector<Task> remote;                 // guarded by mu: posted by other threads
  bool stop_requested = false;              // guarded by mu
  std::atomic<bool> remote_pending{false};  // written under mu; also set by the stop request
};

}  // namespace borealis::env
