#include "writer-node/executor/exclusion_check.h"

#include <set>

#include "writer-node/catalog/exclusion.h"
#include "writer-node/executor/constraint_errors.h"

namespace borealis::executor {
namespace {

SqlStatus LockExclusionGroup(ExecState* state, const Bytes& group) {
  SQL_RETURN_IF_ERROR(state->CheckCancel());
  return state->TxnError(state->txn().Lock(group, txn::AccessKind::kUpdate).status());
}

}  // namespace

SqlResult<bool> RivalsStand(ExecState* state, const std::vector<Bytes>& rows,
                            txn::AccessKind mode) {
  txn::Txn& txn = state->txn();
  if (!txn.waits()) return true;
  const Version looked_at = txn.snapshot();
  for (const Bytes& row : rows) SQL_RETURN_IF_ERROR(state->TxnError(txn.Lock(row, mode).status()));
  SQL_RETURN_IF_ERROR(state->SettleLocks());
  return txn.snapshot() == looked_at;
}

SqlStatus CheckExclusion(ExecState* state, const catalog::TablePtr& table,
                         const catalog::IndexDescriptor& index, const std::vector<Row>& values) {
  catalog::ExclusionIndex exclusion(state->codec(table), index);
  std::set<Bytes> groups;  // locked in key order, so that two statements cannot deadlock
  for (const Row& tuple : values) groups.insert(exclusion.GroupKey(tuple));
  for (const Bytes& group : groups) SQL_RETURN_IF_ERROR(LockExclusionGroup(state, group));
  for (const Row& tuple : values) {
    std::optional<Row> rival;
    for (bool stands = false; !stands;) {
      std::vector<Bytes> rows;
      SQL_ASSIGN_OR_RETURN(rival,
                           exclusion.FindRival(&state->txn(), &state->eval, tuple, true, &rows));
      if (!rival) break;
      SQL_ASSIGN_OR_RETURN(stands, RivalsStand(state, rows, txn::AccessKind::kShare));
    }
    if (!rival) continue;
    SqlStatus error = ConstraintError(
        "23P01", "conflicting key value violates exclusion constraint \"" + index.name + "\"",
        *table, index.name);
    if (MayShowValues(*state, *table)) {
      error.set_detail(exclusion.DescribeConflict(tuple, *rival, "existing ", state->eval));
    }
    return error;
  }
  return {};
}

SqlResult<bool> WouldBeExcluded(ExecState* state, const catalog::TableCodec& codec,
                                const catalog::IndexDescriptor& index, const Row& values) {
  catalog::ExclusionIndex exclusion(codec, index);
  if (values.empty() || !exclusion.CanConflict(values)) return false;
  SQL_RETURN_IF_ERROR(LockExclusionGroup(state, exclusion.GroupKey(values)));
  SQL_ASSIGN_OR_RETURN(const auto rival,
                       exclusion.FindRival(&state->txn(), &state->eval, values, false));
  return rival.has_value();
}

}  // namespace borealis::executor
