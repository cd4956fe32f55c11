// The log and the store of the lock simulator: the real certifier over a map of versioned numbers.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <unordered_set>
#include <vector>

#include "common/locks/arbiter.h"
#include "common/wire/level.h"
#include "common/wire/request.h"
#include "storage-node/certifier/certifier.h"

namespace borealis::lock_sim {

inline constexpr uint32_t kTables = 2;
inline constexpr uint32_t kRows = 6;
inline constexpr IndexId kPrimary{1};

Bytes RowKey(TableId table, uint32_t row, IndexId index = kPrimary);
// A descriptor's value is twice the id of the table's secondary index, plus one once that is
// complete; 0 without one. An index entry is a copy of its row.
Bytes DescriptorKey(TableId table);
Bytes EncodeNumber(uint64_t number);

class Database final : public locks::LogView {
 public:
  Database() : certifier_({.window_keys_max = 1 << 16, .bucket_bits = 4}) {
    certifier_.Certify({}, {});  // as in a real cluster, no snapshot is version 0
  }

  uint64_t Read(ByteView key, Version snapshot) const;
  // Returns the commit's version, or none if it was rejected.
  Version Commit(const TxnId& txn, const wire::RequestBuilder& request);
  // Returns whether a row of the table has changed after that version.
  bool RowsChangedAfter(TableId table, Version version) const;

  // Records the first violation, which ends the run.
  void Report(const std::string& check) {
    if (report.empty()) report = check;
  }

  Version version() const override { return certifier_.version(); }
  uint32_t level() const override { return level_in_force; }
  std::vector<Incarnation> LiveWriters() const override { return {live.begin(), live.end()}; }
  bool HasCommitted(const TxnId& txn) const override { return committed_.contains(txn); }
  std::optional<Change> ChangedBy(const wire::LockItem& item, Version base) override;
  std::vector<locks::Session> AdvisoryBlockers(const locks::Session&) const override { return {}; }
  std::vector<wire::LockMessage> AdvisoryLocks() const override { return {}; }

  std::set<Incarnation> live;
  uint32_t level_in_force = wire::kLevel2;
  // Whether each writer mostly keeps to some rows of all tables, rather than to one table.
  bool home_rows = false;
  std::function<void(const TxnId&)> on_committed;
  std::string report;
  // Whether the faults are mild enough that no lock may be lost.
  bool keeps_locks = true;
  std::map<Bytes, uint64_t> increments;  // acknowledged, by row
  // What transactions were granted and have not given up. Shares no code with the lock queues.
  std::multimap<Bytes, std::pair<locks::Owner, wire::LockKind>> granted;

 private:
  void CheckIndexes();

  certifier::Certifier certifier_;
  std::unordered_set<TxnId> committed_;
  std::map<Bytes, std::map<Version, uint64_t>, std::less<>> values_;
};

}  // namespace borealis::lock_sim
