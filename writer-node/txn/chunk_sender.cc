// A commit that is ordered behind a chunk waits for the members to write it, and they pay for each
// key as well as for each byte. While others commit, a chunk is therefore some 100 short rows, or
// 25 of a kilobyte, and is followed by a pause as long as it took. While nobody does, chunks grow
// to their full size, and several are in flight.
#include "writer-node/txn/chunk_sender.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace borealis::txn {
namespace {

constexpr size_t kAccessWeight = 256;  // in bytes
constexpr size_t kChunkWeightMin = 32u << 10;
constexpr size_t kChunkWeightMax = 8u << 20;
constexpr size_t kChunksInFlightMax = 3;
constexpr env::Duration kOthersBusyFor = std::chrono::milliseconds(100);
constexpr env::Duration kChunkPauseMax = std::chrono::milliseconds(100);
constexpr env::Duration kSlowChunk = std::chrono::milliseconds(200);

wire::Verdict StagedVerdict() {
  wire::Verdict verdict;
  verdict.kind = wire::VerdictKind::kStaged;
  return verdict;
}

}  // namespace

ChunkSender::ChunkSender(storage_client::Storage* storage, storage_client::Milliseconds timeout)
    : storage_(storage),
      timeout_(timeout),
      loop_(env::CurrentFiberLoop()),
      fibers_(loop_),
      outcome_(StagedVerdict()),
      weight_max_(kChunkWeightMin),
      version_(storage->local_version()) {}

bool ChunkSender::IsFull(const wire::RequestBuilder& chunk) const {
  return chunk.encoded_bytes() + kAccessWeight * chunk.access_count() >= weight_max_;
}

bool ChunkSender::Send(wire::RequestBuilder chunk) {
  const env::FiberPromise<wire::Verdict> promise(loop_);
  in_flight_.push_back({promise.future(), loop_.clock().Monotonic()});
  // The storage sends requests in the order of their ids.
  fibers_.Spawn("chunk", [this, promise, id = storage_->NextTxnId(), chunk = std::move(chunk)] {
    promise.Set(storage_->Commit(id, chunk, timeout_));
  });
  while (in_flight_.size() >= (weight_max_ == kChunkWeightMax ? kChunksInFlightMax : 1)) {
    AwaitOldest();
  }
  if (ok() && last_verdict_ < busy_until_) {
    const Status slept = env::FiberSleep(std::min(last_took_, kChunkPauseMax));
    if (!slept.ok()) outcome_ = slept;
  }
  return ok();
}

void ChunkSender::AwaitOldest() {
  Result<wire::Verdict> verdict = in_flight_.front().verdict.GetUncancellable();
  const env::MonotonicTime now = loop_.clock().Monotonic();
  last_took_ = now - std::max(in_flight_.front().sent_at, last_verdict_);
  last_verdict_ = now;
  in_flight_.pop_front();
  if (ok()) outcome_ = std::move(verdict);

  const Version version = storage_->local_version();
  if (std::exchange(version_, version) != version) busy_until_ = now + kOthersBusyFor;
  // Slow members get smaller chunks, which keeps each far from its timeout.
  const size_t next = now < busy_until_         ? kChunkWeightMin
                      : last_took_ < kSlowChunk ? weight_max_ * 4
                                                : weight_max_ / 2;
  weight_max_ = std::clamp(next, kChunkWeightMin, kChunkWeightMax);
}

Result<wire::Verdict> ChunkSender::Finish() {
  while (!in_flight_.empty()) AwaitOldest();
  fibers_.Wait();
  return outcome_;
}

}  // namespace borealis::txn
