#include "writer-node/plpgsql/instance.h"

#include <algorithm>
#include <utility>

#include "writer-node/binder/bind_ddl.h"
#include "writer-node/binder/routines.h"
#include "writer-node/catalog/sql_types.h"

namespace borealis::plpgsql {
namespace {

// Resolves the types of one instance.
class TypeResolver {
 public:
  TypeResolver(const catalog::RoutineDescriptor& routine, std::span<const sql::Type> arguments,
               const binder::BindOptions& options)
      : arguments_(arguments), options_(options) {
    for (const catalog::RoutineParameter& parameter : routine.parameters) {
      if (routine.IsPassed(parameter)) passed_.push_back(parameter.type);
    }
  }

  SqlResult<sql::Type> Declared(sql::TypeOid type) const {
    if (!sql::IsPolymorphic(type)) return binder::BindTypeByOid(type, options_);
    if (arguments_.size() == passed_.size()) return sql::InstantiateType(type, passed_, arguments_);
    // The routine is only being checked, for which any type will do.
    return sql::Type{type == sql::oid::kAnyArray || type == sql::oid::kAnyCompatibleArray
                         ? sql::oid::kInt4Array
                         : sql::oid::kInt4};
  }

  SqlResult<sql::Type> Of(const Variable& variable, const std::vector<sql::Type>& earlier) const {
    if (variable.type != 0) return Declared(variable.type);
    if (variable.type_name) {
      SQL_ASSIGN_OR_RETURN(sql::Type type, binder::BindColumnType(*variable.type_name,
                                                                  variable.collation, options_));
      if (sql::FindType(type)->type_type != 'p' || type.oid == sql::oid::kRecord) return type;
      return SqlStatus("0A000",
                       "variable \"" + variable.name + "\" has pseudo-type " + sql::TypeName(type));
    }
    const sql::Type& other = earlier[static_cast<size_t>(variable.type_of)];
    if (variable.type_of_field.empty()) return other;
    if (const std::vector<sql::RecordField>* fields = sql::FieldsOf(other)) {
      const auto field =
          std::ranges::find(*fields, variable.type_of_field, &sql::RecordField::name);
      if (field != fields->end()) return field->type;
    }
    return SqlStatus("42601", "invalid type name \"" + variable.type_of_field + "%TYPE\"");
  }

 private:
  const std::span<const sql::Type> arguments_;
  const binder::BindOptions& options_;
  std::vector<sql::TypeOid> passed_;
};

}  // namespace

SqlResult<std::shared_ptr<Instance>> MakeInstance(catalog::RoutinePtr routine,
                                                  std::shared_ptr<const Program> program,
                                                  std::span<const sql::Type> arguments,
                                                  const catalog::TableDescriptor* table,
                                                  const binder::BindOptions& options) {
  auto instance = std::make_shared<Instance>();
  const TypeResolver resolver(*routine, arguments, options);
  std::vector<sql::RecordField> outputs;
  for (const catalog::RoutineParameter& parameter : routine->parameters) {
    SQL_ASSIGN_OR_RETURN(sql::Type type, resolver.Declared(parameter.type));
    if (parameter.is_output()) {
      instance->outputs.push_back(instance->types.size());
      outputs.push_back(
          {parameter.name.empty() ? "column" + std::to_string(outputs.size() + 1) : parameter.name,
           type});
    }
    instance->types.push_back(std::move(type));
  }
  const bool has_fields =
      outputs.size() > (routine->kind == catalog::RoutineKind::kProcedure ? 0U : 1U);
  SQL_ASSIGN_OR_RETURN(
      instance->result,
      has_fields ? sql::MakeRecordType(std::move(outputs))
                 : resolver.Declared(table != nullptr ? table->RowTypeOid() : routine->result));
  for (size_t i = instance->types.size(); i < program->variables.size(); ++i) {
    const int role = static_cast<int>(i) - program->trigger_variables;
    const bool is_row =
        table != nullptr && program->trigger_variables >= 0 && (role == kNew || role == kOld);
    SqlResult<sql::Type> type =
        is_row ? instance->result : resolver.Of(program->variables[i], instance->types);
    if (!type.ok()) {
      type.status().mutable_error().context = "compilation of PL/pgSQL function \"" +
                                              routine->name + "\" near line " +
                                              std::to_string(program->variables[i].line);
      return type.status();
    }
    instance->types.push_back(*std::move(type));
  }
  for (const sql::Type& type : instance->types) {
    const bool is_trigger_row = table != nullptr && type.oid == table->RowTypeOid();
    if (!is_trigger_row) binder::AddRowTypeLock(*options.catalog, type.oid, &instance->locks);
  }
  if (table == nullptr)
    binder::AddRowTypeLock(*options.catalog, instance->result.oid, &instance->locks);
  instance->signature =
      routine->oid == 0 ? routine->name
                        : binder::RoutineSignature(*options.catalog, *routine, options.search_path);
  instance->catalog_number = options.catalog->number();
  instance->prepared.resize(program->sql_count);
  instance->routine = std::move(routine);
  instance->program = std::move(program);
  return instance;
}

std::optional<binder::Variables::Match> ProgramVariables::Find(const parser::QualifiedName& name) {
  const std::optional<FoundName> found = FindVariable(*instance_.program, sql_.names, name);
  if (!found) return std::nullopt;
  const auto slot = static_cast<size_t>(found->variable);
  Match match{static_cast<uint32_t>(slot), instance_.types[slot], found->parts};
  if (match.type.oid != sql::oid::kRecord || values_.empty()) return match;
  match.type = ActualType(match.type, values_[slot]);
  match.unassigned = values_[slot].is_null();
  if (std::ranges::count(*records_, slot, &std::pair<size_t, sql::Type>::first) == 0)
    records_->emplace_back(slot, match.type);
  return match;
}

std::optional<binder::Variables::TransitionTable> ProgramVariables::FindTable(
    const std::string& name) {
  return FindTransitionTable(trigger_, name);
}

std::optional<binder::Variables::TransitionTable> FindTransitionTable(
    const executor::TriggerCall* trigger, const std::string& name) {
  if (trigger == nullptr ||
      (name != trigger->trigger.old_table && name != trigger->trigger.new_table))
    return std::nullopt;
  return binder::Variables::TransitionTable{trigger->table, name == trigger->trigger.new_table};
}

SqlResult<bool> CheckFinalStatement(const sql::Type& result, bool returns_rows,
                                    std::span<const planner::OutputColumn> columns) {
  const auto mismatch = [&result](std::string detail) {
    return SqlStatus("42P13",
                     "return type mismatch in function declared to return " + sql::TypeName(result))
        .WithDetail(std::move(detail));
  };
  const auto fits = [](const sql::Type& from, const sql::Type& to) {
    return sql::CanCoerce(from, to, sql::CastContext::kAssignment);
  };
  if (!returns_rows)
    return mismatch("Function's final statement must be SELECT or INSERT/UPDATE/DELETE RETURNING.");
  if (!sql::IsRecordType(result)) {
    if (columns.size() != 1) return mismatch("Final statement must return exactly one column.");
    if (fits(columns[0].type, result)) return false;
    return mismatch("Actual return type is " + sql::TypeName(columns[0].type) + ".");
  }
  if (columns.size() == 1 && sql::IsRecordType(columns[0].type) && fits(columns[0].type, result))
    return false;
  const std::vector<sql::RecordField>* fields = sql::FieldsOf(result);
  if (fields == nullptr) return true;
  for (size_t i = 0; i < std::min(columns.size(), fields->size()); ++i) {
    if (fits(columns[i].type, (*fields)[i].type)) continue;
    return mismatch("Final statement returns " + sql::TypeName(columns[i].type) + " instead of " +
                    sql::TypeName((*fields)[i].type) + " at column " + std::to_string(i + 1) + ".");
  }
  if (columns.size() == fields->size()) return true;
  return mismatch(columns.size() > fields->size() ? "Final statement returns too many columns."
                                                  : "Final statement returns too few columns.");
}

}  // namespace borealis::plpgsql
