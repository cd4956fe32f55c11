// Writes batches of new rows into a transaction, with one look at the table for many keys instead
// of several for each (docs/design/large-transactions.md, "Loading").
//
// The transaction ends up with the accesses that ClaimUniqueKeys() and Put() would have left.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <vector>

#include "common/base/bytes.h"
#include "common/base/ids.h"
#include "common/base/status.h"
#include "common/wire/request.h"

namespace borealis::txn {

class Txn;

// Serves one table during one statement, on the transaction's fiber.
class BulkInserter {
 public:
  struct Entry {
    ByteView key;
    ByteView value;
  };
  struct Batch {
    std::vector<Entry> unique;   // rows and index entries whose keys must be free
    std::vector<Entry> row_ids;  // rows under a new hidden row id
    // Entries of non-unique indexes. Each key contains that of a row of this batch.
    std::vector<Entry> unchecked;
  };

  explicit BulkInserter(Txn* txn) : txn_(*txn) {}

  // Returns whether a batch with this unique key has a chance, so that it is worth encoding.
  bool MayTake(ByteView unique_key);
  // Writes all entries, or returns false and writes none: if a unique key is not plainly free, or
  // needs a lock from the leader. The caller then takes the ordinary way, which finds the error if
  // there is one. Reorders the batch.
  Result<bool> TryInsert(Batch* batch);

 private:
  // What is known of one unique index.
  struct Index {
    // No row was stored in [free_start, free_end) at `free_at`.
    Bytes free_start;
    Bytes free_end;
    Version free_at;
    // The transaction has no access from here to the index's end. Empty: not known.
    Bytes untouched_from;
    // After a look at a range has failed, so many batches do without.
    int skip_stored = 0;
    int skip_own = 0;
  };

  bool NeedsLeaderLock(ByteView key);
  // These take the ascending entries of one index.
  bool AreUntouched(std::span<const Entry> entries, Index* index) const;
  Result<bool> AreAbsent(std::span<const Entry> entries, Index* index) const;
  Result<bool> AreFree(std::span<const Entry> unique);
  Status Write(std::span<const Entry> entries, wire::AccessKind kind, uint64_t base);

  Txn& txn_;
  std::map<Bytes, Index, std::less<>> indexes_;  // by prefix
  size_t position_ = 0;                          // of the undo log after the last batch
};

}  // namespace borealis::txn
