#include "writer-node/session/plan_cache.h"

#include <algorithm>

#include "writer-node/binder/binder.h"
#include "writer-node/planner/planner.h"

namespace borealis::session {
namespace {

// Longer texts are planned but not kept: a bulk INSERT would push everything else out.
constexpr size_t kTextBytesMax = 16 * 1024;

std::string CacheKey(std::string_view text, const std::vector<uint32_t>& types,
                     const std::vector<std::string>& search_path) {
  std::string key;
  key.reserve(text.size() + 64);
  PutVarint(&key, types.size());
  for (uint32_t type : types) PutVarint(&key, type);
  PutVarint(&key, search_path.size());
  for (const std::string& schema : search_path) PutString(&key, schema);
  key += text;
  return key;
}

}  // namespace

bool IsPlanned(const parser::Statement& statement) {
  using parser::StatementKind;
  return statement.kind == StatementKind::kSelect || statement.kind == StatementKind::kInsert ||
         statement.kind == StatementKind::kUpdate || statement.kind == StatementKind::kDelete ||
         statement.kind == StatementKind::kMerge;
}

bool PlanStands(const planner::Plan& plan, const catalog::CatalogSnapshot& catalog) {
  const auto same_table = [&catalog](const catalog::TablePtr& made_for) {
    const catalog::TablePtr table = catalog.FindTable(made_for->id);
    return table == made_for || (table != nullptr && *table == *made_for);
  };
  const auto same_name = [&](const planner::NameDependency& name) {
    return binder::FindNamedObject(catalog, plan.search_path, name.type, name.text) == name.oid;
  };
  if (plan.changed && catalog.ForeignKeysTo(plan.changed).size() != plan.inbound) return false;
  return std::all_of(plan.dependencies.begin(), plan.dependencies.end(), same_table) &&
         std::all_of(plan.names.begin(), plan.names.end(), same_name);
}

std::vector<uint32_t> ResultTypes(const planner::Plan& plan) {
  std::vector<uint32_t> types;
  for (size_t i = 0; i < plan.visible; ++i) types.push_back(plan.columns[i].type.oid);
  return types;
}

sql::SqlResult<planner::PlanRef> PlanFor(Query* query, const catalog::SnapshotPtr& catalog,
                                         const std::vector<std::string>& search_path) {
  const bool same_path = query->planned_path == search_path;
  if (query->plan != nullptr && same_path &&
      (query->planned_for == catalog->number() || PlanStands(*query->plan, *catalog))) {
    query->planned_for = catalog->number();
    return query->plan;
  }
  binder::BindOptions options;
  options.catalog = catalog;
  options.search_path = search_path;
  options.param_types = query->given_types;
  options.text = query->text;
  SQL_ASSIGN_OR_RETURN(auto bound, binder::Bind(*query->statement, options));
  SQL_ASSIGN_OR_RETURN(planner::PlanRef plan, planner::MakePlan(std::move(bound)));
  query->uses_virtual = plan->reads_virtual_tables;
  query->plan = plan;
  query->planned_for = catalog->number();
  query->planned_path = search_path;
  return plan;
}

std::vector<uint32_t> ParamTypes(const planner::Plan& plan) {
  std::vector<uint32_t> types;
  types.reserve(plan.param_types.size());
  for (const sql::Type& type : plan.param_types) types.push_back(type.oid);
  return types;
}

sql::SqlResult<planner::PlanRef> PlanWithTypes(QueryPtr* query,
                                               const std::vector<uint32_t>& param_types,
                                               const catalog::SnapshotPtr& catalog,
                                               const std::vector<std::string>& search_path) {
  auto plan = PlanFor(query->get(), catalog, search_path);
  // What is wrong may be just what was inferred.
  if (plan.ok() ? ParamTypes(**plan) == param_types : (*query)->given_types == param_types) {
    return plan;
  }
  auto own = std::make_shared<Query>();
  own->text = (*query)->text;
  own->statement = (*query)->statement;
  own->given_types = param_types;
  plan = PlanFor(own.get(), catalog, search_path);
  if (plan.ok()) *query = std::move(own);
  return plan;
}

sql::SqlResult<QueryPtr> PlanCache::Parse(std::string_view text, const std::vector<uint32_t>& types,
                                          const std::vector<std::string>& search_path) {
  std::string key = CacheKey(text, types, search_path);
  if (auto it = entries_.find(key); it != entries_.end()) {
    ++hits_;
    recent_.splice(recent_.begin(), recent_, it->second);
    return it->second->second;
  }
  ++misses_;
  SQL_ASSIGN_OR_RETURN(auto statements, parser::Parse(text));
  if (statements.size() > 1) {
    return sql::SqlStatus("42601", "cannot insert multiple commands into a prepared statement");
  }
  auto query = std::make_shared<Query>();
  query->text = text;
  query->given_types = types;
  if (!statements.empty()) query->statement = std::move(statements[0].statement);
  if (query->statement == nullptr || !IsPlanned(*query->statement) || text.size() > kTextBytesMax) {
    return query;
  }
  recent_.emplace_front(key, query);
  entries_[std::move(key)] = recent_.begin();
  if (recent_.size() > entries_max_) {
    entries_.erase(recent_.back().first);
    recent_.pop_back();
  }
  return query;
}

void PlanCache::Clear() {
  entries_.clear();
  recent_.clear();
}

}  // namespace borealis::session
