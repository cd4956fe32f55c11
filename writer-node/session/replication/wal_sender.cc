#include "writer-node/session/replication/wal_sender.h"

#include <algorithm>

#include "common/sql/io.h"

namespace borealis::session {
namespace {

using std::chrono::milliseconds;

constexpr env::Duration kSenderIdleWait = milliseconds(200);
constexpr env::Duration kSenderBusyListen = milliseconds(100);
// Long enough for the loop to hand over what has already arrived.
constexpr env::Duration kSenderGlance = milliseconds(1);
// Each move of the slot is a commit.
constexpr env::Duration kBetweenConfirms = milliseconds(200);
constexpr size_t kSenderFlushBytes = 64u << 10;
constexpr size_t kInFlightSamplesMax = 4096;
constexpr int kRepliesAtOnce = 1000;

}  // namespace

WalSender::WalSender(Host host, replication::SlotLease* lease,
                     replication::Subscription subscription, wire::Lsn start)
    : host_(std::move(host)),
      lease_(lease),
      sent_(std::max(start, lease->slot().confirmed)),
      reader_(host_.hub->slots().txns(), sent_, lease->version()),
      output_(
          std::move(subscription),
          [this](wire::Lsn lsn, ByteView message) { return SendData(lsn, message); },
          [this] { return Pause(); }),
      heard_at_(Now()),
      listened_at_(heard_at_) {
  lease_->progress().state = "catchup";
  lease_->progress().sent = sent_.value();
  lease_->set_wake([this] {
    news_ = true;
    if (waiting_) host_.connection->InterruptRead();
  });
}

WalSender::~WalSender() {
  lease_->set_wake(nullptr);
  lease_->progress().state.clear();
}

sql::SqlStatus WalSender::Run() {
  host_.connection->out().CopyBothResponse();
  sql::SqlStatus status = Stream();
  // However it ends, what was confirmed need not be sent again.
  sql::SqlStatus confirmed = lease_->Confirm(flushed_);
  if (!copy_done_) return status;
  if (confirmed.ok()) host_.connection->out().CopyDone();
  return confirmed;
}

sql::SqlStatus WalSender::Stream() {
  while (true) {
    SQL_RETURN_IF_ERROR(Pause());
    if (std::exchange(news_, false)) SQL_RETURN_IF_ERROR(SendAvailable());
    // The subscriber confirms this position, so its slot passes changes that it does not get.
    if (announced_ < sent_) SendKeepalive(/*reply_wanted=*/false);
    SQL_RETURN_IF_ERROR(Flush());
    if (!news_) SQL_RETURN_IF_ERROR(Listen(kSenderIdleWait, /*idle=*/true));
  }
}

sql::SqlStatus WalSender::SendAvailable() {
  do {
    const sql::SqlResult<std::optional<wire::FeedHead>> next = reader_.Next();
    SQL_RETURN_IF_ERROR(lease_->Check());
    SQL_RETURN_IF_ERROR(next.status());
    if (!next->has_value()) break;
    const wire::FeedHead& head = **next;
    SQL_ASSIGN_OR_RETURN(const bool sent, output_.Send(&reader_, head));
    sent_ = head.end;
    lease_->progress().sent = sent_.value();
    if (sent) {
      announced_ = sent_;
      host_.hub->sent_transactions().Add();
      if (in_flight_.size() < kInFlightSamplesMax) {
        in_flight_.emplace_back(sent_, static_cast<int64_t>(head.time.value()));
      }
    }
    SQL_RETURN_IF_ERROR(Pause());
  } while (!reader_.drained());
  lease_->progress().state = "streaming";
  return {};
}

void WalSender::PutClock(Bytes* out) const {
  PutU64BE(out, static_cast<uint64_t>(WallMicros() - sql::kPostgresEpochMicros));
}

sql::SqlStatus WalSender::SendData(wire::Lsn lsn, ByteView message) {
  // As in PostgreSQL, descriptions have no position: clients that resume by the position of a
  // change must not take one for it.
  const bool description = message[0] == 'R' || message[0] == 'Y';
  Bytes data = "w";
  PutU64BE(&data, description ? 0 : lsn.value());
  PutU64BE(&data, description ? 0 : lsn.value());
  PutClock(&data);
  data += message;
  host_.connection->out().CopyData(data);
  return host_.connection->out().size() >= kSenderFlushBytes ? Flush() : sql::SqlStatus();
}

void WalSender::SendKeepalive(bool reply_wanted) {
  Bytes data = "k";
  PutU64BE(&data, sent_.value());
  PutClock(&data);
  PutU8(&data, reply_wanted ? 1 : 0);
  host_.connection->out().CopyData(data);
  announced_ = sent_;
}

sql::SqlStatus WalSender::Lose(const std::string& why) {
  lost_ = true;
  return {"08006", why};
}

// A subscriber that stops reading blocks this fiber, and nothing else. The timer frees its slot.
sql::SqlStatus WalSender::Flush() {
  if (host_.connection->out().size() == 0) return {};
  env::TimerId timer = env::TimerId::kNone;
  if (host_.timeout.count() > 0) {
    timer = host_.loop->RunAfter(host_.timeout, [this, &timer] {
      timer = env::TimerId::kNone;
      host_.connection->InterruptAll();
    });
  }
  const Status flushed = host_.connection->Flush();
  if (timer != env::TimerId::kNone) host_.loop->Cancel(timer);
  return flushed.ok() ? sql::SqlStatus() : Lose(flushed.message());
}

sql::SqlStatus WalSender::Pause() {
  SQL_RETURN_IF_ERROR(host_.check());
  SQL_RETURN_IF_ERROR(lease_->Check());
  if (Now() - listened_at_ >= kSenderBusyListen) {
    SQL_RETURN_IF_ERROR(Listen(kSenderGlance, /*idle=*/false));
    SQL_RETURN_IF_ERROR(CheckTimeout());
    SQL_RETURN_IF_ERROR(Flush());
  }
  if (flushed_ <= lease_->slot().confirmed || Now() - confirmed_at_ < kBetweenConfirms) return {};
  confirmed_at_ = Now();
  return lease_->Confirm(flushed_);
}

sql::SqlStatus WalSender::CheckTimeout() {
  if (host_.timeout.count() == 0) return {};
  const env::Duration silence = Now() - heard_at_;
  if (silence >= host_.timeout) return Lose("the subscriber has not replied in time");
  if (silence >= host_.timeout / 2 && !std::exchange(pinged_, true)) SendKeepalive(true);
  return {};
}

sql::SqlStatus WalSender::Listen(env::Duration wait, bool idle) {
  pgwire::Connection& connection = *host_.connection;
  if (!idle) listened_at_ = Now();
  for (int count = 0; count < kRepliesAtOnce; ++count) {
    connection.ClearInterrupt();
    connection.set_read_deadline(Now() + wait);
    waiting_ = idle;
    const Result<pgwire::Message> message = connection.ReadMessage();
    waiting_ = false;
    connection.set_read_deadline(std::nullopt);
    if (message.code() == Code::kDeadlineExceeded || message.code() == Code::kCancelled) break;
    if (!message.ok()) return Lose(message.status().message());
    SQL_RETURN_IF_ERROR(HandleMessage(*message));
    if (!connection.has_buffered_input()) break;
  }
  return {};
}

sql::SqlStatus WalSender::HandleMessage(const pgwire::Message& message) {
  heard_at_ = Now();
  pinged_ = false;
  if (message.type == pgwire::FrontendType::kCopyDone) {
    copy_done_ = true;
    return {"57014", "the subscriber has ended the stream"};  // Run() does not report it
  }
  if (message.type != pgwire::FrontendType::kCopyData) return Lose("the subscriber has left");
  ByteReader in(message.body);
  const uint8_t kind = in.U8();
  if (kind == 'h') return {};  // the feedback of a physical standby
  const wire::Lsn written(in.U64BE()), flushed(in.U64BE()), replayed(in.U64BE());
  lease_->progress().reply_time = static_cast<int64_t>(in.U64BE());
  const bool reply_wanted = in.U8() != 0;
  if (kind != 'r' || !in.ok()) return {"08P01", "unexpected message from the subscriber"};
  NoteProgress(written, flushed, replayed);
  // A position beyond what was sent would confirm changes that the subscriber has never seen.
  flushed_ = std::max(flushed_, std::min(flushed, sent_));
  if (reply_wanted) SendKeepalive(/*reply_wanted=*/false);
  return {};
}

void WalSender::NoteProgress(wire::Lsn written, wire::Lsn flushed, wire::Lsn replayed) {
  catalog::SlotUserRow& row = lease_->progress();
  const auto note = [&](wire::Lsn now, uint64_t* known, std::optional<int64_t>* lag) {
    const auto after =
        std::ranges::upper_bound(in_flight_, now, {}, &std::pair<wire::Lsn, int64_t>::first);
    if (now.value() > *known && after != in_flight_.begin()) {
      *lag = std::max<int64_t>(0, WallMicros() - std::prev(after)->second);
    } else if (in_flight_.empty()) {
      lag->reset();
    }
    *known = now.value();
  };
  note(written, &row.written, &row.write_lag);
  note(flushed, &row.flushed, &row.flush_lag);
  note(replayed, &row.replayed, &row.replay_lag);
  while (!in_flight_.empty() && in_flight_.front().first <= flushed) in_flight_.pop_front();
}

}  // namespace borealis::session
