#include "proxy/pool/writer_set.h"

#include <algorithm>

namespace borealis::proxy {
namespace {

constexpr env::Duration kLookupPeriod = std::chrono::seconds(1);
constexpr env::Duration kDialTimeout = std::chrono::seconds(3);
// DNS answers can be half a minute old, in which time a rolling restart may replace every writer.
// So for this long after losing one, the proxy also looks for new ones behind Options::any_writer.
constexpr env::Duration kProbeTime = std::chrono::seconds(45);

bool IsNumericHost(const std::string& host) {
  return host.find(':') != std::string::npos ||
         host.find_first_not_of("0123456789.") == std::string::npos;
}

std::string JoinHostPort(const std::string& host, uint16_t port) {
  const bool v6 = host.find(':') != std::string::npos;
  return (v6 ? "[" + host + "]" : host) + ":" + std::to_string(port);
}

}  // namespace

WriterSet::WriterSet(env::Network& network, Options options, Observer* observer, obs::Logger logger)
    : network_(network),
      options_(std::move(options)),
      observer_(observer),
      logger_(std::move(logger)),
      resolver_(network.loop()),
      addresses_(options_.writers.size()) {}

void WriterSet::Tick(env::Duration period) {
  for (size_t i = links_.size(); i-- > 0;) {
    links_[i]->silence += period;
    if (links_[i]->silence <= options_.silence_max) continue;
    OnClose(*links_[i]->channel, DeadlineExceeded("the writer has been silent for too long"));
  }
  const env::MonotonicTime now = network_.loop().clock().Monotonic();
  if (now >= next_lookup_) {
    next_lookup_ = now + kLookupPeriod;
    LookUpNames();
  }
  for (const std::vector<std::string>& addresses : addresses_) {
    for (const std::string& address : addresses) {
      const auto leads_there = [&](const auto& link) { return link->addresses.contains(address); };
      if (std::ranges::none_of(links_, leads_there)) Dial(address);
    }
  }
  if (links_.empty()) probe_until_ = now + kProbeTime;
  if (!options_.any_writer.empty() && now < probe_until_) Dial(options_.any_writer);
}

// A name that cannot be looked up keeps its last addresses.
void WriterSet::LookUpNames() {
  for (size_t i = 0; i < options_.writers.size(); ++i) {
    const env::HostPort& writer = options_.writers[i];
    if (IsNumericHost(writer.host)) {
      addresses_[i] = {JoinHostPort(writer.host, writer.port)};
      continue;
    }
    resolver_.Resolve(writer.host, [this, i](const env::Resolver::Addresses& hosts) {
      if (!hosts.ok()) {
        return logger_.Warning("the writers' name cannot be looked up",
                               {{"name", options_.writers[i].host}, {"why", hosts.status()}});
      }
      addresses_[i].clear();
      for (const std::string& host : *hosts) {
        addresses_[i].push_back(JoinHostPort(host, options_.writers[i].port));
      }
    });
  }
}

void WriterSet::Dial(const std::string& address) {
  if (!dialing_.insert(address).second) return;
  auto done = [this, address,
               alive = std::weak_ptr(alive_)](Result<std::unique_ptr<rpc::Channel>> channel) {
    if (alive.expired()) return;
    dialing_.erase(address);
    if (channel.ok()) return OnDialed(address, *std::move(channel));
    logger_.Warning("a writer cannot be reached",
                    {{"address", address}, {"why", channel.status()}});
  };
  rpc::DialChannel(network_, address, options_.hello, kDialTimeout, {}, std::move(done));
}

void WriterSet::OnDialed(const std::string& address, std::unique_ptr<rpc::Channel> channel) {
  const rpc::Hello peer = channel->peer();
  if (peer.role != rpc::Role::kWriter) {
    return logger_.Warning("an address does not lead to a writer",
                           {{"address", address}, {"role", rpc::RoleName(peer.role)}});
  }
  auto link =
      std::ranges::find_if(links_, [&](const auto& l) { return l->channel->peer() == peer; });
  if (link == links_.end()) {
    logger_.Info("linked to a writer", {{"writer", peer.name}, {"address", address}});
    link = links_.insert(links_.end(), std::make_unique<WriterLink>());
    (*link)->channel = std::move(channel);
    (*link)->channel->SetHandler(this);
  }
  if (address != options_.any_writer) (*link)->addresses.insert(address);
}

WriterLink& WriterSet::LinkOf(const rpc::Channel& channel) const {
  return **std::ranges::find(links_, &channel, [](const auto& l) { return l->channel.get(); });
}

void WriterSet::OnFrame(rpc::Channel& channel, uint8_t type, uint64_t id, ByteView payload) {
  WriterLink& link = LinkOf(channel);
  link.silence = {};
  observer_->OnLinkFrame(link, static_cast<pooling::LinkFrame>(type), id, payload);
}

void WriterSet::OnPart(rpc::Channel& channel, size_t /*frame_bytes*/) {
  LinkOf(channel).silence = {};
}

void WriterSet::OnClose(rpc::Channel& channel, const Status& why) {
  const auto found =
      std::ranges::find(links_, &channel, [](const auto& l) { return l->channel.get(); });
  const std::unique_ptr<WriterLink> link = std::move(*found);
  links_.erase(found);
  logger_.Info("lost the link to a writer",
               {{"writer", channel.peer().name}, {"sessions", link->clients.size()}, {"why", why}});
  probe_until_ = network_.loop().clock().Monotonic() + kProbeTime;
  observer_->OnLinkLost(*link);
}

}  // namespace borealis::proxy
