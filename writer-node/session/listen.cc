// Implements LISTEN, UNLISTEN and NOTIFY, and sends notifications to the client.
#include "common/env/loop_lock.h"
#include "writer-node/session/client_text.h"
#include "writer-node/session/notifications.h"
#include "writer-node/session/session.h"
#include "writer-node/session/utility.h"

namespace borealis::session {
namespace {

// Returns null if the session has never listened or notified.
Notifications* FindNotifications(const TransactionBlock& block) {
  return static_cast<Notifications*>(block.FindHooks(typeid(Notifications)));
}

}  // namespace

Notifications& Session::notifications() {
  if (notifications_ != nullptr) return *notifications_;
  const auto wake = [this] {
    env::PauseOtherLoops();
    if (!notifications_->Failure().ok()) return Terminate();
    if (waiting_ && block_.state() == IdleState() && !in_extended_) connection_.InterruptRead();
  };
  StatementContext& context = *this;
  auto hooks = std::make_unique<Notifications>(context, &manager_->notifications(),
                                               client_.database_oid, wake);
  notifications_ = hooks.get();
  block_.AddHooks(typeid(Notifications), std::move(hooks));
  return *notifications_;
}

sql::SqlStatus RunNotify(const UtilityCall& call, const parser::NotifyStmt& stmt) {
  switch (stmt.what) {
    case parser::NotifyKind::kListen:
      call.outcome.tag = "LISTEN";
      call.session.runner.notifications().Listen(stmt.channel);
      return {};
    case parser::NotifyKind::kUnlisten:
      call.outcome.tag = "UNLISTEN";
      Unlisten(call.session, stmt.channel);
      return {};
    case parser::NotifyKind::kNotify:
      break;
  }
  call.outcome.tag = "NOTIFY";
  return call.session.runner.functions().SendNotification(stmt.channel, stmt.payload);
}

void Unlisten(const SessionParts& session, const std::string& channel) {
  if (Notifications* notifications = FindNotifications(session.block)) {
    notifications->Unlisten(channel);
  }
}

sql::SqlStatus SessionFunctions::SendNotification(std::string_view channel,
                                                  std::string_view payload) {
  env::HoldLoopLock();
  if (block_.txn() == nullptr) return sql::FeatureNotSupported("pg_notify outside a statement");
  return session_.runner.notifications().Send(channel, payload);
}

std::vector<std::string> SessionFunctions::ListeningChannels() {
  env::HoldLoopLock();
  const Notifications* notifications = FindNotifications(block_);
  return notifications != nullptr ? notifications->channels() : std::vector<std::string>();
}

double SessionFunctions::NotificationQueueUsage() {
  env::HoldLoopLock();
  return manager_->notifications().usage();
}

// As in PostgreSQL, a client that is told it is idle has all notifications that were committed
// before, its own included.
void Session::DeliverNotifications(bool catch_up) {
  if (notifications_ == nullptr || block_.state() != IdleState() || in_extended_) return;
  env::HoldLoopLock();  // until the next read waits, so that no notification is missed
  if (catch_up) notifications_->CatchUp();
  const sql::Encoding& encoding = settings_.client_encoding();
  // Sending may wait while more arrive. Nothing waits after the queue was seen empty.
  for (auto next = notifications_->Next(); next != nullptr && !output_.closed();) {
    connection_.out().Notification(next->pid, ToClientLossy(encoding, next->channel),
                                   ToClientLossy(encoding, next->payload));
    next = notifications_->Next();
    if (!(next != nullptr ? connection_.FlushIfLarge() : connection_.Flush()).ok()) output_.Close();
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
