#include "writer-node/executor/row_follower.h"

#include <algorithm>
#include <utility>

#include "writer-node/binder/family.h"

namespace borealis::executor {

RowFollower::Stored RowFollower::StoredRowOf(const planner::LockedRow& row, const Row& input) {
  if (row.family == nullptr) {
    const catalog::IndexCodec& primary = state_->codec(row.table).primary();
    Row key;
    for (const int position : primary.positions())
      key.push_back(input[row.slots[static_cast<size_t>(position)]]);
    return {row.table, nullptr, primary.KeyOfValues(key)};
  }
  const auto oid = static_cast<catalog::Oid>(input[row.family_slots[0]].int_value());
  const binder::FamilyMember& member = row.family->members[row.family->by_oid.at(oid)];
  const Row& own = input[row.family_slots[1]].record_value().fields;
  return {member.table, &member.positions, state_->codec(member.table).PrimaryKey(own.data())};
}

bool RowFollower::Replace(const planner::LockedRow& row, const Stored& stored, Row newest,
                          Row* input) {
  const size_t known = changed_slots_.size();
  for (size_t i = 0; i < row.slots.size(); ++i) {
    const int position = stored.positions == nullptr ? static_cast<int>(i) : (*stored.positions)[i];
    if (position < 0) continue;
    Datum& value = (*input)[row.slots[i]];
    if (sql::Identical(value, newest[static_cast<size_t>(position)])) continue;
    value = newest[static_cast<size_t>(position)];
    changed_slots_.push_back(row.slots[i]);
  }
  if (row.family != nullptr) {
    // A child may have columns that the named table lacks.
    Datum& record = (*input)[row.family_slots[1]];
    const auto same = [](const Datum& a, const Datum& b) { return sql::Identical(a, b); };
    if (!std::ranges::equal(record.record_value().fields, newest, same)) {
      record = Datum::Record(nullptr, std::move(newest));
      changed_slots_.push_back(row.family_slots[1]);
    }
  }
  return changed_slots_.size() > known;
}

SqlResult<RowFate> RowFollower::Lock(size_t target, txn::AccessKind mode, txn::WaitPolicy policy,
                                     Row* input) {
  const planner::LockedRow& row = recheck_.rows[target];
  const Stored stored = StoredRowOf(row, *input);
  txn::Txn& txn = state_->txn();
  const Version read_at = txn.snapshot();
  RowFate fate = RowFate::kUnchanged;
  std::optional<Bytes> value;
  SQL_RETURN_IF_ERROR(state_->WithLocks([&]() -> SqlStatus {
    const txn::Savepoint before_lock = txn.SetSavepoint();
    const Result<bool> locked = txn.Lock(stored.key, mode, policy);
    SQL_RETURN_IF_ERROR(state_->TxnError(locked.ok() ? txn.AwaitLocks() : locked.status()));
    if (!*locked) fate = RowFate::kSkipped;
    // What the statement's own code has written is no concurrent change, but an error (27000).
    if (!*locked || txn.snapshot() == read_at || txn.HasWritten(stored.key)) return {};
    Result<std::optional<Bytes>> newest = txn.Get(stored.key);
    if (!newest.ok()) return state_->TxnError(newest.status());
    value = *std::move(newest);
    if (value) return {};
    // Whoever holds the row's new key may want the old one back.
    txn.RollbackTo(before_lock);
    fate = RowFate::kGone;
    lost_row_ = true;
    met_[stored.key] = false;
    return {};
  }));
  if (!value) return fate;
  Row newest(stored.table->columns.size());
  SQL_RETURN_IF_BASE_ERROR(
      sql::RowDecoder(catalog::RowColumnsOf(*stored.table)).Decode(*value, newest.data()));
  return Replace(row, stored, std::move(newest), input) ? RowFate::kChanged : RowFate::kUnchanged;
}

bool RowFollower::IsAffected(const std::vector<size_t>& slots) const {
  return std::ranges::find_first_of(slots, changed_slots_) != slots.end();
}

template <typename Predicate>
SqlResult<bool> RowFollower::Evaluate(const Predicate& is_due, Row* input) {
  for (const planner::DependentExpr& condition : recheck_.conditions) {
    if (!is_due(condition)) continue;
    SQL_ASSIGN_OR_RETURN(const bool passes, state_->Passes(condition.expr, *input));
    if (!passes) return false;
  }
  for (size_t i = 0; i < recheck_.outputs.size(); ++i) {
    if (!is_due(recheck_.outputs[i])) continue;
    SQL_ASSIGN_OR_RETURN((*input)[i], state_->Eval(*recheck_.outputs[i].expr, *input));
  }
  return true;
}

SqlResult<bool> RowFollower::StillQualifies(Row* input) {
  if (changed_slots_.empty()) return true;
  if (IsAffected(recheck_.opaque_slots)) return state_->TxnError(state_->txn().StaleStatement());
  SqlResult<bool> passes = Evaluate(
      [this](const auto& part) { return part.is_volatile || IsAffected(part.slots); }, input);
  DropRow();
  return passes;
}

// A key column, or tableoid, is null only where an outer join found no row.
bool RowFollower::HasRow(const Row& input) const {
  const planner::LockedRow& row = recheck_.rows[0];
  if (row.family != nullptr) return !input[row.family_slots[0]].is_null();
  const int key = state_->codec(row.table).primary().positions()[0];
  return !input[row.slots[static_cast<size_t>(key)]].is_null();
}

void RowFollower::ClearRow(Row* input) const {
  for (const auto* slots : {&recheck_.rows[0].slots, &recheck_.rows[0].family_slots}) {
    for (const size_t slot : *slots) (*input)[slot] = Datum();
  }
}

SqlStatus RowFollower::LockAhead(const Spool& inputs, size_t begin, size_t end,
                                 txn::AccessKind mode) {
  return state_->WithLocks([&]() -> SqlStatus {
    RowStore::Reader reader = inputs.NewReader();
    for (size_t i = begin; i < end; ++i) {
      SQL_RETURN_IF_ERROR(state_->CheckCancel());
      SQL_ASSIGN_OR_RETURN(const Row* input, reader.At(i));
      if (!HasRow(*input)) continue;
      const Bytes key = StoredRowOf(recheck_.rows[0], *input).key;
      SQL_RETURN_IF_ERROR(state_->TxnError(state_->txn().Lock(key, mode).status()));
    }
    return {};
  });
}

SqlResult<bool> RowFollower::HasNewKey(const Row& input, Version snapshot) {
  if (!HasRow(input)) return false;
  for (const planner::LockedRow& row : recheck_.rows) {
    const Bytes key = StoredRowOf(row, input).key;
    if (state_->txn().HasWritten(key)) continue;
    if (const auto known = met_.find(key); known != met_.end()) {
      if (!known->second) return true;
      continue;
    }
    const Result<std::optional<Bytes>> then = state_->txn().GetAt(snapshot, key);
    if (!then.ok()) return state_->TxnError(then.status());
    if (!then->has_value()) return true;
  }
  return false;
}

SqlStatus RowFollower::ProbeForNewKeys(const planner::PlanNode& child, Spool* found) {
  const Version snapshot = state_->txn().snapshot();
  state_->probing = true;
  SqlStatus status = state_->WithLocks([&]() -> SqlStatus {
    const OperatorPtr scan = Build(state_, child);
    SQL_RETURN_IF_ERROR(scan->Open());
    for (Row input;;) {
      SQL_ASSIGN_OR_RETURN(const bool more, scan->Next(&input));
      if (!more) return {};
      SQL_ASSIGN_OR_RETURN(const bool wanted, HasNewKey(input, snapshot));
      if (wanted) SQL_RETURN_IF_ERROR(found->Append(input));
    }
  });
  state_->probing = false;
  return status;
}

SqlStatus RowFollower::CollectMovedRows(const planner::PlanNode& child, Spool* moved) {
  if (!std::exchange(lost_row_, false) || !recheck_.may_rescan) return {};
  Spool found(state_);
  SQL_RETURN_IF_ERROR(ProbeForNewKeys(child, &found));
  RowStore::Reader reader = found.NewReader();
  for (size_t i = 0; i < found.size(); ++i) {
    SQL_ASSIGN_OR_RETURN(const Row* const probed, reader.At(i));
    Row input = *probed;
    for (const planner::LockedRow& row : recheck_.rows) met_[StoredRowOf(row, input).key] = true;
    SQL_ASSIGN_OR_RETURN(const bool passes,
                         Evaluate([](const auto& part) { return part.is_volatile; }, &input));
    if (passes) SQL_RETURN_IF_ERROR(moved->Append(std::move(input)));
  }
  return {};
}

// Both lists are mostly in the order of the source, so each search starts behind the last match.
SqlStatus RowFollower::Rejoin(const Spool& lost, const Spool& moved, Spool* inputs) const {
  const auto same = [](const Datum& a, const Datum& b) { return sql::Identical(a, b); };
  RowStore::Reader lost_reader = lost.NewReader();
  RowStore::Reader moved_reader = moved.NewReader();
  for (size_t i = 0, next = 0; i < lost.size(); ++i) {
    SQL_ASSIGN_OR_RETURN(const Row* const was, lost_reader.At(i));
    Row input = *was;
    ClearRow(&input);
    for (size_t tried = 0; tried < moved.size(); ++tried) {
      SQL_RETURN_IF_ERROR(state_->CheckCancel());
      SQL_ASSIGN_OR_RETURN(const Row* const now, moved_reader.At(next++ % moved.size()));
      Row source = *now;
      ClearRow(&source);
      if (!std::ranges::equal(source, input, same)) continue;
      input = *now;
      break;
    }
    SQL_RETURN_IF_ERROR(inputs->Append(std::move(input)));
  }
  return {};
}

}  // namespace borealis::executor
