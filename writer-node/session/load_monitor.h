// Samples what this writer's transactions wait for, for borealis.throughput and borealis.hot_keys.
#pragma once

#include <string>
#include <tuple>
#include <vector>

#include "common/locks/client.h"
#include "common/sql/lock_view.h"
#include "writer-node/txn/txn.h"

namespace borealis::session {

class SessionManager;

// A row that was waited for, or a span or table that is delegated.
struct HotKeyRecord {
  std::string writer;
  std::string kind;
  std::string key;
  std::string end = {};
  uint64_t locks = 0;
  uint64_t loans = 0;
  int64_t waited_us = 0;
  static auto Fields(auto& r) {
    return std::tie(r.writer, r.kind, r.key, r.end, r.locks, r.loans, r.waited_us);
  }
};

// Owned by the session manager. Loop thread only. Its figures cover the last 5 to 10 seconds.
class LoadMonitor {
 public:
  explicit LoadMonitor(SessionManager* sessions);
  ~LoadMonitor();
  LoadMonitor(const LoadMonitor&) = delete;
  LoadMonitor& operator=(const LoadMonitor&) = delete;

  // Both ask all writers, and block.
  Result<std::vector<sql::ThroughputRow>> Throughput() const;
  Result<std::vector<HotKeyRecord>> HotKeys() const;

 private:
  struct Mark {
    env::MonotonicTime at;
    env::Duration cpu{};
    txn::CommitCounts counts;
    uint64_t lock_requests = 0;
    storage_client::WaitTimes waits;
    locks::Spans<locks::SpanUse> delegations;
  };

  Mark Now() const;
  void Tick();
  sql::ThroughputRow OwnThroughput() const;
  std::vector<HotKeyRecord> OwnHotKeys() const;

  SessionManager* const sessions_;
  Mark older_;
  Mark newer_;
  txn::HotRows earlier_rows_;  // between the two marks
  env::TimerId timer_ = env::TimerId::kNone;
};

}  // namespace borealis::session
