#include "common/rpc/admin_server.h"

#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/server.h>
#include <grpcpp/server_builder.h>

#include <atomic>
#include <condition_variable>
#include <map>
#include <mutex>

#include "common/base/check.h"
#include "common/env/thread.h"
#include "common/rpc/grpc_status.h"
#include "common/rpc/grpc_tls.h"

namespace borealis::rpc {
namespace {

// Handlers block (on a loop, or in a pause), so they do not run on gRPC's own two or so threads.
constexpr size_t kHandlerThreads = 4;
constexpr size_t kCallsWaitingMax = 256;
constexpr env::Duration kStopGrace = std::chrono::seconds(1);
// A caller that connects and does not get on with TLS is cut off.
constexpr int kHandshakeTimeoutMs = 5000;

gpr_timespec Deadline(env::Duration from_now) {
  return gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC),
                      gpr_time_from_micros(from_now.count(), GPR_TIMESPAN));
}

bool ReadBuffer(grpc::ByteBuffer& buffer, std::string* out) {
  std::vector<grpc::Slice> slices;
  if (!buffer.Dump(&slices).ok()) return false;
  for (const grpc::Slice& slice : slices) {
    out->append(reinterpret_cast<const char*>(slice.begin()), slice.size());
  }
  return true;
}

}  // namespace

struct AdminServer::Impl : public grpc::CallbackGenericService {
  class Call;

  grpc::ServerGenericBidiReactor* CreateReactor(
      grpc::GenericCallbackServerContext* context) override;

  // Blocks while the server is paused.
  void WaitWhilePaused();
  Result<std::string> Run(const grpc::GenericCallbackServerContext& context,
                          const std::string& request, Hold* hold);
  // Whether the caller may call a method with that access.
  Status Authorize(const grpc::AuthContext& caller, const std::string& method, Access access) const;

  struct Method {
    RawHandler handler;
    Access access;
    std::function<Hold()> acquire = {};
  };
  // Outlives the server, whose handshakes ask it for new files. Null: no TLS.
  std::shared_ptr<grpc::ServerCredentials> tls;
  std::map<std::string, Method> handlers;               // constant after Start()
  std::shared_ptr<const tls::Credentials> credentials;  // constant after Start(); null: no TLS
  std::function<void(const Status&)> on_refused;        // constant after Start()
  std::unique_ptr<grpc::Server> server;
  std::unique_ptr<env::WorkerPool> pool;
  std::atomic<uint16_t> port{0};

  std::mutex mu;
  std::condition_variable changed;
  bool stopping = false;              // guarded by mu
  env::MonotonicTime paused_until{};  // guarded by mu
};

// One unary call, which the generic service shows as a stream of one message each way. Deletes
// itself when gRPC is done with it; every path ends in exactly one Finish.
class AdminServer::Impl::Call : public grpc::ServerGenericBidiReactor {
 public:
  Call(Impl* impl, grpc::GenericCallbackServerContext* context) : impl_(impl), context_(context) {
    StartRead(&request_);
  }

  void OnReadDone(bool ok) override {
    if (!ok) return Fail(InvalidArgument("no request message"));
    Status queued = impl_->pool->Submit([this] { Run(); });
    if (!queued.ok()) Fail(queued);
  }
  void OnDone() override { delete this; }

 private:
  void Run() {
    impl_->WaitWhilePaused();
    std::string request;
    if (!ReadBuffer(request_, &request)) return Fail(InvalidArgument("unreadable request message"));
    Result<std::string> response = impl_->Run(*context_, request, &hold_);
    if (!response.ok()) return Fail(response.status());
    grpc::Slice slice(*response);
    response_ = grpc::ByteBuffer(&slice, 1);
    StartWriteAndFinish(&response_, grpc::WriteOptions(), grpc::Status::OK);
  }
  void Fail(const Status& status) {
    context_->AddTrailingMetadata(kCodeMetadata, std::string(CodeName(status.code())));
    Finish(grpc::Status(ToGrpcCode(status.code()), status.message()));
  }

  Impl* const impl_;
  grpc::GenericCallbackServerContext* const context_;
  grpc::ByteBuffer request_;
  grpc::ByteBuffer response_;
  Hold hold_;
};

grpc::ServerGenericBidiReactor* AdminServer::Impl::CreateReactor(
    grpc::GenericCallbackServerContext* context) {
  return new Call(this, context);
}

void AdminServer::Impl::WaitWhilePaused() {
  std::unique_lock lock(mu);
  for (;;) {
    const env::Duration left = paused_until - env::SystemClock().Monotonic();
    if (stopping || left <= env::Duration(0)) return;
    changed.wait_for(lock, left);
  }
}

Result<std::string> AdminServer::Impl::Run(const grpc::GenericCallbackServerContext& context,
                                           const std::string& request, Hold* hold) {
  const auto it = handlers.find(context.method());
  // Who may not act learns nothing, not even which methods there are.
  if (credentials != nullptr) {
    const Access access = it == handlers.end() ? Access::kActs : it->second.access;
    const Status allowed = Authorize(*context.auth_context(), context.method(), access);
    if (!allowed.ok()) {
      if (on_refused) on_refused(allowed);
      return allowed;
    }
  }
  if (it == handlers.end()) return Unsupported("unknown method " + context.method());
  if (it->second.acquire) *hold = it->second.acquire();
  return it->second.handler(request);
}

Status AdminServer::Impl::Authorize(const grpc::AuthContext& caller, const std::string& method,
                                    Access access) const {
  ASSIGN_OR_RETURN(const pki::Identity who, CallerOf(caller));
  const pki::Identity own = credentials->current()->identity;
  if (who.cluster != own.cluster) {
    return Status(Code::kUnauthenticated, "the caller's certificate is of cluster " +
                                              who.cluster.ToString() + ", and this is " +
                                              pki::ToText(own) + " of cluster " +
                                              own.cluster.ToString());
  }
  const bool may_act = who.role == "operator" || who.role == "admin";
  if (access == Access::kReads || may_act) return Status::Ok();
  return Status(Code::kUnauthenticated,
                pki::ToText(who) + " may not call " + method + ": only operator and admin may");
}

AdminServer::AdminServer() : impl_(std::make_unique<Impl>()) {
  TameGrpcLog();
}
AdminServer::~AdminServer() {
  Stop();
}

void AdminServer::HandleRaw(const std::string& method, RawHandler handler, Access access) {
  BOREALIS_CHECK(impl_->server == nullptr && !impl_->handlers.contains(method));
  impl_->handlers[method] = {std::move(handler), access};
}

void AdminServer::HoldUntilAnswered(const std::string& method, std::function<Hold()> acquire) {
  BOREALIS_CHECK(impl_->server == nullptr);
  impl_->handlers.at(method).acquire = std::move(acquire);
}

void AdminServer::UseTls(std::shared_ptr<const tls::Credentials> credentials,
                         std::function<void(const Status&)> on_refused) {
  BOREALIS_CHECK(impl_->server == nullptr);
  impl_->credentials = std::move(credentials);
  impl_->on_refused = std::move(on_refused);
}

Status AdminServer::Start(const std::string& address) {
  BOREALIS_CHECK(impl_->server == nullptr);
  impl_->pool = std::make_unique<env::WorkerPool>("admin", kHandlerThreads, kCallsWaitingMax);
  grpc::ServerBuilder builder;
  int port = 0;
  const std::string listen = address.starts_with(':') ? "[::]" + address : address;
  if (impl_->credentials != nullptr) impl_->tls = MakeServerCredentials(impl_->credentials);
  builder.AddListeningPort(
      listen, impl_->tls != nullptr ? impl_->tls : grpc::InsecureServerCredentials(), &port);
  builder.AddChannelArgument(GRPC_ARG_SERVER_HANDSHAKE_TIMEOUT_MS, kHandshakeTimeoutMs);
  // Without this two servers could share a port and each get half of the calls.
  builder.AddChannelArgument(GRPC_ARG_ALLOW_REUSEPORT, 0);
  builder.SetMaxReceiveMessageSize(kAdminMessageMax);
  builder.SetMaxSendMessageSize(kAdminMessageMax);
  builder.RegisterCallbackGenericService(impl_.get());
  impl_->server = builder.BuildAndStart();
  if (impl_->server == nullptr || port == 0) {
    impl_->server.reset();
    return Unavailable("cannot listen on " + address);
  }
  impl_->port = static_cast<uint16_t>(port);
  return Status::Ok();
}

void AdminServer::Stop() {
  {
    std::lock_guard lock(impl_->mu);
    impl_->stopping = true;
  }
  impl_->changed.notify_all();
  if (impl_->server != nullptr) {
    impl_->server->Shutdown(Deadline(kStopGrace));
    impl_->server.reset();
  }
  if (impl_->pool != nullptr) impl_->pool->Stop();
}

uint16_t AdminServer::port() const {
  return impl_->port;
}

void AdminServer::PauseFor(env::Duration duration) {
  {
    std::lock_guard lock(impl_->mu);
    impl_->paused_until = env::SystemClock().Monotonic() + duration;
  }
  impl_->changed.notify_all();
}

}  // namespace borealis::rpc
