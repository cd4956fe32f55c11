#include "writer-node/session/notifications.h"

#include <algorithm>
#include <tuple>

namespace borealis::session {
namespace {

constexpr size_t kChannelBytesMax = 63;
constexpr size_t kPayloadBytesMax = 7999;
// They travel in the one request that commits the transaction.
constexpr size_t kTransactionWeightMax = 32u << 20;
constexpr std::chrono::milliseconds kListenerCatchUp{1000};

}  // namespace

Notifications::Notifications(StatementContext& context, NotificationHub* hub, uint32_t database,
                             std::function<void()> wake)
    : context_(context), hub_(hub), database_(database) {
  queue_.wake = std::move(wake);
}

void Notifications::AddChange(Change change) {
  changes_.push_back(std::move(change));
  context_.txn()->OnUndo([this] { changes_.pop_back(); });
}

void Notifications::Listen(const std::string& channel) {
  AddChange({true, channel});
}

void Notifications::Unlisten(const std::string& channel) {
  AddChange({false, channel});
}

sql::SqlStatus Notifications::Send(std::string_view channel, std::string_view payload) {
  if (channel.empty()) return {"22023", "channel name cannot be empty"};
  if (channel.size() > kChannelBytesMax) return {"22023", "channel name too long"};
  if (payload.size() > kPayloadBytesMax) return {"22023", "payload string too long"};
  const auto [message, added] = distinct_.emplace(channel, payload);
  if (!added) return {};
  const size_t weight = Notification().weight() + channel.size() + payload.size();
  if (weight_ + weight > kTransactionWeightMax) {
    distinct_.erase(message);
    return sql::SqlStatus("54000", "too many notifications in the NOTIFY queue")
        .WithDetail("The notifications of one transaction may take 32 MiB.");
  }
  weight_ += weight;
  messages_.push_back(message);
  context_.txn()->OnUndo([this, weight] {
    distinct_.erase(messages_.back());
    messages_.pop_back();
    weight_ -= weight;
    written_ = std::min(written_, messages_.size());
  });
  // A deferred trigger may run after BeforeCommit().
  return committing_ ? Publish() : sql::SqlStatus();
}

Status Notifications::AwaitStream(std::chrono::milliseconds timeout) {
  storage_client::Storage* storage = context_.services().txns->storage();
  ASSIGN_OR_RETURN(const Version version, storage->ReadIndex(timeout));
  return storage->WaitForLocal(version, timeout);
}

void Notifications::CatchUp() {
  // After a failure the notifications merely come later.
  if (!channels_.empty()) std::ignore = AwaitStream(kListenerCatchUp);
}

// The write is unchecked, so that transactions that notify never conflict, and all of them use the
// same keys, so that the store keeps only the last.
Status Notifications::WriteUnwritten(txn::Txn* txn) {
  const Bytes key = NotificationKey(static_cast<uint32_t>(written_));
  const int32_t pid = context_.functions().BackendPid();
  Bytes value;
  for (; written_ < messages_.size(); ++written_) {
    const auto& [channel, payload] = *messages_[written_];
    AppendNotification(&value, {pid, database_, channel, payload});
  }
  return txn->Put(key, value, wire::AccessKind::kWriteUnchecked);
}

sql::SqlStatus Notifications::Publish() {
  if (written_ == messages_.size()) return {};
  txn::Txn* txn = context_.txn();
  // A transaction that has only read may notify, and its commit cannot fail. It stays that way.
  std::unique_ptr<txn::Txn> separate;
  if (txn->options().read_only || !txn->needs_certification()) {
    txn::TxnOptions options;
    options.quorum_wait = txn->options().quorum_wait;
    options.gate = txn->options().gate;
    separate = context_.services().txns->Begin(options);
    separate->BeginStatement({.start_local = true});
    txn = separate.get();
  }
  Status status = WriteUnwritten(txn);
  if (status.ok() && separate != nullptr) status = separate->Commit().status();
  return status.ok() ? sql::SqlStatus() : executor::FromTxn(status, *txn, nullptr);
}

// A new subscription starts after everything that was committed before, and before this commit.
sql::SqlStatus Notifications::BeforeCommit() {
  const auto is_new = [this](const Change& c) {
    return c.listen && !subscribed_.contains(c.channel);
  };
  if (std::ranges::any_of(changes_, is_new)) {
    SQL_RETURN_IF_BASE_ERROR(AwaitStream(context_.txn()->options().quorum_wait));
  }
  for (const Change& change : changes_) {
    if (!is_new(change)) continue;
    subscribed_.insert(change.channel);
    hub_->Subscribe(database_, change.channel, &queue_);
  }
  committing_ = true;
  return Publish();
}

void Notifications::AfterTransaction(bool committed) {
  for (size_t i = 0; committed && i < changes_.size(); ++i) {
    const auto& [listen, channel] = changes_[i];
    if (!listen && channel.empty()) channels_.clear();
    const auto found = std::ranges::find(channels_, channel);
    if (listen && found == channels_.end()) {
      channels_.push_back(channel);
    } else if (!listen && found != channels_.end()) {
      channels_.erase(found);
    }
  }
  if (!changes_.empty()) KeepSubscriptions({channels_.begin(), channels_.end()});
  changes_.clear();
  messages_ = {};
  distinct_.clear();
  weight_ = written_ = 0;
  committing_ = false;
}

void Notifications::KeepSubscriptions(std::set<std::string> wanted) {
  for (const std::string& channel : subscribed_) {
    if (!wanted.contains(channel)) hub_->Unsubscribe(database_, channel, &queue_);
  }
  // A deferred trigger may have run LISTEN after BeforeCommit().
  for (const std::string& channel : wanted) hub_->Subscribe(database_, channel, &queue_);
  subscribed_ = std::move(wanted);
  std::erase_if(queue_.waiting,
                [this](const auto& n) { return !subscribed_.contains(n->channel); });
}

void Notifications::OnSessionEnd() {
  KeepSubscriptions({});
}

std::shared_ptr<const Notification> Notifications::Next() {
  if (queue_.waiting.empty()) return nullptr;
  std::shared_ptr<const Notification> next = std::move(queue_.waiting.front());
  queue_.waiting.pop_front();
  return next;
}

sql::SqlStatus Notifications::Failure() const {
  switch (queue_.loss) {
    case NotificationQueue::Loss::kNone:
      return {};
    case NotificationQueue::Loss::kOverflow:
      return {"54000", "terminating connection because too many notifications wait for it"};
    case NotificationQueue::Loss::kGap:
      break;
  }
  return {"57P01", "terminating connection because its writer has missed notifications"};
}

}  // namespace borealis::session
