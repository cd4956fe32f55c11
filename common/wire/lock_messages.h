// Messages of the row and table lock protocol between writers and the leader
// (docs/design/row-and-table-locks.md). None of them enters the log.
//
// Both directions use the same frame; all integers are little-endian:
//   u64 incarnation, u64 epoch, u64 version, u64 leader, u32 message count, then for each message
//   u8 type, u8 policy, u8 outcome, u64 session, u64 owner, u64 request, u64 incarnation,
//   u64 version, u32 table, u32 milliseconds, u32 item count, items (u8 kind, string key),
//   u32 session count, sessions (u64)
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "common/base/bytes.h"
#include "common/base/ids.h"
#include "common/base/status.h"

namespace borealis::wire {

// PostgreSQL's four row lock modes, with the values of AccessKind, and its eight table lock modes.
enum class LockKind : uint8_t {
  kKeyShare = 1,
  kShare,
  kNoKeyUpdate,
  kUpdate,
  kAccessShare,
  kRowShare,
  kRowExclusive,
  kShareUpdateExclusive,
  kTableShare,
  kShareRowExclusive,
  kExclusive,
  kAccessExclusive,
};

inline bool IsRowLock(LockKind kind) {
  return kind <= LockKind::kUpdate;
}
// Returns whether it is one of the table modes that queries and DML take. They are compatible.
inline bool IsWeakLock(LockKind kind) {
  return kind >= LockKind::kAccessShare && kind <= LockKind::kRowExclusive;
}
// Returns whether it is a table mode that conflicts with a weak one.
inline bool IsStrongLock(LockKind kind) {
  return kind >= LockKind::kTableShare;
}
// A set of modes, one bit each.
using LockKinds = uint16_t;
inline LockKinds KindBit(LockKind kind) {
  return static_cast<LockKinds>(1u << (static_cast<int>(kind) - 1));
}
// Returns the modes that conflict with `kind`.
LockKinds ConflictingKinds(LockKind kind);
// Returns the name that pg_locks shows: "RowExclusiveLock". Row modes are named like tuple locks.
std::string_view LockKindName(LockKind kind);

// The key of a table lock is the first five bytes of the keys of the table's rows.
inline constexpr size_t kTableLockKeyBytes = 5;
Bytes TableLockKey(TableId table);
// Requires the key of a row lock or a table lock.
inline TableId LockedTable(ByteView key) {
  return TableId(GetU32BE(key.data() + 1));
}

struct LockItem {
  Bytes key;
  LockKind kind = LockKind::kUpdate;
};

enum class LockPolicy : uint8_t {
  kWait,
  kNoWait,      // refuse a key that is locked
  kSkip,        // also refuse one that changed after the request's version
  kCheck,       // take nothing; only say whether an item changed after the version
  kAwaitOwners  // take nothing; wait until those who hold a conflicting lock have released it
};

enum class LockOutcome : uint8_t { kGranted, kBusy, kChanged, kDeadlock };

enum class LockMessageType : uint8_t {
  // From a writer.
  kHello = 1,   // starts an epoch; the rest of the frame declares all that the writer holds
  kDeclare,     // the owner holds the items already; `table` is set before a kReturn
  kAcquire,     // the items, in order; `version` is the snapshot, or none
  kCancel,      // the owner stops waiting
  kRelease,     // the items
  kReleaseAll,  // of the owner; `request` is that of its kCommitting, if it sent one
  kReturn,      // gives up the delegation of `table`; follows the declarations of its row locks
  kReported,    // answers kMark; follows the declarations of the table's locks
  kPing,
  kList,  // asks for the table locks and the waits of all writers; with kCheck, only for an answer
  kSurveyed,  // answers kSurvey; follows the declarations
  // From the leader.
  kWelcome,        // the epoch is in force; earlier marks are void
  kRefuse,         // this member does not lead, or does not know the epoch
  kAnswer,         // to kAcquire or kList
  kDelegate,       // the writer grants the row locks of `table` itself
  kRecall,         // asks for kReturn
  kMark,           // weak locks of `table` must be asked for
  kUnmark,         // no longer
  kRowsInUse,      // optimistic commits to `table` must take row locks
  kRowsUnused,     // no longer
  kLost,           // a declared table lock of the owner conflicts with one that was granted
  kSurvey,         // asks for all table locks and all waits; with kCheck, for none
  kEntry,          // one line of the answer to kList
  kAdvisoryEntry,  // the same; the key is the lock's object, the mode kTableShare or kExclusive
  kPong,           // `request` is the level in force, as in kWelcome; release 0.2 sends 0
  // From a writer.
  kCommitting,  // the owner's locks end when the transaction with sequence `request` commits
  // Level 3, from the leader. The items are keys of `table`; their modes mean nothing.
  kDelegateSpan,  // from the first item up to the second; the other items start out as lent
  kRecallSpans,   // asks for a kReturnSpan for each span of the table
  kBorrow,        // asks for kLend
  kEndLoan,       // the writer grants the items again
  // Level 3, from a writer. Both follow the declarations of the locks concerned.
  kReturnSpan,  // the one that starts at the item; kBusy if others have borrowed too much of it
  kLend,        // the leader grants the items, for at least `milliseconds`
};

struct LockMessage {
  LockMessageType type = LockMessageType::kPing;
  LockPolicy policy = LockPolicy::kWait;
  LockOutcome outcome = LockOutcome::kGranted;  // kEntry: kBusy for a wait
  uint64_t session = 0;
  uint64_t owner = 0;
  uint64_t request = 0;
  Incarnation incarnation = {};  // kAnswer: who changed the item; kEntry: whose lock it is
  Version version = {};
  TableId table = {};
  uint32_t milliseconds = 0;  // kAcquire: until the deadlock check; kEntry: time waited
  // kAnswer: the first item that changed after the snapshot; with kBusy, keys that are locked.
  std::vector<LockItem> items = {};
  std::vector<uint64_t> sessions = {};  // kAnswer: the cycle of a deadlock; kEntry: the blockers
};

struct LockFrame {
  Incarnation incarnation;
  uint64_t epoch = 0;
  Version version;  // from the leader: its certified version
  MemberId leader;  // with kRefuse: a hint, or none
  std::vector<LockMessage> messages;
};

Bytes EncodeLockFrame(const LockFrame& frame);
// Fails with kCorruption for malformed bytes, and for a key that does not fit its mode.
Result<LockFrame> DecodeLockFrame(ByteView payload);

}  // namespace borealis::wire
