// The committed rows of temporary tables, which live in the writer's own temporary files and never
// reach the log (docs/design/memory.md, "Temporary tables").
//
// Only one session uses such a table, and it runs one transaction at a time, so one version of each
// row is enough. Uncommitted changes are in the write buffer, like all others.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "writer-node/buffer_pool/buffer_pool.h"
#include "writer-node/spill/spill_map.h"

namespace borealis::txn {

class Txn;
class WriteBuffer;

// Answers reads of local tables, and passes all others on. One for each TxnManager. Only OnEnd()
// needs the caller to hold the loop lock.
class LocalTables final : public buffer_pool::Reader {
 public:
  explicit LocalTables(buffer_pool::Reader* shared) : shared_(shared) {}

  // Makes a new table local. It is forgotten again unless `creator` commits its descriptor.
  void Add(TableId table, const Txn* creator);
  bool empty() const { return tables_.empty(); }
  bool Holds(TableId table) const { return tables_.contains(table); }
  bool Holds(ByteView key) const { return !tables_.empty() && TableOf(key) != nullptr; }
  // Returns whether the buffer writes or locks anything but rows of local tables.
  bool NeedsLog(const WriteBuffer& buffer) const;

  // Applies what a committed transaction wrote to local tables. Deleting an index's bare prefix
  // drops the index, and deleting a table's descriptor drops the table. May block the fiber.
  void Apply(const WriteBuffer& buffer, spill::Workspace* workspace);
  // Follows the end of each transaction, after Apply() if it committed.
  void OnEnd(const Txn* txn);

  Result<std::optional<Bytes>> Get(Version version, ByteView key) override;
  Result<std::vector<std::optional<Bytes>>> MultiGet(Version version,
                                                     std::span<const Bytes> keys) override;
  Result<buffer_pool::ScanPage> Scan(Version version, const buffer_pool::ScanSpec& spec) override;
  Status ScanBorrowed(Version version, const buffer_pool::ScanSpec& spec,
                      buffer_pool::BorrowedPage* page) override;
  buffer_pool::Residency ResidencyOf(ByteView start, ByteView end) const override;

 private:
  struct Table {
    // Shared, because another session may drop the table while a write to a file blocks.
    std::map<IndexId, std::shared_ptr<spill::SpillMap>> indexes;
    Status status;  // an error once a commit could not be applied in full
  };
  const Table* TableOf(ByteView key) const;
  // Returns null for an index without rows.
  static Result<const spill::SpillMap*> IndexOf(const Table& table, ByteView key);
  bool GetUnlocked(Version version, ByteView key, std::optional<Bytes>* value);
  void Drop(TableId table);
  void ApplyDescriptors(const WriteBuffer& buffer);

  buffer_pool::Reader* const shared_;
  std::map<TableId, Table> tables_;  // its keys change only while the other loops are paused
  std::map<TableId, const Txn*> uncommitted_;  // with their creators
};

}  // namespace borealis::txn
