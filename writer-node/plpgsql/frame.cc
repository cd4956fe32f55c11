// Starts and ends a call: arguments, the result, and the context of errors.
#include "writer-node/plpgsql/frame.h"

#include <algorithm>
#include <utility>

#include "common/env/loop_lock.h"

namespace borealis::plpgsql {
namespace {

// How much of its fiber's 8 MiB the calls of a session may use. The rest is for the deepest
// statement that the innermost one can parse, bind and run.
constexpr uintptr_t kCallStackBytesMax = 4U << 20;
// Deep recursion would otherwise make the context of its error grow with the square of the depth.
constexpr size_t kContextBytesMax = 64U << 10;

const char* TriggerEventWord(uint32_t event) {
  return event == catalog::kTriggerOnInsert   ? "INSERT"
         : event == catalog::kTriggerOnUpdate ? "UPDATE"
         : event == catalog::kTriggerOnDelete ? "DELETE"
                                              : "TRUNCATE";
}

// Returns the variables that are the same in all firings of a trigger, by TriggerVariable.
std::vector<Datum> TriggerValues(const executor::TriggerCall& call) {
  const catalog::TriggerDescriptor& trigger = call.trigger;
  std::vector<Datum> variables(kTgArgv + 1);
  variables[kTgName] = Datum::String(trigger.name);
  variables[kTgWhen] = Datum::String((trigger.type & catalog::kTriggerBefore) != 0    ? "BEFORE"
                                     : (trigger.type & catalog::kTriggerInstead) != 0 ? "INSTEAD OF"
                                                                                      : "AFTER");
  variables[kTgLevel] =
      Datum::String((trigger.type & catalog::kTriggerForEachRow) != 0 ? "ROW" : "STATEMENT");
  variables[kTgRelid] = Datum::Int(call.table->oid);
  variables[kTgRelname] = variables[kTgTableName] = Datum::String(call.table->name);
  variables[kTgTableSchema] = Datum::String(call.table->schema);
  variables[kTgNargs] = Datum::Int(std::ssize(trigger.arguments));
  if (trigger.arguments.empty()) return variables;
  std::vector<Datum> arguments;
  for (const std::string& argument : trigger.arguments)
    arguments.push_back(Datum::String(argument));
  variables[kTgArgv] = Datum::Array(sql::oid::kText, std::move(arguments),
                                    {{static_cast<int32_t>(trigger.arguments.size()), 0}});
  return variables;
}

void AppendLine(std::string* text, const std::string& line) {
  if (text->size() > kContextBytesMax) return;
  if (!text->empty()) *text += '\n';
  *text += line;
}

}  // namespace

Frame::Frame(Runtime* runtime, Instance* instance, const CallSite& site)
    : runtime_(*runtime),
      host_(*runtime->host_),
      instance_(*instance),
      program_(*instance->program),
      site_(site),
      result_type_(instance->result.oid == sql::oid::kRecord && instance->outputs.empty() &&
                           site.result != nullptr
                       ? *site.result
                       : instance->result),
      read_only_(instance->routine->volatility != 'v'),
      values_(program_.variables.size()),
      eval_(host_.MakeEvalContext()),
      epoch_(host_.NamesEpoch()) {
  eval_.params = &values_;
}

void Frame::SetTriggerVariables() {
  const executor::TriggerCall& call = *site_.trigger;
  Datum* variables = &values_[static_cast<size_t>(program_.trigger_variables)];
  const auto record = [this](const sql::Row* row) {
    if (row == nullptr) return Datum();
    return Datum::Record(
        result_type_.definition,
        {row->begin(), row->begin() + std::ssize(result_type_.definition->fields)});
  };
  variables[kNew] = record(call.new_row);
  variables[kOld] = record(call.old_row);
  if (instance_.trigger_table != call.table) {
    instance_.trigger_table = call.table;
    instance_.trigger_values = TriggerValues(call);
  }
  std::copy(instance_.trigger_values.begin() + kTgName, instance_.trigger_values.end(),
            variables + kTgName);
  variables[kTgOp] = Datum::String(TriggerEventWord(call.event));
}

SqlStatus Frame::Run(Datum* out) {
  const env::ParallelScope scope;
  std::vector<Frame*>& frames = runtime_.frames_;
  const auto here = reinterpret_cast<uintptr_t>(__builtin_frame_address(0));
  if (frames.empty()) runtime_.stack_top_ = here;
  if (runtime_.stack_top_ - here > kCallStackBytesMax) {
    return SqlStatus("54001", "stack depth limit exceeded")
        .WithHint("Functions and triggers call one another too deeply.");
  }
  SQL_RETURN_IF_ERROR(runtime_.CheckCancel(*eval_.session));
  const catalog::RoutineDescriptor& routine = *instance_.routine;
  for (size_t i = 0, passed = 0; i < routine.parameters.size(); ++i) {
    if (!routine.IsPassed(routine.parameters[i])) continue;
    if (routine.parameters[i].is_input()) values_[i] = site_.arguments[passed];
    ++passed;
  }
  frames.push_back(this);
  SqlStatus status =
      routine.language == catalog::kSqlLanguageOid ? RunSqlFunction(out) : RunProcedural(out);
  frames.pop_back();
  if (!status.ok()) AddContext(&status);
  return status;
}

SqlStatus Frame::RunProcedural(Datum* out) {
  if (site_.trigger != nullptr) SetTriggerVariables();
  SetFound(false);
  SQL_RETURN_IF_ERROR(Exec(program_.body));
  statement_ = nullptr;
  if (site_.rows != nullptr) return {};
  if (!instance_.outputs.empty()) {
    *out = Outputs().datum;
  } else if (result_type_.oid == sql::oid::kVoid) {
    *out = Datum::String("");
  } else if (flow_ == Flow::kReturn) {
    *out = std::move(returned_);
  } else {
    return {"2F005", std::string("control reached end of ") +
                         (site_.trigger != nullptr ? "trigger procedure" : "function") +
                         " without RETURN"};
  }
  return {};
}

Value Frame::Outputs() const {
  if (instance_.outputs.size() == 1 && instance_.routine->kind != catalog::RoutineKind::kProcedure)
    return {values_[instance_.outputs[0]], result_type_};
  std::vector<Datum> fields;
  fields.reserve(instance_.outputs.size());
  for (const size_t variable : instance_.outputs) fields.push_back(values_[variable]);
  return {Datum::Record(result_type_.definition, std::move(fields)), result_type_};
}

SqlStatus Frame::ConvertResult(Value* value, std::string_view mismatch) {
  if (value->datum.kind() == sql::DatumKind::kRecord && value->type.oid == result_type_.oid &&
      result_type_.definition != nullptr &&
      value->datum.record_value().definition == result_type_.definition) {
    return {};
  }
  if (sql::IsRecordType(result_type_) && !value->datum.is_null()) {
    if (value->datum.kind() != sql::DatumKind::kRecord)
      return {"42804", "cannot return non-composite value from function returning composite type"};
    const sql::TypeDefinitionPtr given = sql::RecordFields(value->type, value->datum);
    const std::vector<sql::RecordField>* wanted = sql::FieldsOf(result_type_);
    if (wanted != nullptr && wanted != &given->fields)
      SQL_RETURN_IF_ERROR(CheckSameFields(given->fields, *wanted, mismatch));
  }
  return instance_.converter.Convert(value->type, result_type_, eval_, &value->datum);
}

SqlStatus Frame::AppendResult(Datum value) {
  const std::vector<sql::RecordField>* fields = sql::FieldsOf(result_type_);
  if (fields == nullptr) return site_.rows->Append({std::move(value)});
  return site_.rows->Append(value.is_null() ? sql::Row(fields->size())
                                            : value.record_value().fields);
}

SqlStatus Frame::RunSqlFunction(Datum* out) {
  const bool returns_nothing = result_type_.oid == sql::oid::kVoid;
  if (program_.statements.empty() && !returns_nothing)
    return CheckFinalStatement(result_type_, false, {}).status();
  for (const SqlPtr& sql : program_.statements) {
    if (sql == program_.statements.back() && !returns_nothing) return RunFinalStatement(*sql, out);
    QueryResult result;
    SQL_RETURN_IF_ERROR(WithQuery(*sql, [&](const QueryRun& run) {
      return host_.Run(run, &result, [](sql::Row*) { return true; });
    }));
  }
  return {};
}

SqlStatus Frame::RunFinalStatement(const Sql& sql, Datum* out) {
  if (sql.statement->kind == parser::StatementKind::kSelect && site_.rows == nullptr &&
      !sql::IsRecordType(result_type_)) {
    SQL_ASSIGN_OR_RETURN(const Prepared* const prepared, Plan(sql));
    if (prepared->simple != nullptr) {
      if (prepared->simple->type.oid != result_type_.oid)
        SQL_RETURN_IF_ERROR(
            CheckFinalStatement(result_type_, true, prepared->plan->columns).status());
      const sql::Type* type = nullptr;
      SQL_RETURN_IF_ERROR(Evaluate(sql, out, &type));
      return instance_.converter.Convert(*type, result_type_, eval_, out);
    }
  }
  QueryResult result;
  std::optional<sql::Type> type;  // of what each row gives
  bool spread = false;
  const auto check = [&]() -> SqlStatus {
    SQL_ASSIGN_OR_RETURN(spread,
                         CheckFinalStatement(result_type_, result.returns_rows, result.columns));
    type = spread ? RowType(&sql, result) : result.columns[0].type;
    return {};
  };
  const auto take = [&](sql::Row* row) -> SqlResult<bool> {
    if (!type) SQL_RETURN_IF_ERROR(check());
    *out = spread ? Datum::Record(type->definition, std::move(*row)) : std::move(row->front());
    SQL_RETURN_IF_ERROR(instance_.converter.Convert(*type, result_type_, eval_, out));
    if (site_.rows != nullptr) SQL_RETURN_IF_ERROR(AppendResult(std::move(*out)));
    return site_.rows != nullptr;
  };
  SQL_RETURN_IF_ERROR(
      WithQuery(sql, [&](const QueryRun& run) { return host_.Run(run, &result, take); }));
  return type ? SqlStatus() : check();
}

std::string Frame::Context(bool callers) const {
  std::string text;
  if (instance_.routine->language == catalog::kSqlLanguageOid) {
    text = "SQL function \"" + instance_.routine->name + "\"" +
           (running_sql_ != nullptr ? " statement " + std::to_string(running_sql_->id + 1) : "");
  } else {
    if (running_sql_ != nullptr)
      text = (running_sql_->is_expression ? "SQL expression \"" : "SQL statement \"") +
             running_sql_->text + "\"";
    if (!running_text_.empty()) text = "SQL statement \"" + running_text_ + "\"";
    std::string line = "PL/pgSQL function " + instance_.signature;
    if (initializing_ != nullptr) {
      line += " line " + std::to_string(initializing_->line) +
              " during statement block local variable initialization";
    } else if (statement_ != nullptr) {
      line += " line " + std::to_string(statement_->line) + " at " + statement_->description;
    }
    AppendLine(&text, line);
  }
  const std::vector<Frame*>& frames = runtime_.frames_;
  for (size_t i = frames.size(); callers && i-- > 0 && text.size() <= kContextBytesMax;) {
    if (frames[i] != this) AppendLine(&text, frames[i]->Context(false));
  }
  return text;
}

void Frame::AddContext(SqlStatus* error) {
  error->set_position(0);  // it would be taken for a place in the client's text
  if (!std::exchange(has_context_, false))
    AppendLine(&error->mutable_error().context, Context(false));
  running_sql_ = nullptr;
  running_text_.clear();
  initializing_ = nullptr;
}

}  // namespace borealis::plpgsql
