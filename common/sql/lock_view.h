// Shows the locks of the whole cluster to SQL. A SessionContext that can do so is also a LockView.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "common/sql/error.h"
#include "common/sql/session_context.h"

namespace borealis::sql {

// A table lock or advisory lock that is held, or any lock that is waited for.
struct LockRow {
  std::string type;  // relation, tuple or advisory
  uint32_t database = 0;
  uint32_t relation = 0;
  std::optional<AdvisoryLock> advisory;
  std::optional<int32_t> pid;  // none for a writer's own work
  std::string transaction;
  std::string mode;
  bool granted = true;
  std::optional<int64_t> wait_started;
  std::vector<int32_t> blockers;
};

// A recent conflict or long wait.
struct ConflictRow {
  struct Party {
    std::optional<int32_t> pid;
    std::string writer;  // empty if it is not known, like the other texts
    std::string query;
  };
  int64_t time = 0;
  std::string kind;
  std::string database;
  std::string schema;
  std::string table;
  std::string key;
  int64_t waited_ms = 0;
  Party own;
  Party other;
};

// The recent load of one writer. Rates are per second.
struct ThroughputRow {
  std::string writer;
  std::string limited_by = {};
  double commit_rate = 0;
  double shared_commit_rate = 0;
  double lock_request_rate = 0;
  double cpu = 0;  // as a share of what it can use
  // The mean number of sessions that wait for each of these.
  double lock_holders = 0;
  double lock_requests = 0;
  double commits = 0;
  double rounds = 0;
  double member_reads = 0;
  static auto Fields(auto& r) {
    return std::tie(r.writer, r.limited_by, r.commit_rate, r.shared_commit_rate,
                    r.lock_request_rate, r.cpu, r.lock_holders, r.lock_requests, r.commits,
                    r.rounds, r.member_reads);
  }
};

struct HotKeyRow {
  std::string writer;
  std::string kind;
  std::string database;
  std::string schema;
  std::string table;
  std::string key;
  std::string end_key;
  int64_t locks = 0;
  int64_t loans = 0;
  int64_t waited_ms = 0;
  std::string index = {};
};

class LockView {
 public:
  virtual ~LockView() = default;
  // Asks the leader, and all writers through it. Fails with 57P03 without one.
  virtual SqlResult<std::vector<LockRow>> Locks() = 0;
  // Returns those that the current role may see, oldest first.
  virtual SqlResult<std::vector<ConflictRow>> Conflicts() = 0;
  virtual SqlResult<std::vector<ThroughputRow>> Throughput() = 0;
  // Returns those that the current role may see.
  virtual SqlResult<std::vector<HotKeyRow>> HotKeys() = 0;
};

inline SqlResult<std::vector<LockRow>> LocksOf(SessionContext* session) {
  auto* view = dynamic_cast<LockView*>(session);
  if (view == nullptr) return FeatureNotSupported("listing locks here");
  return view->Locks();
}

}  // namespace borealis::sql
