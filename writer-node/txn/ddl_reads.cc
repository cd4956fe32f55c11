// Certifies what a transaction with DDL has read of the tables that it alters.
//
// Writers of a table record only a READ of its descriptor, which DDL that commits later does not
// meet. A migration that copies a table and drops it, or fills a new column, would therefore lose
// whatever was committed between its read and its own commit. So every transaction notes which rows
// it fetched, because DDL may still follow, and at commit those of the tables whose descriptors it
// writes become READ accesses, each with the snapshot that it was read at as its base. A write that
// commits before the migration then fails the migration; one that would commit after it fails on
// the descriptor.
//
// The altered tables are taken from the write buffer, so DDL that ROLLBACK TO undid does not count.
// Reads stay, as what they returned may have steered the application.
#include <algorithm>

#include "writer-node/txn/locker.h"
#include "writer-node/txn/txn.h"

namespace borealis::txn {
namespace {

bool IsUserKey(ByteView key) {
  return key.size() >= wire::kIndexPrefixBytes &&
         static_cast<uint8_t>(key[0]) == static_cast<uint8_t>(wire::Keyspace::kUser);
}

// A join notes a range for each look-up, and a short list keeps that cheap. Joining ranges only
// widens what a later change of the table's definition conflicts with.
ReadSet::Limits FetchedLimits(ReadSet::Limits limits) {
  constexpr size_t kFetchedRangesMax = 128;
  limits.ranges_max = std::min(limits.ranges_max, kFetchedRangesMax);
  return limits;
}

}  // namespace

void Txn::NoteRead(ByteView key) {
  if (!IsUserKey(key) || key.size() > wire::kKeyBytesMax) return;
  statement_fetched_.Add(key, wire::KeyAfter(key), snapshot_.value(),
                         FetchedLimits(options_.reads_max));
}

void Txn::NoteRead(ByteView start, ByteView end) {
  if (!IsUserKey(start) || (!end.empty() && start >= end)) return;
  const ByteView index = wire::IndexPrefixOf(start);
  // Bounds that are longer than any key are cut so that the range only grows.
  const Bytes last = !end.starts_with(index) ? wire::PrefixEnd(index)
                     : end.size() > wire::kKeyBytesMax
                         ? wire::KeyAfter(end.substr(0, wire::kKeyBytesMax))
                         : Bytes(end);
  statement_fetched_.Add(start.substr(0, wire::kKeyBytesMax), last, snapshot_.value(),
                         FetchedLimits(options_.reads_max));
}

Status Txn::GuardRange(ByteView start, ByteView end) {
  if (RecordsReads() || !waits()) return AddReadRange(start, end);
  RETURN_IF_ERROR(EnsureSnapshot().status());
  const auto added = guarded_.try_emplace({Bytes(start), Bytes(end)}, snapshot_.value());
  if (added.second) OnUndo([this, range = added.first] { guarded_.erase(range); });
  return Status::Ok();
}

std::vector<TableId> Txn::AlteredTables() const {
  std::vector<TableId> tables;
  if (system_writes_ != 0) {
    const Bytes prefix =
        wire::MakeKeyPrefix(wire::Keyspace::kSystem, kDescriptorsTable, IndexId(1));
    VisitWrites(prefix, wire::PrefixEnd(prefix), [&](ByteView key, std::optional<ByteView>) {
      tables.emplace_back(ByteReader(wire::KeySuffix(key)).U32BE());
    });
  }
  std::erase_if(tables, [this](TableId table) { return AltersBesideWriters(table); });
  return tables;
}

void Txn::CertifyReadsOfAlteredTables() {
  std::vector<TableId> tables = AlteredTables();
  // In read committed, DDL reads after it has its lock, and the log checks that.
  if (waits() && options_.isolation == Isolation::kReadCommitted) {
    std::erase_if(tables, [this](TableId table) {
      return locker_->HoldsTable(table, wire::LockKind::kTableShare);
    });
  }
  for (const auto& [range, base] : guarded_) {
    reads_.Add(range.first, range.second, base, options_.reads_max);
  }
  for (const TableId table : tables) {
    const Bytes first = wire::MakeKeyPrefix(wire::Keyspace::kUser, table, IndexId(0));
    for (auto it = fetched_.ranges().lower_bound(first);
         it != fetched_.ranges().end() && wire::ParseKeyPrefix(it->first)->table == table; ++it) {
      reads_.Add(it->first, it->second.end, it->second.base, options_.reads_max);
    }
  }
}

}  // namespace borealis::txn
