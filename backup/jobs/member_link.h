// A connection to one member, with blocking calls. Thread-safe; never used on the loop's thread.
#pragma once

#include <future>
#include <map>
#include <memory>
#include <string>

#include "common/rpc/channel.h"
#include "common/wire/messages.h"

namespace borealis::backup {

class MemberLink : private rpc::ChannelHandler {
 public:
  // `loop` runs the network, and both outlive the link.
  static Result<std::shared_ptr<MemberLink>> Dial(env::Loop* loop, env::Network* network,
                                                  const std::string& address,
                                                  const ClusterId& cluster);
  MemberLink(env::Loop* loop, std::unique_ptr<rpc::Channel> channel);
  ~MemberLink() override;
  MemberLink(const MemberLink&) = delete;
  MemberLink& operator=(const MemberLink&) = delete;

  // Returns the reply's payload or the member's error. kUnavailable if the connection broke or no
  // reply came in time; the link is closed then.
  Result<Bytes> Call(wire::FrameType type, Bytes payload);
  MemberId id() const { return id_; }
  bool closed() const { return closed_; }

 private:
  void OnFrame(rpc::Channel& channel, uint8_t type, uint64_t request_id, ByteView payload) override;
  void OnClose(rpc::Channel& channel, const Status& why) override;
  void FailCalls(const std::string& why);

  env::Loop* const loop_;
  const MemberId id_;
  std::atomic<bool> closed_ = false;
  // Loop thread only.
  std::unique_ptr<rpc::Channel> channel_;
  uint64_t next_request_ = 1;
  std::map<uint64_t, std::promise<Result<Bytes>>> calls_;
};

}  // namespace borealis::backup
