#include "replicator/messages.h"

#include "common/base/bytes.h"

namespace borealis::replicator {
namespace {

constexpr int64_t kMicrosBefore2000 = 946'684'800'000'000;

size_t ReadCount(ByteReader& in) {
  return __builtin_bswap16(in.U16());
}

std::string ReadName(ByteReader& in) {
  std::string name;
  for (uint8_t c = in.U8(); c != 0; c = in.U8()) name += static_cast<char>(c);
  return name;
}

std::vector<Value> ReadRow(ByteReader& in) {
  std::vector<Value> row(ReadCount(in));
  for (Value& value : row) {
    value.kind = static_cast<char>(in.U8());
    if (value.kind == 't') {
      value.text = in.Take(in.U32BE());
    } else if (value.kind != 'n' && value.kind != 'u') {
      in.Fail();
    }
  }
  return row;
}

void ReadRelation(ByteReader& in, Message* message) {
  message->oids = {in.U32BE()};
  ReadName(in);  // schema
  ReadName(in);  // table
  in.U8();       // replica identity
  message->columns.resize(ReadCount(in));
  for (Column& column : message->columns) {
    column.is_key = in.U8() != 0;
    column.name = ReadName(in);
    column.type_oid = in.U32BE();
    column.typmod = static_cast<int32_t>(in.U32BE());
  }
}

void ReadChange(ByteReader& in, Message* message) {
  message->oids = {in.U32BE()};
  while (in.left() > 0) {
    std::vector<Value>& row = in.U8() == 'N' ? message->after : message->before;
    row = ReadRow(in);
  }
}

void ReadLogical(ByteReader& in, Message* message) {
  in.Take(16);  // positions, which Begin and Commit repeat
  const uint64_t sent_at = in.U64BE();
  message->kind = static_cast<char>(in.U8());
  switch (message->kind) {
    case 'B':
      message->lsn = in.U64BE();
      break;
    case 'C':
      in.Take(9);  // flags, and the position that Begin gave
      message->lsn = in.U64BE();
      message->age = env::Duration(static_cast<int64_t>(sent_at - in.U64BE()));
      break;
    case 'R':
      ReadRelation(in, message);
      break;
    case 'I':
    case 'U':
    case 'D':
      ReadChange(in, message);
      break;
    case 'T':
      in.Take(5);  // count and options
      while (in.left() > 0) message->oids.push_back(in.U32BE());
      break;
    default:
      break;
  }
}

}  // namespace

Result<Message> ReadMessage(std::string_view bytes) {
  ByteReader in(bytes);
  Message message;
  message.kind = static_cast<char>(in.U8());
  if (message.kind == 'k') {
    message.lsn = in.U64BE();
  } else if (message.kind == 'w') {
    ReadLogical(in, &message);
  } else {
    in.Fail();
  }
  if (!in.ok()) return Corruption("source: a replication message is malformed");
  return message;
}

std::string StatusUpdate(Lsn durable, bool wants_reply) {
  Bytes out = "r";
  for (int written_flushed_applied = 0; written_flushed_applied < 3; written_flushed_applied++) {
    PutU64BE(&out, durable);
  }
  const int64_t now = env::SystemClock().Wall().time_since_epoch().count() - kMicrosBefore2000;
  PutU64BE(&out, static_cast<uint64_t>(now));
  PutU8(&out, wants_reply ? 1 : 0);
  return out;
}

}  // namespace borealis::replicator
