// Plays writers that run TPC-B, without SQL: each transaction sends the lock requests and the
// commit request that a real one does, and each writer follows the applied stream.
#pragma once

#include "writer-node/storage_client/storage_client.h"

namespace borealis::bench {

struct TpcbOptions {
  storage_client::StorageClientOptions storage;
  uint64_t writers = 1;
  uint64_t clients = 1;         // of each writer
  uint64_t shared_percent = 0;  // of the rows are drawn from any writer's range
  env::Duration duration{};
};

// Prints the totals as a line of JSON every second. Fails if a commit is rejected. Requires a
// fiber.
Status RunTpcb(env::Loop& loop, env::Network& network, const obs::Logger& logger,
               const TpcbOptions& options);

}  // namespace borealis::bench
