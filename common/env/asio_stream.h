// TCP streams over Asio, for common/env's own sources only.
//
// Reading uses async_read_some, which keeps to one recv(2) for each chunk of data. Writing goes
// straight to sendmsg(2) from the loop's thread; only when the socket is full does the reactor wait
// for it. The core is shared by the Stream and the handlers that are under way, so that it outlives
// both a destroyed Stream (CloseAfterFlush) and a late handler.
//
// In a LoopGroup the first attempts to send and to receive are deferred, and made without the
// group's lock.
#pragma once

#include <sys/uio.h>

#include <asio/ip/tcp.hpp>
#include <deque>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <vector>

#include "common/env/group_member.h"
#include "common/env/net.h"

namespace borealis::env {

class AsioStreamCore final : public DeferredSend,
                             public std::enable_shared_from_this<AsioStreamCore> {
 public:
  AsioStreamCore(AsioLoop& loop, asio::ip::tcp::socket socket, Duration peer_timeout);

  void Read(char* out, size_t n, UniqueFunction<void(Result<size_t>)> done);
  void CancelRead();
  void Write(Bytes data);
  void WriteMany(std::vector<Bytes> parts);
  void WhenPendingAtMost(size_t limit, UniqueFunction<void(Status)> done);
  void SetPeerTimeout(Duration timeout);
  // From now on breaks when the peer's machine has not answered for so long.
  void WatchSilence(Duration silence_max);
  void SetOnClose(UniqueFunction<void(Status)> on_close) { on_close_ = std::move(on_close); }
  // The owner's Close(); `silent` is the destructor's, which calls nothing back.
  void Close(bool silent);
  void CloseAfterFlush(Duration timeout);
  bool closed() const { return state_ != State::kOpen; }
  size_t pending() const { return pending_; }
  AsioLoop& loop() { return loop_; }
  const std::string& peer_address() const { return peer_address_; }
  const std::string& local_address() const { return local_address_; }

 private:
  enum class State : uint8_t { kOpen, kLingering, kClosed };

  class DeferredRead final : public DeferredSend {
   public:
    explicit DeferredRead(AsioStreamCore* core) : core_(core) {}
    // Returns whether this withdraws a read that has not started. An empty buffer asks for none.
    bool SetBuffer(std::span<char> buffer);
    void PrepareSend() override {}
    // Starts the read, unless that has happened already.
    void Transmit() override;
    void FinishSend() override {}

   private:
    AsioStreamCore* const core_;
    std::mutex mu_;
    std::span<char> buffer_;  // guarded by mu_
  };

  void StartRead(std::span<char> buffer);
  void Enqueue(Bytes data);
  void StartSending();
  // Describes the start of the queue in `parts`, and returns those that it has used.
  std::span<iovec> Gather(std::span<iovec> parts);
  void Flush();
  void PrepareSend() override;
  void Transmit() override;
  void FinishSend() override;
  // Waits for a Transmit() that runs, or forestalls it. Returns whether it sent all that it had.
  bool EndDeferredSend();
  void WaitWritable();
  void Consume(size_t bytes);
  void CheckPendingWaiter();
  void FinishRead(const asio::error_code& error, size_t n);
  // Ends everything with that status; tells the owner.
  void Break(Status why);
  void Shut(const Status& why);
  void Linger();
  bool HasVanished(Duration silence_max);

  AsioLoop& loop_;
  asio::ip::tcp::socket socket_;
  std::string peer_address_;
  std::string local_address_;
  State state_ = State::kOpen;

  std::deque<Bytes> queue_;
  size_t head_sent_ = 0;  // of queue_.front()
  size_t pending_ = 0;
  bool waiting_writable_ = false;
  size_t pending_limit_ = 0;
  UniqueFunction<void(Status)> pending_done_;

  // From StartSending() to FinishSend(). Meanwhile the queue only grows, which moves no buffer.
  bool send_deferred_ = false;
  // Transmit() uses the socket and the queue's buffers only while `parts` is not empty.
  struct Outgoing {
    std::mutex mu;
    std::vector<iovec> parts;
    size_t sent = 0;
  } outgoing_;

  DeferredRead deferred_read_{this};
  bool reading_ = false;  // an asynchronous read is under way
  UniqueFunction<void(Result<size_t>)> read_done_;
  UniqueFunction<void(Status)> on_close_;

  TimerId linger_timer_ = TimerId::kNone;
  TimerId silence_timer_ = TimerId::kNone;
  // Questions to the peer's machine without an answer, as far as seen: bytes sent again, probes.
  int unanswered_ = 0;
  int64_t first_unanswered_ms_ = 0;
  int64_t last_unanswered_ms_ = 0;
  std::vector<char> discard_;
};

// `silence_max` counts where there is no peer timeout (ListenOptions).
std::unique_ptr<Stream> MakeAsioStream(AsioLoop& loop, asio::ip::tcp::socket socket,
                                       Duration peer_timeout, Duration silence_max = Duration(0));

}  // namespace borealis::env
