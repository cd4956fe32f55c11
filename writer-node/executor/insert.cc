// The operator for INSERT, with ON CONFLICT.
#include <algorithm>
#include <unordered_map>

#include "writer-node/executor/before_images.h"
#include "writer-node/executor/dml.h"
#include "writer-node/executor/insert_rows.h"
#include "writer-node/executor/spilling_sets.h"

namespace borealis::executor {
namespace {

// A statement that acts locks the keys of so many rows one row at a time.
constexpr size_t kUpsertsLockedAlone = 16;

class InsertOp final : public DmlOp, public RowInserter {
 public:
  InsertOp(ExecState* state, const planner::Insert& node)
      : DmlOp(state, node), insert_(node), written_keys_(*state) {}

  SqlStatus BeginInserts() override { return BeginChanges(); }
  SqlStatus EndInserts() override { return targets_.named().triggers.End(); }

  SqlStatus InsertBatch(std::span<const Row> inputs) override {
    if (!row_by_row_) return InsertTogether(inputs);
    for (size_t i = 0; i < inputs.size(); ++i) {
      SqlStatus status = InsertTogether(inputs.subspan(i, 1));
      failed_at_ = i;
      SQL_RETURN_IF_ERROR(std::move(status));
    }
    return {};
  }

  size_t failed_at() const override { return failed_at_; }
  Row& unplaced_row() override { return unplaced_; }

 private:
  // The error is that of the first row that has one, as if they were inserted one by one.
  SqlStatus InsertTogether(std::span<const Row> inputs) {
    std::vector<PlacedChange> changes;
    std::vector<size_t> sources;  // positions in `inputs`, parallel to `changes`
    changes.reserve(inputs.size());
    sources.reserve(inputs.size());
    SqlStatus invalid;
    for (failed_at_ = 0; failed_at_ < inputs.size(); ++failed_at_) {
      SqlResult<PlacedChange> row = NewRow(inputs[failed_at_]);
      if (!row.ok()) {
        invalid = row.status();
        break;
      }
      if (row->to == nullptr) continue;
      changes.push_back(std::move(*row));
      sources.push_back(failed_at_);
    }
    if (state_->txn().failure() != txn::FailureKind::kNone && !invalid.ok()) return invalid;
    if (SqlStatus written = table().is_view() ? SqlStatus() : targets_.Write(changes);
        !written.ok()) {
      failed_at_ = sources[std::min(targets_.failed_at(), sources.size() - 1)];
      return written;
    }
    if (!state_->plan_outdated) SQL_RETURN_IF_ERROR(invalid);
    for (size_t i = 0; i < changes.size(); ++i) {
      SQL_RETURN_IF_ERROR(targets_.AfterRow(changes[i]));
      SQL_RETURN_IF_ERROR(Return(changes[i], inputs[sources[i]]));
    }
    return invalid;
  }

  SqlStatus Run(const Spool& inputs) override {
    unplaced_.clear();
    if (insert_.infer_arbiters) {
      SQL_ASSIGN_OR_RETURN(inferred_, insert_.infer_arbiters(state_->params));
    }
    if (node_.reads_between_writes && state_->before_images == nullptr)
      StatementChanges::Of(state_).HoldBackWrites();
    const bool resolves = insert_.on_conflict != planner::ConflictAction::kError;
    const auto insert = [&](std::span<const Row> batch) {
      return resolves ? ResolveBatch(batch) : InsertBatch(batch);
    };
    if (inputs.size() != 1) return inputs.ForEachBatch(row_by_row_ ? 1 : kWriteBatchRows, insert);
    RowStore::Reader reader = inputs.NewReader();
    SQL_ASSIGN_OR_RETURN(const Row* const only, reader.At(0));
    return insert({only, 1});
  }

  // Returns a change without a table if the filter or a trigger rejects the row.
  SqlResult<PlacedChange> NewRow(const Row& input) {
    SQL_RETURN_IF_ERROR(state_->CheckCancel());
    if (unplaced_.empty()) {
      Row row(table().columns.size());
      SQL_RETURN_IF_ERROR(Assign(insert_.set, input, targets_.named(), &row));
      SQL_ASSIGN_OR_RETURN(const bool wanted, state_->Passes(insert_.filter, row));
      if (!wanted) return PlacedChange();
      unplaced_ = std::move(row);
    }
    SQL_ASSIGN_OR_RETURN(PlacedChange change, targets_.PlaceNew(std::move(unplaced_)));
    unplaced_.clear();
    // A row that meets a conflict is not inserted, so no view has to show it.
    const bool resolves = insert_.on_conflict != planner::ConflictAction::kError;
    SQL_ASSIGN_OR_RETURN(const bool kept, resolves ? PrepareForTable(&change) : Prepare(&change));
    if (!kept) return PlacedChange();
    return change;
  }

  // An index of a partition stands for the partitioned index that it is attached to.
  bool IsArbiter(const ChangeTarget& target, const catalog::IndexDescriptor& own) const {
    if (insert_.any_arbiter) return true;
    const catalog::IndexDescriptor* index = &own;
    for (TableId at = target.table().id; at != table().id;) {
      if (index->parent == 0) return false;
      const auto above = state_->context.snapshot->FindIndexByOid(index->parent);
      if (!above) return false;
      at = above->table->id;
      index = above->table->FindIndex(above->index);
    }
    return std::ranges::count(insert_.infer_arbiters ? inferred_ : insert_.arbiters, index->id) > 0;
  }

  // Each row must see those before it, so they are written one by one, but their keys are fetched
  // together. A single row is locked before anything is read, to see what the lock's holder left.
  SqlStatus ResolveBatch(std::span<const Row> inputs) {
    std::vector<PlacedChange> rows;
    std::vector<UniqueKey> all_keys;
    for (const Row& input : inputs) {
      SQL_ASSIGN_OR_RETURN(rows.emplace_back(), NewRow(input));
      if (inputs.size() == 1 || rows.back().to == nullptr) continue;
      SQL_ASSIGN_OR_RETURN(const auto keys, rows.back().to->writer.UniqueKeysOf(rows.back().row()));
      all_keys.insert(all_keys.end(), keys.begin(), keys.end());
    }
    fetched_.clear();
    SQL_RETURN_IF_ERROR(state_->WithLocks([&] { return PrepareKeys(all_keys, rows.size()); }));
    for (size_t i = 0; i < rows.size(); ++i) {
      SQL_RETURN_IF_ERROR(state_->CheckCancel());
      if (rows[i].to != nullptr) SQL_RETURN_IF_ERROR(InsertOrResolve(rows[i], inputs[i]));
    }
    return {};
  }

  // Does for many rows in few requests what Resolve() would do for each.
  SqlStatus PrepareKeys(std::vector<UniqueKey> keys, size_t rows) {
    SQL_RETURN_IF_ERROR(Fetch(keys, /*all=*/false));
    const auto may_be_taken = [this](const UniqueKey& key) {
      const auto known = fetched_.find(key.key);
      return known == fetched_.end() || known->second.has_value();
    };
    awaited_removers_ = !updates() && rows > 1;
    if (awaited_removers_) {
      // A row that another transaction is removing must not make DO NOTHING skip its key.
      txn::Txn& txn = state_->txn();
      const txn::Savepoint before_locks = txn.SetSavepoint();
      for (const UniqueKey& key : keys) {
        if (!may_be_taken(key)) continue;
        SQL_RETURN_IF_ERROR(
            state_->TxnError(txn.Lock(key.key, txn::AccessKind::kKeyShare).status()));
      }
      if (std::erase_if(keys, may_be_taken) > 0) SQL_RETURN_IF_ERROR(AwaitAndRelease(before_locks));
    }
    return state_->plan.acts && rows > kUpsertsLockedAlone ? LockKeys(keys) : SqlStatus();
  }

  // The locks go before the statement may start over, since it would keep them then.
  SqlStatus AwaitAndRelease(txn::Savepoint before_locks) {
    SQL_RETURN_IF_ERROR(state_->TxnError(state_->txn().AwaitLocks()));
    state_->txn().RollbackTo(before_locks);
    return state_->SettleLocks();
  }

  // Adds the keys to fetched_. Unless `all` is set, it stops after a few MiB of values.
  SqlStatus Fetch(const std::vector<UniqueKey>& keys, bool all) {
    if (state_->plan.acts) {
      SQL_RETURN_IF_ERROR(state_->SettleLocks());
      const Version snapshot = state_->txn().snapshot();
      if (std::exchange(fetched_at_, snapshot) != snapshot) fetched_.clear();
    }
    std::vector<Bytes> missing;
    for (const UniqueKey& key : keys) {
      if (!fetched_.contains(key.key)) missing.push_back(key.key);
    }
    if (missing.empty()) return {};
    auto values = all ? state_->txn().MultiGet(missing) : state_->txn().GetSome(missing);
    if (!values.ok()) return state_->TxnError(values.status());
    for (size_t i = 0; i < values->size(); ++i) {
      SQL_ASSIGN_OR_RETURN(HeldWrite own, StatementChanges::Of(state_).HeldBack(missing[i]));
      fetched_[std::move(missing[i])] = std::move(own.exists ? own.value : (*values)[i]);
    }
    return {};
  }

  bool updates() const { return insert_.on_conflict == planner::ConflictAction::kUpdate; }

  // This is enough against others that insert a key, and if it is there, leaves it to foreign keys.
  SqlStatus LockKeys(const std::vector<UniqueKey>& keys) {
    constexpr txn::AccessKind kMode = txn::AccessKind::kNoKeyUpdate;
    txn::Txn& txn = state_->txn();
    for (const UniqueKey& key : keys) {
      SQL_RETURN_IF_ERROR(state_->TxnError(updates() ? txn.Lock(key.key, kMode).status()
                                                     : txn.LockNewKey(key.key, kMode)));
    }
    return {};
  }

  // Returns the first of the keys that is taken and that ON CONFLICT handles; null if none is.
  SqlResult<const UniqueKey*> TakenArbiter(const ChangeTarget& target,
                                           const std::vector<UniqueKey>& keys) {
    SQL_RETURN_IF_ERROR(Fetch(keys, /*all=*/true));
    const auto taken = std::ranges::find_if(keys, [&](const UniqueKey& key) {
      return fetched_.at(key.key).has_value() && IsArbiter(target, *key.index);
    });
    return taken == keys.end() ? nullptr : &*taken;
  }

  struct Resolution {
    bool skips = false;
    Row existing = {};  // to be updated; empty if the new row is to be inserted
    bool all_free = false;
  };

  SqlResult<Resolution> Skip(const UniqueKey& taken) {
    SQL_RETURN_IF_ERROR(state_->CertifyReads(node_, {taken.key}));
    return Resolution{.skips = true};
  }

  SqlResult<Resolution> Resolve(ChangeTarget& target, const Row& row) {
    SQL_ASSIGN_OR_RETURN(const std::vector<UniqueKey> keys, target.writer.UniqueKeysOf(row));
    if (awaited_removers_) {
      SQL_ASSIGN_OR_RETURN(const UniqueKey* const seen, TakenArbiter(target, keys));
      if (seen != nullptr) return Skip(*seen);
    }
    const txn::Savepoint before_locks = state_->txn().SetSavepoint();
    SQL_RETURN_IF_ERROR(LockKeys(keys));
    SQL_ASSIGN_OR_RETURN(const UniqueKey* const taken, TakenArbiter(target, keys));
    if (taken != nullptr && !updates()) {
      // Others may change and delete it: as in PostgreSQL it is not locked.
      SQL_RETURN_IF_ERROR(AwaitAndRelease(before_locks));
      return Skip(*taken);
    }
    if (taken != nullptr) {
      SQL_ASSIGN_OR_RETURN(Row existing, ExistingRow(target, *taken, *fetched_.at(taken->key)));
      return Resolution{.existing = std::move(existing)};
    }
    for (const catalog::IndexDescriptor& index : target.table().secondary) {
      if (!index.is_exclusion() || !IsArbiter(target, index)) continue;
      SQL_ASSIGN_OR_RETURN(const bool excluded, target.writer.IsExcluded(index, row));
      if (excluded) return Resolution{.skips = true};
    }
    return Resolution{.all_free = std::ranges::none_of(keys, [this](const UniqueKey& key) {
                        return fetched_.at(key.key).has_value();
                      })};
  }

  SqlStatus InsertOrResolve(const PlacedChange& change, const Row& input) {
    Resolution found;
    SQL_RETURN_IF_ERROR(state_->WithLocks([&]() -> SqlStatus {
      SQL_ASSIGN_OR_RETURN(found, Resolve(*change.to, change.rows.after));
      return {};
    }));
    if (found.skips) return {};
    if (found.existing.empty()) {
      SQL_RETURN_IF_ERROR(CheckViews(change));
      return Write(change, input, found.all_free);
    }
    return UpdateExisting(change.to, std::move(found.existing), change.rows.after, input);
  }

  // Returns the row that has a key which is taken; `value` is what is stored under that key.
  SqlResult<Row> ExistingRow(const ChangeTarget& target, const UniqueKey& key, const Bytes& value) {
    const catalog::TableCodec& codec = target.writer.codec();
    Bytes row_key = key.key;
    Bytes row_bytes = value;
    if (!key.index->primary) {
      SQL_ASSIGN_OR_RETURN_BASE(row_key,
                                codec.RowKeyOf(codec.index(key.index->id), key.key, value));
    }
    SQL_ASSIGN_OR_RETURN(const bool written, written_keys_.Contains(row_key));
    SQL_ASSIGN_OR_RETURN(const bool changed, ChangedByOtherPart(row_key));
    if (written || changed) {
      return SqlStatus("21000", "ON CONFLICT DO UPDATE command cannot affect row a second time")
          .WithHint(
              "Ensure that no rows proposed for insertion within the same command have duplicate "
              "constrained values.");
    }
    if (!key.index->primary) {
      // Locked before it is read, and also when WHERE then passes it over: the statement's answer
      // follows from this row, so certification has to know of it.
      txn::Txn& txn = state_->txn();
      SQL_RETURN_IF_ERROR(
          state_->TxnError(txn.Lock(row_key, txn::AccessKind::kNoKeyUpdate).status()));
      auto row = txn.Get(row_key);
      if (!row.ok()) return state_->TxnError(row.status());
      if (!row->has_value()) return sql::InternalError("an index entry names a missing row");
      row_bytes = std::move(**row);
    }
    Row existing(target.table().columns.size());
    SQL_RETURN_IF_BASE_ERROR(
        sql::RowDecoder(catalog::RowColumnsOf(target.table())).Decode(row_bytes, existing.data()));
    return existing;
  }

  SqlStatus UpdateExisting(ChangeTarget* target, Row existing, const Row& proposed,
                           const Row& input) {
    Row buffer;
    Row both = target->AsNamed(existing, &buffer);
    const Row& excluded = target->AsNamed(proposed, &buffer);
    both.insert(both.end(), excluded.begin(), excluded.end());
    both.push_back(Datum::Int(target->table().oid));
    // First, so that the statement's own condition never sees a row that the policies hide.
    SQL_RETURN_IF_ERROR(CheckPolicies(binder::PolicyCheck::Moment::kConflict, both));
    for (const auto& [view, condition] : insert_.conflict_view_checks) {
      SQL_ASSIGN_OR_RETURN(const bool shown, state_->Passes(condition, both));
      if (!shown) return {"55000", "conflicting row is not visible through view \"" + view + "\""};
    }
    const uint64_t read_at = state_->before_images != nullptr ? state_->before_images->clock() : 0;
    SQL_ASSIGN_OR_RETURN(const bool passes, state_->Passes(insert_.conflict_where, both));
    if (!passes) return {};
    PlacedChange change{target, target, {std::move(existing), {}}};
    change.rows.after = change.rows.before;
    SQL_RETURN_IF_ERROR(Assign(insert_.conflict_set, both, *target, &change.rows.after));
    SQL_ASSIGN_OR_RETURN(const bool kept, Prepare(&change, /*may_move=*/false));
    if (!kept) return {};
    if (row_by_row_) SQL_RETURN_IF_ERROR(targets_.CheckUnchanged(change, read_at));
    return Write(change, input, false);
  }

  SqlStatus Write(const PlacedChange& placed, const Row& input, bool known_free) {
    const RowChange& change = placed.rows;
    TableWriter& writer = placed.to->writer;
    SQL_RETURN_IF_ERROR(writer.Apply({&change, 1}, known_free));
    SQL_RETURN_IF_ERROR(targets_.AfterRow(placed));
    for (const Row* row : {&change.before, &change.after}) {
      if (row->empty()) continue;
      SQL_ASSIGN_OR_RETURN(const auto outdated, writer.UniqueKeysOf(*row));
      for (const UniqueKey& key : outdated) fetched_.erase(key.key);
    }
    if (insert_.on_conflict == planner::ConflictAction::kUpdate) {
      SQL_RETURN_IF_ERROR(
          written_keys_.Insert(writer.codec().PrimaryKey(change.after.data())).status());
    }
    // In PostgreSQL an upserted row keeps the id of the transaction that locked it, which is not 0.
    const bool has_xmax = node_.returns_xmax && !change.before.empty();
    const uint32_t xmax =
        has_xmax ? std::max(1u, static_cast<uint32_t>(state_->txn().id().sequence)) : 0;
    return Return(placed, input, xmax);
  }

  const planner::Insert& insert_;
  size_t failed_at_ = 0;
  Row unplaced_;
  // What is under the unique keys of the current batch, as the statement has left them so far.
  std::unordered_map<Bytes, std::optional<Bytes>> fetched_;
  Version fetched_at_;
  bool awaited_removers_ = false;  // of the keys of the current batch
  // Of the rows that ON CONFLICT inserted or updated: DO UPDATE may not change one again.
  KeySet written_keys_;
  std::vector<IndexId> inferred_;  // the arbiters for this execution's parameters
};

}  // namespace

OperatorPtr BuildInsert(ExecState* state, const planner::Insert& node) {
  return std::make_unique<InsertOp>(state, node);
}

std::unique_ptr<RowInserter> MakeRowInserter(ExecState* state, const planner::Insert& node) {
  return std::make_unique<InsertOp>(state, node);
}

}  // namespace borealis::executor
