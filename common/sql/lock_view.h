// Shows the locks of the whole cluster to SQL. A SessionContext that can do so is also a LockView.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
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

class LockView {
 public:
  virtual ~LockView() = default;
  // Asks the leader, and all writers through it. Fails with 57P03 without one.
  virtual SqlResult<std::vector<LockRow>> Locks() = 0;
};

inline SqlResult<std::vector<LockRow>> LocksOf(SessionContext* session) {
  auto* view = dynamic_cast<LockView*>(session);
  if (view == nullptr) return FeatureNotSupported("listing locks here");
  return view->Locks();
}

}  // namespace borealis::sql
