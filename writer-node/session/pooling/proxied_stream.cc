#include "writer-node/session/pooling/proxied_stream.h"

#include <algorithm>
#include <cstring>
#include <utility>

namespace borealis::session {

ProxiedStream::ProxiedStream(env::Loop& loop, Link* link, uint64_t id, std::string proxy,
                             std::string local_address, pooling::Open open)
    : loop_(loop),
      link_(link),
      id_(id),
      proxy_(std::move(proxy)),
      local_address_(std::move(local_address)),
      open_(std::move(open)) {}

ProxiedStream::~ProxiedStream() {
  read_done_ = nullptr;
  pending_done_ = nullptr;
  ProxiedStream::Close();
  if (link_ != nullptr) link_->Forget(id_);
}

void ProxiedStream::OnData(ByteView data) {
  if (closed_ || data.empty()) return;
  if (input_.size() - input_position_ + data.size() > pooling::kWindowBytes) {
    Close();  // the proxy sends without credit
    return OnEvent(Event::kAbandoned);
  }
  input_.erase(0, std::exchange(input_position_, 0));
  input_ += data;
  if (!read_done_) return;
  auto done = std::move(read_done_);
  done(TakeInput(read_out_, read_size_));
}

size_t ProxiedStream::TakeInput(char* out, size_t n) {
  n = std::min(n, input_.size() - input_position_);
  std::memcpy(out, input_.data() + input_position_, n);
  input_position_ += n;
  uncredited_ += n;
  if (uncredited_ >= pooling::kWindowBytes / 2) {
    Bytes payload;
    PutU32(&payload, static_cast<uint32_t>(std::exchange(uncredited_, 0)));
    link_->Send(pooling::LinkFrame::kCredit, id_, std::move(payload));
  }
  return n;
}

void ProxiedStream::Read(char* out, size_t n, env::UniqueFunction<void(Result<size_t>)> done) {
  if (!closed_ && input_position_ == input_.size()) {
    read_out_ = out;
    read_size_ = n;
    read_done_ = std::move(done);
    return;
  }
  Result<size_t> got = closed_ ? Result<size_t>(Cancelled("stream closed")) : TakeInput(out, n);
  loop_.Post([done = std::move(done), got = std::move(got)]() mutable { done(std::move(got)); });
}

void ProxiedStream::CancelRead() {
  if (!read_done_) return;
  loop_.Post([done = std::move(read_done_)]() mutable { done(Cancelled("read cancelled")); });
}

void ProxiedStream::Write(Bytes data) {
  if (closed_ || data.empty()) return;
  written_ = true;
  queued_bytes_ += data.size();
  queue_.push_back(std::move(data));
  SendQueued();
}

void ProxiedStream::WriteMany(std::vector<Bytes> parts) {
  Bytes all;
  for (const Bytes& part : parts) all += part;
  Write(std::move(all));
}

void ProxiedStream::OnCredit(size_t bytes) {
  credit_ += bytes;
  SendQueued();
}

void ProxiedStream::SendQueued() {
  while (!queue_.empty() && credit_ > 0) {
    Bytes& flush = queue_.front();
    const size_t size = std::min({flush.size() - queue_position_, credit_, pooling::kWindowBytes});
    const bool last = queue_position_ + size == flush.size();
    const bool whole = last && queue_position_ == 0;
    link_->Send(last ? pooling::LinkFrame::kData : pooling::LinkFrame::kDataPart, id_,
                whole ? std::move(flush) : flush.substr(queue_position_, size));
    credit_ -= size;
    queued_bytes_ -= size;
    queue_position_ = last ? 0 : queue_position_ + size;
    if (last) queue_.pop_front();
  }
  if (!pending_done_ || queued_bytes_ > pending_limit_) return;
  loop_.Post([done = std::move(pending_done_)]() mutable { done(Status::Ok()); });
}

void ProxiedStream::WhenPendingAtMost(size_t limit, env::UniqueFunction<void(Status)> done) {
  if (closed_) {
    loop_.Post([done = std::move(done)]() mutable { done(Cancelled("stream closed")); });
    return;
  }
  pending_limit_ = limit;
  pending_done_ = std::move(done);
  SendQueued();
}

void ProxiedStream::OnEvent(Event event) {
  if (event == Event::kAbandoned && !closed_) {
    const Status why = Unavailable("the proxy has given the session up");
    if (on_close_) loop_.Post([f = std::move(on_close_), why]() mutable { f(why); });
    Shut(why);
  }
  if (on_event_) on_event_(event);
}

void ProxiedStream::OnLinkLost() {
  link_ = nullptr;
  OnEvent(Event::kAbandoned);
}

void ProxiedStream::Shut(const Status& why) {
  closed_ = true;
  queue_.clear();
  queued_bytes_ = 0;
  if (read_done_) loop_.Post([done = std::move(read_done_), why]() mutable { done(why); });
  if (pending_done_) loop_.Post([done = std::move(pending_done_), why]() mutable { done(why); });
}

// The last words go without credit, as nobody is left to wait for it. A session queues little more
// than 1 MiB before it waits, so that is all that the proxy has to hold.
void ProxiedStream::CloseBecause(pooling::CloseReason reason) {
  if (closed_) return;
  credit_ = 2 * pooling::kStateBytesMax;
  SendQueued();
  link_->Send(pooling::LinkFrame::kClose, id_, Bytes(1, static_cast<char>(reason)));
  Shut(Cancelled("stream closed"));
}

void ProxiedStream::Close() {
  queue_.clear();
  CloseBecause(written_ ? pooling::CloseReason::kEnded : pooling::CloseReason::kRefused);
}

void ProxiedStream::CloseAfterFlush(env::Duration /*timeout*/) {
  CloseBecause(written_ ? pooling::CloseReason::kEnded : pooling::CloseReason::kRefused);
}

}  // namespace borealis::session
