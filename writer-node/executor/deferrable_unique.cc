#include "writer-node/executor/deferrable_unique.h"

#include <map>

#include "writer-node/executor/constraint_errors.h"
#include "writer-node/executor/exclusion_check.h"

namespace borealis::executor {
namespace {

constexpr uint32_t kEntriesAtOnce = 256;

struct Duplicate {
  const Row* values = nullptr;  // null if there is none
  std::vector<txn::KeyValue> entries;
};

// Returns the first of the keys that has two entries.
SqlResult<Duplicate> FindDuplicate(ExecState* state, const std::map<Bytes, const Row*>& keys) {
  txn::ScanSpec spec;
  spec.end = wire::PrefixEnd(keys.rbegin()->first);
  spec.rows_max = kEntriesAtOnce;
  auto next = keys.begin();
  Duplicate found;
  // Moves to the first key whose entries do not all lie before `position`.
  const auto advance_to = [&](const Bytes& position) {
    while (next != keys.end() && next->first < position && !position.starts_with(next->first)) {
      ++next;
    }
  };
  while (next != keys.end()) {
    SQL_RETURN_IF_ERROR(state->CheckCancelNow());
    spec.start = std::max(spec.start, next->first);
    // The locks protect what is asked, so a serializable transaction needs no READ.
    const auto page = state->txn().Scan(spec, txn::ReadRecord::kByCaller);
    if (!page.ok()) return state->TxnError(page.status());
    for (const txn::KeyValue& entry : page->rows) {
      advance_to(entry.key);
      if (next == keys.end() || !entry.key.starts_with(next->first)) continue;
      if (std::exchange(found.values, next->second) != next->second) found.entries.clear();
      found.entries.push_back(entry);
      if (found.entries.size() > 1) return found;
    }
    if (!page->more) break;
    spec.start = page->resume;
    advance_to(spec.start);
  }
  return Duplicate();
}

}  // namespace

SqlStatus CheckDeferrableUnique(ExecState* state, const catalog::TablePtr& table,
                                const catalog::IndexDescriptor& index,
                                const std::vector<Row>& values) {
  if (values.empty()) return {};
  if (index.is_exclusion()) return CheckExclusion(state, table, index, values);
  const catalog::IndexCodec& codec = state->codec(table).index(index.id);
  std::map<Bytes, const Row*> keys;
  for (const Row& tuple : values) keys.emplace(codec.KeyOfValues(tuple), &tuple);
  for (const auto& [key, tuple] : keys) {
    SQL_RETURN_IF_ERROR(state->CheckCancel());
    SQL_RETURN_IF_ERROR(state->TxnError(state->txn().Lock(key, txn::AccessKind::kUpdate).status()));
  }
  for (;;) {
    SQL_ASSIGN_OR_RETURN(const Duplicate duplicate, FindDuplicate(state, keys));
    if (duplicate.values == nullptr) return {};
    std::vector<Bytes> rows;
    for (const txn::KeyValue& entry : duplicate.entries) {
      SQL_ASSIGN_OR_RETURN_BASE(rows.emplace_back(),
                                state->codec(table).RowKeyOf(codec, entry.key, entry.value));
    }
    SQL_ASSIGN_OR_RETURN(const bool stands, RivalsStand(state, rows, txn::AccessKind::kKeyShare));
    if (stands) return UniqueViolation(*state, *table, index, *duplicate.values);
  }
}

}  // namespace borealis::executor
