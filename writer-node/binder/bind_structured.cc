// Binds what builds, selects from and assigns to arrays and records.
#include <algorithm>

#include "common/sql/geometry/shapes.h"
#include "common/sql/user_types.h"
#include "writer-node/binder/bind_expr_internal.h"
#include "writer-node/catalog/sql_types.h"

namespace borealis::binder {
namespace {

ExprPtr BindArraySubscript(Binder& binder, const parser::Expr* subscript, Scope* scope,
                           Clause clause) {
  if (subscript == nullptr) return sql::MakeNull({sql::oid::kVoid, -1});
  ExprPtr bound = binder.BindExpr(*subscript, scope, clause);
  const sql::Type integer{sql::oid::kInt4, -1};
  const int location = bound->location;
  if (!sql::CanCoerce(bound->type, integer, sql::CastContext::kAssignment)) {
    Fail("42804", "array subscript must have type integer", location);
  }
  return Built(sql::Coerce(std::move(bound), integer, sql::CastContext::kAssignment), location);
}

// Binds a subscript of a type such as jsonb, which is a position or a key.
ExprPtr BindKeySubscript(Binder& binder, const std::string& type_name,
                         const parser::Subscript& subscript, Scope* scope, Clause clause) {
  if (subscript.is_slice) {
    const parser::Expr* bound =
        subscript.upper != nullptr ? subscript.upper.get() : subscript.lower.get();
    Fail("42804", type_name + " subscript does not support slices",
         bound != nullptr ? bound->location : -1);
  }
  ExprPtr bound = binder.ResolveUnknown(binder.BindExpr(*subscript.upper, scope, clause));
  const int location = bound->location;
  for (sql::TypeOid type : {sql::oid::kInt4, sql::oid::kText}) {
    if (!sql::CanCoerce(bound->type, {type, -1}, sql::CastContext::kImplicit)) continue;
    return Built(sql::Coerce(std::move(bound), {type, -1}, sql::CastContext::kImplicit), location);
  }
  Fail("42804", "subscript type " + sql::TypeName(bound->type) + " is not supported", location,
       type_name + " subscript must be coercible to either integer or text.");
}

// Returns the kSubscript or kSlice node for container[...].
ExprPtr SelectBySubscripts(Binder& binder, ExprPtr container,
                           const std::vector<parser::Subscript>& subscripts, Scope* scope,
                           Clause clause) {
  container = sql::StripDomain(std::move(container));
  const int location = container->location;
  if (container->type.oid == sql::oid::kInt2Vector || container->type.oid == sql::oid::kOidVector) {
    sql::Type array = Check(sql::ArrayType(sql::ElementType(container->type)), location);
    container = Built(
        sql::Coerce(std::move(container), std::move(array), sql::CastContext::kImplicit), location);
  }
  const sql::Type type = container->type;
  ExprPtr out = sql::MakeUnary(sql::ExprKind::kSubscript, std::move(container), type);
  if (const sql::TypeOid part =
          type.oid == sql::oid::kName ? sql::oid::kChar : sql::geometry::PartType(type.oid);
      part != 0) {
    out->type = {part, -1};
    for (const parser::Subscript& subscript : subscripts) {
      if (subscript.is_slice) Fail("0A000", "slices of fixed-length arrays not implemented");
      out->args.push_back(BindArraySubscript(binder, subscript.upper.get(), scope, clause));
    }
    return out;
  }
  if (!sql::IsArrayType(type)) {
    const sql::TypeInfo* info = sql::FindType(type);
    if (info == nullptr || info->fetch_subscript == nullptr) {
      Fail("42804",
           "cannot subscript type " + sql::TypeName(type) +
               " because it does not support subscripting",
           location);
    }
    for (const parser::Subscript& subscript : subscripts) {
      out->args.push_back(BindKeySubscript(binder, sql::TypeName(type), subscript, scope, clause));
    }
    return out;
  }
  if (subscripts.size() > sql::kArrayDimensionsMax) {
    Fail("54000", "number of array dimensions (" + std::to_string(subscripts.size()) +
                      ") exceeds the maximum allowed (6)");
  }
  const bool slice = std::any_of(subscripts.begin(), subscripts.end(),
                                 [](const auto& each) { return each.is_slice; });
  if (slice) {
    out->kind = sql::ExprKind::kSlice;
  } else {
    out->type = sql::ElementType(type);
  }
  for (const parser::Subscript& subscript : subscripts) {
    // Beside a slice, [n] means [1:n].
    if (subscript.is_slice) {
      out->args.push_back(BindArraySubscript(binder, subscript.lower.get(), scope, clause));
    } else if (slice) {
      out->args.push_back(sql::MakeConst({sql::oid::kInt4, -1}, sql::Datum::Int(1)));
    }
    out->args.push_back(BindArraySubscript(binder, subscript.upper.get(), scope, clause));
  }
  return out;
}

ExprPtr SelectFieldToAssign(ExprPtr container, const std::string& column, const std::string& field,
                            int location) {
  const std::string subject =
      "cannot assign to field \"" + field + "\" of column \"" + column + "\"";
  const std::string type_name = sql::TypeName(container->type);
  if (!sql::IsRecordType(container->type)) {
    Fail("42804", subject + " because its type " + type_name + " is not a composite type",
         location);
  }
  const std::optional<size_t> position = FieldPosition(container->type, field);
  if (!position) {
    Fail("42703", subject + " because there is no such column in data type " + type_name, location);
  }
  return sql::BuildField(sql::StripDomain(std::move(container)), *position);
}

}  // namespace

std::optional<size_t> FieldPosition(const sql::Type& type, const std::string& name) {
  const std::vector<sql::RecordField>* fields = sql::FieldsOf(type);
  for (size_t i = 0; fields != nullptr && i < fields->size(); ++i) {
    if ((*fields)[i].name == name) return i;
  }
  return std::nullopt;
}

void FailField(const std::string& name, sql::TypeOid type, int location) {
  if (type == sql::oid::kRecord) {
    Fail("42703", "could not identify column \"" + name + "\" in record data type", location);
  }
  Fail("42809",
       "column notation ." + name + " applied to type " + sql::FormatType(type) +
           ", which is not a composite type",
       location);
}

ExprPtr Binder::BindField(const parser::FieldExpr& field, Scope* scope, Clause clause) {
  if (field.star) Fail("0A000", "row expansion via \"*\" is not supported here", field.location);
  ExprPtr record = BindExpr(*field.arg, scope, clause);
  if (const std::optional<size_t> position = FieldPosition(record->type, field.name)) {
    return sql::BuildField(std::move(record), *position);
  }
  if (record->type.oid == sql::oid::kRecord || !sql::IsRecordType(record->type)) {
    FailField(field.name, sql::BaseType(record->type).oid, field.location);
  }
  Fail("42703",
       "column \"" + field.name + "\" not found in data type " + sql::TypeName(record->type),
       field.location);
}

bool ExpandStarExpr(Binder& binder, const parser::Expr& expr, Scope* scope, Clause clause,
                    std::vector<OutputColumn>* out) {
  if (expr.kind == parser::ExprKind::kColumnRef) {
    const auto& ref = static_cast<const parser::ColumnRef&>(expr);
    if (ref.star) binder.ExpandStar(ref, scope, out);
    return ref.star;
  }
  if (expr.kind != parser::ExprKind::kField) return false;
  const auto& field = static_cast<const parser::FieldExpr&>(expr);
  if (!field.star) return false;
  // Each field binds the record again, so that no two expressions share a sub-select.
  ExprPtr record = binder.BindExpr(*field.arg, scope, clause);
  const sql::Type type = record->type;
  const std::vector<sql::RecordField>* fields = sql::FieldsOf(type);
  if (fields == nullptr) {
    Fail("42809", type.oid == sql::oid::kRecord
                      ? "record type has not been registered"
                      : "type " + sql::TypeName(type) + " is not composite");
  }
  for (size_t i = 0; i < fields->size(); ++i) {
    OutputColumn& column = out->emplace_back();
    const bool rebinds = i > 0 && sql::HasSubplans(*record);
    column.expr = sql::BuildField(
        rebinds ? binder.BindExpr(*field.arg, scope, clause) : sql::Clone(*record), i);
    column.name = (*fields)[i].name;
    column.type = column.expr->type;
  }
  return true;
}

std::vector<ExprPtr> BindRowFields(Binder& binder, const parser::Expr& row, Scope* scope,
                                   Clause clause) {
  std::vector<ExprPtr> fields;
  for (const parser::ExprPtr& arg : static_cast<const parser::RowExpr&>(row).args) {
    std::vector<OutputColumn> expanded;
    if (!ExpandStarExpr(binder, *arg, scope, clause, &expanded)) {
      fields.push_back(binder.BindExpr(*arg, scope, clause));
    }
    for (OutputColumn& column : expanded) fields.push_back(std::move(column.expr));
  }
  return fields;
}

ExprPtr BindWholeRow(Binder& binder, const ScopeRelation& relation, int location) {
  if (relation.scalar) return binder.ReadColumn(relation.columns[0], location);
  std::vector<ExprPtr> fields;
  std::vector<std::string> names;
  for (const ScopeColumn& column : relation.columns) {
    fields.push_back(binder.ReadColumn(column, location));
    names.push_back(column.name);
  }
  ExprPtr row = sql::BuildRow(std::move(fields), names);
  row->location = location;
  if (relation.table != nullptr) {
    sql::Type type = catalog::RowTypeOf(binder.catalog_, *relation.table);
    if (type.definition->fields.size() == names.size()) {
      PrepareType(binder, type);
      row->type = std::move(type);
    }
  }
  if (relation.present < 0) return row;
  // Where an outer join made up the row, it is null rather than a row of nulls.
  ExprPtr witness = sql::MakeColumn(static_cast<uint32_t>(relation.present), {sql::oid::kBool, -1});
  ExprPtr present =
      sql::MakeUnary(sql::ExprKind::kIsNull, std::move(witness), {sql::oid::kBool, -1});
  present->negated = true;
  ExprPtr out = sql::MakeUnary(sql::ExprKind::kCase, std::move(present), row->type);
  out->args.push_back(std::move(row));
  return out;
}

ExprPtr BindSubscript(Binder& binder, const parser::SubscriptExpr& expr, Scope* scope,
                      Clause clause) {
  return SelectBySubscripts(binder, binder.BindExpr(*expr.arg, scope, clause), expr.subscripts,
                            scope, clause);
}

ExprPtr BindArray(Binder& binder, const parser::ArrayExpr& array, const sql::Type* type,
                  Scope* scope, Clause clause) {
  std::vector<ExprPtr> elements;
  bool nested = false;
  for (const parser::ExprPtr& each : array.elements) {
    elements.push_back(
        each->kind == parser::ExprKind::kArray
            ? BindArray(binder, static_cast<const parser::ArrayExpr&>(*each), type, scope, clause)
            : binder.BindExpr(*each, scope, clause));
    const sql::TypeInfo* info = sql::FindType(elements.back()->type);
    nested |= info != nullptr && info->element != 0 && info->array == 0;
  }
  if (type == nullptr) {
    if (!elements.empty()) return Built(sql::BuildArray(std::move(elements)), array.location);
    Fail("42P18", "cannot determine type of empty array", array.location,
         "Explicitly cast to the desired type, for example ARRAY[]::integer[].");
  }
  auto out = std::make_unique<sql::Expr>(sql::ExprKind::kArray);
  out->type = *type;
  out->all = nested;
  out->location = array.location;
  for (ExprPtr& element : elements) {
    const int location = element->location;
    out->args.push_back(
        binder.CastTo(std::move(element), nested ? *type : sql::ElementType(*type), location));
  }
  return out;
}

ExprPtr BindAssignment(Binder& binder, ExprPtr container, const std::string& column,
                       std::span<const parser::Indirection> path, ExprPtr value, Scope* scope,
                       Clause clause, int location) {
  const sql::Type type = container->type;
  if (path.empty()) return Built(sql::CoerceForColumn(std::move(value), type, column), location);
  container->location = location;
  if (sql::BaseType(type).oid == sql::oid::kName)
    Unsupported("assignment to a part of a name", location);
  const bool is_field = path[0].subscripts.empty();
  const std::string& name = is_field ? path[0].field : column;
  ExprPtr out = is_field ? SelectFieldToAssign(std::move(container), column, name, location)
                         : SelectBySubscripts(binder, std::move(container), path[0].subscripts,
                                              scope, clause);
  const sql::Type part = std::exchange(out->type, out->args[0]->type);
  out->kind = is_field                             ? sql::ExprKind::kAssignField
              : out->kind == sql::ExprKind::kSlice ? sql::ExprKind::kAssignSlice
                                                   : sql::ExprKind::kAssignSubscript;
  out->all = path.size() > 1;
  if (!out->all && !sql::CanCoerce(value->type, part, sql::CastContext::kAssignment)) {
    const std::string subject = is_field
                                    ? "subfield \"" + name + "\" is of type "
                                    : "subscripted assignment to \"" + name + "\" requires type ";
    Fail("42804",
         subject + sql::TypeName(part) + " but expression is of type " + sql::TypeName(value->type),
         location, "You will need to rewrite or cast the expression.");
  }
  out->args.push_back(BindAssignment(binder, sql::MakeCaseValue(part), name, path.subspan(1),
                                     std::move(value), scope, clause, location));
  return Built(sql::Coerce(std::move(out), type, sql::CastContext::kAssignment), location);
}

}  // namespace borealis::binder
