// Binds set-returning functions in select lists, and functions in FROM.
#include <algorithm>
#include <utility>

#include "common/sql/user_types.h"
#include "writer-node/binder/bind_expr.h"
#include "writer-node/binder/bind_query.h"
#include "writer-node/binder/bind_routine.h"
#include "writer-node/binder/query_exprs.h"
#include "writer-node/binder/system_calls.h"

namespace borealis::binder {
namespace {

constexpr const char* kLateralHint =
    "You might be able to move the set-returning function into a LATERAL FROM item.";

sql::Type RecordOf(const std::vector<sql::TableFunctionColumn>& columns) {
  std::vector<sql::RecordField> fields;
  fields.reserve(columns.size());
  for (const sql::TableFunctionColumn& column : columns) {
    fields.push_back({column.name, column.type});
  }
  return sql::MakeRecordType(std::move(fields));
}

void CheckSetCallPlace(const Scope& scope, Clause clause, int location) {
  if (clause == Clause::kAggregateArgs || clause == Clause::kWindowArgs) {
    Fail("0A000",
         std::string(clause == Clause::kWindowArgs ? "window" : "aggregate") +
             " function calls cannot contain set-returning function calls",
         location, kLateralHint);
  }
  if (clause == Clause::kFunctionArgs) {
    Fail("0A000", "set-returning functions must appear at top level of FROM", location);
  }
  const bool allowed = clause == Clause::kSelect || clause == Clause::kOrderBy ||
                       clause == Clause::kGroupBy || clause == Clause::kWindowDefinition;
  if (scope.query == nullptr || !allowed) {
    FailInClause("0A000", "set-returning functions", clause, location);
  }
}

// Calls `fn` for each set-returning call of the query that `expr` reads.
template <typename Fn>
void ForEachSetColumn(const sql::Expr& expr, Query* query, const Fn& fn) {
  sql::Visit(expr, [&](const sql::Expr& e) {
    if (e.kind != sql::ExprKind::kColumn) return true;
    for (SetColumn& column : query->set_columns) {
      if (column.id == static_cast<int>(e.slot)) fn(column);
    }
    return true;
  });
}

void RunNoLaterThan(SetStage stage, const sql::Expr& expr, Query* query) {
  ForEachSetColumn(expr, query, [&](SetColumn& column) {
    if (column.stage <= stage) return;
    column.stage = stage;
    for (const ExprPtr& arg : column.call.args) RunNoLaterThan(stage, *arg, query);
  });
}

// The calls run before the expression does, so they cannot depend on its conditions.
void RefuseConditionalCalls(const Binder& binder, const sql::Expr& expr, const Query* query) {
  sql::Visit(expr, [&](const sql::Expr& e) {
    const bool coalesce = e.kind == sql::ExprKind::kCoalesce;
    if (!coalesce && e.kind != sql::ExprKind::kCase && e.kind != sql::ExprKind::kCaseOf)
      return true;
    if (const sql::Expr* call = FindComputed(binder, e, query, ColumnRole::kSetCall)) {
      Fail("0A000",
           std::string("set-returning functions are not allowed in ") +
               (coalesce ? "COALESCE" : "CASE"),
           call->location, kLateralHint);
    }
    return false;
  });
}

// A call in FROM, and the type of its rows.
struct FromCall {
  SetCall call;
  sql::Type type;
  bool named_by_alias = false;  // its one column has no name of its own
};

FromCall MakeFromCall(Binder& binder, const sql::ResolvedFunction& resolved,
                      std::vector<ExprPtr> args) {
  RequireSystemFunction(binder, resolved.function->oid, -1);
  FromCall out;
  out.call.function = resolved.function;
  out.call.args = std::move(args);
  out.call.columns = sql::TableFunctionColumns(resolved);
  out.type = resolved.result_type;
  out.named_by_alias = resolved.function->columns.empty() && !sql::IsRecordType(out.type);
  return out;
}

FromCall ExpressionInFrom(ExprPtr value, const parser::Expr& expr) {
  FromCall out;
  // The one OUT parameter of a function names its column.
  const bool has_name = value->routine != nullptr && value->routine->columns.size() == 1;
  const std::string name =
      has_name ? std::string(value->routine->columns[0].name) : ColumnNameOf(expr);
  out.call.args.push_back(std::move(value));
  out.type = out.call.args[0]->type;
  out.call.spread = sql::IsRecordType(out.type);
  out.named_by_alias = !out.call.spread && !has_name;
  if (!out.call.spread) {
    out.call.columns.push_back({name, out.type});
  } else if (const auto* fields = sql::FieldsOf(out.type)) {
    for (const sql::RecordField& field : *fields) {
      out.call.columns.push_back({field.name, field.type});
    }
  }
  return out;
}

void ApplyColumnDefinitions(Binder& binder, const parser::FunctionItem& item, FromCall* bound) {
  SetCall& call = bound->call;
  const int location = item.function->location;
  const bool anonymous = bound->type.oid == sql::oid::kRecord;
  if (item.column_definitions.empty()) {
    if (!anonymous || !call.columns.empty()) return;
    Fail("42601", "a column definition list is required for functions returning \"record\"",
         location);
  }
  const sql::Function* function = call.function != nullptr ? call.function : call.args[0]->function;
  if (function != nullptr && !function->columns.empty()) {
    Fail("42601", "a column definition list is redundant for a function with OUT parameters",
         location);
  }
  if (!anonymous) {
    Fail("42601",
         sql::IsRecordType(bound->type)
             ? "a column definition list is redundant for a function returning a named composite "
               "type"
             : "a column definition list is only allowed for functions returning \"record\"",
         location);
  }
  call.columns.clear();
  std::set<std::string> names;
  for (const parser::ColumnDefinitionItem& column : item.column_definitions) {
    if (!names.insert(column.name).second) {
      Fail("42701", "column name \"" + column.name + "\" specified more than once");
    }
    call.columns.push_back({column.name, binder.ResolveType(column.type)});
  }
  if (call.function == nullptr && function != nullptr && function->result == sql::oid::kRecord) {
    call.args[0]->type = RecordOf(call.columns);  // tells the function what to make
  }
}

std::vector<FromCall> BindFunctionItem(Binder& binder, const parser::FunctionItem& item,
                                       Scope* scope) {
  const auto* call = item.function->kind == parser::ExprKind::kFunction
                         ? static_cast<const parser::FunctionCall*>(item.function.get())
                         : nullptr;
  const bool plain_call = call != nullptr && !call->sql_value_function && call->over == nullptr;
  const std::string name = plain_call ? binder.FunctionName(*call) : "";
  std::vector<FromCall> out;
  if (name == "unnest" && call->args.size() > 1 && item.column_definitions.empty()) {
    for (const parser::ExprPtr& array : call->args) {
      std::vector<ExprPtr> args;
      args.push_back(binder.BindExpr(*array, scope, Clause::kFunctionArgs));
      const auto resolved = Check(sql::ResolveCall(name, &args), call->location);
      out.push_back(MakeFromCall(binder, resolved, std::move(args)));
    }
  } else if (const auto overloads =
                 plain_call ? UserOverloads(binder, *call) : std::vector<const sql::Function*>();
             std::ranges::any_of(overloads, &sql::Function::returns_set)) {
    std::vector<ExprPtr> args = binder.BindExprs(call->args, scope, Clause::kFunctionArgs);
    const auto resolved = ResolveUserCall(binder, *call, overloads, &args);
    if (!resolved.function->returns_set)
      RequireSystemFunction(binder, resolved.function->oid, call->location);
    out.push_back(
        resolved.function->returns_set
            ? MakeFromCall(binder, resolved, std::move(args))
            : ExpressionInFrom(MakeRoutineCall(binder, resolved, std::move(args), call->location),
                               *call));
  } else if (plain_call && sql::IsTableFunction(name)) {
    std::vector<ExprPtr> args;
    const auto resolved =
        BindCallArguments(binder, *call, name, scope, Clause::kFunctionArgs, &args);
    out.push_back(MakeFromCall(binder, resolved, std::move(args)));
  } else {
    // An inlined call would lose the name of its OUT parameter.
    const bool inlines = std::exchange(binder.options_.inline_functions, false);
    ExprPtr value = binder.BindExpr(*item.function, scope, Clause::kFunctionArgs);
    binder.options_.inline_functions = inlines;
    out.push_back(ExpressionInFrom(binder.ResolveUnknown(std::move(value)), *item.function));
  }
  for (FromCall& bound : out) ApplyColumnDefinitions(binder, item, &bound);
  return out;
}

}  // namespace

ExprPtr BindSetReturningCall(Binder& binder, const parser::FunctionCall& call,
                             const std::string& name, Scope* scope, Clause clause) {
  CheckSetCallPlace(*scope, clause, call.location);
  std::vector<ExprPtr> args;
  const auto resolved = BindCallArguments(binder, call, name, scope, clause, &args);
  return AddSetCall(binder, resolved, std::move(args), scope, clause, call.location);
}

ExprPtr AddSetCall(Binder& binder, const sql::ResolvedFunction& resolved, std::vector<ExprPtr> args,
                   Scope* scope, Clause clause, int location) {
  CheckSetCallPlace(*scope, clause, location);
  RequireSystemFunction(binder, resolved.function->oid, location);
  Query* query = scope->query;
  SetColumn column;
  column.call.args = std::move(args);
  column.call.function = resolved.function;
  column.call.columns = sql::TableFunctionColumns(resolved);
  column.type = resolved.result_type;
  if (column.call.columns.empty()) {
    // Only a polymorphic function gets the fields of its records from its arguments.
    // A user-defined one returns whole records, which describe themselves.
    if (resolved.function->result == sql::oid::kRecord && resolved.function->schema.empty()) {
      Fail("0A000", "function returning record called in context that cannot accept type record",
           location);
    }
    column.call.columns.push_back({std::string(resolved.function->name), column.type});
  } else if (sql::IsRecordType(column.type)) {
    if (sql::FieldsOf(column.type) == nullptr) column.type = RecordOf(column.call.columns);
    column.call.packed = sql::BaseType(column.type).definition;
  }
  ExprPtr out = ComputedColumn(binder, query, ColumnRole::kSetCall, column.type, location);
  const auto same = [](const ExprPtr& a, const ExprPtr& b) {
    return sql::Equal(*a, *b) && !sql::IsVolatile(*a);
  };
  for (const SetColumn& known : query->set_columns) {
    if (known.call.function == column.call.function &&
        std::ranges::equal(known.call.args, column.call.args, same)) {
      out->slot = static_cast<uint32_t>(known.id);
      return out;
    }
  }
  for (const ExprPtr& arg : column.call.args) {
    ForEachSetColumn(*arg, query, [&](const SetColumn& inner) {
      column.level = std::max(column.level, inner.level + 1);
    });
  }
  column.id = static_cast<int>(out->slot);
  query->set_columns.push_back(std::move(column));
  return out;
}

void PlaceSetCalls(const Binder& binder, Query* query) {
  if (query->set_columns.empty()) return;
  for (const OutputColumn& output : query->outputs) {
    RefuseConditionalCalls(binder, *output.expr, query);
  }
  for (const GroupKey& key : query->group_by) {
    RunNoLaterThan(SetStage::kBeforeGroups, *key.expr, query);
  }
  for (Window& window : query->windows) {
    ForEachExpr(&window, [&](ExprPtr* e) { RunNoLaterThan(SetStage::kBeforeWindows, **e, query); });
  }
  const auto sort_by = [&](int output) {
    RunNoLaterThan(SetStage::kBeforeSort, *query->outputs[static_cast<size_t>(output)].expr, query);
  };
  for (const SortSpec& spec : query->order_by) sort_by(spec.output);
  for (int output : query->distinct_on) sort_by(output);
  // The calls of the select list advance together, so either all wait for the sort or none does.
  const bool waits = !query->order_by.empty() &&
                     (!query->distinct || !query->distinct_on.empty()) &&
                     std::ranges::none_of(query->set_columns, [](const SetColumn& column) {
                       return column.stage == SetStage::kBeforeSort;
                     });
  for (SetColumn& column : query->set_columns) {
    if (!waits) column.stage = std::min(column.stage, SetStage::kBeforeSort);
  }
}

FromPtr BindFromFunction(Binder& binder, const parser::FromFunction& item, Scope* scope,
                         Query* query) {
  auto from = std::make_unique<From>();
  from->kind = FromKind::kFunction;
  from->alias =
      item.alias.name.empty() ? ColumnNameOf(*item.functions[0].function) : item.alias.name;
  from->ordinality = item.ordinality;
  bool named_by_alias = false;
  for (const parser::FunctionItem& function : item.functions) {
    for (FromCall& bound : BindFunctionItem(binder, function, scope)) {
      for (const auto& column : bound.call.columns) {
        from->columns.push_back({-1, column.name, column.type});
      }
      named_by_alias = bound.named_by_alias;
      from->calls.push_back(std::move(bound.call));
    }
  }
  const bool scalar = from->calls.size() == 1 && from->columns.size() == 1 && named_by_alias;
  if (scalar) from->columns[0].name = from->alias;
  if (item.ordinality) from->columns.push_back({-1, "ordinality", {sql::oid::kInt8, -1}});
  for (BoundColumn& column : from->columns) column.id = binder.NewColumn(query, column.name);
  binder.AddRelation(from.get(), item.alias, scope, query, item.location);
  scope->relations.back().scalar = scalar && !item.ordinality;
  return from;
}

}  // namespace borealis::binder
