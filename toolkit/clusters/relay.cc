#include "toolkit/clusters/relay.h"

#include <optional>

namespace borealis::plugin {
namespace {

constexpr size_t kOpeningBytesMax = 64 << 10;
// A pod that is this slow to answer a startup message hangs, or its node is gone.
constexpr std::chrono::seconds kFirstAnswerTimeout{10};
// Load balancers in front of an API server drop connections that are idle for a minute or more.
constexpr std::chrono::seconds kPingInterval{20};
constexpr std::chrono::milliseconds kStopperInterval{250};

}  // namespace

std::string Relay::ReadClient() {
  std::string data;
  if (!client_.Read(&data).ok()) client_closed_ = true;
  if (!pinned_) opening_ += data;
  if (opening_.size() > kOpeningBytesMax) pinned_ = true;
  return data;
}

bool Relay::ClientIsThere() {
  if (opening_.size() < kOpeningBytesMax / 2) ReadClient();
  return !client_closed_;
}

Result<bool> Relay::Download(Tunnel& tunnel) {
  if (for_client_.empty()) RETURN_IF_ERROR(tunnel.Receive(&for_client_));
  if (for_client_.empty()) return false;
  pinned_ = true;
  const Result<size_t> taken = client_.Write(for_client_);
  // If the client has gone, Upload() still forwards what it sent before.
  for_client_.erase(0, taken.ok() ? *taken : for_client_.size());
  return !taken.ok() || *taken > 0;
}

Result<bool> Relay::Upload(Tunnel& tunnel) {
  RETURN_IF_ERROR(tunnel.Flush());
  if (!tunnel.flushed() || client_closed_) return false;
  const std::string data = ReadClient();
  tunnel.Send(data);
  if (client_closed_) tunnel.Close();
  RETURN_IF_ERROR(tunnel.Flush());
  return !data.empty();
}

Status Relay::Run(Tunnel& tunnel) {
  tunnel.Send(opening_);
  env::MonotonicTime pinged = env::SystemClock().Monotonic();
  std::optional<env::MonotonicTime> asked;
  while (!stopper_.stopped()) {
    ASSIGN_OR_RETURN(const bool downloaded, Download(tunnel));
    if (tunnel.ended() && !downloaded && for_client_.empty()) break;
    const Result<bool> uploaded = tunnel.ended() ? Result<bool>(false) : Upload(tunnel);
    if (client_closed_ && (!uploaded.ok() || tunnel.flushed())) break;
    // The pod's last words, such as a FATAL error, go out before a failure to write counts.
    if (!uploaded.ok() && !downloaded) return uploaded.status();

    const env::MonotonicTime now = env::SystemClock().Monotonic();
    if (!asked && !opening_.empty()) asked = now;
    if (!pinned_ && asked && now - *asked > kFirstAnswerTimeout) {
      return DeadlineExceeded("it does not answer");
    }
    if (now - pinged > kPingInterval && tunnel.flushed()) {
      tunnel.Ping();
      pinged = now;
    }
    if (downloaded || *uploaded) continue;
    const bool open = !tunnel.ended();
    env::WaitForDescriptors(
        {{tunnel.descriptor(), for_client_.empty(), open && !tunnel.flushed()},
         {client_.descriptor(), open && tunnel.flushed(), !for_client_.empty()}},
        kStopperInterval);
  }
  return Status::Ok();
}

}  // namespace borealis::plugin
