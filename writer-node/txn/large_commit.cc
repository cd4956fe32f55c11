// The commit of a large transaction (docs/design/large-transactions.md): its accesses go out in
// chunks, one after the other, each answered before the next leaves; the final part, a request like
// any other, carries what has to be judged or seen where the transaction commits: its reads, and
// the catalog's rows, which every writer follows in the applied stream.
#include <algorithm>
#include <chrono>

#include "common/env/fiber.h"
#include "writer-node/txn/local_tables.h"
#include "writer-node/txn/txn.h"
#include "writer-node/txn/write_buffer.h"

namespace borealis::txn {
namespace {

using std::chrono::milliseconds;

// Others' commits wait for a chunk to be written by the members, who pay for each key as well as
// for each byte. While others commit, a chunk is some 100 short rows, or 25 of a kilobyte, and is
// followed by a pause as long as it took. While nobody does, chunks grow and follow each other at
// once.
class ChunkPacer {
 public:
  explicit ChunkPacer(const storage_client::Storage* storage)
      : storage_(storage), version_(storage->local_version()) {}

  bool IsFull(const wire::RequestBuilder& chunk) const {
    return chunk.encoded_bytes() + kAccessWeight * chunk.access_count() >= weight_max_;
  }
  void BeforeSending() { sent_at_ = Now(); }

  Status AfterVerdict() {
    const env::MonotonicTime now = Now();
    const env::Duration took = now - sent_at_;
    if (storage_->local_version() != version_) busy_until_ = now + kBusyFor;
    version_ = storage_->local_version();
    if (now < busy_until_) {
      weight_max_ = kWeightMin;
      return env::FiberSleep(std::min<env::Duration>(took, kPauseMax));
    }
    // Slow members get smaller chunks, which keeps each far from its timeout.
    const size_t next = took < kSlowChunk ? weight_max_ * 2 : weight_max_ / 2;
    weight_max_ = std::clamp(next, kWeightMin, kWeightMax);
    return Status::Ok();
  }

 private:
  static constexpr size_t kAccessWeight = 256;  // in bytes
  static constexpr size_t kWeightMin = 32u << 10;
  static constexpr size_t kWeightMax = 4u << 20;
  static constexpr milliseconds kBusyFor{100};
  static constexpr milliseconds kPauseMax{100};
  static constexpr milliseconds kSlowChunk{200};

  static env::MonotonicTime Now() { return env::CurrentFiberLoop().clock().Monotonic(); }

  const storage_client::Storage* const storage_;
  Version version_;
  size_t weight_max_ = kWeightMin;
  env::MonotonicTime sent_at_{};
  env::MonotonicTime busy_until_{};
};

bool IsSystem(ByteView key) {
  return static_cast<uint8_t>(key[0]) == static_cast<uint8_t>(wire::Keyspace::kSystem);
}

}  // namespace

// The accesses come in the same order each time: a verdict names one by its place in it. `on_chunk`
// says whether to go on.
Status Txn::CutIntoChunks(const OnChunk& on_chunk, wire::RequestBuilder* rest) const {
  uint64_t before = 0;
  wire::RequestBuilder chunk;
  ChunkPacer pacer(manager_->storage_);
  const auto flush = [&]() -> Result<bool> {
    if (chunk.access_count() == 0) return true;
    chunk.SetPart({wire::Part::kChunk, id_.sequence, before});
    before += chunk.access_count();
    pacer.BeforeSending();
    ASSIGN_OR_RETURN(const bool more, on_chunk(&chunk));
    chunk = wire::RequestBuilder();
    if (more) RETURN_IF_ERROR(pacer.AfterVerdict());
    return more;
  };
  for (WriteBuffer::Cursor own(*buffer_); own.Next();) {
    if (manager_->local_tables().Holds(own.key())) continue;
    AddAccesses(own.key(), own.access(), IsSystem(own.key()) ? rest : &chunk, rest);
    if (!pacer.IsFull(chunk) && chunk.encoded_bytes() < options_.chunk_bytes) continue;
    ASSIGN_OR_RETURN(const bool more, flush());
    if (!more) return Status::Ok();
  }
  RETURN_IF_ERROR(flush().status());
  AddReadSet(rest);
  AddFeedHead(rest);
  // Without a chunk (the catalog's rows alone) it is a whole request.
  if (before > 0) rest->SetPart({wire::Part::kFinal, 0, before});
  return buffer_->status();
}

Result<CommitResult> Txn::CommitInChunks() {
  id();
  wire::Verdict verdict;
  verdict.kind = wire::VerdictKind::kStaged;
  wire::RequestBuilder rest;
  const Status sent = CutIntoChunks(
      [&](wire::RequestBuilder* chunk) -> Result<bool> {
        if (env::FiberCancelled()) return Cancelled("the session ended during its commit");
        ASSIGN_OR_RETURN(verdict, manager_->storage_->Commit(manager_->storage_->NextTxnId(),
                                                             *chunk, options_.quorum_wait));
        return verdict.kind == wire::VerdictKind::kStaged;
      },
      &rest);
  const bool all_staged = verdict.kind == wire::VerdictKind::kStaged;
  if (!sent.ok() || !all_staged) {
    manager_->storage_->Abandon(id_);
    // That a chunk's own fate is not known does not matter: without the final part nothing
    // happened.
    if (sent.code() == Code::kOutcomeUnknown) return Unavailable(sent.message());
    if (!sent.ok()) return sent;
    return JudgeLarge(verdict, rest);
  }
  ASSIGN_OR_RETURN(verdict, manager_->storage_->Commit(id_, rest, options_.quorum_wait));
  return JudgeLarge(verdict, rest);
}

Result<CommitResult> Txn::JudgeLarge(const wire::Verdict& verdict,
                                     const wire::RequestBuilder& rest) {
  if (verdict.kind != wire::VerdictKind::kConflict ||
      (rest.part().part == wire::Part::kFinal &&
       verdict.access_index >= rest.part().accesses_before)) {
    return Judge(verdict, rest);
  }
  std::optional<Result<CommitResult>> lost;
  wire::RequestBuilder unused;
  RETURN_IF_ERROR(CutIntoChunks(
      [&](wire::RequestBuilder* chunk) -> Result<bool> {
        if (env::InFiber()) env::FiberYield();
        const uint64_t end = chunk->part().accesses_before + chunk->access_count();
        if (verdict.access_index < end) lost = Judge(verdict, *chunk);
        return !lost.has_value();
      },
      &unused));
  return lost ? *lost : Judge(verdict, rest);
}

}  // namespace borealis::txn
