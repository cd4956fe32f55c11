#include "bench/commits/tpcb_load.h"

#include <algorithm>
#include <cinttypes>
#include <cstdio>
#include <list>

#include "common/locks/certified.h"
#include "common/locks/client.h"

namespace borealis::bench {
namespace {

using storage_client::StorageClient;
using wire::AccessKind;

constexpr std::chrono::milliseconds kTpcbTimeout{30'000};
constexpr size_t kRowBytes = 100;
struct Table {
  TableId id;
  uint64_t rows_of_writer = 0;  // 0: it gets a new row, without a lock
};
constexpr Table kTables[] = {{TableId(1'000'001), 10'000},
                             {TableId(1'000'002), 2000},
                             {TableId(1'000'003), 200},
                             {TableId(1'000'004), 0}};

class TpcbLoad {
 public:
  TpcbLoad(env::Loop& loop, const TpcbOptions& options)
      : loop_(loop), options_(options), fibers_(loop) {}

  void AddClient(StorageClient* storage, uint64_t writer) {
    fibers_.Spawn("client", [this, storage, writer] {
      while (!stopping_ && status_.ok()) {
        const locks::Owner owner = storage->lock_client()->Open(0);
        const Result<Version> committed = Transact(storage, writer, owner);
        storage->lock_client()->Close(owner, committed.ok() ? *committed : Version(), true);
        if (!committed.ok()) status_ = committed.status();
        ++transactions_;
      }
    });
  }

  Status Run() {
    const env::MonotonicTime began = loop_.clock().Monotonic();
    env::Duration elapsed{};
    while (status_.ok() && elapsed < options_.duration &&
           env::FiberSleep(std::chrono::seconds(1)).ok()) {
      elapsed = loop_.clock().Monotonic() - began;
      std::printf("{\"seconds\": %.3f, \"transactions\": %" PRIu64 "}\n",
                  std::chrono::duration<double>(elapsed).count(), transactions_);
      std::fflush(stdout);
    }
    stopping_ = true;
    fibers_.Wait();
    return status_;
  }

 private:
  Result<Version> Transact(StorageClient* storage, uint64_t writer, const locks::Owner& owner) {
    locks::Client& client = *storage->lock_client();
    wire::RequestBuilder request;
    for (const auto& [table, rows] : kTables) {
      Version base = storage->local_version();
      locks::AddTableLock({table, wire::LockKind::kRowExclusive, {}, base}, &request);
      request.AddPoint(AccessKind::kRead, wire::Op::kNone, locks::DefinitionMarker(table, false),
                       {}, base);
      const bool shared = random_.Uniform(100) < options_.shared_percent;
      const uint64_t home = shared ? random_.Uniform(options_.writers) : writer;
      Bytes key = wire::MakeKeyPrefix(wire::Keyspace::kUser, table, IndexId(1));
      PutU64BE(&key, rows > 0 ? home * rows + random_.Uniform(rows) : ++last_row_id_);
      if (rows > 0) {
        env::FiberPromise<locks::LockAnswer> promise(loop_);
        client.Acquire(owner, {.items = {{key, wire::LockKind::kNoKeyUpdate}}, .snapshot = base},
                       [promise](locks::LockAnswer answer) { promise.Set(std::move(answer)); });
        ASSIGN_OR_RETURN(const locks::LockAnswer answer, promise.future().GetFor(kTpcbTimeout));
        if (!answer.items.empty()) base = answer.version;
      }
      request.AddPoint(AccessKind::kNoKeyUpdate, wire::Op::kPut, key, row_, base);
    }
    const TxnId id = storage->NextTxnId();
    client.Committing(owner, id.sequence);
    ASSIGN_OR_RETURN(const wire::Verdict verdict, storage->Commit(id, request, kTpcbTimeout));
    if (verdict.kind != wire::VerdictKind::kAccepted) return Internal("a commit was rejected");
    return verdict.version;
  }

  env::Loop& loop_;
  const TpcbOptions& options_;
  env::FiberGroup fibers_;
  env::SeededRandom random_{1};
  const Bytes row_ = Bytes(kRowBytes, 'v');
  uint64_t last_row_id_ = 0;
  uint64_t transactions_ = 0;
  bool stopping_ = false;
  Status status_;
};

}  // namespace

Status RunTpcb(env::Loop& loop, env::Network& network, const obs::Logger& logger,
               const TpcbOptions& options) {
  obs::Registry metrics;
  std::list<StorageClient> writers;
  Status status;
  while (status.ok() && writers.size() < options.writers) {
    storage_client::StorageClientOptions storage = options.storage;
    storage.writer_name += "-" + std::to_string(writers.size());
    status = writers.emplace_back(loop, network, env::SystemRandom(), logger, &metrics, storage)
                 .Open(kTpcbTimeout);
  }
  if (status.ok()) {
    TpcbLoad load(loop, options);
    uint64_t number = 0;
    for (StorageClient& writer : writers) {
      writer.SetReadFloor([first = writer.local_version()](env::MonotonicTime) { return first; });
      for (uint64_t i = 0; i < options.clients; ++i) load.AddClient(&writer, number);
      ++number;
    }
    status = load.Run();
  }
  for (StorageClient& writer : writers) writer.Stop();
  return status;
}

}  // namespace borealis::bench
