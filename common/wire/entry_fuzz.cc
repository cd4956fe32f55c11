// Commit requests and the entries of the log.
#include "common/base/check.h"
#include "common/testing/fuzz/fuzz.h"
#include "common/wire/keys.h"
#include "common/wire/leases.h"
#include "common/wire/log_entry.h"
#include "common/wire/request.h"

namespace borealis::testing {
namespace {

template <typename Decode, typename Encode>
void RoundTrip(ByteView input, Decode decode, Encode encode) {
  const auto value = decode(input);
  if (!value.ok()) return;
  const Bytes once = encode(*value);  // an entry with its envelope
  const auto entry = wire::ParseEntry(once);
  BOREALIS_CHECK(entry.ok());
  const auto again = decode(entry->body);
  BOREALIS_CHECK(again.ok());
  BOREALIS_CHECK(encode(*again) == once);
}

// A request is made again from what its accesses say, byte for byte.
void Request(ByteView input) {
  const auto view = wire::RequestView::Parse(input);
  if (!view.ok()) return;
  wire::RequestBuilder builder;
  builder.SetPart(view->part());
  const auto accesses = view->Decode();
  BOREALIS_CHECK(accesses.size() == view->access_count());
  for (const wire::Access& a : accesses) {
    if (a.shape == wire::AccessShape::kRange) {
      builder.AddReadRange(a.key, a.end, a.base_version);
    } else {
      builder.AddPoint(a.kind, a.op, a.key, a.value, a.base_version);
    }
    (void)wire::ParseKeyPrefix(a.key);
  }
  BOREALIS_CHECK(builder.Finish(view->txn_id(), view->acked_watermark()) == input);
}

void Entry(ByteView input) {
  using namespace wire;
  const auto entry = ParseEntry(input);
  if (!entry.ok()) return;
  const ByteView body = entry->body;
  switch (entry->type) {
    case EntryType::kNoop:
    case EntryType::kHold:  // history_fuzz.cc
      return;
    case EntryType::kConfig:
      return RoundTrip(body, DecodeConfig, EncodeConfig);
    case EntryType::kCommit: {
      const auto requests = ParseCommitBody(body);
      if (!requests.ok()) return;
      for (const ByteView request : *requests) Request(request);
      return;
    }
    case EntryType::kCommitChunk:
      return RoundTrip(body, DecodeCommitChunk, EncodeCommitChunk);
    case EntryType::kCommitFinal:
      return RoundTrip(body, DecodeCommitFinal, EncodeCommitFinal);
    case EntryType::kResolve:
      return RoundTrip(body, DecodeResolve, EncodeResolve);
    case EntryType::kIncarnation:
      return RoundTrip(body, DecodeIncarnation, EncodeIncarnation);
    case EntryType::kReadLeases:
      return RoundTrip(body, DecodeReadLeases, EncodeReadLeases);
    case EntryType::kOldestBase:
    case EntryType::kHorizon:
      return RoundTrip(body, DecodeHorizon, EncodeHorizon);
    case EntryType::kVerdictWatermark:
      return RoundTrip(body, DecodeVerdictWatermark, EncodeVerdictWatermark);
    case EntryType::kLock:
      return RoundTrip(body, DecodeLock, EncodeLock);
    case EntryType::kLimits:
      return RoundTrip(body, DecodeLimits, EncodeLimits);
    case EntryType::kLevel:
      return RoundTrip(body, DecodeLevel, EncodeLevel);
  }
}

}  // namespace

void FuzzOne(ByteView input) {
  if (input.empty()) return;
  const bool request = (input[0] & 1) != 0;
  input.remove_prefix(1);
  request ? Request(input) : Entry(input);
}

std::vector<Bytes> FuzzSeeds() {
  using namespace wire;
  const Bytes prefix = MakeKeyPrefix(Keyspace::kUser, TableId(7), IndexId(1));
  RequestBuilder builder;
  builder.AddPoint(AccessKind::kNoKeyUpdate, Op::kPut, prefix + "k", "value", Version(41));
  builder.AddPoint(AccessKind::kWriteUnchecked, Op::kDelete, prefix + "d", "", Version(41));
  builder.AddReadRange(prefix + "a", prefix + "c", Version(40));
  const Bytes request = builder.Finish({Incarnation(3), 9}, 8);
  RequestBuilder chunk;
  chunk.AddPoint(AccessKind::kUpdate, Op::kPut, prefix + "k", "value", Version(41));
  chunk.SetPart({Part::kChunk, 9, 3});
  CommitBodyBuilder body;
  body.Add(request);
  body.Add(request);
  IncarnationEntry allocate;
  allocate.nonce = 5;
  allocate.writer_name = "shop-w-1";
  LockEntry lock;
  lock.id = {Incarnation(1), 7};
  lock.object = "t";
  return {
      FuzzInput(1, request),
      FuzzInput(1, chunk.Finish({Incarnation(3), 10}, 8)),
      FuzzInput(0, EncodeEntry(EntryType::kCommit, body.body())),
      FuzzInput(0, EncodeNoop()),
      FuzzInput(0, EncodeConfig({{{MemberId(1), 1, "host:1", "a"}, {MemberId(2), 2, "h:2", ""}}})),
      FuzzInput(0, EncodeCommitChunk({{Incarnation(1), 2}, 3, request})),
      FuzzInput(0, EncodeCommitFinal({{Incarnation(1), 2}, 3, true})),
      FuzzInput(0, EncodeResolve({Incarnation(1), 2})),
      FuzzInput(0, EncodeIncarnation(allocate)),
      FuzzInput(0, EncodeHorizon(Version(5))),
      FuzzInput(0, EncodeVerdictWatermark({Incarnation(1), 2})),
      FuzzInput(0, EncodeLock(lock)),
      FuzzInput(0, EncodeLimits({{{LimitId::kWindowKeys, 100}}})),
      FuzzInput(0, EncodeLevel(1))};
}

}  // namespace borealis::testing
