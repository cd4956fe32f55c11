#include "writer-node/catalog/analyzer.h"

#include <algorithm>

#include "common/base/checksum.h"
#include "common/sql/io.h"
#include "writer-node/catalog/encoding.h"
#include "writer-node/catalog/index_entries.h"
#include "writer-node/catalog/statistics.h"

namespace borealis::catalog {
namespace {

constexpr size_t kSampleRowsMax = 10'000;
constexpr size_t kSampleValuesMax = 300'000;  // over all columns
constexpr size_t kCommonValuesMax = 20;
constexpr size_t kHistogramParts = 32;
constexpr size_t kGroupColumnsMax = 4, kColumnGroupsMax = 16;
constexpr std::chrono::seconds kLevelWait{1};

constexpr std::chrono::seconds kAutoInterval{20};
constexpr std::chrono::milliseconds kAutoPause{2};  // between pages
// While the writer commits, a pause is so many times as long as the work before it. After
// kAutoPatience it is not, so that a large table is done before its snapshot expires.
constexpr int kAutoPauseFactor = 30;
constexpr std::chrono::seconds kAutoPauseMax{2};
constexpr std::chrono::minutes kAutoPatience{2};
constexpr double kAutoRowsMin = 200;
constexpr double kAutoShare = 0.1;

// The finalizer of SplitMix64. The same rows always give the same statistics.
uint64_t Scrambled(uint64_t n) {
  n = (n ^ (n >> 30)) * 0xBF58476D1CE4E5B9ull;
  n = (n ^ (n >> 27)) * 0x94D049BB133111EBull;
  return n ^ (n >> 31);
}

// Returns the place of the next item in a uniform sample, by Vitter's algorithm R. The item is left
// out if that is not below the capacity.
uint64_t SampleSlotAfter(uint64_t items, size_t capacity) {
  return items < capacity ? items : Scrambled(items) % (items + 1);
}

// A uniform sample of a table's rows, as the values' statistics keys.
class RowSample {
 public:
  explicit RowSample(const TableDescriptor& table)
      : table_(table),
        decoder_(RowColumnsOf(table)),
        capacity_(std::min(kSampleRowsMax, kSampleValuesMax / table.columns.size())),
        row_(table.columns.size()),
        values_(table.columns.size()) {}

  Status Offer(ByteView stored) {
    const uint64_t slot = SampleSlotAfter(rows_++, capacity_);
    if (slot >= capacity_) return Status::Ok();
    RETURN_IF_ERROR(decoder_.Decode(stored, row_.data()));
    for (size_t i = 0; i < row_.size(); ++i) {
      const ColumnDescriptor& column = table_.columns[i];
      if (column.hidden || column.statistics_target == 0 || !sql::IsKeyType(column.type()))
        continue;
      if (slot == values_[i].size()) values_[i].emplace_back();
      values_[i][slot] = row_[i].is_null() ? Bytes() : StatisticsKeyOf(column.type(), row_[i]);
    }
    return Status::Ok();
  }

  uint64_t rows() const { return rows_; }
  // Returns the sampled values of a column; an empty one stands for null.
  std::vector<Bytes> Take(size_t column) { return std::move(values_[column]); }
  // Returns a hash of each sampled row's values in these columns; none unless all were sampled.
  std::vector<uint64_t> Combinations(const std::vector<ColumnId>& columns) const {
    std::vector<uint64_t> hashes(std::min<uint64_t>(rows_, capacity_));
    for (const ColumnId column : columns) {
      const int position = table_.ColumnPosition(column);
      if (position < 0 || values_[static_cast<size_t>(position)].empty()) return {};
      for (size_t i = 0; i < hashes.size(); ++i) {
        hashes[i] = Scrambled(hashes[i] ^ Hash64(values_[static_cast<size_t>(position)][i]));
      }
    }
    return hashes;
  }

 private:
  const TableDescriptor& table_;
  const sql::RowDecoder decoder_;
  const size_t capacity_;
  uint64_t rows_ = 0;
  sql::Row row_;
  std::vector<std::vector<Bytes>> values_;  // by column
};

struct ValueRun {
  ByteView value;
  size_t count = 0;
};

// The estimator Duj1 of Haas and Stokes, "Estimating the Number of Classes in a Finite Population".
double EstimateDistinct(const std::vector<ValueRun>& runs, double sampled, double all) {
  if (runs.empty()) return 0;
  const auto singles = static_cast<double>(
      std::count_if(runs.begin(), runs.end(), [](const ValueRun& run) { return run.count == 1; }));
  const auto seen = static_cast<double>(runs.size());
  const double estimate = sampled * seen / (sampled - singles + singles * sampled / all);
  return std::max(seen, std::min(estimate, all));
}

// Requires a sorted sample that is not empty. The result borrows from it.
ColumnStatistics Summarize(const std::vector<Bytes>& sample, double table_rows) {
  std::vector<ValueRun> runs;
  size_t present = 0;
  for (const Bytes& value : sample) {
    if (value.empty()) continue;
    if (runs.empty() || runs.back().value != value) runs.push_back({value});
    ++runs.back().count;
    ++present;
  }
  const auto size = static_cast<double>(sample.size());
  ColumnStatistics out;
  out.null_fraction = 1 - static_cast<double>(present) / size;
  out.distinct =
      EstimateDistinct(runs, static_cast<double>(present), table_rows * (1 - out.null_fraction));
  std::stable_sort(runs.begin(), runs.end(),
                   [](const ValueRun& a, const ValueRun& b) { return a.count > b.count; });
  // All values are listed if they are few; else those that stand out from the average.
  size_t common = 0;
  while (common < std::min(runs.size(), kCommonValuesMax) &&
         (runs.size() <= kCommonValuesMax ||
          (runs[common].count > 4 && runs[common].count * runs.size() > 2 * present))) {
    out.common.emplace_back(runs[common].value, static_cast<double>(runs[common].count) / size);
    ++common;
  }
  std::vector<ByteView> others;
  for (size_t i = common; i < runs.size(); ++i) {
    others.insert(others.end(), runs[i].count, runs[i].value);
  }
  std::sort(others.begin(), others.end());
  const size_t parts = others.empty() ? 0 : std::min(kHistogramParts, others.size() - 1);
  for (size_t i = 0; parts > 0 && i <= parts; ++i) {
    out.histogram.push_back(others[i * (others.size() - 1) / parts]);
  }
  return out;
}

// Queries restrict the first columns of an index together, and those often depend on each other.
std::vector<std::vector<ColumnId>> IndexPrefixes(const TableDescriptor& table) {
  std::vector<std::vector<ColumnId>> groups;
  const auto add = [&groups](const IndexDescriptor& index) {
    std::vector<ColumnId> group;
    for (const IndexColumn& part : index.columns) {
      if (!part.expression_sql.empty() || group.size() == kGroupColumnsMax) return;
      group.insert(std::ranges::upper_bound(group, part.column), part.column);
      if (group.size() > 1 && groups.size() < kColumnGroupsMax &&
          std::ranges::count(groups, group) == 0) {
        groups.push_back(group);
      }
    }
  };
  add(table.primary);
  std::ranges::for_each(table.secondary, add);
  return groups;
}

Result<Bytes> SummarizeGroups(const TableDescriptor& table, const RowSample& sample,
                              const std::function<Status()>& between_groups) {
  Bytes records;
  for (const std::vector<ColumnId>& group : IndexPrefixes(table)) {
    std::vector<uint64_t> hashes = sample.Combinations(group);
    std::ranges::sort(hashes);
    std::vector<ValueRun> runs;
    for (size_t i = 0; i < hashes.size(); ++i) {
      if (i == 0 || hashes[i] != hashes[i - 1]) runs.emplace_back();
      ++runs.back().count;
    }
    if (runs.empty()) continue;
    AppendGroupStatistics({group, EstimateDistinct(runs, static_cast<double>(hashes.size()),
                                                   static_cast<double>(sample.rows()))},
                          &records);
    RETURN_IF_ERROR(between_groups());
  }
  return records;
}

Status ScanToAnalyze(txn::Txn* txn, const TableDescriptor& table, const IndexDescriptor& index,
                     const std::function<Status()>& between_pages,
                     const std::function<Status(const txn::KeyValue&)>& visit) {
  txn::ScanSpec spec;
  spec.start = wire::MakeKeyPrefix(wire::Keyspace::kUser, table.id, index.id);
  spec.end = wire::PrefixEnd(spec.start);
  spec.rows_max = kAnalyzedPageRows;
  for (bool more = true; more;) {
    // No answer depends on these rows, so a serializable transaction need not record them.
    ASSIGN_OR_RETURN(const txn::ScanPage page, txn->Scan(spec, txn::ReadRecord::kByCaller));
    for (const txn::KeyValue& row : page.rows) RETURN_IF_ERROR(visit(row));
    more = page.more;
    spec.start = page.resume;
    RETURN_IF_ERROR(between_pages());
  }
  return Status::Ok();
}

// The values of an index's expressions are read from its entries, so no user's code has to run.
Status SummarizeExpressions(txn::Txn* txn, const TableDescriptor& table,
                            const IndexDescriptor& index,
                            const std::function<Status()>& between_pages, Bytes* out) {
  const auto is_sampled = [](const IndexColumn& part) {
    return !part.expression_sql.empty() && sql::IsKeyDecodable(part.type());
  };
  if (!HasEntries(index) || index.state != IndexState::kPublic || !index.predicate_sql.empty() ||
      std::ranges::none_of(index.columns, is_sampled)) {
    return Status::Ok();
  }
  const IndexCodec codec(table, index);
  std::vector<std::vector<Bytes>> samples(index.columns.size());
  uint64_t entries = 0;
  RETURN_IF_ERROR(
      ScanToAnalyze(txn, table, index, between_pages, [&](const txn::KeyValue& entry) -> Status {
        const uint64_t slot = SampleSlotAfter(entries++, kSampleRowsMax);
        ByteView rest = wire::KeySuffix(entry.key);
        for (size_t i = 0; slot < kSampleRowsMax && i < samples.size(); ++i) {
          sql::Datum value;
          RETURN_IF_ERROR(sql::DecodeKeyColumn(codec.columns()[i], &rest, &value));
          if (!is_sampled(index.columns[i])) continue;
          if (slot == samples[i].size()) samples[i].emplace_back();
          samples[i][slot] =
              value.is_null() ? Bytes() : StatisticsKeyOf(codec.columns()[i].type, value);
        }
        return Status::Ok();
      }));
  for (size_t i = 0; i < samples.size(); ++i) {
    if (samples[i].empty()) continue;
    std::ranges::sort(samples[i]);
    AppendExpressionStatistics(index, i, Summarize(samples[i], static_cast<double>(entries)), out);
    RETURN_IF_ERROR(between_pages());
  }
  return Status::Ok();
}

// Returns the records of column groups and expressions, or none while the cluster may go back to
// release 0.2.
Result<Bytes> SummarizeIndexes(txn::Txn* txn, const TableDescriptor& table, const RowSample& sample,
                               const std::function<Status()>& between_steps) {
  const Result<uint32_t> level = txn->storage()->LevelInForce(kLevelWait);
  if (!level.ok() || *level < wire::kLevel3) return Bytes();
  ASSIGN_OR_RETURN(Bytes records, SummarizeGroups(table, sample, between_steps));
  for (const IndexDescriptor& index : table.secondary) {
    RETURN_IF_ERROR(SummarizeExpressions(txn, table, index, between_steps, &records));
  }
  return records;
}

// Returns the pause between the steps of a background analysis.
std::function<Status()> PacedBy(const txn::TxnManager& manager) {
  const env::Clock& clock = env::CurrentFiberLoop().clock();
  const env::MonotonicTime began = clock.Monotonic();
  return [&manager, &clock, began, resumed = began, commits = manager.counts().commits]() mutable {
    const env::MonotonicTime now = clock.Monotonic();
    const bool busy = std::exchange(commits, manager.counts().commits) != manager.counts().commits;
    env::Duration pause = kAutoPause;
    if (busy && now - began < kAutoPatience) {
      pause =
          std::clamp<env::Duration>((now - resumed) * kAutoPauseFactor, kAutoPause, kAutoPauseMax);
    }
    Status slept = env::FiberSleep(pause);
    resumed = clock.Monotonic();
    return slept;
  };
}

}  // namespace

Status AnalyzeTable(txn::Txn* txn, const TableDescriptor& table,
                    const std::function<Status()>& between_pages) {
  RowSample sample(table);
  RETURN_IF_ERROR(
      ScanToAnalyze(txn, table, table.primary, between_pages,
                    [&sample](const txn::KeyValue& row) { return sample.Offer(row.value); }));
  ASSIGN_OR_RETURN(const Bytes of_indexes, SummarizeIndexes(txn, table, sample, between_pages));
  Bytes encoded = EncodeTableStatistics(table, sample.rows());
  for (size_t i = 0; i < table.columns.size(); ++i) {
    std::vector<Bytes> values = sample.Take(i);
    if (values.empty()) continue;
    std::sort(values.begin(), values.end());
    const auto rows = static_cast<double>(sample.rows());
    ColumnStatistics summary = Summarize(values, rows);
    if (const std::optional<double> declared = DeclaredDistinct(table.columns[i]))
      summary.distinct = std::clamp(*declared < 0 ? -*declared * rows : *declared, 1.0, rows);
    AppendColumnStatistics(table.columns[i], summary, &encoded);
    RETURN_IF_ERROR(between_pages());
  }
  encoded += of_indexes;
  // The READ keeps the statistics from outliving their table. Otherwise the last writer wins.
  RETURN_IF_ERROR(txn->AddRead(TableKey(table.id)));
  return txn->Put(StatisticsKey(table.id), encoded, wire::AccessKind::kWriteUnchecked);
}

void AutoAnalyzer::Run() {
  seen_ = catalog_->Latest();
  // Writers that start together take turns, so that each can see what the others have done.
  const uint64_t turn = catalog_->manager()->storage()->incarnation().value() * 13 % 34;
  env::Duration pause = kAutoInterval + env::Duration(kAutoInterval) * static_cast<int>(turn) / 34;
  while (env::FiberSleep(std::exchange(pause, kAutoInterval)).ok()) RunOnce();
}

void AutoAnalyzer::RunOnce() {
  for (const auto& [index, count] : catalog_->manager()->TakeWriteCounts()) {
    unanalyzed_[index] += count;
  }
  const SnapshotPtr latest = catalog_->Latest();
  std::erase_if(unanalyzed_, [&](const auto& entry) {
    const auto& [table_id, index_id] = entry.first;
    for (const auto& [oid, database] : latest->databases()) {
      const SnapshotPtr snapshot = latest->ForDatabase(oid);
      const TablePtr table = snapshot->FindTable(table_id);
      if (table == nullptr) continue;
      if (table->primary.id != index_id || table->persistence == Persistence::kTemporary) break;
      // Somebody else has just analyzed it. It stays due, as changes may have followed.
      if (seen_ != nullptr &&
          seen_->FindStatistics(table_id) != catalog_->Latest()->FindStatistics(table_id))
        return false;
      const double rows = TableStatistics(*snapshot, *table).rows().value_or(0);
      return static_cast<double>(entry.second) >= kAutoRowsMin + kAutoShare * rows &&
             Analyze(oid, table_id).ok();
    }
    return true;  // these were no rows of a table that still exists
  });
  seen_ = catalog_->Latest();
}

Status AutoAnalyzer::Analyze(Oid database, TableId table_id) {
  const std::unique_ptr<txn::Txn> txn = catalog_->manager()->Begin({});
  txn->BeginStatement();
  ASSIGN_OR_RETURN(const SnapshotPtr snapshot, catalog_->ForTxn(txn.get()));
  const TablePtr table = snapshot->ForDatabase(database)->FindTable(table_id);
  if (table == nullptr) return Status::Ok();
  RETURN_IF_ERROR(AnalyzeTable(txn.get(), *table, PacedBy(*catalog_->manager())));
  RETURN_IF_ERROR(txn->Commit().status());
  const int64_t now = env::CurrentFiberLoop().clock().Wall().time_since_epoch().count();
  catalog_->usage()->Add(
      database,
      {.oid = table->oid, .auto_analyses = 1, .auto_analyzed_at = now - sql::kPostgresEpochMicros});
  return Status::Ok();
}

}  // namespace borealis::catalog
