#include "writer-node/executor/table_writer.h"

#include <algorithm>
#include <unordered_set>

#include "common/sql/long_work.h"
#include "writer-node/executor/constraint_errors.h"
#include "writer-node/executor/exclusion_check.h"
#include "writer-node/executor/foreign_key.h"
#include "writer-node/executor/published_changes.h"

namespace borealis::executor {

// One row may have millions of entries in an inverted index.
constexpr size_t kEntriesWrittenAtOnce = 256;
namespace {

txn::AccessKind AccessKindOf(const catalog::IndexEntry& entry) {
  return entry.exclusive ? txn::AccessKind::kUpdate : txn::AccessKind::kWriteUnchecked;
}

// Only such an index can be the target of a foreign key. PostgreSQL counts deferrable ones too.
bool IsReferenceable(const catalog::IndexDescriptor& index) {
  return index.unique && index.predicate_sql.empty() &&
         std::all_of(index.columns.begin(), index.columns.end(),
                     [](const catalog::IndexColumn& part) { return part.expression_sql.empty(); });
}

size_t CountNulls(const Row& values) {
  return static_cast<size_t>(
      std::count_if(values.begin(), values.end(), [](const Datum& d) { return d.is_null(); }));
}

bool AreIdentical(const Row& a, const Row& b) {
  return std::equal(a.begin(), a.end(), b.begin(), b.end(),
                    [](const Datum& x, const Datum& y) { return sql::Identical(x, y); });
}

}  // namespace

TableWriter::TableWriter(ExecState* state, const binder::RuleSet& rules, TableId table,
                         int update_depth)
    : state_(state),
      changes_(StatementChanges::Of(state)),
      all_rules_(rules),
      rules_(rules.at(table)),
      codec_(state->codec(rules_.table)),
      shape_(*rules_.table),
      update_depth_(update_depth) {}

SqlStatus TableWriter::Complete(Row* row) {
  SQL_RETURN_IF_ERROR(shape_.Check(*row));
  if (table().columns.back().hidden && row->back().is_null()) {
    SQL_ASSIGN_OR_RETURN_BASE(const int64_t id, state_->context.catalog->NewRowId());
    row->back() = Datum::Int(id);
  }
  for (const auto& [position, expr] : rules_.generated) {
    SQL_ASSIGN_OR_RETURN((*row)[position], state_->Eval(*expr, *row));
  }
  for (size_t i = 0; i < row->size(); ++i) {
    if (table().columns[i].not_null && (*row)[i].is_null()) {
      return NotNullViolation(*state_, table(), i, *row);
    }
  }
  for (const auto& [name, condition] : rules_.checks) {
    SQL_ASSIGN_OR_RETURN(const Datum holds, state_->Eval(*condition, *row));
    if (!holds.is_null() && !holds.is_true()) return CheckViolation(*state_, table(), name, *row);
  }
  return {};
}

SqlResult<std::optional<catalog::IndexEntry>> TableWriter::EntryOf(size_t index, const Row& row) {
  if (row.empty()) return std::optional<catalog::IndexEntry>();
  return catalog::EntryOf(codec_, table().secondary[index], rules_.indexes[index].expressions,
                          &state_->eval, row.data());
}

// Requires that the index holds the row.
SqlResult<Row> TableWriter::IndexValuesOf(const catalog::IndexDescriptor& index, const Row& row) {
  const catalog::IndexExpressions none;
  const catalog::IndexExpressions& expressions =
      &index == &table().primary
          ? none
          : rules_.indexes[static_cast<size_t>(&index - table().secondary.data())].expressions;
  SQL_ASSIGN_OR_RETURN(auto values, catalog::IndexValues(codec_.index(index.id), expressions,
                                                         &state_->eval, row.data()));
  return std::move(values).value_or(Row());
}

SqlResult<std::vector<UniqueKey>> TableWriter::UniqueKeysOf(const Row& row) {
  std::vector<UniqueKey> keys{{codec_.PrimaryKey(row.data()), &table().primary}};
  SQL_RETURN_IF_ERROR(catalog::CheckKeyLength(table().primary, keys[0].key));
  for (size_t i = 0; i < table().secondary.size(); ++i) {
    if (!table().secondary[i].unique) continue;
    SQL_ASSIGN_OR_RETURN(auto entry, EntryOf(i, row));
    if (entry && entry->exclusive) keys.push_back({std::move(entry->key), &table().secondary[i]});
  }
  return keys;
}

SqlResult<bool> TableWriter::IsExcluded(const catalog::IndexDescriptor& index, const Row& row) {
  SQL_ASSIGN_OR_RETURN(const Row values, IndexValuesOf(index, row));
  return WouldBeExcluded(state_, codec_, index, values);
}

SqlStatus TableWriter::PrepareTerms(size_t index, const RowChange& change, Step* step) {
  const auto entries_of = [&](const Row& row) {
    return row.empty()
               ? std::vector<catalog::IndexEntry>()
               : catalog::EntriesOf(codec_, table().secondary[index],
                                    rules_.indexes[index].expressions, &state_->eval, row.data());
  };
  SQL_ASSIGN_OR_RETURN(const auto before, entries_of(change.before));
  SQL_ASSIGN_OR_RETURN(const auto after, entries_of(change.after));
  const auto lacks = [](const auto& entries, const catalog::IndexEntry& entry) {
    return !std::ranges::binary_search(entries, entry.key, {}, &catalog::IndexEntry::key);
  };
  for (const catalog::IndexEntry& entry : before) {
    SQL_RETURN_IF_ERROR(state_->CheckCancel());
    if (lacks(after, entry)) step->entries.push_back({index, entry, std::nullopt});
  }
  for (const catalog::IndexEntry& entry : after) {
    SQL_RETURN_IF_ERROR(state_->CheckCancel());
    if (lacks(before, entry)) step->entries.push_back({index, std::nullopt, entry});
  }
  return {};
}

// Otherwise it could hold a key that its row has left, and wait for the one that the row has now.
SqlStatus SettleBeforeMove(ExecState* state) {
  const bool is_noting = !state->plan.acts && state->restart_scope != nullptr;
  return is_noting && state->txn().waits() ? state->SettleLocks() : SqlStatus();
}

SqlResult<TableWriter::Step> TableWriter::Prepare(const RowChange& change) {
  Step step;
  if (!change.before.empty()) step.old_key = codec_.PrimaryKey(change.before.data());
  if (!change.after.empty()) step.new_key = codec_.PrimaryKey(change.after.data());
  SQL_RETURN_IF_ERROR(catalog::CheckKeyLength(table().primary, step.new_key));
  const bool stays = step.old_key == step.new_key;
  if (!stays) step.kind = txn::AccessKind::kUpdate;
  const auto unchanged = [&change](size_t position) {
    return sql::Identical(change.before[position], change.after[position]);
  };
  for (size_t i = 0; i < rules_.indexes.size(); ++i) {
    const std::vector<size_t>& positions = rules_.indexes[i].positions;
    if (stays && std::all_of(positions.begin(), positions.end(), unchanged)) continue;
    if (catalog::IsInverted(table().secondary[i])) {
      SQL_RETURN_IF_ERROR(PrepareTerms(i, change, &step));
      continue;
    }
    EntryChange entry;
    entry.index = i;
    SQL_ASSIGN_OR_RETURN(entry.before, EntryOf(i, change.before));
    SQL_ASSIGN_OR_RETURN(entry.after, EntryOf(i, change.after));
    if (!entry.before && !entry.after) continue;
    if (!entry.moves() && entry.before->value == entry.after->value) continue;
    if (IsReferenceable(table().secondary[i])) step.kind = txn::AccessKind::kUpdate;
    step.entries.push_back(std::move(entry));
  }
  return step;
}

txn::AccessKind TableWriter::LockFor(const RowChange& change) const {
  if (change.after.empty()) return txn::AccessKind::kUpdate;
  const auto changes_key = [&](const catalog::IndexDescriptor& index) {
    return IsReferenceable(index) &&
           std::ranges::any_of(codec_.index(index.id).positions(), [&change](int position) {
             const auto at = static_cast<size_t>(position);
             return !sql::Identical(change.before[at], change.after[at]);
           });
  };
  return changes_key(table().primary) || std::ranges::any_of(table().secondary, changes_key)
             ? txn::AccessKind::kUpdate
             : txn::AccessKind::kNoKeyUpdate;
}

SqlStatus TableWriter::LockOldKeys(const Step& step) {
  if (step.old_key.empty()) return {};
  txn::Txn& txn = state_->txn();
  SQL_RETURN_IF_ERROR(state_->TxnError(txn.Lock(step.old_key, step.kind).status()));
  for (const EntryChange& entry : step.entries) {
    if (!entry.before || !entry.before->exclusive) continue;
    SQL_RETURN_IF_ERROR(
        state_->TxnError(txn.Lock(entry.before->key, txn::AccessKind::kUpdate).status()));
  }
  return {};
}

SqlStatus TableWriter::RemoveOldKeys(const Step& step) {
  if (step.old_key.empty()) return {};
  if (step.new_key != step.old_key) {
    SQL_RETURN_IF_ERROR(changes_.Write(step.old_key, std::nullopt, step.kind));
  }
  for (const EntryChange& entry : step.entries) {
    if (!entry.before || !entry.moves()) continue;
    if (step.entries.size() > kEntriesWrittenAtOnce) SQL_RETURN_IF_ERROR(state_->CheckCancel());
    SQL_RETURN_IF_ERROR(
        changes_.Write(entry.before->key, std::nullopt, AccessKindOf(*entry.before)));
  }
  return {};
}

SqlStatus TableWriter::RequireFree(std::span<const RowChange> changes,
                                   const std::vector<Step>& steps) {
  std::vector<Bytes> keys;
  std::vector<std::pair<size_t, const catalog::IndexDescriptor*>> owners;  // parallel to keys
  // A row id is made of the writer's incarnation and a counter, so no other row has it.
  const bool has_row_ids = table().columns.back().hidden;
  if (has_row_ids && !steps.empty() && !steps[0].new_key.empty()) {
    state_->txn().NoteRowIds(steps[0].new_key);
  }
  for (size_t i = 0; i < steps.size(); ++i) {
    if (!has_row_ids && !steps[i].new_key.empty() && steps[i].new_key != steps[i].old_key) {
      keys.push_back(steps[i].new_key);
      owners.emplace_back(i, &table().primary);
    }
    for (const EntryChange& entry : steps[i].entries) {
      if (!entry.after || !entry.after->exclusive || !entry.moves()) continue;
      keys.push_back(entry.after->key);
      owners.emplace_back(i, &table().secondary[entry.index]);
    }
  }
  // Keys after the first duplicate are not claimed: the statement fails without waiting for them.
  size_t duplicate = keys.size();
  std::vector<size_t> unknown;  // positions of the keys that only the transaction can tell of
  std::unordered_set<std::string_view> seen;
  for (size_t i = 0; i < duplicate; ++i) {
    SQL_ASSIGN_OR_RETURN(const HeldWrite own, changes_.HeldBack(keys[i]));
    if (own.value || (keys.size() > 1 && !seen.insert(keys[i]).second)) {
      duplicate = i;
    } else if (!own.exists) {
      unknown.push_back(i);
    }
  }
  std::vector<Bytes> claimed;
  claimed.reserve(unknown.size());
  for (const size_t i : unknown) claimed.push_back(std::move(keys[i]));
  if (!claimed.empty()) {
    current_ = owners[0].first;
    const auto stored = state_->txn().ClaimUniqueKeys(claimed);
    if (!stored.ok()) return state_->TxnError(stored.status());
    const auto taken = std::ranges::find(*stored, true);
    if (taken != stored->end()) duplicate = unknown[static_cast<size_t>(taken - stored->begin())];
  }
  if (duplicate == keys.size()) return {};
  current_ = owners[duplicate].first;
  const catalog::IndexDescriptor& index = *owners[duplicate].second;
  SQL_ASSIGN_OR_RETURN(const Row values, IndexValuesOf(index, changes[current_].after));
  return UniqueViolation(*state_, table(), index, values);
}

SqlStatus TableWriter::WriteNewKeys(const RowChange& change, Step* step) {
  if (change.after.empty()) return {};
  SQL_RETURN_IF_ERROR(changes_.Write(
      step->new_key, codec_.EncodeRow(change.after.data(), state_->txn().RowStamp()), step->kind));
  for (EntryChange& entry : step->entries) {
    if (!entry.after) continue;
    if (step->entries.size() > kEntriesWrittenAtOnce) SQL_RETURN_IF_ERROR(state_->CheckCancel());
    SQL_RETURN_IF_ERROR(changes_.Write(entry.after->key, std::move(entry.after->value),
                                       AccessKindOf(*entry.after)));
    const catalog::IndexDescriptor& index = table().secondary[entry.index];
    if (!index.deferrable && !index.is_exclusion()) continue;
    SQL_ASSIGN_OR_RETURN(Row values, IndexValuesOf(index, change.after));
    if (!codec_.index(index.id).CanCollide(values)) continue;
    SQL_RETURN_IF_ERROR(events().unique[entry.index].AddDistinct(*state_, std::move(values)));
  }
  return {};
}

SqlStatus TableWriter::NoteReferences(const RowChange& change) {
  for (size_t i = 0; !change.after.empty() && i < rules_.outbound.size(); ++i) {
    const catalog::ConstraintDescriptor& key = *rules_.outbound[i].constraint;
    Row values = ColumnValues(table(), key.columns, change.after);
    const size_t nulls = CountNulls(values);
    if (nulls == values.size() || (nulls > 0 && !key.match_full)) continue;
    if (!change.before.empty() &&
        AreIdentical(values, ColumnValues(table(), key.columns, change.before))) {
      continue;
    }
    SQL_RETURN_IF_ERROR(events().references[i].AddDistinct(*state_, std::move(values)));
  }
  return {};
}

SqlStatus TableWriter::NoteLostKeys(const RowChange& change) {
  for (size_t i = 0; !change.before.empty() && i < rules_.inbound.size(); ++i) {
    const std::vector<ColumnId>& columns = rules_.inbound[i].referenced;
    const bool moves = moved_ != nullptr && rules_.inbound[i].parent->is_partitioned();
    const Row& now = moves ? *moved_ : change.after;
    Row before = ColumnValues(table(), columns, change.before);
    Row after = now.empty() ? Row() : ColumnValues(table(), columns, now);
    if (CountNulls(before) > 0 || AreIdentical(before, after)) continue;
    LostKeys& lost = events().lost[i];
    before.insert(before.end(), after.begin(), after.end());
    SQL_RETURN_IF_ERROR(
        (after.empty() ? lost.deleted : lost.updated).Add(*state_, std::move(before)));
  }
  return {};
}

ChangeEvents& TableWriter::events() {
  if (events_ == nullptr) events_ = changes_.AddEvents(all_rules_, table().id, update_depth_);
  return *events_;
}

bool TableWriter::Step::TakesKey() const {
  return (!new_key.empty() && new_key != old_key) ||
         std::any_of(entries.begin(), entries.end(), [](const EntryChange& entry) {
           return entry.after && entry.after->exclusive && entry.moves();
         });
}

std::unique_ptr<PublishedChanges> TableWriter::StartPublishing(bool may_pass_keys) {
  if (rules_.feed == nullptr) return nullptr;
  return std::make_unique<PublishedChanges>(state_, this, *rules_.feed, may_pass_keys);
}

PassedKeys TableWriter::KeysOf(const Step& step) {
  std::vector<Bytes> given_up, taken;
  if (step.old_key != step.new_key) {
    if (!step.old_key.empty()) given_up.push_back(step.old_key);
    if (!step.new_key.empty()) taken.push_back(step.new_key);
  }
  for (const EntryChange& entry : step.entries) {
    if (!entry.moves()) continue;
    if (entry.before && entry.before->exclusive) given_up.push_back(entry.before->key);
    if (entry.after && entry.after->exclusive) taken.push_back(entry.after->key);
  }
  return {std::move(given_up), std::move(taken)};
}

SqlStatus TableWriter::Apply(std::span<const RowChange> changes, bool known_free) {
  const auto has_old_row = [](const RowChange& change) { return !change.before.empty(); };
  const auto published =
      StartPublishing(changes.size() > 1 && std::ranges::any_of(changes, has_old_row));
  return state_->WithLocks([&]() -> SqlStatus {
    SQL_ASSIGN_OR_RETURN(std::vector<Step> steps,
                         PrepareAll(changes, /*remove_old_keys=*/true, published.get()));
    return WriteAll(changes, std::move(steps), known_free, published.get());
  });
}

SqlStatus TableWriter::MoveOut(const Row& row, const Row& moved) {
  const RowChange removal{row, {}};
  moved_ = &moved;
  SqlStatus status = Apply({&removal, 1});
  moved_ = nullptr;
  return status;
}

SqlStatus TableWriter::ApplyAll(const ChangeList& changes) {
  if (changes.is_one_batch()) {
    return changes.ForEachBatch([this](std::span<const RowChange> batch) { return Apply(batch); });
  }
  return state_->WithLocks([&] { return ApplyBatches(changes); });
}

// A batch that takes a unique key waits until all batches have given up their old keys.
SqlStatus TableWriter::ApplyBatches(const ChangeList& changes) {
  ChangeList waiting(state_);
  const auto published = StartPublishing(/*may_pass_keys=*/true);
  SQL_RETURN_IF_ERROR(changes.ForEachBatch([&](std::span<const RowChange> batch) -> SqlStatus {
    SQL_ASSIGN_OR_RETURN(std::vector<Step> steps,
                         PrepareAll(batch, /*remove_old_keys=*/true, published.get()));
    if (std::ranges::none_of(steps, &Step::TakesKey)) {
      return WriteAll(batch, std::move(steps), /*known_free=*/true, published.get());
    }
    for (const RowChange& change : batch) SQL_RETURN_IF_ERROR(waiting.Append(change));
    return {};
  }));
  return waiting.ForEachBatch([&](std::span<const RowChange> batch) -> SqlStatus {
    SQL_ASSIGN_OR_RETURN(std::vector<Step> steps,
                         PrepareAll(batch, /*remove_old_keys=*/false, published.get()));
    return WriteAll(batch, std::move(steps), /*known_free=*/false, published.get());
  });
}

SqlResult<std::vector<TableWriter::Step>> TableWriter::PrepareAll(
    std::span<const RowChange> changes, bool remove_old_keys, PublishedChanges* published) {
  std::vector<Step> steps;
  steps.reserve(changes.size());
  for (current_ = 0; current_ < changes.size(); ++current_) {
    SQL_RETURN_IF_ERROR(state_->CheckCancel());
    // Its keys and its encoding are made without a check in between.
    if (const Row& row = changes[current_].after; sql::WeightOf(row) >= sql::kLongWeight)
      SQL_RETURN_IF_ERROR(sql::CheckRoomFor(3 * MemoryOf(row)));
    SQL_ASSIGN_OR_RETURN(Step step, Prepare(changes[current_]));
    if (remove_old_keys) SQL_RETURN_IF_ERROR(LockOldKeys(step));
    steps.push_back(std::move(step));
  }
  if (!remove_old_keys) return steps;
  // A grant can raise the base of a key only until that is written.
  current_ = 0;
  if (state_->plan.acts) SQL_RETURN_IF_ERROR(state_->SettleLocks());
  for (; current_ < changes.size(); ++current_) {
    SQL_RETURN_IF_ERROR(state_->CheckCancel());
    SQL_RETURN_IF_ERROR(RemoveOldKeys(steps[current_]));
    if (published != nullptr && published->tracks_keys()) {
      SQL_RETURN_IF_ERROR(published->NoteKeys(KeysOf(steps[current_])));
    }
  }
  const auto moves = [](const Step& step) {
    return !step.old_key.empty() && !step.new_key.empty() && step.old_key != step.new_key;
  };
  current_ = 0;
  if (std::ranges::any_of(steps, moves)) SQL_RETURN_IF_ERROR(SettleBeforeMove(state_));
  return steps;
}

void TableWriter::Count(const std::vector<Step>& steps) {
  catalog::RelationUsage rows;
  for (const Step& step : steps) {
    ++(step.old_key.empty() ? rows.inserted : step.new_key.empty() ? rows.deleted : rows.updated);
    if (step.old_key == step.new_key && step.entries.empty()) ++rows.hot_updated;
  }
  state_->CountChanges(rules_.table, rows);
}

SqlStatus TableWriter::WriteAll(std::span<const RowChange> changes, std::vector<Step> steps,
                                bool known_free, PublishedChanges* published) {
  bool written = false;
  if (!known_free) {
    SQL_ASSIGN_OR_RETURN(written, TryInsertInBulk(changes, steps));
    if (!written) SQL_RETURN_IF_ERROR(RequireFree(changes, steps));
  }
  Count(steps);
  if (written && rules_.outbound.empty() && published == nullptr) return {};
  for (current_ = 0; current_ < changes.size(); ++current_) {
    SQL_RETURN_IF_ERROR(state_->CheckCancel());
    if (!written) SQL_RETURN_IF_ERROR(WriteNewKeys(changes[current_], &steps[current_]));
    SQL_RETURN_IF_ERROR(NoteReferences(changes[current_]));
    SQL_RETURN_IF_ERROR(NoteLostKeys(changes[current_]));
    if (published == nullptr) continue;
    SQL_RETURN_IF_ERROR(published->Record(changes[current_], KeysOf(steps[current_])));
  }
  return published != nullptr ? published->Flush() : SqlStatus();
}

}  // namespace borealis::executor
