// The commit of a large transaction (docs/design/large-transactions.md): its accesses go out in
// chunks, one after the other, each answered before the next leaves; the final part, a request like
// any other, carries what has to be judged or seen where the transaction commits: its reads, and
// the catalog's rows, which every writer follows in the applied stream.
#include "common/env/fiber.h"
#include "writer-node/txn/txn.h"
#include "writer-node/txn/write_buffer.h"

namespace borealis::txn {
namespace {

// Others' commits wait for a chunk to be written by the members, who pay for each key as well as
// for each byte: some 100 short rows, or 25 of a kilobyte.
constexpr size_t kChunkWeightMax = 32u << 10;
constexpr size_t kAccessWeight = 256;  // in bytes

bool IsSystem(ByteView key) {
  return static_cast<uint8_t>(key[0]) == static_cast<uint8_t>(wire::Keyspace::kSystem);
}

}  // namespace

// The same cut each time: a verdict names an access by its place in it. `on_chunk` says whether to
// go on.
Status Txn::CutIntoChunks(const OnChunk& on_chunk, wire::RequestBuilder* rest) const {
  uint64_t before = 0;
  wire::RequestBuilder chunk;
  const auto flush = [&]() -> Result<bool> {
    if (chunk.access_count() == 0) return true;
    chunk.SetPart({wire::Part::kChunk, id_.sequence, before});
    before += chunk.access_count();
    const Result<bool> more = on_chunk(&chunk);
    chunk = wire::RequestBuilder();
    return more;
  };
  for (WriteBuffer::Cursor own(*buffer_); own.Next();) {
    AddAccesses(own.key(), own.access(), IsSystem(own.key()) ? rest : &chunk, rest);
    const size_t weight = chunk.encoded_bytes() + kAccessWeight * chunk.access_count();
    if (weight < kChunkWeightMax && chunk.encoded_bytes() < options_.chunk_bytes) continue;
    ASSIGN_OR_RETURN(const bool more, flush());
    if (!more) return Status::Ok();
  }
  RETURN_IF_ERROR(flush().status());
  AddReadSet(rest);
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
