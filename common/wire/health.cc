#include "common/wire/health.h"

namespace borealis::wire {
namespace {

// The first has no level, and is sent where that is 1.
constexpr uint8_t kFormatFirst = 1;
constexpr uint8_t kFormatWithLevel = 2;
constexpr uint8_t kFormatWithWall = 3;

}  // namespace

Bytes EncodeHealth(const Health& health) {
  Bytes out;
  uint8_t format = health.level_max > 1 ? kFormatWithLevel : kFormatFirst;
  if (health.wall != 0) format = kFormatWithWall;
  PutU8(&out, format);
  PutU64(&out, health.sent);
  PutU64(&out, health.echo);
  PutU64(&out, health.held);
  PutU64(&out, health.sync);
  PutU64(&out, health.commit);
  if (format >= kFormatWithLevel) PutU32(&out, health.level_max);
  if (format >= kFormatWithWall) PutU64(&out, health.wall);
  return out;
}

Result<Health> DecodeHealth(ByteView payload) {
  ByteReader in(payload);
  const uint8_t format = in.U8();
  if (in.ok() && (format < kFormatFirst || format > kFormatWithWall)) {
    return Unsupported("health report of format " + std::to_string(format));
  }
  Health health;
  health.sent = in.U64();
  health.echo = in.U64();
  health.held = in.U64();
  health.sync = in.U64();
  health.commit = in.U64();
  if (format >= kFormatWithLevel) health.level_max = in.U32();
  if (format >= kFormatWithWall) health.wall = in.U64();
  if (!in.done() || health.level_max == 0) return Corruption("malformed health report");
  return health;
}

}  // namespace borealis::wire
