#include "common/wire/history.h"

namespace borealis::wire {

Bytes EncodeHold(const Hold& hold) {
  Bytes out;
  PutU8(&out, static_cast<uint8_t>(hold.kind));
  PutString(&out, hold.name);
  PutU64(&out, hold.position);
  PutU32(&out, hold.seconds);
  return out;
}

Result<Hold> DecodeHold(ByteView body) {
  ByteReader in(body);
  Hold hold;
  hold.kind = static_cast<Hold::Kind>(in.U8());
  hold.name = in.String();
  hold.position = in.U64();
  hold.seconds = in.U32();
  const bool known = hold.kind == Hold::Kind::kVersion || hold.kind == Hold::Kind::kLog;
  if (!in.done() || !known || hold.name.empty() || hold.name.size() > kHoldNameBytesMax) {
    return Corruption("malformed hold");
  }
  return hold;
}

void AppendLogMark(Bytes* out, const LogMark& mark) {
  PutU64(out, mark.index.value());
  PutU64(out, mark.version.value());
  PutU64(out, mark.time.value());
  PutU64(out, mark.verdict_hash);
}

LogMark ReadLogMark(ByteReader* in) {
  LogMark mark;
  mark.index = LogIndex(in->U64());
  mark.version = Version(in->U64());
  mark.time = LogTime(in->U64());
  mark.verdict_hash = in->U64();
  return mark;
}

Bytes EncodeHistory(LogTime time) {
  Bytes out;
  PutU64(&out, time.value());
  return out;
}

Result<LogTime> DecodeHistory(ByteView payload) {
  ByteReader in(payload);
  const LogTime time(in.U64());
  if (!in.done()) return Corruption("malformed history request");
  return time;
}

Bytes EncodeHistoryReply(const HistoryReply& reply) {
  Bytes out;
  PutU64(&out, reply.version.value());
  PutU64(&out, reply.horizon.value());
  AppendLogMark(&out, reply.newest);
  return out;
}

Result<HistoryReply> DecodeHistoryReply(ByteView payload) {
  ByteReader in(payload);
  HistoryReply reply;
  reply.version = Version(in.U64());
  reply.horizon = Version(in.U64());
  reply.newest = ReadLogMark(&in);
  if (!in.done()) return Corruption("malformed history reply");
  return reply;
}

Bytes EncodeLogRead(const LogRead& read) {
  Bytes out;
  PutU64(&out, read.first.value());
  PutU32(&out, read.bytes_max);
  return out;
}

Result<LogRead> DecodeLogRead(ByteView payload) {
  ByteReader in(payload);
  LogRead read;
  read.first = LogIndex(in.U64());
  read.bytes_max = in.U32();
  if (!in.done()) return Corruption("malformed log read");
  return read;
}

Bytes EncodeLogData(const LogData& data) {
  Bytes out;
  AppendLogMark(&out, data.newest);
  PutU8(&out, data.is_leader ? 1 : 0);
  for (const ByteView entry : data.entries) PutString(&out, entry);
  return out;
}

Result<LogData> DecodeLogData(ByteView payload) {
  ByteReader in(payload);
  LogData data;
  data.newest = ReadLogMark(&in);
  data.is_leader = in.U8() != 0;
  while (in.left() > 0) data.entries.push_back(in.String());
  if (!in.done()) return Corruption("malformed log data");
  return data;
}

}  // namespace borealis::wire
