// Finds the plan of a simple query in the plan cache, also when only its literals are new.
#include <algorithm>

#include "writer-node/session/literals.h"
#include "writer-node/session/session.h"

namespace borealis::session {
namespace {

// A literal of these types means the same as a parameter: its column's typmod does not change how
// it is read, as that of an interval does.
bool ReadsLikeLiteral(const sql::Type& type) {
  namespace oid = sql::oid;
  constexpr sql::TypeOid kTypes[] = {
      oid::kBool,      oid::kBytea,       oid::kInt2, oid::kInt4,    oid::kInt8,   oid::kNumeric,
      oid::kFloat4,    oid::kFloat8,      oid::kText, oid::kVarchar, oid::kBpchar, oid::kDate,
      oid::kTimestamp, oid::kTimestamptz, oid::kUuid, oid::kJson,    oid::kJsonb};
  return std::ranges::find(kTypes, type.oid) != std::end(kTypes);
}

}  // namespace

bool Session::UseParameterizedPlan(std::string_view text, Portal* portal) {
  if (text.size() > PlanCache::kTextBytesMax) return false;
  const std::optional<ParameterizedText> shape = ParameterizeLiterals(text);
  if (!shape) return false;
  const catalog::SnapshotPtr snapshot = LatestCatalog();
  const PlanScope& scope = ScopeFor(*snapshot);
  auto query = manager_->plans().Parse(shape->text, shape->types, scope);
  if (!query.ok() || !IsPlanned(*(*query)->statement)) return false;
  const auto planned = PlanFor(query->get(), snapshot, scope, kWithoutLocks);
  // The values could lead to a better plan, unless this one reads by whole keys only.
  if (!planned.ok() || !(*planned)->point_access_only) return false;
  const planner::Plan& plan = **planned;
  const sql::IoContext io = Io();
  std::vector<sql::Datum> params;
  params.reserve(shape->values.size());
  for (size_t i = 0; i < shape->values.size(); ++i) {
    const sql::Type type{plan.param_types[i].oid};
    if (!ReadsLikeLiteral(type)) return false;
    // The transaction has not begun yet, so 'now' cannot be read.
    const auto is_stable = sql::FindType(type)->input_is_stable;
    if (is_stable != nullptr && is_stable(type, shape->values[i])) return false;
    auto value = sql::TextInput(type, shape->values[i], io);
    if (!value.ok()) return false;
    params.push_back(*std::move(value));
  }
  portal->query = *std::move(query);
  portal->param_types = ParamTypes(plan);
  portal->params = std::move(params);
  portal->literal_text = text;
  return true;
}

sql::SqlStatus Session::UseLiteralText(Portal* portal) {
  SQL_ASSIGN_OR_RETURN(QueryPtr query, manager_->plans().Parse(portal->literal_text, {},
                                                               ScopeFor(*StatementCatalog())));
  *portal = Portal();
  portal->query = std::move(query);
  return {};
}

sql::SqlStatus Session::RunParameterized(Portal* portal, bool auto_commit, Outcome* outcome) {
  SqlStatus started = DescribeSimpleStatement(portal, auto_commit);
  if (!started.ok()) {
    if (!portal->literals_failed) return started;
    // The catalog has changed. Nothing was done yet, and the client's text has the right answer.
    SQL_RETURN_IF_ERROR(UseLiteralText(portal));
    SQL_RETURN_IF_ERROR(DescribeSimpleStatement(portal, auto_commit));
  }
  SQL_RETURN_IF_ERROR(RunPortal(portal, 0, auto_commit, outcome));
  if (portal->literal_text.empty() || outcome->tag != "UPDATE 0") return {};
  // A literal that does not fit its column is an error even if no row takes it.
  SQL_RETURN_IF_ERROR(UseLiteralText(portal));
  const catalog::SnapshotPtr snapshot = StatementCatalog();
  return PlanFor(portal->query.get(), snapshot, ScopeFor(*snapshot), kWithoutLocks).status();
}

}  // namespace borealis::session
