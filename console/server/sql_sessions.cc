#include "console/server/sql_sessions.h"

#include <algorithm>
#include <vector>

#include "common/env/random.h"
#include "console/server/guard.h"

namespace borealis::console {

std::string MakeSecret() {
  std::string secret(64, '0');
  for (char& digit : secret) digit = "0123456789abcdef"[env::SystemRandom().Uniform(16)];
  return secret;
}

Result<std::string> SqlSessions::Add(std::shared_ptr<HeldSession> session) {
  const std::lock_guard lock(mu_);
  size_t own = 0;
  for (const auto& [id, other] : sessions_) own += SameSecret(other->owner, session->owner);
  if (own >= kSessionsOfOwnerMax || sessions_.size() >= kSessionsMax) {
    return ResourceExhausted("too many SQL sessions are open: close one in another tab");
  }
  session->last_used = env::SystemClock().Monotonic();
  return sessions_.emplace(MakeSecret(), std::move(session)).first->first;
}

Result<std::shared_ptr<HeldSession>> SqlSessions::Find(const std::string& id,
                                                       const std::string& owner) {
  const std::lock_guard lock(mu_);
  const auto found = sessions_.find(id);
  if (found == sessions_.end() || !SameSecret(found->second->owner, owner)) {
    return NotFound("the SQL session has ended");
  }
  found->second->last_used = env::SystemClock().Monotonic();
  return found->second;
}

void SqlSessions::Close(const std::string& id) {
  std::shared_ptr<HeldSession> session;  // destroyed after the lock is released: that may block
  const std::lock_guard lock(mu_);
  const auto found = sessions_.find(id);
  if (found == sessions_.end()) return;
  session = std::move(found->second);
  session->closed = true;
  sessions_.erase(found);
}

void SqlSessions::CloseUnusedSince(env::MonotonicTime time) {
  std::vector<std::string> unused;
  {
    const std::lock_guard lock(mu_);
    for (const auto& [id, session] : sessions_) {
      if (session->last_used.load() <= time) unused.push_back(id);
    }
  }
  for (const std::string& id : unused) Close(id);
}

}  // namespace borealis::console
