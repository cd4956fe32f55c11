// Stored verdicts of an entry (docs/formats/mvcc.md):
//   u8 format = 1, then for each request that was *newly* decided, in order:
//     u8 kind (VerdictKind: accepted, conflict, aborted, staged)
//     conflict: u32 access index, u8 winner kind, u64 winner incarnation, u64 winner sequence
//   or, for one that was not (repeated, refused, malformed): u8 0.
// Versions are not stored: they are dense, and the store has the counter.
#include "storage-node/apply/state_machine.h"

#include "common/base/mutant.h"
#include "common/wire/leases.h"
#include "common/wire/log_entry.h"
#include "storage-node/apply/verdict_of.h"
#include "storage-node/certifier/retained_records.h"

namespace borealis::apply {
namespace {

using wire::Verdict;
using wire::VerdictKind;

constexpr uint8_t kStoredFormat = 1;
constexpr uint8_t kNothingNew = 0;

void AppendStored(Bytes* out, const Verdict& verdict) {
  if (out->empty()) PutU8(out, kStoredFormat);
  PutU8(out, static_cast<uint8_t>(verdict.kind));
  if (verdict.kind != VerdictKind::kConflict) return;
  PutU32(out, verdict.access_index);
  PutU8(out, static_cast<uint8_t>(verdict.winner_kind));
  PutU64(out, verdict.winner.incarnation.value());
  PutU64(out, verdict.winner.sequence);
}

void AppendNothingNew(Bytes* out) {
  if (out->empty()) PutU8(out, kStoredFormat);
  PutU8(out, kNothingNew);
}

}  // namespace

class StateMachine::StoredReader {
 public:
  explicit StoredReader(ByteView bytes) : reader_(bytes) {
    if (!bytes.empty() && reader_.U8() != kStoredFormat) reader_.Fail();
  }
  // The next newly decided verdict, or none for "nothing new".
  std::optional<Verdict> Next(const TxnId& txn) {
    Verdict v;
    v.txn = txn;
    const uint8_t kind = reader_.U8();
    if (kind == kNothingNew) return std::nullopt;
    v.kind = static_cast<VerdictKind>(kind);
    if (v.kind == VerdictKind::kConflict) {
      v.access_index = reader_.U32();
      v.winner_kind = static_cast<wire::AccessKind>(reader_.U8());
      v.winner.incarnation = Incarnation(reader_.U64());
      v.winner.sequence = reader_.U64();
    } else if (v.kind != VerdictKind::kAccepted && v.kind != VerdictKind::kAborted &&
               v.kind != VerdictKind::kStaged) {
      reader_.Fail();
    }
    return v;
  }
  bool ok() const { return reader_.ok(); }
  bool done() const { return reader_.done(); }

 private:
  ByteReader reader_;
};

StateMachine::StateMachine(const certifier::Options& options, bool recording, uint32_t level_max)
    : certifier_(options),
      level_max_(level_max),
      window_(recording ? std::make_unique<WindowLog>() : nullptr) {}

Result<Decided> StateMachine::Decide(LogIndex index, std::shared_ptr<const void> owner,
                                     ByteView payload) {
  BOREALIS_CHECK(index == index_.Next());
  auto entry = std::make_shared<CertifiedEntry>();
  entry->index = index;
  entry->owner = std::move(owner);
  entry->bytes = payload.size();
  index_ = index;
  Decided decided;
  RETURN_IF_ERROR(Dispatch(payload, nullptr, entry.get(), &decided)
                      .WithContext("log entry " + std::to_string(index.value())));
  table_.OnEntry(index);
  timeline_.Record(version());
  entry->version = version();
  entry->horizon = horizon_;
  entry->verdict_hash = hash_.value();
  entry->level = level_;
  decided.entry = std::move(entry);
  return decided;
}

Status StateMachine::Replay(LogIndex index, ByteView payload, ByteView stored_verdicts) {
  BOREALIS_CHECK(index == index_.Next());
  const std::string where = "replay of log entry " + std::to_string(index.value());
  index_ = index;
  StoredReader stored(stored_verdicts);
  CertifiedEntry entry;
  entry.index = index;
  Decided decided;
  RETURN_IF_ERROR(Dispatch(payload, &stored, &entry, &decided).WithContext(where));
  table_.OnEntry(index);
  timeline_.Record(version());
  if (!stored.done()) return Corruption(where + ": stored verdicts do not fit the entry");
  return Status::Ok();
}

Status StateMachine::Dispatch(ByteView payload, StoredReader* stored, CertifiedEntry* entry,
                              Decided* decided) {
  if (payload.empty()) return Status::Ok();
  ASSIGN_OR_RETURN(const wire::EntryView view, wire::ParseEntry(payload));
  if (wire::LevelOf(view.type) > level_) {
    return Unsupported("entry type " + std::string(wire::EntryTypeName(view.type)) +
                       " is not allowed at level " + std::to_string(level_));
  }
  RETURN_IF_ERROR(AdvanceTime(view.time));
  switch (view.type) {
    case wire::EntryType::kNoop:
      return Status::Ok();
    case wire::EntryType::kCommit:
      return Commit(view.body, stored, entry, decided);
    case wire::EntryType::kResolve: {
      ASSIGN_OR_RETURN(const TxnId txn, wire::DecodeResolve(view.body));
      // Whether it records anything follows from the table, also in a replay; the stored byte is
      // read only to check that both agree.
      Resolve(txn, entry, decided);
      if (stored != nullptr && stored->Next(txn).has_value() != (entry->stored_verdicts[1] != 0)) {
        return Corruption("the stored verdict of a resolve differs");
      }
      return Status::Ok();
    }
    case wire::EntryType::kIncarnation:
      return IncarnationEntry(view.body, entry, decided);
    case wire::EntryType::kHorizon:
      return HorizonEntry(view.body);
    case wire::EntryType::kOldestBase:
      return OldestBaseEntry(view.body);
    case wire::EntryType::kReadLeases: {
      ASSIGN_OR_RETURN(read_leases_, wire::DecodeReadLeases(view.body));
      return Status::Ok();
    }
    case wire::EntryType::kHold:
      return HoldEntry(view.body, decided);
    case wire::EntryType::kVerdictWatermark: {
      ASSIGN_OR_RETURN(const TxnId txn, wire::DecodeVerdictWatermark(view.body));
      table_.RaiseWatermark(txn.incarnation, txn.sequence);
      return Status::Ok();
    }
    case wire::EntryType::kLimits:
      return Limits(view.body);
    case wire::EntryType::kLevel: {
      ASSIGN_OR_RETURN(const uint32_t level, wire::DecodeLevel(view.body));
      return RaiseLevel(level);
    }
    case wire::EntryType::kLock:
      return Lock(view.body, decided);
    case wire::EntryType::kConfig:
    case wire::EntryType::kCommitChunk:
    case wire::EntryType::kCommitFinal:
      break;
  }
  return Unsupported("entry type " + std::string(wire::EntryTypeName(view.type)) +
                     " is not supported by this program");
}

Status StateMachine::RaiseLevel(uint32_t level) {
  if (level > level_max_) {
    return Unsupported("the cluster is at level " + std::to_string(level) +
                       " of the state machine and this program knows " +
                       std::to_string(level_max_) +
                       ": start the version that the other members run");
  }
  level_ = std::max(level_, level);
  if (level_ >= wire::kLevel2) {
    certifier_.StartRetaining();
    large_.UseKeyBlocks();
  }
  return Status::Ok();
}

Status StateMachine::Commit(ByteView body, StoredReader* stored, CertifiedEntry* entry,
                            Decided* decided) {
  ASSIGN_OR_RETURN(const std::vector<ByteView> requests, wire::ParseCommitBody(body));
  decided->verdicts.reserve(requests.size());
  for (size_t i = 0; i < requests.size(); ++i) {
    if (stored == nullptr && i + 1 < requests.size()) Prefetch(requests[i + 1]);
    RETURN_IF_ERROR(One(requests[i], stored, entry, decided));
  }
  return Status::Ok();
}

void StateMachine::Prefetch(ByteView request) {
  const auto parsed = wire::RequestView::Parse(request, level_);
  if (!parsed.ok()) return;
  LoadAccesses(*parsed, &next_accesses_);
  certifier_.Prefetch(next_accesses_);
}

Status StateMachine::One(ByteView request, StoredReader* stored, CertifiedEntry* entry,
                         Decided* decided) {
  const auto parsed = wire::RequestView::Parse(request, level_);
  Verdict verdict;
  if (!parsed.ok() || parsed->txn_id().sequence == 0) {
    // The same bytes fail everywhere; the sender gets its id back as far as it can be read.
    verdict.kind = VerdictKind::kMalformed;
    if (request.size() >= wire::kRequestHeaderBytes) {
      verdict.txn = {Incarnation(GetU64(request.data() + 8)), GetU64(request.data() + 16)};
    }
  } else if (stored != nullptr) {
    return FromStore(*parsed, stored, entry);
  } else if (const auto known = table_.Lookup(parsed->txn_id())) {
    verdict = *known;
    table_.RaiseWatermark(parsed->txn_id().incarnation,
                          std::min(parsed->acked_watermark(), parsed->txn_id().sequence - 1));
  } else {
    verdict = Certify(*parsed, entry);
    decided->verdicts.push_back(verdict);
    return Status::Ok();
  }
  AppendNothingNew(&entry->stored_verdicts);
  if (stored != nullptr && stored->Next(verdict.txn)) {
    return Corruption("a verdict is stored for a malformed request");
  }
  hash_.Add(entry->index, static_cast<uint8_t>(verdict.kind), Version());
  decided->verdicts.push_back(verdict);
  return Status::Ok();
}

void StateMachine::LoadAccesses(const wire::RequestView& view,
                                std::vector<certifier::Access>* accesses) {
  static_assert(static_cast<int>(certifier::Kind::kWriteUnchecked) ==
                static_cast<int>(wire::AccessKind::kWriteUnchecked));
  accesses->clear();
  auto cursor = view.accesses();
  wire::Access access;
  while (cursor.Next(&access)) {
    if (access.op == wire::Op::kAppend) continue;  // the last one, so no index shifts
    accesses->push_back(
        {static_cast<certifier::Shape>(access.shape), static_cast<certifier::Kind>(access.kind),
         static_cast<certifier::Op>(access.op), access.base_version, access.key, access.end});
  }
}

void StateMachine::RecordWindow(const TxnId& txn) {
  if (window_ == nullptr) return;
  window_->Append(certifier_.version(), txn, accesses_);
  window_->DropTo(certifier_.floor());
}

// The position is assigned here, in the order of the versions, so the feed needs no lock and its
// appends never conflict.
void StateMachine::AppendToFeed(const wire::RequestView& view, CertifiedEntry* entry) {
  if (view.append().empty()) return;
  feed_end_ = feed_end_.Plus(wire::AppendLength(view.append()));
  entry->appended.push_back({version(), wire::FeedHeadKey(feed_end_),
                             wire::StoredFeedHead(view.append(), version(), timeline_.now())});
}

Verdict StateMachine::Certify(const wire::RequestView& view, CertifiedEntry* entry) {
  const TxnId txn = view.txn_id();
  const bool chunk = view.part().part == wire::Part::kChunk;
  LoadAccesses(view, &accesses_);
  const Verdict verdict =
      chunk ? JudgeChunk(view) : VerdictOf(view, JudgeRequest(view), VerdictKind::kAccepted);
  if (verdict.kind == VerdictKind::kMalformed) {
    AppendNothingNew(&entry->stored_verdicts);
    hash_.Add(entry->index, static_cast<uint8_t>(verdict.kind), Version());
    return verdict;
  }
  if (verdict.kind == VerdictKind::kAccepted) {
    entry->accepted.push_back({verdict.version, view});
    if (view.part().part == wire::Part::kFinal && level_ >= wire::kLevel2) {
      entry->accepted.back().staged = large_.ModifiedBounds(txn);
    }
    RecordWindow(txn);
    AppendToFeed(view, entry);
  }
  AppendStored(&entry->stored_verdicts, verdict);
  hash_.Add(entry->index, static_cast<uint8_t>(verdict.kind), verdict.version);
  table_.Keep(verdict);
  chunk ? AfterChunk(view, verdict, entry) : AfterRequest(view, verdict, entry);
  table_.RaiseWatermark(txn.incarnation, std::min(view.acked_watermark(), txn.sequence - 1));
  return verdict;
}

Status StateMachine::FromStore(const wire::RequestView& view, StoredReader* stored,
                               CertifiedEntry* entry) {
  const TxnId txn = view.txn_id();
  auto verdict = stored->Next(txn);
  if (!stored->ok()) return Corruption("the stored verdicts of the entry are cut short");
  const auto known = table_.Lookup(txn);
  const uint64_t watermark = std::min(view.acked_watermark(), txn.sequence - 1);
  if (!verdict) {
    // Repeated, refused, or invalid for the certifier: nothing was recorded then.
    const VerdictKind kind = known ? known->kind : VerdictKind::kMalformed;
    hash_.Add(entry->index, static_cast<uint8_t>(kind), Version());
    if (known) table_.RaiseWatermark(txn.incarnation, watermark);
    return Status::Ok();
  }
  if (known) return Corruption("a second verdict is stored for transaction " + txn.ToString());
  LoadAccesses(view, &accesses_);
  uint32_t invalid = 0;
  if (!FitsItsPart(view, verdict->kind) || !certifier::Certifier::IsValid(accesses_, &invalid)) {
    return Corruption("an invalid request was stored as accepted");
  }
  if (verdict->kind == VerdictKind::kAccepted) {
    verdict->version = certifier_.version().Next();
    if (MutantIs(Mutant::kWindowRecomputed)) accesses_.clear();
    certifier_.Record(txn, verdict->version, accesses_);
    RecordWindow(txn);
    AppendToFeed(view, entry);
  }
  hash_.Add(entry->index, static_cast<uint8_t>(verdict->kind), verdict->version);
  table_.Keep(*verdict);
  view.part().part == wire::Part::kChunk ? AfterChunk(view, *verdict, entry)
                                         : AfterRequest(view, *verdict, entry);
  table_.RaiseWatermark(txn.incarnation, watermark);
  return Status::Ok();
}

void StateMachine::Resolve(const TxnId& txn, CertifiedEntry* entry, Decided* decided) {
  Verdict verdict;
  if (const auto known = table_.Lookup(txn)) {
    verdict = *known;
    AppendNothingNew(&entry->stored_verdicts);
  } else {
    verdict.txn = txn;
    verdict.kind = VerdictKind::kAborted;
    AppendStored(&entry->stored_verdicts, verdict);
    table_.Keep(verdict);
    EndLarge(txn, entry);
  }
  hash_.Add(entry->index, static_cast<uint8_t>(verdict.kind), Version());
  decided->verdicts.push_back(verdict);
}

Status StateMachine::IncarnationEntry(ByteView body, CertifiedEntry* out, Decided* decided) {
  ASSIGN_OR_RETURN(const wire::IncarnationEntry entry, wire::DecodeIncarnation(body));
  if (entry.action == wire::IncarnationEntry::Action::kAllocate) {
    const std::string name(entry.writer_name);
    const Incarnation before = table_.LatestOf(name);
    decided->allocated = table_.Allocate(name, entry.nonce, entry.rank);
    // A name has one life at a time: what the one before left behind holds up nobody.
    if (before && decided->allocated && before != decided->allocated) Fence(before, out);
  } else {
    decided->fenced = Fence(entry.target, out);
  }
  return Status::Ok();
}

bool StateMachine::Fence(Incarnation incarnation, CertifiedEntry* entry) {
  locks_.ReleaseAll(incarnation);
  for (const LargeRecord record : large_.AbortAll(incarnation)) {
    entry->ended.push_back({record, Version()});
  }
  return table_.Fence(incarnation, index_);
}

// docs/design/locks.md says why this is exactly once. Everything follows from the state, so a
// replay does the same; the store holds no verdicts of it.
Status StateMachine::Lock(ByteView body, Decided* decided) {
  static_assert(static_cast<int>(certifier::LockState::kFenced) ==
                static_cast<int>(wire::LockState::kFenced));
  ASSIGN_OR_RETURN(const wire::LockEntry lock, wire::DecodeLock(body));
  const auto known = table_.Lookup(lock.id);
  certifier::LockState state = certifier::LockState::kNone;
  if (!known) {
    Verdict never;  // the id is no transaction's, and whatever comes with it later is a repetition
    never.txn = lock.id;
    never.kind = VerdictKind::kAborted;
    table_.Keep(never);
  }
  if (lock.action == wire::LockEntry::Action::kRelease) {
    locks_.Release(lock.id);
  } else if (known) {
    // Also where it has a verdict, or is below the watermark: a fence has ended its wait.
    const bool fenced = table_.IsFenced(lock.id.incarnation);
    state = fenced ? certifier::LockState::kFenced : locks_.StateOf(lock.id);
  } else {
    const bool wait = lock.action == wire::LockEntry::Action::kAcquire;
    state = locks_.Acquire(lock.id, {lock.session, static_cast<certifier::LockMode>(lock.mode),
                                     Bytes(lock.object), wait});
  }
  table_.RaiseWatermark(lock.id.incarnation, std::min(lock.acked_watermark, lock.id.sequence - 1));
  decided->lock = static_cast<wire::LockState>(state);
  hash_.Add(index_, static_cast<uint8_t>(state), Version());
  return Status::Ok();
}

Status StateMachine::Limits(ByteView body) {
  ASSIGN_OR_RETURN(const wire::LimitsEntry limits, wire::DecodeLimits(body));
  for (const auto& [id, value] : limits.limits) {
    if (id == wire::LimitId::kWindowKeys) {
      certifier_.SetWindowKeysMax(value);
      if (window_ != nullptr) window_->DropTo(certifier_.floor());
    } else if (id == wire::LimitId::kFencedVerdictEntries) {
      table_.SetFencedEntriesMax(value);
    } else {
      return Unsupported("limit " + std::to_string(static_cast<uint32_t>(id)));
    }
  }
  return Status::Ok();
}

}  // namespace borealis::apply
