// Binds UPDATE and DELETE, and what all statements that change rows share.
#include <set>
#include <utility>

#include "writer-node/binder/bind_expr.h"
#include "writer-node/binder/bind_family.h"
#include "writer-node/binder/bind_modify.h"
#include "writer-node/binder/bind_rules.h"
#include "writer-node/binder/bind_triggers.h"
#include "writer-node/binder/current_of.h"
#include "writer-node/binder/policies.h"
#include "writer-node/binder/view_target.h"
#include "writer-node/binder/views.h"

namespace borealis::binder {
namespace {

void CheckTargetKind(const catalog::TableDescriptor& table, ModifyKind kind, int location) {
  const std::string name = "\"" + table.name + "\"";
  if (table.is_virtual) {
    Fail("42501", "permission denied: " + name + " is a system catalog", location);
  }
  if (table.kind == catalog::RelationKind::kTable) return;
  if (table.kind == catalog::RelationKind::kComposite) {
    Fail("42809", name + " is a composite type", location);
  }
  if (kind == ModifyKind::kMerge) {
    Fail("0A000", "cannot execute MERGE on relation " + name, -1, "",
         std::string("This operation is not supported for ") +
             (table.is_view() ? "views." : "materialized views."));
  }
  if (!table.is_view()) Fail("42809", "cannot change materialized view " + name);
}

// Binds the target and the other FROM items of an UPDATE or DELETE, and its WHERE.
void BindTargetRows(Binder& binder, const parser::ModifyStmt& statement,
                    const std::vector<parser::FromPtr>& from, const parser::Expr* where,
                    Scope* scope, BoundModify* out) {
  if (out->view == nullptr && out->table->is_view()) {
    out->from.push_back(ViewAsFrom(binder, out->table, out->alias));
    out->old_columns = out->from[0]->columns;
    binder.AddRowRelation(out->table, out->alias, out->old_columns, scope, true);
  } else if (out->view == nullptr) {
    out->from.push_back(binder.TableFrom(out->table, statement.alias, scope, nullptr));
    scope->relations.back().table_oid =
        IncludeDescendants(binder, statement.table, out->from[0].get(), nullptr);
    out->old_columns = out->from[0]->columns;
  } else {
    out->from.push_back(out->view->TakeTable());
    AddTargetRow(binder, *out, scope);
  }
  const std::vector<ScopeColumn> own = scope->unqualified;
  binder.BindFromList(from, scope, nullptr, &out->from);
  std::set<int> used;
  for (size_t i = 1; i < out->from.size(); ++i) {
    ForEachExpr(out->from[i].get(), [&](ExprPtr* e) {
      if (*e != nullptr) CollectColumns(*binder.statement(), **e, &used);
    });
  }
  for (const ScopeColumn& column : own) {
    if (!used.contains(column.id)) continue;
    Fail("42P10", "invalid reference to FROM-clause entry for table \"" + out->alias + "\"");
  }
  if (where != nullptr) out->where = binder.BindPredicate(*where, scope, Clause::kWhere);
  if (!statement.current_of.empty()) out->where = BindCurrentOf(binder, statement.current_of, *out);
}

std::unique_ptr<BoundModify> BindUpdateStmt(Binder& binder, const parser::UpdateStmt& update,
                                            Scope* outer) {
  auto out = BindTarget(binder, ModifyKind::kUpdate, update.table, update.alias);
  Scope scope(outer);
  BindTargetRows(binder, update, update.from, update.where.get(), &scope, out.get());
  out->set = BindAssignments(binder, *out, update.set, &scope);
  out->rules = BindRules(binder, out->table, true, false);
  if (update.returning.empty()) return out;
  // RETURNING sees the new row in place of the old one.
  Scope returning(outer);
  out->new_columns = AddTargetRow(binder, *out, &returning);
  returning.relations.back().written = true;
  returning.relations.insert(returning.relations.end(), scope.relations.begin() + 1,
                             scope.relations.end());
  const auto own = static_cast<ptrdiff_t>(returning.unqualified.size());
  returning.unqualified.insert(returning.unqualified.end(), scope.unqualified.begin() + own,
                               scope.unqualified.end());
  out->returning = BindReturningList(binder, update.returning, &returning);
  return out;
}

std::unique_ptr<BoundModify> BindDeleteStmt(Binder& binder, const parser::DeleteStmt& remove,
                                            Scope* outer) {
  auto out = BindTarget(binder, ModifyKind::kDelete, remove.table, remove.alias);
  Scope scope(outer);
  BindTargetRows(binder, remove, remove.from, remove.where.get(), &scope, out.get());
  if (out->view != nullptr) {
    out->view->RequirePrivilege(kNeedsDelete, {});
  } else {
    binder.statement()->privileges.push_back({out->table->oid, binder.check_as_, kNeedsDelete});
  }
  out->rules = BindRules(binder, out->table, false, true);
  out->returning = BindReturningList(binder, remove.returning, &scope);
  return out;
}

// Sets the table and column that RowDescription names for an output that is a plain column.
void SetReturnedOrigin(const Scope& scope, OutputColumn* output) {
  if (output->expr->kind != sql::ExprKind::kColumn) return;
  for (const ScopeRelation& relation : scope.relations) {
    for (const ScopeColumn& column : relation.columns) {
      if (column.id != static_cast<int>(output->expr->slot)) continue;
      output->table_oid = column.table_oid;
      output->attnum = column.attnum;
    }
  }
}

}  // namespace

std::unique_ptr<BoundModify> BindModify(Binder& binder, const parser::Statement& statement,
                                        Scope* outer) {
  Scope* scope = binder.BindWith(static_cast<const parser::ModifyStmt&>(statement).with, outer);
  std::unique_ptr<BoundModify> out;
  if (statement.kind == parser::StatementKind::kInsert) {
    out = BindInsertStmt(binder, static_cast<const parser::InsertStmt&>(statement), scope);
  } else if (statement.kind == parser::StatementKind::kUpdate) {
    out = BindUpdateStmt(binder, static_cast<const parser::UpdateStmt&>(statement), scope);
  } else if (statement.kind == parser::StatementKind::kDelete) {
    out = BindDeleteStmt(binder, static_cast<const parser::DeleteStmt&>(statement), scope);
  } else {
    out = BindMergeStmt(binder, static_cast<const parser::MergeStmt&>(statement), scope);
  }
  const catalog::Oid role = out->view != nullptr ? out->view->table_role() : binder.check_as_;
  std::vector<ExprPtr> barriers;
  if (out->view != nullptr) barriers = std::exchange(out->view, nullptr)->Finish(out.get());
  binder.NoteLock(out->table, wire::LockKind::kRowExclusive);
  ApplyPolicies(binder, out.get(), role, !barriers.empty());
  if (!barriers.empty()) ApplyBarriers(std::move(barriers), out.get());
  return out;
}

std::unique_ptr<BoundModify> BindTarget(Binder& binder, ModifyKind kind,
                                        const parser::RelationName& name,
                                        const std::string& alias) {
  auto out = std::make_unique<BoundModify>();
  out->kind = kind;
  out->table = binder.RequireTable(name);
  binder.NoteLock(out->table, wire::LockKind::kRowExclusive);
  out->alias = alias.empty() ? name.name : alias;
  CheckTargetKind(*out->table, kind, name.location);
  binder.NoteTable(out->table);
  if (out->table->heads_family()) out->table_oid = binder.NewColumn(nullptr, "tableoid");
  if (out->table->is_view() && !HasInsteadTrigger(*out->table, kind))
    out->view = std::make_shared<ViewTarget>(binder, out->table, out.get());
  binder.statement()->changed = out->table->id;
  binder.statement()->inbound = binder.catalog_.ForeignKeysTo(out->table->id);
  return out;
}

const catalog::TableDescriptor& NamedTarget(const BoundModify& modify) {
  return modify.view != nullptr ? *modify.view->view() : *modify.table;
}

std::vector<BoundColumn> AddTargetRow(Binder& binder, const BoundModify& modify, Scope* scope,
                                      bool proposed) {
  const std::string alias = proposed ? "excluded" : modify.alias;
  std::vector<BoundColumn> columns = modify.view != nullptr && !proposed
                                         ? modify.old_columns
                                         : binder.NewRow(*modify.table, alias);
  if (modify.view != nullptr) {
    modify.view->AddRow(alias, columns, scope);
    return columns;
  }
  binder.AddRowRelation(modify.table, alias, columns, scope, true);
  scope->relations.back().table_oid = modify.table_oid;
  if (!proposed && !columns.empty()) scope->relations.back().first_column = columns[0].id;
  RelationRead& read = binder.reads_.emplace_back();
  read.table = modify.table;
  read.role = binder.check_as_;
  for (const BoundColumn& column : columns) read.column_ids.push_back(column.id);
  return columns;
}

std::vector<OutputColumn> BindReturningList(Binder& binder, const std::vector<parser::Target>& list,
                                            Scope* scope) {
  std::vector<OutputColumn> out;
  for (const parser::Target& target : list) {
    if (ExpandStarExpr(binder, *target.expr, scope, Clause::kReturning, &out)) continue;
    OutputColumn output;
    output.name = target.name.empty() ? ColumnNameOf(*target.expr) : target.name;
    output.expr = binder.ResolveUnknown(binder.BindExpr(*target.expr, scope, Clause::kReturning));
    output.type = output.expr->type;
    SetReturnedOrigin(*scope, &output);
    out.push_back(std::move(output));
  }
  if (!list.empty() && out.empty()) {
    Fail("42601", "RETURNING must have at least one column", list[0].location);
  }
  return out;
}

std::vector<BoundColumn> Binder::NewRow(const catalog::TableDescriptor& table,
                                        const std::string& alias) {
  std::vector<BoundColumn> out;
  out.reserve(table.columns.size());
  for (const auto& column : table.columns) {
    out.push_back({NewColumn(nullptr, alias + "." + column.name), column.name, column.type()});
  }
  return out;
}

void Binder::AddRowRelation(const catalog::TablePtr& table, const std::string& alias,
                            const std::vector<BoundColumn>& columns, Scope* scope,
                            bool unqualified) {
  ScopeRelation relation;
  relation.alias = alias;
  relation.table = table;
  if (alias == table->name) relation.schema = table->schema;
  for (size_t i = 0; i < columns.size(); ++i) {
    if (table->columns[i].hidden) continue;
    ScopeColumn column{columns[i].name, columns[i].id, columns[i].type, table->oid,
                       table->AttNum(table->columns[i].id)};
    relation.columns.push_back(column);
    if (unqualified) scope->unqualified.push_back(column);
  }
  scope->relations.push_back(std::move(relation));
}

void ForEachExpr(BoundModify* modify, const std::function<void(ExprPtr*)>& fn) {
  const auto visit = [&fn](ExprPtr& expr) {
    if (expr != nullptr) fn(&expr);
  };
  const auto visit_all = [&visit](BoundAssignments& set) {
    for (auto& [id, record] : set.records) visit(record);
    for (auto& [position, value] : set.columns) visit(value);
  };
  if (modify->source != nullptr) ForEachExpr(modify->source.get(), fn);
  for (const FromPtr& item : modify->from) ForEachExpr(item.get(), fn);
  visit(modify->where);
  visit_all(modify->set);
  for (BoundMergeWhen& when : modify->whens) {
    visit(when.condition);
    visit_all(when.set);
  }
  for (auto& [view, condition] : modify->view_checks) visit(condition);
  for (auto& [view, condition] : modify->conflict_view_checks) visit(condition);
  for (PolicyCheck& check : modify->policy_checks) visit(check.condition);
  visit_all(modify->conflict_set);
  visit(modify->conflict_where);
  for (OutputColumn& output : modify->returning) visit(output.expr);
}

}  // namespace borealis::binder
