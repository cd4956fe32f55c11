#include "storage-node/columns/cache.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

#include "common/wire/keys.h"

namespace borealis::columns {
namespace {

// A segment is built again once it has a change for each so many rows, and dropped at the second.
constexpr size_t kRowsPerChangeWorn = 32, kRowsPerChangeMin = 4;
constexpr size_t kChangesTolerated = 64;  // however few rows it has
constexpr size_t kLogBytesMax = 4u << 20;
// Another table may take the memory of one that has been idle for the first time. After the second
// it is freed in any case.
constexpr env::Duration kIdleToEvict = std::chrono::minutes(5);
constexpr env::Duration kIdleToDrop = std::chrono::hours(24);
// Builds leave a part of the budget to the logs, whose growth would otherwise drop segments.
constexpr uint64_t kLogReserveDivisor = 16;

bool HasMoreChanges(const ChangeLog& changes, const Segment& segment, size_t rows_per_change) {
  return changes.size() > kChangesTolerated + segment.rows() / rows_per_change;
}

}  // namespace

Cache::Cache(uint64_t budget_bytes, const env::Clock& clock, obs::Registry* metrics)
    : budget_bytes_(budget_bytes),
      clock_(clock),
      bytes_gauge_(&metrics->AddGauge("borealis_storage_column_cache_bytes",
                                      "Memory of column segments and of their changed rows")),
      segments_gauge_(
          &metrics->AddGauge("borealis_storage_column_segments", "Column segments in memory")),
      built_(&metrics->AddCounter("borealis_storage_column_segments_built_total",
                                  "Column segments that were built")),
      dropped_(&metrics->AddCounter("borealis_storage_column_segments_dropped_total",
                                    "Column segments that were replaced, outdated or evicted")),
      scanned_rows_(&metrics->AddCounter("borealis_storage_column_rows_total",
                                         "Rows that scans have read from column segments")) {}

void Cache::Reset(Version version) {
  const std::lock_guard lock(mu_);
  while (!slots_.empty()) Drop(slots_.begin());
  building_.reset();
  open_records_.clear();
  recorded_ = version;
  UpdateGauges();
}

void Cache::Record(const mvcc::ApplyBatch& batch) {
  if (budget_bytes_ == 0) return;
  const std::lock_guard lock(mu_);
  for (const LargeRecord record : batch.begun) {
    open_records_.try_emplace(record, OpenRecord{next_serial_, {}});
  }
  for (const mvcc::Mutation& mutation : batch.mutations) RecordMutation(mutation);
  for (const mvcc::EndedRecord& ended : batch.ended) RecordEnd(ended);
  recorded_ = batch.applied_version;
  UpdateGauges();
}

void Cache::RecordMutation(const mvcc::Mutation& mutation) {
  const ByteView key = mutation.key;
  if (mutation.record) {
    auto& spans = open_records_[mutation.record].spans;
    auto span = spans.find(wire::IndexPrefixOf(key));
    if (span == spans.end()) {
      span = spans.emplace(wire::IndexPrefixOf(key), Span{Bytes(key), Bytes(key)}).first;
    }
    if (key < span->second.first) span->second.first = key;
    if (key > span->second.last) span->second.last = key;
  }
  if (building_ && key >= building_->first && key < building_->second.end) {
    building_->second.changes.Add(mutation);
    if (building_->second.changes.memory_bytes() > kLogBytesMax) building_.reset();
  }
  const auto found = FirstEndingAfter(key);
  if (found == slots_.end() || key < found->first) return;
  Slot& slot = found->second;
  slot.changes.Add(mutation);
  Recharge(&slot);
  if (HasMoreChanges(slot.changes, *slot.segment, kRowsPerChangeMin) ||
      slot.changes.memory_bytes() > kLogBytesMax || used_bytes_ > budget_bytes_) {
    Drop(found);
  }
}

void Cache::RecordEnd(const mvcc::EndedRecord& ended) {
  const OpenRecord record = std::move(open_records_[ended.record]);
  open_records_.erase(ended.record);
  if (!ended.version) return;
  if (!record.serial) {
    while (!slots_.empty()) Drop(slots_.begin());
    building_.reset();
    return;
  }
  for (const auto& [index, span] : record.spans) {
    auto slot = FirstEndingAfter(span.first);
    while (slot != slots_.end() && slot->first <= span.last) {
      slot->second.changes.End(ended);
      slot = slot->second.serial >= *record.serial ? Drop(slot) : std::next(slot);
    }
    if (!building_ || building_->first > span.last || building_->second.end <= span.first) continue;
    building_->second.changes.End(ended);
    if (building_->second.serial >= *record.serial) building_.reset();
  }
}

Cache::Slots::iterator Cache::FirstEndingAfter(ByteView key) {
  const auto later = slots_.upper_bound(key);
  return later != slots_.begin() && key < std::prev(later)->second.end ? std::prev(later) : later;
}

bool Cache::Serves(const Slot& slot, const Wanted& wanted) {
  return slot.version <= wanted.version && slot.segment->Has(*wanted.columns);
}

// Returns whether the logs reach up to the wanted version, and notes the use of the table.
bool Cache::Admit(const Wanted& wanted) {
  const auto table = tables_.find(wire::IndexPrefixOf(wanted.start));
  if (table == tables_.end()) return false;
  table->second.used = clock_.Monotonic();
  return wanted.version <= recorded_;
}

Stretch Cache::Find(const Wanted& wanted) {
  const std::lock_guard lock(mu_);
  auto slot = Admit(wanted) ? FirstEndingAfter(wanted.start) : slots_.end();
  for (; slot != slots_.end() && slot->first < wanted.end; ++slot) {
    if (!Serves(slot->second, wanted)) continue;
    if (slot->first > wanted.start) return {slot->first, nullptr, {}};
    const ByteView end = std::min<ByteView>(slot->second.end, wanted.end);
    return {Bytes(end), slot->second.segment, slot->second.changes};
  }
  return {Bytes(wanted.end), nullptr, {}};
}

Coverage Cache::CoverageOf(const Wanted& wanted) {
  const std::lock_guard lock(mu_);
  Coverage coverage;
  ByteView covered_to = wanted.start;
  auto slot = Admit(wanted) ? FirstEndingAfter(wanted.start) : slots_.end();
  for (; slot != slots_.end() && slot->first < wanted.end; ++slot) {
    if (!Serves(slot->second, wanted)) continue;
    coverage.rows += slot->second.segment->rows();
    if (slot->first <= covered_to) covered_to = slot->second.end;
  }
  coverage.complete = covered_to >= wanted.end;
  return coverage;
}

std::vector<Bytes> Cache::Boundaries(const Wanted& wanted, size_t stride, size_t count_max) {
  const std::lock_guard lock(mu_);
  std::vector<Bytes> keys;
  auto slot = slots_.upper_bound(wanted.start);
  for (size_t passed = 1; slot != slots_.end() && slot->first < wanted.end; ++slot, ++passed) {
    if (keys.size() == count_max) break;
    if (passed % stride == 0) keys.push_back(slot->first);
  }
  return keys;
}

void Cache::Want(ByteView table, const ColumnIds& columns) {
  const std::lock_guard lock(mu_);
  Table& known = tables_[Bytes(table)];
  known.columns.insert(columns.begin(), columns.end());
  known.used = clock_.Monotonic();
}

std::optional<BuildOrder> Cache::BeginBuild(ByteView from, ByteView to) {
  const std::lock_guard lock(mu_);
  const auto table = tables_.find(wire::IndexPrefixOf(from));
  if (table == tables_.end()) return std::nullopt;
  const Bytes table_end = wire::PrefixEnd(table->first);
  auto slot = FirstEndingAfter(from);
  ByteView start = slot != slots_.end() && slot->first <= from ? ByteView(slot->first) : from;
  const auto is_fresh = [&table](const Slot& known) {
    return known.segment->Has(table->second.columns) &&
           !HasMoreChanges(known.changes, *known.segment, kRowsPerChangeWorn);
  };
  for (; slot != slots_.end() && slot->first == start && start < to; ++slot) {
    if (!is_fresh(slot->second)) break;
    start = slot->second.end;
  }
  if (start >= to) return std::nullopt;
  ByteView end = table_end;
  const bool replaces = slot != slots_.end() && slot->first == start;
  if (slot != slots_.end())
    end = std::min<ByteView>(end, replaces ? slot->second.end : slot->first);
  BuildOrder order{Bytes(start), Bytes(end), recorded_, table->second.columns, end == table_end};
  if (!replaces && !MakeRoom(table->second.refused_bytes, table->first)) return std::nullopt;
  building_.emplace(order.start, Slot{order.end, recorded_, next_serial_++});
  return order;
}

bool Cache::FinishBuild(std::shared_ptr<const Segment> segment, ByteView end) {
  const std::lock_guard lock(mu_);
  std::optional<std::pair<Bytes, Slot>> built = std::exchange(building_, std::nullopt);
  if (!built || segment == nullptr) return false;
  const auto table = tables_.find(wire::IndexPrefixOf(built->first));
  if (table == tables_.end()) return false;
  Slot& slot = built->second;
  slot.end = end;
  slot.changes.DropFrom(end);
  slot.segment = std::move(segment);
  DropRange(built->first, end);
  const size_t bytes = slot.segment->memory_bytes() + slot.changes.memory_bytes();
  const bool fits = MakeRoom(bytes, table->first);
  table->second.refused_bytes = fits ? 0 : bytes;
  if (fits) {
    slot.charged_bytes = bytes;
    used_bytes_ += bytes;
    slots_.insert(std::move(*built));
    built_->Add();
  }
  UpdateGauges();
  return fits;
}

void Cache::DropIdle() {
  const std::lock_guard lock(mu_);
  const env::MonotonicTime now = clock_.Monotonic();
  for (auto table = tables_.begin(); table != tables_.end();) {
    const bool idle = now - table->second.used > kIdleToDrop;
    if (idle) DropRange(table->first, wire::PrefixEnd(table->first));
    table = idle ? tables_.erase(table) : std::next(table);
  }
  UpdateGauges();
}

Cache::Slots::iterator Cache::Drop(Slots::iterator slot) {
  used_bytes_ -= slot->second.charged_bytes;
  dropped_->Add();
  return slots_.erase(slot);
}

void Cache::DropRange(ByteView start, ByteView end) {
  for (auto slot = FirstEndingAfter(start); slot != slots_.end() && slot->first < end;) {
    slot = Drop(slot);
  }
}

void Cache::Recharge(Slot* slot) {
  used_bytes_ -= slot->charged_bytes;
  slot->charged_bytes = slot->segment->memory_bytes() + slot->changes.memory_bytes();
  used_bytes_ += slot->charged_bytes;
}

// Tables in use keep their segments. Evicting those would have each scan undo the last one's work.
bool Cache::MakeRoom(size_t bytes, ByteView table) {
  const env::MonotonicTime now = clock_.Monotonic();
  const size_t limit = budget_bytes_ - budget_bytes_ / kLogReserveDivisor;
  if (bytes > limit) return false;
  while (used_bytes_ + bytes > limit) {
    const auto oldest =
        std::ranges::min_element(tables_, {}, [](const auto& known) { return known.second.used; });
    if (oldest->first == table || now - oldest->second.used < kIdleToEvict) return false;
    DropRange(oldest->first, wire::PrefixEnd(oldest->first));
    tables_.erase(oldest);
  }
  return true;
}

void Cache::UpdateGauges() {
  bytes_gauge_->Set(static_cast<double>(used_bytes_));
  segments_gauge_->Set(static_cast<double>(slots_.size()));
}

}  // namespace borealis::columns
