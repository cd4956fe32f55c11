#include "writer-node/txn/bulk_inserter.h"

#include <algorithm>

#include "common/env/give_way.h"
#include "writer-node/txn/locker.h"
#include "writer-node/txn/txn.h"
#include "writer-node/txn/write_buffer.h"

namespace borealis::txn {
namespace {

constexpr int kBatchesWithoutRangeLook = 8;
// The ordinary way enforces the limit on a row's size, and is as quick for such rows.
constexpr size_t kBulkValueBytesMax = 1u << 20;
constexpr size_t kBytesPerSizeCheck = 16u << 10;
constexpr size_t kEntriesPerYield = 32;

}  // namespace

bool BulkInserter::NeedsLeaderLock(ByteView key) {
  return txn_.WaitsFor(key) &&
         txn_.locker_->NeedsRow(key, wire::LockKind::kNoKeyUpdate, /*protect=*/false);
}

// Without a snapshot the ordinary way locks first, and so sees what a lock's holder has left.
bool BulkInserter::MayTake(ByteView unique_key) {
  return txn_.has_snapshot() && (unique_key.empty() || !NeedsLeaderLock(unique_key));
}

bool BulkInserter::AreUntouched(std::span<const Entry> entries, Index* index) const {
  const ByteView first = entries.front().key;
  const WriteBuffer& buffer = *txn_.buffer_;
  bool known = !index->untouched_from.empty() && first >= index->untouched_from;
  if (!known && --index->skip_own < 0) {
    const Bytes end = wire::PrefixEnd(wire::IndexPrefixOf(first));
    known = !WriteBuffer::Cursor(buffer, first, end).Next();
    index->skip_own = known ? 0 : kBatchesWithoutRangeLook;
  }
  index->untouched_from = known ? wire::KeyAfter(entries.back().key) : Bytes();
  return known || std::ranges::all_of(entries, [&buffer](const Entry& entry) {
           return buffer.Find(entry.key).empty();
         });
}

Result<bool> BulkInserter::AreAbsent(std::span<const Entry> entries, Index* index) const {
  const ByteView first = entries.front().key;
  const auto in_free_range = [&] {
    return index->free_at == txn_.snapshot_ && first >= index->free_start &&
           entries.back().key < index->free_end;
  };
  if (in_free_range()) return true;
  buffer_pool::Reader& reader = *txn_.manager_->reader();
  if (--index->skip_stored < 0) {
    ScanSpec spec;
    spec.start = first;
    spec.end = wire::PrefixEnd(wire::IndexPrefixOf(first));
    spec.rows_max = 1;
    ASSIGN_OR_RETURN(const ScanPage page, reader.Scan(txn_.snapshot_, spec));
    index->free_start = first;
    index->free_end = !page.rows.empty() ? page.rows[0].key : page.more ? page.resume : spec.end;
    index->free_at = txn_.snapshot_;
    if (in_free_range()) return true;
    index->skip_stored = kBatchesWithoutRangeLook;
  }
  std::vector<Bytes> keys;
  keys.reserve(entries.size());
  for (const Entry& entry : entries) keys.emplace_back(entry.key);
  for (std::span<const Bytes> rest = keys; !rest.empty();) {
    ASSIGN_OR_RETURN(const auto values, reader.MultiGet(txn_.snapshot_, rest));
    if (values.empty() || values.size() > rest.size()) {
      return Internal("reader answered a wrong number of values");
    }
    if (std::ranges::any_of(values, &std::optional<Bytes>::has_value)) return false;
    rest = rest.subspan(values.size());
  }
  return true;
}

Result<bool> BulkInserter::AreFree(std::span<const Entry> unique) {
  // Somebody else has changed the write buffer, or the last batch went the ordinary way.
  if (txn_.buffer_->position() != position_) {
    for (auto& [prefix, index] : indexes_) index.untouched_from.clear();
  }
  while (!unique.empty()) {
    const ByteView prefix = wire::IndexPrefixOf(unique.front().key);
    const auto end = std::ranges::partition_point(
        unique, [prefix](const Entry& entry) { return entry.key.starts_with(prefix); });
    const auto entries = unique.first(static_cast<size_t>(end - unique.begin()));
    unique = unique.subspan(entries.size());
    Index& index = indexes_[Bytes(prefix)];
    const bool untouched = AreUntouched(entries, &index);
    RETURN_IF_ERROR(txn_.buffer_->status());
    if (!untouched) return false;
    ASSIGN_OR_RETURN(const bool absent, AreAbsent(entries, &index));
    if (!absent) return false;
    txn_.NoteRead(entries.front().key, wire::KeyAfter(entries.back().key));
  }
  return true;
}

// No key has an access yet. A unique key was looked for, a row id is new, and an entry of a
// non-unique index is only ever written together with its row.
Status BulkInserter::Write(std::span<const Entry> entries, wire::AccessKind kind, uint64_t base) {
  KeyAccess access;
  access.op = wire::Op::kPut;
  access.write_kind = kind;
  access.base_of(kind) = base;
  size_t unchecked_bytes = 0;
  size_t written = 0;
  for (const Entry& entry : entries) {
    if (++written % kEntriesPerYield == 0) env::GiveWay();
    // Locks within this writer are taken as ever. Those across writers are not needed.
    if (kind == AccessKind::kUpdate && !txn_.WaitsFor(entry.key)) {
      RETURN_IF_ERROR(txn_.Put(entry.key, entry.value, kind));
    } else {
      access.value = entry.value;
      txn_.buffer_->ChangeUntouched(entry.key, access);
    }
    unchecked_bytes += wire::kAccessRecordBytes + entry.key.size() + entry.value.size();
    if (unchecked_bytes < kBytesPerSizeCheck) continue;
    unchecked_bytes = 0;
    RETURN_IF_ERROR(txn_.CheckSize());
    env::GiveWay();
  }
  return txn_.CheckSize();
}

Result<bool> BulkInserter::TryInsert(Batch* batch) {
  const auto is_long = [](const Entry& entry) {
    return entry.key.size() > wire::kKeyBytesMax || entry.value.size() > kBulkValueBytesMax;
  };
  for (const std::vector<Entry>* entries : {&batch->unique, &batch->row_ids, &batch->unchecked}) {
    if (std::ranges::any_of(*entries, is_long)) return false;
  }
  std::vector<Entry>& unique = batch->unique;
  const ByteView any_key = (unique.empty() ? batch->row_ids : unique).front().key;
  RETURN_IF_ERROR(txn_.CheckWritable());
  RETURN_IF_ERROR(txn_.LockTableOf(any_key, wire::LockKind::kRowExclusive));
  RETURN_IF_ERROR(txn_.EnsureSnapshot().status());
  if (std::ranges::any_of(unique, [this](const Entry& e) { return NeedsLeaderLock(e.key); })) {
    return false;
  }
  const auto not_ascending = [](const Entry& a, const Entry& b) { return a.key >= b.key; };
  if (std::ranges::adjacent_find(unique, not_ascending) != unique.end()) {
    std::ranges::sort(unique, {}, &Entry::key);
    if (std::ranges::adjacent_find(unique, not_ascending) != unique.end()) return false;
  }
  ASSIGN_OR_RETURN(const bool free, AreFree(unique));
  if (!free) return false;
  const uint64_t base = txn_.snapshot_.value();
  if (txn_.WaitsFor(any_key)) {
    for (const Entry& entry : unique) txn_.locker_->NoteNewKey(entry.key, txn_.buffer_->position());
    txn_.locker_->PublishNewKeys();
  }
  RETURN_IF_ERROR(Write(unique, AccessKind::kUpdate, base));
  RETURN_IF_ERROR(Write(batch->row_ids, AccessKind::kUpdate, base));
  RETURN_IF_ERROR(Write(batch->unchecked, AccessKind::kWriteUnchecked, base));
  position_ = txn_.buffer_->position();
  return true;
}

}  // namespace borealis::txn
