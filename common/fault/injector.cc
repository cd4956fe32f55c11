#include "common/fault/injector.h"

#include <arpa/inet.h>

#include <utility>

#include "common/env/process.h"
#include "proto/fault.pb.h"

namespace borealis::fault {
namespace {

using Request = v1::InjectRequest;
using std::chrono::milliseconds;

// Long enough for the caller to cut the power of all members before the first one ends, and for a
// member that acknowledges without a sync to do so many times.
constexpr milliseconds kLifeWithoutPower{250};

bool IsIpAddress(const std::string& host) {
  in6_addr parsed = {};
  return inet_pton(AF_INET, host.c_str(), &parsed) == 1 ||
         inet_pton(AF_INET6, host.c_str(), &parsed) == 1;
}

Result<env::HostPort> ParseLinkPeer(const std::string& text) {
  if (IsIpAddress(text)) return env::HostPort{text, 0};
  Result<env::HostPort> peer = env::ParseHostPort(text);
  if (peer.ok() && IsIpAddress(peer->host)) return peer;
  return InvalidArgument("peer \"" + text + "\" is not an IP address, with or without a port");
}

bool IsLinkFault(const Request& request) {
  return request.type() == Request::CUT_LINK || request.type() == Request::SLOW_LINK;
}

Status Validate(const Request& request) {
  if (request.type() == Request::UNSPECIFIED || !Request::Type_IsValid(request.type())) {
    return InvalidArgument("unknown fault type");
  }
  const bool lasts = request.type() != Request::POWER_LOSS;
  if (lasts != (request.duration_ms() > 0) || request.duration_ms() > 600'000) {
    return InvalidArgument("duration_ms must be from 1 to 600000, and 0 for a power loss");
  }
  const bool slow = request.type() == Request::SLOW_LINK || request.type() == Request::SLOW_DISK;
  if (slow != (request.delay_ms() > 0) || request.delay_ms() > 60'000) {
    return InvalidArgument("delay_ms must be from 1 to 60000 for a slow link or disk, else 0");
  }
  if (IsLinkFault(request) == request.peers().empty()) {
    return InvalidArgument("a link fault needs peers, and no other fault takes any");
  }
  return Status::Ok();
}

}  // namespace

Injector::Injector(bool enabled, ClusterId cluster, env::Network& network, bool has_disk)
    : enabled_(enabled),
      cluster_(cluster),
      has_disk_(has_disk),
      plain_network_(network),
      faulty_network_(network) {}

Injector::~Injector() {
  if (last_moments_.joinable()) last_moments_.Join();
}

void Injector::Register(rpc::AdminServer& server) {
  const std::string method = "/borealis.v1.Faults/Inject";
  server.Handle<Request, v1::InjectResponse>(
      method, [this](const Request& request) -> Result<v1::InjectResponse> {
        RETURN_IF_ERROR(Inject(request));
        return v1::InjectResponse();
      });
  // A member exits at the first failure of its disk. Without an answer, the caller could not tell
  // that from a member that never got the fault.
  server.HoldUntilAnswered(method, [this] { return disk_.DeferFailures(); });
}

Status Injector::Inject(const Request& request) {
  if (!enabled_) return Unsupported("faults need --chaos-enabled");
  // A pod's address may have passed to a pod of another cluster.
  if (!request.cluster_id().empty() && request.cluster_id() != cluster_.ToString()) {
    return InvalidArgument("this process belongs to cluster " + cluster_.ToString());
  }
  RETURN_IF_ERROR(Validate(request));
  if (IsLinkFault(request)) return InjectLinkFault(request);
  if (!has_disk_) return Unsupported("a writer stores nothing, so it has no disk faults");
  const milliseconds duration(request.duration_ms());
  if (request.type() == Request::SLOW_DISK)
    disk_.SlowDown(milliseconds(request.delay_ms()), duration);
  if (request.type() == Request::FAIL_DISK) disk_.Fail(duration);
  if (request.type() == Request::FULL_DISK) disk_.Fill(duration);
  if (request.type() == Request::POWER_LOSS) std::call_once(power_lost_, [this] { LosePower(); });
  return Status::Ok();
}

Status Injector::InjectLinkFault(const Request& request) {
  LinkFault fault;
  for (const std::string& text : request.peers()) {
    ASSIGN_OR_RETURN(env::HostPort peer, ParseLinkPeer(text));
    fault.peers.push_back(std::move(peer));
  }
  fault.cut = request.type() == Request::CUT_LINK;
  fault.delay = milliseconds(request.delay_ms());
  env::Loop& loop = faulty_network_.loop();
  fault.until = loop.clock().Monotonic() + milliseconds(request.duration_ms());
  const bool added = env::RunOnLoop(loop, [&] { faulty_network_.Add(std::move(fault)); });
  return added ? Status::Ok() : Unavailable("the process is stopping");
}

// The loop may be blocked on the disk by then, so the timer needs a thread.
void Injector::LosePower() {
  disk_.CutPower();
  last_moments_ = env::Thread("power-loss", [] {
    env::BlockThreadFor(kLifeWithoutPower);
    env::CrashProcess();
  });
}

}  // namespace borealis::fault
