// Scans of stored tables: whole, by ranges of an index, by whole unique keys.
#include <algorithm>
#include <map>
#include <unordered_set>

#include "writer-node/executor/key_ranges.h"
#include "writer-node/executor/point_keys.h"
#include "writer-node/executor/postings.h"
#include "writer-node/executor/range_scan.h"
#include "writer-node/executor/yielding_sort.h"

namespace borealis::executor {

namespace {

class TableScanOp final : public Operator {
 public:
  TableScanOp(ExecState* state, const planner::TableScan& node)
      : state_(state),
        node_(node),
        reader_(state, node, &node),
        scan_(node, &reader_, &reader_.codec().primary(), false, node.filter.get()) {
    if (node.distinct_columns > 0) scan_.walker().SetDistinctColumns(node.distinct_columns);
  }

  SqlStatus Open() override {
    Bytes prefix(reader_.codec().primary().prefix());
    scan_.Start({{prefix, wire::PrefixEnd(prefix)}}, node_.backward);
    if (!node_.search) {
      reader_.usage().Begin(IndexId());
      return {};
    }
    reader_.usage().Begin(*node_.search);
    found_.clear();
    rows_.clear();
    position_ = 0;
    batch_ = kFirstBatch;
    from_ = Bytes();
    SQL_ASSIGN_OR_RETURN(postings_, OpenPostings(state_, reader_.codec(), *node_.search));
    return {};
  }

  SqlResult<bool> Next(Row* row) override {
    if (postings_ == nullptr) return scan_.Next(row);
    for (;;) {
      SQL_ASSIGN_OR_RETURN(bool more, NextFound(row));
      if (!more) return false;
      SQL_ASSIGN_OR_RETURN(bool passes, state_->Passes(node_.filter, *row));
      if (passes) return true;
    }
  }

  bool YieldsBatches() const override { return state_->allows_batches() && !node_.search; }
  SqlResult<sql::RowBatch> NextBatch() override { return scan_.NextBatch(); }
  void OfferGroupSink(PartialGroupSink* sink) override { scan_.set_sink(sink); }
  void ExpectRows(size_t rows) override { scan_.ExpectRows(rows); }
  bool OfferFilter(const PushedFilter& filter) override {
    return !node_.search && node_.distinct_columns == 0 && scan_.OfferFilter(filter);
  }

 private:
  static constexpr size_t kFirstBatch = 32, kBatchMax = 1024;

  SqlResult<bool> NextFound(Row* row) {
    if (position_ == rows_.size()) {
      SQL_RETURN_IF_ERROR(FetchFound());
      if (rows_.empty()) return false;
    }
    const std::optional<Bytes>& bytes = rows_[position_++];
    if (!bytes)
      return SqlStatus("XX001", "index entry without a row in table \"" + node_.table->name + "\"");
    SQL_RETURN_IF_ERROR(reader_.Decode(*bytes, row));
    return true;
  }

  SqlStatus FetchFound() {
    while (from_ && found_.size() < batch_) {
      SQL_RETURN_IF_ERROR(state_->CheckCancel());
      SQL_ASSIGN_OR_RETURN(from_, postings_->Seek(*from_));
      if (!from_) break;
      found_.push_back(Bytes(reader_.codec().primary().prefix()) + *from_);
      from_ = wire::KeyAfter(*from_);
    }
    batch_ = std::min(batch_ * 4, kBatchMax);
    position_ = 0;
    SQL_ASSIGN_OR_RETURN(rows_, reader_.FetchSome(found_));
    reader_.usage().CountFound(rows_.size(), /*are_rows=*/false);
    found_.erase(found_.begin(), found_.begin() + std::ssize(rows_));
    return {};
  }

  ExecState* const state_;
  const planner::TableScan& node_;
  RowReader reader_;
  RangeScan scan_;
  // The state of a search. Without postings, the scan reads the whole table.
  std::unique_ptr<Postings> postings_;
  std::optional<Bytes> from_;  // none at the end
  size_t batch_ = 0;
  std::vector<Bytes> found_;  // the keys of rows that are still to be fetched
  std::vector<std::optional<Bytes>> rows_;
  size_t position_ = 0;
};

class IndexScanOp final : public Operator {
 public:
  IndexScanOp(ExecState* state, const planner::IndexScan& node)
      : state_(state), node_(node), reader_(state, node, &node) {
    AddConditions(node);
    for (const planner::IndexRange& alternative : node.alternatives) AddConditions(alternative);
    // With several parts, a filter that must not run twice waits until a row is known to be new.
    tests_late_ = parts_.size() > 1 && node.filter != nullptr && !sql::IsRepeatable(*node.filter);
    const sql::Expr* filter = tests_late_ ? nullptr : node.filter.get();
    for (Part& part : parts_) {
      part.scan = std::make_unique<RangeScan>(node, &reader_, part.index, node.index_only, filter);
    }
    RangeWalker& walker = parts_[0].scan->walker();
    if (node.skipped_columns > 0) walker.SetSkippedColumns(node.skipped_columns);
    if (node.distinct_columns > 0) walker.SetDistinctColumns(node.distinct_columns);
  }

  SqlStatus Open() override {
    state_->Release(std::exchange(charged_, 0));
    seen_.clear();
    current_ = 0;
    reader_.usage().Begin(node_.index);
    for (Part& part : parts_) {
      std::vector<KeyRange> ranges;
      for (const planner::IndexRange* conditions : part.conditions) {
        SQL_RETURN_IF_ERROR(
            AppendKeyRanges(state_, *part.index, *conditions, &ranges, node_.skipped_columns));
      }
      NormalizeKeyRanges(&ranges);
      for (const KeyRange& range : ranges) {
        SQL_RETURN_IF_ERROR(Charge(sizeof(KeyRange) + range.start.size() + range.end.size()));
      }
      part.scan->Start(std::move(ranges), node_.backward);
    }
    return {};
  }

  SqlResult<bool> Next(Row* row) override {
    if (parts_.size() == 1) return parts_[0].scan->Next(row);
    while (current_ < parts_.size()) {
      SQL_ASSIGN_OR_RETURN(const bool more, parts_[current_].scan->Next(row));
      if (!more) {
        if (++current_ < parts_.size())
          reader_.usage().Begin(parts_[current_].conditions[0]->index);
        continue;
      }
      const auto [key, first] = seen_.insert(reader_.codec().PrimaryKey(row->data()));
      if (!first) continue;
      SQL_RETURN_IF_ERROR(Charge(2 * sizeof(Bytes) + key->size()));
      if (!tests_late_) return true;
      SQL_ASSIGN_OR_RETURN(const bool passes, state_->Passes(node_.filter, *row));
      if (passes) return true;
    }
    return false;
  }

  bool YieldsBatches() const override { return state_->allows_batches() && parts_.size() == 1; }
  SqlResult<sql::RowBatch> NextBatch() override { return parts_[0].scan->NextBatch(); }
  void OfferGroupSink(PartialGroupSink* sink) override { parts_[0].scan->set_sink(sink); }
  void ExpectRows(size_t rows) override { parts_[0].scan->ExpectRows(rows); }
  bool OfferFilter(const PushedFilter& filter) override {
    return parts_.size() == 1 && node_.distinct_columns == 0 && parts_[0].scan->OfferFilter(filter);
  }

 private:
  // What is read by one index.
  struct Part {
    const catalog::IndexCodec* index = nullptr;
    std::unique_ptr<RangeScan> scan;
    std::vector<const planner::IndexRange*> conditions;
  };

  void AddConditions(const planner::IndexRange& conditions) {
    const catalog::IndexCodec* index = &reader_.codec().index(conditions.index);
    const auto known = std::find_if(parts_.begin(), parts_.end(),
                                    [index](const Part& part) { return part.index == index; });
    if (known != parts_.end()) return known->conditions.push_back(&conditions);
    parts_.push_back({index, nullptr, {&conditions}});
  }

  SqlStatus Charge(size_t bytes) {
    charged_ += bytes;
    return state_->Charge(bytes);
  }

  ExecState* const state_;
  const planner::IndexScan& node_;
  RowReader reader_;
  std::vector<Part> parts_;
  bool tests_late_ = false;
  size_t current_ = 0;
  std::unordered_set<Bytes> seen_;  // the keys of the rows so far, if there are several parts
  size_t charged_ = 0;
};

class PointGetOp final : public Operator {
 public:
  PointGetOp(ExecState* state, const planner::PointGet& node)
      : state_(state), node_(node), reader_(state, node, &node) {}

  SqlStatus Open() override {
    position_ = 0;
    rows_.clear();
    fetched_ = 0;
    SQL_ASSIGN_OR_RETURN(keys_, PointKeys(state_, node_));
    reader_.usage().Begin(node_.index, keys_.size());
    SQL_RETURN_IF_ERROR(state_->CertifyReads(node_, keys_));
    const catalog::IndexCodec& index = reader_.codec().index(node_.index);
    if (&index != &reader_.codec().primary()) {
      SQL_ASSIGN_OR_RETURN(auto row_keys, reader_.ResolveEntries(index, keys_));
      keys_.clear();
      for (auto& key : row_keys) {
        if (key.has_value()) keys_.push_back(std::move(*key));
      }
      SQL_RETURN_IF_ERROR(state_->CertifyReads(node_, keys_));
    }
    return LoadRows();
  }

  SqlResult<bool> Next(Row* row) override {
    for (;;) {
      if (position_ == rows_.size()) {
        if (fetched_ == keys_.size()) return false;
        SQL_RETURN_IF_ERROR(LoadRows());
        continue;
      }
      const std::optional<Bytes>& bytes = rows_[position_++];
      if (!bytes.has_value()) continue;
      SQL_RETURN_IF_ERROR(reader_.Decode(*bytes, row));
      SQL_ASSIGN_OR_RETURN(bool passes, state_->Passes(node_.filter, *row));
      if (passes) return true;
    }
  }

 private:
  // Those of the next keys: a few MiB, or one row.
  SqlStatus LoadRows() {
    position_ = 0;
    rows_.clear();
    if (fetched_ == keys_.size()) return {};
    SQL_ASSIGN_OR_RETURN(rows_, reader_.FetchSome(std::span(keys_).subspan(fetched_)));
    fetched_ += rows_.size();
    return {};
  }

  ExecState* const state_;
  const planner::PointGet& node_;
  RowReader reader_;
  std::vector<Bytes> keys_;
  size_t fetched_ = 0;                      // so many of them were looked for
  std::vector<std::optional<Bytes>> rows_;  // of the last of those
  size_t position_ = 0;
};

}  // namespace

SqlResult<std::vector<Bytes>> PointKeys(ExecState* state, const planner::PointGet& node) {
  const catalog::IndexCodec& index = state->codec(node.table).index(node.index);
  std::vector<Bytes> keys;
  auto add = [&](const std::vector<Datum>& values) {
    for (size_t i = 0; i < values.size(); ++i) {
      if (values[i].is_null() || !FitsKeyColumn(index.columns()[i], values[i])) return;
    }
    keys.push_back(index.KeyOfValues(values));
  };
  for (const auto& exprs : node.keys) {
    SQL_RETURN_IF_ERROR(state->CheckCancel());
    std::vector<Datum> values;
    for (const auto& expr : exprs) {
      SQL_ASSIGN_OR_RETURN(Datum value, state->Eval(*expr));
      values.push_back(std::move(value));
    }
    if (node.array_column < 0) {
      add(values);
      continue;
    }
    Datum array = values[static_cast<size_t>(node.array_column)];
    if (array.is_null()) continue;
    for (const Datum& element : array.array_value().elements) {
      SQL_RETURN_IF_ERROR(state->CheckCancel());
      values[static_cast<size_t>(node.array_column)] = element;
      add(values);
    }
  }
  // Rows are locked in the order in which they are found: IN (1, 2) and IN (2, 1) must not wait for
  // each other.
  YieldingSort(&keys);
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  return keys;
}

OperatorPtr BuildScan(ExecState* state, const planner::PlanNode& node) {
  switch (node.kind) {
    case planner::NodeKind::kTableScan:
      return std::make_unique<TableScanOp>(state, static_cast<const planner::TableScan&>(node));
    case planner::NodeKind::kIndexScan:
      return std::make_unique<IndexScanOp>(state, static_cast<const planner::IndexScan&>(node));
    default:
      return std::make_unique<PointGetOp>(state, static_cast<const planner::PointGet&>(node));
  }
}

}  // namespace borealis::executor
