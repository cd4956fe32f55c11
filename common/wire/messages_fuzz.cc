// The messages between writers and members, and those about snapshots between members: what decodes
// is encoded to bytes that decode to bytes that are encoded the same.
#include "common/base/check.h"
#include "common/base/checksum.h"
#include "common/testing/fuzz/fuzz.h"
#include "common/wire/health.h"
#include "common/wire/holdings.h"
#include "common/wire/leases.h"
#include "common/wire/lock_messages.h"
#include "common/wire/messages.h"
#include "common/wire/peers.h"
#include "common/wire/sequences.h"
#include "common/wire/snapshot.h"
#include "common/wire/writer_level.h"

namespace borealis::testing {
namespace {

// Decoded values borrow from their bytes, and most have no comparison: compare what they encode to.
template <typename Decode, typename Encode>
void RoundTrip(ByteView input, Decode decode, Encode encode) {
  const auto value = decode(input);
  if (!value.ok()) return;
  const Bytes once = encode(*value);
  const auto again = decode(once);
  BOREALIS_CHECK(again.ok());
  BOREALIS_CHECK(encode(*again) == once);
}

Bytes EncodeOne(const wire::Verdict& verdict) {
  Bytes out;
  wire::AppendVerdict(&out, verdict);
  return out;
}

// Its checksum would refuse nearly all that a fuzzer makes, so it is put right. What is accepted
// names files that lie inside the folder they are fetched to.
void Manifest(ByteView input) {
  (void)wire::DecodeSnapshotManifest(input).ok();
  Bytes bytes(input);
  PutU32(&bytes, Crc32c(bytes));
  const auto manifest = wire::DecodeSnapshotManifest(bytes);
  if (!manifest.ok()) return;
  BOREALIS_CHECK(wire::EncodeSnapshotManifest(*manifest) == bytes);
  for (const wire::SnapshotFile& file : manifest->files) {
    const ByteView name = file.name;
    const bool in_store = name.starts_with("store/");
    BOREALIS_CHECK(in_store || name == "state");
    BOREALIS_CHECK(!in_store || (name.find('/', 6) == ByteView::npos && name[6] != '.'));
  }
}

}  // namespace

void FuzzOne(ByteView input) {
  using namespace wire;
  if (input.empty()) return;
  RoundTrip(input, DecodePeerMessage, EncodePeerMessage);
  RoundTrip(input, DecodePeerAnswers, EncodePeerAnswers);
  RoundTrip(input, DecodeSequenceRequest, EncodeSequenceRequest);
  RoundTrip(input, DecodeSequenceReply, EncodeSequenceReply);
  const uint8_t decoder = static_cast<uint8_t>(input[0]) % 24;
  input.remove_prefix(1);
  RoundTrip(input, DecodeLockFrame, EncodeLockFrame);
  RoundTrip(input, DecodeLeaseMessage, EncodeLeaseMessage);
  RoundTrip(input, DecodeLeaseNotice, EncodeLeaseNotice);
  RoundTrip(input, DecodeHoldings, EncodeHoldings);
  switch (decoder) {
    case 0:
      return RoundTrip(input, DecodeVerdict, EncodeOne);
    case 1:
      return RoundTrip(input, DecodeVerdicts, EncodeVerdicts);
    case 2:
      return RoundTrip(input, DecodeReadIndexReply, EncodeReadIndexReply);
    case 3:
      return RoundTrip(input, DecodeGet, EncodeGet);
    case 4:
      return RoundTrip(input, DecodeGetReply, EncodeGetReply);
    case 5:
      return RoundTrip(input, DecodeScan, EncodeScan);
    case 6:
      return RoundTrip(input, DecodeScanReply, EncodeScanReply);
    case 7:
      return RoundTrip(input, DecodeSubscribe, EncodeSubscribe);
    case 8:
      return RoundTrip(input, DecodeStreamBatch, EncodeStreamBatch);
    case 9:
      return RoundTrip(input, DecodeAllocateIncarnation, EncodeAllocateIncarnation);
    case 10:
      return RoundTrip(input, DecodeIncarnationId, EncodeIncarnationId);
    case 11:
      return RoundTrip(input, DecodeResolveTxn,
                       [](const ResolveTxn& r) { return EncodeResolveTxn(r.txn, r.record); });
    case 12:
      return RoundTrip(input, DecodeError, EncodeError);
    case 13:
      return RoundTrip(input, DecodePromise, EncodePromise);
    case 14:
      return RoundTrip(input, DecodePromiseReply, EncodePromiseReply);
    case 22:
      return RoundTrip(input, DecodeWriterLevel, EncodeWriterLevel);
    case 23:
      return RoundTrip(input, DecodeLevelInForce, EncodeLevelInForce);
    case 15:
      return Manifest(input);
    case 16:
      return RoundTrip(input, DecodeSnapshotOpen, EncodeSnapshotOpen);
    case 17:
      return RoundTrip(input, DecodeGroup, EncodeGroup);
    case 18:
      return RoundTrip(input, DecodeSnapshotRead, EncodeSnapshotRead);
    case 19:
      return RoundTrip(input, DecodeHealth, EncodeHealth);
    case 20:
      return RoundTrip(input, DecodeLockWatch, EncodeLockWatch);
    default:
      return RoundTrip(input, DecodeLockState, EncodeLockState);
  }
}

std::vector<Bytes> FuzzSeeds() {
  using namespace wire;
  Verdict v;
  v.txn = {Incarnation(1), 2};
  v.kind = VerdictKind::kConflict;
  v.access_index = 3;
  v.winner_kind = AccessKind::kNoKeyUpdate;
  v.winner = {Incarnation(4), 5};
  SnapshotManifest manifest;
  manifest.cluster = *ClusterId::Parse("00112233-4455-4677-8899-aabbccddeeff");
  manifest.index = LogIndex(9);
  manifest.term = Term(2);
  manifest.config_index = LogIndex(3);
  manifest.config = "members";
  manifest.files = {{"state", 10, 1}, {"store/000012.sst", 4096, 2}};
  const Bytes encoded = EncodeSnapshotManifest(manifest);
  return {
      FuzzInput(0, EncodeOne(v)),
      FuzzInput(1, EncodeVerdicts({v, v})),
      FuzzInput(2, EncodeReadIndexReply({true, Version(7), {}})),
      FuzzInput(3, EncodeGet({Version(3), {"a", "bc"}})),
      FuzzInput(4, EncodeGetReply({{{true, "x"}, {false, ""}}})),
      FuzzInput(5, EncodeScan({Version(3), "a", "b", true, 5, 6})),
      FuzzInput(6, EncodeScanReply({{{"k", "v"}}, true, "r"})),
      FuzzInput(7, EncodeSubscribe({Version(1), Incarnation(2)})),
      FuzzInput(8, EncodeStreamBatch({Version(9),
                                      {{Version(9),
                                        {Incarnation(1), 2},
                                        false,
                                        {{Op::kPut, "k", "v"}, {Op::kDelete, "d", ""}}},
                                       {Version(10), {Incarnation(3), 4}, true, {}}}})),
      FuzzInput(9, EncodeAllocateIncarnation({8, "w"})),
      FuzzInput(9, EncodeAllocateIncarnation({8, "w", 3})),
      FuzzInput(10, EncodeIncarnationId(Incarnation(4))),
      FuzzInput(11, EncodeResolveTxn({Incarnation(1), 2}, true)),
      FuzzInput(12, EncodeError({Code::kNotLeader, MemberId(3), "no"})),
      FuzzInput(13, EncodePromise({Incarnation(4), Version(9)})),
      FuzzInput(14, EncodePromiseReply(Version(8))),
      FuzzInput(15, ByteView(encoded).substr(0, encoded.size() - 4)),
      FuzzInput(16, EncodeSnapshotOpen(LogIndex(7))),
      FuzzInput(17, EncodeGroup({LogIndex(3), {{MemberId(1), true, "host:1", "a"}}})),
      FuzzInput(18, EncodeSnapshotRead({LogIndex(9), 1, 4096, 512})),
      FuzzInput(19, EncodeHealth({1, 2, 3, 4, 5, 6})),
      FuzzInput(19, EncodeHoldings({})),
      FuzzInput(20, EncodeLockWatch({Incarnation(1), 2})),
      FuzzInput(21, EncodeLockState(LockState::kHeld)),
      FuzzInput(22, EncodeWriterLevel({Incarnation(4), 3})),
      FuzzInput(23, EncodeLevelInForce(3)),
  };
}

}  // namespace borealis::testing
