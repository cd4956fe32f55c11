#include "common/wire/writer_level.h"

namespace borealis::wire {

Bytes EncodeWriterLevel(const WriterLevel& report) {
  Bytes out;
  PutU64(&out, report.incarnation.value());
  PutU32(&out, report.level_max);
  return out;
}

Result<WriterLevel> DecodeWriterLevel(ByteView payload) {
  ByteReader in(payload);
  WriterLevel report;
  report.incarnation = Incarnation(in.U64());
  report.level_max = in.U32();
  if (!in.done() || !report.incarnation || report.level_max == 0)
    return Corruption("malformed report of a writer's level");
  return report;
}

Bytes EncodeLevelInForce(uint32_t level) {
  Bytes out;
  PutU32(&out, level);
  return out;
}

Result<uint32_t> DecodeLevelInForce(ByteView payload) {
  ByteReader in(payload);
  const uint32_t level = in.U32();
  if (!in.done() || level == 0) return Corruption("malformed level");
  return level;
}

}  // namespace borealis::wire
