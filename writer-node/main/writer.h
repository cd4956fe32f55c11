// A writer's parts on its loops: storage client, transactions, catalog, sessions; start, health,
// end. Sessions run on all loops, and everything else on the first.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "common/base/version.h"
#include "common/env/fiber.h"
#include "common/env/loop_group.h"
#include "common/env/net.h"
#include "common/obs/log.h"
#include "common/obs/metrics.h"
#include "proto/admin.pb.h"
#include "writer-node/buffer_pool/pool.h"
#include "writer-node/buffer_pool/verifier.h"
#include "writer-node/catalog/analyzer.h"
#include "writer-node/catalog/catalog.h"
#include "writer-node/catalog/sweeper.h"
#include "writer-node/main/flags.h"
#include "writer-node/main/load_meter.h"
#include "writer-node/main/memory_budget.h"
#include "writer-node/session/pooling/proxy_server.h"
#include "writer-node/session/session_manager.h"
#include "writer-node/storage_client/storage_client.h"
#include "writer-node/txn/txn.h"

namespace borealis::writer_main {

// Loop thread only, except construction and destruction, for which the loops stand still.
class Writer {
 public:
  // Clients come over `network`, members are reached over `cluster`. `on_stopped` runs once, after
  // Shutdown() has finished. `on_fatal` does not return.
  Writer(const Flags& flags, env::LoopGroup& loops, env::Network& network, env::Network& cluster,
         obs::Registry& metrics, obs::Logger logger, std::function<void()> on_stopped,
         std::function<void(const Status&)> on_fatal);
  ~Writer();

  // Listens for clients, who are told 57P03 until the catalog is loaded, and starts the rest. The
  // error names the address.
  Status Start();
  // Drains, ends this incarnation and calls on_stopped. The second call ends all sessions at once.
  void Shutdown();
  // Idempotent; the shorter deadline wins. The number of sessions left.
  size_t Drain(env::Duration limit);
  // Replaces the server-wide defaults of session settings, which have been checked.
  void SetDefaults(tuning::SessionSettings settings) { sessions_.SetDefaults(std::move(settings)); }

  // kOk while clients are served and the last strong read succeeded.
  Status Ready() const;
  v1::WriterStatusResponse Describe() const;

 private:
  Result<std::unique_ptr<env::Listener>> Listen(const std::string& address, bool read_only);
  void Boot();
  Status BootOnce();
  Status EnsureSuperuser();
  Status EnsureSuperuserOnce();
  void WatchPassword();
  void Probe();
  void MaintainPool();
  void RunShutdown();

  const Flags flags_;
  env::Loop& loop_;
  env::Network& network_;
  env::Network& cluster_;
  const obs::Registry& metrics_;
  obs::Logger logger_;
  const std::function<void()> on_stopped_;
  MemoryBudget memory_;
  storage_client::StorageClient storage_;
  buffer_pool::Pool pool_;  // before the other observers of the stream
  const std::unique_ptr<buffer_pool::Verifier> verifier_;  // null but in the test mode
  txn::TxnManager txns_;
  catalog::Catalog catalog_;
  catalog::Sweeper sweeper_;
  catalog::AutoAnalyzer analyzer_{&catalog_};
  session::SessionManager sessions_;
  session::ProxyServer proxies_{
      &sessions_,
      {flags_.storage.cluster, flags_.storage.zone, flags_.read_only,
       [this] { return Ready().ok(); },
       flags_.tls.cluster != nullptr&& flags_.tls.mode == tls::Mode::kRequire}};
  LoadMeter load_{&sessions_};
  std::unique_ptr<env::Listener> listener_;
  std::unique_ptr<env::Listener> read_only_listener_;
  env::FiberGroup fibers_;
  env::FiberHandle shutdown_;

  std::optional<std::string> password_;  // the superuser's, as the file said last
  bool registered_ = false;
  bool serving_ = false;
  bool stopping_ = false;
  Status last_probe_ = Unavailable("starting");
};

}  // namespace borealis::writer_main
