// Prints the expressions that only a query has: columns of relations, aggregate, window and
// set-returning calls, and sub-selects.
#include <algorithm>

#include "common/sql/catalog_lookup.h"
#include "common/sql/io.h"
#include "common/sql/session_context.h"
#include "writer-node/binder/row_functions.h"
#include "writer-node/sql_printer/print_query.h"

namespace borealis::binder {
namespace {

template <typename Node>
const Node& SyntaxAs(const parser::Expr& expr) {
  return static_cast<const Node&>(expr);
}

// Returns the operands of an expression, some of them null. Those of a sub-select are not included.
std::vector<const parser::Expr*> OperandsOf(const parser::Expr& e) {
  using parser::ExprKind;
  std::vector<const parser::Expr*> out;
  const auto add = [&out](const auto&... operands) { (out.push_back(operands.get()), ...); };
  const auto add_all = [&out](const std::vector<parser::ExprPtr>& list) {
    for (const parser::ExprPtr& operand : list) out.push_back(operand.get());
  };
  const auto sides = [&add](const auto& node) { add(node.left, node.right); };
  if (e.kind == ExprKind::kCast) add(SyntaxAs<parser::CastExpr>(e).arg);
  if (e.kind == ExprKind::kNullTest) add(SyntaxAs<parser::NullTest>(e).arg);
  if (e.kind == ExprKind::kBooleanTest) add(SyntaxAs<parser::BooleanTest>(e).arg);
  if (e.kind == ExprKind::kField) add(SyntaxAs<parser::FieldExpr>(e).arg);
  if (e.kind == ExprKind::kCollate) add(SyntaxAs<parser::CollateExpr>(e).arg);
  if (e.kind == ExprKind::kSubquery) add(SyntaxAs<parser::SubqueryExpr>(e).test);
  if (e.kind == ExprKind::kOperator) sides(SyntaxAs<parser::OperatorExpr>(e));
  if (e.kind == ExprKind::kDistinct) sides(SyntaxAs<parser::DistinctExpr>(e));
  if (e.kind == ExprKind::kNullIf) sides(SyntaxAs<parser::NullIfExpr>(e));
  if (e.kind == ExprKind::kBool) add_all(SyntaxAs<parser::BoolExpr>(e).args);
  if (e.kind == ExprKind::kFunction) add_all(SyntaxAs<parser::FunctionCall>(e).args);
  if (e.kind == ExprKind::kCoalesce) add_all(SyntaxAs<parser::CoalesceExpr>(e).args);
  if (e.kind == ExprKind::kMinMax) add_all(SyntaxAs<parser::MinMaxExpr>(e).args);
  if (e.kind == ExprKind::kRow) add_all(SyntaxAs<parser::RowExpr>(e).args);
  if (e.kind == ExprKind::kArray) add_all(SyntaxAs<parser::ArrayExpr>(e).elements);
  if (e.kind == ExprKind::kAnyAll) {
    add(SyntaxAs<parser::AnyAllExpr>(e).left, SyntaxAs<parser::AnyAllExpr>(e).array);
  } else if (e.kind == ExprKind::kInList) {
    add(SyntaxAs<parser::InListExpr>(e).left);
    add_all(SyntaxAs<parser::InListExpr>(e).list);
  } else if (e.kind == ExprKind::kBetween) {
    const auto& between = SyntaxAs<parser::BetweenExpr>(e);
    add(between.arg, between.low, between.high);
  } else if (e.kind == ExprKind::kCase) {
    const auto& choice = SyntaxAs<parser::CaseExpr>(e);
    add(choice.arg, choice.otherwise);
    for (const parser::CaseWhen& when : choice.whens) add(when.condition, when.result);
  } else if (e.kind == ExprKind::kSubscript) {
    const auto& part = SyntaxAs<parser::SubscriptExpr>(e);
    add(part.arg);
    for (const parser::Subscript& subscript : part.subscripts)
      add(subscript.lower, subscript.upper);
  }
  return out;
}

const AggregateSpec* FindAggregateSpec(const Scope* scope, uint32_t id) {
  for (; scope != nullptr; scope = scope->parent) {
    if (scope->query == nullptr) continue;
    for (const AggregateSpec& spec : scope->query->aggregates) {
      if (static_cast<uint32_t>(spec.id) == id) return &spec;
    }
  }
  return nullptr;
}

}  // namespace

void QueryPrinter::NoteSyntax(const parser::Expr* expr) {
  if (expr == nullptr) return;
  if (expr->kind == parser::ExprKind::kFunction) {
    calls_[expr->location] = &SyntaxAs<parser::FunctionCall>(*expr);
  } else if (expr->kind == parser::ExprKind::kSubquery) {
    subqueries_[expr->location] = &SyntaxAs<parser::SubqueryExpr>(*expr);
  } else if (expr->kind == parser::ExprKind::kColumnRef) {
    references_[expr->location] = &SyntaxAs<parser::ColumnRef>(*expr);
  }
  for (const parser::Expr* operand : OperandsOf(*expr)) NoteSyntax(operand);
}

ExprPtr QueryPrinter::BindPart(const parser::Expr& expr, Clause clause) {
  NoteSyntax(&expr);
  return binder_.BindExpr(expr, scope_, clause);
}

void QueryPrinter::PrintColumn(const sql::Expr& column) {
  if (const auto found = columns_.find(column.slot); found != columns_.end()) {
    const ColumnName& name = found->second;
    // A policy names its table only inside sub-selects.
    const bool in_policy = names_ == Names::kUnseen && scope_->parent == nullptr;
    if (!name.relation.empty() && !in_policy) out_ += sql::QuoteIdentifier(name.relation) + ".";
    out_ += sql::QuoteIdentifier(name.name);
    return;
  }
  const auto call = calls_.find(column.location);
  if (call == calls_.end()) throw UnprintableQuery();
  PrintComputed(*call->second, column.slot);
}

// The binder replaces a whole-row reference by its columns, and tableoid by a constant. Neither
// would mean the same when printed. Nor would an operand that is evaluated once for several uses.
bool QueryPrinter::PrintReplaced(const sql::Expr& expr) {
  if (expr.kind == sql::ExprKind::kLet && !expr.is_cast) throw UnprintableQuery();
  if (IsRowFunction(expr)) {
    // The function has the system column's name, and reads columns of its relation.
    const sql::Expr& column = *expr.args[expr.args[0]->kind == sql::ExprKind::kColumn ? 0 : 1];
    const std::string& relation = columns_[column.slot].relation;
    if (relation.empty()) throw UnprintableQuery();
    out_ += sql::QuoteIdentifier(relation) + "." + std::string(expr.function->name);
    return true;
  }
  // A whole row is guarded by a test of whether an outer join made it up.
  if (expr.kind == sql::ExprKind::kCase && expr.location < 0 && expr.args.size() == 2 &&
      expr.args[1]->kind == sql::ExprKind::kRowValue) {
    return PrintReplaced(*expr.args[1]);
  }
  if (!references_.contains(expr.location)) return false;
  if (expr.kind == sql::ExprKind::kConst && expr.type.oid == sql::oid::kOid)
    throw UnprintableQuery();
  if (expr.kind != sql::ExprKind::kRowValue) return false;
  const sql::Expr* first = expr.args.empty() ? nullptr : expr.args[0].get();
  if (first == nullptr || first->kind != sql::ExprKind::kColumn) throw UnprintableQuery();
  // In a select list, t.* would stand for the columns.
  if (out_.empty()) throw UnprintableQuery();
  out_ += sql::QuoteIdentifier(columns_[first->slot].relation) + ".*";
  return true;
}

// `id` is the column that holds the call's result.
void QueryPrinter::PrintComputed(const parser::FunctionCall& call, uint32_t id) {
  if (call.sql_value_function || call.variadic || !call.arg_names.empty()) throw UnprintableQuery();
  const auto print_key = [this](const parser::Expr& key) { Print(*BindPart(key)); };
  // An aggregate's arguments are known with their conversions.
  std::vector<ExprPtr> args;
  if (const AggregateSpec* spec = FindAggregateSpec(scope_, id)) {
    for (const ExprPtr& arg : call.within_group ? spec->direct_args : spec->args) {
      args.push_back(sql::Clone(*arg));
    }
  } else {
    for (const parser::ExprPtr& arg : call.args) args.push_back(BindPart(*arg));
  }
  // A user-defined aggregate may be outside the reader's search path.
  for (const catalog::RoutinePtr& routine : call.grouping
                                                ? std::vector<catalog::RoutinePtr>()
                                                : binder_.catalog_.FindRoutines(call.name.back())) {
    const bool meant = call.name.size() > 1
                           ? call.name[call.name.size() - 2] == routine->schema
                           : std::ranges::count(binder_.path(), routine->schema) > 0;
    if (!meant || routine->kind != catalog::RoutineKind::kAggregate) continue;
    if (!session_->Catalog()->NameOf(sql::ObjectClass::kFunction, routine->oid)->visible)
      out_ += sql::QuoteIdentifier(routine->schema) + ".";
    break;
  }
  out_ += call.grouping ? "GROUPING" : sql::QuoteIdentifier(call.name.back());
  out_ += call.star ? "(*" : (call.distinct ? "(DISTINCT " : "(");
  PrintList(args);
  if (call.within_group) out_ += ") WITHIN GROUP (";
  if (!call.order_by.empty()) out_ += call.within_group ? "ORDER BY " : " ORDER BY ";
  PrintSortItems(call.order_by, print_key);
  if (call.filter != nullptr) {
    out_ += ") FILTER (WHERE ";
    Print(*BindPart(*call.filter), false);
  }
  out_ += ')';
  if (call.over == nullptr) return;
  out_ += " OVER ";
  if (call.over->name.empty()) return PrintWindow(*call.over);
  out_ += sql::QuoteIdentifier(call.over->name);
}

void QueryPrinter::PrintSortItems(const std::vector<parser::SortItem>& items,
                                  const std::function<void(const parser::Expr&)>& print_key) {
  for (const parser::SortItem& item : items) {
    if (&item != items.data()) out_ += ", ";
    print_key(*item.expr);
    if (item.descending) out_ += " DESC";
    if (item.descending && item.nulls == parser::NullsOrder::kLast) out_ += " NULLS LAST";
    if (!item.descending && item.nulls == parser::NullsOrder::kFirst) out_ += " NULLS FIRST";
  }
}

void QueryPrinter::PrintFrameBound(const parser::FrameBound& bound) {
  static constexpr const char* kBounds[] = {"UNBOUNDED PRECEDING", " PRECEDING", "CURRENT ROW",
                                            " FOLLOWING", "UNBOUNDED FOLLOWING"};
  if (bound.offset != nullptr) Print(*BindPart(*bound.offset), false);
  out_ += kBounds[static_cast<size_t>(bound.kind)];
}

void QueryPrinter::PrintWindow(const parser::WindowSpec& window) {
  static constexpr const char* kModes[] = {"RANGE", "ROWS", "GROUPS"};
  static constexpr const char* kExclusions[] = {"", " EXCLUDE CURRENT ROW", " EXCLUDE GROUP",
                                                " EXCLUDE TIES"};
  const auto start = [this](std::string_view words) {
    if (!out_.ends_with('(')) out_ += ' ';
    out_ += words;
  };
  const auto print_key = [this](const parser::Expr& key) { PrintKey(key, {}, false); };
  out_ += '(';
  if (!window.base_name.empty()) out_ += sql::QuoteIdentifier(window.base_name);
  if (!window.partition_by.empty()) start("PARTITION BY ");
  for (const parser::ExprPtr& key : window.partition_by) {
    if (key != window.partition_by.front()) out_ += ", ";
    print_key(*key);
  }
  if (!window.order_by.empty()) start("ORDER BY ");
  PrintSortItems(window.order_by, print_key);
  if (window.has_frame) {
    start(kModes[static_cast<size_t>(window.mode)]);
    out_ += " BETWEEN ";
    PrintFrameBound(window.start);
    out_ += " AND ";
    PrintFrameBound(window.end);
    out_ += kExclusions[static_cast<size_t>(window.exclusion)];
  }
  out_ += ')';
}

void QueryPrinter::PrintSubquery(const sql::Expr& subplan) {
  const auto found = subqueries_.find(subplan.location);
  if (found == subqueries_.end()) throw UnprintableQuery();
  const parser::SubqueryExpr& subquery = *found->second;
  const parser::SubqueryKind kind = subquery.subquery_kind;
  const bool inner = kind != parser::SubqueryKind::kScalar && kind != parser::SubqueryKind::kArray;
  out_ += kind == parser::SubqueryKind::kArray ? "ARRAY(" : "(";
  if (kind == parser::SubqueryKind::kExists) out_ += "EXISTS ";
  if (subquery.test != nullptr) {
    if (subplan.args.size() > 1) out_ += '(';
    PrintList(subplan.args);
    if (subplan.args.size() > 1) out_ += ')';
    const bool any = kind == parser::SubqueryKind::kAny;
    const std::string& op = subquery.op.back();
    out_ += any && op == "=" ? " IN " : " " + op + (any ? " ANY " : " ALL ");
  }
  if (inner) out_ += '(';
  PrintQuery(*subquery.select, scope_, Names::kUnseen);
  out_ += inner ? "))" : ")";
}

}  // namespace borealis::binder
