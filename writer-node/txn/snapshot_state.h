// Declares what a transaction's snapshot is good for at the moment.
#pragma once

#include <cstdint>

namespace borealis::txn {

enum class SnapshotState : uint8_t {
  kNone,    // the transaction has never had one
  kEnded,   // its statement is over, and the next read takes a new one
  kLocal,   // taken without a round: what is read must be proven current before it is answered
  kStrong,  // covers every commit that was acknowledged before it was taken
};

}  // namespace borealis::txn
