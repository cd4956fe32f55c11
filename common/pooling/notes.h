// Notes: what a writer's session tells its proxy. They travel among the backend messages, framed
// like them but with a type that PostgreSQL does not have, so that they are ordered with what the
// client sees. The proxy takes them out. docs/design/pooler.md.
//
// Decoded notes borrow from the body that they were read from.
#pragma once

#include <cstdint>
#include <string_view>
#include <variant>

#include "common/base/bytes.h"
#include "common/base/ids.h"
#include "common/base/status.h"

namespace borealis::pooling {

inline constexpr char kNoteMessage = '#';

// A part of the session's state. The proxy keeps the last value of each key without reading it.
struct StateItem {
  ByteView key;
  ByteView value;  // empty: the key is gone
};

// Where the session stands. Messages are counted from 1, after login or resumption.
struct Progress {
  uint64_t messages_read = 0;
  uint64_t intents = 0;         // so many Intents have had their outcome
  uint64_t committed_upto = 0;  // a commit has completed the work of all messages up to this one
  bool committed = false;       // something may have committed since the last ReadyForQuery
  bool must_leave = false;      // the writer had no slot for it: it was only logged in
  uint8_t block = 0;            // 0 outside a transaction block, else that block's modes
  std::string_view pin;         // what keeps it from moving, such as "temporary tables"
};

// The session is about to send a commit, and waits for a receipt first.
struct Intent {
  TxnId txn;
  bool after_commit = false;  // Progress::committed, before this one
  // The messages and notes that follow if it commits. Empty if the client's message has more work.
  ByteView answer;
};

// Whose connection limits the client counts against, by OID.
struct Admission {
  uint32_t role = 0;
  uint32_t database = 0;
};

// std::monostate stands for a note of a later release, which is skipped.
using Note = std::variant<std::monostate, StateItem, Progress, Intent, Admission>;

// Each appends a whole message.
void AppendNote(Bytes* out, const StateItem& item);
void AppendNote(Bytes* out, const Progress& progress);
void AppendNote(Bytes* out, const Intent& intent);
void AppendNote(Bytes* out, const Admission& admission);
// Takes the message without its type and length.
Result<Note> DecodeNote(ByteView body);

}  // namespace borealis::pooling
