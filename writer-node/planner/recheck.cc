#include "writer-node/planner/recheck.h"

#include <algorithm>
#include <utility>

namespace borealis::planner {
namespace {

bool Draws(const binder::Statement& statement, const ExprPtr& expr) {
  bool draws = false;
  if (expr == nullptr) return false;
  binder::VisitDeep(statement, *expr, [&draws](const sql::Expr& e) {
    draws |= e.function != nullptr && e.function->name == binder::kNextValName;
  });
  return draws;
}

// An INSERT computes its rows before it waits for anything, so a second run may reuse the values
// that they drew. That does not hold for what it computes after a wait.
bool DrawsOnlyForNewRows(const binder::Statement& statement) {
  const binder::BoundModify* insert = statement.modify.get();
  if (insert == nullptr || insert->kind != binder::ModifyKind::kInsert) return false;
  const auto draws = [&statement](const auto& entry) { return Draws(statement, entry.second); };
  return std::ranges::none_of(statement.ctes, [](const auto& cte) { return !!cte->modify; }) &&
         std::ranges::none_of(insert->conflict_set.columns, draws) &&
         std::ranges::none_of(insert->conflict_set.records, draws) &&
         !Draws(statement, insert->conflict_where) &&
         std::ranges::none_of(insert->returning, [&statement](const binder::OutputColumn& output) {
           return Draws(statement, output.expr);
         });
}

std::vector<size_t> SlotsAmong(const std::vector<binder::BoundColumn>& columns,
                               const std::vector<int>& ids) {
  std::vector<size_t> slots;
  for (const binder::BoundColumn& column : columns) {
    const auto found = std::ranges::find(ids, column.id);
    if (found == ids.end()) throw PlanFailure{sql::InternalError("a locked column is missing")};
    slots.push_back(static_cast<size_t>(found - ids.begin()));
  }
  return slots;
}

// Returns the slots of locked rows that the expression reads and that an update can change. A row
// is found by its primary key, so that stays.
std::vector<size_t> ChangeableSlots(const Recheck& recheck, const std::set<int>& read,
                                    const std::vector<int>& ids) {
  std::vector<size_t> slots;
  for (const LockedRow& row : recheck.rows) {
    for (size_t i = 0; i < row.slots.size(); ++i) {
      const bool in_key = row.family == nullptr &&
                          std::ranges::count(row.table->primary.columns, row.table->columns[i].id,
                                             &catalog::IndexColumn::column) > 0;
      if (!in_key && read.contains(ids[row.slots[i]])) slots.push_back(row.slots[i]);
    }
  }
  return slots;
}

// Returns one without an expression if no change can affect it.
DependentExpr MakeDependent(Planner& planner, const Recheck& recheck, const sql::Expr& expr,
                            const std::vector<int>& ids) {
  std::set<int> read;
  binder::CollectColumns(*planner.statement_, expr, &read);
  DependentExpr made{nullptr, ChangeableSlots(recheck, read, ids), sql::IsVolatile(expr)};
  if (!made.slots.empty() || made.is_volatile) made.expr = planner.Lower(expr, ids);
  return made;
}

// A second scan leaves out volatile expressions, but not those that hide the call in a sub-select.
bool CanBeProbed(const binder::Statement& statement, const sql::Expr& expr) {
  return sql::IsVolatile(expr) || !binder::CallsVolatile(statement, expr);
}

class RecheckPlanner {
 public:
  RecheckPlanner(Planner& planner, std::span<const binder::From* const> locked,
                 const std::vector<int>& ids, Recheck* out)
      : planner_(planner), locked_(locked), ids_(ids), out_(*out) {}

  void AddCondition(const sql::Expr* condition) {
    if (condition == nullptr) return;
    if (condition->kind == sql::ExprKind::kAnd) {
      for (const ExprPtr& part : condition->args) AddCondition(part.get());
      return;
    }
    out_.may_rescan &= CanBeProbed(*planner_.statement_, *condition);
    DependentExpr made = MakeDependent(planner_, out_, *condition, ids_);
    if (made.expr != nullptr) out_.conditions.push_back(std::move(made));
  }

  // A policy comes first, so that the statement's own conditions never see a row that it hides.
  void AddItem(const binder::From& from) {
    if (!HoldsLocked(from)) return AddOther(from);
    AddCondition(from.policy.get());
    if (from.kind == binder::FromKind::kJoin) {
      AddItem(*from.left);
      AddItem(*from.right);
      // The target of MERGE is the one nullable side that is locked: a row that fails is unmatched.
      const bool drops = from.join == parser::JoinType::kInner ||
                         (from.join == parser::JoinType::kLeft && HoldsLocked(*from.right));
      if (drops) {
        AddCondition(from.on.get());
      } else if (from.on != nullptr) {
        AddOpaque(binder::OuterColumns(*planner_.statement_, *from.on));
      }
    }
    AddCondition(from.filter.get());
  }

 private:
  bool HoldsLocked(const binder::From& from) const {
    if (from.kind != binder::FromKind::kJoin) return std::ranges::count(locked_, &from) > 0;
    return HoldsLocked(*from.left) || HoldsLocked(*from.right);
  }

  void AddOther(const binder::From& from) {
    out_.may_rescan &= !binder::CallsVolatile(*planner_.statement_, from);
    AddOpaque(binder::OuterColumns(*planner_.statement_, from));
  }

  void AddOpaque(const std::map<int, sql::Type>& columns) {
    std::set<int> read;
    for (const auto& [id, type] : columns) read.insert(id);
    for (const size_t slot : ChangeableSlots(out_, read, ids_)) out_.opaque_slots.push_back(slot);
  }

  Planner& planner_;
  const std::span<const binder::From* const> locked_;
  const std::vector<int>& ids_;
  Recheck& out_;
};

}  // namespace

bool HasEffects(const binder::Statement& statement) {
  const binder::CodeUse& code = statement.code;
  return code.runs || code.has_effects || (code.draws && !DrawsOnlyForNewRows(statement));
}

std::unique_ptr<Recheck> PlanRecheck(Planner& planner, std::span<const binder::From* const> locked,
                                     const std::vector<binder::FromPtr>& items,
                                     const sql::Expr* where, const std::vector<int>& ids) {
  auto recheck = std::make_unique<Recheck>();
  recheck->may_rescan = true;
  for (const binder::From* from : locked) {
    recheck->rows.push_back({from->table, SlotsAmong(from->columns, ids), from->family,
                             SlotsAmong(from->system_columns, ids)});
  }
  RecheckPlanner parts(planner, locked, ids, recheck.get());
  for (const binder::FromPtr& item : items) parts.AddItem(*item);
  parts.AddCondition(where);
  return recheck;
}

void AddRecheckedOutputs(Planner& planner, const binder::Query& query, const std::vector<int>& ids,
                         Recheck* recheck) {
  for (const binder::OutputColumn& output : query.outputs) {
    recheck->may_rescan &= CanBeProbed(*planner.statement_, *output.expr);
    recheck->outputs.push_back(MakeDependent(planner, *recheck, *output.expr, ids));
  }
}

}  // namespace borealis::planner
