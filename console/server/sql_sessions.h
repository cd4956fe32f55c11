// The SQL sessions that browsers hold between requests.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "toolkit/clusters/sql_session.h"

namespace borealis::console {

struct HeldSession {
  // Constant after SqlSessions::Add. The client comes first, since it must outlive `sql`.
  std::string owner;  // the token of the request that opened it
  std::string ns, cluster;
  std::shared_ptr<plugin::KubeClient> client;

  std::mutex busy;         // held while a statement runs
  plugin::SqlSession sql;  // guarded by busy
  std::atomic<bool> cancel{false}, closed{false};
  std::atomic<env::MonotonicTime> last_used{};
};

// Thread-safe. A request shares ownership of its session, which therefore ends only when it has
// been removed here and its statement has returned.
class SqlSessions {
 public:
  static constexpr size_t kSessionsMax = 128, kSessionsOfOwnerMax = 16;
  // A browser that crashed must not hold locks for ever.
  static constexpr env::Duration kIdleMax = std::chrono::minutes(10);

  // Returns the session's id, or kResourceExhausted.
  Result<std::string> Add(std::shared_ptr<HeldSession> session);
  // Returns kNotFound for another owner's session too.
  Result<std::shared_ptr<HeldSession>> Find(const std::string& id, const std::string& owner);
  // These cancel the statements of the sessions that they close.
  void Close(const std::string& id);
  void CloseUnusedSince(env::MonotonicTime time);

 private:
  std::mutex mu_;
  std::map<std::string, std::shared_ptr<HeldSession>> sessions_;  // guarded by mu_
};

// Returns 256 random bits in hexadecimal.
std::string MakeSecret();

}  // namespace borealis::console
