#include "writer-node/binder/bind_routine.h"

#include <algorithm>
#include <utility>

#include "common/sql/aggregates.h"
#include "common/sql/catalog_lookup.h"
#include "common/sql/coerce.h"
#include "common/sql/ranges/range.h"
#include "common/sql/routine_runner.h"
#include "common/sql/session_context.h"
#include "common/sql/table_check.h"
#include "common/sql/user_types.h"
#include "writer-node/binder/bind_expr.h"
#include "writer-node/binder/bind_expr_internal.h"
#include "writer-node/binder/bind_query.h"
#include "writer-node/binder/foreign_text.h"
#include "writer-node/binder/volatile_calls.h"
#include "writer-node/catalog/privileges.h"
#include "writer-node/catalog/sql_types.h"

namespace borealis::binder {
namespace {

using catalog::ParameterMode;
using catalog::RoutineKind;
using catalog::RoutineParameter;

sql::SqlStatus CallUserFunction(sql::CallInfo& call, const sql::Datum* args, size_t n,
                                sql::Datum* out) {
  SQL_ASSIGN_OR_RETURN(sql::RoutineRunner* const runner, sql::RunnerOf(call.context));
  return runner->Call(call, {args, n}, out);
}

sql::SqlResult<sql::TableFunctionRowsPtr> OpenUserFunction(sql::TableCall& call) {
  SQL_ASSIGN_OR_RETURN(sql::RoutineRunner* const runner, sql::RunnerOf(call.context));
  return runner->CallForRows(call);
}

// Calls a function of LANGUAGE internal whose privileges have been changed. Not every call is in
// a plan that lists them. Without a session, as in constant folding, it cannot be called.
sql::SqlStatus CallGuardedBuiltin(sql::CallInfo& call, const sql::Datum* args, size_t n,
                                  sql::Datum* out) {
  const catalog::RoutineDescriptor& routine =
      *static_cast<const UserFunction&>(call.function).descriptor;
  sql::SessionContext* const session = call.context.session;
  if (session == nullptr) return catalog::ExecuteDenied(routine);
  if (sql::CatalogLookup* const lookup = session->Catalog();
      lookup != nullptr &&
      lookup->HasPrivilege(session->CurrentRoleOid(), sql::ObjectClass::kFunction, routine.oid, 0,
                           'X', false) == false) {
    return catalog::ExecuteDenied(routine);
  }
  return InternalFunctionOf(routine)->body(call, args, n, out);
}

std::shared_ptr<const sql::Function>& KnownFunction(Binder& binder, catalog::Oid oid) {
  return binder.routines_[{oid, IsInForeignText(binder), !binder.open_policies_.empty()}];
}

// As in PostgreSQL, EXECUTE is needed even if no row comes to the call, and a view lends none. A
// stored expression is checked when it runs, which may be as the table's owner.
void RequireExecute(Binder& binder, catalog::Oid routine) {
  if (binder.stored_expressions_ > 0) return;
  binder.out_->privileges.push_back({routine, 0, kNeedsExecute});
  if (binder.foreign_author_ != 0)
    binder.out_->privileges.push_back({routine, binder.foreign_author_, kNeedsExecute});
}

sql::TypeOid VariadicElement(const catalog::CatalogSnapshot& catalog, sql::TypeOid array) {
  if (array == sql::oid::kAnyArray) return sql::oid::kAnyElement;
  if (array == sql::oid::kAnyCompatibleArray) return sql::oid::kAnyCompatible;
  return sql::ElementType(catalog::FindSqlType(catalog, array).value_or(sql::Type{array})).oid;
}

void DescribeParameters(const catalog::CatalogSnapshot& catalog, UserFunction* f) {
  const catalog::RoutineDescriptor& routine = *f->descriptor;
  // A routine has at most 100 parameters.
  static const std::vector<std::string>* const unnamed = [] {
    auto* names = new std::vector<std::string>();
    for (int i = 1; i <= 100; ++i) names->push_back("column" + std::to_string(i));
    return names;
  }();
  const auto outputs = std::ranges::count_if(routine.parameters, &RoutineParameter::is_output);
  for (const RoutineParameter& parameter : routine.parameters) {
    if (parameter.is_output() &&
        (outputs > 1 || !parameter.name.empty() || routine.kind == RoutineKind::kProcedure)) {
      f->columns.push_back({parameter.name.empty() ? (*unnamed)[f->columns.size()] : parameter.name,
                            parameter.type});
    }
    if (!routine.IsPassed(parameter)) continue;
    f->variadic = parameter.mode == ParameterMode::kVariadic;
    f->args.push_back(f->variadic ? VariadicElement(catalog, parameter.type) : parameter.type);
    f->arg_names.push_back(parameter.name);
    if (!parameter.default_sql.empty()) f->default_values.push_back(parameter.default_sql);
  }
  f->defaults = static_cast<uint8_t>(f->default_values.size());
}

const UserFunction* AsUserFunction(const sql::Function* function) {
  return function->schema.empty() ? nullptr : static_cast<const UserFunction*>(function);
}

ExprPtr BindDefault(Binder& binder, const UserFunction& f, size_t position) {
  if (std::ranges::count(binder.open_routines_, f.oid) > 1)
    Fail("54001", "stack depth limit exceeded");
  binder.open_routines_.push_back(f.oid);
  Scope empty(nullptr);
  ExprPtr value =
      binder.BindCatalogExpr(std::string(f.default_values[position + f.defaults - f.args.size()]),
                             &empty, Clause::kDefault);
  binder.open_routines_.pop_back();
  sql::Rewrite(&value, [](ExprPtr* e) { (*e)->location = -1; });
  const auto declared = std::ranges::find(f.user_types, f.args[position], &sql::Type::oid);
  if (sql::IsPolymorphic(f.args[position]) || (f.variadic && position + 1 == f.args.size()))
    return value;
  return Check(sql::Coerce(std::move(value),
                           declared != f.user_types.end() ? *declared : sql::Type{f.args[position]},
                           sql::CastContext::kAssignment),
               -1);
}

void ConvertArguments(const sql::ResolvedFunction& resolved, std::vector<ExprPtr>* args) {
  for (size_t i = 0; i < args->size(); ++i) {
    const int location = (*args)[i]->location;
    (*args)[i] = Check(sql::Coerce(std::move((*args)[i]), resolved.parameter_types[i],
                                   sql::CastContext::kImplicit),
                       location);
  }
}

// Puts the arguments in the order of the parameters, and fills the gaps with defaults. Returns
// whether the last one is the array for a variadic parameter.
bool PlaceArguments(Binder& binder, const UserFunction& f, const std::vector<size_t>& positions,
                    bool variadic, std::vector<ExprPtr>* args) {
  std::vector<ExprPtr> placed(std::max(args->size(), f.args.size()));
  for (size_t i = 0; i < args->size(); ++i)
    placed[positions.empty() ? i : positions[i]] = std::move((*args)[i]);
  const bool has_array = f.variadic && (variadic || placed.back() == nullptr);
  for (size_t i = 0; i < placed.size(); ++i) {
    if (placed[i] == nullptr) placed[i] = BindDefault(binder, f, i);
  }
  *args = std::move(placed);
  return has_array;
}

// Reports an error of overload resolution as one about a procedure.
sql::SqlStatus AboutProcedure(sql::SqlStatus error) {
  for (std::string* text : {&error.mutable_error().message, &error.mutable_error().hint}) {
    if (const size_t at = text->find("function"); at != std::string::npos)
      text->replace(at, 8, "procedure");
  }
  return error;
}

// Chooses the overload. A polymorphic type that only a default determines is left open.
sql::SqlResult<sql::ResolvedFunction> ChooseOverload(
    const parser::FunctionCall& call, const std::vector<const sql::Function*>& overloads,
    const std::vector<sql::Type>& types) {
  const sql::CallNotation notation{call.arg_names, call.variadic};
  auto resolved = sql::ResolveAmong(parser::NameText(call.name), overloads, types, notation);
  if (resolved.sqlstate() != "42804") return resolved;
  for (const sql::Function* f : overloads) {
    if (f->defaults == 0 ||
        sql::ResolveAmong(f->name, {&f, 1}, types, notation).sqlstate() != "42804")
      continue;
    sql::ResolvedFunction open;
    open.function = f;
    for (size_t i = 0; i < call.arg_names.size(); ++i) {
      const auto named = std::ranges::find(f->arg_names, call.arg_names[i]);
      open.positions.push_back(
          call.arg_names[i].empty() ? i : static_cast<size_t>(named - f->arg_names.begin()));
    }
    return open;
  }
  return resolved;
}

void CheckKindOfCall(const parser::FunctionCall& call, const sql::Function& f,
                     const std::vector<sql::Type>& types) {
  const UserFunction* user = AsUserFunction(&f);
  if (call.procedure == (user != nullptr && user->descriptor->kind == RoutineKind::kProcedure))
    return;
  std::string signature;
  for (const sql::Type& type : types)
    signature += (signature.empty() ? "" : ", ") + sql::TypeName(type);
  Fail("42809",
       parser::NameText(call.name) + "(" + signature +
           (call.procedure ? ") is not a procedure" : ") is a procedure"),
       call.location,
       call.procedure ? "To call a function, use SELECT." : "To call a procedure, use CALL.");
}

bool IsUserAggregate(const sql::Function* f) {
  return AsUserFunction(f) != nullptr &&
         AsUserFunction(f)->descriptor->kind == RoutineKind::kAggregate;
}

// The arguments of an aggregate are bound in another clause, so this has to be known first.
bool MeansAggregate(Binder& binder, const parser::FunctionCall& call,
                    const std::vector<const sql::Function*>& overloads, Scope* scope,
                    Clause clause) {
  const bool builtin = sql::IsAggregate(call.name.back());
  if (!builtin && std::ranges::none_of(overloads, IsUserAggregate)) return false;
  if (call.star || std::ranges::all_of(overloads, IsUserAggregate)) return true;
  const auto resolved =
      ChooseOverload(call, overloads, sql::TypesOf(binder.BindExprs(call.args, scope, clause)));
  return resolved.ok() ? IsUserAggregate(resolved->function) : builtin;
}

}  // namespace

std::vector<std::string> RoutineSchemas(Binder& binder, const parser::QualifiedName& name,
                                        int location) {
  std::vector<std::string> schemas = SchemasToSearch(binder, name, location);
  if (name.size() == 1) {
    std::erase(
        schemas,
        binder.options_.temp_schema);  // as in PostgreSQL, its routines need a qualified name
  } else if (const catalog::SchemaDescriptor* schema = binder.catalog_.FindSchema(schemas[0]);
             schema != nullptr && binder.view_ == nullptr) {
    sql::SqlStatus usable = catalog::RoleAccess(binder.catalog_, binder.options_.role)
                                .RequireOnSchema(schema->oid, catalog::kUsagePrivilege);
    if (!usable.ok() && binder.stored_expressions_ == 0 && !binder.options_.stored_text)
      Rethrow(std::move(usable), location);
  }
  return schemas;
}

std::shared_ptr<const UserFunction> FunctionOf(Binder& binder, const catalog::RoutinePtr& routine) {
  std::shared_ptr<const sql::Function>& known = KnownFunction(binder, routine->oid);
  if (known != nullptr) return std::static_pointer_cast<const UserFunction>(known);
  auto f = std::make_shared<UserFunction>();
  f->descriptor = routine;
  f->foreign_call = IsInForeignText(binder);
  f->in_policy = !binder.open_policies_.empty();
  f->oid = routine->oid;
  f->name = routine->name;
  f->schema = routine->schema;
  f->result = routine->result;
  f->strict = routine->strict;
  f->returns_set = routine->returns_set;
  f->volatility = routine->volatility == 'i'   ? sql::Volatility::kImmutable
                  : routine->volatility == 's' ? sql::Volatility::kStable
                                               : sql::Volatility::kVolatile;
  f->body = CallUserFunction;
  f->open = OpenUserFunction;
  if (const sql::Function* builtin = InternalFunctionOf(*routine)) {
    f->strict |= builtin->strict;
    // A check of an index asks for the privilege itself.
    const bool guarded = routine->acl && builtin->body != nullptr && !sql::IsIndexCheck(*builtin);
    f->body = guarded ? CallGuardedBuiltin : builtin->body;
    f->open = builtin->open;
  }
  if (routine->is_range_constructor()) f->body = sql::RangeConstructorBody(routine->source);
  f->has_user_code = f->body == CallUserFunction;
  DescribeParameters(binder.catalog_, f.get());
  std::vector<sql::TypeOid> types = f->args;
  types.push_back(f->result);
  for (const RoutineParameter& parameter : routine->parameters) types.push_back(parameter.type);
  for (const sql::TypeOid type : types) {
    if (type < catalog::kFirstUserOid) continue;
    f->user_types.push_back(catalog::FindSqlType(binder.catalog_, type).value_or(sql::Type{type}));
  }
  known = f;
  return f;
}

std::vector<const sql::Function*> OverloadsOf(Binder& binder, const parser::QualifiedName& name,
                                              int location) {
  const std::vector<catalog::RoutinePtr> routines = binder.catalog_.FindRoutines(name.back());
  std::vector<const sql::Function*> overloads;
  for (const std::string& schema : RoutineSchemas(binder, name, location)) {
    const auto builtin = sql::FunctionsNamed(schema == "pg_catalog" ? name.back() : "");
    overloads.insert(overloads.end(), builtin.begin(), builtin.end());
    for (const catalog::RoutinePtr& routine : routines) {
      if (routine->schema == schema) overloads.push_back(FunctionOf(binder, routine).get());
    }
  }
  return overloads;
}

std::vector<const sql::Function*> UserOverloads(Binder& binder, const parser::FunctionCall& call) {
  if (binder.view_ != nullptr && binder.stored_expressions_ == 0) {
    const catalog::RoutinePtr pinned =
        binder.catalog_.FindRoutineByOid(binder.PinnedType(call.location));
    if (pinned == nullptr) return {};
    return {FunctionOf(binder, pinned).get()};
  }
  if (!call.procedure && binder.catalog_.FindRoutines(call.name.back()).empty()) return {};
  std::vector<const sql::Function*> overloads = OverloadsOf(binder, call.name, call.location);
  if (!call.procedure && std::ranges::none_of(overloads, AsUserFunction)) overloads.clear();
  return overloads;
}

void NoteCall(Binder& binder, const std::shared_ptr<const sql::Function>& function) {
  CodeUse& code = binder.out_->code;
  const bool is_volatile = function->volatility == sql::Volatility::kVolatile;
  NoteVolatileCall(binder, *function);
  code.runs |= function->body == CallUserFunction || sql::IsIndexCheck(*function);
  if (std::ranges::count(code.routines, function) > 0) return;
  code.routines.push_back(function);
  if (is_volatile) code.volatile_routines.push_back(function->oid);
}

sql::ResolvedFunction ResolveUserCall(Binder& binder, const parser::FunctionCall& call,
                                      const std::vector<const sql::Function*>& overloads,
                                      std::vector<ExprPtr>* args) {
  CheckArgumentNames(call);
  const std::vector<sql::Type> given = sql::TypesOf(*args);
  auto chosen = ChooseOverload(call, overloads, given);
  if (!chosen.ok())
    Rethrow(call.procedure ? AboutProcedure(chosen.status()) : chosen.status(), call.location);
  const sql::Function* function = chosen->function;
  CheckKindOfCall(call, *function, given);
  const UserFunction* f = AsUserFunction(function);
  if (f == nullptr) {
    CheckBuiltinCall(binder, function->name, call.location);
    return Check(sql::ResolveCall(function->name, args, {call.arg_names, call.variadic}),
                 call.location);
  }

  RequireExecute(binder, f->oid);
  for (const sql::Type& type : f->user_types) {
    binder.NoteType(type.oid);
    PrepareType(binder, type);
  }
  if (binder.defining_view_ && binder.stored_expressions_ == 0)
    binder.NoteType(f->oid, call.location);
  NoteCall(binder, KnownFunction(binder, f->oid));
  // Defaults take part in determining polymorphic types, so the complete call is resolved again.
  const bool has_array = PlaceArguments(binder, *f, chosen->positions, call.variadic, args);
  auto complete = sql::ResolveAmong(f->name, {&function, 1}, sql::TypesOf(*args), {{}, has_array});
  if (complete.sqlstate() == "42883")
    Fail("42804", "arguments declared \"anyelement\" are not all alike");
  sql::ResolvedFunction resolved = Check(std::move(complete), -1);
  ConvertArguments(resolved, args);
  if (f->variadic && !has_array) {
    const auto first = args->begin() + static_cast<ptrdiff_t>(f->args.size() - 1);
    ExprPtr array = Built(
        sql::BuildArray({std::make_move_iterator(first), std::make_move_iterator(args->end())}),
        call.location);
    args->erase(first, args->end());
    args->push_back(std::move(array));
  }
  if (call.procedure && f->columns.size() == 1) {
    const std::vector<RoutineParameter>& parameters = f->descriptor->parameters;
    const sql::Type type =
        (*args)[static_cast<size_t>(std::ranges::find_if(parameters, &RoutineParameter::is_output) -
                                    parameters.begin())]
            ->type;
    resolved.result_type =
        sql::MakeRecordType({{std::string(f->columns[0].name), {type.oid, -1, type.definition}}});
  }
  return resolved;
}

ExprPtr MakeRoutineCall(Binder& binder, const sql::ResolvedFunction& resolved,
                        std::vector<ExprPtr> args, int location) {
  ExprPtr out = sql::MakeCall(resolved.function, std::move(args), resolved.result_type);
  out->location = location;
  if (AsUserFunction(resolved.function) != nullptr)
    out->routine = KnownFunction(binder, resolved.function->oid);
  for (const ExprPtr& arg : out->args) {
    if (out->input_collation == nullptr || arg->explicit_collation)
      out->input_collation = arg->type.collation;
  }
  if (sql::IsCollatable(out->type) && out->input_collation != nullptr)
    out->type.collation = out->input_collation;
  return out;
}

ExprPtr BindUserCall(Binder& binder, const parser::FunctionCall& call, Scope* scope,
                     Clause clause) {
  const std::vector<const sql::Function*> overloads = UserOverloads(binder, call);
  if (overloads.empty() && !call.procedure) return nullptr;
  const std::string& name = call.name.back();
  if (call.over != nullptr || call.within_group ||
      (!call.procedure && MeansAggregate(binder, call, overloads, scope, clause))) {
    return binder.BindAggregate(call, name, scope, clause);
  }
  RejectAggregateSyntax(call, name, /*exists=*/true);
  std::vector<ExprPtr> args =
      binder.BindExprs(call.args, scope, call.procedure ? Clause::kCallArgs : clause);
  if (call.procedure &&
      std::ranges::any_of(args, [](const ExprPtr& arg) { return sql::HasSubplans(*arg); })) {
    Fail("0A000", "cannot use subquery in CALL argument", call.location);
  }
  const sql::ResolvedFunction resolved = ResolveUserCall(binder, call, overloads, &args);
  if (resolved.function->returns_set)
    return AddSetCall(binder, resolved, std::move(args), scope, clause, call.location);
  ExprPtr out = MakeRoutineCall(binder, resolved, std::move(args), call.location);
  if (out->routine != nullptr) return InlineIfSimple(binder, std::move(out));
  out->all = call.variadic && resolved.function->variadic;
  NoteVolatileCall(binder, *resolved.function);
  return out;
}

}  // namespace borealis::binder
