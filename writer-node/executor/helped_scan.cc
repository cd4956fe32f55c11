#include "writer-node/executor/helped_scan.h"

#include <deque>
#include <utility>

#include "common/fragment/runner.h"
#include "common/sql/long_work.h"
#include "writer-node/executor/batched_input.h"
#include "writer-node/executor/helpers.h"
#include "writer-node/planner/explain.h"
#include "writer-node/planner/parallel.h"

namespace borealis::executor {
namespace {

constexpr double kHelpedScanRowsMin = 50'000;
constexpr size_t kScanJobRows = 16384, kScanJobBytes = 2u << 20;
// A join can multiply the rows of a job, which must not keep a helper from other statements.
constexpr size_t kScanJobStepsMax = 4 * kScanJobRows;
// The tables of joins are copied, which has to cost little beside the scan.
constexpr double kCopiedRowsShareMax = 0.1;
// The statement's own thread takes in each record. A job pays only if it has read so many rows for
// each row or group that it returns.
constexpr size_t kRowsPerReturnedRow = 2, kRowsPerReturnedGroup = 8;

struct ScanJob final : HelperJob {
  bool Run() override {
    fragment::Runner runner(fragment, fragment::RowTypes::kKnown, [this] {
      return ++steps > kScanJobStepsMax || !sql::CheckRoomFor(0).ok();
    });
    std::vector<ByteView> values;
    for (const txn::BorrowedPage& page : pages) {
      values.resize(page.rows.size());
      std::ranges::transform(page.rows, values.begin(), &txn::RowView::value);
      if (!runner.Add(values).ok()) return false;
    }
    Result<Bytes> finished = runner.Finish();
    if (finished.ok()) records = std::move(*finished);
    return finished.ok();
  }

  std::shared_ptr<const fragment::Fragment> fragment;
  std::deque<txn::BorrowedPage> pages;
  size_t rows = 0;
  size_t steps = 0;  // of the runner
  Bytes records;
};

// The pages of a job that no helper has finished go to the ordinary operators. So those alone raise
// errors, and only for rows that the statement reaches.
class HelpedScan final : public PartSource {
 public:
  HelpedScan(const ScanRequest& request, ScanFragment made)
      : state_(request.reader.state()),
        node_(request.node),
        fragment_(fragment::PrepareFragment(std::move(made.fragment))),
        result_(made.result),
        walker_(&request.reader, &request.reader.codec().primary(), false),
        jobs_(state_->context.helpers, state_->context.helpers_max,
              [this] { return state_->CheckCancelNow(); }),
        jobs_max_(std::min(2 * state_->context.helpers_max + 2,
                           state_->free_memory() / 4 / kScanJobBytes)) {
    walker_.Start(request.ranges, false);
  }

  SqlResult<bool> Next(ScanPart* part) override {
    part->kind = ScanPart::Kind::kRows;
    if (own_pages_.empty()) {
      while (jobs_.size() < jobs_max_) SQL_RETURN_IF_ERROR(AddJob());
      if (jobs_.size() == 0) return walker_.TakePage(&part->records);
      SQL_ASSIGN_OR_RETURN(const HelperQueue::Taken taken, jobs_.Take());
      const auto job = std::static_pointer_cast<ScanJob>(taken.job);
      if (taken.done) return TakeResult(job, part);
      if (job->steps > kScanJobStepsMax) jobs_max_ = 0;
      own_pages_ = std::move(job->pages);
    }
    part->records = std::move(own_pages_.front());
    own_pages_.pop_front();
    return true;
  }

 private:
  SqlStatus AddJob() {
    auto job = std::make_shared<ScanJob>();
    job->fragment = fragment_;
    size_t bytes = 0;
    while (jobs_max_ > 0 && job->rows < kScanJobRows && bytes < kScanJobBytes) {
      txn::BorrowedPage page;
      SQL_ASSIGN_OR_RETURN(const bool more, walker_.TakePage(&page));
      for (const txn::RowView& row : page.rows) bytes += row.value.size();
      job->rows += page.rows.size();
      if (more) job->pages.push_back(std::move(page));
      // Very long rows are not read ahead.
      if (!more || bytes > 4 * kScanJobBytes) jobs_max_ = 0;
    }
    if (job->rows > 0) jobs_.Push(std::move(job));
    return {};
  }

  SqlResult<bool> TakeResult(const std::shared_ptr<ScanJob>& job, ScanPart* part) {
    part->kind = result_;
    SQL_RETURN_IF_ERROR(part->SetRecords(job->records, job));
    const size_t rows_each = fragment_->aggregates ? kRowsPerReturnedGroup : kRowsPerReturnedRow;
    if (part->records.rows.size() * rows_each > job->rows) jobs_max_ = 0;
    if (planner::Profile* profile = state_->context.profile) ++profile->nodes[&node_].helper_pieces;
    return true;
  }

  ExecState* const state_;
  const planner::PlanNode& node_;
  const std::shared_ptr<const fragment::Fragment> fragment_;
  const ScanPart::Kind result_;
  RangeWalker walker_;
  HelperQueue jobs_;
  size_t jobs_max_;  // 0 once no further jobs are made
  std::deque<txn::BorrowedPage> own_pages_;
};

}  // namespace

SqlResult<std::unique_ptr<PartSource>> StartHelpedScan(const ScanRequest& request) {
  std::unique_ptr<PartSource> scan;
  ExecState* const state = request.reader.state();
  const double rows = request.reader.access().scanned_rows;
  if (state->context.helpers_max == 0 || rows < kHelpedScanRowsMin) return scan;
  const auto setting = state->context.session->GetSetting(planner::kParallelQuerySetting, true);
  if (!setting.ok() || *setting == "off") return scan;
  ScanFragment made(request, {rows * kCopiedRowsShareMax, state->free_memory() / 8});
  if (made.returned_rows * kRowsPerReturnedRow > rows && made.fragment.key_filters.empty())
    return scan;
  SQL_RETURN_IF_ERROR(made.FillJoins(request));
  scan = std::make_unique<HelpedScan>(request, std::move(made));
  return scan;
}

}  // namespace borealis::executor
