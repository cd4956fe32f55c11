// Sorts rows in memory. Unlike std::sort, a merge sort can be left in the middle when the statement
// is cancelled, and its slices can go to helpers.
#include <algorithm>
#include <span>
#include <utility>

#include "common/sql/long_work.h"
#include "writer-node/executor/helpers.h"
#include "writer-node/executor/sort.h"

namespace borealis::executor {
namespace {

constexpr size_t kSliceRowsMin = 2048, kSliceRowsMax = 65536;
constexpr size_t kRunRows = 256;
constexpr double kSortedRowCost = 10;  // in the planner's units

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
SqlStatus MergeRuns(const sql::PaceCheck& check, EntryLess less, SortEntry* begin,
                    SortEntry* middle, SortEntry* end, std::vector<SortEntry>* space) {
  constexpr size_t kStepsPerCheck = 256;
  if (!less(*middle, middle[-1])) return {};
  space->assign(begin, middle);
  const SortEntry* left = space->data();
  const SortEntry* const left_end = left + space->size();
  SortEntry* out = begin;
  for (size_t steps = 1; left != left_end && middle != end; ++steps) {
    if (steps % kStepsPerCheck == 0) SQL_RETURN_IF_ERROR(check());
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

// The entries consist of sorted runs of `run` entries.
SqlStatus SortEntries(const sql::PaceCheck& check, EntryLess less, std::span<SortEntry> entries,
                      size_t run) {
  SortEntry* const data = entries.data();
  const size_t size = entries.size();
  for (size_t from = 0; run == 1 && from < size; from += kRunRows) {
    if (from > 0) SQL_RETURN_IF_ERROR(check());
    std::stable_sort(data + from, data + std::min(size, from + kRunRows), less);
  }
  std::vector<SortEntry> space;
  for (run = std::max(run, kRunRows); run < size; run *= 2) {
    for (size_t from = 0; from + run < size; from += 2 * run) {
      SQL_RETURN_IF_ERROR(MergeRuns(check, less, data + from, data + from + run,
                                    data + std::min(size, from + 2 * run), &space));
    }
  }
  return {};
}

// Is shared with the jobs, since a cancelled statement does not wait for them.
struct SortInput {
  RowLess less;
  std::vector<Row> rows;
  std::vector<SortEntry> entries;
};

struct SortJob final : HelperJob {
  bool Run() override {
    sorted.assign(slice.begin(), slice.end());
    return SortEntries([] { return sql::CheckRoomFor(0); }, {input->less}, sorted, run).ok();
  }

  std::shared_ptr<const SortInput> input;
  std::span<SortEntry> slice;  // of its entries
  size_t run = 1;
  std::vector<SortEntry> sorted;
};

// Turns sorted runs of `run` entries into ones of `slice` entries.
SqlStatus SortSlices(const sql::PaceCheck& check, const std::shared_ptr<SortInput>& input,
                     size_t run, size_t slice, HelperQueue* jobs) {
  for (std::span<SortEntry> rest = input->entries; !rest.empty();) {
    auto job = std::make_shared<SortJob>();
    job->input = input;
    job->slice = rest.first(std::min(rest.size(), slice));
    job->run = run;
    rest = rest.subspan(job->slice.size());
    jobs->Push(std::move(job));
  }
  while (jobs->size() > 0) {
    SQL_RETURN_IF_ERROR(check());
    SQL_ASSIGN_OR_RETURN(const HelperQueue::Taken taken, jobs->Take());
    const auto& job = static_cast<const SortJob&>(*taken.job);
    if (taken.done) {
      std::ranges::copy(job.sorted, job.slice.begin());
    } else {
      SQL_RETURN_IF_ERROR(SortEntries(check, {input->less}, job.slice, run));
    }
  }
  return {};
}

// Makes ever longer runs for as long as there are several. Returns their length.
SqlResult<size_t> SortWithHelpers(const ExecContext& context, const sql::PaceCheck& check,
                                  const RowLess& less, std::vector<Row>* rows,
                                  std::vector<SortEntry>* entries) {
  const auto input =
      std::make_shared<SortInput>(SortInput{less, std::move(*rows), std::move(*entries)});
  HelperQueue jobs(context.helpers, context.helpers_max, check);
  const size_t slice_max = std::min(kSliceRowsMax, input->rows.size() * 2 / 3);
  size_t run = 1;
  for (size_t slice = kSliceRowsMin; slice <= slice_max; run = std::exchange(slice, 2 * slice)) {
    SQL_RETURN_IF_ERROR(SortSlices(check, input, run, slice, &jobs));
  }
  *rows = std::move(input->rows);
  *entries = std::move(input->entries);
  return run;
}

}  // namespace

SqlStatus SortRows(ExecState* state, const RowLess& less, std::vector<Row>* rows) {
  const size_t size = rows->size();
  if (size < 2) return {};
  state->read_cost += kSortedRowCost * static_cast<double>(size);
  const sql::PaceCheck check = [state] { return state->CheckCancelNow(); };
  SQL_ASSIGN_OR_RETURN(std::vector<SortEntry> entries, EntriesOf(state, less, rows));
  size_t run = 1;
  if (state->context.helpers_max > 0 && size >= 4 * kSliceRowsMin) {
    SQL_ASSIGN_OR_RETURN(run, SortWithHelpers(state->context, check, less, rows, &entries));
  }
  SQL_RETURN_IF_ERROR(SortEntries(check, {less}, entries, run));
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
