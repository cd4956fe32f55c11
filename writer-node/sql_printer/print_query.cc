// Prints the clauses of a query.
#include "writer-node/sql_printer/print_query.h"

#include <algorithm>
#include <utility>

#include "common/sql/io.h"
#include "common/sql/session_context.h"
#include "common/sql/system/display_names.h"
#include "writer-node/binder/bind_expr.h"
#include "writer-node/binder/bind_query.h"
#include "writer-node/binder/system_columns.h"

namespace borealis::binder {
namespace {

constexpr int kQueryIndent = 8;
constexpr int kItemIndent = 4;

std::string QuotedNameList(const std::vector<std::string>& names) {
  std::string text;
  for (const std::string& name : names) {
    text += (text.empty() ? "" : ", ") + sql::QuoteIdentifier(name);
  }
  return "(" + text + ")";
}

bool HasOuterClauses(const parser::SelectStmt& select) {
  return !select.with.empty() || !select.order_by.empty() || select.limit != nullptr ||
         select.offset != nullptr || !select.locking.empty();
}

bool IsBareSetOperation(const parser::SelectStmt& select) {
  return select.op != parser::SetOp::kNone && !HasOuterClauses(select);
}

// Gives an untyped literal the type of its column.
ExprPtr TypedLike(ExprPtr expr, const BoundColumn& column) {
  if (expr->type.oid != sql::oid::kUnknown) return expr;
  sql::Type type = column.type;
  type.typmod = -1;
  return CoerceImplicitly(std::move(expr), type);
}

}  // namespace

void QueryPrinter::StartClause(std::string_view word, int extra) {
  Keyword(word, -kQueryIndent, kQueryIndent, extra);
}

void QueryPrinter::PrintListItem(bool first, const std::function<void()>& print) {
  if (!first) out_ += ", ";
  // An item that starts with a line break of its own, as CASE does, gets no other.
  std::string before = std::exchange(out_, "");
  print();
  const std::string item = std::exchange(out_, std::move(before));
  if (item.starts_with('\n')) {
    out_.erase(out_.find_last_not_of(' ') + 1);
  } else if (!first) {
    StartClause("", kItemIndent);
  }
  out_ += item;
}

void QueryPrinter::PrintQuery(const parser::SelectStmt& select, Scope* outer, Names names,
                              std::span<const BoundColumn> outputs) {
  std::vector<BoundColumn> own;
  if (outputs.empty()) {
    const QueryPtr bound = binder_.BindSelect(select, outer, false);
    for (size_t i = 0; i < bound->visible; ++i) {
      own.push_back({-1, bound->outputs[i].name, bound->outputs[i].type});
    }
    outputs = own;
  }
  const int indent = indent_;
  const size_t aliases = open_aliases_.size();
  Query query;
  Scope scope(select.with.empty() ? outer : binder_.BindWith(select.with, outer));
  scope.query = &query;
  Scope* const enclosing = std::exchange(scope_, &scope);
  const Names enclosing_names = std::exchange(names_, names);
  if (!select.with.empty()) PrintWith(select, *scope.parent);
  if (select.op == parser::SetOp::kNone && select.values.empty()) {
    PrintPlain(select, outputs);
  } else {
    if (select.values.empty()) PrintSetOperation(select, outputs);
    if (!select.values.empty()) PrintValues(select, outputs);
    if (!select.order_by.empty()) StartClause(" ORDER BY ", 1);
    PrintSortItems(select.order_by, [&](const parser::Expr& key) {
      int at = OutputAtOrdinal(key, "ORDER BY", outputs.size());
      if (const std::string* name = BareName(key)) {
        const auto found = std::ranges::find(outputs, *name, &BoundColumn::name);
        if (found != outputs.end()) at = static_cast<int>(found - outputs.begin());
      }
      if (at < 0) throw UnprintableQuery();
      out_ += std::to_string(at + 1);
    });
  }
  PrintTail(select);
  scope_ = enclosing;
  names_ = enclosing_names;
  open_aliases_.resize(aliases);
  indent_ = indent;
}

void QueryPrinter::PrintCondition(const parser::SelectStmt& select) {
  Query query;
  Scope scope(nullptr);
  scope.query = &query;
  scope_ = &scope;
  binder_.BindFromList(select.from, &scope, &query, &query.from);
  NameRelations(*select.from[0], *query.from[0]);
  names_ = Names::kUnseen;
  Print(*BindPart(*select.where, Clause::kWhere), false);
  scope_ = nullptr;
}

void QueryPrinter::PrintWith(const parser::SelectStmt& select, const Scope& with) {
  indent_ += kQueryIndent;
  out_ += select.with[0].recursive ? " WITH RECURSIVE " : " WITH ";
  for (size_t i = 0; i < select.with.size(); ++i) {
    const parser::CommonTable& table = select.with[i];
    if (table.search || table.cycle) throw UnprintableQuery();
    out_ += (i > 0 ? ", " : "") + sql::QuoteIdentifier(table.name);
    if (!table.columns.empty()) out_ += QuotedNameList(table.columns);
    out_ += " AS ";
    if (table.materialized == parser::Materialized::kNever) out_ += "NOT ";
    if (table.materialized != parser::Materialized::kDefault) out_ += "MATERIALIZED ";
    out_ += '(';
    Keyword("", 0, 0);
    PrintQuery(static_cast<const parser::SelectStmt&>(*table.statement), (*with.ctes)[i].scope,
               Names::kOwn);
    Keyword(")", 0, 0);
  }
  indent_ -= kQueryIndent;
  Keyword("", 0, 0);
}

void QueryPrinter::PrintSetOperand(const parser::SelectStmt& operand,
                                   std::span<const BoundColumn> outputs) {
  if (IsBareSetOperation(operand)) return PrintSetOperation(operand, outputs);
  if (HasOuterClauses(operand)) out_ += '(';
  PrintQuery(operand, scope_->parent, names_, outputs);
  if (HasOuterClauses(operand)) out_ += ')';
}

void QueryPrinter::PrintSetOperation(const parser::SelectStmt& select,
                                     std::span<const BoundColumn> outputs) {
  const parser::SelectStmt& left = *select.left;
  const bool nest_left =
      IsBareSetOperation(left) && (left.op != select.op || left.all != select.all);
  if (nest_left) {
    out_ += '(';
    Keyword("", kQueryIndent, 0);
  }
  PrintSetOperand(left, outputs);
  Keyword(nest_left ? ") " : "", nest_left ? -kQueryIndent : 0, 0);
  static constexpr const char* kOperations[] = {"", "UNION ", "INTERSECT ", "EXCEPT "};
  out_ += kOperations[static_cast<size_t>(select.op)];
  if (select.all) out_ += "ALL ";
  const bool nest_right = IsBareSetOperation(*select.right);
  if (nest_right) out_ += '(';
  Keyword("", nest_right ? kQueryIndent : 0, 0);
  const Names left_names = names_;
  if (names_ == Names::kOwn) names_ = Names::kUnseen;
  PrintSetOperand(*select.right, outputs);
  names_ = left_names;
  if (nest_right) Keyword(")", -kQueryIndent, 0);
}

void QueryPrinter::PrintValues(const parser::SelectStmt& select,
                               std::span<const BoundColumn> outputs) {
  indent_ += kQueryIndent;
  out_ += " VALUES ";
  for (const std::vector<parser::ExprPtr>& row : select.values) {
    out_ += &row == select.values.data() ? "(" : ", (";
    if (row.size() != outputs.size()) throw UnprintableQuery();
    for (size_t i = 0; i < row.size(); ++i) {
      const bool renamed = outputs[i].name != "column" + std::to_string(i + 1);
      if (renamed && names_ == Names::kGiven) throw UnprintableQuery();
      if (i > 0) out_ += ',';
      Print(*TypedLike(BindPart(*row[i], Clause::kValues), outputs[i]), false);
    }
    out_ += ')';
  }
}

void QueryPrinter::PrintPlain(const parser::SelectStmt& select,
                              std::span<const BoundColumn> outputs) {
  std::vector<FromPtr>& from = scope_->query->from;
  binder_.BindFromList(select.from, scope_, scope_->query, &from);
  for (size_t i = 0; i < from.size(); ++i) NameRelations(*select.from[i], *from[i]);
  BindWindowClause(binder_, select, scope_);
  std::vector<Target> targets;
  for (const parser::Target& target : select.targets) {
    std::vector<OutputColumn> columns;
    NoteSyntax(target.expr.get());
    if (!ExpandStarExpr(binder_, *target.expr, scope_, Clause::kSelect, &columns)) {
      targets.push_back(
          {BindPart(*target.expr), target.name.empty() ? ColumnNameOf(*target.expr) : target.name});
    }
    for (OutputColumn& column : columns) targets.push_back({std::move(column.expr), column.name});
  }
  if (targets.size() != outputs.size()) throw UnprintableQuery();
  for (size_t i = 0; i < targets.size(); ++i) {
    targets[i].expr = TypedLike(std::move(targets[i].expr), outputs[i]);
  }

  indent_ += kQueryIndent;
  out_ += select.distinct ? " SELECT DISTINCT" : " SELECT";
  for (const parser::ExprPtr& key : select.distinct_on) {
    out_ += key == select.distinct_on.front() ? " ON (" : ", ";
    PrintKey(*key, targets, true);
  }
  if (!select.distinct_on.empty()) out_ += ')';
  PrintTargets(targets, outputs);
  if (!from.empty()) StartClause(" FROM ", 2);
  for (size_t i = 0; i < from.size(); ++i) {
    PrintListItem(i == 0, [&] { PrintFrom(*select.from[i], *from[i]); });
  }
  if (select.where != nullptr) {
    StartClause(" WHERE ", 1);
    Print(*BindPart(*select.where, Clause::kWhere), false);
  }
  for (const parser::GroupItem& item : select.group_by) {
    if (&item != select.group_by.data()) out_ += ", ";
    if (&item == select.group_by.data()) {
      StartClause(select.group_distinct ? " GROUP BY DISTINCT " : " GROUP BY ", 1);
    }
    PrintGrouping(item, targets);
  }
  if (select.having != nullptr) {
    StartClause(" HAVING ", 0);
    Print(*BindPart(*select.having, Clause::kHaving), false);
  }
  for (const parser::WindowSpec& window : select.windows) {
    if (&window != select.windows.data()) out_ += ", ";
    if (&window == select.windows.data()) StartClause(" WINDOW ", 1);
    out_ += sql::QuoteIdentifier(window.name) + " AS ";
    PrintWindow(window);
  }
  if (!select.order_by.empty()) StartClause(" ORDER BY ", 1);
  PrintSortItems(select.order_by, [&](const parser::Expr& key) { PrintKey(key, targets, true); });
}

void QueryPrinter::PrintTargets(const std::vector<Target>& targets,
                                std::span<const BoundColumn> outputs) {
  if (!targets.empty()) out_ += ' ';
  for (size_t i = 0; i < targets.size(); ++i) {
    const sql::Expr& expr = *targets[i].expr;
    PrintListItem(i == 0, [&] { Print(expr); });
    const auto column = columns_.find(expr.slot);
    const std::string& name = names_ == Names::kGiven ? outputs[i].name : targets[i].name;
    const bool implied = expr.kind == sql::ExprKind::kColumn && column != columns_.end()
                             ? column->second.name == name
                             : names_ == Names::kUnseen && name == "?column?";
    if (!implied) out_ += " AS " + sql::QuoteIdentifier(name);
  }
}

// Prints a key of ORDER BY, DISTINCT ON or GROUP BY; one that refers to a target, as that target.
void QueryPrinter::PrintKey(const parser::Expr& key, const std::vector<Target>& targets,
                            bool outputs_first) {
  int at = OutputAtOrdinal(key, "ORDER BY", targets.size());
  const std::string* name = BareName(key);
  if (name != nullptr &&
      (outputs_first || std::ranges::count(scope_->unqualified, *name, &ScopeColumn::name) == 0)) {
    const auto found = std::ranges::find(targets, *name, &Target::name);
    if (found != targets.end()) at = static_cast<int>(found - targets.begin());
  }
  const ExprPtr own = at < 0 ? BindPart(key) : nullptr;
  const sql::Expr& expr = at < 0 ? *own : *targets[static_cast<size_t>(at)].expr;
  const bool computed = expr.kind == sql::ExprKind::kColumn && !columns_.contains(expr.slot);
  if (expr.kind == sql::ExprKind::kConst) {
    Print(expr);
    // A bare number would be read as a position.
    if (!out_.ends_with(TypeText(expr.type))) out_ += "::" + TypeText(expr.type);
    return;
  }
  const bool parentheses = computed || (pretty_ && expr.kind != sql::ExprKind::kColumn) ||
                           (expr.kind == sql::ExprKind::kCall && expr.function->op.empty());
  if (parentheses) out_ += '(';
  Print(expr);
  if (parentheses) out_ += ')';
}

void QueryPrinter::PrintGrouping(const parser::GroupItem& item,
                                 const std::vector<Target>& targets) {
  if (item.kind == parser::GroupKind::kExpr) return PrintKey(*item.expr, targets, false);
  if (item.kind == parser::GroupKind::kRollup) out_ += "ROLLUP";
  if (item.kind == parser::GroupKind::kCube) out_ += "CUBE";
  if (item.kind == parser::GroupKind::kSets) out_ += "GROUPING SETS ";
  out_ += '(';
  for (const parser::GroupItem& part : item.items) {
    if (&part != item.items.data()) out_ += ", ";
    const bool set = item.kind == parser::GroupKind::kSets && part.kind == parser::GroupKind::kExpr;
    if (set) out_ += '(';
    PrintGrouping(part, targets);
    if (set) out_ += ')';
  }
  out_ += ')';
}

void QueryPrinter::PrintTail(const parser::SelectStmt& select) {
  if (!select.locking.empty()) throw UnprintableQuery();
  if (select.offset != nullptr) {
    StartClause(" OFFSET ", 0);
    Print(*BindPart(*select.offset, Clause::kOffset), false);
  }
  if (select.limit == nullptr) return;
  const ExprPtr limit = BindPart(*select.limit, Clause::kLimit);
  StartClause(select.with_ties ? " FETCH FIRST (" : " LIMIT ", 0);
  if (limit->kind == sql::ExprKind::kConst && limit->value.is_null()) {
    out_ += "ALL";
  } else {
    Print(*limit, false);
  }
  if (select.with_ties) out_ += ") ROWS WITH TIES";
}

// Gives each relation a name that no enclosing query uses, so that a qualified column cannot be
// taken for another's.
void QueryPrinter::NameRelations(const parser::FromItem& item, const From& from) {
  if (item.kind == parser::FromKind::kJoin) {
    const auto& join = static_cast<const parser::FromJoin&>(item);
    if (join.natural || !join.alias.name.empty() || !join.using_alias.empty()) {
      throw UnprintableQuery();
    }
    NameRelations(*join.left, *from.left);
    NameRelations(*join.right, *from.right);
    for (const BoundColumn& merged : from.columns) {
      columns_[static_cast<uint32_t>(merged.id)] = {"", merged.name};
    }
    return;
  }
  const catalog::TablePtr& table = from.table != nullptr ? from.table : from.view;
  if (from.sequence != nullptr || (table != nullptr && !item.alias.columns.empty())) {
    throw UnprintableQuery();
  }
  const std::string& base = table != nullptr && item.alias.name.empty() ? table->name : from.alias;
  std::string alias = base;
  for (int n = 1; std::ranges::count(open_aliases_, alias) > 0; ++n) {
    alias = base + "_" + std::to_string(n);
  }
  open_aliases_.push_back(aliases_[&from] = alias);
  for (const BoundColumn& column : from.system_columns)
    columns_[static_cast<uint32_t>(column.id)] = {alias, column.name};
  for (const BoundColumn& column : from.columns) {
    const auto id = static_cast<uint32_t>(column.id);
    const std::string& origin = binder_.origins_[id].text;
    const bool aliased = table == nullptr && origin.starts_with(from.alias + ".");
    columns_[id] = {alias, aliased ? origin.substr(from.alias.size() + 1) : column.name};
  }
}

void QueryPrinter::PrintFrom(const parser::FromItem& item, const From& from) {
  if (item.kind == parser::FromKind::kJoin) {
    return PrintJoin(static_cast<const parser::FromJoin&>(item), from);
  }
  const std::string alias = aliases_.at(&from);
  std::string own_name;
  if (item.kind == parser::FromKind::kSubquery) {
    const auto& subquery = static_cast<const parser::FromSubquery&>(item);
    out_ += subquery.lateral ? "LATERAL (" : "(";
    PrintQuery(*subquery.select, subquery.lateral ? scope_ : scope_->parent, Names::kOwn);
    out_ += ')';
  } else if (item.kind == parser::FromKind::kFunction) {
    const auto& function = static_cast<const parser::FromFunction&>(item);
    const parser::FunctionItem& first = function.functions[0];
    if (function.functions.size() > 1 || !first.column_definitions.empty() ||
        first.function->kind != parser::ExprKind::kFunction || from.calls.size() > 1) {
      throw UnprintableQuery();
    }
    const auto& call = static_cast<const parser::FunctionCall&>(*first.function);
    const auto reads_columns = [this](const auto& arg) { return sql::HasColumns(*BindPart(*arg)); };
    if (function.lateral || std::ranges::any_of(call.args, reads_columns)) out_ += "LATERAL ";
    PrintComputed(call, UINT32_MAX);
    if (function.ordinality) out_ += " WITH ORDINALITY";
  } else if (const catalog::TablePtr& table = from.table != nullptr ? from.table : from.view) {
    own_name = table->name;
    const auto name = session_->Catalog()->NameOf(sql::ObjectClass::kRelation, table->oid);
    // A WITH query of the same name would hide the bare name.
    const bool hidden = std::ranges::any_of(
        binder_.out_->ctes, [&own_name](const auto& cte) { return cte->name == own_name; });
    if (static_cast<const parser::FromTable&>(item).table.only) out_ += "ONLY ";
    out_ += sql::DisplayName({table->schema, own_name, name && name->visible && !hidden});
  } else {
    own_name = static_cast<const parser::FromTable&>(item).table.name;
    out_ += sql::QuoteIdentifier(own_name);
  }
  if (alias != own_name || !item.alias.name.empty()) out_ += " " + sql::QuoteIdentifier(alias);
  if (IsSampled(from)) {
    const parser::TableSample& sample = *static_cast<const parser::FromTable&>(item).sample;
    out_ += " TABLESAMPLE " + sample.method.back() + " (";
    Print(*from.filter->args[0]);
    if (sample.seed != nullptr) {
      out_ += ") REPEATABLE (";
      Print(*from.filter->args[2]);
    }
    out_ += ")";
  }
  if (item.kind != parser::FromKind::kFunction && item.alias.columns.empty()) return;
  std::vector<std::string> names;
  names.reserve(from.columns.size());
  for (const BoundColumn& column : from.columns) {
    names.push_back(columns_[static_cast<uint32_t>(column.id)].name);
  }
  out_ += QuotedNameList(names);
}

void QueryPrinter::PrintJoin(const parser::FromJoin& join, const From& from) {
  static constexpr const char* kJoins[] = {" JOIN ", " LEFT JOIN ", " RIGHT JOIN ", " FULL JOIN "};
  const bool nested = pretty_ && join.right->kind == parser::FromKind::kJoin;
  Open();
  PrintFrom(*join.left, *from.left);
  const bool cross = join.on == nullptr && join.using_columns.empty();
  StartClause(cross ? " CROSS JOIN " : kJoins[static_cast<size_t>(join.type)], kItemIndent);
  if (nested) out_ += '(';
  PrintFrom(*join.right, *from.right);
  if (nested) out_ += ')';
  if (join.on != nullptr) {
    NoteSyntax(join.on.get());
    out_ += " ON ";
    Open();
    Print(*from.on, false);
    Close();
  } else if (!cross) {
    // USING names its columns on both sides, which holds only while neither has been renamed.
    sql::Visit(*from.on, [&](const sql::Expr& e) {
      if (e.kind == sql::ExprKind::kColumn &&
          std::ranges::count(join.using_columns, columns_[e.slot].name) == 0) {
        throw UnprintableQuery();
      }
      return true;
    });
    out_ += " USING " + QuotedNameList(join.using_columns);
  }
  Close();
}

}  // namespace borealis::binder
