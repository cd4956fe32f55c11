// The frames of a link: the one channel between a proxy and a writer, which carries all the
// sessions that the proxy has there. docs/design/pooler.md has the protocol.
//
// A frame's request id names a session's stream; the proxy chooses it and never reuses it.
// Decoders ignore what follows the fields that they know, so a later release may append some.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/base/bytes.h"
#include "common/base/ids.h"
#include "common/base/status.h"

namespace borealis::pooling {

enum class LinkFrame : uint8_t {
  // In both directions.
  kData = 2,    // bytes of PostgreSQL's protocol; from a writer, the end of one flush
  kCredit = 3,  // u32: the receiver has passed so many bytes on
  kClose = 4,   // from a writer: u8 CloseReason
  // From the proxy.
  kOpen = 16,
  kReceipt = 17,       // the proxy has the stream's last Intent
  kCancel = 18,        // cancels the stream's statement
  kCancelByKey = 19,   // u64 cancel key of a client of another proxy; no stream
  kResolve = 20,       // TxnId; the request id comes back with kResolved
  kDemand = 21,        // u8: whether requests wait for a session; no stream
  kTakesCensus = 22,   // the proxy answers kCensus; no stream. Release 0.2 does not
  kCensusAnswer = 23,  // census.h
  // From the writer.
  kDataPart = 32,  // more of the same flush follows
  kLoad = 33,      // no stream
  kResolved = 34,  // u8 Fate
  kCensus = 35,    // CensusQuestion; the request id comes back with kCensusAnswer
};

// A sender may have so many bytes of a stream under way without credit.
inline constexpr size_t kWindowBytes = 256u << 10;
// A session whose state is larger cannot move.
inline constexpr size_t kStateBytesMax = 4u << 20;

enum class CloseReason : uint8_t {
  kEnded = 1,    // the session is over, and so is the client's connection
  kRefused = 2,  // it never began; another writer, or this one later, may take it
  kLeft = 3,     // the writer is stopping, and has given the session up
};

enum class Fate : uint8_t {
  kAskAgain = 0,
  kCommitted = 1,
  kAborted = 2,
  kForgotten = 3,
};

// Starts a session: a login, whose startup packet follows as data, or one that resumes.
struct Open {
  bool resume = false;
  bool read_only = false;
  Bytes client_id;  // random; the token is valid for this client alone
  std::string client_address;
  std::string user;

  // What connection rules look at. A proxy of release 0.2 does not describe its client: it knows no
  // certificates, and tells of TLS at the login only.
  bool describes_client = false;
  bool client_tls = false;
  std::optional<std::string> certificate_name;  // of the client's verified certificate

  // Of a login.
  Bytes channel_binding;  // the hash of the certificate that the client was shown

  // Of a session that resumes.
  uint64_t cancel_key = 0;
  uint64_t idle_ms = 0;        // since its last request
  uint8_t lost_block = 0;      // Progress::block of a transaction block that was lost; 0: none
  bool loss_reported = false;  // the client knows that this block has failed
  std::vector<std::pair<Bytes, Bytes>> state;  // the StateItems, by key
};
Bytes EncodeOpen(const Open& open);
Result<Open> DecodeOpen(ByteView payload);

// Joins the two halves of BackendKeyData.
inline uint64_t CancelKey(int32_t pid, int32_t secret) {
  return uint64_t{static_cast<uint32_t>(pid)} << 32 | static_cast<uint32_t>(secret);
}

enum class WriterState : uint8_t { kUnready = 0, kServing = 1, kDraining = 2 };

// What a writer tells each proxy a few times a second. It also shows that the writer is alive.
struct WriterLoad {
  WriterState state = WriterState::kUnready;
  bool read_only = false;       // it is a reader
  uint32_t other_sessions = 0;  // of direct clients and other proxies
  uint32_t allowance = 0;       // the sessions that this proxy may have there
  uint32_t logins_max = 0;      // the logins that it may have under way
  std::string zone;
  bool has_rules = false;  // it enforces connection rules
};
Bytes EncodeWriterLoad(const WriterLoad& load);
Result<WriterLoad> DecodeWriterLoad(ByteView payload);

void PutTxnId(Bytes* out, const TxnId& txn);
TxnId TakeTxnId(ByteReader* in);

}  // namespace borealis::pooling
