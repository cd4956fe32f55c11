#include "writer-node/binder/bind_ddl.h"

#include <algorithm>

#include "writer-node/binder/bind_expr.h"
#include "writer-node/binder/binder_impl.h"
#include "writer-node/binder/guard.h"
#include "writer-node/binder/views.h"

namespace borealis::binder {
namespace {

Clause ClauseOfUse(RowExprUse use) {
  switch (use) {
    case RowExprUse::kDefault:
      return Clause::kDefault;
    case RowExprUse::kCheck:
      return Clause::kCheck;
    case RowExprUse::kDomainCheck:
      return Clause::kDomainCheck;
    case RowExprUse::kGenerated:
      return Clause::kGenerated;
    case RowExprUse::kIndex:
      return Clause::kIndex;
    case RowExprUse::kIndexPredicate:
      return Clause::kIndexPredicate;
    case RowExprUse::kUsing:
      return Clause::kAlterUsing;
    case RowExprUse::kRowFilter:
      return Clause::kWhere;
  }
  return Clause::kCheck;
}

// Requires a binder that has numbered no column yet, so that numbers are positions.
void ExposeTableColumns(Binder& binder, const catalog::TableDescriptor& table, Scope* scope) {
  ScopeRelation relation;
  relation.alias = table.name;
  relation.schema = table.schema;
  for (const catalog::ColumnDescriptor& column : table.columns) {
    ScopeColumn exposed;
    exposed.name = column.name;
    exposed.id = binder.NewColumn(nullptr, column.name);
    exposed.type = column.type();
    PrepareType(binder, exposed.type);
    if (!column.hidden) relation.columns.push_back(std::move(exposed));
  }
  scope->unqualified = relation.columns;
  scope->relations.push_back(std::move(relation));
}

ExprPtr ConvertToTarget(ExprPtr value, const RowExprTarget& target) {
  const int location = value->location;
  if (!sql::CanCoerce(value->type, target.type, sql::CastContext::kAssignment)) {
    Fail("42804",
         "column \"" + std::string(target.column) + "\" is of type " + sql::TypeName(target.type) +
             " but default expression is of type " + sql::TypeName(value->type),
         -1, "You will need to rewrite or cast the expression.");
  }
  return Check(sql::CoerceForColumn(std::move(value), target.type, target.column), location);
}

}  // namespace

bool IsDdl(const parser::Statement& statement) {
  using parser::StatementKind;
  return statement.kind >= StatementKind::kCreateTable && statement.kind <= StatementKind::kReindex;
}

sql::SqlResult<sql::Type> BindColumnType(const parser::TypeName& type,
                                         const parser::QualifiedName& collation,
                                         const BindOptions& options) {
  return Guard<sql::Type>(options, [&] {
    Binder binder(options);
    sql::Type out = binder.ResolveType(type);
    if (collation.empty()) return out;
    out.collation = ResolveCollation(binder, collation, -1);
    if (!sql::IsCollatable(out)) {
      Fail("42804", "collations are not supported by type " + sql::TypeName(out));
    }
    return out;
  });
}

sql::SqlResult<sql::CollationPtr> BindCollation(const parser::QualifiedName& name,
                                                const BindOptions& options) {
  return Guard<sql::CollationPtr>(options, [&] {
    Binder binder(options);
    return ResolveCollation(binder, name, -1);
  });
}

sql::SqlResult<ExprPtr> BindRowExpr(const parser::Expr& expr, const RowExprTarget& target,
                                    const BindOptions& options) {
  return Guard<ExprPtr>(options, [&] {
    Binder binder(options);
    binder.to_be_stored_ = true;
    Scope scope(nullptr);
    if (target.table != nullptr) ExposeTableColumns(binder, *target.table, &scope);
    ExprPtr value = binder.BindExpr(expr, &scope, ClauseOfUse(target.use));
    sql::Visit(*value, [](const sql::Expr& node) {
      if (node.kind != sql::ExprKind::kParam) return true;
      Fail("42P02", "there is no parameter $" + std::to_string(node.slot + 1), node.location);
    });
    const int location = value->location;
    if (target.use == RowExprUse::kIndex) return binder.ResolveUnknown(std::move(value));
    if (target.use == RowExprUse::kIndexPredicate || target.use == RowExprUse::kRowFilter) {
      return Check(sql::CoerceToBool(std::move(value), "WHERE"), location);
    }
    if (target.use == RowExprUse::kCheck || target.use == RowExprUse::kDomainCheck) {
      return Check(sql::CoerceToBool(std::move(value), "CHECK"), location);
    }
    PrepareType(binder, target.type);
    return ConvertToTarget(std::move(value), target);
  });
}

sql::SqlResult<BoundView> BindViewDefinition(const parser::SelectStmt& query, int name_location,
                                             const BindOptions& options) {
  return GuardAndLock<BoundView>(options, [&](Binder& binder) {
    DefinedView defined = DefineView(binder, query, name_location);
    BoundView out;
    out.definition.sql = std::move(defined.definition);
    out.definition.objects.assign(defined.types.begin(), defined.types.end());
    for (const auto& column : defined.columns) {
      out.column_names.push_back(column.name);
      out.column_types.push_back(column.type);
    }
    for (const auto& dependency : defined.relations) {
      if (options.catalog->FindTableByOid(dependency.relation) == nullptr) {
        out.definition.objects.push_back(dependency.relation);
        continue;
      }
      catalog::ViewRelation relation;
      relation.oid = dependency.relation;
      for (const ColumnId column : dependency.columns) {
        relation.columns.push_back({column, "", true});
      }
      out.definition.relations.push_back(std::move(relation));
    }
    return out;
  });
}

}  // namespace borealis::binder
