#include "writer-node/session/pooling/proxy_server.h"

#include <algorithm>
#include <unordered_map>
#include <utility>

#include "writer-node/session/admission/client_census.h"
#include "writer-node/session/cluster_view.h"
#include "writer-node/session/pooling/proxied_stream.h"
#include "writer-node/session/session_manager.h"

namespace borealis::session {
namespace {

constexpr env::Duration kLoadReportPeriod = std::chrono::milliseconds(250);
constexpr std::chrono::milliseconds kFateTimeout{2000};
constexpr env::Duration kCensusTimeout = std::chrono::seconds(2);
constexpr size_t kProxyLoginsMin = 16;
constexpr size_t kProxyLoginsMax = 256;
// Anybody who reaches a proxy can send cancel requests.
constexpr size_t kCancelsUnderWayMax = 64;

pooling::Fate FateOf(const Result<wire::Verdict>& verdict) {
  if (!verdict.ok()) return pooling::Fate::kAskAgain;
  const wire::VerdictKind kind = verdict->kind;
  using enum wire::VerdictKind;
  if (kind == kAccepted) return pooling::Fate::kCommitted;
  if (kind == kConflict || kind == kAborted || kind == kFenced || kind == kMalformed) {
    return pooling::Fate::kAborted;
  }
  return kind == kStale ? pooling::Fate::kForgotten : pooling::Fate::kAskAgain;
}

}  // namespace

class ProxyServer::ProxyLink final : public rpc::ChannelHandler,
                                     public ProxiedStream::Link,
                                     public std::enable_shared_from_this<ProxyLink> {
 public:
  ProxyLink(ProxyServer* server, std::unique_ptr<rpc::Channel> channel)
      : server_(server), channel_(std::move(channel)) {
    channel_->SetHandler(this);
  }
  ~ProxyLink() override {
    for (const auto& [id, census] : server_->censuses_) CountAnswer(census, {});
    for (const auto& [id, stream] : std::exchange(streams_, {})) stream->OnLinkLost();
  }

  size_t streams() const { return streams_.size(); }
  size_t slots() const {
    return static_cast<size_t>(
        std::ranges::count_if(streams_, [](const auto& one) { return one.second->holds_slot(); }));
  }
  bool has_demand() const { return has_demand_; }
  bool takes_census() const { return takes_census_; }
  void ReportLoad() {
    Send(pooling::LinkFrame::kLoad, 0, pooling::EncodeWriterLoad(server_->LoadFor(*this)));
  }

  void Send(pooling::LinkFrame type, uint64_t stream, Bytes payload) override {
    channel_->Send(static_cast<uint8_t>(type), stream, std::move(payload));
  }
  void Forget(uint64_t stream) override { streams_.erase(stream); }

  void OnFrame(rpc::Channel& /*channel*/, uint8_t code, uint64_t id, ByteView payload) override {
    using enum pooling::LinkFrame;
    const auto type = static_cast<pooling::LinkFrame>(code);
    ByteReader in(payload);
    if (type == kOpen) return Open(id, payload);
    if (type == kResolve) return Resolve(id, pooling::TakeTxnId(&in));
    if (type == kCancelByKey) return CancelByKey(in.U64());
    if (type == kDemand) {
      has_demand_ = in.U8() != 0;
      return;
    }
    if (type == kTakesCensus) takes_census_ = true;
    if (type == kCensusAnswer) {
      const auto census = server_->censuses_.find(id);
      if (census != server_->censuses_.end()) CountAnswer(census->second, payload);
      return;
    }
    const auto found = streams_.find(id);
    if (found == streams_.end()) return;  // it has ended meanwhile
    ProxiedStream& stream = *found->second;
    if (type == kData) stream.OnData(payload);
    if (type == kCredit) stream.OnCredit(in.U32());
    if (type == kReceipt) stream.OnEvent(ProxiedStream::Event::kReceipt);
    if (type == kCancel) stream.OnEvent(ProxiedStream::Event::kCancel);
    if (type == kClose) stream.OnEvent(ProxiedStream::Event::kAbandoned);
  }

  void OnClose(rpc::Channel& channel, const Status& why) override {
    server_->sessions_->services().logger.Log(
        streams_.empty() ? obs::Level::kDebug : obs::Level::kInfo, "a proxy's link has ended",
        {{"peer", channel.peer_address()}, {"sessions", streams_.size()}, {"why", why}});
    const std::shared_ptr<ProxyLink> self = shared_from_this();
    server_->links_.remove(self);
  }

 private:
  void CountAnswer(Census* census, ByteView answer) const {
    pooling::AddCensusAnswer(answer, census->keys);
    census->awaited.erase(this);
    census->answered.NotifyAll();
  }

  void Open(uint64_t id, ByteView payload) {
    Result<pooling::Open> open = pooling::DecodeOpen(payload);
    if (!open.ok() || streams_.contains(id)) {
      return OnClose(*channel_, Corruption("a malformed frame opens a session"));
    }
    // A certificate's name replaces a password, so it is not taken from whoever reaches the port.
    if (!server_->options_.links_use_tls) open->certificate_name.reset();
    const bool read_only = open->read_only || server_->options_.read_only;
    auto stream = std::make_unique<ProxiedStream>(channel_->loop(), this, id, channel_->peer().name,
                                                  server_->server_->address(), *std::move(open));
    // A stream that is dropped unused tells the proxy that it was refused.
    if (server_->State() != pooling::WriterState::kServing) return ReportLoad();
    streams_[id] = stream.get();
    server_->sessions_->Accept(std::move(stream), read_only);
  }

  // Resolve records "aborted" if there is no verdict yet, so a request that is still on its way
  // from the writer that the proxy gave up can no longer commit.
  void Resolve(uint64_t request, const TxnId& txn) {
    storage_client::Storage* storage = server_->sessions_->services().txns->storage();
    server_->fibers_.Spawn("resolve", [storage, request, txn, weak = weak_from_this()] {
      const pooling::Fate fate = FateOf(storage->Resolve(txn, kFateTimeout));
      if (const auto self = weak.lock()) {
        self->Send(pooling::LinkFrame::kResolved, request, Bytes(1, static_cast<char>(fate)));
      }
    });
  }

  void CancelByKey(uint64_t key) {
    if (server_->fibers_.size() > kCancelsUnderWayMax) return;
    server_->fibers_.Spawn("cancel", [sessions = server_->sessions_, key] {
      const Status sent =
          sessions->cluster().Signal({SessionSignal::Kind::kCancelPooled,
                                      static_cast<int32_t>(key >> 32), static_cast<int32_t>(key)});
      if (sent.ok()) return;
      sessions->services().logger.Warning("a cancel request was not passed on", {{"why", sent}});
    });
  }

  ProxyServer* const server_;
  const std::unique_ptr<rpc::Channel> channel_;
  std::unordered_map<uint64_t, ProxiedStream*> streams_;
  bool has_demand_ = false;
  bool takes_census_ = false;
};

ProxyServer::ProxyServer(SessionManager* sessions, Options options)
    : sessions_(sessions), options_(std::move(options)), fibers_(*sessions->services().loop) {}

ProxyServer::~ProxyServer() {
  links_.clear();  // they look at censuses_
}

Status ProxyServer::Start(env::Network& network, const std::string& address) {
  const auto hello = [this] {
    rpc::Hello mine;
    mine.cluster = options_.cluster;
    mine.role = rpc::Role::kWriter;
    // With the name it tells this process from others, also before it has an incarnation.
    mine.id = static_cast<uint64_t>(sessions_->started().time_since_epoch().count());
    mine.name = sessions_->options().writer_name;
    return mine;
  };
  rpc::ChannelOptions limits;
  limits.payload_max = 2 * pooling::kStateBytesMax;
  ASSIGN_OR_RETURN(
      server_,
      rpc::ChannelServer::Start(
          network, address, hello,
          [this](std::unique_ptr<rpc::Channel> channel) { Accept(std::move(channel)); }, limits));
  sessions_->census().set_ask_proxies(
      [this](const pooling::CensusQuestion& question, std::set<uint64_t>* keys) {
        TakeCensus(question, keys);
      });
  fibers_.Spawn("proxy-load", [this] {
    while (env::FiberSleep(kLoadReportPeriod).ok()) ReportLoad();
  });
  return Status::Ok();
}

// With TLS, the channel has checked that the certificate proves the role in the hello.
void ProxyServer::Accept(std::unique_ptr<rpc::Channel> channel) {
  if (channel->peer().role != rpc::Role::kProxy) {
    sessions_->services().logger.Warning(
        "a link was refused, as its peer is no proxy",
        {{"peer", channel->peer_address()}, {"role", rpc::RoleName(channel->peer().role)}});
    return;
  }
  links_.push_back(std::make_shared<ProxyLink>(this, std::move(channel)));
  links_.back()->ReportLoad();
}

void ProxyServer::TakeCensus(const pooling::CensusQuestion& question, std::set<uint64_t>* keys) {
  env::Loop& loop = env::CurrentFiberLoop();
  Census census{keys, {}, env::FiberEvent(loop)};
  const uint64_t id = ++last_census_;
  censuses_[id] = &census;
  for (const auto& link : links_) {
    if (!link->takes_census()) continue;
    census.awaited.insert(link.get());
    link->Send(pooling::LinkFrame::kCensus, id, pooling::EncodeCensusQuestion(question));
  }
  const env::MonotonicTime deadline = loop.clock().Monotonic() + kCensusTimeout;
  while (!census.awaited.empty()) {
    const env::Duration left = deadline - loop.clock().Monotonic();
    if (left.count() <= 0 || !census.answered.WaitFor(left).ok()) break;
  }
  censuses_.erase(id);
}

pooling::WriterState ProxyServer::State() const {
  if (sessions_->draining()) return pooling::WriterState::kDraining;
  return options_.ready() ? pooling::WriterState::kServing : pooling::WriterState::kUnready;
}

// A proxy may use every free slot. While another has waiting requests, it is held to an equal share
// of what direct clients leave, or a busy proxy would keep the others out for good.
pooling::WriterLoad ProxyServer::LoadFor(const ProxyLink& link) const {
  const auto minus = [](size_t a, size_t b) { return a - std::min(a, b); };
  size_t pooled = 0, rivals = 0;
  for (const auto& other : links_) {
    pooled += other->slots();
    if (other.get() != &link && other->has_demand()) ++rivals;
  }
  const size_t limit = sessions_->SlotsFor(/*superuser=*/false);
  const size_t others = minus(sessions_->sessions(), link.slots());
  const size_t for_proxies = minus(limit, minus(sessions_->sessions(), pooled));
  const size_t share = std::max<size_t>(for_proxies / (rivals + 1), 1);
  pooling::WriterLoad load;
  load.state = State();
  load.read_only = options_.read_only;
  load.other_sessions = static_cast<uint32_t>(others);
  load.allowance = static_cast<uint32_t>(std::min(minus(limit, others), share));
  load.logins_max = static_cast<uint32_t>(
      std::clamp(limit / (2 * links_.size()), kProxyLoginsMin, kProxyLoginsMax));
  load.zone = options_.zone;
  load.has_rules = !sessions_->options().rules.empty();
  return load;
}

void ProxyServer::ReportLoad() {
  for (const auto& link : links_) link->ReportLoad();
}

size_t ProxyServer::streams() const {
  size_t count = 0;
  for (const auto& link : links_) count += link->streams();
  return count;
}

void ProxyServer::Stop() {
  sessions_->census().set_ask_proxies(nullptr);
  server_.reset();
  links_.clear();
  fibers_.CancelAll();
  fibers_.Wait();
}

}  // namespace borealis::session
