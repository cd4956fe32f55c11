#include "writer-node/executor/statement_changes.h"

#include "writer-node/executor/deferrable_unique.h"
#include "writer-node/executor/foreign_key.h"
#include "writer-node/executor/pending_checks.h"

namespace borealis::executor {

StatementChanges& StatementChanges::Of(ExecState* state) {
  if (state->changes == nullptr) state->changes = std::make_shared<StatementChanges>(state);
  return *state->changes;
}

SqlStatus StatementChanges::Write(const Bytes& key, std::optional<Bytes> value,
                                  txn::AccessKind kind) {
  if (!hold_back_) {
    txn::Txn& txn = state_->txn();
    return state_->TxnError(value ? txn.Put(key, *value, kind) : txn.Delete(key, kind));
  }
  SQL_RETURN_IF_ERROR(state_->Charge(sizeof(HeldWrite) + key.size() + (value ? value->size() : 0)));
  held_back_.push_back({key, std::move(value), kind});
  latest_[held_back_.back().key] = &held_back_.back().value;
  return {};
}

const std::optional<Bytes>* StatementChanges::HeldBack(const Bytes& key) const {
  const auto found = latest_.find(key);
  return found == latest_.end() ? nullptr : found->second;
}

ChangeEvents* StatementChanges::AddEvents(const binder::RuleSet& all_rules, TableId table,
                                          int update_depth) {
  ChangeEvents& events = queue_.emplace_back();
  events.all_rules = &all_rules;
  events.rules = &all_rules.at(table);
  events.update_depth = update_depth;
  events.references.resize(events.rules->outbound.size());
  events.lost.resize(events.rules->inbound.size());
  events.unique.resize(events.rules->indexes.size());
  return &events;
}

SqlStatus StatementChanges::Finish() {
  hold_back_ = false;
  latest_.clear();
  for (; !held_back_.empty(); held_back_.pop_front()) {
    SQL_RETURN_IF_ERROR(state_->CheckCancel());
    HeldWrite& write = held_back_.front();
    SQL_RETURN_IF_ERROR(Write(write.key, std::move(write.value), write.kind));
  }
  for (; !queue_.empty(); queue_.pop_front()) {
    SQL_RETURN_IF_ERROR(Handle(&queue_.front()));
    state_->Release(queue_.front().charged);
  }
  // The commit follows at once. Checked here, an error that follows from a snapshot at the local
  // version is confirmed like any other of the statement.
  return state_->context.auto_commit ? RunPendingChecks(state_, /*all=*/true) : SqlStatus();
}

SqlStatus StatementChanges::Handle(ChangeEvents* events) {
  const binder::TableRules& rules = *events->rules;
  const catalog::TableDescriptor& table = *rules.table;
  const size_t queued = queue_.size();
  for (size_t i = 0; i < rules.inbound.size(); ++i) {
    SQL_RETURN_IF_ERROR(
        ApplyReferentialActions(state_, *events, rules.inbound[i], std::move(events->lost[i])));
  }
  changed_again_ |= queue_.size() > queued;
  for (size_t i = 0; i < rules.outbound.size(); ++i) {
    const binder::ForeignKeyRule& rule = rules.outbound[i];
    std::vector<Row>& values = events->references[i].rows;
    if (values.empty()) continue;
    if (IsDeferred(state_->txn(), *rule.constraint)) {
      Defer(&state_->txn(), {PendingCheck::Kind::kReferences, table.id, table.id,
                             rule.constraint->oid, std::move(values)});
      continue;
    }
    const ForeignKey key(state_, rule.child, rule.parent, *rule.constraint);
    SQL_RETURN_IF_ERROR(key.CheckReferences(values, changed_again_));
  }
  for (size_t i = 0; i < rules.indexes.size(); ++i) {
    std::vector<Row>& values = events->unique[i].rows;
    if (values.empty()) continue;
    const catalog::IndexDescriptor& index = table.secondary[i];
    const catalog::ConstraintDescriptor* constraint = table.ConstraintOf(index.id);
    if (constraint != nullptr && IsDeferred(state_->txn(), *constraint)) {
      Defer(&state_->txn(),
            {PendingCheck::Kind::kUnique, table.id, table.id, constraint->oid, std::move(values)});
      continue;
    }
    SQL_RETURN_IF_ERROR(CheckDeferrableUnique(state_, rules.table, index, values));
  }
  return {};
}

}  // namespace borealis::executor
