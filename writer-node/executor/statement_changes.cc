#include "writer-node/executor/statement_changes.h"

#include "writer-node/executor/before_images.h"
#include "writer-node/executor/code_host.h"
#include "writer-node/executor/deferrable_unique.h"
#include "writer-node/executor/foreign_key.h"
#include "writer-node/executor/pending_checks.h"
#include "writer-node/executor/triggers.h"

namespace borealis::executor {
namespace {

HeldWrite ParseHeldWrite(ByteView stored) {
  HeldWrite write{true, static_cast<txn::AccessKind>(stored[0]), std::nullopt};
  if (stored[1] != 0) write.value.emplace(stored.substr(2));
  return write;
}

}  // namespace

StatementChanges& StatementChanges::Of(ExecState* state) {
  if (state->changes == nullptr) state->changes = std::make_shared<StatementChanges>(state);
  return *state->changes;
}

SqlStatus StatementChanges::Write(const Bytes& key, std::optional<Bytes> value,
                                  txn::AccessKind kind) {
  if (!hold_back_) {
    SQL_RETURN_IF_ERROR(BeforeImages::BeforeWrite(state_, key));
    txn::Txn& txn = state_->txn();
    return state_->TxnError(value ? txn.Put(key, *value, kind) : txn.Delete(key, kind));
  }
  SQL_ASSIGN_OR_RETURN(const HeldWrite earlier, HeldBack(key));
  // As in the transaction, the stronger kind carries the write.
  if (earlier.exists && earlier.kind == txn::AccessKind::kUpdate) kind = earlier.kind;
  Bytes stored;
  PutU8(&stored, static_cast<uint8_t>(kind));
  PutU8(&stored, value ? 1 : 0);
  if (value) stored += *value;
  held_back_.Put(key, stored);
  return SpillError(held_back_.Spill());
}

SqlResult<HeldWrite> StatementChanges::HeldBack(const Bytes& key) const {
  if (!hold_back_) return HeldWrite();
  const auto found = held_back_.Find(key);
  SQL_RETURN_IF_ERROR(SpillError(found.status()));
  return found->has_value() ? ParseHeldWrite(**found) : HeldWrite();
}

SqlStatus StatementChanges::WriteHeldBack() {
  if (!std::exchange(hold_back_, false)) return {};
  for (spill::SpillMap::Cursor held(held_back_, {}, {}, /*reverse=*/false);;) {
    SQL_RETURN_IF_ERROR(state_->CheckCancel());
    const Result<bool> more = held.Next();
    SQL_RETURN_IF_ERROR(SpillError(more.status()));
    if (!*more) break;
    HeldWrite write = ParseHeldWrite(held.value());
    SQL_RETURN_IF_ERROR(Write(Bytes(held.key()), std::move(write.value), write.kind));
  }
  held_back_.Clear();
  return {};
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
  SQL_RETURN_IF_ERROR(state_->WithLocks([this] { return WriteHeldBack(); }));
  if (state_->before_images != nullptr) state_->before_images->StopHiding();
  for (; !queue_.empty(); queue_.pop_front())
    SQL_RETURN_IF_ERROR(state_->WithLocks([this] { return Handle(&queue_.front()); }));
  if (state_->before_images != nullptr) state_->before_images->StopWatching();
  if (triggers != nullptr) SQL_RETURN_IF_ERROR(triggers->FireAll());
  // A deferred trigger may still mend what a deferred constraint would reject.
  if (state_->plan.code.runs && state_->context.code->deferred_triggers != nullptr) return {};
  // The commit follows at once. Checked here, an error that follows from a snapshot at the local
  // version is confirmed like any other of the statement.
  if (!state_->context.auto_commit) return {};
  return state_->WithLocks([this] { return RunPendingChecks(state_, /*all=*/true); });
}

SqlStatus StatementChanges::Handle(ChangeEvents* events) {
  const binder::TableRules& rules = *events->rules;
  const catalog::TableDescriptor& table = *rules.table;
  const size_t queued = queue_.size();
  for (size_t i = 0; i < rules.inbound.size(); ++i) {
    SQL_RETURN_IF_ERROR(
        ApplyReferentialActions(state_, *events, rules.inbound[i], events->lost[i]));
  }
  changed_again_ |= queue_.size() > queued;
  for (size_t i = 0; i < rules.outbound.size(); ++i) {
    const binder::ForeignKeyRule& rule = rules.outbound[i];
    const ValueList& values = events->references[i];
    if (values.empty()) continue;
    if (IsDeferred(state_->txn(), *rule.constraint)) {
      SQL_RETURN_IF_ERROR(
          Defer(state_, {PendingCheck::Kind::kReferences, table.id, table.id, rule.constraint->oid},
                values));
      continue;
    }
    const ForeignKey key(state_, rule.child, rule.parent, *rule.constraint);
    SQL_RETURN_IF_ERROR(values.ForEachBatch(
        [&](const std::vector<Row>& batch) { return key.CheckReferences(batch, changed_again_); }));
  }
  for (size_t i = 0; i < rules.indexes.size(); ++i) {
    const ValueList& values = events->unique[i];
    if (values.empty()) continue;
    const catalog::IndexDescriptor& index = table.secondary[i];
    const catalog::ConstraintDescriptor* constraint = table.ConstraintOf(index.id);
    if (constraint != nullptr && IsDeferred(state_->txn(), *constraint)) {
      SQL_RETURN_IF_ERROR(Defer(
          state_, {PendingCheck::Kind::kUnique, table.id, table.id, constraint->oid}, values));
      continue;
    }
    SQL_RETURN_IF_ERROR(values.ForEachBatch([&](const std::vector<Row>& batch) {
      return CheckDeferrableUnique(state_, rules.table, index, batch);
    }));
  }
  return {};
}

}  // namespace borealis::executor
