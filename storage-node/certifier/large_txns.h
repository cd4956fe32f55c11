// Large transactions: those that the log brings in chunks, each certified where it is ordered, and
// that commit by a final part (docs/design/large-transactions.md has the rules and why they are
// right).
//
// PURE, and driven by the log alone, like the Certifier beside which it stands: that one knows what
// whole requests recorded, this one what chunks did. A large transaction is *open* from its first
// chunk on; what was staged counts for others only once it has *committed*, at one version.
// Meanwhile whoever commits a conflicting access to a staged key dooms it.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "common/base/large_record.h"
#include "storage-node/certifier/certifier.h"
#include "storage-node/certifier/committed_keys.h"
#include "storage-node/certifier/key_blocks.h"
#include "storage-node/certifier/key_set.h"

namespace borealis::certifier {

class LargeTxns {
 public:
  // Equal on all members. Beyond the first a chunk is refused; beyond the second the oldest
  // committed ones are remembered by index only. The first and the last key of each index, which
  // are kept whole, count for one more each 16 bytes.
  struct Limits {
    uint64_t open_keys_max = 1 << 25;
    uint64_t committed_keys_max = 1 << 23;
    // Committed ones with at most so many keys are found together. It changes no decision.
    uint64_t few_keys = 4096;
    // After UseKeyBlocks(): the keys of a transaction beyond the first so many go into KeyBlocks.
    // When those of all transactions take more than so many bytes, some become coarse.
    uint64_t keys_before_blocks = 4096;
    uint64_t block_bytes_max = 80 << 20;
  };
  LargeTxns() : LargeTxns(Limits()) {}
  explicit LargeTxns(const Limits& limits) : limits_(limits), recent_(limits.few_keys) {}

  // From here on bounds the memory of the keys, whatever their number. Level 2; idempotent.
  void UseKeyBlocks();
  // No transaction that is expected to commit has a base below `horizon`: the key blocks of those
  // that committed up to it become coarse.
  void CoarsenTo(Version horizon);

  // How many accesses an open transaction has staged; none if it is not open.
  std::optional<uint64_t> Staged(TxnId txn) const;
  // Returns the first and the last key that it has modified in each index. Requires Staged(txn).
  std::vector<std::pair<Bytes, Bytes>> ModifiedBounds(TxnId txn) const;

  // Whether an access conflicts with what a large transaction recorded that committed after its
  // base version: kAccepted or kConflict. Expects valid accesses.
  Decision CheckCommitted(std::span<const Access> accesses);
  // For a chunk of `txn`: whether it collides with what another open one has staged. The one that
  // came first keeps the key.
  Decision CheckOpen(TxnId txn, std::span<const Access> accesses) const;

  // Adds a chunk, which has passed both checks and the Certifier's. Opens the transaction if it is
  // the first; returns the record that its rows are stored under.
  LargeRecord Stage(TxnId txn, std::span<const Access> accesses);

  struct Doomed {
    TxnId txn;
    LargeRecord record;
    uint64_t access_index = 0;  // which of its accesses lost, in the whole transaction
    Kind kind = Kind::kUpdate;  // the access that won
  };
  // A request of `winner` was accepted: ends the open transactions that have staged something that
  // conflicts. The winner itself is spared.
  std::vector<Doomed> Doom(TxnId winner, std::span<const Access> accesses);

  // The final part was accepted as `version`, the newest so far. Requires Staged(txn).
  LargeRecord Commit(TxnId txn, Version version);
  // None if it is not open.
  LargeRecord Abort(TxnId txn);
  // All of a writer that was fenced.
  std::vector<LargeRecord> AbortAll(Incarnation incarnation);

  // The window's floor has moved: transactions up to it are remembered by index only.
  void DropTo(Version floor);

  // Nothing was ever staged.
  bool unused() const { return next_ == LargeRecord(1); }
  size_t open() const { return open_.size(); }

  // docs/formats/state.md, "Large transactions". Equal states give equal bytes.
  void Save(Bytes* out) const;
  // Into a fresh object. kCorruption.
  Status Load(ByteView bytes);
  // The same for the key blocks. LoadBlocks() follows Load().
  void SaveBlocks(Bytes* out) const;
  Status LoadBlocks(ByteReader* in);

 private:
  using Touched = CommittedKeys::Touched;
  struct Large {
    TxnId txn;
    LargeRecord record;
    Version version;  // none while it is open
    uint64_t accesses = 0;
    KeySet keys;
    std::unique_ptr<KeyBlocks> blocks;  // more keys; null while there are none
    CommittedKeys::Indexes indexes;
    uint64_t whole_bytes = 0;  // of the keys in `indexes`
    uint64_t cost() const { return keys.size() + whole_bytes / 16; }
    // Returns what it has recorded on the access's key; no modes for nothing.
    KeySet::Key Find(const Access& access, uint64_t hash) const;
  };
  bool LosesToCommitted(const Access& access, Decision* decision);
  bool LosesByIndex(const Access& access, Decision* decision) const;
  void AddKey(const Access& access, Large* large) const;
  void LimitBlocks();
  static void Touch(const Access& access, Large* large);
  void AddCommitted(std::unique_ptr<Large> large);
  void ForgetOldest();
  static void SaveOne(const Large& large, Bytes* out);
  static Status LoadOne(ByteReader* in, Large* large);

  Limits limits_;
  bool uses_blocks_ = false;
  LargeRecord next_{1};
  std::map<TxnId, std::unique_ptr<Large>> open_;
  uint64_t open_keys_ = 0;                        // the sum of their costs
  std::deque<std::unique_ptr<Large>> committed_;  // ascending by version
  uint64_t committed_keys_ = 0;                   // the sum of their costs
  CommittedKeys recent_;                          // of committed_
  std::deque<Large*> with_blocks_;                // of committed_, ascending
  // Of those that are not remembered any more: the newest version that recorded something there.
  std::map<Bytes, Version, std::less<>> by_index_;
  Version newest_by_index_;
};

}  // namespace borealis::certifier
