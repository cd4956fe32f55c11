#include "toolkit/clusters/forwarder.h"

#include <atomic>
#include <list>
#include <mutex>
#include <utility>
#include <vector>

#include "common/env/polled_socket.h"
#include "common/env/random.h"
#include "common/env/thread.h"
#include "operator/specs/network_policies.h"
#include "operator/specs/specs.h"
#include "toolkit/clusters/overview.h"
#include "toolkit/clusters/relay.h"

namespace borealis::plugin {
namespace {

constexpr size_t kConnectionsMax = 1000;  // each has a thread
constexpr std::chrono::seconds kTunnelTimeout{10};
constexpr std::chrono::milliseconds kRetryPause{250};

// Returns the names of the pods that the matching Service would lead to.
std::vector<std::string> Candidates(const std::vector<Json>& pods, const ForwardOptions& options) {
  std::vector<std::string> writers, readers;
  for (const Json& pod : pods) {
    if (!IsServing(pod) || (!options.pod.empty() && kube::Name(pod) != options.pod)) continue;
    const std::string role = kube::Label(pod, specs::kRoleLabel);
    if (role == "writer") writers.push_back(kube::Name(pod));
    if (role == "reader") readers.push_back(kube::Name(pod));
  }
  return (options.read_only || !options.pod.empty()) && !readers.empty() ? readers : writers;
}

}  // namespace

struct Forwarder::Impl {
  struct Connection {
    env::Thread thread;
    std::atomic<bool> ended{false};
  };

  Impl(KubeClient& kube_client, ForwardOptions forward_options)
      : client(kube_client), options(std::move(forward_options)) {}

  void AcceptAll();
  void Serve(env::PolledSocket& socket);
  Status TryServingPods(Relay& relay);
  void Report(const Status& error);

  KubeClient& client;
  const ForwardOptions options;
  std::unique_ptr<env::PolledListener> listener;
  kube::Stopper stopper;
  env::Thread acceptor;
  std::atomic<uint64_t> turn{env::SystemRandom().Uniform(1 << 20)};
  mutable std::mutex mu;
  Status last_error;  // guarded by mu
};

void Forwarder::Impl::AcceptAll() {
  std::list<Connection> connections;
  for (;;) {
    Result<std::unique_ptr<env::PolledSocket>> socket = listener->Accept();
    if (stopper.stopped()) break;
    connections.remove_if([](Connection& connection) {
      if (!connection.ended) return false;
      connection.thread.Join();
      return true;
    });
    if (!socket.ok()) {
      Report(socket.status());
      stopper.WaitFor(kRetryPause);
    } else if (connections.size() >= kConnectionsMax) {
      Report(ResourceExhausted("more than " + std::to_string(kConnectionsMax) + " connections"));
    } else {
      Connection& connection = connections.emplace_back();
      connection.thread =
          env::Thread("forward", [this, &connection, peer = *std::move(socket)]() mutable {
            Serve(*peer);
            peer.reset();
            connection.ended = true;
          });
    }
  }
  for (Connection& connection : connections) connection.thread.Join();
}

void Forwarder::Impl::Serve(env::PolledSocket& socket) {
  Relay relay(socket, stopper);
  const env::MonotonicTime deadline = env::SystemClock().Monotonic() + options.patience;
  for (;;) {
    const Status status = TryServingPods(relay);
    if (status.ok()) return;
    if (relay.pinned() || status.code() == Code::kUnauthenticated ||
        env::SystemClock().Monotonic() >= deadline) {
      return Report(status);
    }
    if (stopper.WaitFor(kRetryPause) || !relay.ClientIsThere()) return;
  }
}

// Lists the pods for each connection. That costs one call, and is never out of date.
Status Forwarder::Impl::TryServingPods(Relay& relay) {
  ASSIGN_OR_RETURN(const kube::ListResult pods,
                   client.List(kube::Pods(), options.ns, ClusterSelector(options.cluster)));
  const std::vector<std::string> names = Candidates(pods.items, options);
  const int port = options.read_only ? specs::kReadOnlySqlPort : specs::kSqlPort;
  Status status = Unavailable(options.pod.empty() ? "no pod of " + options.cluster + " is serving"
                                                  : "the pod " + options.pod + " is not serving");
  const uint64_t first = turn++;
  for (size_t i = 0; i < names.size() && !stopper.stopped(); ++i) {
    const std::string& name = names[(first + i) % names.size()];
    const Result<std::unique_ptr<Tunnel>> tunnel =
        client.OpenTunnel(options.ns, name, port, kTunnelTimeout);
    status = (tunnel.ok() ? relay.Run(**tunnel) : tunnel.status()).WithContext("pod " + name);
    if (status.ok() || relay.pinned() || status.code() == Code::kUnauthenticated) break;
  }
  return status;
}

void Forwarder::Impl::Report(const Status& error) {
  if (options.on_error) options.on_error(error);
  const std::lock_guard lock(mu);
  last_error = error;
}

Result<std::unique_ptr<Forwarder>> Forwarder::Start(KubeClient& client, ForwardOptions options) {
  auto impl = std::make_unique<Impl>(client, std::move(options));
  ASSIGN_OR_RETURN(impl->listener,
                   env::PolledListener::Listen(impl->options.address, impl->options.port));
  impl->acceptor = env::Thread("accept", [self = impl.get()] { self->AcceptAll(); });
  return std::unique_ptr<Forwarder>(new Forwarder(std::move(impl)));
}

Forwarder::Forwarder(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

Forwarder::~Forwarder() {
  impl_->stopper.Stop();
  impl_->listener->Shutdown();
  impl_->acceptor.Join();
}

uint16_t Forwarder::port() const {
  return impl_->listener->port();
}

Status Forwarder::last_error() const {
  const std::lock_guard lock(impl_->mu);
  return impl_->last_error;
}

}  // namespace borealis::plugin
