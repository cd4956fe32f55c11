// A writer's part of logical replication: it follows the applied stream for the holders of slots,
// enforces the slots' limit, trims the feed, and reports metrics. Loop thread only.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "common/obs/log.h"
#include "common/obs/metrics.h"
#include "writer-node/replication/slots.h"
#include "writer-node/storage_client/storage.h"

namespace borealis::replication {

class Hub final : public storage_client::StreamObserver {
 public:
  // Borrows the catalog, `random` and the registry.
  Hub(catalog::Catalog* catalog, env::Random* random, obs::Registry* metrics, obs::Logger logger,
      const SlotOptions& options, Slots::AskUsers ask);
  ~Hub() override;
  Hub(const Hub&) = delete;
  Hub& operator=(const Hub&) = delete;

  // Does the background work until the fiber is cancelled. All writers do the same.
  void Run();

  Slots& slots() { return slots_; }
  obs::Counter& sent_transactions() { return sent_transactions_; }

  struct Retention {
    std::string name = {};  // empty if there is no slot
    double ratio = 0;       // of its limit; at least 1 if it is lost
  };
  // Returns the slot that was nearest to its limit at the last look.
  Retention fullest_slot() const;

  void OnApplied(const wire::StreamRequest& request) override;
  void OnAdvanced(Version) override {}
  void OnGap(Version) override;

 private:
  // Read by the thread that serves /metrics.
  struct Readings {
    std::atomic<double> ratio{0}, bytes{0}, lag_seconds{0}, active{0};
  };
  struct Watched {
    std::shared_ptr<Readings> readings;
    std::vector<uint64_t> callbacks;
    std::optional<env::MonotonicTime> idle_since;  // none while it is in use
  };

  sql::SqlStatus Inspect();
  // `users` is null if they were not asked for this time.
  sql::SqlStatus InspectSlot(txn::Txn* txn, const Slot& slot, Lsn end,
                             const std::vector<catalog::SlotUserRow>* users);
  Watched& Watch(const std::string& name);
  void Forget(const std::vector<Slot>& remaining);

  Slots slots_;
  env::Random* const random_;
  obs::Registry* const metrics_;
  obs::Logger logger_;
  obs::Counter& sent_transactions_;
  const Bytes slots_prefix_ = SlotKey("");
  std::map<std::string, Watched> watched_;
  bool news_ = true;  // the feed or a slot may have changed since the last look
  uint64_t looks_ = 0;
};

}  // namespace borealis::replication
