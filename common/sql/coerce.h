// Conversions as a binder adds them: PostgreSQL's rules of chapter 10 over expressions.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "common/sql/expr.h"
#include "common/sql/functions.h"

namespace borealis::sql {

// `expr` as `target`, typmod included. An untyped literal (kConst of kUnknown) is read by the
// type's input function at once (22P02 and its like are raised here); an untyped parameter gets the
// type (type_params below). 42846 "cannot cast type a to b" (explicit), 42804 by the caller's
// wording otherwise: this gives 42846 too.
SqlResult<ExprPtr> Coerce(ExprPtr expr, Type target, CastContext context);
// For INSERT and UPDATE: 42804 `column "c" is of type integer but expression is of type text`, with
// its HINT.
SqlResult<ExprPtr> CoerceForColumn(ExprPtr expr, Type target, std::string_view column);
// For WHERE, ON, AND ...: 42804 "argument of WHERE must be type boolean, not type integer".
SqlResult<ExprPtr> CoerceToBool(ExprPtr expr, std::string_view construct);
// The type UNION, CASE, COALESCE, VALUES, ARRAY[] and IN lists settle on; 42804 "<construct> types
// a and b cannot be matched". All unknown: text.
SqlResult<TypeOid> CommonType(std::span<const TypeOid> types, std::string_view construct);

// The same for whole types. Keeps a domain, typmod or collation that all share.
SqlResult<Type> CommonType(std::span<const Type> types, std::string_view construct);
std::vector<Type> TypesOf(const std::vector<ExprPtr>& args);
// Returns `expr` as its base type if it is of a domain.
ExprPtr StripDomain(ExprPtr expr);

// Resolves a call of any function, set-returning ones too, and makes *args its arguments: in the
// order of the parameters, coerced, and with default values.
SqlResult<ResolvedFunction> ResolveCall(std::string_view name, std::vector<ExprPtr>* args,
                                        const CallNotation& notation = {});
SqlResult<ExprPtr> BuildCall(std::string_view name, std::vector<ExprPtr> args,
                             const CallNotation& notation);
// Resolved, coerced and built. Parameters of kUnknown type take the type that the function wants.
SqlResult<ExprPtr> BuildCall(std::string_view name, std::vector<ExprPtr> args);
// left may be null for a prefix operator. Understands any type with any for || with text.
SqlResult<ExprPtr> BuildOperator(std::string_view op, ExprPtr left, ExprPtr right);
// left [NOT] IN (list); a list of one is a plain comparison.
SqlResult<ExprPtr> BuildInList(ExprPtr left, std::vector<ExprPtr> list, bool negated);
SqlResult<ExprPtr> BuildAnyAll(std::string_view op, ExprPtr left, ExprPtr array, bool all);
SqlResult<ExprPtr> BuildDistinct(ExprPtr left, ExprPtr right, bool negated);
SqlResult<ExprPtr> BuildNullIf(ExprPtr left, ExprPtr right);
SqlResult<ExprPtr> BuildCoalesce(std::vector<ExprPtr> args);
SqlResult<ExprPtr> BuildMinMax(bool greatest, std::vector<ExprPtr> args);
// arg null: CASE WHEN. `whens` are (condition, result); otherwise may be null.
SqlResult<ExprPtr> BuildCase(ExprPtr arg, std::vector<std::pair<ExprPtr, ExprPtr>> whens,
                             ExprPtr otherwise);
SqlResult<ExprPtr> BuildArray(std::vector<ExprPtr> elements);
// Builds ANY or ALL over a subplan that has one column for each of `left`. The binder must convert
// the columns to the types that are appended to *column_targets.
SqlResult<ExprPtr> BuildSubplanComparison(std::string_view op, std::vector<ExprPtr> left,
                                          std::span<const Type> columns, bool all, uint32_t subplan,
                                          std::vector<Type>* column_targets);
// ROW(fields). Without names, the fields are f1, f2, ...
ExprPtr BuildRow(std::vector<ExprPtr> fields, const std::vector<std::string>& names = {});
// Selects field `index` (from 0). Requires that the record's type has it.
ExprPtr BuildField(ExprPtr record, size_t index);

// Gives a parameter of unknown type the type that its context wants.
using ParamTyper = std::function<SqlStatus(uint32_t param, TypeOid type)>;

// What Coerce() asks of the binder that made an untyped literal or parameter (Expr::hooks).
struct BinderHooks {
  ParamTyper type_parameter;
  // Reads a literal that needs the catalog or the session. None leaves it to the type's input.
  std::function<SqlResult<std::optional<Datum>>(const Type& type, std::string_view text)>
      read_literal;
  int domain_depth = 0;  // of the domain constraints that are being bound
};

// Owns the hooks of one binder; expressions that outlive it no longer call them.
class ScopedParamTyper {
 public:
  explicit ScopedParamTyper(ParamTyper typer) : hooks_(std::make_shared<BinderHooks>()) {
    hooks_->type_parameter = std::move(typer);
  }
  const std::shared_ptr<BinderHooks>& hooks() const { return hooks_; }

 private:
  std::shared_ptr<BinderHooks> hooks_;
};

}  // namespace borealis::sql
