#include "tests/lock_sim/database.h"

#include "common/base/check.h"

namespace borealis::lock_sim {

Bytes RowKey(TableId table, uint32_t row, IndexId index) {
  Bytes key = wire::MakeKeyPrefix(wire::Keyspace::kUser, table, index);
  PutU32BE(&key, row);
  return key;
}

Bytes DescriptorKey(TableId table) {
  return wire::MakeKeyPrefix(wire::Keyspace::kSystem, table, kPrimary);
}

Bytes EncodeNumber(uint64_t number) {
  Bytes value;
  PutU64(&value, number);
  return value;
}

uint64_t Database::Read(ByteView key, Version snapshot) const {
  const auto versions = values_.find(key);
  if (versions == values_.end()) return 0;
  const auto after = versions->second.upper_bound(snapshot);
  return after == versions->second.begin() ? 0 : std::prev(after)->second;
}

bool Database::RowsChangedAfter(TableId table, Version since) const {
  for (uint32_t row = 0; row < kRows; ++row) {
    if (Read(RowKey(table, row), since) != Read(RowKey(table, row), version())) return true;
  }
  return false;
}

Version Database::Commit(const TxnId& txn, const wire::RequestBuilder& request) {
  if (!live.contains(txn.incarnation)) return {};
  const Bytes bytes = request.Finish(txn, 0);
  const auto view = wire::RequestView::Parse(bytes);
  BOREALIS_CHECK(view.ok());
  const std::vector<wire::Access> all = view->Decode();
  std::vector<certifier::Access> accesses;
  accesses.reserve(all.size());
  for (const wire::Access& a : all) {
    accesses.push_back({static_cast<certifier::Shape>(a.shape),
                        static_cast<certifier::Kind>(a.kind), static_cast<certifier::Op>(a.op),
                        a.base_version, a.key, a.end});
  }
  const certifier::Decision decision = certifier_.Certify(txn, accesses);
  if (decision.outcome != certifier::Outcome::kAccepted) return {};
  for (const wire::Access& a : all) {
    if (a.op == wire::Op::kPut) values_[Bytes(a.key)][decision.version] = GetU64(a.value.data());
  }
  CheckIndexes();
  committed_.insert(txn);
  on_committed(txn);
  return decision.version;
}

void Database::CheckIndexes() {
  for (TableId table{1}; table.value() <= kTables; table = table.Next()) {
    const uint64_t descriptor = Read(DescriptorKey(table), version());
    const IndexId index(static_cast<uint32_t>(descriptor / 2));
    for (uint32_t row = 0; row < kRows && descriptor % 2 == 1; ++row) {
      if (Read(RowKey(table, row), version()) != Read(RowKey(table, row, index), version())) {
        Report("index");
      }
    }
  }
}

std::optional<locks::LogView::Change> Database::ChangedBy(const wire::LockItem& item,
                                                          Version base) {
  certifier::Access access;
  access.kind = static_cast<certifier::Kind>(item.kind);
  access.base_version = base;
  access.key = item.key;
  const certifier::Decision decision = certifier_.Check({&access, 1});
  if (decision.outcome != certifier::Outcome::kConflict) return std::nullopt;
  return Change{decision.winner.incarnation, decision.winner_version};
}

}  // namespace borealis::lock_sim
