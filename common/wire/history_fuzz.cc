// The messages of history.h: whatever decodes is encoded to bytes that decode to the same.
#include "common/base/check.h"
#include "common/testing/fuzz/fuzz.h"
#include "common/wire/history.h"

namespace borealis::testing {
namespace {

template <typename Decode, typename Encode>
void CheckStable(ByteView input, Decode decode, Encode encode) {
  const auto value = decode(input);
  if (!value.ok()) return;
  const Bytes once = encode(*value);
  BOREALIS_CHECK(encode(*decode(once)) == once);
}

}  // namespace

void FuzzOne(ByteView input) {
  CheckStable(input, wire::DecodeHold, wire::EncodeHold);
  CheckStable(input, wire::DecodeHistory, wire::EncodeHistory);
  CheckStable(input, wire::DecodeHistoryReply, wire::EncodeHistoryReply);
  CheckStable(input, wire::DecodeLogRead, wire::EncodeLogRead);
  CheckStable(input, wire::DecodeLogData, wire::EncodeLogData);
}

std::vector<Bytes> FuzzSeeds() {
  const wire::LogMark mark{LogIndex(9), Version(4), wire::LogTime(77), 5};
  return {wire::EncodeHold({wire::Hold::Kind::kLog, "archive", 7, 60}),
          wire::EncodeHistory(wire::LogTime(77)),
          wire::EncodeHistoryReply({Version(3), Version(1), mark}),
          wire::EncodeLogRead({LogIndex(2), 4096}),
          wire::EncodeLogData({mark, true, {"", "entry"}})};
}

}  // namespace borealis::testing
