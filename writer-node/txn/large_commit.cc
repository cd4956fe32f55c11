// The commit of a large transaction (docs/design/large-transactions.md): its accesses go out in
// chunks, in key order; the final part, a request like
// any other, carries what has to be judged or seen where the transaction commits: its reads, and
// the catalog's rows, which every writer follows in the applied stream.
#include <optional>
#include <utility>

#include "common/env/fiber.h"
#include "common/env/loop_lock.h"
#include "writer-node/txn/chunk_sender.h"
#include "writer-node/txn/local_tables.h"
#include "writer-node/txn/txn.h"
#include "writer-node/txn/write_buffer.h"

namespace borealis::txn {
namespace {

bool IsSystem(ByteView key) {
  return static_cast<uint8_t>(key[0]) == static_cast<uint8_t>(wire::Keyspace::kSystem);
}

}  // namespace

// The accesses come in the same order each time: a verdict names one by its place in it. `on_chunk`
// says whether to go on.
Status Txn::CutIntoChunks(const IsFull& is_full, const OnChunk& on_chunk,
                          wire::RequestBuilder* rest) const {
  uint64_t before = 0;
  wire::RequestBuilder chunk;
  const auto flush = [&] {
    if (chunk.access_count() == 0) return true;
    chunk.SetPart({wire::Part::kChunk, id_.sequence, before});
    before += chunk.access_count();
    return on_chunk(std::exchange(chunk, {}));
  };
  for (WriteBuffer::Cursor own(*buffer_); own.Next();) {
    if (manager_->local_tables().Holds(own.key())) continue;
    AddAccesses(own.key(), own.access(), IsSystem(own.key()) ? rest : &chunk, rest);
    const bool full = chunk.encoded_bytes() >= options_.chunk_bytes || is_full(chunk);
    if (full && !flush()) return Status::Ok();
  }
  if (!flush()) return Status::Ok();
  AddReadSet(rest);
  AddFeedHead(rest);
  // Without a chunk (the catalog's rows alone) it is a whole request.
  if (before > 0) rest->SetPart({wire::Part::kFinal, 0, before});
  return buffer_->status();
}

Result<CommitResult> Txn::CommitInChunks() {
  env::HoldLoopLock();
  id();
  ChunkSender sender(manager_->storage(), options_.quorum_wait);
  wire::RequestBuilder rest;
  bool cancelled = false;
  const Status cut =
      CutIntoChunks([&sender](const wire::RequestBuilder& chunk) { return sender.IsFull(chunk); },
                    [&](wire::RequestBuilder chunk) {
                      cancelled = env::FiberCancelled();
                      return !cancelled && sender.Send(std::move(chunk));
                    },
                    &rest);
  const Result<wire::Verdict> staged = sender.Finish();
  if (cancelled || !cut.ok() || !staged.ok() || staged->kind != wire::VerdictKind::kStaged) {
    manager_->storage_->Abandon(id_);
    if (cancelled) return Cancelled("the session ended during its commit");
    RETURN_IF_ERROR(cut);
    // That a chunk's own fate is not known does not matter: without the final part nothing
    // happened.
    if (staged.code() == Code::kOutcomeUnknown) return Unavailable(staged.status().message());
    RETURN_IF_ERROR(staged.status());
    return JudgeLarge(*staged, rest);
  }
  ASSIGN_OR_RETURN(const wire::Verdict verdict,
                   manager_->storage_->Commit(id_, rest, options_.quorum_wait));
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
  RETURN_IF_ERROR(CutIntoChunks([](const wire::RequestBuilder&) { return false; },
                                [&](const wire::RequestBuilder& chunk) {
                                  const uint64_t end =
                                      chunk.part().accesses_before + chunk.access_count();
                                  if (verdict.access_index < end) lost = Judge(verdict, chunk);
                                  return !lost.has_value();
                                },
                                &unused));
  return lost ? *lost : Judge(verdict, rest);
}

}  // namespace borealis::txn
