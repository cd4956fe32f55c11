#include "writer-node/session/plan_cache.h"

#include <algorithm>
#include <span>
#include <type_traits>

#include "common/base/work_context.h"
#include "common/env/loop_lock.h"
#include "writer-node/binder/binder.h"
#include "writer-node/parser/ast_code.h"
#include "writer-node/planner/planner.h"
#include "writer-node/session/parse_client_text.h"

namespace borealis::session {
namespace {

// Returns *buffer.
const std::string& CacheKey(std::string_view text, const std::vector<uint32_t>& types,
                            const PlanScope& scope, std::string* buffer) {
  std::string& key = *buffer;
  key.clear();
  PutVarint(&key, types.size());
  for (uint32_t type : types) PutVarint(&key, type);
  PutVarint(&key, scope.database);
  PutVarint(&key, scope.role);
  static_assert(std::has_unique_object_representations_v<planner::PlanSwitches>);
  key.append(reinterpret_cast<const char*>(&scope.enable), sizeof scope.enable);
  PutString(&key, scope.temp_schema);
  PutVarint(&key, scope.search_path.size());
  for (const std::string& schema : scope.search_path) PutString(&key, schema);
  key += text;
  return key;
}

// Drivers number their savepoints, so those statements seldom come again.
bool IsWorthCaching(const parser::Statement& statement) {
  if (statement.kind != parser::StatementKind::kTransaction) return IsPlanned(statement);
  return static_cast<const parser::TransactionStmt&>(statement).savepoint.empty();
}

std::vector<catalog::StatisticsPtr> StatisticsOf(const planner::Plan& plan,
                                                 const catalog::CatalogSnapshot& catalog) {
  std::vector<catalog::StatisticsPtr> statistics;
  statistics.reserve(plan.dependencies.size());
  for (const catalog::TablePtr& table : plan.dependencies)
    statistics.push_back(catalog.FindStatistics(table->id));
  return statistics;
}

// Types contain one another, so any change of an enum or a domain counts.
bool TypesStand(const planner::Plan& plan, const catalog::CatalogSnapshot& catalog) {
  if (plan.types_catalog == nullptr) return true;
  const catalog::CatalogSnapshot& old = *plan.types_catalog;
  const auto same = [](const auto& a, const auto& b) { return a == b || (a && b && *a == *b); };
  for (const auto& [oid, type] : old.types()) {
    if (!same(type, catalog.FindTypeByOid(oid))) return false;
  }
  return std::ranges::all_of(plan.types, [&](sql::TypeOid oid) {
    return same(old.FindTableByRowType(oid), catalog.FindTableByRowType(oid));
  });
}

const catalog::SchemaDescriptor* SchemaOfRelation(const catalog::CatalogSnapshot& catalog,
                                                  catalog::Oid oid) {
  if (const auto table = catalog.FindTableByOid(oid)) return catalog.FindSchema(table->schema);
  if (const auto counter = catalog.FindSequenceByOid(oid))
    return catalog.FindSchema(counter->schema);
  const auto index = catalog.FindIndexByOid(oid);
  return index ? catalog.FindSchema(index->table->schema) : nullptr;
}

}  // namespace

namespace {

// An ordinary statement has too few steps to reach the session, so it is planned without a yield.
std::function<sql::SqlStatus()> CancelCheckFor(const PlanScope& scope, uint32_t steps_per_check) {
  if (scope.requester.session == nullptr) return {};
  return [session = scope.requester.session, steps_per_check, steps = 0u]() mutable {
    return ++steps % steps_per_check == 0 ? session->CheckCancel() : sql::SqlStatus();
  };
}

constexpr uint32_t kBindStepsPerCheck = 128;
constexpr uint32_t kPlanStepsPerCheck = 32;
constexpr size_t kCachedPlanBytesMax = 256u << 20;

}  // namespace

binder::BindOptions MakeBindOptions(const catalog::SnapshotPtr& catalog, const PlanScope& scope,
                                    std::string_view text) {
  binder::BindOptions options;
  options.catalog = catalog;
  options.search_path = scope.search_path;
  options.role = scope.role;
  options.temp_schema = scope.temp_schema;
  options.text = text;
  options.check_cancel = CancelCheckFor(scope, kBindStepsPerCheck);
  return options;
}

planner::PlannerOptions MakePlannerOptions(const PlanScope& scope) {
  planner::PlannerOptions options;
  options.check_cancel = CancelCheckFor(scope, kPlanStepsPerCheck);
  options.enable = scope.enable;
  options.pool_bytes = static_cast<double>(scope.requester.pool_bytes);
  if (scope.requester.session == nullptr) return options;
  options.evaluate_stable = [session = scope.requester.session](const sql::Expr& expr) {
    sql::EvalContext context;
    context.session = session;
    sql::SqlResult<sql::Datum> value = sql::Eval(expr, context, nullptr);
    return value.ok() ? std::optional(std::move(*value)) : std::nullopt;
  };
  return options;
}

sql::SqlResult<std::unique_ptr<binder::Statement>> BindQuery(const Query& query,
                                                             const catalog::SnapshotPtr& catalog,
                                                             const PlanScope& scope,
                                                             const binder::LockRelations& lock) {
  env::HoldLoopLock();
  binder::BindOptions options = MakeBindOptions(catalog, scope, query.text);
  options.param_types = query.given_types;
  options.variables = query.variables;
  options.inline_functions = true;
  options.of_cursor = query.of_cursor;
  options.lock_relations = lock;
  return binder::Bind(*query.statement, options);
}

QueryPtr MakeQuery(const SharedText& text, std::shared_ptr<const parser::Statement> statement,
                   const std::vector<uint32_t>& given_types) {
  auto query = std::make_shared<Query>();
  query->text = text;
  query->given_types = given_types;
  query->statement = std::move(statement);
  if (query->statement == nullptr) return query;
  std::shared_ptr<const parser::Statement> inner;
  if (query->statement->kind == parser::StatementKind::kDeclareCursor) {
    inner = static_cast<const parser::DeclareCursorStmt&>(*query->statement).select;
  } else if (query->statement->kind == parser::StatementKind::kExplain) {
    inner = static_cast<const parser::ExplainStmt&>(*query->statement).statement;
  } else if (query->statement->kind == parser::StatementKind::kCreateTableAs) {
    const auto& create = static_cast<const parser::CreateTableAsStmt&>(*query->statement);
    if (!create.materialized) inner = {query->statement, create.query.get()};
  }
  if (query->statement->kind == parser::StatementKind::kCall)
    inner = static_cast<const parser::CallStmt&>(*query->statement).select;
  if (inner != nullptr && IsPlanned(*inner)) query->inner = MakeQuery(text, inner, given_types);
  if (query->statement->kind == parser::StatementKind::kDeclareCursor)
    query->inner->of_cursor = true;
  return query;
}

MemoryCharge ChargeForKeeping(const Query& query) {
  constexpr size_t kTreeBytesPerTextByte = 16;
  const size_t text_bytes = std::string_view(query.text).size();
  const bool tree_is_charged = text_bytes >= parser::kLongTextBytes;
  return {work_context.account,
          query.shared_plan_bytes + (tree_is_charged ? 0 : text_bytes * kTreeBytesPerTextByte)};
}

QueryPtr* PlannedPart(QueryPtr* query) {
  if ((*query)->inner != nullptr) return &(*query)->inner;
  return (*query)->statement != nullptr && IsPlanned(*(*query)->statement) ? query : nullptr;
}

bool HasShadowedTable(const planner::Plan& plan, const catalog::CatalogSnapshot& catalog,
                      const PlanScope& scope) {
  return std::ranges::any_of(plan.dependencies, [&](const catalog::TablePtr& table) {
    if (table->schema == scope.temp_schema) return false;
    if (!scope.temp_schema.empty() && catalog.RelationExists(scope.temp_schema, table->name))
      return true;
    const auto own = std::ranges::find(scope.search_path, table->schema);
    return own != scope.search_path.end() &&
           std::any_of(scope.search_path.begin(), own, [&](const std::string& schema) {
             return catalog.RelationExists(schema, table->name);
           });
  });
}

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
    if (binder::FindNamedObject(catalog, plan.search_path, name.type, name.text) == name.oid)
      return true;
    // A temporary schema that the path does not name was searched first.
    const catalog::SchemaDescriptor* schema = SchemaOfRelation(catalog, name.oid);
    return schema != nullptr && schema->temporary_of &&
           std::ranges::count(plan.search_path, schema->name) == 0 &&
           binder::FindNamedObject(catalog, {schema->name, "pg_catalog"}, name.type, name.text) ==
               name.oid;
  };
  if (plan.code.routines_digest != catalog.routines_digest()) return false;
  // Which policies apply follows from the roles as well as from the table.
  if (plan.code.policies_catalog != 0 && plan.code.policies_catalog != catalog.number())
    return false;
  if (plan.changed && catalog.ForeignKeysTo(plan.changed).size() != plan.inbound) return false;
  return std::all_of(plan.dependencies.begin(), plan.dependencies.end(), same_table) &&
         std::all_of(plan.names.begin(), plan.names.end(), same_name) && TypesStand(plan, catalog);
}

std::vector<uint32_t> ResultTypes(const planner::Plan& plan) {
  std::vector<uint32_t> types;
  for (size_t i = 0; i < plan.visible; ++i) types.push_back(plan.columns[i].type.oid);
  return types;
}

bool HasResultTypes(const planner::Plan& plan, const std::vector<uint32_t>& types) {
  return std::ranges::equal(std::span(plan.columns).first(plan.visible), types, {},
                            [](const planner::OutputColumn& column) { return column.type.oid; });
}

sql::SqlResult<planner::PlanRef> PlanFor(Query* query, const catalog::SnapshotPtr& catalog,
                                         const PlanScope& scope,
                                         const binder::LockRelations& lock) {
  const auto stands = [&] {
    env::HoldLoopLock();
    return PlanStands(*query->plan, *catalog) && !HasShadowedTable(*query->plan, *catalog, scope) &&
           query->planned_statistics == StatisticsOf(*query->plan, *catalog);
  };
  if (query->plan != nullptr && query->planned_scope == scope &&
      (query->planned_for == catalog->number() || stands())) {
    query->planned_for = catalog->number();
    planner::PlanRef plan = query->plan;  // another session may replace it during the wait
    if (lock) SQL_RETURN_IF_ERROR(lock(plan->locks));
    return plan;
  }
  const MemoryAccount::Ptr shared = query->is_shared ? MemoryAccount::Open() : nullptr;
  const AccountScope account(shared != nullptr ? shared.get() : work_context.account);
  SQL_ASSIGN_OR_RETURN(auto bound, BindQuery(*query, catalog, scope, lock));
  SQL_ASSIGN_OR_RETURN(planner::PlanRef plan,
                       planner::MakePlan(std::move(bound), MakePlannerOptions(scope)));
  query->plan = plan;
  query->memo = {};
  query->planned_for = catalog->number();
  query->planned_scope = scope;
  query->planned_scope.requester = {};  // the query outlives the session
  query->planned_statistics = StatisticsOf(*plan, *catalog);
  if (shared == nullptr) return plan;
  if (query->cache != nullptr) {
    query->cache->SetPlanBytes(
        query, shared->bytes(),
        std::min(scope.requester.workspace->memory_limit() / 16, kCachedPlanBytesMax));
  } else {
    query->shared_plan_bytes = shared->bytes();
  }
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
                                               const PlanScope& scope,
                                               const binder::LockRelations& lock) {
  auto plan = PlanFor(query->get(), catalog, scope, lock);
  if ((*query)->variables != nullptr) return plan;
  // What is wrong may be just what was inferred.
  if (plan.ok() ? std::ranges::equal((*plan)->param_types, param_types, {}, &sql::Type::oid)
                : (*query)->given_types == param_types) {
    return plan;
  }
  QueryPtr own = MakeQuery((*query)->text, (*query)->statement, param_types);
  own->of_cursor = (*query)->of_cursor;
  plan = PlanFor(own.get(), catalog, scope, lock);
  if (plan.ok()) *query = std::move(own);
  return plan;
}

QueryPtr PlanCache::Find(std::string_view text, const std::vector<uint32_t>& types,
                         const PlanScope& scope) {
  const auto found = text.size() > kTextBytesMax
                         ? entries_.end()
                         : entries_.find(CacheKey(text, types, scope, &key_));
  if (found == entries_.end()) {
    ++misses_;
    return nullptr;
  }
  ++hits_;
  recent_.splice(recent_.begin(), recent_, found->second);
  return found->second->second;
}

void PlanCache::Add(const QueryPtr& query, const PlanScope& scope) {
  const std::string_view text = query->text;
  if (query->statement == nullptr || query->cache != nullptr ||
      !IsWorthCaching(*query->statement) || text.size() > kTextBytesMax)
    return;
  const AccountScope shared;
  const auto [entry, added] =
      entries_.try_emplace(CacheKey(text, query->given_types, scope, &key_));
  if (!added) return;
  recent_.emplace_front(entry->first, query);
  entry->second = recent_.begin();
  query->is_shared = true;
  query->cache = this;
  plan_bytes_ += query->shared_plan_bytes;
  if (recent_.size() > entries_max_) Evict(std::prev(recent_.end()));
}

void PlanCache::Evict(std::list<Entry>::iterator entry) {
  plan_bytes_ -= entry->second->shared_plan_bytes;
  entry->second->cache = nullptr;
  entries_.erase(entry->first);
  recent_.erase(entry);
}

// The caller holds a reference to the query, so it outlives its entry.
void PlanCache::SetPlanBytes(Query* query, size_t bytes, size_t bytes_max) {
  bytes_max /= loops_;
  plan_bytes_ += bytes - std::exchange(query->shared_plan_bytes, bytes);
  if (bytes > bytes_max / 4) {
    Evict(
        std::ranges::find_if(recent_, [query](const Entry& e) { return e.second.get() == query; }));
  }
  while (plan_bytes_ > bytes_max) Evict(std::prev(recent_.end()));
}

sql::SqlResult<QueryPtr> PlanCache::Parse(std::string_view text, const std::vector<uint32_t>& types,
                                          const PlanScope& scope) {
  if (QueryPtr known = Find(text, types, scope)) return known;
  SQL_ASSIGN_OR_RETURN(auto statements, ParseClientText(text));
  if (statements.size() > 1) {
    return sql::SqlStatus("42601", "cannot insert multiple commands into a prepared statement");
  }
  QueryPtr query =
      MakeQuery(text, statements.empty() ? nullptr : std::move(statements[0].statement), types);
  Add(query, scope);
  return query;
}

void PlanCache::Clear() {
  while (!recent_.empty()) Evict(recent_.begin());
}

}  // namespace borealis::session
