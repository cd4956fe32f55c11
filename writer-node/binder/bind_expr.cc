// Binds expressions: literals, parameters, casts and conditionals, and the dispatch to the others.
#include "writer-node/binder/bind_expr.h"

#include <charconv>

#include "common/sql/io.h"
#include "common/sql/user_types.h"
#include "writer-node/binder/bind_expr_internal.h"
#include "writer-node/binder/bind_variables.h"
#include "writer-node/binder/system_calls.h"
#include "writer-node/parser/parser.h"

namespace borealis::binder {
namespace {

namespace oid = sql::oid;

ExprPtr At(ExprPtr expr, int location) {
  if (expr->location < 0) expr->location = location;
  return expr;
}

template <typename T>
const T& To(const parser::Expr& e) {
  return static_cast<const T&>(e);
}

ExprPtr BindCollate(Binder& binder, const parser::CollateExpr& collate, Scope* scope,
                    Clause clause) {
  ExprPtr arg = binder.BindExpr(*collate.arg, scope, clause);
  arg = binder.ResolveUnknown(std::move(arg));
  sql::Type type = arg->type;
  if (!sql::IsCollatable(type)) {
    Fail("42804", "collations are not supported by type " + sql::TypeName(type), collate.location);
  }
  type.collation = ResolveCollation(binder, collate.collation, collate.location);
  ExprPtr out = sql::MakeUnary(sql::ExprKind::kCollate, std::move(arg), std::move(type));
  out->explicit_collation = true;
  return out;
}

ExprPtr BindNullTest(Binder& binder, const parser::NullTest& test, Scope* scope, Clause clause) {
  ExprPtr arg = binder.BindExpr(*test.arg, scope, clause);
  // A parameter stays untyped, for a later use to decide: $1 IS NULL OR id = $1.
  if (arg->kind != sql::ExprKind::kParam) arg = binder.ResolveUnknown(std::move(arg));
  ExprPtr out = sql::MakeUnary(sql::ExprKind::kIsNull, std::move(arg), {oid::kBool, -1});
  out->negated = !test.is_null;
  out->all = sql::IsRecordType(out->args[0]->type);
  return out;
}

ExprPtr BindBooleanTest(Binder& binder, const parser::BooleanTest& test, Scope* scope,
                        Clause clause) {
  static constexpr const char* kNames[] = {"IS TRUE",      "IS NOT TRUE", "IS FALSE",
                                           "IS NOT FALSE", "IS UNKNOWN",  "IS NOT UNKNOWN"};
  const int kind = static_cast<int>(test.test);
  ExprPtr arg = binder.BindExpr(*test.arg, scope, clause);
  const int location = arg->location;
  arg = Built(sql::CoerceToBool(std::move(arg), kNames[kind]), location);
  ExprPtr out = sql::MakeUnary(sql::ExprKind::kBooleanTest, std::move(arg), {oid::kBool, -1});
  out->negated = kind % 2 == 1;
  out->test = static_cast<sql::BooleanTest>(kind / 2);
  return out;
}

}  // namespace

ExprPtr Built(sql::SqlResult<ExprPtr> result, int location) {
  if (result.ok()) return At(std::move(result).value(), location);
  const int cause = result.status().error().location;
  Rethrow(std::move(result.status()), cause >= 0 ? cause : location);
}

ExprPtr Binder::ResolveUnknown(ExprPtr expr) {
  if (expr->type.oid != oid::kUnknown) return expr;
  const int location = expr->location;
  return At(
      Check(sql::Coerce(std::move(expr), {oid::kText, -1}, sql::CastContext::kImplicit), location),
      location);
}

std::vector<ExprPtr> Binder::BindExprs(const std::vector<parser::ExprPtr>& list, Scope* scope,
                                       Clause clause) {
  std::vector<ExprPtr> out;
  out.reserve(list.size());
  for (const parser::ExprPtr& e : list) out.push_back(BindExpr(*e, scope, clause));
  return out;
}

ExprPtr Binder::BindPredicate(const parser::Expr& expr, Scope* scope, Clause clause) {
  ExprPtr bound = BindExpr(expr, scope, clause);
  const int location = bound->location;
  return Check(sql::CoerceToBool(std::move(bound), ClauseName(clause)), location);
}

ExprPtr Binder::BindExpr(const parser::Expr& expr, Scope* scope, Clause clause) {
  ExprPtr out = BindNode(expr, scope, clause);
  RequireSystemCalls(*this, out.get());
  return out;
}

ExprPtr Binder::BindNode(const parser::Expr& expr, Scope* scope, Clause clause) {
  using parser::ExprKind;
  if (options_.check_cancel) {
    if (sql::SqlStatus status = options_.check_cancel(); !status.ok())
      Rethrow(std::move(status), -1);
  }
  switch (expr.kind) {
    case ExprKind::kColumnRef:
      if (clause == Clause::kDefault)
        Fail("0A000", "cannot use column reference in DEFAULT expression", expr.location);
      return BindColumnRef(To<parser::ColumnRef>(expr), scope);
    case ExprKind::kParam:
      return BindParam(To<parser::ParamRef>(expr));
    case ExprKind::kConstant:
      return BindConstantNode(To<parser::Constant>(expr));
    case ExprKind::kCast:
      return BindCast(To<parser::CastExpr>(expr), scope, clause);
    case ExprKind::kOperator:
      return BindOperatorExpr(To<parser::OperatorExpr>(expr), scope, clause);
    case ExprKind::kBool:
      return BindBool(To<parser::BoolExpr>(expr), scope, clause);
    case ExprKind::kFunction:
      return BindFunction(To<parser::FunctionCall>(expr), scope, clause);
    case ExprKind::kSubquery:
      return BindSubquery(To<parser::SubqueryExpr>(expr), scope, clause);
    case ExprKind::kInList:
      return BindInListExpr(To<parser::InListExpr>(expr), scope, clause);
    case ExprKind::kBetween:
      return BindBetween(To<parser::BetweenExpr>(expr), scope, clause);
    case ExprKind::kCase:
      return BindCaseExpr(To<parser::CaseExpr>(expr), scope, clause);
    default:
      return At(BindRare(expr, scope, clause), expr.location);
  }
}

ExprPtr Binder::BindConstantNode(const parser::Constant& c) {
  ExprPtr out;
  switch (c.constant_kind) {
    case parser::ConstantKind::kNull:
      out = sql::MakeNull({oid::kUnknown, -1});
      break;
    case parser::ConstantKind::kBoolean:
      out = sql::MakeBool(c.integer != 0);
      break;
    case parser::ConstantKind::kInteger:
      out = sql::MakeConst({oid::kInt4, -1}, sql::Datum::Int(c.integer));
      break;
    case parser::ConstantKind::kNumeric: {
      int64_t integer = 0;
      const char* end = c.text.data() + c.text.size();
      auto [stop, error] = std::from_chars(c.text.data(), end, integer);
      if (error == std::errc() && stop == end) {
        // The grammar negates after it has classified, so -2147483648 comes as text.
        out = sql::MakeConst({integer == INT32_MIN ? oid::kInt4 : oid::kInt8, -1},
                             sql::Datum::Int(integer));
      } else {
        const sql::Type numeric{oid::kNumeric, -1};
        out = sql::MakeConst(numeric, Check(sql::TextInput(numeric, c.text), c.location));
      }
      break;
    }
    case parser::ConstantKind::kString:
      out = sql::MakeConst({oid::kUnknown, -1}, sql::Datum::String(c.text));
      out->hooks = HooksOf(*this);
      break;
    case parser::ConstantKind::kBitString:
      out = sql::MakeConst({oid::kBit, -1},
                           Check(sql::TextInput({oid::kBit, -1}, c.text), c.location));
      break;
  }
  return At(std::move(out), c.location);
}

ExprPtr Binder::BindParam(const parser::ParamRef& param) {
  if (ExprPtr variable = BindNumberedVariable(*this, param)) return variable;
  const size_t slot = static_cast<size_t>(param.number - 1);
  if (param_types_.size() <= slot) param_types_.resize(slot + 1, oid::kUnknown);
  ExprPtr out = sql::MakeParam(static_cast<uint32_t>(slot), TypeOfOid(*this, param_types_[slot]));
  out->hooks = HooksOf(*this);
  return At(std::move(out), param.location);
}

ExprPtr Binder::CastTo(ExprPtr expr, sql::Type type, int location) {
  // An error in reading a literal points at the literal.
  if (expr->type.oid == oid::kUnknown && expr->location >= 0) location = expr->location;
  const bool drops_typmod = expr->type.oid == type.oid && expr->type.typmod >= 0 && type.typmod < 0;
  if (drops_typmod) {
    type.collation = expr->type.collation;
    expr = sql::MakeUnary(sql::ExprKind::kRelabel, std::move(expr), type);
    expr->explicit_cast = true;
  }
  return Built(sql::Coerce(std::move(expr), std::move(type), sql::CastContext::kExplicit),
               location);
}

ExprPtr Binder::BindCast(const parser::CastExpr& cast, Scope* scope, Clause clause) {
  sql::Type type = ResolveType(cast.type);
  // ARRAY[...]::t[] casts each element, so that they need no common type.
  ExprPtr arg =
      cast.arg->kind == parser::ExprKind::kArray && sql::IsArrayType(type) &&
              type.oid != oid::kInt2Vector && type.oid != oid::kOidVector
          ? BindArray(*this, To<parser::ArrayExpr>(*cast.arg), &sql::BaseType(type), scope, clause)
          : BindExpr(*cast.arg, scope, clause);
  return CastTo(std::move(arg), std::move(type),
                cast.location >= 0 ? cast.location : cast.type.location);
}

ExprPtr Binder::BindBool(const parser::BoolExpr& expr, Scope* scope, Clause clause) {
  const char* name = expr.op == parser::BoolOp::kAnd  ? "AND"
                     : expr.op == parser::BoolOp::kOr ? "OR"
                                                      : "NOT";
  std::vector<ExprPtr> args;
  for (const parser::ExprPtr& e : expr.args) {
    ExprPtr arg = BindExpr(*e, scope, clause);
    const int location = arg->location;
    args.push_back(Check(sql::CoerceToBool(std::move(arg), name), location));
  }
  if (expr.op == parser::BoolOp::kNot) {
    return At(sql::MakeNot(std::move(args[0])), expr.location);
  }
  return At(expr.op == parser::BoolOp::kAnd ? sql::MakeAnd(std::move(args))
                                            : sql::MakeOr(std::move(args)),
            expr.location);
}

ExprPtr Binder::BindCaseExpr(const parser::CaseExpr& expr, Scope* scope, Clause clause) {
  ExprPtr arg = expr.arg == nullptr ? nullptr : BindExpr(*expr.arg, scope, clause);
  if (arg != nullptr) arg = ResolveUnknown(std::move(arg));
  std::vector<std::pair<ExprPtr, ExprPtr>> whens;
  for (const parser::CaseWhen& when : expr.whens) {
    ExprPtr condition = BindExpr(*when.condition, scope, clause);
    if (expr.arg == nullptr) {
      const int location = condition->location;
      condition = Check(sql::CoerceToBool(std::move(condition), "CASE/WHEN"), location);
    }
    whens.emplace_back(std::move(condition), BindExpr(*when.result, scope, clause));
  }
  ExprPtr otherwise =
      expr.otherwise == nullptr ? nullptr : BindExpr(*expr.otherwise, scope, clause);
  return Built(sql::BuildCase(std::move(arg), std::move(whens), std::move(otherwise)),
               expr.location);
}

ExprPtr Binder::BindRare(const parser::Expr& expr, Scope* scope, Clause clause) {
  using parser::ExprKind;
  const int location = expr.location;
  switch (expr.kind) {
    case ExprKind::kAnyAll: {
      auto& any = To<parser::AnyAllExpr>(expr);
      ExprPtr left = BindExpr(*any.left, scope, clause);
      ExprPtr array = BindExpr(*any.array, scope, clause);
      return Built(sql::BuildAnyAll(any.op.back(), std::move(left), std::move(array), any.all),
                   location);
    }
    case ExprKind::kDistinct:
      return BindDistinct(*this, To<parser::DistinctExpr>(expr), scope, clause);
    case ExprKind::kNullIf: {
      auto& n = To<parser::NullIfExpr>(expr);
      ExprPtr left = BindExpr(*n.left, scope, clause);
      ExprPtr right = BindExpr(*n.right, scope, clause);
      return Built(sql::BuildNullIf(std::move(left), std::move(right)), location);
    }
    case ExprKind::kNullTest:
      return BindNullTest(*this, To<parser::NullTest>(expr), scope, clause);
    case ExprKind::kBooleanTest:
      return BindBooleanTest(*this, To<parser::BooleanTest>(expr), scope, clause);
    case ExprKind::kCoalesce:
      return Built(
          sql::BuildCoalesce(BindExprs(To<parser::CoalesceExpr>(expr).args, scope, clause)),
          location);
    case ExprKind::kMinMax: {
      auto& m = To<parser::MinMaxExpr>(expr);
      return Built(sql::BuildMinMax(m.greatest, BindExprs(m.args, scope, clause)), location);
    }
    case ExprKind::kArray:
      return BindArray(*this, To<parser::ArrayExpr>(expr), nullptr, scope, clause);
    case ExprKind::kSubscript:
      return BindSubscript(*this, To<parser::SubscriptExpr>(expr), scope, clause);
    case ExprKind::kField:
      return BindField(To<parser::FieldExpr>(expr), scope, clause);
    case ExprKind::kCollate:
      return BindCollate(*this, To<parser::CollateExpr>(expr), scope, clause);
    case ExprKind::kRow:
      return sql::BuildRow(BindRowFields(*this, expr, scope, clause));
    case ExprKind::kDefault:
      Fail("42601", "DEFAULT is not allowed in this context", location);
    default:
      Unsupported("this kind of expression", location);
  }
}

ExprPtr Binder::BindCatalogExpr(const std::string& text, Scope* scope, Clause clause) {
  auto parsed = parser::ParseExpression(text);
  if (!parsed.ok()) Rethrow(std::move(parsed.status()), -1);
  // Stored text qualifies every name that this path does not find.
  std::vector<std::string> path = std::exchange(path_, EffectivePath({"public"}));
  const bool was_stored = std::exchange(in_stored_text_, true);
  ++stored_expressions_;
  try {
    ExprPtr out = BindExpr(**parsed, scope, clause);
    in_stored_text_ = was_stored;
    --stored_expressions_;
    path_ = std::move(path);
    return out;
  } catch (BindFailure& failure) {
    path_ = std::move(path);
    in_stored_text_ = was_stored;
    --stored_expressions_;
    failure.location = -1;  // it would be a place in another text
    throw;
  }
}

ExprPtr Binder::ColumnDefault(const catalog::ColumnDescriptor& column) {
  const sql::Type type = column.type();
  PrepareType(*this, type);
  const std::string* text = &column.default_sql;
  for (const auto* domain = type.definition.get(); text->empty() && domain != nullptr;
       domain = domain->base.definition.get()) {
    text = &domain->default_sql;
  }
  ExprPtr value;
  if (!text->empty()) {
    Scope empty(nullptr);
    value = BindCatalogExpr(*text, &empty, Clause::kDefault);
  } else if (column.identity != 0) {
    // Only here: a serial column has it as its default, which can be dropped.
    auto sequence = catalog_.FindSequence(column.sequence);
    if (sequence == nullptr) {
      Fail("XX000", "the sequence of column \"" + column.name + "\" is missing");
    }
    std::vector<ExprPtr> args;
    args.push_back(sql::MakeConst({oid::kRegclass, -1}, sql::Datum::Int(sequence->oid)));
    value = Check(sql::BuildCall("nextval", std::move(args)), -1);
  } else {
    value = sql::MakeNull(sql::BaseType(type));  // a domain may forbid it
  }
  return Check(sql::CoerceForColumn(std::move(value), type, column.name), -1);
}

}  // namespace borealis::binder
