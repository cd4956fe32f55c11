// Join() is in fiber.cc, which alone knows the inside of a fiber.
#include "common/env/fair_share.h"

#include <chrono>
#include <utility>

namespace borealis::env {
namespace {

constexpr Duration kSharePerRound = std::chrono::microseconds(100);
// A group with one client is absent between that client's messages.
constexpr Duration kContendedFor = std::chrono::milliseconds(20);
// In the turn between two rounds, a group that has nobody waiting runs and sends without delay.
constexpr int kTurnsPerRound = 2;

}  // namespace

void FairShare::Run(uint64_t group, Task resume) {
  if (group == last_group_ && !contended_) return resume();
  const MonotonicTime now = loop_.clock().Monotonic();
  if (std::exchange(last_group_, group) != group) contended_until_ = now + kContendedFor;
  Group& own = groups_[group];
  contended_ = now < contended_until_ || !own.waiting.empty();
  if (!own.waiting.empty() && now >= contended_until_) {
    // The others have left. Those in line go first, or they would never catch up.
    while (!own.waiting.empty()) {
      Task first = std::move(own.waiting.front());
      own.waiting.pop_front();
      first();
    }
    return resume();
  }
  if (own.waiting.empty() && own.used < kSharePerRound) {
    RunAndCharge(&own, std::move(resume));
  } else {
    own.waiting.push_back(std::move(resume));
  }
  if (!std::exchange(round_is_due_, true)) RunRoundAfter(kTurnsPerRound);
}

void FairShare::RunAndCharge(Group* group, Task resume) {
  const MonotonicTime began = loop_.clock().Monotonic();
  resume();
  group->used += loop_.clock().Monotonic() - began;
}

// Through the end of a turn, so that the loop polls the network in between.
void FairShare::RunRoundAfter(int turns) {
  if (turns == 0) return RunRound();
  loop_.PostAtTurnEnd([self = shared_from_this(), turns] {
    self->loop_.PostPinned([self, turns] { self->RunRoundAfter(turns - 1); });
  });
}

// Waking a fiber only posts a task, so Run() is not entered meanwhile.
void FairShare::RunRound() {
  std::erase_if(groups_, [](const auto& entry) { return entry.second.waiting.empty(); });
  for (auto& [id, group] : groups_) {
    group.used = {};
    while (!group.waiting.empty() && group.used < kSharePerRound) {
      Task first = std::move(group.waiting.front());
      group.waiting.pop_front();
      RunAndCharge(&group, std::move(first));
    }
  }
  round_is_due_ = !groups_.empty();
  if (round_is_due_) RunRoundAfter(kTurnsPerRound);
}

}  // namespace borealis::env
