// Passes a writer's question to all other writers, and collects their answers (wire/peers.h).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <vector>

#include "common/env/loop.h"
#include "common/wire/messages.h"

namespace borealis::service {

// Any member relays, with or without a quorum. Loop thread only.
class PeerRelay {
 public:
  using Connection = uint64_t;
  using Send = std::function<void(Connection, wire::FrameType, uint64_t request_id, Bytes)>;

  PeerRelay(env::Loop& loop, Send send) : loop_(loop), send_(std::move(send)) {}
  ~PeerRelay();
  PeerRelay(const PeerRelay&) = delete;
  PeerRelay& operator=(const PeerRelay&) = delete;

  // Takes kPeerAttach, kPeerCall and kPeerResponse. An error is for the sender.
  Status OnFrame(Connection from, wire::FrameType type, uint64_t request_id, ByteView payload);
  void OnClose(Connection connection);

 private:
  struct Peer {
    bool silent = false;  // missed a deadline, and has not answered since: it is not waited for
    size_t unanswered = 0;
  };
  struct Call {
    Connection caller = 0;
    uint64_t request_id = 0;
    std::set<Connection> awaited;
    std::vector<Bytes> answers;
    env::TimerId deadline = env::TimerId::kNone;
  };

  Status StartCall(Connection caller, uint64_t request_id, ByteView question);
  Status OnResponse(Connection from, ByteView payload);
  void Finish(uint64_t number);

  env::Loop& loop_;
  const Send send_;
  std::map<Connection, Peer> peers_;
  std::map<uint64_t, Call> calls_;
  uint64_t last_call_ = 0;
};

}  // namespace borealis::service
