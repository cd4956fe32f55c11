// Manifests, log segments and their names: whatever decodes is encoded to what decodes the same.
#include "backup/archive/formats.h"
#include "common/base/check.h"
#include "common/testing/fuzz/fuzz.h"

namespace borealis::testing {

void FuzzOne(ByteView input) {
  if (const auto base = backup::DecodeBase(input); base.ok()) {
    BOREALIS_CHECK(backup::EncodeBase(*base) == input);
  }
  if (const auto segment = backup::DecodeSegment(input); segment.ok()) {
    const Bytes again = backup::EncodeSegment(*segment);
    BOREALIS_CHECK(backup::DecodeSegment(again)->entries == segment->entries);
  }
  if (const auto name = backup::SegmentName::Parse(std::string(input))) {
    BOREALIS_CHECK(name->ToString() == input);
  }
}

std::vector<Bytes> FuzzSeeds() {
  const wire::LogMark mark{LogIndex(9), Version(4), wire::LogTime(77), 5};
  backup::Base base;
  base.snapshot.index = mark.index;
  base.snapshot.term = Term(1);
  base.snapshot.config = "members";
  base.snapshot.files = {{"state", 10, 1}};
  base.mark = mark;
  base.stored = {{"1-ab-state", 60}};
  return {backup::EncodeBase(base), backup::EncodeSegment({LogIndex(8), mark, true, {"", "entry"}}),
          backup::SegmentName{LogIndex(8), mark.index, mark.version, mark.time}.ToString()};
}

}  // namespace borealis::testing
