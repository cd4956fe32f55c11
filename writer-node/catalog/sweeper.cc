#include "writer-node/catalog/sweeper.h"

#include "common/env/fiber.h"
#include "common/wire/keys.h"
#include "writer-node/catalog/encoding.h"

namespace borealis::catalog {
namespace {

// At most 20,000 rows a second, so that statements hardly notice. The rounds come in bursts because
// a bulk load slows down after any other commit (txn/chunk_sender.cc), and COPY often follows
// TRUNCATE. Evenly spaced rounds would keep it slow throughout.
constexpr int kRoundsPerBurst = 20;
constexpr env::Duration kBetweenBursts = std::chrono::seconds(1);
// Up to twice as long, so that the writers spread.
constexpr env::Duration kBetweenLooks = std::chrono::seconds(10);
constexpr uint32_t kBytesAtOnce = 1u << 20;

// The first page of the range that has rows, or its last: one ends also where many were deleted.
Result<txn::ScanPage> FirstRows(txn::Txn* txn, txn::ScanSpec spec) {
  while (true) {
    ASSIGN_OR_RETURN(txn::ScanPage page, txn->Scan(spec));
    if (!page.rows.empty() || !page.more) return page;
    spec.start = std::move(page.resume);
  }
}

}  // namespace

void Sweeper::Run() {
  while (true) {
    bool deleting = true;
    for (int i = 0; deleting && i < kRoundsPerBurst && !env::FiberCancelled(); ++i) {
      const Result<Round> round = RunOnce();
      deleting = round.ok() && *round == Round::kDeleted;
    }
    env::Duration pause = kBetweenBursts;
    if (!deleting) {
      pause = kBetweenLooks +
              env::Duration(static_cast<int64_t>(random_->Uniform(kBetweenLooks.count())));
    }
    if (!env::FiberSleep(pause).ok()) return;
  }
}

Result<Sweeper::Round> Sweeper::RunOnce() {
  const auto txn = manager_->Begin({});
  txn->BeginStatement();
  txn::ScanSpec notes;
  notes.start = SystemPrefix(kDroppedTable);
  notes.end = wire::PrefixEnd(notes.start);
  notes.rows_max = 1;
  ASSIGN_OR_RETURN(const txn::ScanPage found, FirstRows(txn.get(), notes));
  if (found.rows.empty()) return Round::kIdle;
  const Bytes& note = found.rows[0].key;
  ASSIGN_OR_RETURN(const DroppedIndex dropped, DecodeDroppedKey(note));

  txn::ScanSpec rows;
  rows.start = wire::MakeKeyPrefix(wire::Keyspace::kUser, dropped.table, dropped.index);
  rows.end = wire::PrefixEnd(rows.start);
  ASSIGN_OR_RETURN(const Bytes next, DecodeDropped(found.rows[0].value));
  rows.start += next;
  rows.rows_max = kRowsAtOnce;
  rows.bytes_max = kBytesAtOnce;
  ASSIGN_OR_RETURN(const txn::ScanPage page, FirstRows(txn.get(), rows));
  // UPDATE on the note: of two writers that are at it one is refused, and leaves it to the other.
  if (page.more) {
    const Bytes from_here = EncodeDropped(wire::KeySuffix(page.resume));
    RETURN_IF_ERROR(txn->Put(note, from_here, wire::AccessKind::kUpdate));
  } else {
    RETURN_IF_ERROR(txn->Delete(note, wire::AccessKind::kUpdate));
  }
  for (const txn::KeyValue& row : page.rows) {
    RETURN_IF_ERROR(txn->Delete(row.key, wire::AccessKind::kWriteUnchecked));
  }
  const Result<txn::CommitResult> committed = txn->Commit();
  if (committed.code() == Code::kConflict) return Round::kTaken;
  if (!committed.ok()) return committed.status();
  deleted_(page.rows.size());
  return Round::kDeleted;
}

}  // namespace borealis::catalog
