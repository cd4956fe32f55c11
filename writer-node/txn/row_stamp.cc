// Chooses the stamp that a transaction's rows carry.
#include "common/base/checksum.h"
#include "writer-node/txn/txn.h"

namespace borealis::txn {

// Writers share no counter, and their own ones run side by side, so a stamp is a hash: any two
// differ except once in 2^32 times. The transaction ids 0 to 2 have special meanings.
int32_t Txn::RowStamp() {
  constexpr uint32_t kFirstNormalId = 3;
  if (row_stamp_ != 0 || storage()->known_level() < wire::kLevel3) return row_stamp_;
  Bytes name;
  PutU64(&name, storage()->incarnation().value());
  PutU64(&name, ++manager_->row_stamps_);
  return row_stamp_ =
             static_cast<int32_t>(std::max(static_cast<uint32_t>(Hash64(name)), kFirstNormalId));
}

}  // namespace borealis::txn
