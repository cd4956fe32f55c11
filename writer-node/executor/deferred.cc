#include "writer-node/executor/deferred.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include "writer-node/catalog/inheritance.h"
#include "writer-node/executor/deferrable_unique.h"
#include "writer-node/executor/foreign_key.h"
#include "writer-node/executor/pending_checks.h"

namespace borealis::executor {
namespace {

// Checks that are overtaken this often give up with 40001.
constexpr int kCheckTurnsMax = 64;

struct ConstraintModes {
  std::optional<bool> all_deferred;
  std::map<catalog::Oid, bool> deferred;  // set by name since the last ALL
};

// All values of one check, so that many small statements cost little memory and one look-up.
struct PendingValues {
  PendingCheck check;
  ValueList values;
  std::vector<std::pair<size_t, size_t>> ranges;  // of `values`: those that were not rolled back
};

// Shared, so that the list can be saved for undo without copying the values.
using PendingList = std::vector<std::shared_ptr<PendingValues>>;

struct DeferredState {
  ConstraintModes modes;
  PendingList pending;
};

DeferredState* FindDeferredState(txn::Txn* txn) {
  return static_cast<DeferredState*>(txn->deferred().get());
}

DeferredState* DeferredStateOf(txn::Txn* txn) {
  if (txn->deferred() == nullptr) txn->deferred() = std::make_shared<DeferredState>();
  return FindDeferredState(txn);
}

const catalog::ConstraintDescriptor* ConstraintByOid(const catalog::TablePtr& table,
                                                     catalog::Oid oid) {
  if (table == nullptr) return nullptr;
  const auto found = std::find_if(table->constraints.begin(), table->constraints.end(),
                                  [oid](const auto& constraint) { return constraint.oid == oid; });
  return found == table->constraints.end() ? nullptr : &*found;
}

SqlStatus RunCheck(ExecState* state, const PendingCheck& check, const std::vector<Row>& values) {
  const catalog::CatalogSnapshot& catalog = *state->context.snapshot;
  const catalog::TablePtr table = catalog.FindTable(check.owner);
  const catalog::ConstraintDescriptor& constraint = *ConstraintByOid(table, check.constraint);
  if (check.kind == PendingCheck::Kind::kUnique) {
    return CheckDeferrableUnique(state, table, *table->FindIndex(constraint.index), values);
  }
  const catalog::TablePtr parent = catalog.FindTable(constraint.ref_table);
  if (parent == nullptr) return sql::InternalError("a foreign key's table is missing");
  const ForeignKey key(state, table, parent, constraint);
  return check.kind == PendingCheck::Kind::kReferences ? key.CheckReferences(values, true)
                                                       : key.CheckUnreferenced(values, false);
}

// Requires that the constraint exists.
SqlStatus RunCheckOnAll(ExecState* state, const PendingValues& pending) {
  const auto run = [&](const std::vector<Row>& batch) {
    return RunCheck(state, pending.check, batch);
  };
  for (const auto& [begin, end] : pending.ranges) {
    SQL_RETURN_IF_ERROR(pending.values.ForEachBatch(begin, end, run));
  }
  return {};
}

void ReplacePending(txn::Txn* txn, PendingList kept) {
  DeferredState* deferred = FindDeferredState(txn);
  txn->OnUndo([deferred, before = std::exchange(deferred->pending, std::move(kept))] {
    deferred->pending = before;
  });
}

SqlResult<catalog::SnapshotPtr> CatalogOfStatement(const ExecContext& context) {
  const Result<catalog::SnapshotPtr> catalog = context.catalog->ForTxn(context.txn);
  if (!catalog.ok()) return FromTxn(catalog.status(), *context.txn, context.snapshot.get());
  return (*catalog)->ForDatabase(context.snapshot->database().oid);
}

// In read committed the checks see what has been committed since the last statement, and run again
// if they had to wait for a row that then changed.
SqlStatus RunChecksAsStatement(ExecContext context, bool all) {
  txn::Txn& txn = *context.txn;
  txn.BeginStatement();
  const planner::Plan no_plan;
  for (int turn = 1;; ++turn) {
    SQL_ASSIGN_OR_RETURN(context.snapshot, CatalogOfStatement(context));
    ExecState state(no_plan, context);
    SqlStatus status = RunPendingChecks(&state, all);
    if (status.ok() || txn.failure() != txn::FailureKind::kStaleStatement ||
        turn == kCheckTurnsMax) {
      return status;
    }
    txn.RestartStatement();
  }
}

// Returns all constraints of that name in the first schema that has one, with those that belong to
// them in partitions.
SqlResult<std::vector<const catalog::ConstraintDescriptor*>> FindConstraints(
    const catalog::CatalogSnapshot& catalog, const parser::RelationName& name,
    const std::vector<std::string>& search_path) {
  if (!name.catalog.empty() && name.catalog != catalog.database().name) {
    return SqlStatus("0A000", "cross-database references are not implemented: \"" + name.catalog +
                                  "." + name.schema + "." + name.name + "\"");
  }
  if (!name.schema.empty() && catalog.FindSchema(name.schema) == nullptr) {
    return SqlStatus("3F000", "schema \"" + name.schema + "\" does not exist");
  }
  std::vector<const catalog::ConstraintDescriptor*> found;
  for (const std::string& schema : name.schema.empty() ? search_path : std::vector{name.schema}) {
    for (const auto& [id, table] : catalog.tables()) {
      if (table->schema != schema) continue;
      const auto* constraint = table->FindConstraint(name.name);
      if (constraint == nullptr) continue;
      found.push_back(constraint);
      std::set<catalog::Oid> above{constraint->oid};
      for (const catalog::TablePtr& partition : catalog::DescendantsOf(catalog, *table)) {
        for (const catalog::ConstraintDescriptor& copy : partition->constraints) {
          if (!above.contains(copy.parent)) continue;
          above.insert(copy.oid);
          found.push_back(&copy);
        }
      }
    }
    if (!found.empty()) return found;
  }
  return SqlStatus("42704", "constraint \"" + name.name + "\" does not exist");
}

}  // namespace

bool IsDeferred(txn::Txn& txn, const catalog::ConstraintDescriptor& constraint) {
  if (!constraint.deferrable) return false;
  const DeferredState* state = FindDeferredState(&txn);
  if (state == nullptr) return constraint.initially_deferred;
  const auto named = state->modes.deferred.find(constraint.oid);
  if (named != state->modes.deferred.end()) return named->second;
  return state->modes.all_deferred.value_or(constraint.initially_deferred);
}

SqlStatus Defer(ExecState* state, const PendingCheck& check, const ValueList& values) {
  txn::Txn& txn = state->txn();
  PendingList& list = DeferredStateOf(&txn)->pending;
  auto found = std::ranges::find_if(list, [&](const auto& other) { return other->check == check; });
  if (found == list.end()) {
    found = list.insert(list.end(), std::make_shared<PendingValues>());
    (*found)->check = check;
    txn.OnUndo([&list] { list.pop_back(); });
  }
  // It outlives the action below: the list holds it, or a later action that restores the list.
  PendingValues* const pending = found->get();
  const size_t begin = pending->values.size();
  SQL_RETURN_IF_ERROR(values.ForEachBatch([&](std::vector<Row>& batch) -> SqlStatus {
    for (Row& row : batch) SQL_RETURN_IF_ERROR(pending->values.Add(*state, std::move(row)));
    return {};
  }));
  auto& ranges = pending->ranges;
  if (ranges.empty() || ranges.back().second != begin) ranges.emplace_back(begin, begin);
  ranges.back().second = pending->values.size();
  txn.OnUndo([&ranges, begin] {
    ranges.back().second = begin;
    if (ranges.back().first == begin) ranges.pop_back();
  });
  return {};
}

SqlStatus RunPendingChecks(ExecState* state, bool all) {
  txn::Txn& txn = state->txn();
  if (!HasDeferredChecks(&txn)) return {};
  DeferredState* deferred = FindDeferredState(&txn);
  PendingList kept;
  for (const auto& pending : deferred->pending) {
    const PendingCheck& check = pending->check;
    const catalog::TablePtr table = state->context.snapshot->FindTable(check.owner);
    const auto* constraint = ConstraintByOid(table, check.constraint);
    if (constraint == nullptr) continue;  // it was dropped
    if (!all && IsDeferred(txn, *constraint)) {
      kept.push_back(pending);
      continue;
    }
    SQL_RETURN_IF_ERROR(RunCheckOnAll(state, *pending));
  }
  ReplacePending(&txn, std::move(kept));
  return {};
}

bool HasDeferredChecks(txn::Txn* txn) {
  const DeferredState* state = FindDeferredState(txn);
  return state != nullptr && !state->pending.empty();
}

SqlStatus CheckDeferredConstraints(const ExecContext& context) {
  return HasDeferredChecks(context.txn) ? RunChecksAsStatement(context, true) : SqlStatus();
}

SqlStatus SetConstraints(const ExecContext& context, const std::vector<parser::RelationName>& names,
                         const std::vector<std::string>& search_path, bool deferred) {
  DeferredState* state = DeferredStateOf(context.txn);
  ConstraintModes modes = names.empty() ? ConstraintModes{deferred, {}} : state->modes;
  context.txn->BeginStatement();
  for (const parser::RelationName& name : names) {
    SQL_ASSIGN_OR_RETURN(const catalog::SnapshotPtr catalog, CatalogOfStatement(context));
    SQL_ASSIGN_OR_RETURN(const auto constraints, FindConstraints(*catalog, name, search_path));
    for (const catalog::ConstraintDescriptor* constraint : constraints) {
      if (deferred && !constraint->deferrable) {
        return {"42809", "constraint \"" + name.name + "\" is not deferrable"};
      }
      modes.deferred[constraint->oid] = deferred;
    }
  }
  context.txn->OnUndo(
      [state, before = std::exchange(state->modes, std::move(modes))] { state->modes = before; });
  if (deferred || state->pending.empty()) return {};
  return RunChecksAsStatement(context, false);
}

// PostgreSQL queues a unique check only for a row that has met a duplicate. A check that passes
// here need not run again: it leaves its locks, so no other transaction can add such a row.
SqlStatus CheckNoPendingChecks(const ExecContext& context, const catalog::TableDescriptor& table,
                               std::string_view command) {
  if (!HasDeferredChecks(context.txn)) return {};
  const planner::Plan no_plan;
  ExecState state(no_plan, context);
  PendingList kept;
  for (const auto& pending : FindDeferredState(context.txn)->pending) {
    const PendingCheck& check = pending->check;
    if (check.changed != table.id) {
      kept.push_back(pending);
      continue;
    }
    if (check.kind == PendingCheck::Kind::kUnique) {
      if (ConstraintByOid(context.snapshot->FindTable(check.owner), check.constraint) == nullptr)
        continue;
      SqlStatus checked = RunCheckOnAll(&state, *pending);
      if (checked.ok()) continue;
      if (!checked.sqlstate().starts_with("23")) return checked;
    }
    return {"55006", "cannot " + std::string(command) + " \"" + table.name +
                         "\" because it has pending trigger events"};
  }
  SQL_RETURN_IF_ERROR(state.SettleLocks());
  ReplacePending(context.txn, std::move(kept));
  return {};
}

}  // namespace borealis::executor
