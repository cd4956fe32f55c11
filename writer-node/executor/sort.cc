// A merge sort: unlike std::sort it can be left in the middle, when the statement is cancelled.
#include "writer-node/executor/sort.h"

#include <algorithm>
#include <functional>
#include <iterator>

#include "writer-node/executor/operators.h"
#include "writer-node/executor/sort_prefix.h"
#include "writer-node/executor/sorter.h"

namespace borealis::executor {

namespace {

constexpr size_t kRunRows = 256;

// What is moved while rows are sorted.
struct SortEntry {
  uint64_t prefix = 0;
  Row* row = nullptr;
};

struct EntryLess {
  const RowLess& less;
  bool operator()(const SortEntry& a, const SortEntry& b) const {
    return a.prefix != b.prefix ? a.prefix < b.prefix : less(*a.row, *b.row);
  }
};

// Merges the sorted [begin, middle) and [middle, end). `space` is reused from call to call.
SqlStatus Merge(ExecState* state, EntryLess less, SortEntry* begin, SortEntry* middle,
                SortEntry* end, std::vector<SortEntry>* space) {
  constexpr size_t kStepsPerCheck = 16;
  if (!less(*middle, middle[-1])) return {};
  space->assign(begin, middle);
  const SortEntry* left = space->data();
  const SortEntry* const left_end = left + space->size();
  SortEntry* out = begin;
  for (size_t steps = 1; left != left_end && middle != end; ++steps) {
    if (steps % kStepsPerCheck == 0) SQL_RETURN_IF_ERROR(state->CheckCancel());
    *out++ = less(*middle, *left) ? *middle++ : *left++;
  }
  std::copy(left, left_end, out);
  return {};
}

// If any row has no prefix, all get the same.
SqlResult<std::vector<SortEntry>> EntriesOf(ExecState* state, const RowLess& less,
                                            std::vector<Row>* rows) {
  std::vector<SortEntry> entries;
  entries.reserve(rows->size());
  bool abbreviates = true;
  for (Row& row : *rows) {
    if (entries.size() % kRunRows == kRunRows - 1) SQL_RETURN_IF_ERROR(state->CheckCancel());
    const std::optional<uint64_t> prefix = abbreviates ? less.PrefixOf(row) : std::nullopt;
    abbreviates = prefix.has_value();
    entries.push_back({prefix.value_or(0), &row});
  }
  for (size_t i = 0; !abbreviates && i < entries.size(); ++i) entries[i].prefix = 0;
  return entries;
}

class SortOp final : public Operator {
 public:
  SortOp(ExecState* state, const planner::Sort& node)
      : state_(state),
        node_(node),
        child_(Build(state, *node.child)),
        sorter_(state, RowLess(node.keys, TypesOf(node.child->columns))) {}

  SqlStatus Open() override {
    SQL_ASSIGN_OR_RETURN(const size_t keep, EvalRowsToKeep(state_, node_));
    sorter_.Reset(keep);
    SQL_RETURN_IF_ERROR(child_->Open());
    SQL_RETURN_IF_ERROR(child_->YieldsBatches() ? AddBatches() : AddRows());
    return sorter_.Sort();
  }

  SqlResult<bool> Next(Row* row) override { return sorter_.Next(row); }
  bool OfferFilter(const PushedFilter& filter) override {
    return node_.limit == nullptr && child_->OfferFilter(filter);
  }

 private:
  SqlStatus AddRows() {
    for (Row row;;) {
      SQL_ASSIGN_OR_RETURN(const bool more, child_->Next(&row));
      if (!more) return {};
      SQL_RETURN_IF_ERROR(sorter_.Add(row));
    }
  }

  SqlStatus AddBatches() {
    for (;;) {
      SQL_ASSIGN_OR_RETURN(const sql::RowBatch rows, child_->NextBatch());
      if (rows.empty()) return {};
      for (const Datum* row : rows) {
        SQL_RETURN_IF_ERROR(state_->CheckCancel());
        SQL_RETURN_IF_ERROR(sorter_.Add({row, node_.child->columns.size()}));
      }
    }
  }

  ExecState* const state_;
  const planner::Sort& node_;
  OperatorPtr child_;
  Sorter sorter_;
};

}  // namespace

OperatorPtr MakeOperator(ExecState* state, const planner::Sort& node) {
  if (node.presorted > 0) return MakeIncrementalSort(state, node);
  return std::make_unique<SortOp>(state, node);
}

SqlResult<size_t> EvalRowsToKeep(ExecState* state, const planner::Sort& node) {
  SQL_ASSIGN_OR_RETURN(const auto limit, EvalCount(state, node.limit, true));
  SQL_ASSIGN_OR_RETURN(const auto offset, EvalCount(state, node.offset, false));
  return limit ? static_cast<size_t>(*limit) + static_cast<size_t>(offset.value_or(0)) : SIZE_MAX;
}

SqlResult<std::optional<int64_t>> EvalCount(ExecState* state, const sql::ExprPtr& expr,
                                            bool limit) {
  if (expr == nullptr) return std::optional<int64_t>();
  SQL_ASSIGN_OR_RETURN(Datum value, state->Eval(*expr));
  if (value.is_null()) return std::optional<int64_t>();
  if (value.int_value() < 0) {
    return limit ? SqlStatus("2201W", "LIMIT must not be negative")
                 : SqlStatus("2201X", "OFFSET must not be negative");
  }
  return std::optional<int64_t>(value.int_value());
}

RowLess::RowLess(const std::vector<planner::SortKey>& keys, const std::vector<sql::Type>& types) {
  for (const planner::SortKey& key : keys) {
    const size_t slot = static_cast<size_t>(key.slot);
    keys_.push_back({slot, sql::ValueOrder(types[slot]), key.descending, key.nulls_first});
  }
}

std::vector<planner::SortKey> KeysOfSlots(const std::vector<int>& slots) {
  std::vector<planner::SortKey> keys;
  keys.reserve(slots.size());
  for (int slot : slots) keys.push_back({slot});
  return keys;
}

std::optional<uint64_t> RowLess::PrefixOf(const Row& row) const {
  if (keys_.empty()) return std::nullopt;
  const Key& key = keys_[0];
  if (row[key.slot].is_null()) return key.nulls_first ? 0 : UINT64_MAX;
  const std::optional<uint64_t> prefix = SortPrefixOf(key.order, row[key.slot]);
  return prefix && key.descending ? ~*prefix : prefix;
}

SqlStatus SortRows(ExecState* state, const RowLess& less, std::vector<Row>* rows) {
  const size_t size = rows->size();
  if (size < 2) return {};
  SQL_ASSIGN_OR_RETURN(std::vector<SortEntry> entries, EntriesOf(state, less, rows));
  SortEntry* const data = entries.data();
  for (size_t from = 0; from < size; from += kRunRows) {
    if (from > 0) SQL_RETURN_IF_ERROR(state->CheckCancelNow());
    std::stable_sort(data + from, data + std::min(size, from + kRunRows), EntryLess{less});
  }
  std::vector<SortEntry> space;
  for (size_t run = kRunRows; run < size; run *= 2) {
    for (size_t from = 0; from + run < size; from += 2 * run) {
      SQL_RETURN_IF_ERROR(Merge(state, {less}, data + from, data + from + run,
                                data + std::min(size, from + 2 * run), &space));
    }
  }
  space = std::vector<SortEntry>();
  std::vector<Row> sorted;
  sorted.reserve(size);
  for (const SortEntry& entry : entries) {
    if (sorted.size() % kRunRows == kRunRows - 1) SQL_RETURN_IF_ERROR(state->CheckCancel());
    sorted.push_back(std::move(*entry.row));
  }
  rows->swap(sorted);
  return {};
}

}  // namespace borealis::executor
