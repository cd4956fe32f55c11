#include "writer-node/txn/local_tables.h"

#include <utility>

#include "common/env/loop_lock.h"
#include "writer-node/txn/txn.h"
#include "writer-node/txn/write_buffer.h"

namespace borealis::txn {
namespace {

constexpr size_t kLocalIndexBytes = 2u << 20;  // in memory
constexpr size_t kLocalPageRows = 4096;
constexpr size_t kLocalPageBytes = 1u << 20;

}  // namespace

void LocalTables::Add(TableId table, const Txn* creator) {
  env::PauseOtherLoops();
  if (tables_.try_emplace(table).second) uncommitted_[table] = creator;
}

void LocalTables::Drop(TableId table) {
  if (!Holds(table)) return;
  env::PauseOtherLoops();
  tables_.erase(table);
}

const LocalTables::Table* LocalTables::TableOf(ByteView key) const {
  const auto prefix = wire::ParseKeyPrefix(key);
  if (!prefix || prefix->keyspace != wire::Keyspace::kUser) return nullptr;
  const auto found = tables_.find(prefix->table);
  return found == tables_.end() ? nullptr : &found->second;
}

Result<const spill::SpillMap*> LocalTables::IndexOf(const Table& table, ByteView key) {
  RETURN_IF_ERROR(table.status);
  const auto found = table.indexes.find(wire::ParseKeyPrefix(key)->index);
  const spill::SpillMap* index = found == table.indexes.end() ? nullptr : found->second.get();
  return index;
}

bool LocalTables::NeedsLog(const WriteBuffer& buffer) const {
  if (tables_.empty() || !buffer.needs_certification()) return buffer.needs_certification();
  for (WriteBuffer::Cursor own(buffer); own.Next();) {
    if (own.access().needs_certification() && !Holds(own.key())) return true;
  }
  return false;
}

void LocalTables::ApplyDescriptors(const WriteBuffer& buffer) {
  const Bytes prefix = wire::MakeKeyPrefix(wire::Keyspace::kSystem, kDescriptorsTable, IndexId(1));
  for (WriteBuffer::Cursor own(buffer, prefix, wire::PrefixEnd(prefix)); own.NextWrite();) {
    const TableId table(ByteReader(wire::KeySuffix(own.key())).U32BE());
    uncommitted_.erase(table);
    if (own.access().op == wire::Op::kDelete) Drop(table);
  }
}

void LocalTables::Apply(const WriteBuffer& buffer, spill::Workspace* workspace) {
  if (tables_.empty() || !buffer.has_writes()) return;
  env::HoldLoopLock();
  ApplyDescriptors(buffer);
  std::optional<std::pair<TableId, IndexId>> dropped;  // its prefix comes before its rows
  std::vector<TableId> changed;
  for (WriteBuffer::Cursor own(buffer); own.NextWrite();) {
    if (!Holds(own.key())) continue;
    const wire::KeyPrefix prefix = *wire::ParseKeyPrefix(own.key());
    auto& indexes = tables_[prefix.table].indexes;
    if (own.key().size() == wire::kIndexPrefixBytes) {
      indexes.erase(prefix.index);
      dropped.emplace(prefix.table, prefix.index);
    }
    if (dropped == std::pair(prefix.table, prefix.index)) continue;
    if (changed.empty() || changed.back() != prefix.table) changed.push_back(prefix.table);
    std::shared_ptr<spill::SpillMap>& slot = indexes[prefix.index];
    if (slot == nullptr) {
      slot = std::make_shared<spill::SpillMap>(spill::Space{workspace}, kLocalIndexBytes);
    }
    const std::shared_ptr<spill::SpillMap> index = slot;
    if (own.access().op == wire::Op::kPut) {
      index->Put(own.key(), own.access().value);
    } else {
      index->Erase(own.key());
    }
    // The commit stands, so a full disk can only cost the table. Keeping its rows in memory could
    // cost the writer.
    if (const Status spilled = index->Spill(); !spilled.ok() && Holds(prefix.table)) {
      tables_[prefix.table] = {{}, spilled.WithContext("the rows of a temporary table are lost")};
      dropped.emplace(prefix.table, prefix.index);
    }
  }
  for (const TableId table : changed) {
    if (!buffer.status().ok() && Holds(table)) tables_[table].status = buffer.status();
  }
}

void LocalTables::OnEnd(const Txn* txn) {
  std::erase_if(uncommitted_, [&](const auto& created) {
    if (created.second == txn) Drop(created.first);
    return created.second == txn;
  });
}

bool LocalTables::GetUnlocked(Version version, ByteView key, std::optional<Bytes>* value) {
  return env::LoopLockReleased() && !Holds(key) && shared_->GetCached(version, key, value);
}

Result<std::optional<Bytes>> LocalTables::Get(Version version, ByteView key) {
  if (std::optional<Bytes> value; GetUnlocked(version, key, &value)) return value;
  const env::LockedSection locked;
  if (!Holds(key)) return shared_->Get(version, key);
  ASSIGN_OR_RETURN(const spill::SpillMap* index, IndexOf(*TableOf(key), key));
  if (index == nullptr) return std::optional<Bytes>();
  ASSIGN_OR_RETURN(const std::optional<ByteView> value, index->Find(key));
  return value ? std::optional<Bytes>(*value) : std::nullopt;
}

// Answers the keys up to the first that is stored in the other place.
Result<std::vector<std::optional<Bytes>>> LocalTables::MultiGet(Version version,
                                                                std::span<const Bytes> keys) {
  if (std::optional<Bytes> value; keys.size() == 1 && GetUnlocked(version, keys[0], &value)) {
    std::vector<std::optional<Bytes>> values;
    values.push_back(std::move(value));
    return values;
  }
  const env::LockedSection locked;
  if (tables_.empty() || keys.empty()) return shared_->MultiGet(version, keys);
  const bool local = Holds(keys[0]);
  size_t count = 1;
  while (count < keys.size() && Holds(keys[count]) == local) ++count;
  if (!local) return shared_->MultiGet(version, keys.first(count));
  std::vector<std::optional<Bytes>> values;
  for (size_t bytes = 0; values.size() < count && bytes < kLocalPageBytes;) {
    ASSIGN_OR_RETURN(std::optional<Bytes> value, Get(version, keys[values.size()]));
    bytes += value ? value->size() : 0;
    values.push_back(std::move(value));
  }
  return values;
}

Result<buffer_pool::ScanPage> LocalTables::Scan(Version version,
                                                const buffer_pool::ScanSpec& spec) {
  const env::LockedSection locked;
  if (!Holds(spec.start)) return shared_->Scan(version, spec);
  ASSIGN_OR_RETURN(const spill::SpillMap* index, IndexOf(*TableOf(spec.start), spec.start));
  buffer_pool::ScanPage page;
  if (index == nullptr) return page;
  const size_t rows_max = spec.rows_max != 0 ? spec.rows_max : kLocalPageRows;
  const size_t bytes_max = spec.bytes_max != 0 ? spec.bytes_max : kLocalPageBytes;
  spill::SpillMap::Cursor rows(*index, spec.start, spec.end, spec.reverse);
  for (size_t bytes = 0; page.rows.size() < rows_max && bytes < bytes_max;) {
    ASSIGN_OR_RETURN(const bool more, rows.Next());
    if (!more) return page;
    page.rows.push_back({Bytes(rows.key()), Bytes(rows.value())});
    bytes += rows.key().size() + rows.value().size();
  }
  page.more = true;
  page.resume = spec.reverse ? page.rows.back().key : wire::KeyAfter(page.rows.back().key);
  return page;
}

Status LocalTables::ScanBorrowed(Version version, const buffer_pool::ScanSpec& spec,
                                 buffer_pool::BorrowedPage* page) {
  const env::LockedSection locked;
  if (!Holds(spec.start)) return shared_->ScanBorrowed(version, spec, page);
  ASSIGN_OR_RETURN(buffer_pool::ScanPage copied, Scan(version, spec));
  page->Adopt(std::move(copied));
  return Status::Ok();
}

buffer_pool::Residency LocalTables::ResidencyOf(ByteView start, ByteView end) const {
  const env::LockedSection locked;
  if (!Holds(start)) return shared_->ResidencyOf(start, end);
  return {.complete = true, .local = true};
}

}  // namespace borealis::txn
