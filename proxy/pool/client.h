// One client's connection: moves bytes between its socket, its Conversation and its session's
// stream. The Pool owns it and decides where that session is. Loop thread only.
#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <string>

#include "common/env/net.h"
#include "common/pooling/link.h"
#include "proxy/protocol/conversation.h"

namespace borealis::proxy {

class Pool;
struct WriterLink;

// A connection whose startup packet has been read.
struct Arrival {
  std::unique_ptr<env::Stream> stream;
  bool read_only = false;
  bool tls = false;
  Bytes channel_binding;
  Bytes startup_packet;
  Bytes early_input;  // what came behind the packet
};

// Callbacks of its stream hold it weakly.
class Client : public std::enable_shared_from_this<Client> {
 public:
  // Kept by the Pool.
  struct Place {
    WriterLink* link = nullptr;
    uint64_t stream = 0;  // on that link; while a commit is resolved, the id of that question
    // The one list that it is in: a queue, or a link's logins or idle sessions.
    std::list<Client*>* list = nullptr;
    std::list<Client*>::iterator position = {};
    env::MonotonicTime since = {};  // when it began to wait, or to log in
  };

  Client(Pool* pool, Arrival arrival, Bytes id, SharedValues* shared);

  void Start();
  // Starts or resumes its session on place().link.
  void Open();
  void OnFrame(pooling::LinkFrame type, ByteView payload);
  // The following are called once the Pool has taken the session or the place in a queue away.
  void OnReleased();
  void OnLost();
  void OnResolved(pooling::Fate fate);
  void OnRejected(const ClientError& error);
  // Closes the connection with 57P01, now or as soon as it is between transactions.
  void Shutdown(bool now);
  void Close(const std::optional<ClientError>& error = std::nullopt);

  Place& place() { return place_; }
  const Conversation& conversation() const { return conversation_; }
  bool read_only() const { return read_only_; }
  const std::string& affinity() const { return affinity_; }
  // Returns whether its next request waits for a session.
  bool awaits_session() const { return phase_ == Phase::kWaiting || phase_ == Phase::kResuming; }
  // Returns whether it has a session that is between transactions.
  bool holds_idle_session() const { return phase_ == Phase::kAttached && conversation_.idle(); }

 private:
  enum class Phase : uint8_t { kDetached, kWaiting, kResuming, kAttached, kResolving, kClosed };
  struct Login {
    Bytes channel_binding;
    Bytes startup_packet;
  };

  void Advance();
  void AdvanceSoon();
  void Read();
  void OnRead(const Result<size_t>& got);
  void OnData(ByteView data, bool flush_ends);
  void OnStreamClosed(pooling::CloseReason reason);
  void Send(Bytes bytes);
  // Returns false, and arranges for another Advance(), while the client is behind with reading.
  bool KeepsUp();

  Pool& pool_;
  const std::unique_ptr<env::Stream> stream_;
  const Bytes id_;
  const std::string user_;
  const std::string affinity_;
  const bool read_only_;
  const bool tls_;
  const std::optional<std::string> certificate_name_;
  std::unique_ptr<Login> login_;  // null once it has logged in
  Conversation conversation_;
  Phase phase_ = Phase::kDetached;
  Place place_;
  env::MonotonicTime idle_since_;

  Bytes read_buffer_;
  bool reading_ = false;
  bool awaiting_drain_ = false;
  bool shutting_down_ = false;
  size_t credit_ = 0;      // bytes that may be sent to the session
  size_t uncredited_ = 0;  // bytes of the session that were taken and not yet credited
};

}  // namespace borealis::proxy
