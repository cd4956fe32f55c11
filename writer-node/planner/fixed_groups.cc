#include "writer-node/planner/fixed_groups.h"

#include <algorithm>

#include "writer-node/planner/equal_columns.h"
#include "writer-node/planner/key_condition.h"

namespace borealis::planner {

const sql::Expr* GroupKeyBehind(const Planner& planner, const binder::From& from, int id) {
  if (from.kind != binder::FromKind::kSubquery) return nullptr;
  const binder::Query& query = *from.query;
  const auto column = std::ranges::find(from.columns, id, &binder::BoundColumn::id);
  if (column == from.columns.end() || query.group_by.empty() || query.barrier ||
      !query.grouping_sets.empty() || !query.windows.empty() || !query.set_columns.empty() ||
      !query.distinct_on.empty() || query.limit != nullptr || query.offset != nullptr) {
    return nullptr;
  }
  const sql::Expr& output = *query.outputs[column - from.columns.begin()].expr;
  const auto key = std::ranges::find(query.group_by, ColumnIdOf(output), &binder::GroupKey::id);
  // Equal types and collations make the comparison that of the grouping.
  const bool plain = key != query.group_by.end() && key->expr->kind == sql::ExprKind::kColumn &&
                     key->expr->type == column->type;
  const binder::Statement& statement = *planner.statement_;
  return plain && !(statement.calls_volatile && binder::CallsVolatile(statement, from))
             ? key->expr.get()
             : nullptr;
}

FixedGroups::FixedGroups(Planner& planner, const binder::From& from,
                         const std::vector<Conjunct*>& conjuncts)
    : planner_(planner), query_(from.query.get()) {
  if (query_ != nullptr) Simplify(planner.statement_, from.query.get());
  for (Conjunct* conjunct : conjuncts) {
    const sql::Expr& condition = *conjunct->expr;
    const bool plain =
        conjunct->movable && IsPlainEquality(condition) && !sql::HasSubplans(condition);
    const auto keyed = plain ? AsKeyCondition(planner, from, condition) : std::nullopt;
    const size_t side = keyed && keyed->values[0] == condition.args[0].get() ? 1 : 0;
    const sql::Expr* key =
        keyed ? GroupKeyBehind(planner, from, ColumnIdOf(*condition.args[side])) : nullptr;
    if (key == nullptr) {
      rest_.push_back(conjunct);
      continue;
    }
    planner.made_exprs_.push_back(MakeEquality(*key, *keyed->values[0]));
    planner.fixed_keys_[query_].push_back(planner.made_exprs_.back().get());
  }
}

FixedGroups::~FixedGroups() {
  planner_.fixed_keys_.erase(query_);
}

std::span<const sql::Expr* const> FixedKeysOf(const Planner& planner, const binder::Query& query) {
  const auto found = planner.fixed_keys_.find(&query);
  if (found == planner.fixed_keys_.end()) return {};
  return found->second;
}

}  // namespace borealis::planner
