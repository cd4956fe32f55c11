// Binds the values that INSERT, UPDATE and MERGE assign to columns.
#include <algorithm>

#include "writer-node/binder/bind_expr.h"
#include "writer-node/binder/bind_modify.h"
#include "writer-node/binder/view_target.h"

namespace borealis::binder {

namespace {

ExprPtr TargetDefault(Binder& binder, const BoundModify& modify, size_t position) {
  const catalog::ColumnDescriptor* of_view =
      modify.view == nullptr ? nullptr : modify.view->DefaultFor(position);
  // Only INSERT falls back on the table's default.
  if (modify.view != nullptr && of_view == nullptr && modify.kind == ModifyKind::kUpdate) {
    const catalog::ColumnDescriptor& column = modify.table->columns[position];
    return Check(
        sql::CoerceForColumn(sql::MakeNull({sql::oid::kUnknown, -1}), column.type(), column.name),
        -1);
  }
  return binder.ColumnDefault(of_view != nullptr ? *of_view : modify.table->columns[position]);
}

ExprPtr BindRecordSource(Binder& binder, const parser::Assignment& assignment, Scope* scope) {
  const size_t width = assignment.columns.size();
  if (assignment.source == parser::Assignment::Source::kSubselect) {
    return BindRowSubquery(binder, static_cast<const parser::SubqueryExpr&>(*assignment.value),
                           width, scope, Clause::kSet);
  }
  ExprPtr row = binder.BindExpr(*assignment.value, scope, Clause::kSet);
  if (row->args.size() != width) {
    Fail("42601", "number of columns does not match number of values", assignment.value->location);
  }
  return row;
}

}  // namespace

size_t TargetPosition(const catalog::TableDescriptor& table, const parser::TargetColumn& target) {
  const catalog::ColumnDescriptor* column = table.FindColumn(target.name);
  if (column == nullptr) {
    Fail("42703",
         "column \"" + target.name + "\" of relation \"" + table.name + "\" does not exist",
         target.location);
  }
  return static_cast<size_t>(table.ColumnPosition(column->id));
}

void RowAssigner::Assign(const parser::TargetColumn& target, const parser::Expr& value,
                         Scope* scope, Clause clause) {
  const bool is_default = value.kind == parser::ExprKind::kDefault;
  Assign(target, is_default ? nullptr : binder_.BindExpr(value, scope, clause), value.location,
         scope, clause);
}

void RowAssigner::Assign(const parser::TargetColumn& target, ExprPtr value, int location,
                         Scope* scope, Clause clause) {
  const size_t named = TargetPosition(NamedTarget(modify_), target);
  const size_t position =
      modify_.view == nullptr ? named : modify_.view->TablePosition(named, inserts_);
  const catalog::ColumnDescriptor& column = modify_.table->columns[position];
  const bool partial = !target.path.empty();
  assigned_.insert(named);
  const auto [slot, first] = values_.try_emplace(position);
  if (!first && !(partial && slot->second.partial)) {
    Fail("42601", "multiple assignments to same column \"" + column.name + "\"");
  }
  slot->second.partial = partial;
  ExprPtr& result = slot->second.expr;
  if (value == nullptr && partial) {
    Fail("0A000",
         target.path[0].field.empty() ? "cannot set an array element to DEFAULT"
                                      : "cannot set a subfield to DEFAULT",
         target.location);
  }
  if (value == nullptr || (column.identity != 0 && overriding_ == parser::Overriding::kUser)) {
    // A parameter that is overridden still needs its type.
    if (value != nullptr) {
      Check(sql::CoerceForColumn(std::move(value), column.type(), column.name), location);
    }
    if (column.generated_sql.empty()) result = TargetDefault(binder_, modify_, position);
    return;
  }
  if (!partial) {
    result = Check(sql::CoerceForColumn(std::move(value), column.type(), column.name), location);
  } else {
    if (first) {
      result = inserts_ ? sql::MakeNull(column.type())
                        : sql::MakeColumn(static_cast<uint32_t>(modify_.old_columns[position].id),
                                          column.type());
    }
    // A domain's constraints apply to the finished value, not to the steps on the way.
    if (result->kind == sql::ExprKind::kDomainCheck) result->kind = sql::ExprKind::kRelabel;
    result = BindAssignment(binder_, std::move(result), column.name, target.path, std::move(value),
                            scope, clause, target.location);
  }
  CheckWritable(column);
}

void RowAssigner::CheckWritable(const catalog::ColumnDescriptor& column) const {
  const bool generated = !column.generated_sql.empty();
  const bool overrides =
      overriding_ == parser::Overriding::kSystem || binder_.options_.restored_tables != nullptr;
  if (!generated && (column.identity != 'a' || overrides)) return;
  const std::string name = "\"" + column.name + "\"";
  const std::string detail = "Column " + name +
                             (generated ? " is a generated column."
                                        : " is an identity column defined as GENERATED ALWAYS.");
  if (!inserts_) {
    Fail("428C9", "column " + name + " can only be updated to DEFAULT", -1, "", detail);
  }
  Fail("428C9", "cannot insert a non-DEFAULT value into column " + name, -1,
       generated ? "" : "Use OVERRIDING SYSTEM VALUE to override.", detail);
}

std::vector<std::pair<size_t, ExprPtr>> RowAssigner::TakeRow() {
  std::vector<std::pair<size_t, ExprPtr>> out;
  for (auto& [position, value] : values_) {
    if (value.expr != nullptr) out.emplace_back(position, std::move(value.expr));
  }
  values_.clear();
  return out;
}

void RowAssigner::RequirePrivilege() {
  const uint32_t privilege = inserts_ ? kNeedsInsert : kNeedsUpdate;
  if (modify_.view != nullptr) {
    return modify_.view->RequirePrivilege(privilege, {assigned_.begin(), assigned_.end()});
  }
  RequiredPrivilege needed{modify_.table->oid, binder_.check_as_, privilege};
  for (const size_t i : assigned_) needed.columns.push_back(modify_.table->columns[i].id);
  binder_.statement()->privileges.push_back(std::move(needed));
}

void AddDefaults(Binder& binder, const BoundModify& modify, BoundAssignments* set) {
  const catalog::TableDescriptor& table = *modify.table;
  std::vector<bool> assigned(table.columns.size());
  for (const auto& [position, value] : set->columns) assigned[position] = true;
  for (size_t i = 0; i < table.columns.size(); ++i) {
    const catalog::ColumnDescriptor& column = table.columns[i];
    if (assigned[i] || column.hidden || !column.generated_sql.empty()) continue;
    set->columns.emplace_back(i, TargetDefault(binder, modify, i));
  }
  // Values are computed in the order of the columns, which shows where two use one sequence.
  std::sort(set->columns.begin(), set->columns.end(),
            [](const auto& a, const auto& b) { return a.first < b.first; });
}

BoundAssignments BindAssignments(Binder& binder, const BoundModify& modify,
                                 const std::vector<parser::Assignment>& list, Scope* scope) {
  BoundAssignments out;
  RowAssigner assigner(binder, modify);
  for (const parser::Assignment& assignment : list) {
    if (assignment.source == parser::Assignment::Source::kValue) {
      assigner.Assign(assignment.columns[0], *assignment.value, scope, Clause::kSet);
      continue;
    }
    ExprPtr record = BindRecordSource(binder, assignment, scope);
    const int id = binder.NewColumn(nullptr, "subquery");
    for (size_t i = 0; i < assignment.columns.size(); ++i) {
      const parser::TargetColumn& target = assignment.columns[i];
      ExprPtr field = sql::BuildField(sql::MakeColumn(static_cast<uint32_t>(id), record->type), i);
      assigner.Assign(target, std::move(field), target.location, scope, Clause::kSet);
    }
    out.records.emplace_back(id, std::move(record));
  }
  out.columns = assigner.TakeRow();
  assigner.RequirePrivilege();
  return out;
}

}  // namespace borealis::binder
