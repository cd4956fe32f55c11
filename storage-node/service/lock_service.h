// Runs the arbiter of row and table locks while this member leads, and carries its frames.
//
// Loop thread only.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "common/env/loop.h"
#include "common/locks/arbiter.h"
#include "common/obs/metrics.h"
#include "storage-node/replica/replica.h"

namespace borealis::service {

class LockService final : private locks::LogView {
 public:
  // Sends a kLockEvents frame over a connection, which may be gone.
  using Send = std::function<void(uint64_t connection, Bytes payload)>;

  // Borrows the loop, the replica and the registry.
  LockService(env::Loop& loop, replica::Replica& replica, obs::Registry& metrics, Send send);
  ~LockService() override;

  // Takes the payload of a kLockRequests frame. Fails with kCorruption if it is malformed.
  Status OnFrame(uint64_t connection, ByteView payload);
  // Releases the locks of the transactions that the entry has committed.
  void OnEntry(const apply::CertifiedEntry& entry);

 private:
  // Starts or ends the arbiter with the leadership, and returns whether there is one.
  bool FollowLeadership();
  void Refuse(uint64_t connection, Incarnation writer, uint64_t epoch);
  void Tick();
  void Flush();

  Version version() const override { return replica_.certified_version(); }
  uint32_t level() const override { return replica_.level(); }
  std::vector<Incarnation> LiveWriters() const override;
  bool HasCommitted(const TxnId& txn) const override;
  std::optional<Change> ChangedBy(const wire::LockItem& item, Version base) override;
  std::vector<locks::Session> AdvisoryBlockers(const locks::Session& session) const override;
  std::vector<wire::LockMessage> AdvisoryLocks() const override;

  struct Route {
    uint64_t connection = 0;
    uint64_t epoch = 0;
  };

  env::Loop& loop_;
  replica::Replica& replica_;
  const Send send_;
  obs::Gauge& waiters_;
  obs::Counter& deadlocks_;
  obs::Counter& expulsions_;
  std::unique_ptr<locks::Arbiter> arbiter_;
  Term term_;  // of the arbiter
  std::map<Incarnation, Route> routes_;
  env::TimerId timer_ = env::TimerId::kNone;
};

}  // namespace borealis::service
