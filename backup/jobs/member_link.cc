#include "backup/jobs/member_link.h"

namespace borealis::backup {
namespace {

constexpr env::Duration kDialTimeout = std::chrono::seconds(1);
constexpr env::Duration kCallTimeout = std::chrono::seconds(4);
// For calls that move megabytes, perhaps behind other snapshots and at a limited rate.
constexpr env::Duration kBulkCallTimeout = std::chrono::seconds(60);

}  // namespace

Result<std::shared_ptr<MemberLink>> MemberLink::Dial(env::Loop* loop, env::Network* network,
                                                     const std::string& address,
                                                     const ClusterId& cluster) {
  rpc::Hello hello;
  hello.cluster = cluster;
  hello.role = rpc::Role::kBackup;
  hello.name = "backup";
  const auto dialled = std::make_shared<std::promise<Result<std::shared_ptr<MemberLink>>>>();
  auto link = dialled->get_future();
  loop->Post([=] {
    rpc::DialChannel(*network, address, hello, kDialTimeout, {},
                     [loop, dialled](Result<std::unique_ptr<rpc::Channel>> channel) {
                       if (!channel.ok()) return dialled->set_value(channel.status());
                       dialled->set_value(std::make_shared<MemberLink>(loop, std::move(*channel)));
                     });
  });
  return link.get();
}

MemberLink::MemberLink(env::Loop* loop, std::unique_ptr<rpc::Channel> channel)
    : loop_(loop), id_(channel->peer().id), channel_(std::move(channel)) {
  channel_->SetHandler(this);
}

MemberLink::~MemberLink() {
  env::RunOnLoop(*loop_, [this] { channel_.reset(); });
}

Result<Bytes> MemberLink::Call(wire::FrameType type, Bytes payload) {
  std::future<Result<Bytes>> reply;
  env::RunOnLoop(*loop_, [&] {
    reply = calls_[next_request_].get_future();
    if (closed_) return FailCalls("the connection is closed");
    channel_->Send(static_cast<uint8_t>(type), next_request_++, std::move(payload));
  });
  const bool bulk = type == wire::FrameType::kSnapshotRead || type == wire::FrameType::kScan;
  if (reply.wait_for(bulk ? kBulkCallTimeout : kCallTimeout) != std::future_status::ready) {
    env::RunOnLoop(*loop_, [this] { FailCalls("it did not answer in time"); });
  }
  return reply.get();
}

void MemberLink::OnFrame(rpc::Channel&, uint8_t type, uint64_t request_id, ByteView payload) {
  auto call = calls_.extract(request_id);
  if (call.empty()) return;  // a later answer to kWatchGroup
  if (static_cast<wire::FrameType>(type) != wire::FrameType::kError) {
    return call.mapped().set_value(Bytes(payload));
  }
  const Result<wire::ErrorReply> error = wire::DecodeError(payload);
  const bool named = error.ok() && error->code != Code::kOk;
  call.mapped().set_value(named ? Status(error->code, std::string(error->message))
                                : Corruption("a member sent a malformed error"));
}

void MemberLink::OnClose(rpc::Channel&, const Status& why) {
  FailCalls(why.message());
}

void MemberLink::FailCalls(const std::string& why) {
  closed_ = true;
  for (auto& [id, call] : std::exchange(calls_, {})) {
    call.set_value(Unavailable("member " + std::to_string(id_.value()) + ": " + why));
  }
}

}  // namespace borealis::backup
