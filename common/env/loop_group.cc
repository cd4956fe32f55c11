#include "common/env/loop_group.h"

#include <utility>

#include "common/base/check.h"
#include "common/env/asio_loop.h"
#include "common/env/group_member.h"

namespace borealis::env {

LoopGroup::LoopGroup(const std::string& name, size_t size) {
  BOREALIS_CHECK(size > 0);
  const auto shared = std::make_shared<GroupMember::Shared>();
  for (size_t i = 0; i < size; ++i) {
    loops_.push_back(std::make_unique<AsioLoop>(i == 0 ? name : name + "-" + std::to_string(i)));
    AsioLoop::Impl& loop = loops_.back()->impl();
    if (size > 1) loop.member = std::make_unique<GroupMember>(loop, shared);
  }
}

LoopGroup::~LoopGroup() {
  Stop();
}

void LoopGroup::Start() {
  for (const auto& loop : loops_) loop->Start();
}

// Dropping a task runs destructors that use shared data and the sockets of any of the loops. So
// all threads end before the first task is dropped, and all tasks go before the first loop does.
void LoopGroup::Stop() {
  for (const auto& loop : loops_) loop->impl().RequestStop();
  for (const auto& loop : loops_) loop->impl().Join();
  for (const auto& loop : loops_) loop->impl().DropTasks();
}

std::vector<Loop*> LoopGroup::loops() const {
  std::vector<Loop*> all;
  all.reserve(loops_.size());
  for (const auto& loop : loops_) all.push_back(loop.get());
  return all;
}

double LoopGroup::LockSeconds() const {
  std::chrono::duration<double> held{};
  for (const auto& loop : loops_) {
    if (const GroupMember* member = loop->impl().member.get()) held += member->lock_time();
  }
  return held.count();
}

}  // namespace borealis::env
