// The operator for INSERT, with ON CONFLICT.
#include <algorithm>
#include <unordered_map>

#include "writer-node/executor/before_images.h"
#include "writer-node/executor/dml.h"
#include "writer-node/executor/insert_rows.h"
#include "writer-node/executor/spilling_sets.h"

namespace borealis::executor {
namespace {

class InsertOp final : public DmlOp, public RowInserter {
 public:
  InsertOp(ExecState* state, const planner::Insert& node)
      : DmlOp(state, node), insert_(node), written_keys_(*state) {}

  SqlStatus BeginInserts() override { return BeginChanges(); }
  SqlStatus EndInserts() override { return triggers_.End(); }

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

 private:
  // The error is that of the first row that has one, as if they were inserted one by one.
  SqlStatus InsertTogether(std::span<const Row> inputs) {
    std::vector<RowChange> changes;
    std::vector<size_t> sources;  // positions in `inputs`, parallel to `changes`
    SqlStatus invalid;
    for (failed_at_ = 0; failed_at_ < inputs.size(); ++failed_at_) {
      SqlResult<Row> row = NewRow(inputs[failed_at_]);
      if (!row.ok()) {
        invalid = row.status();
        break;
      }
      if (row->empty()) continue;
      changes.push_back({{}, std::move(*row)});
      sources.push_back(failed_at_);
    }
    if (state_->txn().failure() != txn::FailureKind::kNone && !invalid.ok()) return invalid;
    if (SqlStatus written = table().is_view() ? SqlStatus() : writer_.Apply(changes);
        !written.ok()) {
      failed_at_ = sources[std::min(writer_.failed_at(), sources.size() - 1)];
      return written;
    }
    SQL_RETURN_IF_ERROR(invalid);
    for (size_t i = 0; i < changes.size(); ++i) {
      SQL_RETURN_IF_ERROR(triggers_.AfterRow({}, changes[i].after));
      SQL_RETURN_IF_ERROR(Return(changes[i].after, inputs[sources[i]]));
    }
    return {};
  }

  SqlStatus Run(const Spool& inputs) override {
    if (node_.reads_between_writes && state_->before_images == nullptr)
      StatementChanges::Of(state_).HoldBackWrites();
    const bool resolves = insert_.on_conflict != planner::ConflictAction::kError;
    return inputs.ForEachBatch(row_by_row_ ? 1 : kWriteBatchRows,
                               [&](const std::vector<Row>& batch) {
                                 return resolves ? ResolveBatch(batch) : InsertBatch(batch);
                               });
  }

  // Returns an empty row if the filter or a trigger rejects it.
  SqlResult<Row> NewRow(const Row& input) {
    SQL_RETURN_IF_ERROR(state_->CheckCancel());
    Row row(table().columns.size());
    SQL_RETURN_IF_ERROR(Assign(insert_.set, input, &row));
    SQL_ASSIGN_OR_RETURN(const bool wanted, state_->Passes(insert_.filter, row));
    if (!wanted) return Row();
    SQL_ASSIGN_OR_RETURN(const bool kept, Prepare({}, &row));
    if (!kept) return Row();
    return row;
  }

  // Each row must see those before it, so they are written one by one, but their keys are fetched
  // together. A single row is locked before anything is read, to see what the lock's holder left.
  SqlStatus ResolveBatch(std::span<const Row> inputs) {
    std::vector<Row> rows;
    std::vector<UniqueKey> all_keys;
    for (const Row& input : inputs) {
      SQL_ASSIGN_OR_RETURN(rows.emplace_back(), NewRow(input));
      if (inputs.size() == 1 || rows.back().empty()) continue;
      SQL_ASSIGN_OR_RETURN(const auto keys, writer_.UniqueKeysOf(rows.back()));
      all_keys.insert(all_keys.end(), keys.begin(), keys.end());
    }
    fetched_.clear();
    SQL_RETURN_IF_ERROR(Fetch(all_keys, /*all=*/false));
    for (size_t i = 0; i < rows.size(); ++i) {
      SQL_RETURN_IF_ERROR(state_->CheckCancel());
      if (!rows[i].empty()) SQL_RETURN_IF_ERROR(InsertOrResolve(std::move(rows[i]), inputs[i]));
    }
    return {};
  }

  // Adds the keys to fetched_. Unless `all` is set, it stops after a few MiB of values.
  SqlStatus Fetch(const std::vector<UniqueKey>& keys, bool all) {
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

  SqlStatus InsertOrResolve(Row row, const Row& input) {
    SQL_ASSIGN_OR_RETURN(const std::vector<UniqueKey> keys, writer_.UniqueKeysOf(row));
    txn::Txn& txn = state_->txn();
    const txn::Savepoint before_locks = txn.SetSavepoint();
    for (const UniqueKey& key : keys) {
      // This is enough against others that insert it, and if it is there, leaves it to foreign
      // keys. Writing a new row takes UPDATE.
      SQL_RETURN_IF_ERROR(
          state_->TxnError(txn.Lock(key.key, txn::AccessKind::kNoKeyUpdate).status()));
    }
    SQL_RETURN_IF_ERROR(Fetch(keys, /*all=*/true));
    bool all_free = true;
    for (const UniqueKey& key : keys) {
      const std::optional<Bytes>& value = fetched_.at(key.key);
      if (!value.has_value()) continue;
      all_free = false;
      const std::vector<IndexId>& arbiters = insert_.arbiters;
      if (std::find(arbiters.begin(), arbiters.end(), key.index->id) == arbiters.end()) continue;
      if (insert_.on_conflict == planner::ConflictAction::kNothing) {
        // Others may change and delete it: as in PostgreSQL it is not locked.
        txn.RollbackTo(before_locks);
        return state_->CertifyReads(node_, {key.key});
      }
      SQL_ASSIGN_OR_RETURN(Row existing, ExistingRow(key, *value));
      return UpdateExisting(std::move(existing), row, input);
    }
    for (const IndexId arbiter : insert_.arbiters) {
      const catalog::IndexDescriptor& index = *table().FindIndex(arbiter);
      if (!index.is_exclusion()) continue;
      SQL_ASSIGN_OR_RETURN(const bool excluded, writer_.IsExcluded(index, row));
      if (excluded) return {};
    }
    return Write({{}, std::move(row)}, input, all_free);
  }

  // Returns the row that has a key which is taken; `value` is what is stored under that key.
  SqlResult<Row> ExistingRow(const UniqueKey& key, const Bytes& value) {
    const catalog::TableCodec& codec = writer_.codec();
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
    Row existing(table().columns.size());
    SQL_RETURN_IF_BASE_ERROR(
        sql::RowDecoder(catalog::RowColumnsOf(table())).Decode(row_bytes, existing.data()));
    return existing;
  }

  SqlStatus UpdateExisting(Row existing, const Row& proposed, const Row& input) {
    Row both = existing;
    both.insert(both.end(), proposed.begin(), proposed.end());
    // First, so that the statement's own condition never sees a row that the policies hide.
    SQL_RETURN_IF_ERROR(CheckPolicies(binder::PolicyCheck::Moment::kConflict, existing));
    const uint64_t read_at = state_->before_images != nullptr ? state_->before_images->clock() : 0;
    SQL_ASSIGN_OR_RETURN(const bool passes, state_->Passes(insert_.conflict_where, both));
    if (!passes) return {};
    Row updated = existing;
    SQL_RETURN_IF_ERROR(Assign(insert_.conflict_set, both, &updated));
    SQL_ASSIGN_OR_RETURN(const bool kept, Prepare(existing, &updated));
    if (!kept) return {};
    if (row_by_row_)
      SQL_RETURN_IF_ERROR(CheckNotChangedByCode(
          *state_, writer_.codec().PrimaryKey(existing.data()), read_at, /*deletes=*/false));
    return Write({std::move(existing), std::move(updated)}, input, false);
  }

  SqlStatus Write(const RowChange& change, const Row& input, bool known_free) {
    SQL_RETURN_IF_ERROR(writer_.Apply({&change, 1}, known_free));
    SQL_RETURN_IF_ERROR(triggers_.AfterRow(change.before, change.after));
    for (const Row* row : {&change.before, &change.after}) {
      if (row->empty()) continue;
      SQL_ASSIGN_OR_RETURN(const auto outdated, writer_.UniqueKeysOf(*row));
      for (const UniqueKey& key : outdated) fetched_.erase(key.key);
    }
    if (insert_.on_conflict == planner::ConflictAction::kUpdate) {
      SQL_RETURN_IF_ERROR(
          written_keys_.Insert(writer_.codec().PrimaryKey(change.after.data())).status());
    }
    // In PostgreSQL an upserted row keeps the id of the transaction that locked it, which is not 0.
    const bool has_xmax = node_.returns_xmax && !change.before.empty();
    const uint32_t xmax =
        has_xmax ? std::max(1u, static_cast<uint32_t>(state_->txn().id().sequence)) : 0;
    return Return(change.after, input, xmax);
  }

  const planner::Insert& insert_;
  size_t failed_at_ = 0;
  // What is under the unique keys of the current batch, as the statement has left them so far.
  std::unordered_map<Bytes, std::optional<Bytes>> fetched_;
  // Of the rows that ON CONFLICT inserted or updated: DO UPDATE may not change one again.
  KeySet written_keys_;
};

}  // namespace

OperatorPtr BuildInsert(ExecState* state, const planner::Insert& node) {
  return std::make_unique<InsertOp>(state, node);
}

std::unique_ptr<RowInserter> MakeRowInserter(ExecState* state, const planner::Insert& node) {
  return std::make_unique<InsertOp>(state, node);
}

}  // namespace borealis::executor
