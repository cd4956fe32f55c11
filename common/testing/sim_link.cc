#include "common/testing/sim_link.h"

#include <algorithm>

#include "common/base/check.h"
#include "common/base/checksum.h"

namespace borealis::testing {
namespace {

constexpr size_t kWindowBytes = 256 << 10;
constexpr size_t kPieceBytes = 64 << 10;

class SimStream : public env::Stream {
 public:
  SimStream(std::shared_ptr<SimLink> link, int end) : link_(std::move(link)), end_(end) {}
  ~SimStream() override { link_->Close(end_, /*silent=*/true); }

  env::Loop& loop() override { return *me().loop; }
  void Read(char* out, size_t n, env::UniqueFunction<void(Result<size_t>)> done) override {
    link_->Read(end_, out, n, std::move(done));
  }
  void CancelRead() override { link_->CancelRead(end_); }
  void Write(Bytes data) override { link_->Write(end_, std::move(data)); }
  void WriteMany(std::vector<Bytes> parts) override {
    for (Bytes& part : parts) link_->Write(end_, std::move(part));
  }
  size_t pending_write_bytes() const override { return me().pending; }
  void WhenPendingAtMost(size_t limit, env::UniqueFunction<void(Status)> done) override {
    link_->WhenPendingAtMost(end_, limit, std::move(done));
  }
  void SetOnClose(env::UniqueFunction<void(Status)> f) override { me().on_close = std::move(f); }
  void Close() override { link_->Close(end_, /*silent=*/false); }
  void CloseAfterFlush(env::Duration timeout) override { link_->CloseAfterFlush(end_); }
  bool closed() const override { return me().state != SimLink::State::kOpen; }
  const std::string& peer_address() const override { return link_->end(1 - end_).address; }
  const std::string& local_address() const override { return me().address; }

 private:
  SimLink::End& me() const { return link_->end(end_); }
  const std::shared_ptr<SimLink> link_;
  const int end_;
};

void DropQueue(SimLink::End* end) {
  end->queue.clear();
  end->pending = 0;
  end->head_sent = 0;
}

}  // namespace

env::Duration SimLink::Latency() {
  return fabric_.Latency(ends_[0].host, ends_[1].host);
}

void SimLink::Kill(int i) {
  End& me = end(i);
  if (me.dead) return;
  me.dead = true;
  if (me.state == State::kClosed) return;
  me.state = State::kClosed;
  me.on_close = nullptr;
  me.read_done = nullptr;
  me.pending_done = nullptr;
  DropQueue(&me);
  if (fabric_.IsCut(me.host, end(1 - i).host)) return;
  After(1 - i, Latency(), [i](SimLink& link) {
    link.Break(1 - i, Unavailable(link.end(i).address + ": Connection reset by peer"));
  });
}

void SimLink::Read(int i, char* out, size_t n, env::UniqueFunction<void(Result<size_t>)> done) {
  End& me = end(i);
  BOREALIS_CHECK(!me.read_done && n > 0);
  if (me.state != State::kOpen) {
    me.loop->Post([f = std::move(done)]() mutable { f(Cancelled("stream closed")); });
    return;
  }
  me.read_out = out;
  me.read_max = n;
  me.read_done = std::move(done);
  TryRead(i);
}

// The bytes are copied at once and told by a post, so that CancelRead never races with the buffer.
void SimLink::TryRead(int i) {
  End& me = end(i);
  if (!me.read_done || (me.inbox.empty() && !me.eof)) return;
  size_t n = std::min(me.read_max, me.inbox.size() - me.inbox_read);
  // Any split is TCP's right; half of the time everything comes.
  if (n > 1 && fabric_.random_.Uniform(2) == 0) n = 1 + fabric_.random_.Uniform(n);
  me.inbox.copy(me.read_out, n, me.inbox_read);
  me.inbox_read += n;
  if (me.inbox_read == me.inbox.size()) {
    me.inbox.clear();
    me.inbox_read = 0;
  }
  me.unread -= n;
  me.loop->Post([f = std::move(me.read_done), n]() mutable { f(n); });
  Push(1 - i);
}

void SimLink::CancelRead(int i) {
  End& me = end(i);
  if (!me.read_done) return;
  me.loop->Post([f = std::move(me.read_done)]() mutable { f(Cancelled("read cancelled")); });
}

void SimLink::Write(int i, Bytes data) {
  End& me = end(i);
  if (me.state != State::kOpen || data.empty()) return;
  me.pending += data.size();
  me.queue.push_back(std::move(data));
  Push(i);
}

void SimLink::Push(int i) {
  End& me = end(i);
  End& peer = end(1 - i);
  if (me.state == State::kClosed || me.eof_sent || fabric_.IsCut(me.host, peer.host)) return;
  if (peer.state == State::kClosed) {  // nobody is there any more: a reset comes back
    if (me.queue.empty()) return;
    DropQueue(&me);
    After(i, Latency() + Latency(), [i](SimLink& link) {
      link.Break(i,
                 Unavailable("write to " + link.end(1 - i).address + ": Connection reset by peer"));
    });
    return;
  }
  while (!me.queue.empty() && peer.unread < kWindowBytes) {
    Bytes& front = me.queue.front();
    const size_t room = std::min(kPieceBytes, kWindowBytes - peer.unread);
    const bool whole = me.head_sent == 0 && front.size() <= room;
    Bytes piece = whole ? std::move(front) : front.substr(me.head_sent, room);
    me.head_sent += piece.size();
    if (whole || me.head_sent == front.size()) {
      me.queue.pop_front();
      me.head_sent = 0;
    }
    me.pending -= piece.size();
    peer.unread += piece.size();
    PutOnWire(1 - i, std::move(piece));
  }
  if (me.queue.empty() && me.eof_queued) {
    me.eof_sent = true;
    PutOnWire(1 - i, Bytes());
  }
  CheckPending(i);
}

void SimLink::PutOnWire(int to, Bytes piece) {
  End& peer = end(to);
  const env::MonotonicTime now = fabric_.world_.clock().Monotonic();
  peer.wire.push_back(std::move(piece));
  peer.last_arrival = std::max(peer.last_arrival, now + Latency());
  After(to, peer.last_arrival - now, [to](SimLink& link) { link.Land(to); });
}

// One more piece comes through: the first of those on their way.
void SimLink::Land(int i) {
  End& me = end(i);
  if (me.wire.empty()) return;  // given up
  if (fabric_.IsCut(end(1 - i).host, me.host)) {
    ++me.stuck;
    return;
  }
  Bytes piece = std::move(me.wire.front());
  me.wire.pop_front();
  if (!piece.empty()) return Arrive(i, std::move(piece));
  me.eof = true;
  TryRead(i);
}

void SimLink::Release(int i) {
  End& me = end(i);
  if (me.stuck == 0 || fabric_.IsCut(end(1 - i).host, me.host)) return;
  const size_t stuck = std::exchange(me.stuck, 0);
  const env::MonotonicTime now = fabric_.world_.clock().Monotonic();
  me.last_arrival = std::max(me.last_arrival, now + Latency());
  if (end(1 - i).dead) {  // nobody sends it again
    me.wire.clear();
    return After(i, me.last_arrival - now, [i](SimLink& link) {
      link.Break(i, Unavailable(link.end(1 - i).address + ": Connection reset by peer"));
    });
  }
  for (size_t n = stuck; n > 0; --n) {
    After(i, me.last_arrival - now, [i](SimLink& link) { link.Land(i); });
  }
}

void SimLink::Arrive(int i, Bytes data) {
  End& me = end(i);
  fabric_.bytes_delivered_ += data.size();
  const auto now =
      static_cast<uint64_t>(fabric_.world_.clock().Monotonic().time_since_epoch().count());
  fabric_.trace_ = (fabric_.trace_ ^ now ^ (uint64_t{Crc32c(data)} << 20)) * 0x9E3779B97F4A7C15ull;
  if (me.state == State::kOpen) {
    if (me.inbox.empty()) {
      me.inbox = std::move(data);
    } else {
      me.inbox += data;
    }
    return TryRead(i);
  }
  me.unread -= data.size();
  if (me.state == State::kLingering) return Push(1 - i);  // read and dropped
  After(1 - i, Latency(), [i](SimLink& link) {
    link.Break(1 - i,
               Unavailable("write to " + link.end(i).address + ": Connection reset by peer"));
  });
}

void SimLink::WhenPendingAtMost(int i, size_t limit, env::UniqueFunction<void(Status)> done) {
  End& me = end(i);
  if (me.state != State::kOpen) {
    me.loop->Post([f = std::move(done)]() mutable { f(Cancelled("stream closed")); });
    return;
  }
  me.pending_limit = limit;
  me.pending_done = std::move(done);
  CheckPending(i);
}

void SimLink::CheckPending(int i) {
  End& me = end(i);
  if (!me.pending_done || me.pending > me.pending_limit) return;
  me.loop->Post([f = std::move(me.pending_done)]() mutable { f(Status::Ok()); });
}

void SimLink::Break(int i, const Status& why) {
  End& me = end(i);
  if (me.state == State::kClosed) return;
  if (me.on_close && me.state == State::kOpen) {
    me.loop->Post([f = std::move(me.on_close), why]() mutable { f(why); });
  }
  me.state = State::kClosed;
  if (me.read_done) me.loop->Post([f = std::move(me.read_done), why]() mutable { f(why); });
  if (me.pending_done) me.loop->Post([f = std::move(me.pending_done), why]() mutable { f(why); });
  DropQueue(&me);
}

void SimLink::Close(int i, bool silent) {
  End& me = end(i);
  if (silent) {
    me.read_done = nullptr;
    me.pending_done = nullptr;
  }
  me.on_close = nullptr;
  if (me.state == State::kClosed || (me.state == State::kLingering && silent)) return;
  // What waited is lost, what is on the wire arrives, then the end of the stream.
  DropQueue(&me);
  me.eof_queued = true;
  Push(i);
  Break(i, Cancelled("stream closed"));
}

void SimLink::CloseAfterFlush(int i) {
  End& me = end(i);
  if (me.state != State::kOpen) return;
  me.on_close = nullptr;
  me.state = State::kLingering;
  CancelRead(i);
  me.unread -= me.inbox.size() - me.inbox_read;
  me.inbox.clear();
  me.inbox_read = 0;
  me.eof_queued = true;
  Push(i);
  Push(1 - i);
}

std::unique_ptr<env::Stream> MakeSimStream(std::shared_ptr<SimLink> link, int end) {
  return std::make_unique<SimStream>(std::move(link), end);
}

}  // namespace borealis::testing
