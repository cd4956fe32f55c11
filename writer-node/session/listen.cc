// Implements LISTEN, UNLISTEN and NOTIFY, and sends notifications to the client.
#include "common/env/loop_lock.h"
#include "writer-node/session/client_text.h"
#include "writer-node/session/notifications.h"
#include "writer-node/session/session.h"

namespace borealis::session {

Notifications& Session::notifications() {
  if (notifications_ != nullptr) return *notifications_;
  const auto wake = [this] {
    if (!notifications_->Failure().ok()) return Terminate();
    if (waiting_ && block_.state() == IdleState() && !in_extended_) connection_.InterruptRead();
  };
  StatementContext& context = *this;
  auto hooks =
      std::make_unique<Notifications>(context, &manager_->notifications(), database_oid_, wake);
  notifications_ = hooks.get();
  block_.AddHooks(typeid(Notifications), std::move(hooks));
  return *notifications_;
}

sql::SqlStatus Session::RunNotify(const parser::NotifyStmt& stmt, Outcome* outcome) {
  switch (stmt.what) {
    case parser::NotifyKind::kListen:
      outcome->tag = "LISTEN";
      notifications().Listen(stmt.channel);
      return {};
    case parser::NotifyKind::kUnlisten:
      outcome->tag = "UNLISTEN";
      Unlisten(stmt.channel);
      return {};
    case parser::NotifyKind::kNotify:
      break;
  }
  outcome->tag = "NOTIFY";
  return SendNotification(stmt.channel, stmt.payload);
}

void Session::Unlisten(const std::string& channel) {
  if (notifications_ != nullptr) notifications_->Unlisten(channel);
}

sql::SqlStatus Session::SendNotification(std::string_view channel, std::string_view payload) {
  env::HoldLoopLock();
  if (block_.txn() == nullptr) return sql::FeatureNotSupported("pg_notify outside a statement");
  return notifications().Send(channel, payload);
}

std::vector<std::string> Session::ListeningChannels() {
  env::HoldLoopLock();
  return notifications_ != nullptr ? notifications_->channels() : std::vector<std::string>();
}

double Session::NotificationQueueUsage() {
  env::HoldLoopLock();
  return manager_->notifications().usage();
}

// As in PostgreSQL, a client that is told it is idle has all notifications that were committed
// before, its own included.
void Session::DeliverNotifications(bool catch_up) {
  if (notifications_ == nullptr || block_.state() != IdleState() || in_extended_) return;
  if (catch_up) notifications_->CatchUp();
  const sql::Encoding& encoding = settings_.client_encoding();
  // Sending may wait while more arrive. Nothing waits after the queue was seen empty.
  for (auto next = notifications_->Next(); next != nullptr && !closed_;) {
    connection_.out().Notification(next->pid, ToClientLossy(encoding, next->channel),
                                   ToClientLossy(encoding, next->payload));
    next = notifications_->Next();
    if (!(next != nullptr ? connection_.FlushIfLarge() : connection_.Flush()).ok()) closed_ = true;
    if (next == nullptr) next = notifications_->Next();
  }
}

sql::SqlStatus Session::TerminationReason() const {
  env::HoldLoopLock();
  if (notifications_ != nullptr && !notifications_->Failure().ok()) {
    return notifications_->Failure();
  }
  return {"57P01", "terminating connection due to administrator command"};
}

}  // namespace borealis::session
