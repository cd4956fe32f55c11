#include "storage-node/pushdown/pushdown.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "common/env/priority.h"
#include "common/fragment/runner.h"
#include "common/sql/result_size.h"
#include "storage-node/pushdown/split_keys.h"

namespace borealis::pushdown {
namespace {

constexpr uint32_t kPieceRowsMax = 65536;
constexpr uint32_t kPageRows = 2048;
constexpr uint64_t kPageBytes = 512u << 10;
// After the first time a request ends with its current page, and after the second it fails.
constexpr env::Duration kPieceTimeGoal = std::chrono::milliseconds(250);
constexpr env::Duration kPieceTimeMax = std::chrono::seconds(2);
constexpr size_t kFunctionResultBytesMax = 2u << 20;

// The values of a page side by side, which spares two allocations a row.
class PageValues final : public mvcc::RowSink {
 public:
  void Add(ByteView key, ByteView value) override {
    if (first_key_.empty()) first_key_ = key;
    bytes_read_ += key.size() + value.size();
    values_ += value;
    ends_.push_back(values_.size());
  }

  // Hands the values to the runner and forgets them. Returns their number.
  Result<size_t> Drain(fragment::Runner* runner) {
    views_.clear();
    size_t start = 0;
    for (const size_t end : ends_) {
      views_.push_back(ByteView(values_).substr(start, end - start));
      start = end;
    }
    RETURN_IF_ERROR(runner->Add(views_));
    values_.clear();
    ends_.clear();
    return views_.size();
  }

  ByteView first_key() const { return first_key_; }  // of all pages
  uint64_t bytes_read() const { return bytes_read_; }

 private:
  Bytes first_key_;
  uint64_t bytes_read_ = 0;
  Bytes values_;
  std::vector<size_t> ends_;
  std::vector<ByteView> views_;
};

}  // namespace

void PrepareProcess() {
  sql::LowerResultBytesMax(kFunctionResultBytesMax);
}

Result<Bytes> RunPiece(const mvcc::Store& store, const env::Clock& clock, ByteView payload) {
  env::LowerThreadPriority();
  const env::MonotonicTime began = clock.Monotonic();
  ASSIGN_OR_RETURN(const fragment::Request request, fragment::DecodeFragmentRequest(payload));
  ASSIGN_OR_RETURN(fragment::Fragment decoded, fragment::DecodeFragment(request.fragment));
  fragment::Runner runner(std::move(decoded),
                          [&] { return clock.Monotonic() - began > kPieceTimeMax; });
  PageValues values;
  mvcc::ScanRequest scan;
  scan.end = request.end;
  scan.version = request.version;
  scan.bytes_max = kPageBytes;
  scan.sink = &values;
  mvcc::ScanPage page;
  page.resume = request.start;
  uint32_t rows_left = std::clamp<uint32_t>(request.rows_max, 1, kPieceRowsMax);
  do {
    const Bytes start = std::move(page.resume);
    scan.start = start;
    scan.rows_max = std::min(rows_left, kPageRows);
    ASSIGN_OR_RETURN(page, store.Scan(scan));
    ASSIGN_OR_RETURN(const size_t rows, values.Drain(&runner));
    rows_left -= static_cast<uint32_t>(rows);
  } while (page.more && rows_left > 0 && !runner.full() &&
           clock.Monotonic() - began < kPieceTimeGoal);

  ASSIGN_OR_RETURN(const Bytes records, runner.Finish());
  fragment::Reply reply{.bytes_read = values.bytes_read(), .records = records};
  std::vector<Bytes> cuts;
  if (page.more) {
    const ByteView first = values.first_key().empty() ? request.start : values.first_key();
    ASSIGN_OR_RETURN(cuts,
                     ProposeSplitKeys(store, request.version, first, page.resume, request.end));
    reply.rest.push_back(page.resume);
    reply.rest.insert(reply.rest.end(), cuts.begin(), cuts.end());
  }
  return fragment::EncodeFragmentReply(reply);
}

}  // namespace borealis::pushdown
