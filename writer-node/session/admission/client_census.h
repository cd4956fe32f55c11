// Counts the clients of a role or database in the whole cluster, for CONNECTION LIMIT.
// docs/design/pooler.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <utility>

#include "common/base/status.h"
#include "common/pooling/census.h"
#include "writer-node/storage_client/peers.h"

namespace borealis::session {

class ClusterView;

// Owned by the session manager. A client is known by its cancel key, which it keeps when its
// session moves, so it counts once however many writers and proxies list it.
class ClientCensus {
 public:
  // Adds the proxies' clients to the keys. Blocks the fiber.
  using AskProxies = std::function<void(const pooling::CensusQuestion&, std::set<uint64_t>* keys)>;

  // Borrows both. Without `peers`, this writer is the only one.
  ClientCensus(ClusterView* cluster, storage_client::Peers* peers);
  ~ClientCensus();
  ClientCensus(const ClientCensus&) = delete;
  ClientCensus& operator=(const ClientCensus&) = delete;

  void set_ask_proxies(AskProxies ask) { ask_proxies_ = std::move(ask); }
  // Lists the client of this writer's session until Remove().
  void Add(int32_t pid, uint64_t cancel_key, pooling::Admission admission) {
    local_[pid] = {cancel_key, admission};
  }
  void Remove(int32_t pid) { local_.erase(pid); }
  // Blocks the fiber. Writers and proxies that do not answer in time are left out.
  Result<size_t> Count(const pooling::CensusQuestion& question);

 private:
  struct Entry {
    uint64_t cancel_key = 0;
    pooling::Admission admission;
  };

  Bytes Answer(ByteView question) const;
  Result<size_t> CountSessions(const pooling::CensusQuestion& question);

  ClusterView& cluster_;
  storage_client::Peers* const peers_;
  AskProxies ask_proxies_;
  std::map<int32_t, Entry> local_;  // by pid
};

}  // namespace borealis::session
