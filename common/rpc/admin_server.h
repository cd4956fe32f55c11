// Admin calls: gRPC for everything that is not per commit, without gRPC in sight. Methods are those
// of the services in proto/admin.proto.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "common/base/status.h"
#include "common/env/clock.h"
#include "common/tls/credentials.h"

namespace borealis::rpc {

inline constexpr size_t kAdminMessageMax = 16u << 20;

// Who may call, where TLS says who calls: any program of the cluster what only reads, the operator
// and admins all else. Without TLS everybody may everything.
enum class Access : uint8_t { kReads, kActs };

// Handlers run on gRPC's threads, several at once: a handler posts to its loop and waits
// (RunOnLoop), and must not take longer than the caller's deadline. Unknown methods answer
// kUnsupported, malformed messages kInvalidArgument.
class AdminServer {
 public:
  AdminServer();
  ~AdminServer();  // stops

  // Before Start(). Method "/borealis.v1.StorageAdmin/Status".
  template <typename Request, typename Response>
  void Handle(const std::string& method, std::function<Result<Response>(const Request&)> handler,
              Access access = Access::kActs) {
    HandleRaw(
        method,
        [handler = std::move(handler)](const std::string& in) -> Result<std::string> {
          Request request;
          if (!request.ParseFromString(in)) return InvalidArgument("malformed request message");
          Result<Response> response = handler(request);
          if (!response.ok()) return response.status();
          return response->SerializeAsString();
        },
        access);
  }
  using RawHandler = std::function<Result<std::string>(const std::string&)>;
  void HandleRaw(const std::string& method, RawHandler handler, Access access = Access::kActs);
  // Before Start(), for a method that has a handler. Each call keeps what `acquire` returns from
  // before its handler runs until its answer has been sent, or the call is cancelled.
  using Hold = std::shared_ptr<void>;
  void HoldUntilAnswered(const std::string& method, std::function<Hold()> acquire);

  // Before Start(). Callers show a certificate of the cluster, and are refused with
  // kUnauthenticated when it is another cluster's or their role may not call the method.
  // `on_refused` (any thread) hears of it.
  void UseTls(std::shared_ptr<const tls::Credentials> credentials,
              std::function<void(const Status&)> on_refused = {});

  // "host:port"; the error names it. Port 0: see port().
  Status Start(const std::string& address);
  // Refuses new calls, waits for running ones (at most a second, then cancels them). Idempotent.
  void Stop();
  uint16_t port() const;

  // Fault hook: calls that arrive in this time are answered only after it. Any thread.
  void PauseFor(env::Duration duration);

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace borealis::rpc
