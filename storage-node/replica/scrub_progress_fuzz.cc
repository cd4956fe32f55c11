// The scrubber's note of how far it has come, as it is and with its checksum put right.
#include "common/base/check.h"
#include "common/base/checksum.h"
#include "common/testing/fuzz/fuzz.h"
#include "storage-node/replica/scrubber.h"

namespace borealis::testing {

void FuzzOne(ByteView input) {
  Bytes sealed(input);
  PutU32(&sealed, Crc32c(input));
  for (const ByteView bytes : {input, ByteView(sealed)}) {
    const auto progress = replica::DecodeScrubProgress(bytes);
    BOREALIS_CHECK(!progress || replica::EncodeScrubProgress(*progress) == bytes);
  }
}

std::vector<Bytes> FuzzSeeds() {
  const Bytes bytes = replica::EncodeScrubProgress({.pass = 3, .finished_pass = 2, .segment = 7});
  return {bytes, bytes.substr(0, bytes.size() - 4)};
}

}  // namespace borealis::testing
