// One session's side of LISTEN and NOTIFY. docs/design/notifications.md.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "writer-node/session/notification_hub.h"
#include "writer-node/session/statement_context.h"

namespace borealis::session {

// All changes wait for the commit, and are undone with their statement or savepoint.
class Notifications final : public TransactionHooks {
 public:
  // Borrows the context and the hub. `wake` is called when Next() or Failure() has news.
  Notifications(StatementContext& context, NotificationHub* hub, uint32_t database,
                std::function<void()> wake);

  void Listen(const std::string& channel);
  // An empty name stands for all channels.
  void Unlisten(const std::string& channel);
  // Fails with 22023 for a bad name or payload, and with 54000 if the transaction has too many.
  sql::SqlStatus Send(std::string_view channel, std::string_view payload);

  const std::vector<std::string>& channels() const { return channels_; }
  // Returns whether there are channels, counting those that a running commit adds.
  bool listens() const { return !subscribed_.empty(); }
  // Waits briefly until everything that was committed before has reached the queue.
  void CatchUp();
  // Returns the next notification for the client, or null. Call it between transactions.
  std::shared_ptr<const Notification> Next();
  // Returns why the session must end, if it has lost notifications.
  sql::SqlStatus Failure() const;

  sql::SqlStatus BeforeCommit() override;
  void AfterTransaction(bool committed) override;
  void OnSessionEnd() override;

 private:
  struct Change {
    bool listen = true;
    std::string channel;
  };
  using Message = std::pair<std::string, std::string>;  // channel and payload

  void AddChange(Change change);
  Status AwaitStream(std::chrono::milliseconds timeout);
  Status WriteUnwritten(txn::Txn* txn);
  sql::SqlStatus Publish();
  void KeepSubscriptions(std::set<std::string> wanted);

  StatementContext& context_;
  NotificationHub* const hub_;
  const uint32_t database_;
  NotificationQueue queue_;
  std::vector<std::string> channels_;  // as committed, in the order of LISTEN
  std::set<std::string> subscribed_;   // those, and during a commit the ones that it adds

  // Of the open transaction.
  std::vector<Change> changes_;
  std::set<Message> distinct_;
  std::vector<std::set<Message>::const_iterator> messages_;  // in the order of NOTIFY
  size_t weight_ = 0;
  size_t written_ = 0;  // of messages_
  bool committing_ = false;
};

}  // namespace borealis::session
