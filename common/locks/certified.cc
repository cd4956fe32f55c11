#include "common/locks/certified.h"

#include "common/base/mutant.h"
#include "common/locks/ranges.h"

namespace borealis::locks {
namespace {

// Markers are numbered like the modes, and those of definitions follow them.
constexpr int kDefinitionMarker = static_cast<int>(wire::LockKind::kAccessExclusive) + 1;

// Markers have an index of their own in each table. The certifier answers a range read by its
// index, so a transaction that has outlived the window does not lose to unrelated keys here.
Bytes MarkerKey(TableId table, int marker) {
  Bytes key = RangePrefix(wire::TableLockKey(table));
  PutU8(&key, static_cast<uint8_t>(marker));
  return key;
}

void WriteMarker(TableId table, int marker, Version base, wire::RequestBuilder* request) {
  request->AddPoint(wire::AccessKind::kWriteUnchecked, wire::Op::kDelete, MarkerKey(table, marker),
                    {}, base);
}

}  // namespace

void AddTableLock(const TableLock& lock, wire::RequestBuilder* request) {
  if (MutantIs(Mutant::kTableLocksNotCertified)) return;
  const auto conflicts = [&](int marker) {
    return (wire::ConflictingKinds(lock.kind) >> (marker - 1) & 1) != 0;
  };
  for (int first = static_cast<int>(wire::LockKind::kShareUpdateExclusive);
       first < kDefinitionMarker; ++first) {
    if (!conflicts(first)) continue;
    int end = first + 1;
    while (conflicts(end)) ++end;
    request->AddReadRange(MarkerKey(lock.table, first), MarkerKey(lock.table, end), lock.granted);
    first = end;
  }
  if (wire::IsWeakLock(lock.kind)) return;
  WriteMarker(lock.table, static_cast<int>(lock.kind), lock.granted, request);
  if (!wire::IsStrongLock(lock.kind) || !lock.rows) return;
  const Bytes rows = wire::MakeKeyPrefix(wire::Keyspace::kUser, lock.table, lock.rows);
  request->AddReadRange(rows, wire::PrefixEnd(rows), lock.granted);
}

Bytes DefinitionMarker(TableId table, bool unlocked) {
  return MarkerKey(table, kDefinitionMarker + (unlocked ? 1 : 0));
}

void AddDefinitionChange(TableId table, bool unlocked, Version base,
                         wire::RequestBuilder* request) {
  WriteMarker(table, kDefinitionMarker, base, request);
  if (unlocked) WriteMarker(table, kDefinitionMarker + 1, base, request);
}

bool IsLockMarker(ByteView key) {
  return key.size() >= wire::kIndexPrefixBytes && key.starts_with(RangePrefix(key));
}

}  // namespace borealis::locks
