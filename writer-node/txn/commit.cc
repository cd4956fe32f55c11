// From a transaction's accesses to its commit request, and from the verdict to its result.
#include <algorithm>

#include "common/env/loop_lock.h"
#include "writer-node/txn/commit_sharing.h"
#include "writer-node/txn/local_tables.h"
#include "writer-node/txn/locker.h"
#include "writer-node/txn/txn.h"
#include "writer-node/txn/write_buffer.h"

namespace borealis::txn {

bool Txn::needs_certification() const {
  return manager_->local_tables().NeedsLog(*buffer_) ||
         (locker_ != nullptr && locker_->HoldsDdlLock());
}

bool Txn::has_writes() const {
  return buffer_->has_writes();
}

// One key may need several accesses (read committed: different kinds under different snapshots). An
// access is left out when a stronger one covers it: locks are nested (what conflicts with KEY SHARE
// conflicts with SHARE, and so on upwards), and every write under a lock conflicts with SHARE, so
// SHARE and above cover READ. The cover must not be younger. An unchecked write conflicts with READ
// only, and needs no exception here: a key's index decides for all writers whether it is locked or
// written unchecked, never both.
void Txn::AddAccesses(ByteView key, KeyAccess access, wire::RequestBuilder* writes,
                      wire::RequestBuilder* reads) const {
  if (locker_ != nullptr && locker_->renews_bases() && WaitsFor(key))
    locker_->RenewBasesOf(key, &access);
  uint64_t covered_from = KeyAccess::kNoBase;  // the oldest base of a stronger lock
  for (int k = 4; k >= 1; --k) {
    const auto kind = static_cast<AccessKind>(k);
    const uint64_t base = access.base[static_cast<size_t>(k) - 1];
    if (base == KeyAccess::kNoBase) continue;
    const bool written = access.op != wire::Op::kNone && access.write_kind == kind;
    if (!written && covered_from <= base) continue;
    writes->AddPoint(kind, written ? access.op : wire::Op::kNone, key,
                     written ? ByteView(access.value) : ByteView(), Version(base));
    if (kind != AccessKind::kKeyShare) covered_from = std::min(covered_from, base);
  }
  const uint64_t unchecked = access.base[static_cast<size_t>(AccessKind::kWriteUnchecked) - 1];
  if (access.op != wire::Op::kNone && access.write_kind == AccessKind::kWriteUnchecked) {
    writes->AddPoint(AccessKind::kWriteUnchecked, access.op, key, access.value, Version(unchecked));
  }
  const uint64_t read = access.base[static_cast<size_t>(AccessKind::kRead) - 1];
  if (read != KeyAccess::kNoBase && covered_from > read) {
    reads->AddPoint(AccessKind::kRead, wire::Op::kNone, key, {}, Version(read));
  }
}

void Txn::BuildRequest(wire::RequestBuilder* builder) const {
  for (WriteBuffer::Cursor own(*buffer_); own.Next();) {
    if (manager_->local_tables().Holds(own.key())) continue;
    AddAccesses(own.key(), own.access(), builder, builder);
  }
  AddReadSet(builder);
  AddFeedHead(builder);
}

void Txn::AddReadSet(wire::RequestBuilder* builder) const {
  AddTableLocks(builder);
  for (const auto& [start, range] : reads_.ranges()) {
    if (range.end != wire::KeyAfter(start)) {
      builder->AddReadRange(start, range.end, Version(range.base));
      continue;
    }
    const KeyAccess own = buffer_->Find(start);
    const bool covered =
        CoversRead(own, range.base) || own.base_of(AccessKind::kRead) <= range.base;
    if (!covered)
      builder->AddPoint(AccessKind::kRead, wire::Op::kNone, start, {}, Version(range.base));
  }
}

Result<CommitResult> Txn::Judge(const wire::Verdict& verdict, const wire::RequestBuilder& builder) {
  switch (verdict.kind) {
    case wire::VerdictKind::kAccepted:
      return CommitResult{verdict.version, id_};
    case wire::VerdictKind::kConflict: {
      // The request was built here; decoding it again finds the access that the verdict counts.
      // (Under another id: a chunk must not have that of its transaction.)
      const Bytes bytes = builder.Finish({id_.incarnation, id_.sequence + 1}, 0);
      ConflictInfo info;
      if (auto view = wire::RequestView::Parse(bytes); view.ok()) {
        const uint64_t before = builder.part().accesses_before;
        const auto access = view->At(static_cast<uint32_t>(verdict.access_index - before));
        if (access.ok()) {
          info.key = Bytes(access->key);
          info.range = access->shape == wire::AccessShape::kRange;
          if (info.range) info.end = Bytes(access->end);
          info.mine = access->kind;
          if (auto prefix = wire::ParseKeyPrefix(access->key)) info.prefix = *prefix;
        }
      }
      info.theirs = verdict.winner_kind;
      info.winner = verdict.winner;
      conflict_ = std::move(info);
      return Fail(FailureKind::kSerialization, Code::kConflict, kConcurrentUpdate);
    }
    case wire::VerdictKind::kAborted:
      return Fail(FailureKind::kSerialization, Code::kConflict,
                  "transaction was aborted before it arrived: its outcome was asked for, or too "
                  "many have followed since it was told its id");
    case wire::VerdictKind::kFenced:
      return Status(Code::kFenced, "this writer was fenced; the transaction did not commit");
    case wire::VerdictKind::kStale:
    case wire::VerdictKind::kMalformed:
    case wire::VerdictKind::kRetryElsewhere:
    case wire::VerdictKind::kUnknown:
    case wire::VerdictKind::kUnseen:
    case wire::VerdictKind::kStaged:
      break;
  }
  return Internal("commit of " + id_.ToString() + " ended with an impossible verdict");
}

Result<CommitResult> Txn::CommitWhole() {
  wire::RequestBuilder builder;
  BuildRequest(&builder);
  RETURN_IF_ERROR(buffer_->status());
  if (locker_ != nullptr) locker_->Committing(id().sequence);
  ASSIGN_OR_RETURN(const wire::Verdict verdict,
                   manager_->storage_->Commit(id(), builder, options_.quorum_wait));
  return Judge(verdict, builder);
}

void Txn::CountWrites() const {
  for (const auto& [index, count] : buffer_->writes_by_index()) {
    if (count > 0) manager_->write_counts_[index] += count;
  }
}

void Txn::OnCommitted(const CommitResult& result) {
  env::AssertLoopLock();
  CountWrites();
  manager_->local_tables().Apply(*buffer_, workspace());
  if (options_.session == 0) return;
  ++manager_->counts_.commits;
  if (manager_->observer_ != nullptr) manager_->observer_->OnCommit(options_.session, result);
}

Status Txn::PassGates() {
  if (sharing_ != nullptr) sharing_->GatherGuests();
  const Status own = options_.gate != nullptr ? options_.gate->BeforeCommit(id()) : Status::Ok();
  const Status guests = sharing_ != nullptr ? sharing_->AwaitGates() : Status::Ok();
  return own.ok() ? guests : own;
}

Result<CommitResult> Txn::Commit() {
  const env::MayLockSection section;
  BOREALIS_CHECK(active_);
  // What a statement left must not speak for the commit: an unknown outcome that is reported as a
  // lost certification would be run again, and might happen twice.
  failure_ = FailureKind::kNone;
  if (!needs_certification() && buffer_->status().ok()) {
    manager_->local_tables().Apply(*buffer_, workspace());
    Rollback();
    return CommitResult{};
  }
  if (sharing_ != nullptr && sharing_->is_guest()) return CommitAsGuest();
  Status allowed;
  {
    const env::LockedSection locked;
    allowed = PassGates();
    if (allowed.ok()) allowed = CheckLocksAtCommit();
  }
  if (!allowed.ok()) {
    Rollback();
    return allowed;
  }
  ForgetUndo();
  buffer_->ResolvePending(manager_->LocalVersion());
  EndStatementReads();
  CertifyReadsOfAlteredTables();
  SealChanges();
  if (const Status size = CheckSize(); !size.ok()) {
    Rollback();
    return size;
  }
  const Result<CommitResult> result =
      buffer_->bytes() > options_.whole_bytes_max ? CommitInChunks() : CommitWhole();
  env::HoldLoopLock();
  if (options_.gate != nullptr) options_.gate->AfterCommit(result.status());
  if (sharing_ != nullptr) sharing_->Announce(result);
  if (result.ok()) OnCommitted(*result);
  End(result.ok() ? result->version : Version());
  // Who won is for the DETAIL only and may have to be read: nobody waits for our locks meanwhile.
  if (conflict_ && conflict_->winner) {
    conflict_->winner_writer = manager_->WriterName(conflict_->winner.incarnation);
  }
  return result;
}

}  // namespace borealis::txn
