// Builds calls, operators and conditional expressions: resolves them, converts their arguments and
// derives their collations.
#include <algorithm>

#include "common/sql/coerce.h"
#include "common/sql/collation.h"
#include "common/sql/user_types.h"

namespace borealis::sql {
namespace {

// Returns whether a function's result depends on the collation of its arguments.
bool UsesCollation(const Function& f) {
  if (!f.op.empty()) return !NegatedOperator(f.op).empty();
  return f.name == "lower" || f.name == "upper" || f.name == "initcap" ||
         f.name.starts_with("regexp_");
}

// Combines the collations of a node's arguments: an explicit one wins, then one that is not the
// default. Two implicit ones conflict, which is an error only where the collation matters.
SqlStatus DeriveCollation(Expr* e) {
  const Expr* source = nullptr;
  bool conflict = false;
  for (const ExprPtr& arg : e->args) {
    conflict |= arg->collation_conflict;
    if (arg->type.collation == nullptr && !arg->explicit_collation) continue;
    if (source == nullptr || (arg->explicit_collation && !source->explicit_collation))
      source = arg.get();
    const Collation *a = source->type.collation.get(), *b = arg->type.collation.get();
    if (CollationOid(a) == CollationOid(b)) continue;
    conflict = true;
    if (!arg->explicit_collation) continue;
    return SqlStatus("42P21", "collation mismatch between explicit collations \"" +
                                  (a != nullptr ? a->name : "default") + "\" and \"" +
                                  (b != nullptr ? b->name : "default") + "\"");
  }
  if (source == nullptr) return {};
  conflict &= !source->explicit_collation;
  if (conflict && e->function != nullptr && UsesCollation(*e->function)) {
    const std::string use = e->function->op.empty() ? std::string(e->function->name) + "() function"
                                                    : "string comparison";
    return SqlStatus("42P22", "could not determine which collation to use for " + use)
        .WithHint("Use the COLLATE clause to set the collation explicitly.");
  }
  e->input_collation = source->type.collation;
  if (!IsCollatable(e->type)) return {};
  e->type.collation = source->type.collation;
  e->explicit_collation = source->explicit_collation;
  e->collation_conflict = conflict;
  return {};
}

SqlResult<ExprPtr> Finished(ExprPtr e) {
  SQL_RETURN_IF_ERROR(DeriveCollation(e.get()));
  return e;
}

// Converts an argument implicitly. An error in it, as in a literal, has the argument's location.
SqlStatus Convert(ExprPtr* arg, const Type& type) {
  const int location = (*arg)->location;
  SqlResult<ExprPtr> converted = Coerce(std::move(*arg), type, CastContext::kImplicit);
  if (!converted.ok()) {
    converted.status().mutable_error().location = location;
    return std::move(converted.status());
  }
  *arg = std::move(converted).value();
  return {};
}

SqlResult<ResolvedFunction> ResolveBinary(std::string_view op, const Type& left,
                                          const Type& right) {
  const Type both[] = {left, right};
  return ResolveOperator(op, both);
}

// Returns a boolean node of `kind` for the operator `f`, with `left` as its first argument.
SqlResult<ExprPtr> StartComparison(ExprKind kind, const ResolvedFunction& f, ExprPtr left) {
  SQL_RETURN_IF_ERROR(Convert(&left, f.parameter_types[0]));
  ExprPtr e = MakeUnary(kind, std::move(left), {oid::kBool, -1});
  e->function = f.function;
  return e;
}

SqlStatus AppendConverted(Expr* e, ExprPtr arg, const Type& type) {
  SQL_RETURN_IF_ERROR(Convert(&arg, type));
  e->args.push_back(std::move(arg));
  return {};
}

// Converts all to their common type, and returns it.
SqlResult<Type> Unify(std::vector<ExprPtr>* args, std::string_view construct) {
  SQL_ASSIGN_OR_RETURN(Type type, CommonType(TypesOf(*args), construct));
  for (ExprPtr& arg : *args) SQL_RETURN_IF_ERROR(Convert(&arg, type));
  return type;
}

SqlResult<ExprPtr> BuildUnified(ExprKind kind, std::string_view construct,
                                std::vector<ExprPtr> args) {
  auto e = std::make_unique<Expr>(kind);
  SQL_ASSIGN_OR_RETURN(e->type, Unify(&args, construct));
  e->args = std::move(args);
  return Finished(std::move(e));
}

// Puts named arguments in their places, and fills the gaps and the end with default values.
SqlStatus ArrangeArguments(ResolvedFunction* resolved, std::vector<ExprPtr>* args) {
  const Function& f = *resolved->function;
  if (resolved->positions.empty() && f.default_values.empty()) return {};
  std::vector<ExprPtr> placed(std::max(args->size(), f.default_values.empty() ? 0 : f.args.size()));
  for (size_t i = 0; i < args->size(); ++i) {
    placed[resolved->positions.empty() ? i : resolved->positions[i]] = std::move((*args)[i]);
  }
  for (size_t i = 0; i < placed.size(); ++i) {
    if (placed[i] != nullptr) continue;
    const std::string_view text = f.default_values[i + f.default_values.size() - f.args.size()];
    placed[i] = MakeConst({oid::kUnknown, -1}, Datum::String(text));
    SQL_RETURN_IF_ERROR(Convert(&placed[i], {f.args[i], -1}));
  }
  *args = std::move(placed);
  resolved->parameter_types = TypesOf(*args);
  resolved->arg_types.clear();
  for (const Type& type : resolved->parameter_types) resolved->arg_types.push_back(type.oid);
  return {};
}

}  // namespace

SqlResult<ResolvedFunction> ResolveCall(std::string_view name, std::vector<ExprPtr>* args,
                                        const CallNotation& notation) {
  SQL_ASSIGN_OR_RETURN(ResolvedFunction resolved, ResolveFunction(name, TypesOf(*args), notation));
  for (size_t i = 0; i < args->size(); ++i) {
    ExprPtr& arg = (*args)[i];
    if (name == "pg_typeof" && arg->kind == ExprKind::kConst) continue;  // it may be "unknown"
    SQL_RETURN_IF_ERROR(Convert(&arg, resolved.parameter_types[i]));
  }
  SQL_RETURN_IF_ERROR(ArrangeArguments(&resolved, args));
  if (notation.variadic && resolved.function->variadic && !IsArrayType(args->back()->type)) {
    return SqlStatus("42804", "VARIADIC argument must be an array");
  }
  return resolved;
}

SqlResult<ExprPtr> BuildCall(std::string_view name, std::vector<ExprPtr> args,
                             const CallNotation& notation) {
  SQL_ASSIGN_OR_RETURN(const ResolvedFunction resolved, ResolveCall(name, &args, notation));
  ExprPtr call = MakeCall(resolved.function, std::move(args), resolved.result_type);
  call->all = notation.variadic && resolved.function->variadic;
  return Finished(std::move(call));
}

SqlResult<ExprPtr> BuildCall(std::string_view name, std::vector<ExprPtr> args) {
  return BuildCall(name, std::move(args), {});
}

SqlResult<ExprPtr> BuildOperator(std::string_view op, ExprPtr left, ExprPtr right) {
  std::vector<ExprPtr> args;
  if (left != nullptr) args.push_back(std::move(left));
  args.push_back(std::move(right));
  const int location = args[0]->location;
  SQL_ASSIGN_OR_RETURN(const ResolvedFunction f, ResolveOperator(op, TypesOf(args)));
  for (size_t i = 0; i < args.size(); ++i)
    SQL_RETURN_IF_ERROR(Convert(&args[i], f.parameter_types[i]));
  ExprPtr e = MakeCall(f.function, std::move(args), f.result_type);
  e->location = location;
  return Finished(std::move(e));
}

SqlResult<ExprPtr> BuildInList(ExprPtr left, std::vector<ExprPtr> list, bool negated) {
  // One type for all, if there is one; else a chain of comparisons, each resolved by itself.
  std::vector<Type> types = TypesOf(list);
  types.insert(types.begin(), left->type);
  SqlResult<Type> common = CommonType(types, "IN");
  if (list.size() > 1 && common.ok() && common->oid != oid::kRecord) {
    common->typmod = -1;
    // As in "left = ANY (ARRAY[list])", the left side keeps its type if an operator takes it.
    SQL_ASSIGN_OR_RETURN(const ResolvedFunction f, ResolveBinary("=", left->type, *common));
    SQL_ASSIGN_OR_RETURN(ExprPtr e, StartComparison(ExprKind::kInList, f, std::move(left)));
    e->negated = negated;
    for (ExprPtr& each : list) {
      SQL_RETURN_IF_ERROR(Convert(&each, *common));
      SQL_RETURN_IF_ERROR(AppendConverted(e.get(), std::move(each), f.parameter_types[1]));
    }
    return Finished(std::move(e));
  }
  std::vector<ExprPtr> parts;
  for (ExprPtr& each : list) {
    SQL_ASSIGN_OR_RETURN(parts.emplace_back(),
                         BuildOperator(negated ? "<>" : "=", Clone(*left), std::move(each)));
  }
  return negated ? MakeAnd(std::move(parts)) : MakeOr(std::move(parts));
}

SqlResult<ExprPtr> BuildAnyAll(std::string_view op, ExprPtr left, ExprPtr array, bool all) {
  const Type element = array->type.oid == oid::kUnknown ? Type{} : ElementType(array->type);
  if (element.oid == 0)
    return SqlStatus("42809", "op ANY/ALL (array) requires array on right side");
  SQL_ASSIGN_OR_RETURN(const ResolvedFunction f, ResolveBinary(op, left->type, element));
  if (f.result != oid::kBool) {
    return SqlStatus("42809", "op ANY/ALL (array) requires operator to yield boolean");
  }
  SQL_ASSIGN_OR_RETURN(const Type wanted, ArrayType(f.parameter_types[1]));
  SQL_ASSIGN_OR_RETURN(ExprPtr e, StartComparison(ExprKind::kAnyAll, f, std::move(left)));
  e->all = all;
  SQL_RETURN_IF_ERROR(AppendConverted(e.get(), std::move(array), wanted));
  return Finished(std::move(e));
}

SqlResult<ExprPtr> BuildDistinct(ExprPtr left, ExprPtr right, bool negated) {
  SQL_ASSIGN_OR_RETURN(const ResolvedFunction f, ResolveBinary("=", left->type, right->type));
  SQL_ASSIGN_OR_RETURN(ExprPtr e, StartComparison(ExprKind::kDistinct, f, std::move(left)));
  e->negated = negated;
  SQL_RETURN_IF_ERROR(AppendConverted(e.get(), std::move(right), f.parameter_types[1]));
  return Finished(std::move(e));
}

SqlResult<ExprPtr> BuildNullIf(ExprPtr left, ExprPtr right) {
  SQL_ASSIGN_OR_RETURN(const ResolvedFunction f, ResolveBinary("=", left->type, right->type));
  SQL_ASSIGN_OR_RETURN(ExprPtr e, StartComparison(ExprKind::kNullIf, f, std::move(left)));
  e->type = e->args[0]->type;
  SQL_RETURN_IF_ERROR(AppendConverted(e.get(), std::move(right), f.parameter_types[1]));
  return Finished(std::move(e));
}

SqlResult<ExprPtr> BuildCoalesce(std::vector<ExprPtr> args) {
  return BuildUnified(ExprKind::kCoalesce, "COALESCE", std::move(args));
}

SqlResult<ExprPtr> BuildMinMax(bool greatest, std::vector<ExprPtr> args) {
  SQL_ASSIGN_OR_RETURN(ExprPtr e, BuildUnified(greatest ? ExprKind::kGreatest : ExprKind::kLeast,
                                               greatest ? "GREATEST" : "LEAST", std::move(args)));
  if (IsOrdered(e->type)) return e;
  return SqlStatus("42883",
                   "could not identify a comparison function for type " + TypeName(e->type));
}

SqlResult<ExprPtr> BuildCase(ExprPtr arg, std::vector<std::pair<ExprPtr, ExprPtr>> whens,
                             ExprPtr otherwise) {
  auto e = std::make_unique<Expr>(arg != nullptr ? ExprKind::kCaseOf : ExprKind::kCase);
  // ELSE has the first say in the type; a missing one is an untyped null.
  const bool has_else = otherwise != nullptr;
  std::vector<ExprPtr> results;
  results.push_back(has_else ? std::move(otherwise) : MakeNull(Type{}));
  for (auto& when : whens) results.push_back(std::move(when.second));
  SQL_ASSIGN_OR_RETURN(const ExprPtr unified, BuildUnified(e->kind, "CASE", std::move(results)));
  e->type = unified->type;
  e->explicit_collation = unified->explicit_collation;
  e->collation_conflict = unified->collation_conflict;
  if (arg != nullptr) {
    if (arg->type.oid == oid::kUnknown) SQL_RETURN_IF_ERROR(Convert(&arg, {oid::kText, -1}));
    e->args.push_back(std::move(arg));
  }
  for (size_t i = 0; i < whens.size(); ++i) {
    ExprPtr condition = std::move(whens[i].first);
    if (e->kind == ExprKind::kCaseOf) {
      SQL_ASSIGN_OR_RETURN(
          condition, BuildOperator("=", MakeCaseValue(e->args[0]->type), std::move(condition)));
    }
    SQL_ASSIGN_OR_RETURN(e->args.emplace_back(), CoerceToBool(std::move(condition), "CASE/WHEN"));
    e->args.push_back(std::move(unified->args[i + 1]));
  }
  if (has_else) e->args.push_back(std::move(unified->args[0]));
  return e;
}

SqlResult<ExprPtr> BuildArray(std::vector<ExprPtr> elements) {
  SQL_ASSIGN_OR_RETURN(ExprPtr e, BuildUnified(ExprKind::kArray, "ARRAY", std::move(elements)));
  const TypeInfo* info = FindType(e->type);
  e->all = info != nullptr && info->element != 0 && info->array == 0;
  if (!e->all) {
    SQL_ASSIGN_OR_RETURN(e->type, ArrayType(e->type));
  }
  return e;
}

ExprPtr BuildRow(std::vector<ExprPtr> fields, const std::vector<std::string>& names) {
  std::vector<RecordField> described;
  for (size_t i = 0; i < fields.size(); ++i) {
    // An untyped literal reads as text, but stays open to a cast of the whole row.
    const Type& type = fields[i]->type;
    described.push_back({i < names.size() ? names[i] : "f" + std::to_string(i + 1),
                         type.oid == oid::kUnknown ? Type{oid::kText, -1} : type});
  }
  auto row = std::make_unique<Expr>(ExprKind::kRowValue);
  row->type = MakeRecordType(std::move(described));
  row->args = std::move(fields);
  return row;
}

ExprPtr BuildField(ExprPtr record, size_t index) {
  Type type = (*FieldsOf(record->type))[index].type;
  ExprPtr field = MakeUnary(ExprKind::kField, std::move(record), std::move(type));
  field->slot = static_cast<uint32_t>(index);
  return field;
}

SqlResult<ExprPtr> BuildSubplanComparison(std::string_view op, std::vector<ExprPtr> left,
                                          std::span<const Type> columns, bool all, uint32_t subplan,
                                          std::vector<Type>* column_targets) {
  if (left.size() > 1 && (NegatedOperator(op).empty() || CommutedOperator(op).empty())) {
    return SqlStatus("0A000", "could not determine interpretation of row comparison operator " +
                                  std::string(op));
  }
  auto e = std::make_unique<Expr>(ExprKind::kSubplan);
  e->type = {oid::kBool, -1};
  e->subplan_kind = all ? SubplanKind::kAll : SubplanKind::kAny;
  e->all = all;
  e->slot = subplan;
  for (size_t i = 0; i < left.size(); ++i) {
    SQL_ASSIGN_OR_RETURN(const ResolvedFunction f, ResolveBinary(op, left[i]->type, columns[i]));
    if (f.result != oid::kBool) {
      return SqlStatus("42804", "row comparison operator must yield type boolean, not type " +
                                    TypeName(f.result_type));
    }
    SQL_RETURN_IF_ERROR(AppendConverted(e.get(), std::move(left[i]), f.parameter_types[0]));
    e->row_functions.push_back(f.function);
    column_targets->push_back(f.parameter_types[1]);
  }
  e->function = e->row_functions[0];
  e->input_collation =
      e->args[0]->type.collation != nullptr ? e->args[0]->type.collation : columns[0].collation;
  return e;
}

}  // namespace borealis::sql
