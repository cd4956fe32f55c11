// Checks the definition of a user-defined aggregate.
#include <algorithm>
#include <utility>

#include "common/sql/io.h"
#include "writer-node/binder/bind_ddl.h"
#include "writer-node/binder/routines.h"
#include "writer-node/catalog/system_objects.h"
#include "writer-node/ddl/code.h"

namespace borealis::ddl {
namespace {

// Finds a function of the aggregate, which its owner must be allowed to call.
SqlResult<binder::ResolvedSupportFunction> FindStep(const Context& c,
                                                    const parser::QualifiedName& name,
                                                    const std::vector<sql::Type>& args) {
  SQL_ASSIGN_OR_RETURN(binder::ResolvedSupportFunction found,
                       binder::FindSupportFunction(name, args, c.options()));
  const catalog::RoutinePtr routine = c.catalog().FindRoutineByOid(found.oid);
  if (const auto builtin = catalog::SystemFunction(found.oid))
    SQL_RETURN_IF_ERROR(c.access().RequireUseOf(*builtin));
  if (routine == nullptr) return found;
  if (routine->kind != RoutineKind::kFunction)
    return SqlStatus("42883", "function " + parser::NameText(name) + " does not exist");
  if ((c.access().On(*routine) & catalog::kExecutePrivilege) == 0)
    return catalog::PermissionDenied("function", routine->name);
  return found;
}

SqlStatus RequireStateResult(const char* step, const parser::QualifiedName& name,
                             const sql::Type& result, const sql::Type& state) {
  if (result.oid == state.oid) return {};
  return {"42804", std::string("return type of ") + step + " function " + parser::NameText(name) +
                       " is not " + sql::TypeName(state)};
}

}  // namespace

SqlStatus DefineAggregate(Context& c, const parser::AggregateOptions& options,
                          RoutineDescriptor* routine) {
  if (!options.state_type) return {"42P13", "aggregate stype must be specified"};
  if (options.transition.empty()) return {"42P13", "aggregate sfunc must be specified"};
  SQL_ASSIGN_OR_RETURN(const sql::Type state,
                       binder::BindColumnType(*options.state_type, {}, c.options()));
  const std::vector<Oid> inputs = routine->InputTypes();
  if (sql::IsPolymorphic(state.oid)) {
    if (std::ranges::none_of(inputs, sql::IsPolymorphic))
      return {"42P13", "cannot determine transition data type"};
  } else if (sql::FindType(state)->type_type == 'p') {
    return {"42P13", "aggregate transition data type cannot be " + sql::TypeName(state)};
  } else if (options.initial) {
    sql::IoContext io;
    io.session = c.host().functions();
    SQL_RETURN_IF_ERROR(sql::TextInput(state, *options.initial, io).status());
  }
  std::vector<sql::Type> args = {state};
  for (const Oid input : inputs) {
    SQL_ASSIGN_OR_RETURN(args.emplace_back(), binder::BindTypeByOid(input, c.options()));
  }
  catalog::AggregateDefinition& definition = routine->aggregate;
  definition = {
      .state_type = state.oid, .initial = options.initial, .final_extra = options.final_extra};

  SQL_ASSIGN_OR_RETURN(const auto transition, FindStep(c, options.transition, args));
  SQL_RETURN_IF_ERROR(
      RequireStateResult("transition", options.transition, transition.result, state));
  if (transition.strict && !options.initial && (inputs.empty() || inputs[0] != state.oid)) {
    return {"42P13",
            "must not omit initial value when transition function is strict and transition type is "
            "not compatible with input type"};
  }
  definition.transition = transition.oid;
  if (!options.combine.empty()) {
    SQL_ASSIGN_OR_RETURN(const auto combine, FindStep(c, options.combine, {state, state}));
    SQL_RETURN_IF_ERROR(RequireStateResult("combine", options.combine, combine.result, state));
    definition.combine = combine.oid;
  }
  routine->result = state.oid;
  routine->volatility = 'i';
  if (options.final.empty()) return {};
  if (!options.final_extra) args.resize(1);
  SQL_ASSIGN_OR_RETURN(const auto last, FindStep(c, options.final, args));
  if (options.final_extra && last.strict)
    return {"42P13", "final function with extra arguments must not be declared STRICT"};
  definition.final = last.oid;
  routine->result = last.result.oid;
  return {};
}

}  // namespace borealis::ddl
