#include "writer-node/binder/bind_copy.h"

#include <set>

#include "writer-node/binder/bind_copy_options.h"
#include "writer-node/binder/bind_modify.h"
#include "writer-node/binder/bind_rules.h"
#include "writer-node/binder/bind_triggers.h"
#include "writer-node/binder/guard.h"
#include "writer-node/binder/policies.h"

namespace borealis::binder {
namespace {

void CheckCopyRelation(const catalog::TableDescriptor& table, bool from) {
  if (!from && table.is_partitioned()) {
    Fail("42809", "cannot copy from partitioned table \"" + table.name + "\"", -1,
         "Try the COPY (SELECT ...) TO variant.");
  }
  if (from && HasInsteadTrigger(table, ModifyKind::kInsert)) return;
  if (table.kind != catalog::RelationKind::kView &&
      table.kind != catalog::RelationKind::kMaterializedView) {
    return;
  }
  Fail("42809",
       std::string("cannot copy ") + (from ? "to " : "from ") +
           (table.is_view() ? "view \"" : "materialized view \"") + table.name + "\"",
       -1, from ? "" : "Try the COPY (SELECT ...) TO variant.");
}

std::vector<std::string> CopiedColumns(const parser::CopyStmt& copy,
                                       const catalog::TableDescriptor& table) {
  std::set<std::string> seen;
  for (const std::string& name : copy.columns) {
    if (!table.columns[TargetPosition(table, {name})].generated_sql.empty()) {
      Fail("42P10", "column \"" + name + "\" is a generated column", -1, "",
           "Generated columns cannot be used in COPY.");
    }
    if (!seen.insert(name).second) {
      Fail("42701", "column \"" + name + "\" specified more than once");
    }
  }
  if (!copy.columns.empty()) return copy.columns;
  std::vector<std::string> all;
  for (const catalog::ColumnDescriptor& column : table.columns) {
    if (!column.hidden && column.generated_sql.empty()) all.push_back(column.name);
  }
  return all;
}

// Returns SELECT a, b FROM t for COPY t (a, b) TO.
parser::SelectPtr SelectForCopy(const parser::RelationName& table,
                                const std::vector<std::string>& columns) {
  auto select = std::make_unique<parser::SelectStmt>();
  for (const std::string& name : columns) {
    auto ref = std::make_unique<parser::ColumnRef>(-1);
    ref->name = {name};
    select->targets.push_back({name, std::move(ref), -1});
  }
  auto from = std::make_unique<parser::FromTable>(-1);
  from->table = table;
  from->table.only = true;
  select->from.push_back(std::move(from));
  return select;
}

void BindCopyFilter(Binder& binder, const parser::Expr& where, BoundModify* insert) {
  Scope scope(nullptr);
  insert->new_columns = binder.NewRow(*insert->table, insert->alias);
  binder.AddRowRelation(insert->table, insert->alias, insert->new_columns, &scope, true);
  insert->where =
      Check(sql::CoerceToBool(binder.BindExpr(where, &scope, Clause::kCopyWhere), "WHERE"),
            where.location);
  std::set<int> used;
  CollectColumns(*binder.statement(), *insert->where, &used);
  if (sql::HasSubplans(*insert->where)) {
    Fail("0A000", "cannot use subquery in COPY FROM WHERE condition", where.location);
  }
  for (size_t i = 0; i < insert->new_columns.size(); ++i) {
    const catalog::ColumnDescriptor& column = insert->table->columns[i];
    if (column.generated_sql.empty() || !used.contains(insert->new_columns[i].id)) continue;
    Fail("42P10", "generated columns are not supported in COPY FROM WHERE conditions", -1, "",
         "Column \"" + column.name + "\" is a generated column.");
  }
}

void BindCopyInsert(Binder& binder, const parser::CopyStmt& copy, BoundCopyStmt* out) {
  auto insert = BindTarget(binder, ModifyKind::kInsert, *copy.table, "");
  if (IsRestricted(binder, *insert->table, 0))
    Fail("0A000", "COPY FROM not supported with row-level security", -1,
         "Use INSERT statements instead.");
  const catalog::TableDescriptor& table = *insert->table;
  RowAssigner assigner(binder, *insert, parser::Overriding::kSystem);
  for (const std::string& name : out->options.columns) {
    const parser::TargetColumn target{name};
    out->field_types.push_back(table.columns[TargetPosition(table, target)].type());
    // As its base type, so that a domain's constraints also see a null, which is never input.
    const sql::Type& type = sql::BaseType(out->field_types.back());
    const int id = binder.NewColumn(nullptr, name);
    insert->source_columns.push_back({id, name, type});
    assigner.Assign(target, sql::MakeColumn(static_cast<uint32_t>(id), type), -1, nullptr,
                    Clause::kValues);
  }
  insert->set.columns = assigner.TakeRow();
  assigner.RequirePrivilege();
  AddDefaults(binder, *insert, &insert->set);
  insert->rules = BindRules(binder, insert->table, false, false);
  if (copy.where != nullptr) BindCopyFilter(binder, *copy.where, insert.get());
  binder.statement()->modify = std::move(insert);
}

std::vector<std::string> BindCopyQuery(Binder& binder, const parser::Statement& query) {
  binder.BindStatement(query);
  const Statement& bound = *binder.statement();
  const bool modifies = bound.modify != nullptr;
  const std::vector<OutputColumn>& outputs =
      modifies ? bound.modify->returning : bound.select->outputs;
  if (modifies && outputs.empty()) Fail("0A000", "COPY query must have a RETURNING clause");
  std::vector<std::string> names(modifies ? outputs.size() : bound.select->visible);
  for (size_t i = 0; i < names.size(); ++i) names[i] = outputs[i].name;
  return names;
}

}  // namespace

sql::SqlResult<BoundCopyStmt> BindCopyStmt(const parser::CopyStmt& copy,
                                           const BindOptions& options) {
  return GuardAndLock<BoundCopyStmt>(options, [&](Binder& binder) {
    BoundCopyStmt out;
    if (copy.query != nullptr) {
      out.options = BindCopyOptions(copy, BindCopyQuery(binder, *copy.query), nullptr);
    } else {
      parser::RelationName name = *copy.table;
      name.location = -1;
      const catalog::TablePtr table = binder.RequireTable(name);
      binder.NoteLock(table, wire::LockKind::kAccessShare);
      CheckCopyRelation(*table, copy.from);
      out.relation = table->oid;
      out.options = BindCopyOptions(copy, CopiedColumns(copy, *table), table.get());
      if (copy.from) {
        out.options.keep_carriage_returns =
            options.catalog->database().oid == catalog::kDefaultDatabaseOid;
        BindCopyInsert(binder, copy, &out);
      } else {
        binder.BindStatement(*SelectForCopy(name, out.options.columns));
      }
    }
    out.statement = binder.Finish();
    if (!out.statement->param_types.empty()) Fail("42P02", "there is no parameter $1");
    return out;
  });
}

}  // namespace borealis::binder
