#include "storage-node/columns/scanner.h"

#include <algorithm>
#include <array>
#include <numeric>
#include <utility>

#include "storage-node/columns/accumulators.h"
#include "storage-node/columns/changed_rows.h"
#include "storage-node/columns/grouping.h"

namespace borealis::columns {
namespace {

// Gives the runner the rows of one segment that have passed the filter, in the fastest way that the
// fragment allows.
//
// Changed rows go to the runner before the first row of the segment that follows them and makes a
// record or a group. Only additions to Accumulators are out of turn, and those commute.
class RowConsumer {
 public:
  RowConsumer(const SegmentView& view, ChangedRows* changed, fragment::Runner* runner,
              sql::BatchBuffer* decoded)
      : view_(view),
        changed_(changed),
        runner_(runner),
        decoded_(decoded),
        used_slots_(view.width()) {
    const fragment::Fragment& fragment = runner->fragment();
    for (const sql::ExprPtr& key : fragment.keys) AddSlots(*key, &key_slots_);
    std::iota(used_slots_.begin(), used_slots_.end(), 0);
    if (fragment.aggregates) PrepareAggregation(fragment);
    if (accumulators_ || fragment.reduction == fragment::Reduction::kDistinct) {
      grouping_ = Grouping::Make(view, key_slots_);
    }
    if (accumulators_ && !(grouping_ && PaysToAccumulate(fragment))) {
      accumulators_.reset();
      grouping_.reset();
    }
    writes_records_ = !fragment.aggregates && fragment.reduction == fragment::Reduction::kNone;
  }

  sql::SqlStatus Add(size_t first_row, Selection rows) {
    if (writes_records_) return AddRecords(first_row, rows);
    if (!grouping_) return AddDecoded(first_row, rows);
    const auto on_first_row = [this, first_row](uint16_t row) {
      return accumulators_ ? AddGroup(first_row, row) : AddDecoded(first_row, {&row, 1});
    };
    std::array<uint32_t, kBlockRows> numbers;
    SQL_RETURN_IF_ERROR(grouping_->Assign(first_row, rows, on_first_row, numbers.data()));
    if (accumulators_) accumulators_->Add(first_row, rows, numbers.data(), grouping_->size());
    return {};
  }

  sql::SqlStatus Finish() {
    return accumulators_ ? accumulators_->Flush(groups_) : sql::SqlStatus();
  }

 private:
  // If the joins make at most one row of each, the columns that they read decide its group, like
  // those of the keys. They are then run once for each combination of those columns.
  void PrepareAggregation(const fragment::Fragment& fragment) {
    bool one_row_each = true;
    for (const fragment::Join& join : fragment.joins) {
      for (const sql::ExprPtr& key : join.keys) AddSlots(*key, &key_slots_);
      if (join.condition != nullptr) AddSlots(*join.condition, &key_slots_);
      one_row_each = one_row_each && (join.stops_at_match() || join.rows->has_unique_keys());
    }
    const auto is_joined = [this](uint32_t slot) { return slot >= view_.width(); };
    std::erase_if(key_slots_, is_joined);
    used_slots_ = key_slots_;
    for (const fragment::Call& call : fragment.calls) {
      for (const sql::ExprPtr& arg : call.args) AddSlots(*arg, &used_slots_);
      if (call.filter != nullptr) AddSlots(*call.filter, &used_slots_);
    }
    const bool calls_read_joins = std::erase_if(used_slots_, is_joined) > 0;
    if (one_row_each && !calls_read_joins) {
      accumulators_ = Accumulators::Make(view_, runner_, changed_->has_rows());
    }
  }

  bool PaysToAccumulate(const fragment::Fragment& fragment) const {
    constexpr size_t kRowsPerJoinedCombination = 16;
    return accumulators_->HasRoomFor(grouping_->size_max()) &&
           (fragment.joins.empty() ||
            grouping_->size_max() * kRowsPerJoinedCombination <= view_.rows());
  }

  sql::SqlStatus AddRecords(size_t first_row, Selection rows) {
    record_.resize(view_.stored_bytes_max());
    for (const uint16_t offset : rows) {
      const size_t row = first_row + offset;
      if (row >= changed_->next_row()) SQL_RETURN_IF_ERROR(changed_->AddBefore(row));
      const char* const end = view_.WriteStored(row, record_.data());
      SQL_RETURN_IF_ERROR(runner_->AppendRecord({record_.data(), end}));
    }
    return {};
  }

  sql::SqlStatus AddDecoded(size_t first_row, Selection rows) {
    while (!rows.empty()) {
      SQL_RETURN_IF_ERROR(changed_->AddBefore(first_row + rows[0]));
      const auto end = std::ranges::lower_bound(rows, changed_->next_row() - first_row);
      const size_t count = std::min<size_t>(end - rows.begin(), decoded_->rows_max());
      SQL_ASSIGN_OR_RETURN(const sql::RowBatch values,
                           view_.Decode(used_slots_, first_row, rows.first(count), decoded_));
      SQL_RETURN_IF_ERROR(runner_->AddPassed(values));
      rows = rows.subspan(count);
    }
    return {};
  }

  sql::SqlStatus AddGroup(size_t first_row, uint16_t row) {
    SQL_RETURN_IF_ERROR(changed_->AddBefore(first_row + row));
    SQL_ASSIGN_OR_RETURN(const sql::RowBatch values,
                         view_.Decode(key_slots_, first_row, {&row, 1}, decoded_));
    SQL_ASSIGN_OR_RETURN(const uint32_t group, runner_->GroupOf(values[0]));
    groups_.push_back(group);
    return {};
  }

  const SegmentView& view_;
  ChangedRows* const changed_;
  fragment::Runner* const runner_;
  sql::BatchBuffer* const decoded_;
  std::vector<uint32_t> key_slots_;
  std::vector<uint32_t> used_slots_;  // that the runner reads of a row that has passed
  bool writes_records_ = false;
  Bytes record_;
  std::optional<Grouping> grouping_;
  std::optional<Accumulators> accumulators_;  // only with grouping_
  std::vector<uint32_t> groups_;              // the runner's, for each combination of grouping_
};

// Scans the rows [*row, end) block by block, and leaves in *row the first that it has not read.
sql::SqlStatus ScanBlocks(BlockFilter* filter, ChangedRows* changed, RowConsumer* consumer,
                          const std::function<bool()>& stops, size_t end, size_t* row) {
  std::array<uint8_t, kBlockRows> block;
  std::array<uint16_t, kBlockRows> offsets;
  do {
    const std::span mask(block.data(), std::min(end - *row, kBlockRows));
    std::ranges::fill(mask, 1);
    changed->Hide(*row, mask);
    SQL_ASSIGN_OR_RETURN(const Selection rows, filter->Apply(*row, mask, offsets.data()));
    if (!rows.empty()) SQL_RETURN_IF_ERROR(consumer->Add(*row, rows));
    *row += mask.size();
  } while (*row < end && !stops());
  return consumer->Finish();
}

}  // namespace

Scanner::Scanner(fragment::Runner* runner)
    : runner_(runner), filter_(runner), decoded_(runner->fragment().columns.size()) {}

Result<ScanOutcome> Scanner::Scan(const Stretch& stretch, ByteView start, Version version,
                                  const std::function<bool()>& stops) {
  const Segment& segment = *stretch.segment;
  const KeyList& keys = segment.keys();
  ChangedRows changed(keys, stretch.changes.VisibleAt(version, start, stretch.end), runner_);
  const size_t first = keys.LowerBound(start), end = keys.LowerBound(stretch.end);
  ScanOutcome outcome{stretch.end};
  size_t reached = end;
  if (first < end) {
    const SegmentView view(segment, runner_->fragment().columns);
    filter_.Bind(view);
    outcome.skipped = filter_.rejects_all();
    if (!outcome.skipped) {
      RowConsumer consumer(view, &changed, runner_, &decoded_);
      reached = first;
      RETURN_IF_ERROR(
          fragment::RefusalOf(ScanBlocks(&filter_, &changed, &consumer, stops, end, &reached)));
      outcome.rows = reached - first;
    }
    outcome.stored_bytes = segment.stored_bytes() * (reached - first) / segment.rows();
  }
  if (reached < end) keys.Read(reached, &outcome.resume);
  RETURN_IF_ERROR(fragment::RefusalOf(changed.AddBefore(reached < end ? reached : SIZE_MAX)));
  return outcome;
}

}  // namespace borealis::columns
