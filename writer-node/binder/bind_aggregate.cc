// Binds calls of aggregate functions and of GROUPING.
#include <algorithm>
#include <utility>

#include "writer-node/binder/bind_query.h"
#include "writer-node/binder/bind_routine.h"
#include "writer-node/binder/query_exprs.h"
#include "writer-node/binder/system_calls.h"

namespace borealis::binder {
namespace {

constexpr size_t kGroupingArgsMax = 31;

bool AllowsAggregates(Clause clause) {
  return clause == Clause::kSelect || clause == Clause::kHaving || clause == Clause::kOrderBy ||
         clause == Clause::kWindowDefinition || clause == Clause::kWindowArgs ||
         clause == Clause::kAggregateArgs;  // the enclosing call refuses one of its own level
}

bool ProvidesAny(const Binder& binder, const Scope& scope, const std::set<int>& ids) {
  for (const ScopeRelation& relation : scope.relations) {
    for (const ScopeColumn& column : relation.columns) {
      if (ids.count(column.id) > 0) return true;
    }
  }
  return scope.query != nullptr && std::any_of(ids.begin(), ids.end(), [&](int id) {
           const ColumnOrigin& origin = binder.origins_[static_cast<size_t>(id)];
           return origin.computed_by == scope.query || origin.owner == scope.query;
         });
}

// A call belongs to the innermost query whose columns it reads, or else to the one it stands in.
Query* QueryOfCall(const Binder& binder, const std::set<int>& used, Scope* scope, Clause clause,
                   const char* what, int location) {
  Scope* level = scope;
  while (level != nullptr && !ProvidesAny(binder, *level, used)) level = level->parent;
  if (level == nullptr || level == scope) {
    if (scope->query == nullptr || !AllowsAggregates(clause)) {
      FailInClause("42803", what, clause, location);
    }
    return scope->query;
  }
  if (level->query == nullptr) FailInClause("42803", what, Clause::kWhere, location);
  return level->query;
}

void BindAggregateOrder(Binder& binder, const parser::FunctionCall& call, Scope* scope,
                        AggregateSpec* spec) {
  for (const parser::SortItem& item : call.order_by) {
    ExprPtr key = binder.ResolveUnknown(binder.BindExpr(*item.expr, scope, Clause::kAggregateArgs));
    const auto same = [&](const ExprPtr& arg) {
      return sql::Equal(*arg, *key) || (arg->args.size() == 1 && sql::Equal(*arg->args[0], *key) &&
                                        arg->kind == sql::ExprKind::kRelabel);
    };
    if (spec->distinct && std::none_of(spec->args.begin(), spec->args.end(), same)) {
      Fail("42P10",
           "in an aggregate with DISTINCT, ORDER BY expressions must appear in argument list",
           item.expr->location);
    }
    const SortSpec sort = SortSpecOf(item, static_cast<int>(spec->order_by.size()), key->type);
    spec->order_by.emplace_back(std::move(key), sort);
  }
}

void BindAggregateArgs(Binder& binder, const parser::FunctionCall& call, const std::string& name,
                       Scope* scope, AggregateSpec* spec) {
  std::vector<ExprPtr> args = binder.BindExprs(call.args, scope, Clause::kAggregateArgs);
  if (call.filter != nullptr) {
    spec->filter = binder.BindPredicate(*call.filter, scope, Clause::kFilter);
  }
  if (call.within_group) {
    spec->direct_args = std::move(args);
    for (const parser::SortItem& item : call.order_by) {
      spec->args.push_back(binder.BindExpr(*item.expr, scope, Clause::kAggregateArgs));
    }
    ResolveAggregateCall(binder, call, name, spec);
    for (size_t i = 0; i < spec->args.size(); ++i) {
      spec->within_group.push_back(
          SortSpecOf(call.order_by[i], static_cast<int>(i), spec->args[i]->type));
    }
    return;
  }
  spec->args = std::move(args);
  spec->distinct = call.distinct;
  ResolveAggregateCall(binder, call, name, spec);
  BindAggregateOrder(binder, call, scope, spec);
  if (!spec->distinct) return;
  for (const ExprPtr& arg : spec->args) RequireEquality(arg->type, arg->location);
}

void CheckDirectArgs(const Binder& binder, const AggregateSpec& spec, const Scope* scope,
                     const Query* query) {
  for (const ExprPtr& arg : spec.direct_args) {
    std::set<int> used;
    CollectColumns(*binder.out_, *arg, &used);
    for (const Scope* inner = scope; inner->query != query; inner = inner->parent) {
      if (!ProvidesAny(binder, *inner, used)) continue;
      Fail("42803",
           "outer-level aggregate cannot contain a lower-level variable in its direct arguments",
           arg->location);
    }
  }
}

bool SameAggregate(const AggregateSpec& a, const AggregateSpec& b) {
  const auto same = [](const ExprPtr& x, const ExprPtr& y) {
    return sql::Equal(*x, *y) && !sql::IsVolatile(*x);
  };
  const auto same_order = [&](const auto& x, const auto& y) {
    return same(x.first, y.first) && x.second == y.second;
  };
  const bool same_filter =
      a.filter == nullptr || b.filter == nullptr ? a.filter == b.filter : same(a.filter, b.filter);
  return a.aggregate->oid == b.aggregate->oid && a.distinct == b.distinct && same_filter &&
         a.within_group == b.within_group && std::ranges::equal(a.args, b.args, same) &&
         std::ranges::equal(a.direct_args, b.direct_args, same) &&
         std::ranges::equal(a.order_by, b.order_by, same_order);
}

// Gives the result its arguments' collation: an explicit one first, then any but the default.
void InheritCollation(AggregateSpec* spec) {
  if (!sql::IsCollatable(spec->type)) return;
  auto source = std::ranges::find_if(spec->args, &sql::Expr::explicit_collation);
  if (source == spec->args.end()) {
    source = std::ranges::find_if(
        spec->args, [](const ExprPtr& arg) { return arg->type.collation != nullptr; });
  }
  if (source != spec->args.end()) spec->type.collation = (*source)->type.collation;
}

ExprPtr BindGrouping(Binder& binder, const parser::FunctionCall& call, Scope* scope,
                     Clause clause) {
  if (call.args.size() > kGroupingArgsMax) {
    Fail("54023", "GROUPING must have fewer than 32 arguments", call.location);
  }
  GroupingCall grouping;
  grouping.args = binder.BindExprs(call.args, scope, clause);
  std::set<int> used;
  for (const ExprPtr& arg : grouping.args) CollectColumns(*binder.out_, *arg, &used);
  Query* query = QueryOfCall(binder, used, scope, clause, "grouping operations", call.location);
  ExprPtr out =
      ComputedColumn(binder, query, ColumnRole::kAggregate, {sql::oid::kInt4, -1}, call.location);
  grouping.id = static_cast<int>(out->slot);
  query->aggregated = true;
  query->groupings.push_back(std::move(grouping));
  return out;
}

}  // namespace

void FailInClause(const char* sqlstate, const char* what, Clause clause, int location) {
  Fail(sqlstate,
       std::string(what) + " are not allowed in " +
           (clause == Clause::kOn ? "JOIN conditions" : ClauseName(clause)),
       location);
}

void ResolveAggregateCall(Binder& binder, const parser::FunctionCall& call, const std::string& name,
                          AggregateSpec* spec) {
  if (!call.arg_names.empty()) {
    Fail("0A000", "aggregates cannot use named arguments", call.location);
  }
  if (ResolveUserAggregate(binder, call, spec)) return InheritCollation(spec);
  const std::vector<sql::Type> direct = sql::TypesOf(spec->direct_args);
  const std::vector<sql::Type> given = sql::TypesOf(spec->args);
  const sql::ResolvedAggregate resolved =
      Check(call.within_group ? sql::ResolveOrderedAggregate(name, direct, given)
                              : sql::ResolveAggregate(name, call.star, given),
            call.location);
  RequireSystemFunction(binder, resolved.aggregate->oid, call.location);
  spec->aggregate = resolved.aggregate;
  spec->type = resolved.result_type;
  size_t position = 0;
  for (std::vector<ExprPtr>* list : {&spec->direct_args, &spec->args}) {
    for (ExprPtr& arg : *list) {
      arg = CoerceImplicitly(std::move(arg), resolved.parameter_types[position++]);
    }
  }
  InheritCollation(spec);
}

ExprPtr Binder::BindAggregate(const parser::FunctionCall& call, const std::string& name,
                              Scope* scope, Clause clause) {
  if (call.grouping) return BindGrouping(*this, call, scope, clause);
  if (call.over != nullptr) return BindWindowCall(*this, call, name, scope, clause);
  if (IsWindowFunction(name) && !(call.within_group && sql::IsAggregate(name))) {
    Fail("42809", "window function " + name + " requires an OVER clause", call.location);
  }
  if (call.within_group && !sql::IsAggregate(name) && sql::FunctionExists(name)) {
    Fail("42809", "WITHIN GROUP specified, but " + name + " is not an aggregate function",
         call.location);
  }
  AggregateSpec spec;
  // A default allows no aggregate, but a column in its arguments is the error that is reported.
  if (clause == Clause::kDefault) BindExprs(call.args, scope, clause);
  BindAggregateArgs(*this, call, name, scope, &spec);
  std::set<int> used;
  std::vector<ExprPtr> direct_args = std::exchange(spec.direct_args, {});  // they decide no level
  ForEachExpr(&spec, [&](ExprPtr* e) { CollectColumns(*out_, **e, &used); });
  spec.direct_args = std::move(direct_args);
  Query* query = QueryOfCall(*this, used, scope, clause, "aggregate functions", call.location);
  CheckDirectArgs(*this, spec, scope, query);
  ForEachExpr(&spec, [&](ExprPtr* e) {
    if (const sql::Expr* inner = FindComputed(*this, **e, query, ColumnRole::kAggregate)) {
      Fail("42803", "aggregate function calls cannot be nested", inner->location);
    }
  });
  ExprPtr out = ComputedColumn(*this, query, ColumnRole::kAggregate, spec.type, call.location);
  out->explicit_collation = sql::IsCollatable(spec.type) &&
                            std::ranges::any_of(spec.args, &sql::Expr::explicit_collation);
  for (const AggregateSpec& known : query->aggregates) {
    if (!SameAggregate(known, spec)) continue;
    out->slot = static_cast<uint32_t>(known.id);
    return out;
  }
  spec.id = static_cast<int>(out->slot);
  query->aggregated = true;
  query->aggregates.push_back(std::move(spec));
  return out;
}

}  // namespace borealis::binder
