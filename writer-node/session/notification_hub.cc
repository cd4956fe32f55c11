#include "writer-node/session/notification_hub.h"

#include "writer-node/catalog/encoding.h"

namespace borealis::session {
namespace {

constexpr uint8_t kNotificationFormat = 1;

void LoseNotifications(NotificationQueue* queue, NotificationQueue::Loss loss) {
  if (queue->loss != NotificationQueue::Loss::kNone) return;
  queue->loss = loss;
  queue->waiting.clear();
  queue->wake();
}

}  // namespace

Bytes NotificationKey(uint32_t number) {
  Bytes key = catalog::SystemPrefix(catalog::kNotificationsTable);
  PutU32BE(&key, number);
  return key;
}

void AppendNotification(Bytes* value, const Notification& notification) {
  if (value->empty()) PutU8(value, kNotificationFormat);
  PutU32(value, static_cast<uint32_t>(notification.pid));
  PutU32(value, notification.database);
  PutString(value, notification.channel);
  PutString(value, notification.payload);
}

NotificationHub::NotificationHub(storage_client::Storage* storage)
    : storage_(storage), prefix_(catalog::SystemPrefix(catalog::kNotificationsTable)) {
  storage_->AddObserver(this);
}

NotificationHub::~NotificationHub() {
  storage_->RemoveObserver(this);
}

void NotificationHub::Subscribe(uint32_t database, const std::string& channel,
                                NotificationQueue* queue) {
  listeners_[{database, channel}].insert(queue);
}

void NotificationHub::Unsubscribe(uint32_t database, const std::string& channel,
                                  NotificationQueue* queue) {
  const auto found = listeners_.find({database, channel});
  if (found == listeners_.end()) return;
  found->second.erase(queue);
  if (found->second.empty()) listeners_.erase(found);
}

void NotificationHub::OnApplied(const wire::StreamRequest& request) {
  if (listeners_.empty()) return;
  for (const wire::StreamAccess& access : request.accesses) {
    if (!access.key.starts_with(prefix_)) continue;
    ByteReader in(access.value);
    if (in.U8() != kNotificationFormat) continue;
    while (in.left() > 0) {
      Notification notification{static_cast<int32_t>(in.U32()), in.U32(), Bytes(in.String()),
                                Bytes(in.String())};
      if (in.ok()) Deliver(std::move(notification));
    }
  }
}

void NotificationHub::Deliver(Notification notification) {
  const auto found = listeners_.find({notification.database, notification.channel});
  if (found == listeners_.end()) return;
  while (queued_bytes_ + notification.weight() > kQueuedBytesMax) {
    if (!DropLongestQueue()) break;
  }
  queued_bytes_ += notification.weight();
  const std::shared_ptr<const Notification> shared(new Notification(std::move(notification)),
                                                   [this](const Notification* done) {
                                                     queued_bytes_ -= done->weight();
                                                     delete done;
                                                   });
  for (NotificationQueue* queue : found->second) {
    if (queue->loss != NotificationQueue::Loss::kNone) continue;
    queue->waiting.push_back(shared);
    if (queue->waiting.size() == 1) queue->wake();
  }
}

// The commits have happened and cannot be refused, so the listener that is furthest behind pays.
bool NotificationHub::DropLongestQueue() {
  NotificationQueue* longest = nullptr;
  for (const auto& [channel, queues] : listeners_) {
    for (NotificationQueue* queue : queues) {
      if (longest == nullptr || queue->waiting.size() > longest->waiting.size()) longest = queue;
    }
  }
  if (longest == nullptr || longest->waiting.empty()) return false;
  LoseNotifications(longest, NotificationQueue::Loss::kOverflow);
  return true;
}

void NotificationHub::OnGap(Version) {
  for (const auto& [channel, queues] : listeners_) {
    for (NotificationQueue* queue : queues) LoseNotifications(queue, NotificationQueue::Loss::kGap);
  }
}

}  // namespace borealis::session
