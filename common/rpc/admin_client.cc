#include "common/rpc/admin_client.h"

#include <grpc/grpc.h>
#include <grpcpp/create_channel.h>
#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/security/credentials.h>

#include <condition_variable>
#include <map>
#include <mutex>
#include <optional>
#include <set>

#include "common/env/clock.h"
#include "common/rpc/admin_server.h"
#include "common/rpc/grpc_status.h"
#include "common/rpc/grpc_tls.h"

namespace borealis::rpc {
namespace {

constexpr env::Duration kUnusedConnectionFor = std::chrono::minutes(5);
constexpr int kReadChunkBytes = 1024;
constexpr int kReconnectMinMs = 100;
constexpr int kReconnectMaxMs = 1000;
// gRPC gives one attempt to connect, TLS handshake included, at least so long before it begins
// anew.
constexpr int kConnectTimeoutMs = 1000;
// On a busy machine handshakes that are cut short and repeated only add to the load.
constexpr int kTlsConnectTimeoutMs = 4000;

gpr_timespec Deadline(env::Duration from_now) {
  return gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC),
                      gpr_time_from_micros(from_now.count(), GPR_TIMESPAN));
}

// A server that wants TLS just hangs up on a plain client.
std::string PlainProblem(const std::string& text) {
  const bool hung_up = text.find("Socket closed") != std::string::npos;
  return hung_up ? "; does the other side want TLS (--tls-dir)?" : "";
}

Status FromGrpc(const std::string& target, const std::string& method,
                const grpc::ClientContext& context, const grpc::Status& status,
                const tls::Material* material) {
  const auto& metadata = context.GetServerTrailingMetadata();
  auto it = metadata.find(kCodeMetadata);
  if (it != metadata.end()) {  // the handler's own answer
    return Status(CodeFromName(std::string_view(it->second.data(), it->second.size())),
                  status.error_message());
  }
  return Status(FromGrpcCode(status.error_code()),
                target + " " + method + ": " + ExplainTls(status.error_message()) +
                    (material == nullptr ? PlainProblem(status.error_message())
                                         : tls::OwnProblem(*material)));
}

}  // namespace

struct AdminClient::Impl {
  struct Connection {
    std::shared_ptr<grpc::Channel> channel;
    std::unique_ptr<grpc::GenericStub> stub;
    env::MonotonicTime used;
    std::shared_ptr<const tls::Material> material;  // that it was made with; null: no TLS
  };
  struct Call {
    std::shared_ptr<Connection> connection;
    grpc::ClientContext context;
    grpc::ByteBuffer request;
    grpc::ByteBuffer response;
  };

  // These require mu.
  void DropUnused();
  std::shared_ptr<Connection> Connect(const std::string& target);
  void Retire(const std::shared_ptr<Connection>& connection);
  void Finish(std::shared_ptr<Call> call);

  // Keeps gRPC from shutting down whenever the last channel goes.
  struct Library {
    Library() { grpc_init(); }
    ~Library() { grpc_shutdown(); }
  };

  std::optional<Library> library;  // guarded by mu; from the first channel on
  CredentialsOf credentials_of;
  std::mutex mu;
  std::condition_variable changed;
  bool stopping = false;                                           // guarded by mu
  std::map<std::string, std::shared_ptr<Connection>> connections;  // guarded by mu
  // Replaced ones that calls still use: the last reference to a channel must never be dropped on
  // gRPC's own threads, which it may have to end and join.
  std::vector<std::shared_ptr<Connection>> retired;  // guarded by mu
  std::set<std::shared_ptr<Call>> running;           // guarded by mu
  size_t unfinished = 0;                             // guarded by mu: `running` and those after it
};

void AdminClient::Impl::DropUnused() {
  const env::MonotonicTime now = env::SystemClock().Monotonic();
  std::erase_if(retired, [](const auto& connection) { return connection.use_count() == 1; });
  std::erase_if(connections, [&](const auto& entry) {
    const bool unused = now - entry.second->used > kUnusedConnectionFor;
    if (unused) Retire(entry.second);
    return unused;
  });
}

std::shared_ptr<AdminClient::Impl::Connection> AdminClient::Impl::Connect(
    const std::string& target) {
  if (!library) library.emplace();
  DropUnused();
  std::shared_ptr<const tls::Material> material;
  if (const auto credentials = credentials_of(target)) material = credentials->current();
  std::shared_ptr<Connection>& connection = connections[target];
  if (connection == nullptr || connection->material != material) {
    Retire(connection);
    grpc::ChannelArguments args;
    args.SetInt(GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, kReconnectMinMs);
    args.SetInt(GRPC_ARG_MIN_RECONNECT_BACKOFF_MS,
                material == nullptr ? kConnectTimeoutMs : kTlsConnectTimeoutMs);
    args.SetInt(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, kReconnectMaxMs);
    args.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
    args.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
    // The operator may have a channel to many pods, and its messages are small.
    args.SetInt(GRPC_ARG_ENABLE_CHANNELZ, 0);
    args.SetInt(GRPC_ARG_HTTP2_BDP_PROBE, 0);
    args.SetInt(GRPC_ARG_TCP_READ_CHUNK_SIZE, kReadChunkBytes);
    args.SetMaxReceiveMessageSize(kAdminMessageMax);
    args.SetMaxSendMessageSize(kAdminMessageMax);
    connection = std::make_shared<Connection>();
    connection->material = material;
    connection->channel = grpc::CreateCustomChannel(
        target,
        material == nullptr ? grpc::InsecureChannelCredentials() : MakeChannelCredentials(material),
        args);
    connection->stub = std::make_unique<grpc::GenericStub>(connection->channel);
  }
  connection->used = env::SystemClock().Monotonic();
  return connection;
}

void AdminClient::Impl::Retire(const std::shared_ptr<Connection>& connection) {
  if (connection != nullptr) retired.push_back(connection);
}

// On one of gRPC's threads. The call and its context go before the client may end, while the
// connection has another owner still.
void AdminClient::Impl::Finish(std::shared_ptr<Call> call) {
  std::shared_ptr<Connection> connection = call->connection;
  {
    std::lock_guard lock(mu);
    running.erase(call);
  }
  call.reset();
  std::lock_guard lock(mu);
  connection.reset();
  --unfinished;
  changed.notify_all();
}

AdminClient::AdminClient(std::shared_ptr<const tls::Credentials> credentials)
    : impl_(std::make_unique<Impl>()) {
  TameGrpcLog();
  impl_->credentials_of = [all = std::move(credentials)](const std::string&) { return all; };
}

std::unique_ptr<AdminClient> AdminClient::ForTargets(CredentialsOf credentials_of) {
  auto client = std::make_unique<AdminClient>();
  client->impl_->credentials_of = std::move(credentials_of);
  return client;
}

AdminClient::~AdminClient() {
  std::unique_lock lock(impl_->mu);
  impl_->stopping = true;
  for (const auto& call : impl_->running) call->context.TryCancel();
  impl_->changed.wait(lock, [this] { return impl_->unfinished == 0; });
}

void AdminClient::DropUnused() {
  std::lock_guard lock(impl_->mu);
  impl_->DropUnused();
}

void AdminClient::CallRawAsync(const std::string& target, const std::string& method,
                               std::string request, env::Duration timeout,
                               std::function<void(Result<std::string>)> done) {
  auto call = std::make_shared<Impl::Call>();
  {
    std::lock_guard lock(impl_->mu);
    if (!impl_->stopping) {
      call->connection = impl_->Connect(target);
      impl_->running.insert(call);
      ++impl_->unfinished;
    }
  }
  if (call->connection == nullptr) return done(Cancelled("client stopped"));
  call->context.set_deadline(Deadline(timeout));
  grpc::Slice slice(request);
  call->request = grpc::ByteBuffer(&slice, 1);
  call->connection->stub->UnaryCall(
      &call->context, method, grpc::StubOptions(), &call->request, &call->response,
      [impl = impl_.get(), call, target, method,
       done = std::move(done)](grpc::Status status) mutable {
        Result<std::string> result = std::string();
        std::vector<grpc::Slice> slices;
        if (!status.ok()) {
          result =
              FromGrpc(target, method, call->context, status, call->connection->material.get());
        } else if (!call->response.Dump(&slices).ok()) {
          result = Corruption("unreadable answer from " + target);
        }
        for (const grpc::Slice& part : slices) {
          result->append(reinterpret_cast<const char*>(part.begin()), part.size());
        }
        slices.clear();
        done(std::move(result));
        impl->Finish(std::move(call));
      });
}

Result<std::string> AdminClient::CallRaw(const std::string& target, const std::string& method,
                                         std::string request, env::Duration timeout) {
  std::mutex mu;
  std::condition_variable changed;
  std::optional<Result<std::string>> answer;
  CallRawAsync(target, method, std::move(request), timeout, [&](Result<std::string> result) {
    std::lock_guard lock(mu);
    answer.emplace(std::move(result));
    changed.notify_all();
  });
  std::unique_lock lock(mu);
  changed.wait(lock, [&] { return answer.has_value(); });
  return std::move(*answer);
}

}  // namespace borealis::rpc
