#include "writer-node/storage_client/storage_client.h"

#include <algorithm>

#include "common/base/io_counts.h"
#include "common/env/boot_clock.h"
#include "common/env/loop_lock.h"
#include "common/wire/writer_level.h"
#include "writer-node/storage_client/lock_link.h"

namespace borealis::storage_client {
namespace {

// A member that holds a read longer is left for the next; it may be hung or far behind. Doubled at
// each attempt: a large scan on busy members must get through in the end.
constexpr env::Duration kReadAttempt = std::chrono::milliseconds(400);
constexpr env::Duration kReadAttemptMax = std::chrono::seconds(4);
// Another that serves is asked first for so long, until the nearest is given this chance.
constexpr env::Duration kReaderKept = std::chrono::seconds(1);
constexpr env::Duration kReadProbe = std::chrono::milliseconds(50);
constexpr env::Duration kReadPause = std::chrono::milliseconds(10);
constexpr int kUnreadableMax = 2;
constexpr Milliseconds kLastTry{500};
constexpr Milliseconds kSettleTimeout{5000};
constexpr env::Duration kSettlePause = std::chrono::milliseconds(200);
// Of commits whose outcome is not known: so many, of so many bytes each, are kept for the stream.
constexpr size_t kUnknownMax = 64;
constexpr size_t kUnknownBytesMax = 1u << 20;

Members::Options MembersOptions(const StorageClientOptions& options) {
  Members::Options out;
  out.members = options.members;
  out.zone = options.zone;
  return out;
}

}  // namespace

StorageClient::StorageClient(env::Loop& loop, env::Network& network, env::Random& random,
                             obs::Logger logger, obs::Registry* metrics,
                             StorageClientOptions options)
    : loop_(loop),
      logger_(logger.Component("storage_client")),
      options_(std::move(options)),
      random_(random),
      members_(loop, network, random, logger_, MembersOptions(options_),
               [this] {
                 rpc::Hello hello;
                 hello.cluster = options_.cluster;
                 hello.role = rpc::Role::kWriter;
                 hello.id = incarnation_.value();
                 hello.name = options_.writer_name;
                 return hello;
               },
               {[this](MemberId id) {
                  commits_.OnUp(id);
                  chunks_.OnUp(id);
                  stream_.OnUp(id);
                  peers_.OnUp(id);
                },
                [this](MemberId id) {
                  commits_.OnDown(id);
                  chunks_.OnDown(id);
                  if (lock_link_ != nullptr) lock_link_->OnDown(id);
                  stream_.OnDown(id);
                },
                [this](MemberId from, wire::FrameType type, uint64_t request_id, ByteView payload) {
                  OnFrame(from, type, request_id, payload);
                }}),
      commits_(loop, &members_, metrics),
      chunks_(loop, &members_, metrics),
      stream_(loop, &members_, logger_, metrics),
      strong_reads_(loop, &members_, &stream_, metrics,
                    options_.read_leases ? &env::BootClock() : nullptr),
      fibers_(loop),
      settle_wanted_(loop),
      unlocked_(loop),
      read_retries_(&metrics->AddCounter("borealis_writer_read_retries_total",
                                         "Reads that went to another member")),
      metrics_(metrics) {
  stream_.SetOnTrimmed([this] { Rebase(); });
}

StorageClient::~StorageClient() = default;

class StorageClient::Pin {
 public:
  Pin(std::multiset<Version>* pins, Version version) : pins_(pins), at_(pins->insert(version)) {}
  ~Pin() { pins_->erase(at_); }
  Pin(const Pin&) = delete;
  Pin& operator=(const Pin&) = delete;

 private:
  std::multiset<Version>* const pins_;
  const std::multiset<Version>::iterator at_;
};

Status StorageClient::Open(Milliseconds timeout) {
  if (opened_) return Status::Ok();
  const env::MonotonicTime deadline = loop_.clock().Monotonic() + timeout;
  if (!incarnation_) {
    const Bytes request =
        wire::EncodeAllocateIncarnation({random_.U64(), options_.writer_name, options_.rank});
    ASSIGN_OR_RETURN(const Bytes reply,
                     members_.CallLeader(wire::FrameType::kAllocateIncarnation, request,
                                         wire::FrameType::kAllocateIncarnationReply, deadline));
    ASSIGN_OR_RETURN(incarnation_, wire::DecodeIncarnationId(reply));
    logger_.Info("incarnation allocated", {{"incarnation", incarnation_}});
    fibers_.Spawn("read-index", [this] { strong_reads_.Run(); });
    fibers_.Spawn("settle", [this] { SettleLoop(); });
    fibers_.Spawn("promise", [this] { PromiseLoop(); });
  }
  const env::Duration left = deadline - loop_.clock().Monotonic();
  ASSIGN_OR_RETURN(const Version version,
                   ReadIndex(std::chrono::duration_cast<Milliseconds>(left)));
  stream_.Start(version, incarnation_);
  opened_ = true;
  return Status::Ok();
}

void StorageClient::Stop() {
  fibers_.CancelAll();
  fibers_.Wait();
  strong_reads_.Stop();
}

locks::Client* StorageClient::lock_client() {
  env::AssertLoopLock();
  if (!incarnation_) return nullptr;
  if (lock_link_ == nullptr) {
    lock_link_ = std::make_unique<LockLink>(loop_, &members_, metrics_, incarnation_);
  }
  return lock_link_->client();
}

Status StorageClient::FenceSelf(Milliseconds timeout) {
  if (!incarnation_) return Status::Ok();
  strong_reads_.ReleaseLease();
  return members_
      .CallLeader(wire::FrameType::kFenceIncarnation, wire::EncodeIncarnationId(incarnation_),
                  wire::FrameType::kFenceIncarnationReply, loop_.clock().Monotonic() + timeout)
      .status();
}

void StorageClient::OnFrame(MemberId from, wire::FrameType type, uint64_t request_id,
                            ByteView payload) {
  switch (type) {
    case wire::FrameType::kLockEvents:
      return lock_link_ != nullptr ? lock_link_->OnFrame(from, payload) : void();
    case wire::FrameType::kLeaseNotice:
      return strong_reads_.OnNotice(from, payload);
    case wire::FrameType::kVerdicts:
      // Each takes what is its own, also late answers to batches that it has given up.
      if (chunks_.waiting() > 0) chunks_.OnVerdicts(from, request_id, payload);
      return commits_.OnVerdicts(from, request_id, payload);
    case wire::FrameType::kStreamBatch:
      return stream_.OnBatch(from, request_id, payload);
    case wire::FrameType::kHoldings:
      return stream_.PreferFullMember();
    case wire::FrameType::kPeerRequest:
      return peers_.OnRequest(from, payload);
    case wire::FrameType::kError:
      if (!commits_.OnError(request_id, payload) && !chunks_.OnError(request_id, payload)) {
        stream_.OnError(from, request_id, payload);
      }
      return;
    default:
      return;  // an answer that came after its caller had given up
  }
}

Status StorageClient::WaitForLocal(Version version, Milliseconds timeout) {
  return stream_.WaitFor(version, timeout);
}

// ---- strong reads

Result<Version> StorageClient::ReadIndex(Milliseconds timeout) {
  env::AssertLoopLock();
  // The answer covers all that was certified before, so it is not below the stream's position of
  // now; until the caller has it, nothing above that is promised.
  const Pin pin(&pins_, local_version());
  const WaitTimes::Scope wait(wait_times(), WaitCause::kRound);
  CountIo(&IoCounts::read_rounds);
  return strong_reads_.Read(timeout);
}

// What may be promised is the least of: the stream's position, at which a transaction may start at
// any moment; what is pinned; what transactions hold.
void StorageClient::PromiseLoop() {
  while (env::FiberSleep(options_.promise_interval).ok()) {
    if (!read_floor_ || !local_version()) continue;
    const env::MonotonicTime now = loop_.clock().Monotonic();
    Version floor = std::min(local_version(), read_floor_(now));
    if (!pins_.empty()) floor = std::min(floor, *pins_.begin());
    const Result<Bytes> reply =
        members_.CallLeader(wire::FrameType::kPromise, wire::EncodePromise({incarnation_, floor}),
                            wire::FrameType::kPromiseReply, now + options_.promise_interval * 5);
    // Without a leader there is nobody to tell, and nothing is dropped.
    if (reply.code() == Code::kFenced) return Fenced();
    // Each new leader has to hear that this writer does not hold the level back.
    if (reply.ok()) static_cast<void>(LevelInForce(options_.promise_interval));
  }
}

Result<uint32_t> StorageClient::LevelInForce(Milliseconds timeout) {
  if (level_ >= wire::kLevelMax) return known_level();
  const Result<Bytes> reply = members_.CallLeader(
      wire::FrameType::kWriterLevel, wire::EncodeWriterLevel({incarnation_, wire::kLevelMax}),
      wire::FrameType::kWriterLevelReply, loop_.clock().Monotonic() + timeout);
  if (reply.code() == Code::kUnsupported) return known_level();  // the leader runs release 0.2
  RETURN_IF_ERROR(reply.status());
  ASSIGN_OR_RETURN(const uint32_t level, wire::DecodeLevelInForce(*reply));
  return level_ = std::max(known_level(), level);
}

void StorageClient::Rebase() {
  if (std::exchange(rebasing_, true)) return;
  fibers_.Spawn("rebase", [this] {
    while (!env::FiberCancelled()) {
      Result<Version> version = ReadIndex(Milliseconds(10000));
      if (version.ok()) {
        rebasing_ = false;
        logger_.Warning("the applied stream starts anew", {{"version", *version}});
        return stream_.Restart(*version);
      }
    }
  });
}

// ---- reads at a version

// The nearest member may hang, or lack what nobody can tell it without a quorum. Then only one read
// in a while finds out whether it still does, and waits little for that.
StorageClient::FirstReader StorageClient::ChooseReader() {
  if (!reader_ || !members_.up(reader_)) {
    reader_ = MemberId();
    return {members_.Nearest(), kReadAttempt};
  }
  const env::MonotonicTime now = loop_.clock().Monotonic();
  if (now < reader_until_) return {reader_, kReadAttempt};
  reader_until_ = now + kReaderKept;
  return {members_.Nearest(), kReadProbe};
}

Result<Reply> StorageClient::ReadAnywhere(wire::FrameType type, const Bytes& payload,
                                          wire::FrameType expected) {
  const env::MonotonicTime deadline = loop_.clock().Monotonic() + options_.read_timeout;
  const WaitTimes::Scope wait(wait_times(), WaitCause::kMemberRead);
  CountIo(&IoCounts::member_reads);
  auto [to, first_patience] = ChooseReader();
  Status last = Unavailable("no member can be reached");
  int unreadable = 0;
  for (size_t attempt = 0;; ++attempt) {
    const env::Duration left = deadline - loop_.clock().Monotonic();
    if (left.count() <= 0)
      return Unavailable("no member served the read in time: " + last.message());
    if (attempt > 0) read_retries_->Add();
    if (!to) {
      RETURN_IF_ERROR(env::FiberSleep(std::min(left, kReadPause)));
      to = members_.Nearest();
      continue;
    }
    const env::Duration patience =
        attempt == 0
            ? first_patience
            : std::min(kReadAttempt * (1 << std::min<size_t>(attempt, 4)), kReadAttemptMax);
    Result<Reply> reply = members_.Call(to, type, payload, std::min(left, patience));
    if (reply.code() == Code::kCancelled) return reply.status();
    if (reply.ok() && reply->type == expected) {
      if (to == members_.Nearest()) {
        reader_ = MemberId();
      } else if (attempt > 0) {
        reader_ = to;
        reader_until_ = loop_.clock().Monotonic() + kReaderKept;
      }
      return reply;
    }
    last = reply.status();
    if (reply.ok()) {
      if (reply->type != wire::FrameType::kError)
        return Internal("a member answered with another type");
      ASSIGN_OR_RETURN(const wire::ErrorReply error, wire::DecodeError(reply->payload));
      last = StatusOf(error);
      const bool elsewhere = error.code == Code::kUnavailable || error.code == Code::kNotLeader ||
                             error.code == Code::kResourceExhausted ||
                             error.code == Code::kDeadlineExceeded;
      // One disk's trouble is not that of the others. But whoever finds damage stops to be
      // repaired, and no read may go through them all.
      const bool damage = error.code == Code::kIoError || error.code == Code::kCorruption;
      if (!elsewhere && !(damage && ++unreadable <= kUnreadableMax)) return last;
    }
    // A read that tried the nearest in vain goes where the others go.
    to = attempt == 0 && reader_ && reader_ != to ? reader_ : members_.Nearest(to);
    // Once all were asked, give them time.
    if ((attempt + 1) % members_.by_distance().size() == 0) {
      RETURN_IF_ERROR(env::FiberSleep(std::min(left, kReadPause)));
    }
  }
}

Result<std::vector<std::optional<Bytes>>> StorageClient::MultiGet(Version version,
                                                                  std::span<const Bytes> keys) {
  const Pin pin(&pins_, version);
  wire::GetRequest request;
  request.version = version;
  request.keys.assign(keys.begin(), keys.end());
  ASSIGN_OR_RETURN(const Reply reply, ReadAnywhere(wire::FrameType::kGet, wire::EncodeGet(request),
                                                   wire::FrameType::kGetReply));
  ASSIGN_OR_RETURN(const wire::GetReply decoded, wire::DecodeGetReply(reply.payload));
  if (decoded.values.size() > keys.size() || (decoded.values.empty() && !keys.empty())) {
    return Corruption("get: a wrong number of values");
  }
  std::vector<std::optional<Bytes>> out;
  out.reserve(decoded.values.size());
  for (const auto& value : decoded.values) {
    out.push_back(value.found ? std::optional<Bytes>(Bytes(value.value)) : std::nullopt);
  }
  return out;
}

Result<ScanPage> StorageClient::Scan(Version version, const ScanSpec& spec) {
  BorrowedPage page;
  RETURN_IF_ERROR(ScanBorrowed(version, spec, &page));
  return page.Copy();
}

Status StorageClient::ScanBorrowed(Version version, const ScanSpec& spec, BorrowedPage* page) {
  page->Clear();
  const Pin pin(&pins_, version);
  wire::ScanRequest request;
  request.version = version;
  request.start = spec.start;
  request.end = spec.end;
  request.reverse = spec.reverse;
  request.rows_max = spec.rows_max;
  request.bytes_max = spec.bytes_max;
  ASSIGN_OR_RETURN(Reply reply, ReadAnywhere(wire::FrameType::kScan, wire::EncodeScan(request),
                                             wire::FrameType::kScanReply));
  auto payload = std::make_shared<const Bytes>(std::move(reply.payload));
  ASSIGN_OR_RETURN(const wire::ScanReply decoded, wire::DecodeScanReply(*payload));
  page->pins.push_back(std::move(payload));
  page->more = decoded.more;
  page->resume = decoded.resume;
  page->rows.reserve(decoded.rows.size());
  for (const auto& row : decoded.rows) page->rows.push_back({row.key, row.value});
  return Status::Ok();
}

// ---- commits

TxnId StorageClient::NextTxnId() {
  env::AssertLoopLock();
  BOREALIS_CHECK(incarnation_);
  open_.emplace_hint(open_.end(), next_sequence_, false);
  // What was sent ends within the time of a commit; what was not may stay open for days.
  while (!open_.begin()->second && next_sequence_ - open_.begin()->first > options_.ids_open_max) {
    overtaken_.insert(open_.begin()->first);
    open_.erase(open_.begin());
  }
  return {incarnation_, next_sequence_++};
}

bool StorageClient::IsOvertaken(const TxnId& txn, const wire::PartOf& part) const {
  return overtaken_.contains(part.part == wire::Part::kChunk ? part.large_sequence : txn.sequence);
}

void StorageClient::Abandon(const TxnId& txn) {
  env::AssertLoopLock();
  BOREALIS_CHECK(txn.incarnation == incarnation_);
  // Later ids have ended since: whoever asks for this one learns that it is over.
  if (overtaken_.erase(txn.sequence) == 1) return;
  BOREALIS_CHECK(open_.erase(txn.sequence) == 1);
  if (staged_.contains(txn.sequence)) {
    unknown_.insert(txn.sequence);
    return settle_wanted_.Notify();
  }
  abandoned_ = std::max(abandoned_, txn.sequence);
  if (abandoned_ > highest_decided_) settle_wanted_.Notify();
}

// ---- what became of the rest

void StorageClient::Decided(const wire::Verdict& verdict) {
  highest_decided_ = std::max(highest_decided_, verdict.txn.sequence);
  unknown_.erase(verdict.txn.sequence);
  if (verdict.kind != wire::VerdictKind::kMalformed) staged_.erase(verdict.txn.sequence);
  if (verdict.kind == wire::VerdictKind::kAccepted) {
    stream_.OwnDecided(verdict.txn.sequence, verdict.version);
    stream_.NoteVersion(verdict.version);
  } else {
    stream_.ForgetOwn(verdict.txn.sequence);
  }
}

// The bytes stay, within bounds, in case it is accepted yet: the stream needs them. Without them it
// starts anew when it comes to that version, which is right as well and only dearer.
void StorageClient::OutcomeIsUnknown(uint64_t sequence, size_t bytes) {
  open_.erase(sequence);
  if (bytes > kUnknownBytesMax) stream_.ForgetOwn(sequence);
  unknown_.insert(sequence);
  const auto oldest = std::find_if(unknown_.begin(), unknown_.end(),
                                   [this](uint64_t other) { return !staged_.contains(other); });
  if (unknown_.size() > kUnknownMax && oldest != unknown_.end()) {
    stream_.ForgetOwn(*oldest);
    unknown_.erase(oldest);
  }
  settle_wanted_.Notify();
}

void StorageClient::SettleLoop() {
  while (!env::FiberCancelled()) {
    if (abandoned_ <= highest_decided_) abandoned_ = 0;
    const uint64_t next = unknown_.empty() ? abandoned_ : *unknown_.begin();
    if (next == 0) {
      if (!settle_wanted_.Wait().ok()) return;
    } else if (!SettleOne(next) && !env::FiberSleep(kSettlePause).ok()) {
      return;
    }
  }
}

bool StorageClient::SettleOne(uint64_t sequence) {
  const Result<wire::Verdict> verdict = Resolve({incarnation_, sequence}, kSettleTimeout);
  if (!verdict.ok()) return false;
  Decided(*verdict);
  return true;
}

uint64_t StorageClient::AckedWatermark() {
  const uint64_t oldest_open = open_.empty() ? next_sequence_ : open_.begin()->first;
  const uint64_t kept = std::min(options_.verdicts_kept, next_sequence_ - 1);
  while (!kept_.empty() && kept_.front().second <= next_sequence_) kept_.pop_front();
  // One that is given up must still be ended: below the watermark nobody would do that any more.
  uint64_t oldest_kept = staged_.empty() ? next_sequence_ : *staged_.begin();
  for (const auto& [sequence, until] : kept_) oldest_kept = std::min(oldest_kept, sequence);
  return std::min({oldest_open - 1, oldest_kept - 1, next_sequence_ - 1 - kept});
}

void StorageClient::Fenced() {
  if (std::exchange(fenced_, true)) return;
  logger_.Error("this incarnation was fenced", {{"incarnation", incarnation_}});
  if (on_fenced_) on_fenced_();
}

Result<wire::Verdict> StorageClient::Commit(const TxnId& txn, const wire::RequestBuilder& request,
                                            Milliseconds timeout) {
  env::AssertLoopLock();
  const wire::PartOf& part = request.part();
  if (IsOvertaken(txn, part)) {
    // The watermark may have passed it: the members would not evaluate it.
    Abandon(txn);
    wire::Verdict aborted;
    aborted.txn = txn;
    aborted.kind = wire::VerdictKind::kAborted;
    return aborted;
  }
  BOREALIS_CHECK(txn.incarnation == incarnation_ && open_.contains(txn.sequence));
  // A cancelled session still waits for the fate of what it sent: the wait is bounded.
  env::FiberCancelShield shield;
  const WaitTimes::Scope wait(wait_times(), WaitCause::kCommit);
  open_[txn.sequence] = true;
  ++log_usage_.requests;
  log_usage_.bytes += static_cast<int64_t>(request.encoded_bytes());
  if (part.part == wire::Part::kChunk) {
    staged_.insert(part.large_sequence);
    if (const auto large = open_.find(part.large_sequence); large != open_.end()) {
      large->second = true;
    }
  }
  Result<wire::Verdict> verdict = SendAndWait(txn, request, timeout);
  if (part.part != wire::Part::kFinal) return verdict;
  kept_.emplace_back(txn.sequence, next_sequence_ + options_.verdicts_kept);
  // It did not happen, and the chunks are still there.
  const bool undecided = verdict.ok() ? verdict->kind == wire::VerdictKind::kMalformed
                                      : verdict.code() == Code::kUnavailable;
  if (undecided && staged_.contains(txn.sequence)) {
    unknown_.insert(txn.sequence);
    settle_wanted_.Notify();
  }
  return verdict;
}

Result<wire::Verdict> StorageClient::SendAndWait(const TxnId& txn,
                                                 const wire::RequestBuilder& request,
                                                 Milliseconds timeout) {
  const wire::Part part = request.part().part;
  const bool chunk = part == wire::Part::kChunk;
  CommitPipe& pipe = chunk ? chunks_ : commits_;
  auto bytes = std::make_shared<const Bytes>(request.Finish(txn, AckedWatermark()));
  if (part == wire::Part::kWhole) {
    if (const Status admitted = commits_.Admit(bytes->size()); !admitted.ok()) {
      Abandon(txn);
      return admitted;
    }
  }
  if (!chunk) stream_.KeepOwn(txn.sequence, bytes);
  env::FiberPromise<wire::Verdict> promise(loop_);
  env::FiberFuture<wire::Verdict> future = promise.future();
  pipe.Submit(txn.sequence, *bytes, promise);
  Result<wire::Verdict> verdict = future.GetFor(timeout);
  // A member that has it in hand is about to say that it did nothing with it, or what became of it:
  // better than not knowing.
  if (!verdict.ok() && pipe.LastTry(txn.sequence)) verdict = future.GetFor(kLastTry);
  if (!verdict.ok() || verdict->kind == wire::VerdictKind::kRetryElsewhere) {
    if (pipe.Withdraw(txn.sequence)) {
      stream_.ForgetOwn(txn.sequence);
      open_.erase(txn.sequence);
      return Unavailable("no leader of the storage members could be reached in time");
    }
    verdict = Resolve(txn, options_.resolve_timeout);
    if (!verdict.ok()) {
      OutcomeIsUnknown(txn.sequence, bytes->size());
      return OutcomeUnknown("the outcome of transaction " + txn.ToString() + " is not known");
    }
  }
  open_.erase(txn.sequence);
  Decided(*verdict);
  if (verdict->kind == wire::VerdictKind::kStale) {
    // Of an open sequence: this incarnation was fenced so long ago that its verdicts are forgotten.
    Fenced();
    return OutcomeUnknown("the outcome of transaction " + txn.ToString() +
                          " is not known any more");
  }
  if (verdict->kind == wire::VerdictKind::kFenced) {
    Fenced();
    return Status(Code::kFenced, "this writer was fenced");
  }
  return verdict;
}

Result<wire::Verdict> StorageClient::Resolve(const TxnId& txn, Milliseconds timeout) {
  ASSIGN_OR_RETURN(
      const Bytes reply,
      members_.CallLeader(wire::FrameType::kResolveTxn, wire::EncodeResolveTxn(txn, true),
                          wire::FrameType::kResolveTxnReply, loop_.clock().Monotonic() + timeout));
  return wire::DecodeVerdict(reply);
}

Result<wire::Verdict> StorageClient::Inquire(const TxnId& txn, Milliseconds timeout) {
  const bool own = txn.incarnation == incarnation_;
  if (own && txn.sequence >= next_sequence_) return NotFound("the id was not handed out yet");
  if (own && open_.contains(txn.sequence)) {
    wire::Verdict unseen;
    unseen.txn = txn;
    unseen.kind = wire::VerdictKind::kUnseen;
    return unseen;
  }
  // What is over here will never be sent (again): its fate may be sealed.
  if (own) return Resolve(txn, timeout);
  ASSIGN_OR_RETURN(
      const Bytes reply,
      members_.CallLeader(wire::FrameType::kResolveTxn, wire::EncodeResolveTxn(txn, false),
                          wire::FrameType::kResolveTxnReply, loop_.clock().Monotonic() + timeout));
  return wire::DecodeVerdict(reply);
}

}  // namespace borealis::storage_client
