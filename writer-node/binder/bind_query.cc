// Binds SELECT: the select list, DISTINCT, ORDER BY and LIMIT.
#include "writer-node/binder/bind_query.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "writer-node/binder/bind_expr.h"

namespace borealis::binder {
namespace {

// The parser bounds the depth of one text, but views and WITH queries nest texts.
constexpr size_t kBindStackBytesMax = 1u << 20;
// Views that each use another one twice double in size at each level.
constexpr int kColumnIdsMax = 1 << 20;
constexpr size_t kOutputsMax = 1664;

void CheckStatementSize(Binder& binder) {
  ReserveStack(binder, 0);
  // Counts the query itself, which may have no columns.
  if (binder.NewColumn(nullptr, "") > kColumnIdsMax) {
    Fail("54001", "statement too complex: too many queries and columns");
  }
}

void SetOrigin(const Scope& scope, OutputColumn* output) {
  if (output->expr->kind != sql::ExprKind::kColumn) return;
  for (const ScopeRelation& relation : scope.relations) {
    for (const ScopeColumn& column : relation.columns) {
      if (column.id != static_cast<int>(output->expr->slot)) continue;
      output->table_oid = column.table_oid;
      output->attnum = column.attnum;
      return;
    }
  }
}

bool ExpandStarTarget(Binder& binder, const parser::Expr& expr, Scope* scope,
                      std::vector<OutputColumn>* outputs) {
  std::vector<OutputColumn> columns;
  if (!ExpandStarExpr(binder, expr, scope, Clause::kSelect, &columns)) return false;
  for (OutputColumn& column : columns) {
    const bool left_out = column.expr->kind == sql::ExprKind::kColumn &&
                          binder.unstarred_.count(static_cast<int>(column.expr->slot)) > 0;
    if (!left_out) outputs->push_back(std::move(column));
  }
  return true;
}

void BindTargets(Binder& binder, const parser::SelectStmt& select, Scope* scope, Query* query) {
  for (const parser::Target& target : select.targets) {
    if (ExpandStarTarget(binder, *target.expr, scope, &query->outputs)) continue;
    OutputColumn output;
    output.expr = binder.BindExpr(*target.expr, scope, Clause::kSelect);
    output.type = output.expr->type;
    output.name = target.name.empty() ? ColumnNameOf(*target.expr) : target.name;
    const bool scalar_subquery = output.expr->kind == sql::ExprKind::kSubplan &&
                                 output.expr->subplan_kind == sql::SubplanKind::kScalar;
    if (target.name.empty() && scalar_subquery &&
        target.expr->kind == parser::ExprKind::kSubquery) {
      output.name = binder.out_->subqueries[output.expr->slot].query->outputs[0].name;
    }
    SetOrigin(*scope, &output);
    query->outputs.push_back(std::move(output));
  }
  if (query->outputs.size() > kOutputsMax) {
    Fail("54011", "target lists can have at most " + std::to_string(kOutputsMax) + " entries");
  }
  query->visible = query->outputs.size();
}

void ResolveOutput(Binder& binder, OutputColumn* output) {
  if (output->expr == nullptr) return;
  output->expr = binder.ResolveUnknown(std::move(output->expr));
  output->type = output->expr->type;
}

[[noreturn]] void FailSetOpOrder(const parser::Expr& expr) {
  if (const std::string* name = BareName(expr)) {
    Fail("42703", "column \"" + *name + "\" does not exist", expr.location);
  }
  Fail("0A000", "invalid UNION/INTERSECT/EXCEPT ORDER BY clause", expr.location,
       "Add the expression/function to every SELECT, or move the UNION into a FROM clause.",
       "Only result column names can be used, not expressions or functions.");
}

// Returns the output that an item of ORDER BY or DISTINCT ON means; adds a hidden one if needed.
int FindOutput(Binder& binder, const parser::Expr& expr, Scope* scope, Query* query,
               const char* clause) {
  int found = OutputAtOrdinal(expr, clause, query->visible);
  if (const std::string* name = BareName(expr)) {
    found = OutputNamed(*query, *name, clause, expr.location);
  }
  if (found >= 0) {
    ResolveOutput(binder, &query->outputs[static_cast<size_t>(found)]);
    return found;
  }
  if (query->op != parser::SetOp::kNone) FailSetOpOrder(expr);
  ExprPtr bound = binder.ResolveUnknown(binder.BindExpr(expr, scope, Clause::kOrderBy));
  for (size_t i = 0; i < query->outputs.size(); ++i) {
    if (sql::Equal(*query->outputs[i].expr, *bound)) return static_cast<int>(i);
  }
  OutputColumn hidden;
  hidden.name = "?column?";
  hidden.type = bound->type;
  hidden.expr = std::move(bound);
  query->outputs.push_back(std::move(hidden));
  return static_cast<int>(query->outputs.size()) - 1;
}

void BindDistinctOn(Binder& binder, const parser::SelectStmt& select, Scope* scope, Query* query) {
  std::vector<int>& keys = query->distinct_on;
  const auto is_key = [&](int output) {
    return std::find(keys.begin(), keys.end(), output) != keys.end();
  };
  for (const parser::ExprPtr& item : select.distinct_on) {
    const int output = FindOutput(binder, *item, scope, query, "DISTINCT ON");
    RequireEquality(query->outputs[static_cast<size_t>(output)].type, item->location);
    if (!is_key(output)) keys.push_back(output);
  }
  // The sort must begin with the keys, in any order.
  for (size_t i = 0; i < std::min(keys.size(), query->order_by.size()); ++i) {
    if (is_key(query->order_by[i].output)) continue;
    Fail("42P10", "SELECT DISTINCT ON expressions must match initial ORDER BY expressions",
         select.distinct_on[0]->location);
  }
}

void BindDistinct(Binder& binder, const parser::SelectStmt& select, Scope* scope, Query* query) {
  query->distinct = true;
  if (!select.distinct_on.empty()) return BindDistinctOn(binder, select, scope, query);
  if (query->visible == 0) Fail("42601", "SELECT DISTINCT must have at least one column");
  if (query->outputs.size() > query->visible) {
    Fail("42P10", "for SELECT DISTINCT, ORDER BY expressions must appear in select list",
         query->outputs[query->visible].expr->location);
  }
  for (OutputColumn& output : query->outputs) {
    ResolveOutput(binder, &output);
    RequireEquality(output.type, output.expr->location);
  }
}

void BindPlain(Binder& binder, const parser::SelectStmt& select, Scope* scope, Query* query,
               bool keep_unknown) {
  binder.BindFromList(select.from, scope, query, &query->from);
  if (select.where != nullptr) {
    query->where = binder.BindPredicate(*select.where, scope, Clause::kWhere);
  }
  scope->query = query;
  BindWindowClause(binder, select, scope);
  BindTargets(binder, select, scope, query);
  if (!keep_unknown) {
    for (OutputColumn& output : query->outputs) ResolveOutput(binder, &output);
  }
  if (select.having != nullptr) {
    query->aggregated = true;
    query->having = binder.BindPredicate(*select.having, scope, Clause::kHaving);
  }
  BindOrderBy(binder, select, scope, query);
  BindGroupBy(binder, select, scope, query);
  if (select.distinct) BindDistinct(binder, select, scope, query);
  PlaceSetCalls(binder, query);
  if (query->aggregated) Regroup(binder, *scope, query);
  scope->query = nullptr;
}

// VALUES with ORDER BY is a sub-select, so that the keys may be any expressions.
void BindSortedValues(Binder& binder, const parser::SelectStmt& select, Scope* scope,
                      Query* query) {
  BindValuesClause(binder, select, scope, query, false);
  WrapQuery(binder, query);
  query->from[0]->alias = "*VALUES*";
  binder.AddRelation(query->from[0].get(), {}, scope, query, -1);
  BindOrderBy(binder, select, scope, query);
}

ExprPtr BindRowCount(Binder& binder, const parser::ExprPtr& count, Scope* scope, Clause clause) {
  if (count == nullptr) return nullptr;
  ExprPtr bound = binder.BindExpr(*count, scope, clause);
  const std::string name = ClauseName(clause);
  std::set<int> used;
  CollectColumns(*binder.out_, *bound, &used);
  for (const ScopeRelation& relation : scope->relations) {
    for (const ScopeColumn& column : relation.columns) {
      if (used.count(column.id) == 0) continue;
      Fail("42P10", "argument of " + name + " must not contain variables", count->location);
    }
  }
  const sql::Type int8{sql::oid::kInt8, -1};
  if (!sql::CanCoerce(bound->type, int8, sql::CastContext::kAssignment)) {
    Fail("42804",
         "argument of " + name + " must be type bigint, not type " + sql::TypeName(bound->type),
         count->location);
  }
  return Check(sql::Coerce(std::move(bound), int8, sql::CastContext::kAssignment), count->location);
}

void BindLimit(Binder& binder, const parser::SelectStmt& select, Scope* scope, Query* query) {
  query->offset = BindRowCount(binder, select.offset, scope, Clause::kOffset);
  query->limit = BindRowCount(binder, select.limit, scope, Clause::kLimit);
  query->with_ties = select.with_ties;
  const sql::Expr* limit = query->limit.get();
  if (limit == nullptr || limit->kind != sql::ExprKind::kConst || !limit->value.is_null()) return;
  if (select.with_ties) {
    Fail("2201W", "row count cannot be null in FETCH FIRST ... WITH TIES clause");
  }
  query->limit = nullptr;  // LIMIT ALL
}

}  // namespace

size_t ReserveStack(Binder& binder, size_t bytes) {
  const auto here = reinterpret_cast<uintptr_t>(__builtin_frame_address(0));
  binder.stack_top_ = std::max(binder.stack_top_, here);
  const size_t used = binder.stack_top_ - here;
  if (used + bytes > kBindStackBytesMax) Fail("54001", "stack depth limit exceeded");
  binder.stack_peak_ = std::max(binder.stack_peak_, used + bytes);
  return used;
}

int OutputAtOrdinal(const parser::Expr& expr, const char* clause, size_t columns) {
  if (expr.kind != parser::ExprKind::kConstant) return -1;
  const auto& c = static_cast<const parser::Constant&>(expr);
  if (c.constant_kind == parser::ConstantKind::kNull) return -1;
  if (c.constant_kind != parser::ConstantKind::kInteger) {
    Fail("42601", std::string("non-integer constant in ") + clause, expr.location);
  }
  if (c.integer < 1 || static_cast<size_t>(c.integer) > columns) {
    Fail("42P10",
         std::string(clause) + " position " + std::to_string(c.integer) + " is not in select list",
         expr.location);
  }
  return c.integer - 1;
}

int OutputNamed(const Query& query, const std::string& name, const char* clause, int location) {
  int match = -1;
  for (size_t i = 0; i < query.visible; ++i) {
    const OutputColumn& output = query.outputs[i];
    if (output.name != name) continue;
    if (match < 0) {
      match = static_cast<int>(i);
    } else if (output.expr == nullptr ||
               !sql::Equal(*query.outputs[static_cast<size_t>(match)].expr, *output.expr)) {
      Fail("42702", std::string(clause) + " \"" + name + "\" is ambiguous", location);
    }
  }
  return match;
}

const std::string* BareName(const parser::Expr& expr) {
  if (expr.kind != parser::ExprKind::kColumnRef) return nullptr;
  const auto& ref = static_cast<const parser::ColumnRef&>(expr);
  return ref.star || ref.name.size() != 1 ? nullptr : &ref.name[0];
}

SortSpec SortSpecOf(const parser::SortItem& item, int output, const sql::Type& type) {
  if (type.oid != sql::oid::kUnknown && !sql::IsOrdered(type)) {
    Fail("42883", "could not identify an ordering operator for type " + sql::TypeName(type),
         item.expr->location, "Use an explicit ordering operator or modify the query.");
  }
  const bool by_default = item.nulls == parser::NullsOrder::kDefault;
  return {output, item.descending,
          by_default ? item.descending : item.nulls == parser::NullsOrder::kFirst};
}

void RequireEquality(const sql::Type& type, int location) {
  if (type.oid == sql::oid::kUnknown || sql::IsOrdered(type)) return;
  Fail("42883", "could not identify an equality operator for type " + sql::TypeName(type),
       location);
}

ExprPtr CoerceImplicitly(ExprPtr expr, const sql::Type& type) {
  const int location = expr->location;
  return Check(sql::Coerce(std::move(expr), type, sql::CastContext::kImplicit), location);
}

ExprPtr ComputedColumn(Binder& binder, const Query* query, ColumnRole role, const sql::Type& type,
                       int location) {
  const int id = binder.NewColumn(nullptr, "");
  binder.origins_.back().computed_by = query;
  binder.origins_.back().role = role;
  ExprPtr out = sql::MakeColumn(static_cast<uint32_t>(id), type);
  out->location = location;
  return out;
}

const sql::Expr* FindComputed(const Binder& binder, const sql::Expr& expr, const Query* query,
                              ColumnRole role) {
  const sql::Expr* found = nullptr;
  VisitColumns(*binder.out_, expr, [&](const sql::Expr& column) {
    const ColumnOrigin& origin = binder.origins_[column.slot];
    if (found == nullptr && origin.role == role && origin.computed_by == query) found = &column;
  });
  return found;
}

void BindOrderBy(Binder& binder, const parser::SelectStmt& select, Scope* scope, Query* query) {
  for (const parser::SortItem& item : select.order_by) {
    const int output = FindOutput(binder, *item.expr, scope, query, "ORDER BY");
    const bool known = std::any_of(query->order_by.begin(), query->order_by.end(),
                                   [&](const SortSpec& spec) { return spec.output == output; });
    if (known) continue;
    query->order_by.push_back(
        SortSpecOf(item, output, query->outputs[static_cast<size_t>(output)].type));
  }
}

QueryPtr BindQuery(Binder& binder, const parser::SelectStmt& select, Scope* outer,
                   bool keep_unknown, CteEntry* recursive) {
  CheckStatementSize(binder);
  auto query = std::make_unique<Query>();
  Scope* around = select.with.empty() ? outer : binder.BindWith(select.with, outer);
  Scope scope(around);
  if (select.op != parser::SetOp::kNone) {
    BindSetOperation(binder, select, &scope, query.get(), keep_unknown, recursive);
  } else if (select.values.empty()) {
    BindPlain(binder, select, &scope, query.get(), keep_unknown);
  } else if (select.order_by.empty()) {
    BindValuesClause(binder, select, &scope, query.get(), keep_unknown);
  } else {
    BindSortedValues(binder, select, &scope, query.get());
  }
  BindLimit(binder, select, &scope, query.get());
  BindLocking(binder, select, query.get());
  if (!select.with.empty()) {
    for (const CteEntry& entry : *around->ctes) query->with.push_back(entry.bound);
  }
  return query;
}

QueryPtr Binder::BindSelect(const parser::SelectStmt& select, Scope* outer, bool keep_unknown) {
  return BindQuery(*this, select, outer, keep_unknown, nullptr);
}

}  // namespace borealis::binder
