// Sends the chunks of one large transaction in order, and decides how large they are and how many
// are in flight (docs/design/large-transactions.md, "Small commits beside it"). Internal to the
// module. Used by the transaction's fiber.
#pragma once

#include <cstddef>
#include <deque>

#include "common/env/fiber.h"
#include "common/wire/messages.h"
#include "common/wire/request.h"
#include "writer-node/storage_client/storage.h"

namespace borealis::txn {

class ChunkSender {
 public:
  // Borrows the storage. `timeout` is that of each chunk.
  ChunkSender(storage_client::Storage* storage, storage_client::Milliseconds timeout);

  // Returns whether the chunk has reached the size at which it should be sent.
  bool IsFull(const wire::RequestBuilder& chunk) const;
  // Blocks until there is room for another chunk. Returns false once one has failed.
  bool Send(wire::RequestBuilder chunk);
  // Waits for all chunks; must be called. Returns the first error or verdict that is not kStaged,
  // or else kStaged.
  Result<wire::Verdict> Finish();

 private:
  struct InFlight {
    env::FiberFuture<wire::Verdict> verdict;
    env::MonotonicTime sent_at;
  };

  bool ok() const { return outcome_.ok() && outcome_->kind == wire::VerdictKind::kStaged; }
  // Waits for the oldest chunk, and adjusts the size of those that follow.
  void AwaitOldest();

  storage_client::Storage* const storage_;
  const storage_client::Milliseconds timeout_;
  env::Loop& loop_;
  env::FiberGroup fibers_;  // one for each chunk in flight
  std::deque<InFlight> in_flight_;
  Result<wire::Verdict> outcome_;
  size_t weight_max_;
  Version version_;  // of the stream at the last verdict
  env::MonotonicTime last_verdict_{};
  env::MonotonicTime busy_until_{};
  env::Duration last_took_{};
};

}  // namespace borealis::txn
