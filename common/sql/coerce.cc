// Converts expressions to other types.
#include "common/sql/coerce.h"

#include <algorithm>

#include "common/sql/collation.h"
#include "common/sql/types/core_types.h"
#include "common/sql/user_types.h"

namespace borealis::sql {
namespace {

bool IsDomain(const Type& type) {
  return type.definition != nullptr && type.definition->is_domain();
}

SqlStatus CannotCast(const Type& from, const Type& to) {
  return SqlStatus("42846", "cannot cast type " + TypeName(from) + " to " + TypeName(to));
}

// Returns a node that converts `arg`, whose collation it keeps.
ExprPtr MakeConversion(ExprKind kind, ExprPtr arg, Type type, CastContext context) {
  const Expr& source = *arg;
  ExprPtr e = MakeUnary(kind, std::move(arg), std::move(type));
  e->explicit_cast = context == CastContext::kExplicit;
  if (IsCollatable(e->type) && (source.type.collation != nullptr || source.explicit_collation)) {
    e->type.collation = source.type.collation;
  }
  e->explicit_collation = source.explicit_collation && IsCollatable(e->type);
  e->collation_conflict = source.collation_conflict && IsCollatable(e->type);
  return e;
}

// Makes an untyped literal a constant. The caller applies the typmod, because an explicit cast
// truncates where input fails; only an interval is read by it, for the unit of interval '5' day.
SqlResult<ExprPtr> CoerceLiteral(ExprPtr expr, const Type& target) {
  const Type type{target.oid, target.oid == oid::kInterval ? target.typmod : -1, target.definition};
  if (!expr->value.is_null()) {
    const std::string text(expr->value.string_value());
    std::optional<Datum> value;
    if (const auto hooks = expr->hooks.lock(); hooks != nullptr && hooks->read_literal) {
      SQL_ASSIGN_OR_RETURN(value, hooks->read_literal(type, text));
    }
    if (!value && IsStableLiteral(type, text)) {
      // A malformed array or record is malformed in every session, so it is reported now.
      SqlResult<Datum> trial = TextInput(type, text);
      if (trial.sqlstate() == "22P02") return std::move(trial.status());
      expr->type = {oid::kText, -1};
      return MakeUnary(ExprKind::kIoCast, std::move(expr), type);
    }
    if (!value) {
      SQL_ASSIGN_OR_RETURN(value, TextInput(type, text));
    }
    expr->value = std::move(*value);
  }
  expr->type = type;
  return expr;
}

SqlResult<ExprPtr> CoerceParam(ExprPtr expr, const Type& target) {
  if (const auto hooks = expr->hooks.lock()) {
    SQL_RETURN_IF_ERROR(hooks->type_parameter(expr->slot, target.oid));
  }
  expr->type = {target.oid, -1, target.definition};
  return expr;
}

// Converts a record of known fields to a composite type, field by field.
SqlResult<ExprPtr> CoerceRecord(ExprPtr expr, const Type& target, CastContext context) {
  const std::vector<RecordField>*given = FieldsOf(expr->type), *wanted = FieldsOf(target);
  SqlStatus mismatch = CannotCast(expr->type, target);
  if (given == nullptr || wanted == nullptr) return mismatch;
  if (given->size() != wanted->size()) {
    return std::move(mismatch).WithDetail(given->size() < wanted->size()
                                              ? "Input has too few columns."
                                              : "Input has too many columns.");
  }
  const bool constructor = expr->kind == ExprKind::kRowValue;
  auto row = std::make_unique<Expr>(ExprKind::kRowValue);
  row->type = target;
  row->location = expr->location;
  row->explicit_cast = context == CastContext::kExplicit;
  for (size_t i = 0; i < wanted->size(); ++i) {
    ExprPtr field =
        constructor ? std::move(expr->args[i]) : BuildField(MakeCaseValue(expr->type), i);
    const Type& type = (*wanted)[i].type;
    if (!CanCoerce(field->type, type, context)) {
      return std::move(mismatch).WithDetail("Cannot cast type " + TypeName(field->type) + " to " +
                                            TypeName(type) + " in column " + std::to_string(i + 1) +
                                            ".");
    }
    SQL_ASSIGN_OR_RETURN(row->args.emplace_back(), Coerce(std::move(field), type, context));
  }
  if (constructor) return row;
  ExprPtr let = MakeConversion(ExprKind::kLet, std::move(expr), target, context);
  let->all = let->is_cast = true;
  let->args.push_back(std::move(row));
  return let;
}

// Converts to a type that is not a domain. The result has the typmod only if that comes for free.
SqlResult<ExprPtr> CoerceType(ExprPtr expr, const Type& target, CastContext context) {
  const Type plain{target.oid, -1, target.definition};
  if (expr->type.oid == oid::kUnknown && target.oid != oid::kUnknown) {
    if (expr->kind == ExprKind::kConst) return CoerceLiteral(std::move(expr), target);
    if (expr->kind == ExprKind::kParam) return CoerceParam(std::move(expr), target);
    // A column of an untyped subquery is text.
    expr = MakeUnary(ExprKind::kRelabel, std::move(expr), {oid::kText, -1});
    context = CastContext::kExplicit;
  }
  expr = StripDomain(std::move(expr));
  if (expr->type.oid == target.oid) return expr;
  const Cast cast = FindScalarCast(expr->type, target, context);
  if (cast.method == CastMethod::kFunction) {
    ExprPtr call = MakeConversion(ExprKind::kCall, std::move(expr), plain, context);
    call->function = cast.function;
    call->is_cast = true;
    if (cast.function->args.size() > 1) {
      call->args.push_back(MakeConst({oid::kInt4, -1}, Datum::Int(target.typmod)));
    }
    return call;
  }
  if (cast.method != CastMethod::kNone) {
    const ExprKind kind = cast.method == CastMethod::kIo ? ExprKind::kIoCast : ExprKind::kRelabel;
    return MakeConversion(kind, std::move(expr), plain, context);
  }
  if (target.oid == oid::kRecord || target.oid == oid::kRecordArray) return expr;
  if (IsRecordType(target)) return CoerceRecord(std::move(expr), target, context);
  SQL_ASSIGN_OR_RETURN(ExprPtr element,
                       Coerce(MakeCaseValue(ElementType(expr->type)), ElementType(plain), context));
  ExprPtr array = MakeConversion(ExprKind::kArrayCast, std::move(expr), plain, context);
  array->args.push_back(std::move(element));
  return array;
}

// Returns whether two anonymous records, or arrays of them, are known to have fields alike.
bool SameShape(const Type& a, const Type& b) {
  if (a.oid != b.oid) return false;
  if (a.oid == oid::kRecordArray) return SameShape(ElementType(a), ElementType(b));
  if (a.oid != oid::kRecord) return true;
  const std::vector<RecordField>*x = FieldsOf(a), *y = FieldsOf(b);
  return x != nullptr && y != nullptr &&
         std::equal(x->begin(), x->end(), y->begin(), y->end(),
                    [](const auto& f, const auto& g) { return SameShape(f.type, g.type); });
}

// Returns the first typed input's base type, or that of a later one to which it converts implicitly
// but not back, unless it is a preferred type.
SqlResult<Type> ChooseCommonType(std::span<const Type> types, std::string_view construct) {
  const Type* best = nullptr;
  for (const Type& each : types) {
    const Type& type = BaseType(each);
    if (type.oid == oid::kUnknown) continue;
    if (best == nullptr) best = &type;
    if (type.oid == best->oid) continue;
    const TypeInfo *a = FindType(*best), *b = FindType(type);
    if (a == nullptr || b == nullptr || a->category != b->category) {
      return SqlStatus("42804", std::string(construct) + " types " + TypeName(*best) + " and " +
                                    TypeName(type) + " cannot be matched");
    }
    if (!a->preferred && CanCoerce(*best, type, CastContext::kImplicit) &&
        !CanCoerce(type, *best, CastContext::kImplicit)) {
      best = &type;
    }
  }
  return best != nullptr ? *best : Type{oid::kText, -1};
}

}  // namespace

std::vector<Type> TypesOf(const std::vector<ExprPtr>& args) {
  std::vector<Type> types;
  types.reserve(args.size());
  for (const ExprPtr& arg : args) types.push_back(arg->type);
  return types;
}

ExprPtr StripDomain(ExprPtr expr) {
  if (!IsDomain(expr->type)) return expr;
  Type base = CollatedBaseType(expr->type);
  return MakeConversion(ExprKind::kRelabel, std::move(expr), std::move(base),
                        CastContext::kImplicit);
}

SqlResult<ExprPtr> Coerce(ExprPtr expr, Type target, CastContext context) {
  if (expr->type.oid == target.oid && (target.typmod < 0 || expr->type.typmod == target.typmod)) {
    return expr;
  }
  if (!CanCoerce(expr->type, target, context)) return CannotCast(expr->type, target);
  if (target.oid == oid::kAny) return expr;
  if (IsDomain(target)) {
    SQL_ASSIGN_OR_RETURN(expr, Coerce(std::move(expr), BaseType(target), context));
    return MakeConversion(ExprKind::kDomainCheck, std::move(expr), std::move(target), context);
  }
  SQL_ASSIGN_OR_RETURN(expr, CoerceType(std::move(expr), target, context));
  if (target.typmod < 0 || expr->type.typmod == target.typmod) return expr;
  target.collation = nullptr;
  if (expr->kind != ExprKind::kConst) {
    return MakeConversion(ExprKind::kTypmod, std::move(expr), std::move(target), context);
  }
  SQL_ASSIGN_OR_RETURN(expr->value,
                       ApplyTypmod(target, expr->value, context == CastContext::kExplicit));
  expr->type.typmod = target.typmod;
  return expr;
}

SqlResult<ExprPtr> CoerceForColumn(ExprPtr expr, Type target, std::string_view column) {
  if (!CanCoerce(expr->type, target, CastContext::kAssignment)) {
    return SqlStatus("42804", "column \"" + std::string(column) + "\" is of type " +
                                  TypeName(target) + " but expression is of type " +
                                  TypeName(expr->type))
        .WithHint("You will need to rewrite or cast the expression.");
  }
  return Coerce(std::move(expr), std::move(target), CastContext::kAssignment);
}

SqlResult<ExprPtr> CoerceToBool(ExprPtr expr, std::string_view construct) {
  const Type boolean{oid::kBool, -1};
  if (!CanCoerce(expr->type, boolean, CastContext::kAssignment)) {
    return SqlStatus("42804", "argument of " + std::string(construct) +
                                  " must be type boolean, not type " + TypeName(expr->type));
  }
  return Coerce(std::move(expr), boolean, CastContext::kAssignment);
}

SqlResult<Type> CommonType(std::span<const Type> types, std::string_view construct) {
  SQL_ASSIGN_OR_RETURN(Type common, ChooseCommonType(types, construct));
  const auto like_first = [&types](const Type& type) { return type.oid == types[0].oid; };
  if (!types.empty() && IsDomain(types[0]) && std::all_of(types.begin(), types.end(), like_first)) {
    common = types[0];
  }
  for (const Type& type : types) {
    if (!CanCoerce(type, common, CastContext::kImplicit)) {
      return SqlStatus("42846", std::string(construct) + " could not convert type " +
                                    TypeName(type) + " to " + TypeName(common));
    }
    if (type.oid != common.oid || type.typmod != common.typmod) common.typmod = -1;
    if (common.collation == nullptr) common.collation = type.collation;
    const bool anonymous = common.oid == oid::kRecord || common.oid == oid::kRecordArray;
    if (anonymous && type.oid != oid::kUnknown && !SameShape(type, common))
      common.definition = nullptr;
  }
  return common;
}

SqlResult<TypeOid> CommonType(std::span<const TypeOid> oids, std::string_view construct) {
  std::vector<Type> types;
  for (TypeOid type : oids) types.push_back({type, -1});
  SQL_ASSIGN_OR_RETURN(const Type common, CommonType(types, construct));
  return common.oid;
}

}  // namespace borealis::sql
