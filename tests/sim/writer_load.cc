// The writer's transactions.
#include "common/base/check.h"
#include "common/base/mutant.h"
#include "common/wire/keys.h"
#include "tests/sim/writer.h"

namespace borealis::sim {

using wire::AccessKind;
using wire::FrameType;
using wire::Op;
using wire::VerdictKind;

namespace {

constexpr size_t kOpenMax = 400;
constexpr env::Duration kResendAfter = std::chrono::milliseconds(2500);
const Bytes& RowPrefix() {
  static const Bytes prefix = wire::MakeKeyPrefix(wire::Keyspace::kUser, TableId(7), IndexId(1));
  return prefix;
}
const Bytes& EntryPrefix() {
  static const Bytes prefix = wire::MakeKeyPrefix(wire::Keyspace::kUser, TableId(7), IndexId(2));
  return prefix;
}
// The second index is unique over the number's first half: two rows meet in one entry.
Bytes EntryOf(uint64_t number) {
  Bytes key = EntryPrefix();
  PutU32BE(&key, static_cast<uint32_t>(number / 2));
  return key;
}

}  // namespace

void Writer::StartTransactions() {
  Process& p = *process_;
  if (p.open.size() > kOpenMax) return;
  // A steady rate of commits, whatever fails on the way.
  const auto wanted = static_cast<int>(p.credit) - static_cast<int>(p.open.size());
  const int transactions = std::min(
      1 + static_cast<int>(p.random->Uniform(static_cast<uint64_t>(world_.plan.batch_max))),
      std::max(wanted, 0));
  const uint64_t way = p.random->Uniform(10);
  if (way < 5) {
    MakeTransactions(p.seen, transactions);
    return SendOpen();
  }
  if (way == 5) return ReadThenWrite(p.seen, transactions);
  AskStrongVersion(transactions);
}

void Writer::AskStrongVersion(int transactions) {
  const Version least = world_.strong_reads.Ask();
  const bool sent = Send(
      process_->leader, FrameType::kReadIndex, Bytes(),
      [this, least, transactions, to = process_->leader](FrameType type, ByteView payload) {
        if (type != FrameType::kReadIndexReply) return;
        const auto reply = wire::DecodeReadIndexReply(payload);
        BOREALIS_CHECK(reply.ok());
        if (!reply->is_leader) return LearnLeader(to, reply->leader);
        world_.strong_reads.OnAnswer(least, reply->version);
        OnRoundAnswered(to);
        process_->seen = std::max(process_->seen, reply->version);
        if (process_->random->Uniform(4) == 0) ScanSomething(reply->version);
        if (!draining_) ReadThenWrite(reply->version, transactions);
      },
      process_->seen);
  if (!sent) NextLeader();
}

void Writer::AskQuestions() {
  const auto round = static_cast<uint64_t>(world_.plan.round.count());
  for (uint64_t n = world_.plan.questions; n > 0; --n) {
    const env::Duration delay(static_cast<int64_t>(process_->random->Uniform(round)));
    process_->loop->RunAfter(delay, [this] {
      const Version least = world_.strong_reads.Ask();
      Send(process_->leader, FrameType::kReadIndex, Bytes(),
           [this, least](FrameType type, ByteView payload) {
             if (type != FrameType::kReadIndexReply) return;
             const auto reply = wire::DecodeReadIndexReply(payload);
             if (reply.ok() && reply->is_leader) {
               world_.strong_reads.OnAnswer(least, reply->version);
             }
           });
    });
  }
}

void Writer::ReadThenWrite(Version version, int transactions) {
  std::vector<Bytes> keys;
  for (int i = 0; i < std::max(transactions, 1); ++i) keys.push_back(DrawKey());
  wire::GetRequest request;
  request.version = version;
  for (const Bytes& key : keys) request.keys.push_back(key);
  Bytes payload = wire::EncodeGet(request);
  Send(
      AnyMember(), FrameType::kGet, std::move(payload),
      [this, version, transactions, keys = std::move(keys)](FrameType type, ByteView reply) {
        if (type != FrameType::kGetReply) return OnRefusedRead(version, reply);
        const auto values = wire::DecodeGetReply(reply);
        BOREALIS_CHECK(values.ok());
        world_.values.OnGet(version, process_->incarnation, keys, *values);
        if (draining_) return;
        MakeTransactions(version, transactions);
        SendOpen();
      },
      version);
}

void Writer::OnRefusedRead(Version version, ByteView payload) {
  const auto error = wire::DecodeError(payload);
  if (error.ok()) world_.values.OnRefused(version, process_->incarnation, error->code);
}

void Writer::ScanSomething(Version version) {
  Bytes start = DrawKey();
  Bytes end = process_->random->Uniform(2) == 0 ? Bytes() : wire::PrefixEnd(RowPrefix());
  wire::ScanRequest request;
  request.version = version;
  request.start = start;
  request.end = end;
  request.reverse = process_->random->Uniform(2) == 0;
  request.rows_max = static_cast<uint32_t>(1 + process_->random->Uniform(30));
  const bool reverse = request.reverse;
  Bytes payload = wire::EncodeScan(request);
  Send(
      AnyMember(), FrameType::kScan, std::move(payload),
      [this, version, start = std::move(start), end = std::move(end), reverse](FrameType type,
                                                                               ByteView reply) {
        if (type != FrameType::kScanReply) return OnRefusedRead(version, reply);
        const auto page = wire::DecodeScanReply(reply);
        BOREALIS_CHECK(page.ok());
        world_.values.OnScan(version, process_->incarnation, start, end, reverse, *page);
      },
      version);
}

Bytes Writer::DrawKey() {
  Bytes key = RowPrefix();
  PutU32BE(&key, static_cast<uint32_t>(process_->random->Uniform(world_.plan.keys)));
  return key;
}

void Writer::MakeTransactions(Version base, int transactions) {
  if (process_->large.sequence == 0 && process_->random->Uniform(20) == 0) BeginLarge(base);
  for (int i = 0; i < transactions && process_->open.size() < kOpenMax; ++i) {
    Bytes request = MakeRequest(base);
    const TxnId txn{process_->incarnation, process_->next_sequence++};
    process_->open[txn.sequence] = {std::move(request), {}, false, txn};
  }
}

Bytes Writer::MakeRequest(Version base) {
  env::Random& random = *process_->random;
  wire::RequestBuilder builder;
  const TxnId txn{process_->incarnation, process_->next_sequence};
  const uint64_t rows = 1 + random.Uniform(3) / 2 + random.Uniform(8) / 7;
  for (uint64_t i = 0; i < rows; ++i) {
    // An older base now and then: a transaction that was long on its way.
    const uint64_t back = random.Uniform(10) == 0 ? random.Uniform(200) : 0;
    const Version at(base.value() > back ? base.value() - back : 0);
    const uint64_t number = random.Uniform(world_.plan.keys);
    Bytes key = RowPrefix();
    PutU32BE(&key, static_cast<uint32_t>(number));
    const uint64_t what = random.Uniform(20);
    Bytes value;
    PutLogical(&value, txn);
    Bytes entry = value;
    value += random.FillBytes(random.Uniform(world_.plan.value_bytes_max));
    if (what < 9) {
      builder.AddPoint(AccessKind::kNoKeyUpdate, Op::kPut, key, value, at);
    } else if (what < 13) {
      builder.AddPoint(AccessKind::kUpdate, Op::kPut, key, value, at);
      builder.AddPoint(AccessKind::kUpdate, Op::kPut, EntryOf(number), entry, at);
    } else if (what < 14) {
      builder.AddPoint(AccessKind::kUpdate, Op::kDelete, key, "", at);
      builder.AddPoint(AccessKind::kUpdate, Op::kDelete, EntryOf(number), "", at);
    } else if (what < 16) {
      builder.AddPoint(AccessKind::kRead, Op::kNone, key, "", at);
    } else if (what < 17) {
      Bytes end = RowPrefix();
      PutU32BE(&end, static_cast<uint32_t>(number + 1 + random.Uniform(4)));
      builder.AddReadRange(key, end, at);
    } else if (what < 19) {
      const auto kind = static_cast<AccessKind>(1 + random.Uniform(2));
      builder.AddPoint(kind, Op::kNone, key, "", at);
    } else {
      builder.AddPoint(AccessKind::kWriteUnchecked, Op::kPut, EntryOf(number), value, at);
    }
  }
  return builder.Finish(txn, process_->watermark);
}

// Everything that is to be sent goes to the one that is thought to lead, in one frame.
void Writer::SendOpen() {
  Process& p = *process_;
  std::vector<uint64_t> sequences;
  for (auto& [sequence, txn] : p.open) {
    if (txn.resolving) continue;
    const bool fresh = txn.sent == env::MonotonicTime();
    if (fresh || world_.Now() - txn.sent > kResendAfter) sequences.push_back(sequence);
  }
  if (sequences.empty()) return;
  SendBatch(p.leader, sequences);
  // The network may hand a copy to somebody else, too.
  if (p.random->Uniform(100) < world_.plan.stray_percent) SendBatch(AnyMember(), sequences);
}

void Writer::SendBatch(MemberId to, const std::vector<uint64_t>& sequences) {
  wire::CommitBodyBuilder body;
  for (const uint64_t sequence : sequences) body.Add(process_->open.at(sequence).request);
  const bool sent = Send(to, FrameType::kCommitBatch, body.Take(),
                         [this, to, sequences](FrameType type, ByteView payload) {
                           if (type == FrameType::kVerdicts) return OnVerdicts(to, payload);
                           // The outcome is open: the same bytes again, or Resolve.
                           for (const uint64_t sequence : sequences) {
                             const auto it = process_->open.find(sequence);
                             if (it == process_->open.end() || it->second.resolving) continue;
                             it->second.sent = {};
                             if (process_->random->Uniform(10) == 0) ResolveOpen(sequence);
                           }
                         });
  if (!sent) return NextLeader();
  for (const uint64_t sequence : sequences) process_->open.at(sequence).sent = world_.Now();
}

void Writer::OnVerdicts(MemberId from, ByteView payload) {
  const auto verdicts = wire::DecodeVerdicts(payload);
  BOREALIS_CHECK(verdicts.ok());
  bool retry = false;
  MemberId leader;
  for (const wire::Verdict& verdict : *verdicts) {
    OnVerdict(verdict);
    if (verdict.kind != VerdictKind::kRetryElsewhere) continue;
    retry = true;
    leader = verdict.leader;
  }
  if (retry) LearnLeader(from, leader);
}

void Writer::OnVerdict(const wire::Verdict& verdict) {
  Process& p = *process_;
  if (verdict.txn.incarnation != p.incarnation) {
    return world_.findings.Fail("acknowledged", "a verdict of ", verdict.txn, " came to ",
                                p.incarnation);
  }
  const auto it = p.open.find(verdict.txn.sequence);
  switch (verdict.kind) {
    case VerdictKind::kRetryElsewhere:
      if (it != p.open.end()) it->second.sent = {};
      return;
    case VerdictKind::kUnknown:
      if (it == p.open.end()) return;
      it->second.sent = {};
      if (MutantIs(Mutant::kBlindResend)) {
        // As a new transaction, and not as the same one.
        Txn again = std::move(it->second);
        again.resolving = false;
        p.open.erase(it);
        Bytes sequence;
        PutU64(&sequence, p.next_sequence);
        again.request.replace(16, sequence.size(), sequence);
        p.open[p.next_sequence++] = std::move(again);
      } else if (p.random->Uniform(5) == 0) {
        ResolveOpen(verdict.txn.sequence);
      }
      return;
    case VerdictKind::kMalformed:
      return world_.findings.Fail("verdicts", "a good request was called malformed");
    case VerdictKind::kStale:
      if (it != p.open.end()) {
        world_.findings.Fail("exactly_once", "transaction ", verdict.txn,
                             " is stale, and nobody was told its verdict");
      }
      return;
    default:
      break;
  }
  world_.acknowledged.OnVerdict(verdict);
  if (it == p.open.end()) return;
  if (verdict.kind == VerdictKind::kAccepted) {
    ++commits_;
    p.credit -= 1;
    world_.last_commit = world_.Now();
  }
  if (verdict.kind == VerdictKind::kConflict) ++conflicts_;
  const bool refused =
      verdict.kind != VerdictKind::kAccepted && verdict.kind != VerdictKind::kStaged;
  if (refused) world_.doubled.OnRefused(it->second.logical);
  if (verdict.kind == VerdictKind::kAccepted) p.seen = std::max(p.seen, verdict.version);
  if (verdict.kind == VerdictKind::kFenced) StartAnew();
  Finish(verdict.txn.sequence);
  OnLargeVerdict(verdict);
}

void Writer::Finish(uint64_t sequence) {
  Process& p = *process_;
  p.open.erase(sequence);
  p.watermark = (p.open.empty() ? p.next_sequence : p.open.begin()->first) - 1;
  if (p.large.sequence != 0) p.watermark = std::min(p.watermark, p.large.sequence - 1);
}

// The answer is final, whatever it is: the request, should it still arrive, gets the same.
void Writer::ResolveOpen(uint64_t sequence) {
  const TxnId txn{process_->incarnation, sequence};
  Txn& open = process_->open.at(sequence);
  open.resolving = true;
  const bool sent =
      Send(process_->leader, FrameType::kResolveTxn, wire::EncodeResolveTxn(txn, true),
           [this, sequence](FrameType type, ByteView payload) {
             const auto it = process_->open.find(sequence);
             if (type != FrameType::kResolveTxnReply) {
               if (it != process_->open.end()) it->second.resolving = false;
               return;
             }
             const auto verdict = wire::DecodeVerdict(payload);
             BOREALIS_CHECK(verdict.ok());
             world_.acknowledged.OnResolved(*verdict);
             if (it == process_->open.end()) return;
             const bool refused =
                 verdict->kind == VerdictKind::kConflict || verdict->kind == VerdictKind::kAborted;
             if (refused) world_.doubled.OnRefused(it->second.logical);
             Finish(sequence);
             OnLargeVerdict(*verdict);
           });
  if (!sent) open.resolving = false;
}

}  // namespace borealis::sim
