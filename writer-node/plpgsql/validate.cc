#include "writer-node/plpgsql/validate.h"

#include <algorithm>
#include <utility>

#include "writer-node/binder/routines.h"
#include "writer-node/plpgsql/instance.h"
#include "writer-node/plpgsql/parse.h"

namespace borealis::plpgsql {
namespace {

bool HasPolymorphicInput(const catalog::RoutineDescriptor& routine) {
  return std::ranges::any_of(routine.InputTypes(), sql::IsPolymorphic);
}

SqlResult<std::shared_ptr<Instance>> InstanceToCheck(const catalog::RoutinePtr& routine,
                                                     binder::BindOptions options) {
  options.text = {};
  SQL_ASSIGN_OR_RETURN(std::shared_ptr<const Program> program, ParseRoutine(*routine));
  return MakeInstance(routine, std::move(program), {}, nullptr, options);
}

SqlStatus BindSqlBody(const Instance& instance, binder::BindOptions options) {
  options.text = {};
  bool returns_rows = false;
  std::vector<planner::OutputColumn> columns;
  for (const SqlPtr& sql : instance.program->statements) {
    returns_rows = false;
    if (sql->statement->kind > parser::StatementKind::kMerge) continue;
    ProgramVariables variables(instance, *sql, {}, nullptr, nullptr);
    options.variables = &variables;
    SQL_ASSIGN_OR_RETURN(const auto bound, binder::Bind(*sql->statement, options));
    const auto& outputs =
        bound->select != nullptr ? bound->select->outputs : bound->modify->returning;
    columns.clear();
    for (size_t i = 0; i < (bound->select != nullptr ? bound->select->visible : outputs.size());
         ++i)
      columns.push_back({outputs[i].name, outputs[i].type});
    returns_rows = bound->select != nullptr || !outputs.empty();
  }
  if (instance.result.oid == sql::oid::kVoid) return {};
  return CheckFinalStatement(instance.result, returns_rows, columns).status();
}

}  // namespace

SqlStatus ValidateBody(const catalog::RoutinePtr& routine, const binder::BindOptions& options) {
  SQL_ASSIGN_OR_RETURN(const std::shared_ptr<Instance> instance, InstanceToCheck(routine, options));
  if (routine->language != catalog::kSqlLanguageOid || HasPolymorphicInput(*routine)) return {};
  SqlStatus status = BindSqlBody(*instance, options);
  if (!status.ok()) status.mutable_error().context = "SQL function \"" + routine->name + "\"";
  return status;
}

SqlStatus StoreStandardBody(catalog::RoutineDescriptor* routine,
                            const binder::BindOptions& options) {
  if (HasPolymorphicInput(*routine))
    return {"42P13", "SQL function with unquoted function body cannot have polymorphic arguments"};
  SQL_ASSIGN_OR_RETURN(
      const std::shared_ptr<Instance> instance,
      InstanceToCheck(std::make_shared<const catalog::RoutineDescriptor>(*routine), options));
  if (instance->program->statements.empty()) return {};
  ProgramVariables variables(*instance, *instance->program->statements.front(), {}, nullptr,
                             nullptr);
  binder::BindOptions with_variables = options;
  with_variables.variables = &variables;
  SQL_ASSIGN_OR_RETURN(binder::StandardBody body,
                       binder::BindStandardBody(routine->source, with_variables));
  routine->source = std::move(body.source);
  routine->references = std::move(body.references);
  return {};
}

}  // namespace borealis::plpgsql
