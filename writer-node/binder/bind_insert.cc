// Binds INSERT.
#include <algorithm>
#include <map>
#include <utility>

#include "writer-node/binder/bind_modify.h"
#include "writer-node/binder/bind_query.h"
#include "writer-node/binder/bind_routine.h"
#include "writer-node/binder/bind_rules.h"

namespace borealis::binder {
namespace {

// The columns that an INSERT names, or else all of the table's.
class InsertTargets {
 public:
  InsertTargets(const catalog::TableDescriptor& table,
                const std::vector<parser::TargetColumn>& named)
      : named_(named) {
    std::map<size_t, bool> whole;  // by position: whether the column is assigned as a whole
    for (const parser::TargetColumn& target : named) {
      const auto [entry, first] = whole.emplace(TargetPosition(table, target), target.path.empty());
      if (!first && (entry->second || target.path.empty())) {
        Fail("42701", "column \"" + target.name + "\" specified more than once", target.location);
      }
    }
    for (const catalog::ColumnDescriptor& column : table.columns) {
      if (named.empty() && !column.hidden) all_.push_back({column.name});
    }
  }

  const std::vector<parser::TargetColumn>& list() const { return named_.empty() ? all_ : named_; }

  // `location_of(i)` is where value i is written.
  template <typename LocationOf>
  void CheckWidth(size_t width, LocationOf location_of) const {
    if (width > list().size()) {
      Fail("42601", "INSERT has more expressions than target columns", location_of(list().size()));
    }
    if (width < named_.size()) {
      Fail("42601", "INSERT has more target columns than expressions", named_[width].location);
    }
  }

  std::vector<std::pair<size_t, ExprPtr>> BindRow(const std::vector<parser::ExprPtr>& values,
                                                  RowAssigner* assigner, Scope* scope,
                                                  Clause clause = Clause::kValues) const {
    CheckWidth(values.size(), [&values](size_t i) { return values[i]->location; });
    for (size_t i = 0; i < values.size(); ++i) {
      assigner->Assign(list()[i], *values[i], scope, clause);
    }
    return assigner->TakeRow();
  }

 private:
  const std::vector<parser::TargetColumn>& named_;
  std::vector<parser::TargetColumn> all_;
};

ExprPtr AddSourceColumn(Binder& binder, const std::string& name, const sql::Type& type,
                        BoundModify* out) {
  const int id = binder.NewColumn(nullptr, name);
  out->source_columns.push_back({id, name, type});
  return sql::MakeColumn(static_cast<uint32_t>(id), type);
}

// Whether the source is a bare VALUES list, whose items take the types of their columns and may be
// DEFAULT.
bool IsValuesList(const parser::SelectStmt& source) {
  return !source.values.empty() && source.with.empty() && source.order_by.empty() &&
         source.limit == nullptr && source.offset == nullptr;
}

void BindValuesList(Binder& binder, const parser::InsertStmt& insert, Scope* scope,
                    BoundModify* out) {
  const auto& rows = insert.source->values;
  const InsertTargets targets(NamedTarget(*out), insert.columns);
  RowAssigner assigner(binder, *out, insert.overriding);
  out->source = std::make_unique<Query>();
  std::vector<size_t> positions;
  for (const auto& row : rows) {
    if (row.size() != rows[0].size()) {
      Fail("42601", "VALUES lists must all be the same length", row[0]->location);
    }
    std::vector<ExprPtr>& values = out->source->values.emplace_back();
    positions.clear();
    for (auto& [position, value] : targets.BindRow(row, &assigner, scope)) {
      positions.push_back(position);
      values.push_back(std::move(value));
    }
  }
  for (const size_t position : positions) {
    const catalog::ColumnDescriptor& column = out->table->columns[position];
    OutputColumn& output = out->source->outputs.emplace_back();
    output.name = column.name;
    output.type = column.type();
    out->set.columns.emplace_back(position, AddSourceColumn(binder, column.name, output.type, out));
  }
  out->source->visible = positions.size();
  assigner.RequirePrivilege();
}

bool CallsSetFunction(Binder& binder, const parser::ExprPtr& value) {
  if (value->kind != parser::ExprKind::kFunction) return false;
  const auto& call = static_cast<const parser::FunctionCall&>(*value);
  return sql::IsTableFunction(call.name.back()) ||
         std::ranges::any_of(UserOverloads(binder, call), &sql::Function::returns_set);
}

// A single row of VALUES may call set-returning functions, and then is a select list.
void BindExpandingRow(Binder& binder, const parser::InsertStmt& insert, Scope* scope,
                      BoundModify* out) {
  out->source = std::make_unique<Query>();
  Query* query = scope->query = out->source.get();
  RowAssigner assigner(binder, *out, insert.overriding);
  const InsertTargets targets(NamedTarget(*out), insert.columns);
  for (auto& [position, value] :
       targets.BindRow(insert.source->values[0], &assigner, scope, Clause::kSelect)) {
    const std::string& name = out->table->columns[position].name;
    const sql::Type type = value->type;
    out->set.columns.emplace_back(position, AddSourceColumn(binder, name, type, out));
    query->outputs.push_back({std::move(value), name, type});
  }
  if (!query->aggregates.empty()) FailInClause("42803", "aggregate functions", Clause::kValues, -1);
  if (!query->windows.empty()) FailInClause("42P20", "window functions", Clause::kValues, -1);
  query->visible = query->outputs.size();
  PlaceSetCalls(binder, query);
  assigner.RequirePrivilege();
}

// Gives a literal or parameter that the query returns without a type that of its column.
void TypeUnknownOutput(Binder& binder, Query* query, size_t at, sql::Type type) {
  type.typmod = -1;
  OutputColumn& output = query->outputs[at];
  if (output.expr != nullptr && query->op == parser::SetOp::kNone) {
    const int location = output.expr->location;
    output.expr = binder.CastTo(std::move(output.expr), type, location);
    output.type = output.expr->type;
    return;
  }
  std::vector<sql::Type> types;
  for (size_t i = 0; i < at; ++i) types.push_back(query->outputs[i].type);
  types.push_back(std::move(type));
  binder.CoerceOutputs(query, types);
}

void BindSourceQuery(Binder& binder, const parser::InsertStmt& insert, Scope* scope,
                     BoundModify* out) {
  const catalog::TableDescriptor& table = NamedTarget(*out);
  const InsertTargets targets(table, insert.columns);
  out->source = binder.BindSelect(*insert.source, scope, true);
  Query* query = out->source.get();
  const auto location_of = [query](size_t i) {
    return query->outputs[i].expr == nullptr ? -1 : query->outputs[i].expr->location;
  };
  targets.CheckWidth(query->visible, location_of);
  RowAssigner assigner(binder, *out, insert.overriding);
  for (size_t i = 0; i < query->visible; ++i) {
    const parser::TargetColumn& target = targets.list()[i];
    if (OutputColumn& untyped = query->outputs[i]; untyped.type.oid == sql::oid::kUnknown) {
      sql::Type type = sql::BaseType(table.columns[TargetPosition(table, target)].type());
      if (!target.path.empty()) type = {sql::oid::kText, -1};
      if (!target.path.empty() && untyped.expr != nullptr) {
        // Only the assignment finds the type of the part, so it gets the literal itself.
        const int location = location_of(i);
        assigner.Assign(target, std::exchange(untyped.expr, sql::MakeNull(type)), location, scope,
                        Clause::kValues);
        untyped.type = type;
        AddSourceColumn(binder, untyped.name, type, out);
        continue;
      }
      TypeUnknownOutput(binder, query, i, std::move(type));
    }
    const OutputColumn& output = query->outputs[i];
    assigner.Assign(target, AddSourceColumn(binder, output.name, output.type, out), location_of(i),
                    scope, Clause::kValues);
  }
  out->set.columns = assigner.TakeRow();
  assigner.RequirePrivilege();
}

}  // namespace

BoundAssignments BindInsertedRow(Binder& binder, const BoundModify& modify,
                                 const std::vector<parser::TargetColumn>& columns,
                                 const std::vector<parser::ExprPtr>& values,
                                 parser::Overriding overriding, Scope* scope) {
  RowAssigner assigner(binder, modify, overriding);
  BoundAssignments out;
  out.columns = InsertTargets(NamedTarget(modify), columns).BindRow(values, &assigner, scope);
  assigner.RequirePrivilege();
  AddDefaults(binder, modify, &out);
  return out;
}

std::unique_ptr<BoundModify> BindInsertStmt(Binder& binder, const parser::InsertStmt& insert,
                                            Scope* outer) {
  auto out = BindTarget(binder, ModifyKind::kInsert, insert.table, insert.alias);
  Scope values(outer);
  if (insert.source == nullptr) {
    out->set = BindInsertedRow(binder, *out, insert.columns, {}, insert.overriding, &values);
  } else if (!IsValuesList(*insert.source)) {
    BindSourceQuery(binder, insert, outer, out.get());
  } else if (insert.source->values.size() > 1) {
    BindValuesList(binder, insert, &values, out.get());
  } else if (std::ranges::any_of(insert.source->values[0], [&](const auto& value) {
               return CallsSetFunction(binder, value);
             })) {
    BindExpandingRow(binder, insert, &values, out.get());
  } else {
    out->set = BindInsertedRow(binder, *out, insert.columns, insert.source->values[0],
                               insert.overriding, &values);
  }
  if (out->source != nullptr) AddDefaults(binder, *out, &out->set);
  const bool updates =
      insert.on_conflict && insert.on_conflict->action == parser::ConflictAction::kUpdate;
  out->rules = BindRules(binder, out->table, updates, false);
  if (insert.on_conflict) BindConflictClause(binder, *insert.on_conflict, outer, out.get());
  if (insert.returning.empty()) return out;
  // RETURNING (xmax = 0) tells an inserted row from an updated one. The name is in a scope of its
  // own, so that * omits it.
  Scope system(outer);
  out->xmax = binder.NewColumn(nullptr, "xmax");
  system.unqualified.push_back({"xmax", out->xmax, {sql::oid::kXid, -1}});
  Scope returning(&system);
  out->new_columns = AddTargetRow(binder, *out, &returning);
  returning.relations.back().written = true;
  out->returning = BindReturningList(binder, insert.returning, &returning);
  return out;
}

}  // namespace borealis::binder
