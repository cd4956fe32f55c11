// Finds the writers, keeps one link to each, and gives up those that fall silent. Loop thread only.
#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "common/env/net.h"
#include "common/env/resolver.h"
#include "common/obs/log.h"
#include "common/pooling/link.h"
#include "common/rpc/channel.h"

namespace borealis::proxy {

class Client;

// A link to one process of a writer or reader.
struct WriterLink {
  void Send(pooling::LinkFrame type, uint64_t stream, Bytes payload = {}) const {
    channel->Send(static_cast<uint8_t>(type), stream, std::move(payload));
  }
  bool serving() const { return load.state == pooling::WriterState::kServing; }
  size_t sessions() const { return clients.size() - logins.size(); }

  // Kept by the WriterSet.
  std::unique_ptr<rpc::Channel> channel;
  std::set<std::string> addresses;  // known to lead to it
  env::Duration silence{0};

  // Kept by the Pool.
  pooling::WriterLoad load;
  std::unordered_map<uint64_t, Client*> clients;  // by stream
  std::list<Client*> logins;                      // oldest first
  std::list<Client*> idle;                        // that can move; least recently used first
  size_t to_shed = 0;                             // sessions that leave when they are next idle
  bool told_demand = false;
  bool told_census = false;
};

class WriterSet final : private rpc::ChannelHandler {
 public:
  class Observer {
   public:
    virtual ~Observer() = default;
    virtual void OnLinkFrame(WriterLink& link, pooling::LinkFrame type, uint64_t id,
                             ByteView payload) = 0;
    // The link is no longer among links(), and is destroyed after the call.
    virtual void OnLinkLost(WriterLink& link) = 0;
  };
  struct Options {
    rpc::Hello hello;
    std::vector<env::HostPort> writers;  // a name stands for all of its addresses
    std::string any_writer;              // may be empty
    env::Duration silence_max{};
  };

  // Borrows the network and the observer.
  WriterSet(env::Network& network, Options options, Observer* observer, obs::Logger logger);

  // Called every `period`. Silence is counted in calls, so a pause of this process is not taken for
  // the death of all writers.
  void Tick(env::Duration period);
  const std::vector<std::unique_ptr<WriterLink>>& links() const { return links_; }

 private:
  void OnFrame(rpc::Channel& channel, uint8_t type, uint64_t id, ByteView payload) override;
  void OnPart(rpc::Channel& channel, size_t frame_bytes) override;
  void OnClose(rpc::Channel& channel, const Status& why) override;

  WriterLink& LinkOf(const rpc::Channel& channel) const;
  void LookUpNames();
  void Dial(const std::string& address);
  void OnDialed(const std::string& address, std::unique_ptr<rpc::Channel> channel);

  env::Network& network_;
  const Options options_;
  Observer* const observer_;
  const obs::Logger logger_;
  env::Resolver resolver_;
  std::vector<std::unique_ptr<WriterLink>> links_;
  std::vector<std::vector<std::string>> addresses_;  // for each of options_.writers
  std::set<std::string> dialing_;
  env::MonotonicTime next_lookup_{};
  env::MonotonicTime probe_until_{};
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace borealis::proxy
