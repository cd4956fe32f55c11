// Binds calls of aggregate functions.
#include <set>

#include "writer-node/binder/binder_impl.h"

namespace borealis::binder {

ExprPtr Binder::BindAggregate(const parser::FunctionCall& call, const std::string& name,
                              Scope* scope, Clause clause) {
  Query* query = scope->query;
  if (scope->in_aggregate) {
    Fail("42803", "aggregate function calls cannot be nested", call.location);
  }
  if (query == nullptr || clause == Clause::kWhere || clause == Clause::kOn ||
      clause == Clause::kGroupBy || clause == Clause::kFunctionArgs || clause == Clause::kLimit ||
      clause == Clause::kOffset || clause == Clause::kValues) {
    Fail("42803",
         clause == Clause::kOn
             ? std::string("aggregate functions are not allowed in JOIN conditions")
             : std::string("aggregate functions are not allowed in ") + ClauseName(clause),
         call.location);
  }
  AggregateSpec spec;
  spec.distinct = call.distinct;
  scope->in_aggregate = true;
  spec.args = BindExprs(call.args, scope, Clause::kAggregateArgs);
  if (call.filter != nullptr) spec.filter = BindPredicate(*call.filter, scope, Clause::kFilter);
  for (const parser::SortItem& item : call.order_by) {
    SortSpec sort;
    sort.output = static_cast<int>(spec.order_by.size());
    sort.descending = item.descending;
    sort.nulls_first = item.nulls == parser::NullsOrder::kDefault
                           ? item.descending
                           : item.nulls == parser::NullsOrder::kFirst;
    spec.order_by.emplace_back(ResolveUnknown(BindExpr(*item.expr, scope, Clause::kAggregateArgs)),
                               sort);
  }
  scope->in_aggregate = false;
  std::vector<sql::TypeOid> given;
  for (const ExprPtr& arg : spec.args) given.push_back(arg->type.oid);
  const auto resolved = Check(sql::ResolveAggregate(name, call.star, given), call.location);
  spec.aggregate = resolved.aggregate;
  spec.arg_types = resolved.arg_types;
  spec.type = {resolved.result, -1};
  for (size_t i = 0; i < spec.args.size(); ++i) {
    spec.args[i] = Check(
        sql::Coerce(std::move(spec.args[i]), {spec.arg_types[i], -1}, sql::CastContext::kImplicit),
        call.location);
  }
  if (spec.distinct && spec.args.empty()) {
    Fail("42601", "DISTINCT needs an argument", call.location);
  }
  if (spec.distinct && !spec.order_by.empty() &&
      !(spec.order_by.size() == 1 && sql::Equal(*spec.order_by[0].first, *spec.args[0]))) {
    Fail("42P10",
         "in an aggregate with DISTINCT, ORDER BY expressions must appear in argument list",
         call.location);
  }
  CheckAggregateLevel(spec, scope, call.location);
  spec.id = NewColumn(nullptr, name);
  ExprPtr out = sql::MakeColumn(static_cast<uint32_t>(spec.id), spec.type);
  out->location = call.location;
  query->aggregated = true;
  query->aggregates.push_back(std::move(spec));
  return out;
}

void Binder::CheckAggregateLevel(const AggregateSpec& spec, Scope* scope, int location) {
  std::set<int> used;
  for (const ExprPtr& arg : spec.args) CollectColumns(*out_, *arg, &used);
  if (used.empty()) return;
  for (int id : used) {
    if (origins_[static_cast<size_t>(id)].owner == scope->query) return;
  }
  Unsupported("an aggregate of an outer query inside a sub-select", location);
}

}  // namespace borealis::binder
