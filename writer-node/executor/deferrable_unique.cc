#include "writer-node/executor/deferrable_unique.h"

#include <map>

#include "writer-node/executor/constraint_errors.h"
#include "writer-node/executor/exclusion_check.h"

namespace borealis::executor {

SqlStatus CheckDeferrableUnique(ExecState* state, const catalog::TablePtr& table,
                                const catalog::IndexDescriptor& index,
                                const std::vector<Row>& values) {
  constexpr uint32_t kEntriesAtOnce = 256;
  if (values.empty()) return {};
  if (index.is_exclusion()) return CheckExclusion(state, table, index, values);
  const catalog::IndexCodec& codec = state->codec(table).index(index.id);
  std::map<Bytes, const Row*> keys;
  for (const Row& tuple : values) keys.emplace(codec.KeyOfValues(tuple), &tuple);
  for (const auto& [key, tuple] : keys) {
    SQL_RETURN_IF_ERROR(state->CheckCancel());
    SQL_RETURN_IF_ERROR(state->TxnError(state->txn().Lock(key, txn::AccessKind::kUpdate).status()));
  }
  txn::ScanSpec spec;
  spec.end = wire::PrefixEnd(keys.rbegin()->first);
  spec.rows_max = kEntriesAtOnce;
  auto next = keys.begin();
  const Row* last_found = nullptr;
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
      if (std::exchange(last_found, next->second) == next->second) {
        return UniqueViolation(*state, *table, index, *next->second);
      }
    }
    if (!page->more) break;
    spec.start = page->resume;
    advance_to(spec.start);
  }
  return {};
}

}  // namespace borealis::executor
