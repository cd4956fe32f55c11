// One session's bytes within a proxy's link, as an ordinary Stream. Loop thread only.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <vector>

#include "common/env/net.h"
#include "common/pooling/link.h"

namespace borealis::session {

// Owned by its session. Each Write() is a flush, which the proxy applies as a whole or not at all.
class ProxiedStream final : public env::Stream {
 public:
  class Link {
   public:
    virtual ~Link() = default;
    virtual void Send(pooling::LinkFrame type, uint64_t stream, Bytes payload) = 0;
    // The stream is being destroyed.
    virtual void Forget(uint64_t stream) = 0;
  };
  enum class Event : uint8_t { kReceipt, kCancel, kAbandoned };

  // `proxy` is the name in the proxy's certificate. The link is borrowed until OnLinkLost().
  ProxiedStream(env::Loop& loop, Link* link, uint64_t id, std::string proxy,
                std::string local_address, pooling::Open open);
  ~ProxiedStream() override;

  // ---- for the link
  void OnData(ByteView data);
  void OnCredit(size_t bytes);
  void OnEvent(Event event);
  void OnLinkLost();
  bool holds_slot() const { return holds_slot_; }

  // ---- for the session
  pooling::Open& open() { return open_; }
  const std::string& proxy() const { return proxy_; }
  void set_on_event(std::function<void(Event)> on_event) { on_event_ = std::move(on_event); }
  void set_holds_slot() { holds_slot_ = true; }
  // Sends what is queued, and closes with that reason. Close() and CloseAfterFlush() give kEnded,
  // or kRefused if nothing was ever written.
  void CloseBecause(pooling::CloseReason reason);

  env::Loop& loop() override { return loop_; }
  void Read(char* out, size_t n, env::UniqueFunction<void(Result<size_t>)> done) override;
  void CancelRead() override;
  void Write(Bytes data) override;
  void WriteMany(std::vector<Bytes> parts) override;
  size_t pending_write_bytes() const override { return queued_bytes_; }
  void WhenPendingAtMost(size_t limit, env::UniqueFunction<void(Status)> done) override;
  void SetOnClose(env::UniqueFunction<void(Status)> f) override { on_close_ = std::move(f); }
  void Close() override;
  void CloseAfterFlush(env::Duration timeout) override;
  bool closed() const override { return closed_; }
  const std::string& peer_address() const override { return open_.client_address; }
  const std::string& local_address() const override { return local_address_; }

 private:
  size_t TakeInput(char* out, size_t n);
  void SendQueued();
  void Shut(const Status& why);

  env::Loop& loop_;
  Link* link_;
  const uint64_t id_;
  const std::string proxy_;
  const std::string local_address_;
  pooling::Open open_;
  std::function<void(Event)> on_event_;
  env::UniqueFunction<void(Status)> on_close_;
  bool holds_slot_ = false;
  bool written_ = false;
  bool closed_ = false;

  Bytes input_;  // read up to input_position_
  size_t input_position_ = 0;
  size_t uncredited_ = 0;  // read, and not yet credited to the proxy
  char* read_out_ = nullptr;
  size_t read_size_ = 0;
  env::UniqueFunction<void(Result<size_t>)> read_done_;

  std::deque<Bytes> queue_;  // flushes; the first is sent up to queue_position_
  size_t queue_position_ = 0;
  size_t queued_bytes_ = 0;
  size_t credit_ = pooling::kWindowBytes;
  size_t pending_limit_ = 0;
  env::UniqueFunction<void(Status)> pending_done_;
};

}  // namespace borealis::session
