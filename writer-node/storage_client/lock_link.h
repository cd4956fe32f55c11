// Keeps the writer's lock client connected to the leader, and gives it its time.
//
// Loop thread only. A state machine without fibers.
#pragma once

#include <memory>

#include "common/env/loop.h"
#include "common/locks/client.h"
#include "common/obs/metrics.h"
#include "writer-node/storage_client/members.h"

namespace borealis::storage_client {

class LockLink {
 public:
  // Borrows the loop, the members and the registry.
  LockLink(env::Loop& loop, Members* members, obs::Registry* metrics, Incarnation incarnation);
  ~LockLink();

  locks::Client* client() { return &client_; }

  // From Members' events.
  void OnDown(MemberId id);
  void OnFrame(MemberId from, ByteView payload);

 private:
  void Tick();
  void Connect();
  void ScheduleFlush();

  env::Loop& loop_;
  Members* const members_;
  obs::Counter& requests_;
  obs::Counter& loans_;
  obs::Gauge& spans_;
  uint64_t requests_counted_ = 0;
  uint64_t loans_counted_ = 0;
  locks::Client client_;
  MemberId member_;  // that the client's epoch is with
  env::TimerId timer_ = env::TimerId::kNone;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace borealis::storage_client
