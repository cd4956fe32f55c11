#include "storage-node/pushdown/pushdown.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "common/env/priority.h"
#include "common/fragment/runner.h"
#include "common/sql/result_size.h"
#include "common/wire/keys.h"
#include "storage-node/columns/scanner.h"
#include "storage-node/pushdown/split_keys.h"

namespace borealis::pushdown {
namespace {

using fragment::ColumnUse;

constexpr uint32_t kPieceRowsMax = 65536;
constexpr uint64_t kColumnRowsPerStoredRow = 8;  // in the size of a piece
constexpr size_t kOverfullFactor = 3;            // at which a piece ends within a segment
constexpr size_t kSegmentCutsMax = 256;
// A scan of a segment may copy the default of an added column for each row.
constexpr size_t kDefaultBytesMax = 512;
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

// Runs one request. It reads segments where the cache has them, and the store in between.
class Piece {
 public:
  Piece(const mvcc::Store& store, columns::Builder* builder, const env::Clock& clock,
        const fragment::Request& request, fragment::Fragment decoded)
      : store_(store),
        builder_(builder),
        clock_(clock),
        began_(clock.Monotonic()),
        request_(request),
        runner_(std::move(decoded), [this] { return Elapsed() > kPieceTimeMax; }),
        scanner_(&runner_),
        from_(request.start),
        rows_left_(std::clamp<uint32_t>(request.rows_max, 1, kPieceRowsMax)) {
    for (const sql::RowColumn& column : runner_.fragment().columns) ids_.insert(column.id.value());
    const bool one_index = request.start.size() >= wire::kIndexPrefixBytes &&
                           request.end <= wire::PrefixEnd(wire::IndexPrefixOf(request.start));
    size_t default_bytes = 0;
    for (const sql::RowColumn& column : runner_.fragment().columns) {
      if (!column.missing.is_null()) default_bytes += column.missing.memory_bytes();
    }
    if (one_index && default_bytes <= kDefaultBytesMax) use_ = runner_.fragment().column_use;
  }

  Result<Bytes> Run() {
    const bool has_counts = runner_.fragment().version > fragment::kOldestFragmentVersion;
    if (has_counts && request_.rows_max == 0) return Probe();
    if (use_ == ColumnUse::kBuildNow) {
      builder_->BuildNow(request_.start, request_.end, ids_,
                         [this] { return Elapsed() < kPieceTimeGoal; });
    }
    do {
      stretch_ = use_ == ColumnUse::kIgnore ? columns::Stretch{Bytes(request_.end), nullptr, {}}
                                            : builder_->cache()->Find(Rest());
      RETURN_IF_ERROR(stretch_.segment != nullptr ? ReadSegment() : ReadStore());
    } while (from_ < request_.end && MayGoOn());
    builder_->cache()->CountScanned(counts_.column_rows);

    ASSIGN_OR_RETURN(const std::vector<Bytes> rest, CutRest());
    ASSIGN_OR_RETURN(const Bytes records, runner_.Finish());
    fragment::Reply reply{bytes_read_, {rest.begin(), rest.end()}, records};
    if (has_counts) reply.counts = counts_;
    return fragment::EncodeFragmentReply(reply);
  }

 private:
  env::Duration Elapsed() const { return clock_.Monotonic() - began_; }
  bool MayGoOn() const { return rows_left_ > 0 && !runner_.full() && Elapsed() < kPieceTimeGoal; }
  columns::Wanted Rest() const { return {from_, request_.end, request_.version, &ids_}; }

  Bytes Probe() {
    if (use_ >= ColumnUse::kBuild) builder_->Request(request_.start, request_.end, ids_);
    const columns::Coverage coverage =
        use_ == ColumnUse::kIgnore ? columns::Coverage() : builder_->cache()->CoverageOf(Rest());
    const fragment::RowCounts counts{coverage.rows, coverage.rows, 0, coverage.complete};
    return fragment::EncodeFragmentReply({.counts = counts});
  }

  Status ReadSegment() {
    const auto stops = [this] {
      return runner_.full(kOverfullFactor) || Elapsed() > kPieceTimeGoal;
    };
    ASSIGN_OR_RETURN(columns::ScanOutcome outcome,
                     scanner_.Scan(stretch_, from_, request_.version, stops));
    from_ = std::move(outcome.resume);
    ++segments_;
    counts_.rows += outcome.rows;
    counts_.column_rows += outcome.rows;
    counts_.skipped_segments += outcome.skipped ? 1 : 0;
    bytes_read_ += outcome.stored_bytes;
    rows_left_ -= std::min<uint64_t>(rows_left_, outcome.rows / kColumnRowsPerStoredRow + 1);
    return Status::Ok();
  }

  Status ReadStore() {
    PageValues values;
    mvcc::ScanRequest scan;
    scan.end = stretch_.end;
    scan.version = request_.version;
    scan.bytes_max = kPageBytes;
    scan.sink = &values;
    first_stored_ = from_;
    do {
      scan.start = from_;
      scan.rows_max = static_cast<uint32_t>(std::min<uint64_t>(rows_left_, kPageRows));
      ASSIGN_OR_RETURN(const mvcc::ScanPage page, store_.Scan(scan));
      ASSIGN_OR_RETURN(const size_t rows, values.Drain(&runner_));
      from_ = page.more ? page.resume : stretch_.end;
      rows_left_ -= rows;
      counts_.rows += rows;
    } while (from_ < stretch_.end && MayGoOn());
    if (!values.first_key().empty()) first_stored_ = values.first_key();
    bytes_read_ += values.bytes_read();
    return Status::Ok();
  }

  // Returns Reply::rest, with pieces of about the size of this one.
  Result<std::vector<Bytes>> CutRest() const {
    std::vector<Bytes> rest;
    if (from_ >= request_.end) return rest;
    if (stretch_.segment == nullptr && from_ < stretch_.end) {
      ASSIGN_OR_RETURN(
          rest, ProposeSplitKeys(store_, request_.version, first_stored_, from_, stretch_.end));
      if (stretch_.end < request_.end) rest.push_back(stretch_.end);
    } else {
      // Results vary in size, and a piece that does not reach its end costs another round trip.
      const size_t stride = rows_left_ == 0 ? segments_ : segments_ * 3 / 4;
      rest = builder_->cache()->Boundaries(Rest(), std::max<size_t>(stride, 1), kSegmentCutsMax);
    }
    rest.insert(rest.begin(), from_);
    return rest;
  }

  const mvcc::Store& store_;
  columns::Builder* const builder_;
  const env::Clock& clock_;
  const env::MonotonicTime began_;
  const fragment::Request request_;
  fragment::Runner runner_;
  columns::Scanner scanner_;
  columns::ColumnIds ids_;
  ColumnUse use_ = ColumnUse::kIgnore;

  Bytes from_;                // the first key that has not been read
  columns::Stretch stretch_;  // that was read last
  Bytes first_stored_;        // the first key of the last stretch that was read from the store
  uint64_t rows_left_;
  size_t segments_ = 0;
  uint64_t bytes_read_ = 0;
  fragment::RowCounts counts_;
};

}  // namespace

void PrepareProcess() {
  sql::LowerResultBytesMax(kFunctionResultBytesMax);
}

Result<Bytes> RunPiece(const mvcc::Store& store, columns::Builder* builder, const env::Clock& clock,
                       ByteView payload) {
  env::LowerThreadPriority();
  ASSIGN_OR_RETURN(const fragment::Request request, fragment::DecodeFragmentRequest(payload));
  ASSIGN_OR_RETURN(fragment::Fragment decoded, fragment::DecodeFragment(request.fragment));
  return Piece(store, builder, clock, request, std::move(decoded)).Run();
}

}  // namespace borealis::pushdown
