// Delivers the notifications of the applied stream to a writer's listening sessions.
// docs/design/notifications.md.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "writer-node/storage_client/storage.h"

namespace borealis::session {

struct Notification {
  int32_t pid = 0;
  uint32_t database = 0;
  std::string channel;
  std::string payload;

  // Returns what it counts against the limits of a transaction and of the queues.
  size_t weight() const { return 128 + channel.size() + payload.size(); }
};

// A transaction's notifications are the values of rows that it writes, numbered from 0.
Bytes NotificationKey(uint32_t number);
void AppendNotification(Bytes* value, const Notification& notification);

// What waits for one session.
struct NotificationQueue {
  enum class Loss : uint8_t { kNone, kOverflow, kGap };

  std::deque<std::shared_ptr<const Notification>> waiting;
  Loss loss = Loss::kNone;     // notifications were lost, so the session must end
  std::function<void()> wake;  // called when one of the above changes; must not block
};

// Owned by the session manager. Loop thread only.
class NotificationHub final : public storage_client::StreamObserver {
 public:
  // Of all queues together. A notification that several of them hold counts once.
  static constexpr size_t kQueuedBytesMax = 128u << 20;

  // Borrows the storage, and observes its stream.
  explicit NotificationHub(storage_client::Storage* storage);
  ~NotificationHub() override;
  NotificationHub(const NotificationHub&) = delete;
  NotificationHub& operator=(const NotificationHub&) = delete;

  // Both are idempotent. A queue must be empty and without subscriptions before the hub goes.
  void Subscribe(uint32_t database, const std::string& channel, NotificationQueue* queue);
  void Unsubscribe(uint32_t database, const std::string& channel, NotificationQueue* queue);
  // Returns the share of kQueuedBytesMax that is in use.
  double usage() const { return static_cast<double>(queued_bytes_) / kQueuedBytesMax; }

  void OnApplied(const wire::StreamRequest& request) override;
  void OnAdvanced(Version) override {}
  void OnGap(Version new_base) override;

 private:
  void Deliver(Notification notification);
  // Returns false if no queue holds anything.
  bool DropLongestQueue();

  storage_client::Storage* const storage_;
  const Bytes prefix_;
  std::map<std::pair<uint32_t, std::string>, std::set<NotificationQueue*>> listeners_;
  size_t queued_bytes_ = 0;
};

}  // namespace borealis::session
