// Finds the version that a strong read has to see: by a round that all waiting sessions share
// (docs/design/reads.md), or under a read lease (docs/design/read-leases.md).
//
// Loop thread only.
#pragma once

#include <memory>
#include <optional>

#include "common/env/fiber.h"
#include "common/leases/holder.h"
#include "common/obs/metrics.h"
#include "writer-node/storage_client/applied_stream.h"
#include "writer-node/storage_client/members.h"

namespace borealis::storage_client {

class StrongReads {
 public:
  // Borrows its arguments. Without a `lease_clock` no lease is taken.
  StrongReads(env::Loop& loop, Members* members, AppliedStream* stream, obs::Registry* metrics,
              const env::Clock* lease_clock);

  // Asks the leader, one round after the other, until the calling fiber is cancelled.
  void Run();
  // Fails the reads that wait for the next round with kCancelled.
  void Stop();

  // Returns a version that covers every commit acknowledged before the call, and blocks the fiber
  // unless a lease has the answer. Fails with kUnavailable after the timeout.
  Result<Version> Read(env::Duration timeout);

  // Takes the payload of a kLeaseNotice frame.
  void OnNotice(MemberId from, ByteView payload);
  // Gives up the lease for good, so that commits need not wait for its end.
  void ReleaseLease();

 private:
  struct Round {
    explicit Round(env::Loop& loop) : answered(loop) {}
    env::FiberEvent answered;
    env::MonotonicTime deadline{};  // the latest of its readers'
    std::optional<Result<Version>> version;
  };

  std::optional<Version> ReadUnderLease();
  Result<Version> AskLeader(env::MonotonicTime deadline);
  void SendToLeader(MemberId leader, const std::optional<wire::LeaseMessage>& message);

  env::Loop& loop_;
  Members* const members_;
  AppliedStream* const stream_;
  const env::Clock* const lease_clock_;
  std::shared_ptr<Round> next_;  // shared with its readers; null while there are none
  env::FiberEvent round_wanted_;
  leases::Holder holder_;
  MemberId grantor_;
  env::FiberEvent noticed_;
  obs::Counter& rounds_;
  obs::Counter& lease_reads_;
};

}  // namespace borealis::storage_client
