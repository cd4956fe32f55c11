// Runs the expressions and statements of SQL in a body.
//
// An expression that reads no table is evaluated directly, with the frame's variables as its
// parameters. All else goes to the session as a nested statement, whose plan is kept.
#include <algorithm>
#include <charconv>
#include <utility>

#include "common/sql/functions_internal.h"
#include "common/sql/io.h"
#include "common/sql/long_work.h"
#include "writer-node/binder/routines.h"
#include "writer-node/parser/ast_code.h"
#include "writer-node/parser/parser.h"
#include "writer-node/plpgsql/frame.h"

namespace borealis::plpgsql {
namespace {

// Shows a computed statement the values of USING as $1, $2, and so on.
class UsingVariables final : public binder::Variables {
 public:
  explicit UsingVariables(const executor::TriggerCall* trigger) : trigger_(trigger) {}

  std::optional<Match> Find(const parser::QualifiedName& name) override {
    uint32_t number = 0;
    if (name[0].starts_with('$'))
      std::from_chars(name[0].data() + 1, name[0].data() + name[0].size(), number);
    if (number == 0 || number > types.size()) return std::nullopt;
    return Match{number - 1, types[number - 1]};
  }
  Conflict conflict() const override { return Conflict::kUseColumn; }
  std::optional<TransitionTable> FindTable(const std::string& name) override {
    return FindTransitionTable(trigger_, name);
  }

  std::vector<sql::Type> types;

 private:
  const executor::TriggerCall* const trigger_;
};

bool IsPure(const Prepared& prepared) {
  return prepared.simple != nullptr && !prepared.plan->code.runs && !prepared.plan->calls_volatile;
}

// Returns the variable, or the field of one, that an argument of CALL is.
std::optional<Target> TargetOfArgument(const sql::Expr& argument) {
  if (argument.kind == sql::ExprKind::kParam) return Target{static_cast<int>(argument.slot)};
  const bool converts = argument.is_cast || argument.kind == sql::ExprKind::kRelabel ||
                        argument.kind == sql::ExprKind::kDomainCheck;
  if (converts && !argument.explicit_cast) return TargetOfArgument(*argument.args[0]);
  if (argument.kind != sql::ExprKind::kField) return std::nullopt;
  std::optional<Target> record = TargetOfArgument(*argument.args[0]);
  if (record)
    record->path.push_back({(*sql::FieldsOf(argument.args[0]->type))[argument.slot].name});
  return record;
}

}  // namespace

void Frame::RefreshEpoch() {
  epoch_ = host_.NamesEpoch();
  eval_.cache = nullptr;  // what it has converted may depend on a setting
}

SqlResult<Prepared*> Frame::Prepare(const Sql& sql) {
  SQL_RETURN_IF_ERROR(sql.refusal);
  Prepared& prepared = instance_.prepared[sql.id];
  if (prepared.query == nullptr) prepared.query = host_.Prepare(sql.source, sql.statement);
  for (const auto& [slot, type] : prepared.records) {
    const Datum& value = values_[slot];
    if (!value.is_null() && value.record_value().definition == type.definition) continue;
    if (SameLayout(ActualType(instance_.types[slot], value), type)) continue;
    prepared.query->ForgetPlan();
    prepared.records.clear();
    prepared.epoch = prepared.pure_epoch = 0;
    break;
  }
  return &prepared;
}

SqlResult<Prepared*> Frame::Plan(const Sql& sql) {
  running_sql_ = &sql;
  SQL_ASSIGN_OR_RETURN(Prepared* const prepared, Prepare(sql));
  if (prepared->epoch != epoch_) {
    ProgramVariables variables(instance_, sql, values_, &prepared->records, site_.trigger);
    SQL_ASSIGN_OR_RETURN(prepared->plan, host_.Plan(*prepared->query, variables));
    // Only the checks of a query know whether the code is confined.
    const planner::Plan& plan = *prepared->plan;
    const bool checked = sql.statement->kind == parser::StatementKind::kSelect &&
                         !plan.privileges.empty() &&
                         (plan.code.policies_catalog != 0 || host_.rights().confined);
    prepared->simple = checked ? nullptr : SimpleExpression(plan);
    prepared->epoch = epoch_;
    prepared->pure_epoch = IsPure(*prepared) && prepared->records.empty() ? epoch_ : 0;
  }
  running_sql_ = nullptr;
  return prepared;
}

SqlStatus Frame::PlanAndEvaluate(const Sql& sql, Datum* value, const sql::Type** type) {
  const Prepared& prepared = instance_.prepared[sql.id];
  if (prepared.epoch != epoch_ || !prepared.records.empty())
    SQL_RETURN_IF_ERROR(Plan(sql).status());
  if (IsPure(prepared)) {
    *type = &prepared.simple->type;
    return sql::EvalInto(*prepared.simple, eval_, nullptr, value);
  }
  *type = &last_type_;
  if (prepared.simple == nullptr) return EvaluateAsQuery(sql, value);
  // A recursive call may plan this very expression again.
  const planner::PlanRef plan = prepared.plan;
  const sql::Expr& expr = *prepared.simple;
  const auto evaluate = [&] { return sql::EvalInto(expr, eval_, nullptr, value); };
  SqlStatus status = read_only_ || !plan->code.runs ? evaluate() : host_.AsStatement(evaluate);
  last_type_ = expr.type;
  RefreshEpoch();
  return status;
}

SqlStatus Frame::EvaluateAsQuery(const Sql& sql, Datum* value) {
  QueryResult result;
  *value = Datum();
  SQL_RETURN_IF_ERROR(WithQuery(sql, [&](const QueryRun& run) -> SqlStatus {
    SQL_RETURN_IF_ERROR(host_.Run(run, &result, [&](sql::Row* row) {
      if (!row->empty()) *value = std::move(row->front());
      return result.count < 2;
    }));
    if (result.columns.size() != 1)
      return {"42601", "query returned " + std::to_string(result.columns.size()) + " columns"};
    return result.count > 1 ? SqlStatus("21000", "query returned more than one row") : SqlStatus();
  }));
  last_type_ = result.columns[0].type;
  return {};
}

SqlResult<Value> Frame::Evaluate(const Sql& sql) {
  Datum value;
  const sql::Type* type = nullptr;
  SQL_RETURN_IF_ERROR(Evaluate(sql, &value, &type));
  return Value{std::move(value), *type};
}

SqlResult<Datum> Frame::EvaluateAs(const Sql& sql, const sql::Type& type) {
  Datum value;
  const sql::Type* given = nullptr;
  SQL_RETURN_IF_ERROR(Evaluate(sql, &value, &given));
  SQL_RETURN_IF_ERROR(instance_.converter.Convert(*given, type, eval_, &value));
  return value;
}

SqlResult<bool> Frame::Holds(const Sql& condition) {
  Datum value;
  const sql::Type* type = nullptr;
  SQL_RETURN_IF_ERROR(Evaluate(condition, &value, &type));
  if (type->oid != sql::oid::kBool)
    SQL_RETURN_IF_ERROR(instance_.converter.Convert(*type, {sql::oid::kBool}, eval_, &value));
  return value.is_true();
}

SqlResult<std::string> Frame::TextOf(const Value& value) {
  return sql::ComputeLong(sql::WeightOf(value.datum), [&]() -> SqlResult<std::string> {
    return sql::ToText(value.type, value.datum, sql::IoOf(eval_));
  });
}

SqlStatus Frame::WithQuery(const Sql& sql, const Runner& runner) {
  running_sql_ = &sql;
  SQL_ASSIGN_OR_RETURN(Prepared* const prepared, Prepare(sql));
  ProgramVariables variables(instance_, sql, values_, &prepared->records, site_.trigger);
  SqlStatus status = runner({*prepared->query, variables, values_, read_only_});
  RefreshEpoch();
  if (status.ok()) running_sql_ = nullptr;
  return status;
}

SqlStatus Frame::WithQuery(const Command& command, const Runner& runner) {
  if (!command.dynamic) return WithQuery(*command.sql, runner);
  SQL_ASSIGN_OR_RETURN(const Value source, Evaluate(*command.sql));
  if (source.datum.is_null()) return {"22004", "query string argument of EXECUTE is null"};
  UsingVariables variables(site_.trigger);
  std::vector<Datum> values;
  for (const SqlPtr& parameter : command.parameters) {
    SQL_ASSIGN_OR_RETURN(Value value, Evaluate(*parameter));
    variables.types.push_back(ActualType(value.type, value.datum));
    values.push_back(std::move(value.datum));
  }
  SQL_ASSIGN_OR_RETURN(running_text_, TextOf(source));
  SQL_ASSIGN_OR_RETURN(std::vector<parser::ParsedStatement> statements,
                       parser::Parse(running_text_));
  for (parser::ParsedStatement& parsed : statements) {
    const std::unique_ptr<Query> query = host_.Prepare(running_text_, std::move(parsed.statement));
    SqlStatus status = runner({*query, variables, values, read_only_});
    RefreshEpoch();
    SQL_RETURN_IF_ERROR(std::move(status));
  }
  running_text_.clear();
  return {};
}

SqlStatus Frame::RunCommand(const Command& command, QueryResult* result, const RowSink& sink) {
  const auto runner = [&](const QueryRun& run) { return host_.Run(run, result, sink); };
  return WithQuery(command, std::cref(runner));
}

// CALL and DO run here rather than as nested statements, so that they can end the transaction.
SqlStatus Frame::RunCall(const Sql& sql) {
  const bool atomic = site_.atomic || subtransactions_ > 0;
  if (read_only_)
    return {"0A000",
            std::string(statement_->description) + " is not allowed in a non-volatile function"};
  if (sql.statement->kind == parser::StatementKind::kDo) {
    const auto& block = static_cast<const parser::DoStmt&>(*sql.statement);
    return WithQuery(sql, [&](const QueryRun&) {
      return runtime_.RunBlock(block.language, block.source, atomic);
    });
  }
  SQL_ASSIGN_OR_RETURN(const Prepared* const prepared, Plan(sql));
  const planner::PlanRef plan = prepared->plan;
  const sql::Expr& call = *prepared->simple;
  const auto& parameters =
      static_cast<const binder::UserFunction&>(*call.routine).descriptor->parameters;
  std::vector<Target> targets;
  for (size_t i = 0; i < parameters.size(); ++i) {
    if (!parameters[i].is_output()) continue;
    std::optional<Target> target = TargetOfArgument(*call.args[i]);
    if (!target) {
      const std::string name =
          parameters[i].name.empty() ? std::to_string(i + 1) : "\"" + parameters[i].name + "\"";
      return {"42601", "procedure parameter " + name +
                           " is an output parameter but corresponding argument is not writable"};
    }
    const Variable& variable = program_.variables[static_cast<size_t>(target->variable)];
    if (variable.constant)
      return {"22005", "variable \"" + variable.name + "\" is declared CONSTANT"};
    targets.push_back(*std::move(target));
  }
  running_sql_ = &sql;
  SqlResult<Datum> outputs = runtime_.CallProcedure(*plan, eval_, atomic);
  RefreshEpoch();
  SQL_RETURN_IF_ERROR(outputs.status());
  running_sql_ = nullptr;
  for (size_t i = 0; i < targets.size() && !outputs->is_null(); ++i) {
    SQL_RETURN_IF_ERROR(
        Store(targets[i], outputs->record_value().fields[i], call.type.definition->fields[i].type));
  }
  return {};
}

sql::Type Frame::RowType(const Sql* sql, const QueryResult& result) {
  if (sql == nullptr || result.plan == nullptr) return RecordTypeOf(result.columns);
  Prepared& prepared = instance_.prepared[sql->id];
  if (prepared.row_plan != result.plan) {
    prepared.row_plan = result.plan;
    prepared.row_type = RecordTypeOf(result.columns);
  }
  return prepared.row_type;
}

SqlStatus Frame::StrictFailure(const Execute& execute, bool too_many) {
  SqlStatus error = too_many ? SqlStatus("P0003", "query returned more than one row")
                             : SqlStatus("P0002", "query returned no rows");
  if (execute.command.dynamic) return error;
  if (too_many) error.set_hint("Make sure the query returns a single row, or use LIMIT 1.");
  const planner::PlanRef& plan = instance_.prepared[execute.command.sql->id].row_plan;
  std::string list;
  for (size_t i = 0;
       program_.print_strict_params && plan != nullptr && i < plan->param_types.size(); ++i) {
    const std::string& name = program_.variables[i].name;
    if (name.empty() || execute.command.sql->text.find(name) == std::string::npos ||
        plan->param_types[i].oid != instance_.types[i].oid)
      continue;
    SQL_ASSIGN_OR_RETURN(const std::string text, TextOf({values_[i], instance_.types[i]}));
    SQL_RETURN_IF_ERROR(
        sql::AppendText((list.empty() ? "parameters: " : ", ") + name + " = " +
                            (values_[i].is_null() ? "NULL" : sql::QuoteLiteral(text)),
                        &list));
  }
  return std::move(error).WithDetail(std::move(list));
}

}  // namespace borealis::plpgsql
