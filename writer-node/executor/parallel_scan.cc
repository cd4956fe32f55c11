#include "writer-node/executor/parallel_scan.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <iterator>
#include <utility>

#include "common/base/checksum.h"
#include "common/env/fiber.h"
#include "common/env/loop_lock.h"
#include "writer-node/executor/column_probe.h"
#include "writer-node/planner/explain.h"
#include "writer-node/planner/parallel.h"
#include "writer-node/planner/parallel_fragment.h"
#include "writer-node/storage_client/fragment_client.h"

namespace borealis::executor {
namespace {

using fragment::ColumnUse;

constexpr size_t kParallelRangesMax = 64;
constexpr size_t kPiecesPerWorker = 3;  // so that a member need not wait for its next
constexpr double kShareMax = 1.1;       // of the mean number of pieces, for one member
constexpr uint32_t kPieceRows = 32768;
constexpr size_t kLargeFragmentBytes = 64u << 10;  // each piece carries it, so they are made larger
// Column segments are faster than the pool if members return at most this share of the rows.
constexpr double kReturnedShareMax = 0.6;
// Joins run on members if their tables have at most this share of the scanned rows.
constexpr double kSentRowsShareMax = 0.1;
// A forced scan begins with small pieces, so that small tables are cut too.
constexpr uint32_t kForcedPieceRows = 16;
constexpr env::Duration kCancelCheckInterval = std::chrono::milliseconds(10);

uint64_t HashOfRanges(const std::vector<KeyRange>& ranges) {
  Bytes all;
  for (const KeyRange& range : ranges) {
    PutString(&all, range.start);
    PutString(&all, range.end);
  }
  return Hash64(all);
}

struct Pooled {
  bool most = false;  // the pool holds most of the ranges
  uint64_t capacity_bytes = 0;
};

Pooled PooledOf(const txn::Txn& txn, double rows, const std::vector<KeyRange>& ranges) {
  bool complete = true;
  uint64_t held_rows = 0, capacity = 0;
  for (const KeyRange& range : ranges) {
    const txn::Residency held = txn.ResidencyOf(range.start, range.end);
    complete = complete && held.complete;
    held_rows += held.held_rows;
    capacity = held.capacity_bytes;
  }
  return {complete || static_cast<double>(held_rows) >= rows * 0.8, capacity};
}

fragment::ColumnUse ColumnUseOf(sql::SessionContext* session,
                                const catalog::TableDescriptor& table) {
  const auto found = session->GetSetting(planner::kColumnsSetting, true);
  const std::string setting = found.ok() ? found->value_or("on") : "on";
  const planner::ColumnMark mark = planner::ColumnMarkOf(table);
  if (setting == "off" || mark == planner::ColumnMark::kUnwanted) return ColumnUse::kIgnore;
  if (setting == "force") return ColumnUse::kBuildNow;
  return mark == planner::ColumnMark::kWanted ? ColumnUse::kBuild : ColumnUse::kRead;
}

}  // namespace

struct ParallelScan::Answer {
  Pieces::iterator piece;
  size_t worker = 0;
  bool old = false;  // the fragment was of the oldest version
  Result<Bytes> payload;
};

struct ParallelScan::Inbox {
  explicit Inbox(env::Loop& loop) : arrived(loop) {}
  env::FiberEvent arrived;
  std::vector<Answer> answers;
};

ParallelScan::ParallelScan(const ScanRequest& request, bool forced,
                           storage_client::FragmentClient* client)
    : state_(request.reader.state()),
      node_(request.node),
      reader_(request.reader),
      client_(client),
      inbox_(std::make_shared<Inbox>(env::CurrentFiberLoop())),
      made_(request, {forced ? HUGE_VAL : reader_.access().scanned_rows * kSentRowsShareMax,
                      fragment::kJoinBytesMax}),
      forced_(forced),
      ranges_hash_(HashOfRanges(request.ranges)) {}

SqlResult<std::unique_ptr<ParallelScan>> ParallelScan::Start(const ScanRequest& request) {
  ExecState* const state = request.reader.state();
  const planner::TableAccess& access = request.reader.access();
  const std::vector<KeyRange>& ranges = request.ranges;
  std::unique_ptr<ParallelScan> scan;
  txn::Txn& txn = state->txn();
  sql::SessionContext* const session = state->context.session;
  storage_client::FragmentClient* const client = txn.storage()->fragment_client();
  if (client == nullptr || session == nullptr || ranges.size() > kParallelRangesMax) return scan;
  const auto setting = session->GetSetting(planner::kParallelQuerySetting, true);
  if (!setting.ok() || !planner::IsParallel(access, setting->value_or(""))) return scan;
  const bool forced = *setting == "force";
  const auto written = [&](const KeyRange& range) {
    return txn.HasWritesIn(range.start, range.end);
  };
  if (std::ranges::any_of(ranges, written)) return scan;

  scan.reset(new ParallelScan(request, forced, client));
  scan->fragment_.column_use = ColumnUseOf(session, *access.table);
  const Result<Version> version = state->txn().EnsureSnapshot();
  if (!version.ok()) return state->TxnError(version.status());
  scan->version_ = *version;
  SQL_ASSIGN_OR_RETURN(const std::vector<MemberId> members, scan->ChooseMembers(access, ranges));
  if (members.empty()) return std::unique_ptr<ParallelScan>();
  SQL_RETURN_IF_ERROR(scan->made_.FillJoins(request));
  for (const MemberId member : members) scan->workers_.push_back({member});
  for (const KeyRange& range : ranges) {
    if (const Status noted = state->txn().NoteRangeRead(range.start, range.end); !noted.ok()) {
      return state->TxnError(noted);
    }
    scan->pieces_.push_back({range});
  }
  return scan;
}

SqlResult<std::vector<MemberId>> ParallelScan::ChooseMembers(const planner::TableAccess& access,
                                                             const std::vector<KeyRange>& ranges) {
  env::HoldLoopLock();
  if (forced_) return client_->Workers();
  const Pooled pooled = PooledOf(state_->txn(), access.scanned_rows, ranges);
  const bool beats_pool = made_.returned_rows <= access.scanned_rows * kReturnedShareMax ||
                          !fragment_.key_filters.empty();
  if (pooled.most && !beats_pool) return std::vector<MemberId>();
  ColumnUse& use = fragment_.column_use;
  if (use == ColumnUse::kBuildNow) return client_->Workers();
  if (use == ColumnUse::kRead && client_->NoteTableScan(access.table->id)) use = ColumnUse::kBuild;
  if (use != ColumnUse::kIgnore) {
    const KeyRange hull{ranges.front().start, ranges.back().end};
    SQL_ASSIGN_OR_RETURN(
        std::vector<MemberId> ready,
        MembersWithColumns(state_, client_, fragment_, version_, hull, access.scanned_rows));
    if (!ready.empty()) return ready;
  }
  // A range that is scanned again and fits should come into the pool.
  const bool local = pooled.most || (pooled.capacity_bytes > 0 &&
                                     client_->IsRepeated(ranges_hash_, pooled.capacity_bytes / 2));
  return local ? std::vector<MemberId>() : client_->Workers();
}

SqlResult<bool> ParallelScan::Next(ScanPart* part) {
  for (;;) {
    env::HoldLoopLock();  // other fibers fill the inbox
    for (Answer& answer : std::exchange(inbox_->answers, {})) Accept(std::move(answer));
    if (pieces_.empty()) {
      if (all_remote_ && !forced_) client_->NoteScan(ranges_hash_, bytes_read_);
      return false;
    }
    Dispatch();
    if (pieces_.front().stage == Stage::kAnswered || pieces_.front().stage == Stage::kLocal) {
      SQL_RETURN_IF_ERROR(TakeFirst(part));
      return true;
    }
    const Status waited = inbox_->arrived.WaitFor(kCancelCheckInterval);
    if (state_->context.session != nullptr) {
      SQL_RETURN_IF_ERROR(state_->context.session->CheckCancel());
    }
    if (waited.code() == Code::kCancelled) return sql::FromStatus(waited);
  }
}

// The first piece always goes out; the others wait while the buffered results are large.
void ParallelScan::Dispatch() {
  if (std::ranges::all_of(workers_, &Worker::failed)) {
    if (pieces_.front().stage == Stage::kWaiting) pieces_.front().stage = Stage::kLocal;
    return;
  }
  for (auto piece = pieces_.begin(); piece != pieces_.end(); ++piece) {
    if (piece != pieces_.begin() && buffered_bytes_ > state_->work_memory()) return;
    if (piece->stage != Stage::kWaiting) continue;
    Worker* const worker = ChooseWorker();
    if (worker == nullptr) return;
    Send(piece, worker);
  }
}

ParallelScan::Worker* ParallelScan::ChooseWorker() {
  // A quick member takes more than its share, but not much more, as it also serves commits and
  // reads. The one with the fewest pieces is always below this bound.
  double sent = 0, alive = 0;
  for (const Worker& worker : workers_) {
    if (worker.failed) continue;
    sent += static_cast<double>(worker.sent);
    ++alive;
  }
  const double sent_max = sent / alive * kShareMax + 1;
  Worker* best = nullptr;
  for (Worker& worker : workers_) {
    if (worker.failed || worker.running == kPiecesPerWorker) continue;
    if (static_cast<double>(worker.sent) >= sent_max) continue;
    if (best == nullptr ||
        std::pair(worker.running, worker.sent) < std::pair(best->running, best->sent)) {
      best = &worker;
    }
  }
  return best;
}

void ParallelScan::Send(Pieces::iterator piece, Worker* worker) {
  const size_t doublings = std::min<size_t>(sent_++ / 4, 16);
  piece->stage = Stage::kSent;
  ++worker->running;
  ++worker->sent;
  Bytes& encoded = worker->old ? encoded_old_ : encoded_;
  if (encoded.empty()) {
    fragment_.version = worker->old ? fragment::kOldestFragmentVersion : fragment::kFragmentVersion;
    encoded = fragment::EncodeFragment(fragment_);
  }
  const uint32_t most = encoded.size() > kLargeFragmentBytes ? 2 * kPieceRows : kPieceRows;
  const uint32_t rows = forced_ ? std::min(kForcedPieceRows << doublings, most) : most;
  client_->Start(worker->member,
                 fragment::EncodeFragmentRequest(
                     {version_, piece->range.start, piece->range.end, rows, encoded}),
                 [inbox = inbox_, piece, old = worker->old,
                  index = static_cast<size_t>(worker - workers_.data())](Result<Bytes> payload) {
                   inbox->answers.push_back({piece, index, old, std::move(payload)});
                   inbox->arrived.Notify();
                 });
}

void ParallelScan::Accept(Answer answer) {
  Worker& worker = workers_[answer.worker];
  --worker.running;
  const Status status = answer.payload.ok() ? Store(answer.piece, std::move(*answer.payload))
                                            : answer.payload.status();
  if (status.ok()) return;
  if (status.code() == Code::kUnsupported && !answer.old &&
      fragment::FitsOldestVersion(fragment_)) {
    worker.old = true;
    answer.piece->stage = Stage::kWaiting;
    return;
  }
  // These are about the piece, and every member would say the same. Any other is about the member.
  const bool of_piece = status.code() == Code::kInvalidArgument ||
                        status.code() == Code::kBelowHorizon ||
                        status.code() == Code::kDeadlineExceeded;
  answer.piece->stage = of_piece ? Stage::kLocal : Stage::kWaiting;
  worker.failed = worker.failed || !of_piece;
}

Status ParallelScan::Store(Pieces::iterator piece, Bytes payload) {
  auto kept = std::make_shared<const Bytes>(std::move(payload));
  ASSIGN_OR_RETURN(const fragment::Reply reply, fragment::DecodeFragmentReply(*kept));
  if (!reply.rest.empty() &&
      (reply.rest.front() <= piece->range.start || reply.rest.back() >= piece->range.end)) {
    return Corruption("a member has cut a piece outside its range");
  }
  for (auto key = reply.rest.rbegin(); key != reply.rest.rend(); ++key) {
    KeyRange range{Bytes(*key), std::exchange(piece->range.end, Bytes(*key))};
    pieces_.insert(std::next(piece), Piece{std::move(range)});
  }
  bytes_read_ += reply.bytes_read;
  buffered_bytes_ += kept->size();
  piece->stage = Stage::kAnswered;
  piece->records = reply.records;
  piece->counts = reply.counts.value_or(fragment::RowCounts());
  piece->reply = std::move(kept);
  return Status::Ok();
}

SqlStatus ParallelScan::TakeFirst(ScanPart* part) {
  Piece piece = std::move(pieces_.front());
  pieces_.pop_front();
  const bool local = piece.stage == Stage::kLocal;
  part->kind = local ? ScanPart::Kind::kRange : made_.result;
  part->range = std::move(piece.range);
  all_remote_ = all_remote_ && !local;
  if (planner::Profile* profile = state_->context.profile) {
    planner::NodeProfile& counts = profile->nodes[&node_];
    ++(local ? counts.local_pieces : counts.member_pieces);
    counts.member_rows += piece.counts.rows;
    counts.column_rows += piece.counts.column_rows;
    counts.skipped_segments += piece.counts.skipped_segments;
  }
  if (local) return {};
  CountIo(&IoCounts::member_reads);
  reader_.usage().CountFound(piece.counts.rows, /*are_rows=*/true);
  buffered_bytes_ -= piece.reply->size();
  SQL_RETURN_IF_ERROR(part->SetRecords(piece.records, piece.reply));
  if (!fragment_.aggregates) reader_.CountRead(part->records.rows.size());
  return {};
}

}  // namespace borealis::executor
