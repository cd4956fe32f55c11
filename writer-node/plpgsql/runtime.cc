#include "writer-node/plpgsql/runtime.h"

#include <algorithm>
#include <utility>

#include "common/sql/coerce.h"
#include "writer-node/binder/routines.h"
#include "writer-node/catalog/past.h"
#include "writer-node/catalog/privileges.h"
#include "writer-node/catalog/system_objects.h"
#include "writer-node/parser/parser.h"
#include "writer-node/plpgsql/builtin_triggers.h"
#include "writer-node/plpgsql/frame.h"
#include "writer-node/plpgsql/parse.h"

namespace borealis::plpgsql {
namespace {

// A session that calls more routines than this starts over. Most have a few dozen.
constexpr size_t kInstancesMax = 2000;
constexpr int kQueryDepthMax = 4;

class NoVariables final : public binder::Variables {
 public:
  std::optional<Match> Find(const parser::QualifiedName&) override { return std::nullopt; }
  Conflict conflict() const override { return Conflict::kError; }
};

// Returns what `make` gives for a catalog that stays valid for its row types. A row variable of an
// older definition would take the columns of `SELECT *` by position, and so the wrong ones.
template <typename Make>
SqlResult<std::shared_ptr<Instance>> LockedInstance(Host* host, const Make& make) {
  for (;;) {
    SQL_ASSIGN_OR_RETURN(std::shared_ptr<Instance> instance, make());
    if (instance->locks.empty()) return instance;
    SQL_RETURN_IF_ERROR(host->LockRelations(instance->locks));
    if (host->Catalog()->number() == instance->catalog_number) return instance;
  }
}

// Reads the rows of a store, which it may own.
class StoredRows final : public sql::TableFunctionRows {
 public:
  explicit StoredRows(const executor::RowStore* store,
                      std::unique_ptr<executor::RowStore> owned = nullptr)
      : owned_(std::move(owned)), store_(store), reader_(store) {}

  SqlResult<bool> Next(sql::Row* row) override {
    if (next_ == store_->size()) return false;
    SQL_ASSIGN_OR_RETURN(const sql::Row* const stored, reader_.At(next_++));
    *row = *stored;
    return true;
  }

 private:
  const std::unique_ptr<executor::RowStore> owned_;
  const executor::RowStore* const store_;
  executor::RowStore::Reader reader_;
  size_t next_ = 0;
};

}  // namespace

struct Runtime::Invocation {
  // Returns the types of the arguments. Most calls do not need them.
  std::function<std::vector<sql::Type>()> types = nullptr;
  CallSite site = {};
  const sql::Function* function = nullptr;  // a binder::UserFunction; null for a trigger

  // Returns the rights of the call, before SECURITY DEFINER takes effect.
  catalog::Rights RightsFor(const catalog::CatalogSnapshot& catalog, catalog::Rights caller,
                            const catalog::RoutineDescriptor& routine) const {
    const auto* const bound = static_cast<const binder::UserFunction*>(function);
    caller.in_policy |= bound != nullptr && bound->in_policy;
    if (routine.security_definer || catalog.database().enforce_privileges) return caller;
    const bool foreign = bound != nullptr
                             ? bound->foreign_call
                             : !catalog::Trusts(catalog, caller.role, site.trigger->table->owner);
    return catalog::RightsOfInvoker(catalog, caller, routine.owner, foreign);
  }
};

const sql::Expr* SimpleExpression(const planner::Plan& plan) {
  if (plan.command != planner::CommandKind::kSelect || plan.columns.size() != 1 ||
      !plan.subplans.empty() || !plan.ctes.empty())
    return nullptr;
  const planner::PlanNode* node = plan.root.get();
  const std::vector<sql::ExprPtr>* exprs = nullptr;
  if (node->kind == planner::NodeKind::kProject) {
    exprs = &static_cast<const planner::Project*>(node)->exprs;
    node = static_cast<const planner::Project*>(node)->child.get();
  }
  if (node->kind != planner::NodeKind::kResult) return nullptr;
  const auto& result = static_cast<const planner::Result&>(*node);
  if (result.filter != nullptr || (exprs != nullptr && !result.exprs.empty())) return nullptr;
  return (exprs != nullptr ? *exprs : result.exprs).front().get();
}

SqlResult<std::shared_ptr<const Program>> Runtime::ProgramFor(const catalog::RoutinePtr& routine) {
  if (programs_.size() >= kInstancesMax) programs_.clear();
  auto& [parsed_from, program] = programs_[routine->oid];
  if (parsed_from != routine && (parsed_from == nullptr || *parsed_from != *routine)) {
    SQL_ASSIGN_OR_RETURN(program, ParseRoutine(*routine));
  }
  parsed_from = routine;
  return program;
}

bool Runtime::RunsStatements(catalog::Oid oid) {
  const catalog::SnapshotPtr catalog = host_->Catalog();
  const catalog::RoutinePtr routine = catalog->FindRoutineByOid(oid);
  if (routine == nullptr || routine->language == catalog::kInternalLanguageOid)
    return routine == nullptr || routine->kind == catalog::RoutineKind::kAggregate;
  const SqlResult<std::shared_ptr<const Program>> program = ProgramFor(routine);
  if (!program.ok() || (*program)->has_queries) return true;
  return std::ranges::any_of((*program)->called_names, [&](const std::string& name) {
    return !catalog->FindRoutines(name).empty();
  });
}

SqlResult<std::shared_ptr<Instance>> Runtime::InstanceFor(const catalog::RoutinePtr& routine,
                                                          const Invocation& invocation) {
  const executor::TriggerCall* trigger = invocation.site.trigger;
  const bool polymorphic = std::ranges::any_of(routine->parameters, sql::IsPolymorphic,
                                               &catalog::RoutineParameter::type);
  const std::vector<sql::Type> types = polymorphic ? invocation.types() : std::vector<sql::Type>();
  key_.assign(1, routine->oid);
  if (trigger != nullptr) key_.push_back(trigger->trigger.oid);
  for (const sql::Type& type : types) key_.push_back(type.oid);
  // Anonymous records of all shapes have one OID, so nothing is kept for them.
  const bool anonymous = std::ranges::any_of(types, [](const sql::Type& type) {
    return type.oid == sql::oid::kRecord || type.oid == sql::oid::kRecordArray;
  });

  const auto known = instances_.find(key_);
  if (known != instances_.end() && known->second->catalog_number == host_->Catalog()->number() &&
      !anonymous)
    return known->second;
  SQL_ASSIGN_OR_RETURN(std::shared_ptr<const Program> program, ProgramFor(routine));
  SQL_ASSIGN_OR_RETURN(
      std::shared_ptr<Instance> instance,
      MakeInstance(routine, std::move(program), types,
                   trigger != nullptr ? trigger->table.get() : nullptr, host_->BindOptions()));
  if (instances_.size() >= kInstancesMax) instances_.clear();
  return instances_[key_] = std::move(instance);
}

SqlStatus Runtime::Invoke(catalog::Oid oid, const Invocation& invocation, Datum* out) {
  // Not the routine that the caller was bound to: it may have been replaced since.
  const catalog::SnapshotPtr catalog = host_->Catalog();
  const catalog::RoutinePtr routine = catalog->FindRoutineByOid(oid);
  if (routine == nullptr || !catalog::IsCurrent(*catalog, *routine))
    return {"42883", "function with OID " + std::to_string(oid) + " does not exist"};
  const bool fired = invocation.site.trigger != nullptr;
  if (routine->result == sql::oid::kTrigger && !fired)
    return {"0A000", "trigger functions can only be called as triggers"};
  // A trigger was checked when it was created.
  const catalog::Rights caller = host_->rights();
  if (!fired && !catalog::MayExecute(*catalog, caller, *routine))
    return catalog::ExecuteDenied(*routine);
  host_->NoteCall(*routine);
  const bool switches = routine->security_definer || !routine->settings.empty();
  const auto run = [&]() -> SqlStatus {
    SQL_ASSIGN_OR_RETURN(const std::shared_ptr<Instance> instance,
                         LockedInstance(host_, [&] { return InstanceFor(routine, invocation); }));
    CallSite site = invocation.site;
    site.atomic |= switches;
    return Frame(this, instance.get(), site).Run(out);
  };
  const auto enter = [&] { return switches ? host_->AsRoutine(*routine, run) : run(); };
  const catalog::Rights rights = invocation.RightsFor(*catalog, caller, *routine);
  return rights == caller ? enter() : host_->RunWith(rights, enter);
}

SqlStatus Runtime::Call(sql::CallInfo& call, std::span<const Datum> args, Datum* out) {
  const auto types = [&call] {
    std::vector<sql::Type> all;
    for (const sql::ExprPtr& arg : call.args) all.push_back(arg->type);
    return all;
  };
  return Invoke(call.function.oid,
                {types, {.arguments = args, .result = &call.result}, &call.function}, out);
}

SqlResult<sql::TableFunctionRowsPtr> Runtime::CallForRows(sql::TableCall& call) {
  // In a select list, a function that returns anonymous records has them as its one column.
  sql::Type result{call.function.result};
  if (result.oid == sql::oid::kRecord &&
      (call.columns.size() != 1 || call.columns[0].type.oid != sql::oid::kRecord)) {
    std::vector<sql::RecordField> fields;
    for (const sql::TableFunctionColumn& column : call.columns)
      fields.push_back({column.name, column.type});
    result = sql::MakeRecordType(std::move(fields));
  }
  std::unique_ptr<executor::RowStore> rows = host_->NewRowStore();
  const auto types = [&call] {
    return std::vector<sql::Type>(call.arg_types.begin(), call.arg_types.end());
  };
  Datum unused;
  SQL_RETURN_IF_ERROR(Invoke(
      call.function.oid,
      {types, {.arguments = call.args, .result = &result, .rows = rows.get()}, &call.function},
      &unused));
  const executor::RowStore* store = rows.get();
  return sql::TableFunctionRowsPtr(std::make_unique<StoredRows>(store, std::move(rows)));
}

SqlResult<sql::TableFunctionRowsPtr> Runtime::TransitionRows(bool new_rows) {
  const executor::TriggerCall* trigger = frames_.empty() ? nullptr : frames_.back()->trigger();
  if (trigger == nullptr)
    return sql::InternalError("a transition table is read outside its trigger");
  const executor::RowStore* rows = new_rows ? trigger->new_rows : trigger->old_rows;
  return rows == nullptr ? sql::MakeFixedRows({}) : std::make_unique<StoredRows>(rows);
}

SqlResult<bool> Runtime::ForEachRow(std::string_view query, std::span<const sql::TypeOid> columns,
                                    const std::function<SqlStatus(const sql::Row&)>& visit) {
  // No routine is on the stack to count the depth of a query that passes itself.
  if (query_depth_ >= kQueryDepthMax) return SqlStatus("54001", "stack depth limit exceeded");
  QueryResult result;
  const auto fits = [&] {
    return std::ranges::equal(result.columns, columns, {}, [](const planner::OutputColumn& column) {
      return sql::BaseType(column.type).oid;
    });
  };
  const auto run = [&]() -> SqlStatus {
    SQL_ASSIGN_OR_RETURN(std::vector<parser::ParsedStatement> parsed, parser::Parse(query));
    if (parsed.size() != 1) return {"42P11", "cannot open multi-query plan as cursor"};
    const auto prepared = host_->Prepare(std::string(query), std::move(parsed[0].statement));
    NoVariables variables;
    return host_->Run({*prepared, variables, {}, /*read_only=*/true}, &result,
                      [&](sql::Row* row) -> SqlResult<bool> {
                        if (!fits()) return false;
                        SQL_RETURN_IF_ERROR(visit(*row));
                        return true;
                      });
  };
  ++query_depth_;
  SqlStatus status = run();
  --query_depth_;
  if (status.ok()) return fits();
  status.set_position(0);
  return status;
}

SqlResult<Datum> Runtime::FireTrigger(const executor::TriggerCall& call) {
  if (const sql::Function* builtin = sql::FindFunction(call.trigger.function))
    return FireBuiltinTrigger(*builtin, call);
  Datum out;
  ++trigger_depth_;
  SqlStatus status = Invoke(call.trigger.function, {nullptr, {.trigger = &call}}, &out);
  --trigger_depth_;
  if (!status.ok()) return status;
  return out;
}

SqlResult<Datum> Runtime::CallProcedure(const planner::Plan& plan, sql::EvalContext& eval,
                                        bool atomic) {
  const sql::Expr* call = SimpleExpression(plan);
  if (call == nullptr || call->routine == nullptr)
    return sql::InternalError("the plan of CALL is not a call");
  std::vector<Datum> args(call->args.size());
  for (size_t i = 0; i < args.size(); ++i)
    SQL_RETURN_IF_ERROR(sql::EvalInto(*call->args[i], eval, nullptr, &args[i]));
  Datum out;
  const auto types = [call] { return sql::TypesOf(call->args); };
  SQL_RETURN_IF_ERROR(Invoke(
      call->routine->oid,
      {types, {.arguments = args, .result = &call->type, .atomic = atomic}, call->routine.get()},
      &out));
  return out;
}

SqlStatus Runtime::RunBlock(const std::string& language, const std::string& source, bool atomic) {
  if (language == "sql")
    return {"0A000", "language \"sql\" does not support inline code execution"};
  if (language != "plpgsql") return sql::FeatureNotSupported("language \"" + language + "\"");
  SQL_RETURN_IF_ERROR(catalog::RoleAccess(*host_->Catalog(), host_->rights())
                          .RequireUseOf(catalog::SystemLanguage(catalog::kPlpgsqlLanguageOid)));
  auto routine = std::make_shared<catalog::RoutineDescriptor>();
  routine->name = "inline_code_block";
  routine->language = catalog::kPlpgsqlLanguageOid;
  routine->result = sql::oid::kVoid;
  routine->source = source;
  SQL_ASSIGN_OR_RETURN(std::shared_ptr<const Program> program, ParseRoutine(*routine));
  const auto make = [&] {
    return MakeInstance(routine, program, {}, nullptr, host_->BindOptions());
  };
  SQL_ASSIGN_OR_RETURN(const std::shared_ptr<Instance> instance, LockedInstance(host_, make));
  Datum unused;
  return Frame(this, instance.get(), {.atomic = atomic}).Run(&unused);
}

}  // namespace borealis::plpgsql
