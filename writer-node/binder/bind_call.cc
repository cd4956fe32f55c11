// Function calls and aggregates.
#include <algorithm>

#include "writer-node/binder/binder_impl.h"

namespace borealis::binder {
namespace {

namespace oid = sql::oid;

}  // namespace

std::string Binder::FunctionName(const parser::FunctionCall& call) {
  if (call.name.size() == 2 && call.name[0] != "pg_catalog") {
    // Those of information_schema bear its name.
    std::string name = parser::NameText(call.name);
    if (sql::FunctionExists(name)) return name;
    if (catalog_.FindSchema(call.name[0]) == nullptr) {
      Fail("3F000", "schema \"" + call.name[0] + "\" does not exist", call.location);
    }
    Fail("42883", "function " + name + " does not exist", call.location);
  }
  if (call.name.size() > 2) {
    Unsupported("a function name with a database", call.location);
  }
  return call.name.back();
}

ExprPtr Binder::BindValueFunction(const parser::FunctionCall& call) {
  const std::string& name = call.name[0];
  const auto plain = [&](const char* function) {
    return Check(sql::BuildCall(function, {}), call.location);
  };
  const int32_t precision =
      call.args.empty() ? -1 : static_cast<const parser::Constant&>(*call.args[0]).integer;
  const auto moment = [&](sql::TypeOid type) {
    return Check(sql::Coerce(plain("now"), {type, precision}, sql::CastContext::kExplicit),
                 call.location);
  };
  if (name == "current_timestamp") return moment(oid::kTimestamptz);
  if (name == "localtimestamp") return moment(oid::kTimestamp);
  if (name == "current_date") return moment(oid::kDate);
  if (name == "localtime") return moment(oid::kTime);
  if (name == "current_time") Unsupported("CURRENT_TIME", call.location);
  if (name == "session_user") return plain("session_user");
  if (name == "current_catalog") return plain("current_database");
  if (name == "current_schema") return plain("current_schema");
  return plain("current_user");  // current_user, current_role, user
}

ExprPtr Binder::BindFunction(const parser::FunctionCall& call, Scope* scope, Clause clause) {
  if (call.sql_value_function) {
    ExprPtr out = BindValueFunction(call);
    out->location = call.location;
    return out;
  }
  const std::string name = FunctionName(call);
  if (call.variadic) Unsupported("VARIADIC", call.location);
  if (sql::IsAggregate(name)) return BindAggregate(call, name, scope, clause);
  if (call.star) {
    Fail("42809", name + "(*) specified, but " + name + " is not an aggregate function",
         call.location);
  }
  if (call.distinct) {
    Fail("42809", "DISTINCT specified, but " + name + " is not an aggregate function",
         call.location);
  }
  if (!call.order_by.empty()) {
    Fail("42809", "ORDER BY specified, but " + name + " is not an aggregate function",
         call.location);
  }
  if (call.filter != nullptr) {
    Fail("42809", "FILTER specified, but " + name + " is not an aggregate function", call.location);
  }
  if (sql::IsTableFunction(name)) {
    Fail("0A000", std::string("set-returning functions are not allowed in ") + ClauseName(clause),
         call.location);
  }
  std::vector<ExprPtr> args = BindExprs(call.args, scope, clause);
  if (args.size() == 1 && !sql::FunctionExists(name)) {
    if (const sql::TypeInfo* type = sql::FindType(name); type != nullptr) {
      return CastTo(std::move(args[0]), {type->oid, -1}, call.location);  // text(x)
    }
  }
  ExprPtr out = Check(sql::BuildCall(name, std::move(args)), call.location);
  if (out->function != nullptr && out->function->volatility == sql::Volatility::kVolatile) {
    ++volatile_calls_;
  }
  out->location = call.location;
  return out;
}

// An aggregate whose arguments are columns of an outer query only would belong to that query.
}  // namespace borealis::binder
