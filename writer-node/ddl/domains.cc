// Runs CREATE DOMAIN and ALTER DOMAIN.
#include <algorithm>

#include "common/sql/collation.h"
#include "common/sql/user_types.h"
#include "writer-node/catalog/sql_types.h"
#include "writer-node/ddl/columns.h"
#include "writer-node/ddl/expressions.h"
#include "writer-node/ddl/rows.h"
#include "writer-node/ddl/types.h"

namespace borealis::ddl {
namespace {

using catalog::DomainCheck;
using parser::AlterAction;
using parser::ConstraintKind;

// A domain while it is being defined or changed.
class DomainEditor {
 public:
  DomainEditor(Context& c, TypeDescriptor domain, const sql::Type& base)
      : c_(c), domain_(std::move(domain)), base_(base) {
    // Checks are bound as those of a table with the one column `value`.
    value_.columns.emplace_back().name = "value";
    SetColumnType(base, value_.columns.data());
  }

  SqlStatus Define(const std::vector<parser::ConstraintDef>& constraints) {
    bool has_default = false;
    bool nullable = false;
    for (const parser::ConstraintDef& constraint : constraints) {
      if (constraint.kind == ConstraintKind::kDefault) {
        if (std::exchange(has_default, true)) return {"42601", "multiple default expressions"};
        SQL_RETURN_IF_ERROR(SetDefault(constraint.expr.get()));
      } else if (constraint.kind == ConstraintKind::kNotNull ||
                 constraint.kind == ConstraintKind::kNull) {
        (constraint.kind == ConstraintKind::kNull ? nullable : domain_.not_null) = true;
        if (nullable && domain_.not_null) return {"42601", "conflicting NULL/NOT NULL constraints"};
      } else {
        SQL_RETURN_IF_ERROR(AddDomainCheck(constraint));
      }
    }
    return c_.Put(&domain_);
  }

  SqlStatus Alter(const parser::AlterCommand& command) {
    SQL_RETURN_IF_ERROR(Apply(command));
    return c_.Put(&domain_);
  }

 private:
  SqlStatus Apply(const parser::AlterCommand& command) {
    const AlterAction action = command.action;
    if (action == AlterAction::kSetDefault || action == AlterAction::kDropDefault) {
      return SetDefault(command.expr.get());
    }
    if (action == AlterAction::kSetNotNull || action == AlterAction::kDropNotNull) {
      const bool was = std::exchange(domain_.not_null, action == AlterAction::kSetNotNull);
      return domain_.not_null && !was ? ValidateColumns(nullptr) : SqlStatus();
    }
    if (action == AlterAction::kAddConstraint) {
      SQL_RETURN_IF_ERROR(AddDomainCheck(command.constraint));
      return ValidateColumns(&domain_.checks.back());
    }
    const auto check = std::ranges::find(domain_.checks, command.name, &DomainCheck::name);
    if (check == domain_.checks.end()) {
      const std::string message = "constraint " + Quoted(command.name) + " of domain " +
                                  Quoted(domain_.name) + " does not exist";
      if (!command.if_exists) return {"42704", message};
      c_.Notice("00000", message + ", skipping");
      return {};
    }
    if (action == AlterAction::kDropConstraint) {
      domain_.checks.erase(check);
      return {};
    }
    check->validated = true;
    return ValidateColumns(&*check);
  }

  SqlStatus SetDefault(const parser::Expr* expr) {
    domain_.default_sql.clear();
    if (expr == nullptr) return {};
    SQL_ASSIGN_OR_RETURN(domain_.default_sql, StoreDefault(c_, *expr, domain_.name, base_));
    return {};
  }

  SqlStatus AddDomainCheck(const parser::ConstraintDef& definition) {
    SQL_RETURN_IF_ERROR(c_.CheckCancel());
    if (definition.kind != ConstraintKind::kCheck) {
      const char* kind = definition.kind == ConstraintKind::kUnique       ? "unique"
                         : definition.kind == ConstraintKind::kPrimaryKey ? "primary key"
                         : definition.kind == ConstraintKind::kForeignKey ? "foreign key"
                                                                          : "generation";
      return {"42601", std::string(kind) + " constraints not possible for domains"};
    }
    if (definition.no_inherit)
      return {"42P17", "check constraints for domains cannot be marked NO INHERIT"};
    const auto taken = [&](const std::string& name) {
      return std::ranges::count(domain_.checks, name, &DomainCheck::name) > 0;
    };
    DomainCheck check;
    check.name =
        definition.name.empty() ? ChooseName(domain_.name, {}, "check", taken) : definition.name;
    if (taken(check.name)) {
      return {"42710", "constraint " + Quoted(check.name) + " for domain " + Quoted(domain_.name) +
                           " already exists"};
    }
    SQL_ASSIGN_OR_RETURN(StoredExpr stored,
                         StoreExpr(c_, *definition.expr, {RowExprUse::kDomainCheck, &value_}));
    check.check_sql = std::move(stored.sql);
    check.validated = !definition.not_valid;
    domain_.checks.push_back(std::move(check));
    return {};
  }

  // Returns whether the type is this domain, or a domain over it.
  bool IsThisDomain(const sql::Type& type) const {
    if (type.oid == domain_.oid) return true;
    return type.definition != nullptr && type.definition->is_domain() &&
           IsThisDomain(type.definition->base);
  }

  // Checks the values of one column against a condition, or with null against NOT NULL.
  SqlStatus ValidateColumn(const TableDescriptor& table, size_t position,
                           const sql::Expr* condition) {
    const std::string subject =
        "column " + Quoted(table.columns[position].name) + " of table " + Quoted(table.name);
    return ForEachRowAs(c_, domain_.owner, table, [&](const sql::Row& row) -> SqlStatus {
      if (condition == nullptr) {
        return row[position].is_null() ? SqlStatus("23502", subject + " contains null values")
                                       : SqlStatus();
      }
      SQL_ASSIGN_OR_RETURN(const sql::Datum holds,
                           sql::Eval(*condition, *c_.eval(), &row[position]));
      if (holds.is_null() || holds.bool_value()) return {};
      return {"23514", subject + " contains values that violate the new constraint"};
    });
  }

  // Also stores a new version of each table, so that DML which does not know the rule cannot
  // commit.
  SqlStatus ValidateColumns(const DomainCheck* check) {
    sql::ExprPtr condition;
    if (check != nullptr) {
      SQL_ASSIGN_OR_RETURN(condition,
                           BindStored(c_, check->check_sql, {RowExprUse::kDomainCheck, &value_}));
    }
    const bool scan = check == nullptr || check->validated;
    for (const auto& [id, table] : c_.catalog().tables()) {
      for (size_t i = 0; table->has_storage() && i < table->columns.size(); ++i) {
        const sql::Type type = table->columns[i].type();
        if (!ContainsType(type, domain_.oid)) continue;
        if (scan && !IsThisDomain(type)) {
          return {"0A000", "cannot alter type " + Quoted(domain_.name) + " because column " +
                               Quoted(table->name + "." + table->columns[i].name) + " uses it"};
        }
        if (scan) SQL_RETURN_IF_ERROR(c_.RequireUserTable(*table));
        SQL_ASSIGN_OR_RETURN(TableDescriptor touched, c_.Edit(id));
        SQL_RETURN_IF_ERROR(c_.Put(&touched));
        if (scan) SQL_RETURN_IF_ERROR(ValidateColumn(*table, i, condition.get()));
      }
    }
    return {};
  }

  Context& c_;
  TypeDescriptor domain_;
  const sql::Type base_;
  TableDescriptor value_;
};

}  // namespace

SqlStatus CreateDomain(Context& c, const parser::CreateDomainStmt& statement) {
  SQL_ASSIGN_OR_RETURN(TypeDescriptor domain,
                       NewType(c, statement.name, catalog::TypeKind::kDomain));
  const auto base = ResolveColumnType(c, statement.definition);
  if (!base.ok()) return c.At(-1, base.status());
  TableDescriptor holder;
  holder.schema = domain.schema;
  SqlStatus usable = CheckColumnType(holder, domain.name, *base);
  if (usable.sqlstate() == "42P16") {
    return {"42804", Quoted(sql::TypeName(*base)) + " is not a valid base type for a domain"};
  }
  if (!usable.ok()) return usable;
  domain.base_type_oid = base->oid;
  domain.base_typmod = base->typmod;
  if (base->collation != nullptr) domain.collation = base->collation->oid;
  if (base->definition != nullptr) domain.default_sql = base->definition->default_sql;
  return c.At(-1,
              DomainEditor(c, std::move(domain), *base).Define(statement.definition.constraints));
}

SqlStatus AlterDomain(Context& c, const parser::AlterDomainStmt& statement) {
  SQL_ASSIGN_OR_RETURN(const UserType found,
                       OpenType(c, statement.name, ObjectKind::kDomain, false));
  SQL_RETURN_IF_ERROR(c.Translate(c.store().LockToChange(found.type.get())));
  const std::optional<sql::Type> type = catalog::FindSqlType(c.catalog(), found.type->oid);
  if (!type) return {"54001", "domain " + Quoted(found.type->name) + " is nested too deeply"};
  return c.At(-1, DomainEditor(c, *found.type, type->definition->base).Alter(statement.command));
}

SqlStatus RenameDomainConstraint(Context& c, TypeDescriptor domain, const std::string& from,
                                 const std::string& to) {
  const auto check = std::ranges::find(domain.checks, from, &DomainCheck::name);
  if (check == domain.checks.end()) {
    return {"42704",
            "constraint " + Quoted(from) + " for domain " + domain.name + " does not exist"};
  }
  if (std::ranges::count(domain.checks, to, &DomainCheck::name) > 0) {
    return {"42710", "constraint " + Quoted(to) + " for domain " + domain.name + " already exists"};
  }
  check->name = to;
  return c.Put(&domain);
}

}  // namespace borealis::ddl
