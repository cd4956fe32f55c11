#include "common/pooling/link.h"

namespace borealis::pooling {

Bytes EncodeOpen(const Open& open) {
  Bytes out;
  PutU8(&out, open.resume ? 1 : 0);
  PutU8(&out, open.read_only ? 1 : 0);
  PutString(&out, open.client_id);
  PutString(&out, open.client_address);
  PutString(&out, open.user);
  PutU8(&out, open.client_tls ? 1 : 0);
  PutString(&out, open.channel_binding);
  PutU64(&out, open.cancel_key);
  PutU64(&out, open.idle_ms);
  PutU8(&out, open.lost_block);
  PutU8(&out, open.loss_reported ? 1 : 0);
  PutU32(&out, static_cast<uint32_t>(open.state.size()));
  for (const auto& [key, value] : open.state) {
    PutString(&out, key);
    PutString(&out, value);
  }
  if (!open.describes_client) return out;
  PutU8(&out, open.certificate_name ? 1 : 0);
  PutString(&out, open.certificate_name.value_or(""));
  return out;
}

Result<Open> DecodeOpen(ByteView payload) {
  ByteReader in(payload);
  Open open;
  open.resume = in.U8() != 0;
  open.read_only = in.U8() != 0;
  open.client_id = in.String();
  open.client_address = in.String();
  open.user = in.String();
  open.client_tls = in.U8() != 0;
  open.channel_binding = in.String();
  open.cancel_key = in.U64();
  open.idle_ms = in.U64();
  open.lost_block = in.U8();
  open.loss_reported = in.U8() != 0;
  for (uint32_t left = in.U32(); left > 0 && in.ok(); --left) {
    const ByteView key = in.String();
    open.state.emplace_back(key, in.String());
  }
  open.describes_client = in.left() > 0;
  if (open.describes_client) {
    const bool has_certificate = in.U8() != 0;
    const ByteView name = in.String();
    if (has_certificate) open.certificate_name = name;
  }
  if (!in.ok()) return Corruption("the frame that opens a session is truncated");
  return open;
}

Bytes EncodeWriterLoad(const WriterLoad& load) {
  Bytes out;
  PutU8(&out, static_cast<uint8_t>(load.state));
  PutU8(&out, load.read_only ? 1 : 0);
  PutU32(&out, load.other_sessions);
  PutU32(&out, load.allowance);
  PutU32(&out, load.logins_max);
  PutString(&out, load.zone);
  PutU8(&out, load.has_rules ? 1 : 0);
  return out;
}

Result<WriterLoad> DecodeWriterLoad(ByteView payload) {
  ByteReader in(payload);
  WriterLoad load;
  const uint8_t state = in.U8();
  load.read_only = in.U8() != 0;
  load.other_sessions = in.U32();
  load.allowance = in.U32();
  load.logins_max = in.U32();
  load.zone = in.String();
  load.has_rules = in.left() > 0 && in.U8() != 0;
  if (!in.ok() || state > static_cast<uint8_t>(WriterState::kDraining)) {
    return Corruption("a writer's report of its load is malformed");
  }
  load.state = static_cast<WriterState>(state);
  return load;
}

void PutTxnId(Bytes* out, const TxnId& txn) {
  PutU64(out, txn.incarnation.value());
  PutU64(out, txn.sequence);
}

TxnId TakeTxnId(ByteReader* in) {
  TxnId txn;
  txn.incarnation = Incarnation(in->U64());
  txn.sequence = in->U64();
  return txn;
}

}  // namespace borealis::pooling
