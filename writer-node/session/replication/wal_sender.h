// Streams the changes of a slot to a subscriber, in the copy-both mode of START_REPLICATION, and
// moves the slot as the subscriber confirms them. Runs in the session's fiber.
#pragma once

#include <deque>
#include <functional>
#include <utility>

#include "common/env/loop.h"
#include "writer-node/pgwire/connection.h"
#include "writer-node/replication/hub.h"
#include "writer-node/replication/pgoutput.h"

namespace borealis::session {

class WalSender {
 public:
  // What it borrows of the session.
  struct Host {
    pgwire::Connection* connection = nullptr;
    env::Loop* loop = nullptr;
    replication::Hub* hub = nullptr;
    // Lets other sessions run, and fails if the command has to end.
    std::function<sql::SqlStatus()> check;
    env::Duration timeout{};  // wal_sender_timeout; 0: none
  };

  // Sends the transactions that end after both `start` and the slot's position.
  WalSender(Host host, replication::SlotLease* lease, replication::Subscription subscription,
            wire::Lsn start);
  ~WalSender();
  WalSender(const WalSender&) = delete;
  WalSender& operator=(const WalSender&) = delete;

  // Returns OK once the subscriber has ended the copy, and this side has answered.
  sql::SqlStatus Run();
  // Returns whether nothing more can be sent or read.
  bool connection_lost() const { return lost_; }

 private:
  sql::SqlStatus Stream();
  // Sends transactions until the reader has reached the end of the feed once.
  sql::SqlStatus SendAvailable();
  sql::SqlStatus SendData(wire::Lsn lsn, ByteView message);
  void SendKeepalive(bool reply_wanted);
  sql::SqlStatus Flush();
  // Looks at the subscriber's messages from time to time while there is much to send.
  sql::SqlStatus Pause();
  // Handles what the subscriber has sent, waiting that long for the first message. With `idle`,
  // news of the feed ends the wait.
  sql::SqlStatus Listen(env::Duration wait, bool idle);
  sql::SqlStatus HandleMessage(const pgwire::Message& message);
  void NoteProgress(wire::Lsn written, wire::Lsn flushed, wire::Lsn replayed);
  sql::SqlStatus CheckTimeout();
  sql::SqlStatus Lose(const std::string& why);
  env::MonotonicTime Now() const { return host_.loop->clock().Monotonic(); }
  int64_t WallMicros() const { return host_.loop->clock().Wall().time_since_epoch().count(); }
  void PutClock(Bytes* out) const;

  const Host host_;
  replication::SlotLease* const lease_;
  wire::Lsn sent_;       // all transactions up to here were sent, or have nothing to send
  wire::Lsn announced_;  // what the subscriber has been told of that
  wire::Lsn flushed_;    // what it has confirmed
  replication::FeedReader reader_;
  replication::PgOutput output_;
  // The ends and commit times of some transactions that are not confirmed yet.
  std::deque<std::pair<wire::Lsn, int64_t>> in_flight_;
  env::MonotonicTime heard_at_;
  env::MonotonicTime listened_at_;
  env::MonotonicTime confirmed_at_{};
  bool pinged_ = false;
  bool news_ = true;
  bool waiting_ = false;  // for news
  bool copy_done_ = false;
  bool lost_ = false;
};

}  // namespace borealis::session
