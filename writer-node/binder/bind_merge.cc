// Binds MERGE as a join of its source with its target, and a list of conditional actions.
#include <algorithm>

#include "writer-node/binder/bind_family.h"
#include "writer-node/binder/bind_modify.h"
#include "writer-node/binder/bind_rules.h"

namespace borealis::binder {
namespace {

void CheckWhensReachable(const std::vector<parser::MergeWhen>& whens) {
  bool ended[2] = {false, false};  // by `matched`
  for (const parser::MergeWhen& when : whens) {
    bool& unconditional = ended[when.matched ? 1 : 0];
    if (unconditional) {
      Fail("42601", "unreachable WHEN clause specified after unconditional WHEN clause");
    }
    unconditional = when.condition == nullptr;
  }
}

BoundMergeWhen BindWhen(Binder& binder, const BoundModify& merge, const parser::MergeWhen& when,
                        Scope* scope) {
  BoundMergeWhen out;
  out.matched = when.matched;
  out.action = when.action;
  if (when.condition != nullptr) {
    ExprPtr condition = binder.BindExpr(*when.condition, scope, Clause::kMergeWhen);
    out.condition =
        Check(sql::CoerceToBool(std::move(condition), "WHEN"), when.condition->location);
  }
  switch (when.action) {
    case parser::MergeAction::kInsert:
      out.set = BindInsertedRow(binder, merge, when.columns, when.values, when.overriding, scope);
      break;
    case parser::MergeAction::kUpdate:
      out.set = BindAssignments(binder, merge, when.set, scope);
      break;
    case parser::MergeAction::kDelete:
      binder.statement()->privileges.push_back({merge.table->oid, binder.check_as_, kNeedsDelete});
      break;
    case parser::MergeAction::kNothing:
      binder.statement()->privileges.push_back({merge.table->oid, binder.check_as_, kNeedsSelect});
      break;
  }
  return out;
}

}  // namespace

std::unique_ptr<BoundModify> BindMergeStmt(Binder& binder, const parser::MergeStmt& merge,
                                           Scope* outer) {
  CheckWhensReachable(merge.whens);
  auto out = BindTarget(binder, ModifyKind::kMerge, merge.table, merge.alias);
  auto join = std::make_unique<From>();
  join->kind = FromKind::kJoin;
  // WHEN NOT MATCHED sees the source only.
  Scope source(outer);
  join->left = binder.BindFrom(*merge.source, &source, nullptr);
  for (const ScopeRelation& relation : source.relations) {
    if (relation.alias != out->alias) continue;
    Fail("42712", "name \"" + out->alias + "\" specified more than once", -1, "",
         "The name is used both as MERGE target table and data source.");
  }
  Scope both = source;
  join->right = binder.TableFrom(out->table, merge.alias, &both, nullptr);
  both.relations.back().table_oid =
      IncludeDescendants(binder, merge.table, join->right.get(), nullptr);
  out->old_columns = join->right->columns;
  join->on = binder.BindPredicate(*merge.on, &both, Clause::kOn);
  for (const parser::MergeWhen& when : merge.whens) {
    out->whens.push_back(BindWhen(binder, *out, when, when.matched ? &both : &source));
    if (!when.matched) join->join = parser::JoinType::kLeft;
  }
  const auto does = [&merge](parser::MergeAction action) {
    return std::any_of(merge.whens.begin(), merge.whens.end(),
                       [action](const parser::MergeWhen& when) { return when.action == action; });
  };
  out->rules = BindRules(binder, out->table, does(parser::MergeAction::kUpdate),
                         does(parser::MergeAction::kDelete));
  out->from.push_back(std::move(join));
  return out;
}

}  // namespace borealis::binder
