#include "writer-node/executor/change_targets.h"

#include <algorithm>
#include <numeric>

#include "writer-node/executor/constraint_errors.h"
#include "writer-node/executor/reached_tables.h"

namespace borealis::executor {
namespace {

SqlStatus NoPartitionFor(const ExecState& state, const catalog::TableDescriptor& named,
                         const binder::FamilyMember& parent, const Row& key) {
  const catalog::TableDescriptor& table = *parent.table;
  SqlStatus error = ConstraintError(
      "23514", "no partition of relation \"" + table.name + "\" found for row", table, "");
  if (!MayShowValues(state, named)) return error;
  std::string names, values;
  for (size_t i = 0; i < key.size(); ++i) {
    const catalog::PartitionColumn& part = table.partition_key[i];
    names += (i > 0 ? ", " : "") +
             (part.column ? table.FindColumn(part.column)->name : part.expression_sql);
    values += (i > 0 ? ", " : "") + DetailText(state, parent.router.map->key_types()[i], key[i]);
  }
  return std::move(error).WithDetail("Partition key of the failing row contains (" + names +
                                     ") = (" + values + ").");
}

}  // namespace

const Row& ChangeTarget::AsNamed(const Row& row, Row* buffer) const {
  if (positions == nullptr || row.empty()) return row;
  buffer->clear();
  for (const int position : *positions) {
    buffer->push_back(position < 0 ? Datum() : row[static_cast<size_t>(position)]);
  }
  return *buffer;
}

Row ChangeTarget::FromNamed(Row named) const {
  if (positions == nullptr) return named;
  Row row(table().columns.size());
  for (size_t i = 0; i < named.size(); ++i) {
    if ((*positions)[i] >= 0) row[PositionOf(i)] = std::move(named[i]);
  }
  return row;
}

ChangeTargets::ChangeTargets(ExecState* state, const binder::RuleSet& rules, TableId table,
                             int update_depth)
    : state_(state),
      all_rules_(rules),
      rules_(rules.at(table)),
      update_depth_(update_depth),
      named_(state, rules, table, update_depth) {}

SqlResult<ChangeTarget*> ChangeTargets::Open(size_t member) {
  if (member == 0) return &named_;
  if (const auto known = others_.find(member); known != others_.end()) return &known->second;
  const binder::FamilyMember& of_family = rules_.family->members[member];
  SQL_RETURN_IF_ERROR(state_->WithLocks([&] {
    return ReachTable(state_, *of_family.table, wire::LockKind::kRowExclusive, /*may_change=*/true);
  }));
  ChangeTarget& target =
      others_.try_emplace(member, state_, all_rules_, of_family.table->id, update_depth_)
          .first->second;
  target.member = member;
  target.positions = &of_family.positions;
  target.triggers.BeginBelow(named_.triggers);
  return &target;
}

SqlResult<ChangeTarget*> ChangeTargets::Find(catalog::Oid table) {
  return Open(table == rules_.table->oid ? 0 : rules_.family->by_oid.at(table));
}

SqlStatus ChangeTargets::CheckBounds(const Row& row) {
  SQL_ASSIGN_OR_RETURN(const bool within, binder::IsWithinBounds(rules_.bounds, state_->eval, row));
  return within ? SqlStatus() : PartitionViolation(*state_, *rules_.table, *rules_.table, row);
}

SqlResult<size_t> ChangeTargets::Route(const Row& row) {
  SQL_RETURN_IF_ERROR(CheckBounds(row));
  for (size_t at = 0;;) {
    const binder::FamilyMember& member = rules_.family->members[at];
    if (member.router.map == nullptr) return at;
    SQL_ASSIGN_OR_RETURN(const std::optional<size_t> found,
                         member.router.Route(state_->eval, row, &key_));
    if (!found) return NoPartitionFor(*state_, *rules_.table, member, key_);
    at = member.partitions[*found];
  }
}

SqlResult<PlacedChange> ChangeTargets::PlaceNew(Row&& row) {
  if (!rules_.table->is_partitioned()) return PlacedChange{nullptr, &named_, {{}, std::move(row)}};
  SQL_ASSIGN_OR_RETURN(const size_t member, Route(row));
  SQL_ASSIGN_OR_RETURN(ChangeTarget* const target, Open(member));
  return PlacedChange{nullptr, target, {{}, target->FromNamed(std::move(row))}};
}

SqlStatus ChangeTargets::Begin(uint32_t events) {
  events_ = events;
  // A row that moves is deleted from one partition and inserted into another.
  if (rules_.table->is_partitioned() && (events & catalog::kTriggerOnUpdate) != 0) {
    events_ |= catalog::kTriggerOnInsert | catalog::kTriggerOnDelete;
  }
  return named_.triggers.Begin(events);
}

bool ChangeTargets::RunsStatementsBeforeRows() const {
  const auto runs = [this](const binder::TableRules& rules) {
    return TableTriggers(state_, rules).RunsStatementsBeforeRows(events_);
  };
  if (rules_.family == nullptr) return runs(rules_);
  return std::ranges::any_of(rules_.family->members, [&](const binder::FamilyMember& member) {
    return !member.table->is_partitioned() && runs(all_rules_.at(member.table->id));
  });
}

SqlStatus ChangeTargets::CheckStaysAfterTriggers(const PlacedChange& change) {
  const catalog::TableDescriptor& table = change.to->table();
  if (table.triggers.empty()) return {};
  Row buffer;
  const Row& row = change.to->AsNamed(change.rows.after, &buffer);
  const SqlResult<size_t> member = Route(row);
  if (member.ok() ? *member == change.to->member : member.sqlstate() != "23514") {
    return member.status();
  }
  const bool inherited = std::ranges::any_of(table.triggers, [](const auto& trigger) {
    return trigger.parent != 0 && (trigger.type & catalog::kTriggerBefore) != 0;
  });
  if (!inherited) return PartitionViolation(*state_, table, *rules_.table, row);
  return sql::FeatureNotSupported(
      "moving row to another partition during a BEFORE FOR EACH ROW trigger");
}

SqlResult<bool> ChangeTargets::Move(size_t member, PlacedChange* change) {
  // To such a foreign key the move might be a delete, and cascade as one.
  for (const binder::ForeignKeyRule& key : all_rules_.at(change->from->table().id).inbound) {
    if (!key.parent->is_partitioned() || key.parent->id == rules_.table->id ||
        !rules_.family->by_oid.contains(key.parent->oid)) {
      continue;
    }
    return SqlStatus("0A000",
                     "cannot move tuple across partitions when a non-root ancestor of the source "
                     "partition is directly referenced in a foreign key")
        .WithHint("Consider defining the foreign key on table \"" + rules_.table->name + "\".");
  }
  Row none, buffer;
  SQL_ASSIGN_OR_RETURN(const bool leaves,
                       change->from->triggers.BeforeRow(change->rows.before, &none));
  if (!leaves) return false;
  SQL_ASSIGN_OR_RETURN(change->to, Open(member));
  change->rows.after = change->to->FromNamed(change->from->AsNamed(change->rows.after, &buffer));
  SQL_ASSIGN_OR_RETURN(const bool arrives, change->to->triggers.BeforeRow({}, &change->rows.after));
  if (arrives) {
    SQL_RETURN_IF_ERROR(CheckStaysAfterTriggers(*change));
  } else {
    *change = {change->from, nullptr, {std::move(change->rows.before), {}}, /*counts=*/false};
  }
  return true;
}

SqlResult<bool> ChangeTargets::BeforeRow(PlacedChange* change, bool may_move) {
  SQL_ASSIGN_OR_RETURN(const bool wanted, change->target().triggers.BeforeRow(change->rows.before,
                                                                              &change->rows.after));
  if (!wanted || change->to == nullptr || !rules_.table->is_partitioned()) return wanted;
  if (change->from == nullptr) {
    SQL_RETURN_IF_ERROR(CheckStaysAfterTriggers(*change));
    return true;
  }
  Row buffer;
  const SqlResult<size_t> member = Route(change->to->AsNamed(change->rows.after, &buffer));
  if (member.ok() && *member == change->from->member) return true;
  if (!may_move && (member.ok() || member.sqlstate() == "23514")) {
    return SqlStatus("0A000", "invalid ON UPDATE specification")
        .WithDetail(
            "The result tuple would appear in a different partition than the original tuple.");
  }
  if (member.ok()) return Move(*member, change);
  // The row leaves its partition first, so the error stands only if it is still there.
  const Bytes key = change->from->writer.codec().PrimaryKey(change->rows.before.data());
  SQL_RETURN_IF_ERROR(state_->TxnError(state_->txn().Lock(key, txn::AccessKind::kUpdate).status()));
  return member.status();
}

SqlStatus ChangeTargets::Complete(PlacedChange* change) {
  if (change->to == nullptr || rules_.table->is_view()) return {};
  SQL_RETURN_IF_ERROR(change->to->writer.Complete(&change->rows.after));
  // A routed row was checked on its way.
  if (rules_.bounds.empty() || rules_.table->is_partitioned()) return {};
  return CheckBounds(change->rows.after);
}

SqlStatus ChangeTargets::AfterRow(const PlacedChange& change) {
  const auto& [before, after] = change.rows;
  if (change.moves()) {
    SQL_RETURN_IF_ERROR(change.from->triggers.AfterRow(before, {}));
    SQL_RETURN_IF_ERROR(change.to->triggers.AfterRow({}, after));
  } else {
    SQL_RETURN_IF_ERROR(change.target().triggers.AfterRow(before, after));
  }
  if (rules_.triggers.empty()) return {};
  Row old_row, new_row;
  return named_.triggers.KeepTransitions(
      change.from == nullptr ? before : change.from->AsNamed(before, &old_row),
      change.to == nullptr ? after : change.to->AsNamed(after, &new_row));
}

SqlStatus ChangeTargets::CheckUnchanged(const PlacedChange& change, uint64_t since) const {
  if (change.from == nullptr) return {};
  return CheckNotChangedByCode(*state_,
                               change.from->writer.codec().PrimaryKey(change.rows.before.data()),
                               since, change.to == nullptr);
}

SqlStatus ChangeTargets::WriteToOneTable(std::span<PlacedChange> changes,
                                         const std::vector<size_t>& positions) {
  std::vector<RowChange> batch(positions.size());
  const auto swap_rows = [&] {
    for (size_t i = 0; i < positions.size(); ++i) {
      PlacedChange& change = changes[positions[i]];
      if (!change.moves()) batch[i].before.swap(change.rows.before);
      batch[i].after.swap(change.rows.after);
    }
  };
  TableWriter& writer = changes[positions[0]].target().writer;
  swap_rows();
  SqlStatus status = writer.Apply(batch);
  swap_rows();
  failed_at_ = positions[std::min(writer.failed_at(), positions.size() - 1)];
  return status;
}

// Rows leave their partitions first, so that their keys are free for those that arrive.
SqlStatus ChangeTargets::Write(std::span<PlacedChange> changes) {
  if (rules_.family == nullptr && !changes.empty()) {
    std::vector<size_t> all(changes.size());
    std::iota(all.begin(), all.end(), 0);
    return WriteToOneTable(changes, all);
  }
  std::map<size_t, std::vector<size_t>> by_member;
  for (failed_at_ = 0; failed_at_ < changes.size(); ++failed_at_) {
    const PlacedChange& change = changes[failed_at_];
    by_member[change.target().member].push_back(failed_at_);
    if (!change.moves()) continue;
    Row buffer;
    SQL_RETURN_IF_ERROR(change.from->writer.MoveOut(
        change.rows.before,
        change.from->FromNamed(change.to->AsNamed(change.rows.after, &buffer))));
  }
  failed_at_ = 0;
  if (std::ranges::any_of(changes, &PlacedChange::moves))
    SQL_RETURN_IF_ERROR(SettleBeforeMove(state_));
  for (const auto& [member, positions] : by_member) {
    SQL_RETURN_IF_ERROR(WriteToOneTable(changes, positions));
  }
  return {};
}

SqlStatus ChangeTargets::Queue(PlacedChange change) {
  if (queue_ == nullptr) queue_ = std::make_unique<ChangeList>(state_);
  if (rules_.family != nullptr) {
    for (const ChangeTarget* target : {change.from, change.to}) {
      change.rows.before.push_back(
          target == nullptr ? Datum() : Datum::Int(static_cast<int64_t>(target->member)));
    }
  }
  return queue_->Append(std::move(change.rows));
}

SqlStatus ChangeTargets::LockQueued() {
  if (queue_ == nullptr) return {};
  return VisitQueue(*queue_, [this](std::span<PlacedChange> batch) -> SqlStatus {
    for (const PlacedChange& change : batch) {
      SQL_RETURN_IF_ERROR(state_->CheckCancel());
      const TableWriter& writer = change.from->writer;
      const Bytes key = writer.codec().PrimaryKey(change.rows.before.data());
      SQL_RETURN_IF_ERROR(
          state_->TxnError(state_->txn().Lock(key, writer.LockFor(change.rows)).status()));
    }
    return {};
  });
}

SqlStatus ChangeTargets::VisitQueue(const ChangeList& queue, const BatchVisitor& visit) {
  const auto take_target = [this](Row* row) -> ChangeTarget* {
    const Datum member = std::move(row->back());
    row->pop_back();
    if (member.is_null()) return nullptr;
    return member.int_value() == 0 ? &named_ : &others_.at(static_cast<size_t>(member.int_value()));
  };
  return queue.ForEachBatch([&](std::span<const RowChange> batch) {
    std::vector<PlacedChange> changes;
    for (const RowChange& rows : batch) {
      PlacedChange& change = changes.emplace_back();
      change.rows = rows;
      if (rules_.family != nullptr) {
        change.to = take_target(&change.rows.before);
        change.from = take_target(&change.rows.before);
      } else {
        change.to = rows.after.empty() ? nullptr : &named_;
        change.from = rows.before.empty() ? nullptr : &named_;
      }
    }
    return visit(changes);
  });
}

SqlStatus ChangeTargets::TakeQueued(const BatchVisitor& visit) {
  const std::unique_ptr<ChangeList> taken = std::move(queue_);
  return taken == nullptr ? SqlStatus() : VisitQueue(*taken, visit);
}

SqlStatus ChangeTargets::WriteQueued(std::optional<uint64_t> unchanged_since) {
  if (queue_ == nullptr) return {};
  if (unchanged_since) {
    SQL_RETURN_IF_ERROR(VisitQueue(*queue_, [&](std::span<PlacedChange> batch) -> SqlStatus {
      for (const PlacedChange& change : batch) {
        SQL_RETURN_IF_ERROR(CheckUnchanged(change, *unchanged_since));
      }
      return {};
    }));
  }
  SqlStatus status =
      rules_.family == nullptr
          ? named_.writer.ApplyAll(*queue_)
          : VisitQueue(*queue_, [this](std::span<PlacedChange> batch) { return Write(batch); });
  queue_.reset();
  return status;
}

}  // namespace borealis::executor
