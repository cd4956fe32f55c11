// Binds function calls.
#include <algorithm>

#include "common/sql/missing.h"
#include "writer-node/binder/bind_expr_internal.h"
#include "writer-node/binder/bind_routine.h"
#include "writer-node/binder/foreign_text.h"
#include "writer-node/binder/query_exprs.h"
#include "writer-node/binder/system_calls.h"
#include "writer-node/binder/volatile_calls.h"
#include "writer-node/catalog/sql_types.h"

namespace borealis::binder {

void RejectAggregateSyntax(const parser::FunctionCall& call, const std::string& name, bool exists) {
  const char* written = call.star                ? "(*)"
                        : call.distinct          ? "DISTINCT"
                        : !call.order_by.empty() ? "ORDER BY"
                        : call.filter != nullptr ? "FILTER"
                                                 : nullptr;
  if (written == nullptr || !exists) return;
  Fail("42809",
       (call.star ? name : "") + written + " specified, but " + name +
           " is not an aggregate function",
       call.location);
}

void CheckArgumentNames(const parser::FunctionCall& call) {
  const std::vector<std::string>& names = call.arg_names;
  for (size_t i = 1; i < names.size(); ++i) {
    if (names[i].empty() && !names[i - 1].empty()) {
      Fail("42601", "positional argument cannot follow named argument", call.args[i]->location);
    }
    if (!names[i].empty() && std::count(names.begin(), names.end(), names[i]) > 1) {
      Fail("42601", "argument name \"" + names[i] + "\" used more than once",
           call.args[i]->location);
    }
  }
}

namespace {

// Returns the type to convert to if name(arg) is a cast, like date('2024-01-31') and text(1).
std::optional<sql::Type> CastTargetOf(Binder& binder, const std::string& name,
                                      const sql::Expr& arg) {
  const sql::TypeOid exact[] = {arg.type.oid};
  if (sql::FindFunction(name, exact) != nullptr) return std::nullopt;
  for (const std::string& schema : binder.path()) {
    if (schema != "pg_catalog" && sql::FunctionExists(name)) continue;
    std::optional<sql::Type> type = catalog::FindSqlType(binder.catalog_, schema, name);
    if (!type || sql::IsRecordType(*type)) continue;
    // A record is not converted to a string this way: text(t) would pass for a field of t.
    if (sql::IsRecordType(arg.type) ||
        !sql::CanCoerce(arg.type, *type, sql::CastContext::kExplicit))
      break;
    return TypeOfOid(binder, type->oid);
  }
  return std::nullopt;
}

}  // namespace

std::string Binder::FunctionName(const parser::FunctionCall& call) {
  const std::string& name = call.name.back();
  if (call.name.size() > 3 || (call.name.size() == 3 && call.name[0] != catalog_.database().name)) {
    Fail("0A000", "cross-database references are not implemented: " + parser::NameText(call.name),
         call.location);
  }
  CheckBuiltinCall(*this, name, call.location);
  const catalog::RolePtr role = catalog_.FindRoleByOid(options_.role);
  out_->code.names_function |= role == nullptr || !role->superuser;
  // These run the query that they are given.
  out_->code.runs |= name == "ts_stat" || (name == "ts_rewrite" && call.args.size() == 2);
  if (call.name.size() == 1) return name;
  const std::string& schema = call.name[call.name.size() - 2];
  RequireSystemSchema(*this, schema, call.location);
  if (std::string own = "borealis." + name; schema == "borealis" && sql::FunctionExists(own)) {
    CheckBuiltinCall(*this, own, call.location);
    // These run a statement of their own, as a user's function may.
    out_->code.runs |= name == "backtrack" || name == "check_table";
    return own;
  }
  if (schema == "pg_catalog" || (schema == "information_schema" && name.starts_with("_pg_")))
    return name;
  if (schema != "pg_temp" && catalog_.FindSchema(schema) == nullptr) {
    Fail("3F000", "schema \"" + schema + "\" does not exist", call.location);
  }
  // The functions of extensions are built in, and are found in whichever schema a dump names.
  if (sql::FunctionExists(name) && (!sql::IsPostgresFunction(name) || name == "gen_random_uuid"))
    return name;
  return parser::NameText(call.name);
}

ExprPtr Binder::BindValueFunction(const parser::FunctionCall& call) {
  static constexpr std::pair<std::string_view, sql::TypeOid> kMoments[] = {
      {"current_timestamp", sql::oid::kTimestamptz},
      {"localtimestamp", sql::oid::kTimestamp},
      {"current_date", sql::oid::kDate},
      {"current_time", sql::oid::kTimetz},
      {"localtime", sql::oid::kTime}};
  const std::string& name = call.name[0];
  for (const auto& [keyword, type] : kMoments) {
    if (keyword != name) continue;
    const int32_t precision =
        call.args.empty() ? -1 : static_cast<const parser::Constant&>(*call.args[0]).integer;
    ExprPtr now = Built(sql::BuildCall("now", {}), call.location);
    return CastTo(std::move(now), {type, std::min(precision, 6)}, call.location);
  }
  const std::string function = name == "current_catalog"                  ? "current_database"
                               : name == "current_role" || name == "user" ? "current_user"
                                                                          : name;
  return Built(sql::BuildCall(function, {}), call.location);
}

sql::ResolvedFunction BindCallArguments(Binder& binder, const parser::FunctionCall& call,
                                        const std::string& name, Scope* scope, Clause clause,
                                        std::vector<ExprPtr>* args) {
  CheckArgumentNames(call);
  *args = binder.BindExprs(call.args, scope, clause);
  auto resolved = sql::ResolveCall(name, args, {call.arg_names, call.variadic});
  const int cause = resolved.status().error().location;
  return Check(std::move(resolved), cause >= 0 ? cause : call.location);
}

ExprPtr Binder::BindFunction(const parser::FunctionCall& call, Scope* scope, Clause clause) {
  if (call.sql_value_function) {
    ExprPtr out = BindValueFunction(call);
    out->value = sql::Datum::String(call.name[0]);
    return out;
  }
  if (ExprPtr out = BindUserCall(*this, call, scope, clause)) return out;
  const std::string name = FunctionName(call);
  if (call.over != nullptr || call.within_group || call.grouping || sql::IsAggregate(name)) {
    return BindAggregate(call, name, scope, clause);
  }
  RejectAggregateSyntax(call, name, sql::FunctionExists(name));
  if (call.name.size() == 1 && name.starts_with("_pg_") &&
      std::find(path_.begin(), path_.end(), "information_schema") == path_.end()) {
    const std::vector<sql::Type> types = sql::TypesOf(BindExprs(call.args, scope, clause));
    Rethrow(sql::ResolveAmong(name, {}, types).status(), call.location);
  }
  if (IsWindowFunction(name)) return BindAggregate(call, name, scope, clause);
  if (sql::IsTableFunction(name)) return BindSetReturningCall(*this, call, name, scope, clause);
  CheckArgumentNames(call);
  std::vector<ExprPtr> args = BindExprs(call.args, scope, clause);
  if (args.size() == 1 && call.arg_names.empty()) {
    const std::optional<size_t> field = FieldPosition(args[0]->type, name);
    if (field && !sql::ResolveFunction(name, sql::TypesOf(args)).ok()) {
      return sql::BuildField(std::move(args[0]), *field);
    }
    if (std::optional<sql::Type> type = CastTargetOf(*this, name, *args[0])) {
      return CastTo(std::move(args[0]), std::move(*type), call.location);
    }
  }
  ExprPtr out =
      Built(sql::BuildCall(name, std::move(args), {call.arg_names, call.variadic}), call.location);
  NoteVolatileCall(*this, *out->function);
  return out;
}

}  // namespace borealis::binder
